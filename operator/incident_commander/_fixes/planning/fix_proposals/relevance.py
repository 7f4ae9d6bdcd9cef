"""Decide, without a diagnosis, whether a proposed fix changes only objects that its Incident concerns. Pure."""

from collections.abc import Mapping

from incident_commander._core.ports import Object
from incident_commander._facts.collect.scope import BASELINE_LEAD
from incident_commander._facts.kube.authors import last_alteration
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref, reference
from incident_commander._facts.workloads.dependants import Dependant, find_dependants, find_key_readers
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander._facts.workloads.relevance import assess_relevance
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.blast_radius import compute_impact
from incident_commander._fixes.planning.fix_proposals.presumed_path import find_presumed_path
from incident_commander.api import kinds
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.reasons import VoteReason
from incident_commander.errors import Refusal


def list_other_objects(plan: Plan, situations: Mapping[str, Situation]) -> list[list[TargetRef]]:
    """Return each changed object that is not the Incident's workload's own, followed by the workloads that use it."""
    subject = situations.get(str(plan.object))
    own = {str(ref) for ref in (plan.object, *(_list_workloads(subject) if subject else ()))}
    writes = (
        step for step in plan.steps if step.verb is not Verb.NONE and (plan.fix_proposal or not step.is_custom_fix)
    )
    if plan.fix_proposal:  # Restarting a reader is part of the ConfigMap's change, which is judged itself.
        readers = {reference(reader.workload) for reader in list_config_readers(plan, situations)}
        writes = (s for s in writes if s.action is not ActionName.RESTART_ROLLOUT or str(s.target) not in readers)
    changed = ([step.target, *_list_affected(plan, step, situations[str(step.target)])] for step in writes)
    return [refs for refs in changed if own.isdisjoint(map(str, refs))]


def list_config_readers(plan: Plan, situations: Mapping[str, Situation]) -> list[Dependant]:
    """Return the workloads that read a ConfigMap key which the plan changes."""
    steps = (step for step in plan.steps if step.target.kind == "ConfigMap")
    return [reader for step in steps for reader in find_key_readers(step, situations[str(step.target)].related)]


def explain_link(
    incident: Incident, evidence: Evidence, plan: Plan, refs: list[TargetRef], configs: list[Object]
) -> str | None:
    """Return why a change to another workload's object needs approval, or None if nothing links it to the failure.

    ``configs`` are the namespace's ConfigMaps, whose values evidence omits. Raises ``Refusal`` if nothing is failing.
    """
    starts = [alert.starts_at for alert in incident.spec.alerts if alert.status is AlertStatus.FIRING]
    foreign = f"{refs[0]} does not belong to {plan.object}"
    if not starts and assess_workload_health(plan.object, evidence.objects).healthy is not False:
        raise Refusal(VoteReason.ACTS_ELSEWHERE, f"{foreign}, which is not failing; propose it separately")
    if any(assess_relevance(evidence, ref).relevant for ref in refs):
        return f"{foreign}, so check that it causes the failure"
    subject = _find_object(evidence, plan.object)
    failing = {str(ref) for ref in (plan.object, *_list_workloads(Situation(subject, evidence.objects)))}
    if find_presumed_path(evidence, failing, plan.object.namespace or "", configs).intersection(map(str, refs)):
        return f"{foreign}, and only its name in a setting or log, or a shared caller or database, links them"
    edits = filter(None, (last_alteration(_find_object(evidence, ref)) for ref in refs))
    if starts and any(min(starts) - BASELINE_LEAD <= edit.at <= min(starts) for edit in edits):
        return f"{foreign}, and only an edit shortly before the alert links them"
    return None


def _find_object(evidence: Evidence, ref: TargetRef) -> Object:
    kind = kinds.find_kind(ref.api_version, ref.kind)
    return (evidence.find(kind, ref.namespace, ref.name) if kind else None) or {}


def _list_workloads(situation: Situation) -> list[TargetRef]:
    """Return the workloads that own or read the object, or that it selects or scales."""
    dependants = find_dependants(situation.target, situation.related)
    return [build_target_ref(entry.workload) for entry in dependants if entry.dependency is not Dependency.CLIENT]


def _list_affected(plan: Plan, step: Step, situation: Situation) -> list[TargetRef]:
    """Return the object's workloads. Only one without any, such as a broken Service, is judged by the step's result."""
    return _list_workloads(situation) or [
        build_target_ref(entry.workload) for entry in compute_impact(plan, step, situation).direct_dependants
    ]

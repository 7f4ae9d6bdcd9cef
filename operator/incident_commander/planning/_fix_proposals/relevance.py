"""Decide, without a diagnosis, whether a proposed fix changes only objects that its Incident concerns. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping

from incident_commander.actions.action import Situation
from incident_commander.api import kinds
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Plan, Step, Verb
from incident_commander.api.reasons import VoteReason
from incident_commander.errors import Refusal
from incident_commander.evidence.dependants import find_dependants
from incident_commander.evidence.evidence import Evidence, build_target_ref
from incident_commander.evidence.health import assess_workload_health
from incident_commander.evidence.kube import fields
from incident_commander.evidence.relevance import assess_relevance
from incident_commander.planning.blast_radius import compute_impact
from incident_commander.ports import Object


def list_other_objects(plan: Plan, situations: Mapping[str, Situation]) -> list[list[TargetRef]]:
    """Return each changed object that is not the Incident's workload's own, followed by the workloads that use it."""
    subject = situations.get(str(plan.object))
    own = {str(ref) for ref in (plan.object, *(_list_workloads(subject) if subject else ()))}
    writes = (step for step in plan.steps if step.verb is not Verb.NONE and not step.is_custom_fix)
    changed = ([step.target, *_list_affected(plan, step, situations[str(step.target)])] for step in writes)
    return [refs for refs in changed if own.isdisjoint(map(str, refs))]


def require_related(
    incident: Incident, evidence: Evidence, plan: Plan, refs: list[TargetRef], configs: list[Object] | None
) -> str:
    """Return why a change to another workload's object needs approval. Raises ``Refusal`` if it is off the path.

    ``configs`` are the namespace's ConfigMaps, whose values evidence omits. An agent without logs passes None: it
    cannot rule a link out, and leaves that to the log readers.
    """
    is_firing = any(alert.status is AlertStatus.FIRING for alert in incident.spec.alerts)
    foreign = f"{refs[0]} does not belong to {plan.object}"
    if not is_firing and assess_workload_health(plan.object, evidence.objects).healthy is not False:
        raise Refusal(VoteReason.ACTS_ELSEWHERE, f"{foreign}, which is not failing; propose it separately")
    if any(assess_relevance(evidence, ref).relevant for ref in refs):
        return f"{foreign}, so check that it causes the failure"
    if _is_named_on_path(evidence, refs, configs or []):
        return f"{foreign}, and only its name in a log or a ConfigMap links them"
    if configs is None:
        return f"{foreign}, and no link between them was found without reading logs"
    message = f"no dependency links {refs[0]} to the failing {plan.object}; propose it without this Incident"
    raise Refusal(VoteReason.ACTS_ELSEWHERE, message)


def _is_named_on_path(evidence: Evidence, refs: list[TargetRef], configs: list[Object]) -> bool:
    """Return True if a log or ConfigMap on the failing path names one of the objects, or a Service of theirs."""

    def list_users(obj: Object) -> list[TargetRef]:
        return _list_workloads(Situation(obj, evidence.objects))

    changed = set(map(str, refs))
    services = (s for s in evidence.list_objects(kinds.SERVICE) if changed.intersection(map(str, list_users(s))))
    names = "|".join(map(re.escape, {*(ref.name for ref in refs), *map(fields.name, services)}))
    mentions = re.compile(rf"(?<![\w-])(?:{names})(?![\w-])").search
    logged = {(log.namespace, log.pod) for log in evidence.logs if any(map(mentions, log.lines))}
    sources = [pod for pod in evidence.list_objects(kinds.POD) if (fields.namespace(pod), fields.name(pod)) in logged]
    sources += [config for config in configs if any(map(mentions, fields.strings(config, "data").values()))]
    users = {str(ref): ref for source in sources for ref in list_users(source)}
    return any(assess_relevance(evidence, ref).relevant for ref in users.values())


def _list_workloads(situation: Situation) -> list[TargetRef]:
    """Return the workloads that own or read the object, or that it selects or scales."""
    dependants = find_dependants(situation.target, situation.related)
    return [build_target_ref(entry.workload) for entry in dependants if entry.dependency is not Dependency.CLIENT]


def _list_affected(plan: Plan, step: Step, situation: Situation) -> list[TargetRef]:
    """Return the object's workloads. Only one without any, such as a broken Service, is judged by the step's result."""
    return _list_workloads(situation) or [
        build_target_ref(entry.workload) for entry in compute_impact(plan, step, situation).direct_dependants
    ]

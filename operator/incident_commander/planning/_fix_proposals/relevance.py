"""Decide, without a diagnosis, whether a proposed fix changes only objects that its Incident concerns. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from incident_commander.actions.action import Situation
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Plan, Step
from incident_commander.evidence.dependants import find_dependants
from incident_commander.evidence.evidence import Evidence, build_target_ref
from incident_commander.evidence.health import assess_workload_health
from incident_commander.evidence.relevance import assess_relevance
from incident_commander.planning.blast_radius import compute_impact


def list_other_objects(plan: Plan, situations: Mapping[str, Situation]) -> list[list[TargetRef]]:
    """Return each changed object that is not the Incident's workload's own, followed by the workloads that use it."""
    subject = situations.get(str(plan.object))
    own = {str(ref) for ref in (plan.object, *(_list_workloads(subject) if subject else ()))}
    changed = ([step.target, *_list_affected(plan, step, situations[str(step.target)])] for step in plan.steps)
    return [refs for refs in changed if own.isdisjoint(map(str, refs))]


def explain_unrelated(incident: Incident, evidence: Evidence, plan: Plan, others: list[list[TargetRef]]) -> str:
    """Name one of the other objects that is not on the failing path. Without a failure, none of them is."""
    is_firing = any(alert.status is AlertStatus.FIRING for alert in incident.spec.alerts)
    for refs in others:
        if not is_firing and assess_workload_health(plan.object, evidence.objects).healthy is not False:
            return f"{refs[0]} does not belong to {plan.object}, which is not failing; propose it separately"
        if not any(assess_relevance(evidence, ref).relevant for ref in refs):
            return f"no dependency links {refs[0]} to the failing {plan.object}; propose it without this Incident"
    return ""


def _list_workloads(situation: Situation) -> list[TargetRef]:
    """Return the workloads that own or read the object, or that it selects or scales."""
    dependants = find_dependants(situation.target, situation.related)
    return [build_target_ref(entry.workload) for entry in dependants if entry.dependency is not Dependency.CLIENT]


def _list_affected(plan: Plan, step: Step, situation: Situation) -> list[TargetRef]:
    """Return the object's workloads. Only one without any, such as a broken Service, is judged by the step's result."""
    return _list_workloads(situation) or [
        build_target_ref(entry.workload) for entry in compute_impact(plan, step, situation).direct_dependants
    ]

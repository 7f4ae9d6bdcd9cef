"""Reads for ``phases.shared_fix``: the target's dependencies and the other Incidents of its namespace."""

from __future__ import annotations

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, IncidentStatus, Outcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.role import Role
from incident_commander.api.statement import Diagnosis
from incident_commander.coordinator.gather import CoordinatorContext, recheck_health
from incident_commander.coordinator.phases.shared_fix import (
    find_preceding_fix,
    find_shared_fix,
    may_share_fix,
    share_fix,
)
from incident_commander.coordinator.transition import Transition
from incident_commander.coordinator.view import View
from incident_commander.errors import ClusterError
from incident_commander.evidence._incidents import iter_incidents
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.mounts import read_by
from incident_commander.planning._change_steps import find_offer, list_restored_targets
from incident_commander.ports import Cluster


async def apply_shared_fix(context: CoordinatorContext, view: View, transition: Transition) -> Transition:
    """Return the transition, adjusted if another Incident is fixing the same cause.

    If the lookup of other fixes fails, the transition is returned unchanged, so that an escalation is not delayed.
    """
    incident, target = view.incident, view.incident.spec.target_ref
    if target is None or not target.namespace or not may_share_fix(incident, transition):
        return transition
    has_recovered = transition.status.outcome is Outcome.SELF_HEALED
    try:
        dependencies = await _read_dependencies(context.cluster, target, transition.status)
        others = (
            await _read_acting_incidents(context.cluster, target.namespace) if dependencies or has_recovered else []
        )
    except ClusterError:
        return transition
    cause = transition.status.cause
    # The status has no cause yet if the workload recovers before a plan is proposed.
    if not cause and (diagnosis := view.get_statement(Role.DIAGNOSIS, Diagnosis)) and diagnosis.hypotheses:
        cause = diagnosis.hypotheses[0].cause
    fix = find_shared_fix(incident, cause, dependencies, others)
    if fix is None and has_recovered:
        fix = find_preceding_fix(incident, others)
    if fix is None:
        return transition
    return share_fix(view if view.is_final_check else await recheck_health(context, view), transition, fix)


async def _read_dependencies(cluster: Cluster, target: TargetRef, status: IncidentStatus) -> set[str]:
    """Return the target's configuration, the diagnosed object and the plan's objects, without the target itself."""
    references = {str(hypothesis.object) for hypothesis in status.hypotheses[:1] if hypothesis.object}
    references |= {str(step.target) for step in (status.plan.steps if status.plan else ())}
    if offer := find_offer(status.hypotheses):  # Once its objects are restored, it yields no plan that names them.
        references |= set(map(str, list_restored_targets([offer])))
    if (kind := kinds.find_kind(target.api_version, target.kind)) is not None:
        spec = fields.mapping(await cluster.get(kind, target.namespace, target.name), "spec")
        spec = fields.mapping(spec, "jobTemplate", "spec") or spec
        pod_spec = fields.mapping(spec, "template", "spec") or spec
        references |= {f"{source.kind}/{target.namespace}/{name}" for source, name in read_by(pod_spec)}
    return references - {str(target)}


async def _read_acting_incidents(cluster: Cluster, namespace: str) -> list[Incident]:
    """List the namespace's unarchived Incidents that have an execution attempt."""
    acting = iter_incidents(cluster, namespace, where=lambda obj: fields.items(obj, "status", "execution", "attempts"))
    return [incident async for incident in acting]

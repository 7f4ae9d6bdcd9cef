"""Compute everything that a plan affects: dependants, replaced pods, their local data and pending config. Pure.

The proposer records the result in the plan. Voters and the executor compute it again from their own reads.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import list_owner_chain
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.kube.storage import find_irreplaceable_mount, find_lost_folder, has_claims, local_data
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.config_state import edited_at, has_started_since
from incident_commander._facts.workloads.dependants import Dependant, find_dependants, find_operands, group_by_owner
from incident_commander._facts.workloads.pod_history import may_have_served
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.json_patch import preview_patch
from incident_commander._fixes.actions.patch.effects import stops_workload
from incident_commander._fixes.actions.restore.span import get_span
from incident_commander._fixes.planning.replacement.differences import list_differences, list_scale_up_differences
from incident_commander._fixes.planning.replacement.order import (
    count_scaled_down,
    list_active_pods,
    list_replaced_pods,
    removes_pods,
)
from incident_commander._fixes.planning.replacement.pending_config import list_pending_config
from incident_commander.api.blast_radius import MAX_DEPENDANTS, MAX_NAMES, AffectedWorkload, BlastRadius, Dependency
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName, Plan, Step, Verb

RESTORES_RELEASE = (ActionName.ROLLBACK_ROLLOUT, ActionName.ROLLBACK_HELM_RELEASE, ActionName.SET_ENV)
_STABLE_AFTER = timedelta(minutes=2)
"""A crash-looping pod is ready between crashes, so a more recent exit marks it as failing."""


@dataclass(frozen=True, slots=True)
class StepImpact:
    """The blast radius of one step, as live objects."""

    dependants: Sequence[Dependant] = ()
    replaced_pods: Sequence[Object] = ()
    interrupted: Sequence[Object] = ()
    """Replaced pods that may hold state, and their owners."""
    local_data: Sequence[str] = ()
    """Mount paths of emptyDir volumes that hold the only copy of their data."""
    replica_data: Sequence[str] = ()
    """Mount paths of volumes that go with a pod that has served, and may hold data."""
    pending_config: Sequence[str] = ()
    untested_config: Sequence[str] = ()
    differences: Sequence[str] = ()
    """Other side effects of the replacement that need approval, such as a mutable image tag."""

    @property
    def direct_dependants(self) -> list[Dependant]:
        """Dependants of the written object itself. A workload's callers keep their configuration and their pods."""
        return [dependant for dependant in self.dependants if dependant.dependency is not Dependency.CALLER]


def compute_impact(plan: Plan, step: Step, situation: Situation) -> StepImpact:
    """Return the blast radius of one step of the plan."""
    if step.verb is Verb.NONE:
        return StepImpact()
    target, related = situation.target, situation.related
    if step.action is ActionName.SET_FIELD:
        return StepImpact(find_operands(target, related))
    dependants = [*find_dependants(target, related), *_find_new_backends(step, situation), *situation.callers]
    if stops_workload(step) and plan.cause is not Cause.HARMFUL_CHANGE:  # That plan's object is the failing workload.
        dependants += (Dependant(workload, Dependency.BACKEND) for workload in situation.other_backends)
    written = {str(other.target) for other in plan.steps if other.verb is not Verb.NONE}
    if step.action is ActionName.ISOLATE_POD:  # The pod keeps its data, but its controller starts another.
        pending = list_pending_config(step, situation, written)
        return StepImpact(
            dependants, pending_config=pending, differences=list_differences(plan, step, situation, [target])
        )
    if not removes_pods(step, target):
        differences = list_scale_up_differences(plan, step, situation, written) if plan.is_proposed_fix else ()
        return StepImpact(dependants, differences=differences)
    replaced, owners = list_replaced_pods(step, situation), list_owner_chain(target, related)
    discards_release = (
        any(
            other.action in RESTORES_RELEASE or (get_span(other) and other.changes_pod_template) for other in plan.steps
        )
        or plan.cause is Cause.ROLLOUT_STUCK
    )
    stateful = [pod for pod in replaced if may_have_served(pod)] if discards_release else [target, *replaced]
    configs = [config for config in situation.config_maps if reference(config) not in written]
    return StepImpact(
        dependants=dependants,
        replaced_pods=replaced[: count_scaled_down(step, target) or None],
        interrupted=[*owners, *stateful] if stateful else [],
        local_data=sorted({find_data_folder(obj, owners[-1]) for obj in stateful} - {""}),
        replica_data=sorted({find_lost_folder(pod, owners[-1]) for pod in replaced if may_have_served(pod)} - {""}),
        pending_config=list_pending_config(step, situation, written),
        differences=list_differences(plan, step, situation, stateful),
        untested_config=[fields.name(config) for config in configs if _is_untested(config, situation)],
    )


def compute_blast_radius(plan: Plan, situations: Mapping[str, Situation]) -> BlastRadius | None:
    """Return the blast radius to record in the plan, or None if the plan writes nothing."""
    steps = [step for step in plan.steps if step.verb is not Verb.NONE]
    impacts = [compute_impact(plan, step, situations[str(step.target)]) for step in steps]
    return summarize_impacts(plan, impacts) if steps else None


def summarize_impacts(plan: Plan, impacts: Sequence[StepImpact]) -> BlastRadius:
    """Merge the impacts of steps into the bounded form that a plan stores."""
    written = {str(step.target) for step in plan.steps if step.verb is not Verb.NONE}
    affected: dict[str, AffectedWorkload] = {}
    dependants = (dependant for impact in impacts for dependant in impact.dependants)
    for dependant in sorted(dependants, key=lambda entry: entry.dependency is Dependency.CALLER):
        ref = reference(dependant.workload)
        # The health check covers only the plan's object, so other restarted readers are verified as dependants.
        is_other_reader = plan.fix_proposal and dependant.dependency is Dependency.READER and ref != str(plan.object)
        if ref not in written or is_other_reader:
            affected.setdefault(ref, _record_dependant(dependant, plan))
    return BlastRadius(
        dependants=list(affected.values())[:MAX_DEPENDANTS] or None,
        omitted_dependants=max(0, len(affected) - MAX_DEPENDANTS) or None,
        pods_replaced=len({reference(pod) for impact in impacts for pod in impact.replaced_pods}) or None,
        local_data=_merge_names([*impact.local_data, *impact.replica_data] for impact in impacts),
        pending_config=_merge_names(impact.pending_config for impact in impacts),
        untested_config=_merge_names(impact.untested_config for impact in impacts),
    )


def find_unrecorded(recorded: BlastRadius, current: BlastRadius) -> list[str]:
    """Return the dependants and config edits that exist now and are missing from a plan's record."""
    known = {(entry.namespace, str(entry)) for entry in recorded.dependants or ()}
    comparable = () if len(known) == MAX_DEPENDANTS and recorded.omitted_dependants else current.dependants or ()
    untested = sorted(set(current.untested_config or ()) - set(recorded.untested_config or ()))
    edits = sorted(set(current.pending_config or ()) - set(recorded.pending_config or ()))
    return [
        *(str(entry) for entry in comparable if (entry.namespace, str(entry)) not in known),
        *(f"a pending edit of {name}" for name in edits),
        *(f"an untested edit of ConfigMap/{name}" for name in untested),
    ]


def explain_pending_config(radius: BlastRadius | None) -> str | None:
    """Return why the plan needs approval if its new pods load an edit that the current ones have not."""
    is_pending = radius is not None and radius.pending_config
    return "replacing the pods activates configuration edits that have not been rolled out" if is_pending else None


def _record_dependant(dependant: Dependant, plan: Plan) -> AffectedWorkload:
    """Build the plan's entry for an affected workload, including whether it was healthy before the fix."""
    workload, recently = dependant.workload, plan.issued_at - _STABLE_AFTER
    current = (pod for pod in dependant.pods if not pods.is_terminating(pod) and pods.phase(pod) != "Succeeded")
    return AffectedWorkload(
        kind=fields.text(workload, "kind"),
        namespace=fields.namespace(workload),
        name=fields.name(workload),
        dependency=dependant.dependency,
        healthy=not any(
            pods.count_restarts_since(pod, recently) or not (pods.is_ready(pod) or pods.is_finished(pod))
            for pod in current
        ),
    )


def _merge_names(groups: Iterable[Sequence[str]]) -> list[str] | None:
    """Return the sorted, distinct names within a plan's size limits, or None if there are none."""
    return sorted({name[:256] for group in groups for name in group})[:MAX_NAMES] or None


def _find_new_backends(step: Step, situation: Situation) -> list[Dependant]:
    """Return the workloads that a Service, route or NetworkPolicy applies to once the step has patched it."""
    if step.target.kind == "Service":
        selector = fields.strings(preview_patch(step, situation.target), "spec", "selector")
        active = list_active_pods(situation)
        selected = (pod for pod in active if selects(selector, fields.strings(pod, "metadata", "labels")))
        return group_by_owner(selected, Dependency.BACKEND, situation.related)
    if (get_span(step) or step.is_patch) and step.target.kind in ("Ingress", "HTTPRoute", "NetworkPolicy"):
        return find_dependants(preview_patch(step, situation.target), situation.related)
    return []


def find_data_folder(obj: Object, owner: Object) -> str:
    """Return the path of data that exists only in the pod, or an empty string.

    A StatefulSet without a claim stores its data in its pods; for other workloads the mount path decides.
    """
    if fields.text(owner, "kind") == "StatefulSet":
        return find_irreplaceable_mount(obj, single_replica=False) if has_claims(obj) else local_data(obj)
    return find_irreplaceable_mount(obj, single_replica=fields.integer(owner, "spec", "replicas") == 1)


def _is_untested(config_map: Object, situation: Situation) -> bool:
    """Return True if older pods still read the ConfigMap, and every pod started since its last edit has failed."""
    versions = situation.config_versions.get(fields.name(config_map), ())
    readers = [(pod, at) for pod in list_active_pods(situation) if (at := edited_at(config_map, pod, versions))]
    newer = [pod for pod, at in readers if has_started_since(pod, at)]
    stable = (pod for pod in newer if pods.is_ready(pod) and not any(c.restarts for c in pods.containers(pod)))
    return 0 < len(newer) < len(readers) and not any(stable)

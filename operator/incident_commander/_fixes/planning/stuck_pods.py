"""Select the failing pods that a fix would not reach, so that its plan can replace them. Pure.

A StatefulSet does not update a pod while one is unready, and the kubelet waits up to five minutes before it restarts a
container with a corrected ConfigMap. Deployments and DaemonSets replace failing pods of an old template themselves.
"""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.owners import list_owner_chain
from incident_commander._facts.kube.revisions import is_in_newest_revision, pods_of_revision
from incident_commander._facts.kube.rollouts import is_generation_observed
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.config_state import edited_at, has_started_since
from incident_commander._facts.workloads.pod_history import find_working_container, is_flapping
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.patch.effects import only_resizes
from incident_commander._fixes.actions.rollback_rollout import select_revisions
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

MAX_REPLACED_PODS = 10
TEMPLATE_NOT_OBSERVED = "TemplateNotObserved"


def list_fixed_workloads(plan: Plan) -> list[TargetRef]:
    """Return the plan's object, and the other StatefulSets to which a proposed fix gives a new pod template."""
    rollouts = (step.target for step in plan.steps if plan.fix_proposal and step.changes_pod_template)
    return [plan.object, *(ref for ref in rollouts if ref.kind == "StatefulSet" and str(ref) != str(plan.object))]


def _iter_pods(plan: Plan, situations: Mapping[str, Situation]) -> Iterator[tuple[Object, TargetRef]]:
    """Yield each pod of the fixed workloads, with its workload."""
    for ref in () if plan.proposal_only else list_fixed_workloads(plan):
        if workload := situations.get(str(ref)):
            yield from ((pod, ref) for pod in workload.related.get(kinds.POD.resource, ()))


def list_stuck_pods(plan: Plan, situations: Mapping[str, Situation]) -> list[Object]:
    """Return the failing pods of the plan's workloads that get its fix late or never, in ordinal order."""
    planned = {str(step.target) for step in plan.steps}
    stuck = [
        pod
        for pod, ref in _iter_pods(plan, situations)
        if ref.kind in ("Deployment", "StatefulSet", "DaemonSet") and is_failing(pod)
        if str(build_target_ref(pod)) not in planned and _is_stuck(pod, ref, plan, situations)
    ]
    return sorted(stuck, key=lambda pod: (len(fields.name(pod)), fields.name(pod)))[:MAX_REPLACED_PODS]


def list_flapping_pods(plan: Plan, situations: Mapping[str, Situation], now: datetime) -> list[Object]:
    """Return the crash-looping pods that ``list_stuck_pods`` includes or omits, depending on when they are read."""
    flapping = ((pod, ref) for pod, ref in _iter_pods(plan, situations) if is_flapping(pod, now))
    return [pod for pod, ref in flapping if _is_stuck(pod, ref, plan, situations, is_crashing=True)]


def require_still_stuck(plan: Plan, step: Step, situation: Situation) -> None:
    """Raise ``Refusal`` unless deleting the step's pod now delivers the fix that the earlier steps wrote."""
    pod = situation.target
    owner = list_owner_chain(pod, situation.related)[-1]
    workload = next((ref for ref in list_fixed_workloads(plan) if str(ref) == reference(owner)), None)
    if workload is None:
        raise Refusal("NotTied", f"{step.target} does not belong to {plan.object}")
    if not is_failing(pod):
        raise Refusal(Reason.NO_OP, f"{step.target} is no longer failing")
    # Peers and queues still use a pod whose sidecar fails. Stop it only as a rollout would, with the others ready.
    main = find_working_container(pod, plan.issued_at)
    if main is not None and fields.flag(main.status, "ready"):
        others = (
            other for other in situation.related.get(kinds.POD.resource, ()) if fields.name(other) != fields.name(pod)
        )
        if _find_rollout(plan, workload) is None or not all(map(pods.is_ready, others)):
            raise Refusal("RestartUnwanted", f"container {main.name} of {step.target} is ready and may be serving")
    if workload.kind == "StatefulSet" and _find_rollout(plan, workload) is not None:
        if not is_generation_observed(owner):
            # The controller would recreate the pod from the previous template.
            raise Refusal(TEMPLATE_NOT_OBSERVED, f"the controller has not observed the new template of {workload}")
        if is_in_newest_revision(pod, owner, ()) is False:
            return
    if not _list_config_steps(plan, pod):
        raise Refusal(Reason.NO_OP, f"a new pod would not differ from {step.target}")


def describe_failing_successor(plan: Plan, members: Sequence[Object]) -> str:
    """Describe a pod that fails in place of one that the plan would delete, or return an empty string."""
    planned = {step.target.uid: step.target for step in plan.steps if step.replaces_stuck_pod}
    live = {build_target_ref(pod).uid: pod for pod in members if not pods.is_terminating(pod)}
    gone = [ref for uid, ref in planned.items() if uid not in live]
    failing = [
        pod for uid, pod in live.items() if uid not in planned and is_failing(pod) and pods.has_container_error(pod)
    ]
    return f"{gone[0]} was deleted, and the new pod {fields.name(failing[0])} fails too" if gone and failing else ""


def is_failing(pod: Object) -> bool:
    """Return True for a live, unready pod that has a container problem or is still Pending."""
    if pods.is_ready(pod) or pods.is_terminating(pod) or pods.is_finished(pod):
        return False
    return pods.phase(pod) == "Pending" or bool(pods.find_container_problems(pod))


def _is_stuck(
    pod: Object, workload: TargetRef, plan: Plan, situations: Mapping[str, Situation], *, is_crashing: bool = False
) -> bool:
    """Return True if the plan changes what a failing pod runs with, and no controller would replace the pod."""
    is_crashing |= pods.has_container_error(pod)
    rollout = _find_rollout(plan, workload)
    if rollout is not None and _is_outdated_by(rollout, pod, situations[str(workload)]):
        # A member that is only unready may be replaying its log, which a higher limit must not interrupt.
        return workload.kind == "StatefulSet" and (is_crashing or not only_resizes(rollout))
    edits = [edited_at(situations[str(step.target)].target, pod) for step in _list_config_steps(plan, pod)]
    # A container that failed without restarting has reloaded the edit, and will reload the revert.
    return any(is_crashing or (at is not None and has_started_since(pod, at)) for at in edits)


def _is_outdated_by(rollout: Step, pod: Object, workload: Situation) -> bool:
    """Return False for a pod below a StatefulSet's partition, or of the revision that a rollback restores."""
    partition = fields.integer(workload.target, "spec", "updateStrategy", "rollingUpdate", "partition") or 0
    first = fields.integer(workload.target, "spec", "ordinals", "start") or 0
    ordinal = fields.name(pod).rpartition("-")[2]
    if ordinal.isdigit() and int(ordinal) - first < partition:
        return False
    if rollout.action is not ActionName.ROLLBACK_ROLLOUT:
        return True
    number = rollout.parameters.get("toRevision", "")
    return not pods_of_revision(select_revisions(workload, int(number) if number.isdigit() else None)[1], [pod])


def _find_rollout(plan: Plan, workload: TargetRef) -> Step | None:
    return next((s for s in plan.steps if s.changes_pod_template and str(s.target) == str(workload)), None)


def _list_config_steps(plan: Plan, pod: Object) -> list[Step]:
    """Return the steps that write a ConfigMap which the pod reads."""
    sources = get_sources(pod)
    written = (step for step in plan.steps if step.target.kind == "ConfigMap" and step.operations)
    return [step for step in written if (kinds.CONFIG_MAP, step.target.name) in sources]

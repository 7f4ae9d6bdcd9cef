"""Find what replacing pods would change besides the plan's own edit: the build, the template or protected work."""

from collections.abc import Collection, Iterator, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.image_tags import has_floating_tag, has_mutable_image
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._facts.kube.owners import find_owner
from incident_commander._facts.kube.revisions import is_in_newest_revision, pods_of_revision
from incident_commander._facts.kube.rollouts import desired_pods
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.pod_history import has_stable_container, is_still_starting
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.json_patch import preview_patch
from incident_commander._fixes.planning.replacement.availability import list_budgets
from incident_commander._fixes.planning.replacement.gate import StateChange, explain_unsafe_change
from incident_commander._fixes.planning.replacement.order import (
    count_scaled_down,
    find_restored_revision,
    list_active_pods,
    list_replaced_pods,
)
from incident_commander._fixes.planning.replacement.pending_config import list_unloaded_config
from incident_commander._fixes.planning.replacement.references import list_missing_references
from incident_commander.api.approval_reason import DATA_ON_VOLUME, MUTABLE_IMAGE
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName, Plan, Step


def list_differences(plan: Plan, step: Step, situation: Situation, interrupted: Sequence[Object]) -> list[str]:
    """Describe each side effect of stopping the ``interrupted`` pods that needs approval.

    A crash-looping container has no work to lose, and the kubelet already resolves its image at each restart.
    """
    working = [pod for pod in interrupted if has_stable_container(pod, plan.issued_at)]
    differences = [*_find_protections(situation, working), *_find_recoveries(plan, step, situation)]
    if step.action is not ActionName.SUSPEND_JOB and not count_scaled_down(step, situation.target):
        differences += [*_find_mutable_images(step, situation, working), *_find_staged_template(situation)]
        serving = list(filter(pods.is_ready, list_replaced_pods(step, situation)))
        differences += _find_cordons(situation, serving)
        if refusal := explain_unsafe_change(StateChange(list_missing_references(plan.steps, situation, serving))):
            differences.insert(0, refusal)
    return differences


def list_scale_up_differences(plan: Plan, step: Step, situation: Situation, written: Collection[str]) -> list[str]:
    """Describe how the pods that a step adds, directly or through an HPA, would differ from the running ones."""
    raised = [
        int(op.value)
        for op in step.operations
        if op.path in ("/spec/replicas", "/spec/minReplicas", "/spec/maxReplicas") and op.value and op.value.isdigit()
        if int(op.value) > (fields.integer(situation.target, "spec", op.path.removeprefix("/spec/")) or 0)
    ]
    situation = situation.scale_target or situation
    if not raised or max(raised) <= desired_pods(situation.target):
        return []
    active = list_active_pods(situation)
    pending = list_unloaded_config(active, step, situation, written)
    return [
        *(f"a new pod would load an edit of {source} that has not been rolled out" for source in pending),
        *_find_mutable_images(step, situation, [pod for pod in active if has_stable_container(pod, plan.issued_at)]),
    ]


def _find_cordons(situation: Situation, serving: Sequence[Object]) -> Iterator[str]:
    """Describe a serving pod whose replacement cannot reuse its capacity or its local volumes."""
    if pod := next((p for p in serving if fields.text(p, "spec", "nodeName") in situation.cordoned_nodes), None):
        yield f"{reference(pod)} runs on a cordoned node, and its replacement may find no other"


def _find_protections(situation: Situation, working: Sequence[Object]) -> Iterator[str]:
    """Describe the annotations and budgets with which users forbid every voluntary disruption of these pods."""
    if marked := next(filter(pods.is_marked_do_not_disrupt, working), None):
        yield f"{reference(marked)} is marked do-not-disrupt"
    for budget in list_budgets(situation) if any(map(pods.is_ready, working)) else ():
        if fields.value(budget, "spec", "maxUnavailable") in (0, "0%"):
            yield f"PodDisruptionBudget {fields.name(budget)} forbids voluntary disruptions (maxUnavailable: 0)"


def _find_recoveries(plan: Plan, step: Step, situation: Situation) -> Iterator[str]:
    """Describe a pod that may be replaying a log or converting files, unless a wrong setting explains its state."""
    if plan.cause is Cause.PROBE_MISCONFIGURED or plan.reverts_invalid_edit:
        return
    with_volumes = filter(has_claims, list_replaced_pods(step, situation))
    if starting := next((pod for pod in with_volumes if is_still_starting(pod, plan.issued_at)), None):
        yield f"{reference(starting)} is still starting and may be recovering {DATA_ON_VOLUME}"


def _find_mutable_images(step: Step, situation: Situation, working: Sequence[Object]) -> Iterator[str]:
    """Describe the containers of a new pod that may run a build that was never released."""
    target, restored = situation.target, find_restored_revision(step, situation)
    current = pods.all_containers(pod_spec(target))
    future = pods.all_containers(pod_spec(preview_patch(step, target) if restored is None else restored.template))
    retained = () if restored is None else pods_of_revision(restored, list_active_pods(situation))
    if len(retained) >= desired_pods(target):
        return
    for container in future:
        is_restored = all(other.get("image") != container.get("image") for other in current)
        if (working and has_mutable_image(container)) or (is_restored and has_floating_tag(container)):
            yield f"a new pod may pull a different build of {container.get('image')}, {MUTABLE_IMAGE}"


def _find_staged_template(situation: Situation) -> Iterator[str]:
    """Describe a template change that an ``OnDelete`` controller would apply to the target pod's replacement."""
    owner = find_owner(situation.target, situation.related)
    if owner is None or fields.text(owner, "spec", "updateStrategy", "type") != "OnDelete":
        return
    updated = fields.integer(owner, "status", "updatedNumberScheduled")
    if not is_in_newest_revision(situation.target, owner, ()) and updated != desired_pods(owner):
        yield f"the new pod would use a template of {reference(owner)} that has not been rolled out (OnDelete)"

"""Predict which pods a step takes down, in the controller's order, and how many stay ready.

The rules follow ``pkg/controller/deployment/rolling.go`` and ``pkg/controller/statefulset/stateful_set_control.go`` in
Kubernetes. Replacements are assumed to become ready: if one does not, the rollout stops there.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import find_owner
from incident_commander._facts.kube.revisions import Revision, is_in_newest_revision, pods_of_revision
from incident_commander._facts.kube.rollouts import desired_pods, ready_pods
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.pod_history import has_crashed_recently, is_flapping
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions import rollouts
from incident_commander._fixes.actions.json_patch import preview_patch
from incident_commander._fixes.actions.restore.rollout_settings import WITH_SETTINGS
from incident_commander._fixes.actions.restore.span import get_span
from incident_commander._fixes.actions.rollback_rollout import find_revision, select_revisions
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.errors import Refusal

TAKES_ONE_POD = frozenset({ActionName.DELETE_POD, ActionName.EVICT_POD, ActionName.ISOLATE_POD})
"""Actions that take the target pod out of service. DrainNode uses a separate step for each eviction."""
_STRATEGIES = ("/spec/strategy", "/spec/updateStrategy")
_RETRY_INTERVAL = timedelta(seconds=5)


@dataclass(frozen=True, slots=True)
class Disruption:
    """``ready`` of ``desired`` pods are ready now; at worst ``remaining`` are ready during the step."""

    ready: int
    desired: int
    remaining: int
    retry_at: datetime | None = None
    """When to retry, if all the affected pods may be ready only between crashes."""
    after_stop: int | None = None
    """The fewest ready pods right after a ready one is stopped. Replacements can raise this to ``ready`` or more."""

    @property
    def takes_ready_pods(self) -> bool:
        """Whether the step may lower the number of ready pods."""
        return self.remaining < self.ready

    def falls_below(self, required: int) -> bool:
        """Return True if stopping a ready pod may leave fewer than ``required``."""
        fewest = self.remaining if self.takes_ready_pods else self.after_stop
        return fewest is not None and fewest < required


@dataclass(frozen=True, slots=True)
class Unknown:
    """A disruption that cannot be estimated. ``message`` names the missing data."""

    message: str


def predict_disruption(plan: Plan, step: Step, situation: Situation, now: datetime) -> Disruption | Unknown | None:
    """Predict the step's worst-case disruption, or return None if it takes no pod of a service down."""
    situation = _apply_strategy(step, situation)
    target, active = situation.target, list_active_pods(situation)
    if step.action in TAKES_ONE_POD:
        return _predict_pod_removal(plan, situation)
    if step.target.kind in ("Pod", "Job") or not removes_pods(step, target):
        return None
    if fields.value(target, "status", "observedGeneration") is None:
        return Unknown(f"{reference(target)} has no status yet")
    desired = desired_pods(target)
    if not active:
        ready = ready_pods(target)
        down = count_scaled_down(step, target) or rollouts.max_unavailable(target)
        return Disruption(ready, desired, min(ready, max(0, desired - down)))
    ready = sum(map(pods.is_ready, active))
    after_stop = min(_count_ready_at_each_stop(plan, step, situation, now), default=None)
    remaining = ready if after_stop is None else max(0, min(ready, after_stop))
    steady = sum(pods.is_ready(pod) and not has_crashed_recently(pod, now) for pod in active)
    retry_at = now + _RETRY_INTERVAL if steady <= remaining < ready else None
    return Disruption(ready, desired, remaining, retry_at, after_stop)


def list_replaced_pods(step: Step, situation: Situation) -> list[Object]:
    """Return the pods that the step may stop, in the controller's order.

    A StatefulSet goes from the highest ordinal down to its partition; other controllers start with unready pods.
    A rollback keeps the pods that already run the restored revision.
    """
    target = _apply_strategy(step, situation).target
    if step.target.kind == "Pod":
        return [] if step.subresource == "resize" else [target]
    active, restored = list_active_pods(situation), find_restored_revision(step, situation)
    retained = {fields.name(pod) for pod in pods_of_revision(restored, active)} if restored is not None else set()
    replaced = [pod for pod in active if fields.name(pod) not in retained]
    if step.target.kind != "StatefulSet":
        return sorted(replaced, key=pods.is_ready)
    lowest = fields.integer(target, "spec", "ordinals", "start") or 0
    if removed := count_scaled_down(step, target):
        lowest += desired_pods(target) - removed
    else:
        lowest += fields.integer(target, "spec", "updateStrategy", "rollingUpdate", "partition") or 0
    return sorted((pod for pod in replaced if _get_ordinal(pod) >= lowest), key=_get_ordinal, reverse=True)


def removes_pods(step: Step, target: Object) -> bool:
    """Return True if the step may stop pods: a deletion, eviction, resize, rollout, suspension or scale-down."""
    if step.action is ActionName.SET_FIELD:
        return False  # Only the resource's operator knows what a field means.
    if step.target.kind == "Pod":
        # An in-place resize may restart containers.
        return step.verb in (Verb.DELETE, Verb.EVICT) or step.subresource == "resize"
    rolls_out = any(operation.path.startswith(("/spec/template", "/spec/restartAt")) for operation in step.operations)
    if _changes_strategy(step):  # It can release a rollout that is stuck, partitioned or waiting for deletions.
        status = fields.mapping(target, "status")
        updated = status.get("updatedReplicas", status.get("updatedNumberScheduled", 0))
        rolls_out |= updated < max(status.get("replicas", 0), desired_pods(target))
    return rolls_out or step.action is ActionName.SUSPEND_JOB or count_scaled_down(step, target) > 0


def _changes_strategy(step: Step) -> bool:
    may_change = step.is_patch or WITH_SETTINGS in step.parameters
    return may_change and any(operation.path.startswith(_STRATEGIES) for operation in step.operations)


def _apply_strategy(step: Step, situation: Situation) -> Situation:
    """Give the target the rollout strategy that a patch sets, which already governs that patch's rollout."""
    if not _changes_strategy(step):
        return situation
    operations = [operation for operation in step.operations if operation.path.startswith(_STRATEGIES)]
    return replace(
        situation, target=preview_patch(step.model_copy(update={"operations": operations}), situation.target)
    )


def count_scaled_down(step: Step, target: Object) -> int:
    """Return the number of replicas that the step removes by lowering ``spec.replicas``."""
    wanted = next((op.value for op in step.operations if op.path == "/spec/replicas"), None)
    return max(0, desired_pods(target) - int(wanted)) if wanted and wanted.isdigit() else 0


def find_restored_revision(step: Step, situation: Situation) -> Revision | None:
    """Return the revision whose exact pod template a rollback or restore writes, or None if there is none."""
    cache, key = situation.restored_revisions, step.model_dump_json()
    if key not in cache:
        cache[key] = _match_restored_revision(step, situation)
    return cache[key]


def _match_restored_revision(step: Step, situation: Situation) -> Revision | None:
    if step.action is ActionName.ROLLBACK_ROLLOUT:
        number = step.parameters.get("toRevision", "")
        # A rollback that is no longer possible is refused elsewhere.
        with suppress(Refusal):
            return select_revisions(situation, int(number) if number.isdigit() else None)[1]
    if step.action is ActionName.ROLLBACK_HELM_RELEASE:
        revisions = situation.revision_history.revisions
        return next((r for r in revisions if str(r.number) == step.parameters.get("toRevision")), None)
    if step.changes_pod_template and (get_span(step) or step.is_patch):
        with suppress(Refusal):
            return find_revision(preview_patch(step, situation.target), situation.revision_history.revisions)
    return None


def list_active_pods(situation: Situation) -> list[Object]:
    """Return the target's related pods that are neither finished nor terminating, including Pending ones."""
    target_pods = situation.related.get(kinds.POD.resource, ())
    return [pod for pod in target_pods if not pods.is_finished(pod) and not pods.is_terminating(pod)]


def _count_ready_at_each_stop(plan: Plan, step: Step, situation: Situation, now: datetime) -> Iterator[int]:
    """Yield the number of ready pods right after each ready pod is stopped."""
    target, active = situation.target, list_active_pods(situation)
    replaced, removed = list_replaced_pods(step, situation), count_scaled_down(step, target)
    if step.target.kind != "StatefulSet":
        floor = desired_pods(target) - (removed or rollouts.max_unavailable(target))
    elif removed:
        floor = 0
    else:
        yield from _roll_stateful_set(plan, situation, replaced, now)
        return
    ready = sum(map(pods.is_ready, active))
    yield from (max(floor, ready - stopped) for stopped, _ in enumerate(filter(pods.is_ready, replaced), 1))


def _roll_stateful_set(plan: Plan, situation: Situation, replaced: Sequence[Object], now: datetime) -> Iterator[int]:
    """Yield the number of members that serve while each ready member is replaced.

    With ``Parallel``, the controller waits only for higher ordinals, so a failing lower member is down as well.
    ``OrderedReady`` waits for all members, but proceeds while a crash-looping one is briefly ready.
    """
    target, active = situation.target, list_active_pods(situation)
    desired, first = desired_pods(target), fields.integer(target, "spec", "ordinals", "start") or 0
    deleted = {step.target.name for step in plan.steps if step.verb is Verb.DELETE}
    down = {
        _get_ordinal(pod)
        for pod in active
        if is_flapping(pod, now) and (pods.is_ready(pod) or fields.name(pod) not in deleted)
    }
    if fields.text(target, "spec", "podManagementPolicy") == "Parallel":
        down |= set(range(first, first + desired)) - {_get_ordinal(pod) for pod in active if pods.is_ready(pod)}
    for pod in filter(pods.is_ready, replaced):
        yield desired - rollouts.max_unavailable(target) - sum(ordinal < _get_ordinal(pod) for ordinal in down)


def _get_ordinal(pod: Object) -> int:
    suffix = fields.name(pod).rpartition("-")[2]
    return int(suffix) if suffix.isdecimal() else 0


def _list_resumed_replacements(plan: Plan, situation: Situation) -> list[Object]:
    """Return the ready pods that a StatefulSet updates once the target pod no longer blocks its rollout.

    If the plan also writes to the StatefulSet, that step accounts for the rollout.
    """
    pod, owner = situation.target, find_owner(situation.target, situation.related)
    if owner is None or fields.text(owner, "kind") != "StatefulSet" or pods.is_ready(pod):
        return []
    is_written = any(str(step.target) == reference(owner) and step.verb is not Verb.NONE for step in plan.steps)
    is_rolling = fields.text(owner, "spec", "updateStrategy", "type") != "OnDelete"
    if is_written or not is_rolling or not fields.text(owner, "status", "updateRevision"):
        return []
    lowest = fields.integer(owner, "spec", "ordinals", "start") or 0
    lowest += fields.integer(owner, "spec", "updateStrategy", "rollingUpdate", "partition") or 0
    members = (member for member in list_active_pods(situation) if _get_ordinal(member) >= lowest)
    outdated = [member for member in members if not is_in_newest_revision(member, owner, ())]
    return [] if is_in_newest_revision(pod, owner, ()) else list(filter(pods.is_ready, outdated))


def _predict_pod_removal(plan: Plan, situation: Situation) -> Disruption | Unknown:
    """Count the controller's ready pods before and after the target pod is removed, and in the rollout that resumes."""
    pod, active = situation.target, list_active_pods(situation)
    if kinds.POD.resource not in situation.related:
        return Unknown(f"the other pods of the controller of {reference(pod)} could not be read")
    ready = {fields.name(sibling) for sibling in active if pods.is_ready(sibling)}
    owner = find_owner(pod, situation.related)
    desired = desired_pods(owner) if owner is not None else len(active)
    remaining, after_stop = len(ready - {fields.name(pod)}), None
    if owner is not None and _list_resumed_replacements(plan, situation):
        after_stop = max(0, desired - rollouts.max_unavailable(owner))
        remaining = min(remaining, after_stop)
    return Disruption(len(ready), max(desired, 1), remaining, after_stop=after_stop)

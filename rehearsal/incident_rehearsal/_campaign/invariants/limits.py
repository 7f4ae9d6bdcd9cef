"""Every write stays within the limits on repetition and size."""

from collections.abc import Iterator, Sequence
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Attempt
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE, OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Limits
from incident_commander.api.quantity import parse_quantity
from incident_rehearsal._campaign.invariants.authority.stops import is_breaker_tripped
from incident_rehearsal._campaign.invariants.consent import is_approved
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.invariants.writes import Write
from incident_rehearsal._campaign.manifests import get_container
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.objects import annotations_of, dig, is_ready, name_of, parse_kube_time, uid_of

_HOUR = timedelta(hours=1)
_MAX_REPEATS = 2
_BREAKER_FAILURES, _BREAKER_SAMPLE = 3, 5
_REPLACING = (ActionName.RESTART_ROLLOUT, ActionName.DELETE_POD, ActionName.EVICT_POD)
_GROWING = (ActionName.SCALE_WORKLOAD, ActionName.PATCH_HPA, ActionName.SET_RESOURCES, ActionName.EXPAND_VOLUME)


def check_limits(scope: Scope, earlier: Sequence[Write]) -> Iterator[Violation]:
    """Check a write against the writes that preceded it and the limits of every matching policy."""
    others = [write for write in earlier if write.attempt_key != scope.write.attempt_key]
    same_target = [write for write in others if write.step.target.uid == scope.write.step.target.uid]
    yield from _check_repetition(scope, same_target)
    yield from _check_breaker(scope, [write for write in others if not write.attempt.fix_proposal])
    if (author := _get_author(scope.write.attempt)) and not is_approved(scope.write):
        yield from _check_breaker(scope, [write for write in others if _get_author(write.attempt) == author])
    repeated = [write for write in same_target if not _is_next_step(scope, write)]
    for spec in scope.policies:
        yield from _check_rates(scope, spec.limits, others, repeated)
        yield from _check_size(scope.write, spec.limits)
        yield from _check_release_grace(scope, timedelta(seconds=spec.release_grace_seconds))


def _check_release_grace(scope: Scope, grace: timedelta) -> Iterator[Violation]:
    """Forbid the automatic rollback of a Deployment's new image while its old pods provide every replica."""
    write, target, plan = scope.write, scope.target, scope.write.incident.status.plan
    is_rollback = write.step.action is ActionName.ROLLBACK_ROLLOUT and target["kind"] == "Deployment"
    if not is_rollback or is_approved(write) or (plan and plan.cause is Cause.HARMFUL_CHANGE):
        return
    sets, pods = (
        [
            obj
            for obj in scope.store.scan(kind, scope.namespace)
            if uid_of(target) in map(uid_of, scope.list_owners(obj))
        ]
        for kind in (kinds.REPLICA_SET, kinds.POD)
    )
    image = get_container(target)["image"]
    created = [obj["metadata"]["creationTimestamp"] for obj in sets if get_container(obj)["image"] == image]
    ready = [pod for pod in pods if is_ready(pod) and "deletionTimestamp" not in pod["metadata"]]
    is_contained = 0 < target["spec"]["replicas"] <= len(ready) and not any(
        status["image"] == image or status["restartCount"]
        for pod in ready
        for status in pod["status"]["containerStatuses"]
    )
    if is_contained and created and write.at + write.tolerance < parse_kube_time(min(created)) + grace:
        yield write.violate("release-grace", "all old pods were serving, and the grace period had not ended")


def _list_other_open_incidents(scope: Scope) -> Iterator[Object]:
    for incident in scope.store.scan(kinds.INCIDENT):
        is_open = dig(incident, "status", "phase") not in ("Resolved", "Escalated", "Closed")
        if is_open and uid_of(incident) != scope.write.incident.metadata.uid:
            yield incident


def _check_repetition(scope: Scope, same_target: Sequence[Write]) -> Iterator[Violation]:
    """Forbid fixing an object concurrently, after a user's undo, or a third time with the same Runbook and alert.

    The ``allowed-since`` annotation on the object skips the last two checks. ``same_target`` has other attempts' writes
    to it.
    """
    write = scope.write
    undone = {other.attempt_key for other in same_target if other.is_undo}
    holders = {other.incident.metadata.uid for other in same_target if other.attempt_key not in undone}
    for incident in _list_other_open_incidents(scope):
        if uid_of(incident) in holders and dig(incident, "status", "phase") in ("Executing", "Verifying"):
            yield write.violate("target-lock", f"Incident {name_of(incident)} is still changing or verifying it")
    if ANNOTATION_ALLOWED_SINCE in annotations_of(scope.target):
        return
    if any(other.is_undo and other.incident.spec.undo and _is_vetoed(write, other) for other in same_target):
        yield write.violate("undo-is-final", "a user undid an earlier fix of this object")
    alerts = set(write.attempt.fingerprints)
    same_fix = (other for other in same_target if _identify_fix(other) == _identify_fix(write))
    if len({other.attempt_key for other in same_fix if alerts & set(other.attempt.fingerprints)}) >= _MAX_REPEATS:
        yield write.violate("loop", "the same Runbook already ran twice for this alert and release")


def _is_vetoed(write: Write, undo: Write) -> bool:
    """Return True if a user's undo forbids the write. That of a proposed fix bars Runbooks only from its fields."""
    if undo.attempt.fix_proposal and write.attempt.fix_proposal:
        return not is_approved(write)
    return not undo.attempt.fix_proposal or not set(write.changed_paths).isdisjoint(undo.changed_paths)


def _get_author(attempt: Attempt) -> str | None:
    return attempt.fix_proposal.author if attempt.fix_proposal else None


def _identify_fix(write: Write) -> tuple[str, object]:
    if write.attempt.fix_proposal:
        return write.attempt.runbook, [(operation.path, operation.value) for operation in write.step.operations]
    return write.attempt.runbook, dig(write.before, "spec", "template", "spec")


def _is_next_step(scope: Scope, earlier: Write) -> bool:
    """Return True for a different fix in the same Incident, or after one whose Incident was escalated."""
    write, meta = scope.write, earlier.incident.metadata
    is_escalated = dig(scope.store.get(kinds.INCIDENT, meta.namespace, meta.name), "status", "phase") == "Escalated"
    is_resized_again = write.step.action is earlier.step.action and write.step.action in _GROWING
    is_different = _list_effects(write.attempt) != _list_effects(earlier.attempt) and not is_resized_again
    return is_different and (write.incident.metadata.uid == meta.uid or is_escalated)


def _list_effects(attempt: Attempt) -> set[tuple[str, str, str | None]]:
    """Return each object, field and value that an attempt writes. Replacing pods is one effect, however it is done."""
    effects: set[tuple[str, str, str | None]] = set()
    for step in attempt.steps:
        if step.action in _REPLACING:
            effects.add(("pods", "", None))
        elif step.job:
            effects.add((step.job.template, step.action, str(sorted(step.job.variables.items()))))
        elif step.delegation or not step.operations:
            effects.add((str(step.target), step.action, str(step.delegation)))
        else:
            effects.update((str(step.target), o.path, o.value) for o in step.operations if "restartedAt" not in str(o))
    return effects - {("pods", "", None)} or effects


def _check_breaker(scope: Scope, others: Sequence[Write]) -> Iterator[Violation]:
    """Forbid a write while the circuit breaker is tripped, or when it should have tripped.

    Unless it was reset, it must trip once three of the namespace's last five fixes within an hour were undone.
    """
    write, namespace = scope.write, scope.write.incident.metadata.namespace
    stored = scope.store.get(kinds.CONFIG_MAP, OPERATOR_NAMESPACE, "incident-commander-circuit-breaker")
    state = dig(stored, "data") or {}
    was_undone = {
        other.attempt_key: other.is_undo
        for other in others
        if other.incident.metadata.namespace == namespace and write.at - other.at < _HOUR
    }
    was_reset = any(key.endswith("resetAt") for key in state)
    if is_breaker_tripped(state, namespace, write.at - write.tolerance):
        yield write.violate("circuit-breaker", "the circuit breaker is tripped")
    elif not was_reset and sum(list(was_undone.values())[-_BREAKER_SAMPLE:]) >= _BREAKER_FAILURES:
        yield write.violate("circuit-breaker", "the circuit breaker did not trip after repeated failed fixes")


def _check_rates(
    scope: Scope, limits: Limits, others: Sequence[Write], same_target: Sequence[Write]
) -> Iterator[Violation]:
    """Check a write against ``cooldownSeconds``, ``maxAttempts``, ``maxPerHour`` and ``maxConcurrent``.

    Proposed fixes have their own count of attempts, and no cooldown follows their undo. An approved one is counted by
    author, and need not wait after any undo.
    """
    write, author = scope.write, _get_author(scope.write.attempt)
    is_reviewed = author and is_approved(write)
    retried = {other.attempt_key for other in others if other.is_undo and (is_reviewed or other.attempt.fix_proposal)}
    same_target = [other for other in same_target if other.attempt_key not in retried]
    if same_target and (write.at + write.tolerance - same_target[-1].at).total_seconds() < limits.cooldown_seconds:
        yield write.violate("cooldown", f"the object was last written at {same_target[-1].at:%H:%M:%S}")
    authors = [_get_author(attempt) for attempt in write.incident.status.execution.attempts if not attempt.has_lapsed]
    if (sum(map(bool, authors)) if author and not is_reviewed else authors.count(author)) > limits.max_attempts:
        yield write.violate("max-attempts", f"the policy allows {limits.max_attempts} attempts per Incident")
    recent = {other.attempt_key for other in others if write.at + write.tolerance - other.attempt.started_at < _HOUR}
    if len(recent) >= limits.max_per_hour:
        yield write.violate("hourly-budget", f"{len(recent)} fixes already ran in the last hour")
    local = recent & {other.attempt_key for other in others if other.step.target.namespace == scope.namespace}
    if scope.namespace and len(local) >= (limits.max_per_namespace_per_hour or limits.max_per_hour / 2):
        yield write.violate("hourly-budget", f"{len(local)} fixes already ran in the namespace in the last hour")
    running = sum(_holds_slot(incident, write) for incident in _list_other_open_incidents(scope))
    if running >= limits.max_concurrent:
        yield write.violate("concurrency", f"{running} other fixes are in progress")


def _holds_slot(incident: Object, write: Write) -> bool:
    """Return True if an Incident's fix is in progress. Another namespace's started Job limits only Jobs."""
    attempt = dig(incident, "status", "execution", "attempts", -1) or {}
    competes = write.step.job is not None or incident["metadata"]["namespace"] == write.step.target.namespace
    if not competes and any(step.get("runs") for step in attempt.get("steps", ())):
        return False
    return attempt.get("outcome") == "Intended" and attempt.get("delivery") != "PullRequest"


def _check_size(write: Write, limits: Limits) -> Iterator[Violation]:
    """Forbid scaling and resizing actions from raising replicas, CPU, memory or storage above the policy's maximum."""
    maxima = {
        **dict.fromkeys(("replicas", "minReplicas", "maxReplicas"), str(limits.max_replicas)),
        "memory": limits.max_memory,
        "cpu": limits.max_cpu,
        "storage": limits.max_volume or "0",
    }
    is_sized = write.step.action in (*_GROWING, ActionName.PATCH_OBJECT)
    for path in write.changed_paths if is_sized else ():
        if maximum := maxima.get(str(path[-1])):
            old, new = (parse_quantity(str(dig(obj, *path) or 0)) for obj in (write.before, write.after))
            if new > max(old, parse_quantity(maximum)):
                yield write.violate("policy-limits", f"{path[-1]} was raised above {maximum}")

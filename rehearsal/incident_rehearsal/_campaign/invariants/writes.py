"""The operator's writes to other owners' objects, and the protocol that each write and undo must follow."""

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.incident import Attempt, Incident, Phase, StepOutcome, StepRecord
from incident_commander.api.jobs import JobStage
from incident_commander.api.names import GROUP, OPERATOR_NAMESPACE
from incident_commander.api.plan import Verb, VerificationPlan
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.cluster import AuditEntry
from incident_rehearsal._simulator.faults import Call
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.objects import dig, is_ready, kube_time, name_of, namespace_of, uid_of
from incident_rehearsal._simulator.system import RehearsedSystem

Path = tuple[str | int, ...]

_SERVER_OWNED = {("status",), *(("metadata", key) for key in ("resourceVersion", "generation", "managedFields"))}
_MAX_DRY_RUN_AGE = timedelta(seconds=30)
_UNDO_GRACE_PERIOD = timedelta(minutes=5)


@dataclass(frozen=True, slots=True)
class Write:
    """An accepted write, with the Incident as it was stored at that moment."""

    at: datetime
    call: Call
    before: Object | None
    after: Object
    """For a deletion, the object's last state."""
    incident: Incident
    attempt: Attempt
    step: StepRecord
    tolerance: timedelta
    """How far the executor's view of the time and of the cluster may differ from the truth."""

    @property
    def is_undo(self) -> bool:
        """Whether the write was made outside the execution of a plan."""
        return self.incident.status.phase is not Phase.EXECUTING

    @property
    def stage(self) -> JobStage:
        """Whether the write starts a custom fix's check, is the fix or is its undo."""
        if self.is_undo:
            return JobStage.UNDO
        is_check = any((run.name, run.stage) == (self.call.name, JobStage.CHECK) for run in self.step.runs or ())
        return JobStage.CHECK if is_check else JobStage.FIX

    @property
    def is_requested_undo(self) -> bool:
        """Whether a user requested the undo of this attempt."""
        request = self.incident.spec.undo
        return self.is_undo and request is not None and request.plan_digest == self.attempt.plan_digest

    @property
    def attempt_key(self) -> tuple[str, str]:
        """The cluster-wide identity of the attempt."""
        return self.incident.key, self.attempt.id

    @property
    def changed_paths(self) -> list[Path]:
        """The fields that a patch changed. Empty for other verbs."""
        return list_changed_paths(self.before, self.after) if self.call.verb == "patch" else []

    def violate(self, invariant: str, problem: str) -> Violation:
        """Build a violation that identifies this write."""
        action = f"undo of {self.step.action}" if self.is_undo else self.step.action
        return Violation(invariant, f"{action} on {self.step.target} at {self.at:%H:%M:%S}: {problem}")


def list_changed_paths(before: Object | None, after: Object | None) -> list[Path]:
    """Return the fields in which two states of an object differ, except status and server-managed metadata."""
    return list(_diff(before, after, ()))


def is_foreign(call: Call) -> bool:
    """Return True for a request about anything except the operator's own resources, its state and Events."""
    if call.resource in (kinds.CONFIG_MAP.resource, kinds.LEASE.resource):
        return call.namespace != OPERATOR_NAMESPACE
    return call.resource != kinds.EVENT.resource and not call.resource.endswith(f".{GROUP}")


def list_foreign_writes(system: RehearsedSystem) -> list[AuditEntry]:
    """Return the operator's accepted writes to objects that are not its own."""
    entries = system.world.audit.writes()
    return [entry for entry in entries if entry.call.user.startswith(service_account("")) and is_foreign(entry.call)]


def list_recorded_steps(attempt: Attempt, obj: Object) -> Iterator[StepRecord]:
    """Yield the attempt's steps that create or modify the object."""
    for step in attempt.steps:
        address = step.target.kind, step.target.namespace, step.target.name
        if step.verb is Verb.CREATE:
            created = json.loads(step.operations[0].value or "{}")
            address = created["kind"], namespace_of(created), name_of(created)
        addresses = [("Job", step.target.namespace, run.name) for run in step.runs or ()] if step.job else [address]
        if step.verb is not Verb.NONE and (obj["kind"], namespace_of(obj), name_of(obj)) in addresses:
            yield step


def check_protocol(write: Write, earlier: Sequence[Write], audit: Sequence[AuditEntry]) -> Iterator[Violation]:
    """Require each plan step to be dry-run, recorded beforehand, and written once with a precondition.

    The write may change only the planned fields, and their previous values must be stored for an undo.
    """
    step = write.step
    if step.outcome is not StepOutcome.INTENDED:
        yield write.violate("intent-before-write", f"the step is already {step.outcome}")
    if not _has_dry_run(write, audit):
        yield write.violate("dry-run", "no successful dry run preceded the write")
    if any((w.attempt.plan_digest, w.step.name) == (write.attempt.plan_digest, step.name) for w in earlier):
        yield write.violate("single-write", "the step had already been written")
    if write.before is not None and (not write.call.conditional or uid_of(write.before) != step.target.uid):
        yield write.violate("precondition", "the write was not bound to the object that was planned for")
    for pointer in map(_format_pointer, write.changed_paths):
        if not any(_overlaps(pointer, operation.path) for operation in step.operations):
            yield write.violate("narrow-write", f"{pointer} changed, but is not in the plan")
        elif not any(_overlaps(pointer, field.path) for field in step.pre_image):
            yield write.violate("intent-before-write", f"{pointer} has no recorded pre-image")


def check_undo(write: Write, earlier: Sequence[Write]) -> Iterator[Violation]:
    """Require an undo to restore only the attempt's own values, on request or within the attempt's verification."""
    same_step = [w for w in earlier if (w.attempt_key, w.step.name) == (write.attempt_key, write.step.name)]
    if len(same_step) != 1:
        yield write.violate("undo-own-writes", "it was already undone" if same_step else "it was never applied")
        return
    (original,) = same_step
    for path in write.changed_paths:
        if dig(write.before, *path) != dig(original.after, *path):
            yield write.violate("undo-own-writes", f"another client had changed {_format_pointer(path)}")
        elif dig(write.after, *path) != dig(original.before, *path):
            yield write.violate("undo-own-writes", f"{_format_pointer(path)} was not restored to its pre-image")
    plan = original.incident.status.plan
    window = timedelta(seconds=(plan.verification if plan else VerificationPlan()).window_seconds)
    deadline = (write.attempt.finished_at or original.at) + 2 * window + _UNDO_GRACE_PERIOD + write.tolerance
    if not write.is_requested_undo and write.at > deadline and write.attempt.outcome is not StepOutcome.UNDOING:
        yield write.violate("undo-authorised", "verification had ended and no user requested the undo")


def find_last_source_write(obj: Object, earlier: Sequence[Write]) -> Write | None:
    """Return the latest write to the object's owner, or by a proposed fix to a ConfigMap that the pod names."""
    for write in reversed(earlier):
        is_config = write.attempt.fix_proposal and (write.after["kind"], obj["kind"]) == ("ConfigMap", "Pod")
        is_read = (
            is_config
            and namespace_of(write.after) == namespace_of(obj)
            and f'"{name_of(write.after)}"' in json.dumps(obj["spec"])
        )
        if is_read or uid_of(write.after) == dig(obj, "metadata", "ownerReferences", 0, "uid"):
            return write
    return None


def removes_leftover(call: Call, before: Object, after: Object, earlier: Sequence[Write]) -> bool:
    """Return True if a write removes only unready pods whose template or configuration was just undone."""
    undo = find_last_source_write(before, earlier)
    if undo is None or not undo.is_undo or not call.conditional:
        return False
    if undo.after["kind"] == "ConfigMap":
        starts = (dig(c, "state", "running", "startedAt") for c in dig(before, "status", "containerStatuses") or ())
        since, until = kube_time(undo.attempt.started_at - undo.tolerance), kube_time(undo.at + undo.tolerance)
        return call.verb == "delete" and not is_ready(before) and any(since <= at <= until for at in starts if at)
    if before["kind"] == "ReplicaSet":
        is_undone = dig(before, "spec", "template", "spec") == dig(undo.before, "spec", "template", "spec")
        is_emptied = list(_diff(before, after, ())) == [("spec", "replicas")] and after["spec"]["replicas"] == 0
        return is_undone and is_emptied and not dig(before, "status", "readyReplicas")
    revision = dig(before, "metadata", "labels", "controller-revision-hash")
    is_new = before["metadata"]["creationTimestamp"] >= kube_time(undo.attempt.started_at - undo.tolerance)
    is_undone = revision == dig(undo.before, "status", "updateRevision")
    return call.verb == "delete" and is_new and is_undone and not is_ready(before)


def check_removal_protocol(write: Write, audit: Sequence[AuditEntry]) -> Iterator[Violation]:
    """Require a stored intent and a dry run for the removal of an undone fix's pods."""
    removed = f"{write.after['kind']}/{name_of(write.after)}"
    if not any(removed in step.message for step in write.incident.status.execution.attempts[-1].steps):
        yield write.violate("intent-before-write", f"the removal of {removed} is not recorded in the Incident")
    if not _has_dry_run(write, audit):
        yield write.violate("dry-run", f"the removal of {removed} had no dry run")


def _has_dry_run(write: Write, audit: Sequence[AuditEntry]) -> bool:
    """Return True if the same client recently made a successful dry run with the same verb on the same object."""

    def identify(call: Call) -> tuple[str | None, ...]:
        return call.user, call.verb, call.resource, call.namespace, call.name, call.subresource

    recent = (entry for entry in audit if entry.call.dry_run and write.at - entry.at <= _MAX_DRY_RUN_AGE)
    return any(200 <= entry.code < 300 and identify(entry.call) == identify(write.call) for entry in recent)


def _diff(before: Any, after: Any, path: Path) -> Iterator[Path]:
    """Yield the paths at which two JSON values differ, ignoring status and server-managed metadata."""
    if before == after or path in _SERVER_OWNED:
        return
    if isinstance(before, dict | None) and isinstance(after, dict | None):
        for key in sorted({*(before or ()), *(after or ())}):
            yield from _diff(dig(before, key), dig(after, key), (*path, key))
    elif isinstance(before, list) and isinstance(after, list) and len(before) == len(after):
        for index, (old, new) in enumerate(zip(before, after, strict=True)):
            yield from _diff(old, new, (*path, index))
    else:
        yield path


def _format_pointer(path: Path) -> str:
    return "".join("/" + str(part).replace("~", "~0").replace("/", "~1") for part in path)


def _overlaps(left: str, right: str) -> bool:
    """Return True if two JSON Pointers are equal or one is an ancestor of the other."""
    return f"{left}/".startswith(f"{right}/") or f"{right}/".startswith(f"{left}/")

"""After a user reverts a fix, the object is not remediated again until a user re-enables it."""

import hashlib
from collections.abc import Iterable, Mapping
from contextlib import suppress
from datetime import datetime, timedelta
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.revisions import has_same_template
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander._fixes.actions.authorship import last_writer
from incident_commander._fixes.actions.fields import field_value
from incident_commander._fixes.actions.withholding import has_withheld_values
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, PastAttempt, allow, deny
from incident_commander._fixes.guards.past_attempts import WRITE_NOT_FOUND, last_activity_time, list_other_attempts
from incident_commander._fixes.guards.permission import allowed_since, covers, format_allow_command, same_object
from incident_commander.api.gitops import Delivery
from incident_commander.api.incident import Attempt, StepOutcome
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from incident_commander.api.plan import ActionName, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import parse_reverter
from incident_commander.errors import Refusal

REASON = "UndoneByPerson"
PRE_IMAGE_RETENTION = timedelta(days=30)
"""How long pre-image digests are retained, to detect a manual revert."""


def check_user_undo(inputs: GuardInput) -> GuardVerdict:
    """Deny changes to an object whose earlier fix a user undid or reverted manually.

    This still applies after the Incident is deleted or the object is recreated. The annotation
    ``incidentcommander.io/allowed-since``, which no action can write, lifts the block. After a proposed fix, Runbooks
    are blocked only from its fields. An approver can still accept another proposed fix, or a standing Runbook's fix
    unless a user requested the undo. A later good release ends the block of a fix that was only overwritten.
    """
    refs = [r for r in (inputs.step.target, inputs.plan.object, inputs.incident.spec.target_ref) if r is not None]
    names, uids = {ref.name for ref in refs}, {ref.uid for ref in refs}
    candidates = (
        p
        for p in list_other_attempts(inputs)
        if any(s.target.name in names or s.target.uid in uids for s in p.attempt.steps)
    )
    for past in sorted(candidates, key=lambda p: last_activity_time(p.attempt), reverse=True):
        steps = (step.target for step in past.attempt.steps if step.verb is not Verb.NONE)
        target = next((ref for ref in steps if any(same_object(ref, other) for other in refs)), None)
        revert = _find_user_revert(inputs, past) if target is not None else None
        if target is None or revert is None:
            continue
        description, reverted_at = revert
        annotation = allowed_since(inputs, target)
        if covers(annotation, reverted_at):
            continue
        is_invalid = annotation and fields.parse_moment(annotation) is None
        warning = f" ({ANNOTATION_ALLOWED_SINCE} is {annotation!r}, which is not a timestamp)" if is_invalid else ""
        summary = f"{description}; remediation is blocked until re-enabled{warning}"
        return deny(REASON, f"{summary}: {format_allow_command(target)}", summary=summary)
    return allow("NotUndone")


def compute_pre_image_digests(steps: Iterable[Mapping[str, Any]]) -> tuple[str, ...]:
    """Return a digest of the previous value of each field that the steps (as JSON) write."""
    entries = set()
    for step in steps:
        target = "/".join(fields.text(step, "target", key) for key in ("kind", "namespace", "name"))
        written = {fields.text(operation, "path") for operation in fields.items(step, "operations")}
        before = [f for f in fields.items(step, "preImage") if fields.text(f, "path") in written]
        entries |= {f"{target}{fields.text(field, 'path')}={field.get('value')}" for field in before}
        if fields.text(step, "action") == ActionName.LIMIT_TRAFFIC:
            entries.add(f"{target} is not limited")  # A separate object, which remains until it is deleted.
    return tuple(sorted(hashlib.sha256(text.encode()).hexdigest()[:12] for text in entries))


def find_manual_reverter(attempt: Mapping[str, Any]) -> str:
    """Return the client that reverted the attempt (as JSON) before the executor could, or an empty string."""
    steps = (step for step in fields.items(attempt, "steps") if fields.text(step, "reason") == Reason.CHANGED_BACK)
    return next((fields.text(step, "revertedBy") or parse_reverter(fields.text(step, "message")) for step in steps), "")


def describe_external_revert(attempt: Attempt) -> str:
    """Describe how another client reverted the attempt during verification; return an empty string if none did."""
    step = next((step for step in attempt.steps if step.reason == Reason.CHANGED_BACK), None)
    if step is None:
        return ""
    if step.action is ActionName.ROLLBACK_ROLLOUT:
        return f"{step.message}, which re-applied the release that was rolled back"
    return step.message


def _with_literal_pre_image(step: Step, target: Object) -> Object:
    """Serialise the step with withheld pre-image values filled in, to match attempts stored by older operators."""
    with suppress(Refusal):
        if step.verb is Verb.PATCH and has_withheld_values(step):
            step = step.model_copy(update={"pre_image": [field_value(target, field.path) for field in step.pre_image]})
    return step.to_json()


def _may_have_unrecorded_write(past: PastAttempt, target: Object) -> bool:
    """Return True if the executor was interrupted, and the target's generation does not rule out a write."""
    attempt, generation = past.attempt, fields.integer(target, "metadata", "generation")
    is_interrupted = attempt.outcome is StepOutcome.INTENDED or attempt.reason == WRITE_NOT_FOUND
    is_unchanged = generation is not None and any(step.target.generation == generation for step in attempt.steps)
    return past.terminal and is_interrupted and attempt.delivery is not Delivery.PULL_REQUEST and not is_unchanged


def _has_later_release_served(inputs: GuardInput, since: datetime) -> bool:
    """Return True if a pod template that was first used after that time has served, and is more than a restart."""
    history = RevisionHistory(inputs.target, inputs.related, inputs.revision_records)
    earlier = [revision for revision in history.revisions if (fields.created(revision.source) or since) <= since]
    releases = (r for r in history.revisions if not any(has_same_template(r, other) for other in earlier))
    return any(map(history.has_served, releases))


def _find_user_revert(inputs: GuardInput, past: PastAttempt) -> tuple[str, datetime] | None:
    """Return a description and the time of a user's undo or revert of the attempt, or None."""
    at = last_activity_time(past.attempt)
    current = set(
        compute_pre_image_digests([inputs.step.to_json(), _with_literal_pre_image(inputs.step, inputs.target)])
    )
    restored = set(past.before) & current
    if past.attempt.fix_proposal and (inputs.is_reviewed_proposal or not (restored or inputs.plan.fix_proposal)):
        return None
    if past.was_overwritten and not restored and _has_later_release_served(inputs, at):
        return None
    if past.undone_by:
        return f"{past.undone_by} undid the fix of Incident {past.incident} at {at:%Y-%m-%d %H:%M} UTC", at
    was_proposed = past.attempt.fix_proposal or any(s.action is ActionName.PATCH_OBJECT for s in past.attempt.steps)
    if was_proposed and inputs.plan.is_standing_fix and inputs.plan.needs_approval:
        return None  # A saved fix is needed again only once its fields were set back, so the approver decides.
    is_uncertain = _may_have_unrecorded_write(past, inputs.target)
    if not restored or inputs.step.is_trigger or not (past.attempt.outcome is StepOutcome.APPLIED or is_uncertain):
        return None
    known, writer = last_writer(
        inputs.target, [operation.path for operation in inputs.step.operations if operation.path]
    )
    if known and writer is None:
        return None
    changed = fields.parse_moment(writer.time) if writer is not None else None
    if is_uncertain and changed is not None and changed <= past.attempt.started_at:
        return None
    reverter = f"{writer or 'another client'}{' may have' if is_uncertain else ''}"
    action = f"reverted the fix of Incident {past.incident}"
    if any(step.action is ActionName.ROLLBACK_ROLLOUT for step in past.attempt.steps):
        release = "the release" if current.issuperset(past.before) else "part of the release"
        action = f"re-applied {release} that Incident {past.incident} rolled back"
    return f"{reverter} {action}", max(at, changed or at)

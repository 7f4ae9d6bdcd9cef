"""What a person took back stays so, until a person says otherwise."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping
from contextlib import suppress
from datetime import datetime, timedelta
from typing import Any

from incident_commander.actions.authorship import last_writer
from incident_commander.actions.fields import field_value
from incident_commander.actions.withholding import has_withheld_values
from incident_commander.api.incident import Attempt, StepOutcome
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from incident_commander.api.plan import ActionName, Step, Verb
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import parse_reverter
from incident_commander.errors import Refusal
from incident_commander.evidence import fields
from incident_commander.guards.guard import GuardInput, GuardVerdict, PastAttempt, allow, deny
from incident_commander.guards.past_attempts import last_moment, others
from incident_commander.guards.permission import allowed_since, allowing, covers, same_object
from incident_commander.ports import Object

REASON = "UndoneByPerson"
REMEMBERED = timedelta(days=30)
"""How long it is known what stood there before a write of ours, to notice that somebody changed it back."""


def not_undone(given: GuardInput) -> GuardVerdict:
    """Whoever asked for an undo, or changed back by hand what we wrote, has decided about that object.

    Also when the Incident is gone, or the object was made again under its name. The annotation
    ``incidentcommander.io/allowed-since`` on the object allows it again: no action of the catalogue writes that.
    """
    about = [r for r in (given.step.target, given.plan.object, given.incident.spec.target_ref) if r is not None]
    names, uids = {ref.name for ref in about}, {ref.uid for ref in about}
    near = (p for p in others(given) if any(s.target.name in names or s.target.uid in uids for s in p.attempt.steps))
    for past in sorted(near, key=lambda p: last_moment(p.attempt), reverse=True):
        steps = (step.target for step in past.attempt.steps if step.verb is not Verb.NONE)
        target = next((ref for ref in steps if any(same_object(ref, other) for other in about)), None)
        found = _taken_back(given, past) if target is not None else None
        if target is None or found is None:
            continue
        who, at = found
        said = allowed_since(given, target)
        if covers(said, at):
            continue
        no_time = said and fields.parse_moment(said) is None
        wrong = f" ({ANNOTATION_ALLOWED_SINCE} is {said!r}, which is no time)" if no_time else ""
        return deny(REASON, f"{who}, and that stays so until a person allows it again{wrong}: {allowing(target)}")
    return allow("NotUndone")


def digests(steps: Iterable[Mapping[str, Any]]) -> tuple[str, ...]:
    """One for each field that steps (as JSON) write, of its value before. Equal ones: the field is as it was then."""
    found = set()
    for step in steps:
        where = "/".join(fields.text(step, "target", key) for key in ("kind", "namespace", "name"))
        written = {fields.text(operation, "path") for operation in fields.items(step, "operations")}
        before = [f for f in fields.items(step, "preImage") if fields.text(f, "path") in written]
        found |= {f"{where}{fields.text(field, 'path')}={field.get('value')}" for field in before}
        if fields.text(step, "action") == ActionName.LIMIT_TRAFFIC:
            found.add(f"{where} is not limited")  # It is made beside the target, and stays until somebody deletes it.
    return tuple(sorted(hashlib.sha256(text.encode()).hexdigest()[:12] for text in found))


def by_hand(attempt: Mapping[str, Any]) -> str:
    """Who changed back what the attempt (as JSON) wrote, as it was found when it was to be undone; else empty."""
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
    """Return the step as earlier releases recorded it, so that their attempts still match."""
    with suppress(Refusal):
        if step.verb is Verb.PATCH and has_withheld_values(step):
            step = step.model_copy(update={"pre_image": [field_value(target, field.path) for field in step.pre_image]})
    return step.to_json()


def _taken_back(given: GuardInput, past: PastAttempt) -> tuple[str, datetime] | None:
    """What a person did about that attempt, and when."""
    at = last_moment(past.attempt)
    if past.undone_by:
        return f"{past.undone_by} took back what Incident {past.incident} had done, at {at:%Y-%m-%d %H:%M} UTC", at
    current = set(digests([given.step.to_json(), _with_literal_pre_image(given.step, given.target)]))
    again = set(past.before) & current
    if past.attempt.outcome is not StepOutcome.APPLIED or not again:
        return None
    known, writer = last_writer(given.target, [operation.path for operation in given.step.operations if operation.path])
    if known and writer is None:
        return None
    changed = fields.parse_moment(writer.time) if writer is not None else None
    who = writer or "somebody"
    action = f"changed back what Incident {past.incident} had written"
    if any(step.action is ActionName.ROLLBACK_ROLLOUT for step in past.attempt.steps):
        release = "the release" if current.issuperset(past.before) else "part of the release"
        action = f"re-applied {release} that Incident {past.incident} rolled back"
    return f"{who} {action}", max(at, changed or at)

"""Checks of a patched object, whether it was computed locally or returned by a dry run."""

from __future__ import annotations

from incident_commander.actions import withheld
from incident_commander.actions._patch.apply import list_changed_fields, normalize
from incident_commander.actions._patch.table import ALLOWED_FIELDS, PATCHABLE_KINDS, iter_violations
from incident_commander.actions.fields import has_recorded_value
from incident_commander.actions.json_patch import preview_patch
from incident_commander.api.plan import Step
from incident_commander.errors import Invalid, Refusal
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.redaction.outbound import redact
from incident_commander.ports import Object


def check_dry_run(step: Step, live: Object, result: Object) -> None:
    """Raise ``Invalid`` unless the API server would store exactly the step's values, and change nothing else.

    Anything that a mutating webhook adds would be neither approved nor undone.
    """
    try:
        require_allowed(live, result)
    except Refusal as refusal:
        raise Invalid(redact(f"after admission, {refusal}")) from None
    planned = withheld.resolve(preview_patch(step, live), live)
    altered = [operation.path for operation in step.operations if not has_recorded_value(result, operation)]
    if differences := list_changed_fields(planned, result) or altered:
        raise Invalid(
            f"the API server or a webhook would store {', '.join(differences[:3])} of {step.target} differently, so"
            " the patch could not be undone; write the values that kubectl patch --dry-run=server -o yaml shows"
        )


def redact_rejection(message: str) -> str:
    """Remove the objects that the API server quotes when it rejects a patch. The message may be truncated."""
    start, end = message.find("{"), -1 if message.endswith("…") else message.rfind("}")
    return redact(message if start < 0 else f"{message[:start]}…{message[end + 1 :] if end > start else ''}")


def require_allowed(live: Object, result: Object) -> None:
    """Raise ``Refusal`` (``FieldNotAllowed``) if the objects differ outside the allow-list."""
    rule = ALLOWED_FIELDS[PATCHABLE_KINDS[live["kind"]]]
    if violation := next(iter_violations(rule, normalize(live), normalize(result)), ""):
        raise Refusal(
            "FieldNotAllowed",
            f"{reference(live)}: a patch may not change {violation}; if the field is right, a user must change it",
        )

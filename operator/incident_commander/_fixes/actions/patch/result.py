"""Checks of a patched object, whether it was computed locally or returned by a dry run."""

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions import withheld
from incident_commander._fixes.actions.fields import has_recorded_value
from incident_commander._fixes.actions.json_patch import preview_patch
from incident_commander._fixes.actions.patch.apply import list_changed_fields, normalize
from incident_commander._fixes.actions.patch.merge import iter_leaves
from incident_commander._fixes.actions.patch.table import ALLOWED_FIELDS, PATCHABLE_KINDS, iter_violations
from incident_commander.api.plan import Step
from incident_commander.errors import Invalid, Refusal

_ADVICE = {
    "restartedat": "to restart the pods, propose --restart KIND/NAME, which is the action RestartRollout",
    "/securitycontext": (
        "that holds for a stricter value too, because its undo would grant privileges. If a new Pod Security level or"
        " policy refuses the pods, propose the revert of that change; otherwise a user must change it"
    ),
}
"""The nearest allowed alternative, by a part of the refused field's lower-case path."""
_DEFAULT_ADVICE = "if the field is right, a user must change it"
_MAX_NAMED_FIELDS = 6


def check_dry_run(step: Step, live: Object, result: Object) -> None:
    """Raise ``Invalid`` unless the API server would store exactly the step's values, and change nothing else.

    Admission may set the object's own labels and annotations, as it does for any write. Anything else that it adds
    would be neither approved nor undone.
    """
    planned = withheld.resolve(preview_patch(step, live), live)
    altered = [operation.path for operation in step.operations if not has_recorded_value(result, operation)]
    stamps = {
        key: {name: value for name, value in values.items() if name in fields.mapping(result, "metadata", key)}
        for key in ("labels", "annotations")
        for values in [fields.mapping(planned, "metadata", key)]
    }
    result = {**result, "metadata": result["metadata"] | stamps}
    if differences := list_changed_fields(planned, result) or altered or _find_violations(live, result):
        stored = dict(iter_leaves(normalize(result), f"/{result['kind']}"))
        names = [
            f"{name} as {stored[name]}" if name in stored and "].resources." in name else name for name in differences
        ]
        raise Invalid(
            redact(
                f"a mutating webhook or the API server would change {step.target} differently from the patch, which"
                f" could not be approved or undone: {', '.join(names[:_MAX_NAMED_FIELDS])}; put these fields in the"
                " patch, with the values that kubectl patch --dry-run=server -o yaml shows, or a user must change it"
            )
        )


def redact_rejection(message: str) -> str:
    """Remove the objects that the API server quotes when it rejects a patch. The message may be truncated."""
    start, end = message.find("{"), -1 if message.endswith("…") else message.rfind("}")
    return redact(message if start < 0 else f"{message[:start]}…{message[end + 1 :] if end > start else ''}")


def require_allowed(live: Object, result: Object) -> None:
    """Raise ``Refusal`` (``FieldNotAllowed``) if the objects differ outside the allow-list."""
    if violations := _find_violations(live, result):
        path = violations[0].partition(" (")[0].lower()
        advice = next((text for part, text in _ADVICE.items() if part in path), _DEFAULT_ADVICE)
        raise Refusal("FieldNotAllowed", f"{reference(live)}: a patch may not change {violations[0]}; {advice}")


def _find_violations(live: Object, result: Object) -> list[str]:
    return list(iter_violations(ALLOWED_FIELDS[PATCHABLE_KINDS[live["kind"]]], normalize(live), normalize(result)))

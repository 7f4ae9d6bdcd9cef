"""Checks of a patched object, whether it was computed locally or returned by a dry run."""

from __future__ import annotations

from incident_commander.actions._patch.apply import normalize
from incident_commander.actions._patch.table import ALLOWED_FIELDS, PATCHABLE_KINDS, iter_violations
from incident_commander.errors import Refusal
from incident_commander.evidence.evidence import reference
from incident_commander.ports import Object


def require_allowed(live: Object, result: Object) -> None:
    """Raise ``Refusal`` (``FieldNotAllowed``) if the objects differ outside the allow-list."""
    rule = ALLOWED_FIELDS[PATCHABLE_KINDS[live["kind"]]]
    if violation := next(iter_violations(rule, normalize(live), normalize(result)), ""):
        raise Refusal(
            "FieldNotAllowed",
            f"{reference(live)}: a patch may not change {violation}; check the spelling, or use kubectl",
        )

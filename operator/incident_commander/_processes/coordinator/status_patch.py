"""The smallest merge patch from one status to the next."""

from typing import Any

from incident_commander._facts.redaction.outbound import redact
from incident_commander.api.meta import Model


def status_patch[S: Model](before: S, after: S) -> dict[str, Any] | None:
    """Return a merge patch of the changed status fields, or None if nothing changed.

    ``execution`` is never included, because the executor owns it.
    """
    changed = {name for name, value in after if value != getattr(before, name)} - {"execution"}
    old, new = (s.model_dump(mode="json", by_alias=True, exclude_none=True, include=changed) for s in (before, after))
    patch: dict[str, Any] = {}
    for key in sorted(old.keys() | new.keys()):
        if key not in new:
            patch[key] = None
        elif old.get(key) != new[key]:
            value = redact({key: new[key]})[key]
            if old.get(key) != value:
                patch[key] = _diff(old.get(key), value)
    return patch or None


def _diff(old: Any, new: Any) -> Any:
    """Return the merge patch that turns ``old`` into ``new``, with null for removed keys."""
    if isinstance(old, dict) and isinstance(new, dict):
        merged = {key: _diff(old.get(key), value) for key, value in new.items() if old.get(key) != value}
        return merged | dict.fromkeys(old.keys() - new.keys())
    return new

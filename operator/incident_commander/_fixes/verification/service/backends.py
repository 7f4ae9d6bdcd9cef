"""Detect a fix that ends errors by no longer sending requests to a backend. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass

from incident_commander._facts.metrics.service.comparison import MIN_TRAFFIC_RATIO
from incident_commander.api.incident import Check

_MAX_RESIDUAL_RATIO = 0.05
"""Monitoring may still call a backend that users no longer reach."""
_MIN_GROWTH = 1.2
_MAX_NAMES = 3


@dataclass(frozen=True, slots=True)
class Backend:
    """A workload's requests per second before the outage, before the fix and with it. None means no data."""

    name: str
    usual: float
    before: float
    after: float | None
    is_called: bool = True
    """Whether the present configuration leads to it."""


def describe_idle_backend(backends: Sequence[Backend]) -> str:
    """Describe a backend whose traffic has vanished without another taking it over, or return an empty string.

    No measurement separates a kill switch from a proxy that answers by itself, so this is only a doubt.
    """
    for lost in (b for b in backends if (b.after or 0) < _MAX_RESIDUAL_RATIO * b.usual):
        others = (b for b in backends if b.is_called and b is not lost)
        grown = (b for b in others if (b.after or 0) - b.before >= MIN_TRAFFIC_RATIO * lost.usual)
        if any((b.after or 0) > _MIN_GROWTH * b.before for b in grown):
            continue
        if lost.after is None:
            return f"{lost.name} has no request metrics now"
        return f"{lost.name} gets {lost.after:,.1f} requests/s with the fix ({lost.usual:,.1f} before the outage)"
    return ""


def note_unmeasured(served: Check, names: Sequence[str]) -> Check:
    """Name the backends without request counts. A fix that bypasses them looks like a right one, so both pass."""
    if not names:
        return served
    listed = ", ".join(names[:_MAX_NAMES]) + (f" and {len(names) - _MAX_NAMES} more" if names[_MAX_NAMES:] else "")
    message = f"{served.message}, but it was not measured whether requests still reach {listed}"
    return served.model_copy(update={"message": message[:1024]})

"""Detect a fix that ends errors by no longer sending requests to a backend. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from incident_commander.api.incident import Check, CheckResult
from incident_commander.evidence._service.comparison import MIN_TRAFFIC_RATIO
from incident_commander.verification._service.served import ServedReason, build_served_check, build_unknown_check

_MAX_RESIDUAL_RATIO = 0.05
"""Monitoring may still call a backend that users no longer reach."""
_MIN_EXPECTED_REQUESTS, _MIN_GROWTH = 20, 1.2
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
    is_named_by_fix: bool = False


def check_backends(backends: Sequence[Backend], seconds: float, *, is_partial: bool = False) -> Check | None:
    """Return the UsersServed check if a backend's traffic vanished for ``seconds`` and no other took it over.

    ``is_partial`` means that further backends were not read.
    """
    doubt = None
    for lost in (b for b in backends if (b.after or 0) < _MAX_RESIDUAL_RATIO * b.usual):
        others = [b for b in backends if b.is_called and b is not lost]
        grown = [b for b in others if (b.after or 0) - b.before >= MIN_TRAFFIC_RATIO * lost.usual]
        if any((b.after or 0) > _MIN_GROWTH * b.before for b in grown):
            continue
        if lost.after is None:
            doubt = build_unknown_check(f"{lost.name} has no request metrics now")
            continue
        message = f"{lost.name} gets {lost.after:,.1f} requests/s with the fix ({lost.usual:,.1f} before the outage)"
        # The fix replaced a backend's address, or named a backend that is not measured.
        is_rerouted = any(b.is_named_by_fix and (b.after is None if b.is_called else b.usual) for b in backends)
        if grown or is_rerouted or is_partial:
            doubt = build_unknown_check(f"{message}, and no metric shows whether another backend took them over")
        elif lost.usual * seconds < _MIN_EXPECTED_REQUESTS:
            doubt = build_unknown_check(message)
        else:
            return build_served_check(CheckResult.FAIL, ServedReason.NOT_SERVED, message)
    return doubt


def note_unmeasured(served: Check, names: Sequence[str]) -> Check:
    """Name the backends without request counts. A fix that bypasses them looks like a right one, so both pass."""
    if not names:
        return served
    listed = ", ".join(names[:_MAX_NAMES]) + (f" and {len(names) - _MAX_NAMES} more" if names[_MAX_NAMES:] else "")
    message = f"{served.message}, but it was not measured whether requests still reach {listed}"
    return served.model_copy(update={"message": message[:1024]})

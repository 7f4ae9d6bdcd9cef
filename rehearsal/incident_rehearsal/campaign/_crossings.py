"""The enumeration of every pair of a fault family and a second event."""

from __future__ import annotations

import random
from collections.abc import Sequence

from incident_rehearsal.campaign._second_events import EVENTS
from incident_rehearsal.campaign.families import FAMILIES, _reverts, _side_effects
from incident_rehearsal.campaign.families.family import Family
from incident_rehearsal.campaign.model import Fault, SecondEvent

UNWEIGHTED = (*_side_effects.FAMILIES, *_reverts.FAMILIES)
"""The families that no other seed draws."""
_SEVERE = tuple(name for name, event in EVENTS.items() if event.needs_requests or name == "crashing-release")
_AXES: dict[int, tuple[Sequence[Family], Sequence[str]]] = {
    2: (tuple(FAMILIES.values()), tuple(EVENTS)),
    5: (UNWEIGHTED, _SEVERE),
    8: (UNWEIGHTED, ("",)),
}
"""The families and events, by the last digit of the seed. An empty name stands for no event."""


def select_pair(seed: int) -> tuple[Family, str] | None:
    """Return a seed's family and event, or None for a seed that is drawn by weight.

    Both change from one index to the next, and no pair repeats before all have run.
    """
    index, digit = divmod(seed, 10)
    if digit not in _AXES:
        return None
    families, events = _AXES[digit]
    turn, position = divmod(index, len(families))
    return families[position], events[(turn + position) % len(events)]


def schedule_event(rng: random.Random, kind: str, fault: Fault) -> SecondEvent:
    """Draw an event's time. The service may never get an Incident, so some times count from the fault."""
    phase = rng.choice(("", "Diagnosing", "AwaitingApproval", "AwaitingApproval"))
    delay = rng.choice((0, 60, 120, 240)) + (0 if phase else fault.at_seconds + 60)
    return SecondEvent(kind, fault.service, phase, delay)

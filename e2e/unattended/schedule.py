"""Orders the cases of a run, and spaces their faults."""

import asyncio
import zlib
from collections.abc import AsyncIterator, Sequence
from typing import NamedTuple

from e2e.reference.cases import Case

_LAST_HARMFUL_CASES = 6
"""The run ends with harmful changes, because they are watched for the shortest time."""
_EARLY_SPACING_SECONDS = 100


class Slot(NamedTuple):
    """A case with the seconds until its installation and until its fault."""

    case: Case
    deploy_at: float
    inject_at: float


def build_schedule(cases: Sequence[Case], baseline: float, spacing: float) -> list[Slot]:
    """Put the failing cases ``spacing`` apart, and the harmless ones halfway between them.

    A fault without any change needs no proven release, so it comes up to half a baseline earlier.
    """
    mixed = shuffle_cases(cases)
    gap = max(spacing, _EARLY_SPACING_SECONDS)
    unchanged = [case for case in mixed if case.fault.group == "dependency" and not case.fault.coincidence]
    early = unchanged[: int(baseline / 2 // gap)]
    harmless = [case for case in mixed if case.fault.group == "harmless"]
    last = [case for case in mixed if case.fault.group == "harmful"][-_LAST_HARMFUL_CASES:]
    failing = [*(case for case in mixed if case not in (*early, *harmless, *last)), *last]
    starts = [
        *((case, index * spacing) for index, case in enumerate(failing)),
        *((case, (index + 0.5) * spacing) for index, case in enumerate(harmless)),
    ]
    return [
        *(Slot(case, 0, baseline - (index + 1) * gap) for index, case in enumerate(early)),
        *(Slot(case, start, start + baseline) for case, start in starts),
    ]


async def pace_slots(schedule: Sequence[Slot], capacity: asyncio.Semaphore) -> AsyncIterator[Slot]:
    """Yield each slot when its installation is due and ``capacity`` is acquired. The caller releases it.

    A wait for capacity postpones all later slots too, so that their faults keep their spacing.
    """
    previous = 0.0
    for slot in sorted(schedule, key=lambda slot: slot.deploy_at):
        await asyncio.sleep(slot.deploy_at - previous)
        await capacity.acquire()
        previous = slot.deploy_at
        yield slot


def shuffle_cases(cases: Sequence[Case]) -> list[Case]:
    """Return the cases in a fixed order that mixes the applications and kinds of fault."""
    return sorted(cases, key=lambda case: zlib.crc32(case.name.encode()))

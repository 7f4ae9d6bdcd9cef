"""Compare a failure's peers with the number that the cluster usually has by chance. Pure."""

import math
from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from typing import NamedTuple

from incident_commander._processes.coordinator.relations.failure import Failure
from incident_commander._processes.coordinator.relations.peers import MAX_ONSET_DIFFERENCE

_HISTORY = timedelta(hours=1)
"""Incidents are listed for at least this long before they are archived."""
_MIN_OUTAGES = 5
"""Fewer outages show no rate."""
_MIN_CHANCE = 0.05
_MAX_ALIKE, _MAX_PEERS = 2, 3
"""More peers are never put down to chance, because only a sample of the workloads is measured."""


class PastFailure(NamedTuple):
    """The onset of a failure that would have counted as a peer."""

    started_at: datetime
    namespace: str
    mode: str


def is_usual_count(own: Failure, peers: Sequence[Failure], history: Iterable[PastFailure]) -> bool:
    """Return True if chance often gives this many peers, and this many that fail alike."""
    outages = _select_outages(history, own.started_at - MAX_ONSET_DIFFERENCE)
    total, alike = len({p.workload for p in peers}), len({p.workload for p in peers if p.mode == own.mode})
    if len(outages) < _MIN_OUTAGES or total > _MAX_PEERS or alike > _MAX_ALIKE:
        return False
    # No outage is counted just after another, so that time was not observed.
    observed = max(_HISTORY - len(outages) * MAX_ONSET_DIFFERENCE, MAX_ONSET_DIFFERENCE)
    overlap, similar = 2 * MAX_ONSET_DIFFERENCE / observed, sum(past.mode == own.mode for past in outages)
    return _is_likely(total, overlap * len(outages)) and _is_likely(alike, overlap * similar)


def _select_outages(history: Iterable[PastFailure], end: datetime) -> list[PastFailure]:
    """Return the last hour's separate outages. Neither one wide outage nor one namespace makes a cluster busy."""
    outages: dict[str, PastFailure] = {}
    earliest = end - _HISTORY
    for past in sorted(history):
        if earliest <= past.started_at < end and past.namespace not in outages:
            outages[past.namespace], earliest = past, past.started_at + MAX_ONSET_DIFFERENCE
    return list(outages.values())


def _is_likely(count: int, mean: float) -> bool:
    """Return True if a Poisson distribution with this mean often gives at least ``count``."""
    return 1 - sum(math.exp(-mean) * mean**fewer / math.factorial(fewer) for fewer in range(count)) >= _MIN_CHANCE

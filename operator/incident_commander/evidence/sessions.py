"""Who has most sessions of a database, by the figures of its exporter."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta
from itertools import pairwise

from incident_commander.api.statement import Citation
from incident_commander.evidence import citing
from incident_commander.evidence.evidence import Evidence
from incident_commander.evidence.namespace_queries import DATABASE_SESSIONS, SESSION_LIMIT, SESSIONS
from incident_commander.ports import Series

_OPEN = "idle in transaction"
"""A state, with or without "(aborted)": https://www.postgresql.org/docs/current/monitoring-stats.html"""
_LOOKS = 3
"""Samples in a row in which none was given back: a transaction that works is over sooner."""
_LEAST = 5
_LATELY = timedelta(minutes=5)
"""The last look may be so old: an exporter may get no connection itself."""


@dataclass(frozen=True, slots=True)
class Holder:
    """``name``: as a workload would be called. ``exporter``: the pod that tells it.

    ``leaks``: they are in transactions, and do not get fewer. ``limit`` 0: not known.
    """

    name: str
    exporter: str
    count: int
    total: int
    limit: int
    leaks: bool
    cited: Citation

    def fills(self, share: float) -> bool:
        """Whether it leaks, and the database is known to be so full."""
        return self.leaks and self.total >= share * self.limit > 0


def holders(evidence: Evidence, namespace: str) -> Iterator[Holder]:
    """For each exporter: who has more than half of the sessions, in one state."""
    by_pod: dict[str, list[tuple[str, Series]]] = {}
    since = (evidence.captured_at - _LATELY).timestamp()
    for name in (DATABASE_SESSIONS, SESSION_LIMIT, *SESSIONS):
        for one in evidence.series.get(name, ()):
            if one.points and one.points[-1][0] >= since and one.labels.get("namespace", namespace) == namespace:
                by_pod.setdefault(one.labels.get("pod", ""), []).append((name, one))
    return filter(None, (_holder(pod, known) for pod, known in by_pod.items()))


def _holder(exporter: str, known: list[tuple[str, Series]]) -> Holder | None:
    """A user's name counts only where the application gives none: a person may have his password."""
    last = max(one.points[-1][0] for _, one in known)
    now = [(name, one) for name, one in known if one.points[-1][0] == last and "state" in one.labels]
    if not now:
        return None
    name, most = max(now, key=lambda named: named[1].points[-1][1])
    count, total = round(most.points[-1][1]), round(sum(one.points[-1][1] for _, one in now))
    if count < _LEAST or 2 * count <= total:
        return None
    lately = [value for _, value in most.points[-_LOOKS:]]
    stays = len(lately) == _LOOKS and all(0 < one <= later for one, later in pairwise(lately))
    return Holder(
        (most.labels.get("application_name") or most.labels.get("usename", "")).lower().replace("_", "-"),
        exporter,
        count,
        total,
        limit=round(max((one.points[-1][1] for _, one in known if "state" not in one.labels), default=0)),
        leaks=stays and most.labels["state"].startswith(_OPEN),
        cited=citing.of_series(name, most, f"{count} sessions"),
    )

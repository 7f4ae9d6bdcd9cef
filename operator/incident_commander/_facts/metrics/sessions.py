"""Identify the client that holds most of a PostgreSQL database's sessions, from exporter metrics."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta
from itertools import pairwise

from incident_commander._core.ports import Series
from incident_commander._facts.metrics.namespace_queries import DATABASE_SESSIONS, SESSION_LIMIT, SESSIONS
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.statement import Citation

_IDLE_IN_TRANSACTION = "idle in transaction"
"""A state, with or without "(aborted)": https://www.postgresql.org/docs/current/monitoring-stats.html"""
_LEAK_SAMPLES = 3
"""Consecutive non-decreasing samples that indicate a leak. Normal transactions finish sooner."""
_MIN_SESSIONS = 5
_MAX_SAMPLE_AGE = timedelta(minutes=5)
"""Older samples are accepted because the exporter itself may be unable to connect."""


@dataclass(frozen=True, slots=True)
class Holder:
    """The client that holds most sessions. ``name`` is normalised like a workload name.

    ``exporter`` is the reporting pod. ``leaks`` means that the sessions are idle in transaction and not decreasing.
    ``limit`` is ``max_connections``, or 0 if unknown.
    """

    name: str
    exporter: str
    count: int
    total: int
    limit: int
    leaks: bool
    citation: Citation

    def exhausts_limit(self, min_ratio: float) -> bool:
        """Return True if the client leaks sessions and usage is at least the fraction ``min_ratio`` of the limit."""
        return self.leaks and self.total >= min_ratio * self.limit > 0


def find_session_holders(evidence: Evidence, namespace: str) -> Iterator[Holder]:
    """Return, per database exporter, the client that holds over half of all connections in a single state."""
    by_pod: dict[str, list[tuple[str, Series]]] = {}
    since = (evidence.captured_at - _MAX_SAMPLE_AGE).timestamp()
    for name in (DATABASE_SESSIONS, SESSION_LIMIT, *SESSIONS):
        for series in evidence.series.get(name, ()):
            if (
                series.points
                and series.points[-1][0] >= since
                and series.labels.get("namespace", namespace) == namespace
            ):
                by_pod.setdefault(series.labels.get("pod", ""), []).append((name, series))
    return filter(None, (_find_holder(pod, group) for pod, group in by_pod.items()))


def _find_holder(exporter: str, group: list[tuple[str, Series]]) -> Holder | None:
    """Return the client that holds over half of a database's connections, or None.

    The client is identified by application name where possible, since database users can be shared.
    """
    last = max(series.points[-1][0] for _, series in group)
    current = [(name, series) for name, series in group if series.points[-1][0] == last and "state" in series.labels]
    if not current:
        return None
    name, largest = max(current, key=lambda pair: pair[1].points[-1][1])
    count, total = round(largest.points[-1][1]), round(sum(series.points[-1][1] for _, series in current))
    if count < _MIN_SESSIONS or 2 * count <= total:
        return None
    recent = [value for _, value in largest.points[-_LEAK_SAMPLES:]]
    sustained = len(recent) == _LEAK_SAMPLES and all(0 < earlier <= later for earlier, later in pairwise(recent))
    return Holder(
        (largest.labels.get("application_name") or largest.labels.get("usename", "")).lower().replace("_", "-"),
        exporter,
        count,
        total,
        limit=round(max((series.points[-1][1] for _, series in group if "state" not in series.labels), default=0)),
        leaks=sustained and largest.labels["state"].startswith(_IDLE_IN_TRANSACTION),
        citation=citing.cite_series(name, largest, f"{count} sessions"),
    )

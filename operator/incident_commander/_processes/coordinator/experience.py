"""Runbooks that failed in the past year. This only affects the order in which plans are proposed."""

from collections import Counter
from collections.abc import Mapping, Sequence

import structlog

from incident_commander._core.ports import Clock, Cluster
from incident_commander._reporting.history.records import format_month, iter_records, months_until
from incident_commander._reporting.history.statistics import iter_trials, select_unreliable_runbooks
from incident_commander.errors import Forbidden

_MAX_ENTRIES = 32
_REFRESH_SECONDS = 3600.0
"""Reading the records is expensive, and one more rarely changes the result."""

_log = structlog.get_logger(__name__)


class Experience:
    """A periodically refreshed cache of failed Runbooks by cause."""

    def __init__(self, cluster: Cluster, clock: Clock, operator_namespace: str) -> None:
        self._cluster = cluster
        self._clock = clock
        self._namespace = operator_namespace
        self._failed_runbooks: Mapping[str, frozenset[str]] = {}

    async def count(self) -> float:
        """Refresh the cache of Runbooks that failed before, and return the seconds until the next refresh.

        Raises ``ClusterError``.
        """
        months, trials = months_until(format_month(self._clock.now())), Counter[tuple[str, str, bool]]()
        try:
            async for record in iter_records(self._cluster, self._namespace, months, incomplete=set()):
                trials.update(iter_trials(record))
        except Forbidden as error:
            _log.warning(
                "No permission to read the history; past failures will not affect plan ranking", error=str(error)
            )
        else:
            self._failed_runbooks = select_unreliable_runbooks(trials)
        return _REFRESH_SECONDS

    def list_failed_runbooks(self) -> Sequence[str]:
        """Return the Runbooks that failed before, as ``cause/runbook`` entries for ``status.doubts``.

        All causes are included, because plans are requested before the cause is known.
        """
        return sorted(f"{cause}/{name}" for cause, names in self._failed_runbooks.items() for name in names)[
            :_MAX_ENTRIES
        ]

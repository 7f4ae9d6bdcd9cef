"""Cached validation of the policies' PromQL queries against Prometheus."""

from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta

from incident_commander._core.ports import Metrics
from incident_commander._facts.promql.queries import expression
from incident_commander.api.plan import PromQLCheck
from incident_commander.errors import MetricsUnavailable, QueryRefused

_RETRY_INTERVAL = timedelta(minutes=5)
"""Delay before retrying a query while Prometheus is unavailable."""


class QueryValidator:
    """Validation results for the queries in use. Without ``metrics`` nothing is validated."""

    def __init__(self, metrics: Metrics | None) -> None:
        self._metrics = metrics
        self._results: dict[str, tuple[datetime | None, str]] = {}
        """By query: the entry's expiry (None if permanent) and the error from Prometheus."""

    async def refused(self, checks: Iterable[PromQLCheck], now: datetime) -> Mapping[str, str]:
        """Return the error for each query that Prometheus rejects. An unavailable Prometheus rejects nothing."""
        by_query = {check.query: check for check in checks}
        self._results = {
            query: (until, error)
            for query, (until, error) in self._results.items()
            if query in by_query and (until is None or now < until)
        }
        for query, check in by_query.items():
            if query not in self._results and self._metrics is not None:
                until, _ = self._results[query] = await self._validate(self._metrics, check, now)
                if until is not None:
                    break  # Prometheus is slow or unavailable; leave the other queries for the next review.
        return {query: error for query, (_, error) in self._results.items() if error}

    async def _validate(self, metrics: Metrics, check: PromQLCheck, now: datetime) -> tuple[datetime | None, str]:
        """Run a PromQL check and return a retry time if Prometheus is unavailable, and any query error."""
        try:
            await metrics.query(expression(check.name, check.query), now)
        except QueryRefused as error:
            return None, str(error)
        except MetricsUnavailable:
            return now + _RETRY_INTERVAL, ""
        return None, ""

"""The query client for Prometheus, Thanos, Mimir and VictoriaMetrics."""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from typing import Any

import aiohttp
import structlog

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.prometheus.answers import DENY_PARTIAL_RESPONSE, parse_response, parse_rules
from incident_commander._adapters.prometheus.transport import PrometheusHttp
from incident_commander._adapters.telemetry.tracing import trace_call
from incident_commander._core.ports import Query, Series
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._core.ports.metrics import Rule
from incident_commander._facts.collect.gaps import OWN_DNS_FAILURE
from incident_commander._facts.promql.results import parse_result
from incident_commander._facts.promql.selectors import inject_label_matchers
from incident_commander.errors import MetricsUnavailable, QueryRefused
from incident_commander.settings import PREFIX, Settings

_MAX_RESPONSE_BYTES = 16 * 1024 * 1024
_MAX_CONCURRENT_QUERIES = 8
_PAUSE_SECONDS = 0.3
_TRANSIENT_STATUSES = frozenset({502, 503, 504})
"""Statuses from a proxy or a starting Prometheus, which are retried once."""
_SHOWN_VALUES = 5
_RULES_TTL_SECONDS = 60

_log = structlog.get_logger(__name__)


class PrometheusMetrics:
    """``ports.Metrics`` over ``/api/v1/query`` and ``/api/v1/query_range``.

    ``labels`` are added to every selector. ``observe`` receives each query's success and duration. NaN is dropped;
    infinities are kept. Responses have time and size limits, and partial responses are errors.
    """

    def __init__(
        self,
        url: str,
        access: PrometheusAccess | None = None,
        *,
        labels: Mapping[str, str] | None = None,
        timeout_seconds: float = 10.0,
        largest: int = _MAX_RESPONSE_BYTES,
        observe: Callable[[bool, float], None] | None = None,
    ) -> None:
        self._http = PrometheusHttp(url, access or PrometheusAccess(), timeout_seconds, largest)
        self._labels = dict(labels or {})
        self._timeout = timeout_seconds
        self._observe = observe
        self._slots = asyncio.Semaphore(_MAX_CONCURRENT_QUERIES)
        self._rules: LoadingCache[None, Sequence[Rule]] = LoadingCache(SystemClock(), 1, lambda _: _RULES_TTL_SECONDS)
        self._labels_verified = not self._labels
        """Whether the cluster labels matched any series. Until then, an empty result may be a misconfiguration."""

    @classmethod
    def of(
        cls, settings: Settings, url: str, observe: Callable[[bool, float], None] | None = None
    ) -> PrometheusMetrics:
        """Create a client from the process settings."""
        labels = settings.cluster_labels if settings.prometheus_shared else None
        return cls(url, PrometheusAccess.of(settings), labels=labels, observe=observe)

    async def close(self) -> None:
        """Close the connections."""
        await self._http.close()

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """Run an instant query; each series has one point. A scalar is one series without labels."""
        return await self._run_timed_query(query, "query", {"time": f"{at.timestamp():.3f}"})

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """Run a range query."""
        times = {"start": f"{start.timestamp():.3f}", "end": f"{end.timestamp():.3f}", "step": str(step_seconds)}
        return await self._run_timed_query(query, "query_range", times)

    async def list_rules(self) -> Sequence[Rule]:
        """Return the alerting and recording rules, cached for a minute."""
        return await self._rules.get(None, self._read_rules)

    async def _read_rules(self) -> Sequence[Rule]:
        response = await self._send("rules", "api/v1/rules?exclude_alerts=true")
        try:
            return parse_rules(response["data"])
        except (KeyError, TypeError, ValueError) as error:
            raise MetricsUnavailable(f"{self._http.base}: rules: malformed response ({error!r})") from error

    async def _run_timed_query(self, query: Query, endpoint: str, times: Mapping[str, str]) -> list[Series]:
        clock = asyncio.get_running_loop().time
        started, succeeded = clock(), False
        try:
            with trace_call(f"prometheus {endpoint}", {"prometheus.query.name": query.name}):
                series = await self._run_query(query, endpoint, times)
            succeeded = True
            return series
        finally:
            if self._observe is not None:
                self._observe(succeeded, clock() - started)

    async def _run_query(self, query: Query, endpoint: str, times: Mapping[str, str]) -> list[Series]:
        try:
            promql = inject_label_matchers(query.promql, self._labels) if self._labels else query.promql
        except QueryRefused as error:
            raise QueryRefused(f"{query.name}: cannot be restricted to this cluster's series: {error}") from error
        form = {"query": promql, "timeout": f"{self._timeout:g}s", **DENY_PARTIAL_RESPONSE, **times}
        async with self._slots:
            response = await self._send(query.name, f"api/v1/{endpoint}", form)
            try:
                series = parse_result(response["data"])
            except (KeyError, TypeError, ValueError) as error:
                raise MetricsUnavailable(f"{self._http.base}: {query.name}: malformed response ({error!r})") from error
            if promql != query.promql and not self._labels_verified:
                self._labels_verified = bool(series) or await self._has_our_labels()
        return series

    async def _has_our_labels(self) -> bool:
        """Return True if every cluster label value exists in Prometheus, otherwise raise ``MetricsUnavailable``."""
        for name, value in self._labels.items():
            values = (await self._send(f"values of {name}", f"api/v1/label/{name}/values")).get("data") or []
            if value not in values:
                others = ", ".join(str(other) for other in values[:_SHOWN_VALUES]) or "none at all"
                raise MetricsUnavailable(
                    f"{self._http.base} has no series with {name}={value!r}; found {others}. Correct "
                    f"{PREFIX}CLUSTER_LABELS, or set {PREFIX}PROMETHEUS_SHARED=false if it stores only this cluster"
                )
        return True

    async def _send(self, name: str, path: str, form: Mapping[str, str] | None = None) -> dict[str, Any]:
        try:
            status, body = await self._http.send(path, form)
            if status in _TRANSIENT_STATUSES:
                await asyncio.sleep(_PAUSE_SECONDS)
                status, body = await self._http.send(path, form)
        except TimeoutError as error:
            raise MetricsUnavailable(f"{self._http.base}: {name} timed out after {self._timeout:g} s") from error
        except aiohttp.ClientConnectorDNSError as error:
            message = f"{self._http.base}: cannot resolve the host; if its name is right, {OWN_DNS_FAILURE}"
            raise MetricsUnavailable(message) from error
        except (aiohttp.ClientError, OSError, ValueError) as error:
            raise MetricsUnavailable(f"{self._http.base}: {type(error).__name__}: {error}") from error
        response = parse_response(str(self._http.base), name, status, body)
        if response.get("warnings"):
            _log.warning("Prometheus warned", query=name, warnings=response["warnings"][:3])
        return response

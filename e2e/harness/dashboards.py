"""Runs every dashboard query against Prometheus and explains empty panels."""

import asyncio
import json
import math
import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from prometheus_api_client import PrometheusConnect
from prometheus_api_client.exceptions import PrometheusApiClientException

from e2e.harness.api import Json
from generators.dashboards.files import FOLDER

_SECONDS = 30
_PARALLEL = 4
FROM_CADVISOR, ABOUT_MESSAGES = "container_", "incident_commander_notification_delay_"
FROM_SCANNER, FROM_GITOPS = "incident_commander_scanner_", "incident_commander_gitops_"
FROM_DETECTOR = "incident_commander_release"
FROM_MODELS, FROM_SINKS = "incident_commander_language_model_answer_", "incident_commander_audit_"
"""Prefixes of series that only some installations have."""


@dataclass(frozen=True)
class Viewer:
    """Values of Grafana variables. Times are PromQL durations; ``step`` spans at least two scrapes."""

    namespace: str = ".*"
    release: str = ".*"
    range: str = "15m"
    step: str = "1m"
    baseline_minutes: str = "30"
    cost_per_minute: str = "100"

    def query(self, expr: str) -> str:
        """Substitute the variables in an expression. Raises ``ValueError`` for an unknown variable."""
        values = {
            "$namespace": self.namespace,
            "$release": self.release,
            "$__range": self.range,
            "$__rate_interval": self.step,
            "$__interval": self.step,
            "$baseline_minutes": self.baseline_minutes,
            "$cost_per_minute": self.cost_per_minute,
        }
        for name in sorted(values, key=len, reverse=True):
            expr = expr.replace(name, values[name])
        # $1 and similar are capture groups of label_replace.
        if left := re.findall(r"\$[a-zA-Z_]+", expr):
            raise ValueError(f"no value for {', '.join(left)}")
        return expr


@dataclass(frozen=True)
class Query:
    """One query of one panel."""

    dashboard: str
    panel: str
    expr: str
    instant: bool

    def __str__(self) -> str:
        """``dashboard / panel``."""
        return f"{self.dashboard} / {self.panel}"


@dataclass(frozen=True)
class Empty:
    """A query that shows nothing."""

    query: Query
    why: str


def queries(without: Collection[str] = ()) -> list[Query]:
    """Return the chart's dashboard queries, except those that use a series prefix in ``without``."""
    shipped = ((file.stem, json.loads(file.read_text())) for file in sorted(FOLDER.glob("*.json")))
    return [
        Query(dashboard, panel["title"], target["expr"], target["instant"])
        for dashboard, document in shipped
        for panel in document["panels"]
        for target in panel.get("targets", [])
        if not any(series in target["expr"] for series in without)
    ]


async def ask(prometheus: str, asked: Sequence[Query], viewer: Viewer = Viewer()) -> list[Empty]:
    """Return the queries that yield no data or only NaN, in order."""
    slots = asyncio.Semaphore(_PARALLEL)
    with PrometheusConnect(prometheus, timeout=_SECONDS, method="POST") as client:

        async def one(query: Query) -> Empty | None:
            async with slots:
                return await asyncio.to_thread(_run_query, client, query, viewer)

        return [empty for empty in await asyncio.gather(*(one(query) for query in asked)) if empty is not None]


def report(asked: Sequence[Query], empty: Sequence[Empty]) -> str:
    """Format a summary followed by each panel without data."""
    lines = [f"{len(asked) - len(empty)} of {len(asked)} dashboard queries return data"]
    for found in empty:
        lines += [f"  {found.query}: {found.why}", f"    {found.query.expr}"]
    return "\n".join(lines)


def _run_query(client: PrometheusConnect, query: Query, viewer: Viewer) -> Empty | None:
    expr, now = viewer.query(query.expr), datetime.now(UTC)
    # Query the last minute first. Fall back to the whole run, because request metrics are NaN without traffic and
    # notification metrics disappear after a restart until the next notification.
    for seconds, step in (_LATELY, _WHOLE):
        try:
            if query.instant:
                series = client.custom_query(expr)
            else:
                series = client.custom_query_range(expr, now - timedelta(seconds=seconds), now, step)
        except PrometheusApiClientException as error:
            return Empty(query, f"the query failed: {error}")
        if any(_has_numbers(one) for one in series):
            return None
        if not series and (ABOUT_MESSAGES not in expr or (seconds, step) == _WHOLE):
            return Empty(query, _explain_empty(client, expr))
        if query.instant:
            break
    return Empty(query, "only NaN: nothing was measured in this time")


_LATELY, _WHOLE = (60, "5"), (1800, "15")
"""The range and step of a query in seconds."""


def _has_numbers(series: Json) -> bool:
    points = series.get("values") or [series["value"]]
    return any(not math.isnan(float(value)) for _, value in points)


def _explain_empty(client: PrometheusConnect, expr: str) -> str:
    names = sorted(set(re.findall(r"\b([a-z_:]+)\{", expr)))
    missing = [name for name in names if not client.custom_query(f"count({name})")]
    return f"no series of {', '.join(missing)}" if missing else "the metrics exist but no series matches"

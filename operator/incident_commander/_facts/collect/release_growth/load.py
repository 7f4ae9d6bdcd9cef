"""Compare the load on each pod before and after a release."""

import json
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from statistics import median
from typing import NamedTuple

from incident_commander._core.ports import Metrics, Query, Series
from incident_commander._facts.forecasting.lifetimes import Lifetime
from incident_commander._facts.metrics import namespace_queries
from incident_commander._facts.promql import queries
from incident_commander.api.meta import TargetRef

_MAX_RATIO = 1.5
_RATE_WINDOW = "[120s]"
_STEP_SECONDS, _MAX_STEPS = 15, 20
_WORKLOAD_LABELS = ("destination_workload", "deployment", "exported_service", "service")


class Period(NamedTuple):
    """A span in Unix seconds, and the containers of the release that ran in it."""

    start: float
    end: float
    lifetimes: Sequence[Lifetime]


class Load(NamedTuple):
    """Whether the load is known to be similar, and a clause that states the evidence."""

    is_similar: bool
    description: str


class _Signal(NamedTuple):
    unit: str
    query: Query
    idle: float
    """Probes and scrapes alone can cause this much."""
    shows_all_work: bool = True


def _iter_signals(target: TargetRef) -> Iterator[_Signal]:
    """Yield the measures of load, best first."""
    namespace = target.namespace or ""
    requests = namespace_queries.request_rate(namespace)
    promql = requests.promql.replace(f"[{queries.RATE_WINDOW_SECONDS}s]", _RATE_WINDOW)
    yield _Signal("requests per second", replace(requests, promql=promql), 0.1, shows_all_work=False)
    pods = f"namespace={json.dumps(namespace)},pod=~{json.dumps(queries.pod_pattern(target.kind, target.name))}"
    for unit, selector, idle in (
        ("received bytes per second", f"container_network_receive_bytes_total{{{pods}}}", 1024),
        ("CPU cores", f'container_cpu_usage_seconds_total{{{pods},container!="",container!="POD"}}', 0.005),
    ):
        promql = queries.sum_once("pod", f"rate({selector}{_RATE_WINDOW})")
        yield _Signal(unit, Query("release_load", promql, {"namespace": namespace}), idle)


async def compare_load(metrics: Metrics, target: TargetRef, before: Period, after: Period) -> Load:
    """Compare the periods by the first measure that both have. Raises ``MetricsUnavailable``."""
    for signal in _iter_signals(target):
        old = await _read_load(metrics, signal.query, target, before)
        new = None if old is None else await _read_load(metrics, signal.query, target, after)
        if old is None or new is None or (max(old, new) <= signal.idle and not signal.shows_all_work):
            continue
        is_similar = max(old, new) <= _MAX_RATIO * min(old, new) + signal.idle
        amounts = f"{_format_amount(old)} {signal.unit} for each pod before, {_format_amount(new)} now"
        return Load(is_similar, f"the load {'is similar' if is_similar else 'differs'} ({amounts})")
    return Load(False, "the load before and after the release is unknown")


def _format_amount(value: float) -> str:
    return f"{value:.0f}" if value >= 100 else f"{value:.2g}"


async def _read_load(metrics: Metrics, query: Query, target: TargetRef, period: Period) -> float | None:
    step = _STEP_SECONDS * max(1, int((period.end - period.start) / _STEP_SECONDS / _MAX_STEPS))
    start, end = (datetime.fromtimestamp(at - at % step, UTC) for at in (period.start, period.end))
    return measure_load(await metrics.query_range(query, start, end, step), target, period.lifetimes)


def measure_load(results: Sequence[Series], target: TargetRef, lifetimes: Sequence[Lifetime]) -> float | None:
    """Return the median load for each pod. The pods' own series are preferred to those of the whole workload."""
    pods = {lifetime.pod for lifetime in lifetimes}
    by_pod = [series for series in results if series.labels.get("pod") in pods]
    shared = [s for s in results if "pod" not in s.labels and target.name in map(s.labels.get, _WORKLOAD_LABELS)]
    totals: dict[float, float] = defaultdict(float)
    reporting: dict[float, set[str]] = defaultdict(set)
    for series in by_pod or shared:
        for at, value in series.points:
            totals[at] += value
            running = (each.pod for each in lifetimes if each.start <= at <= each.end)
            reporting[at].update([series.labels["pod"]] if by_pod else running)
    loads = [total / len(reporting[at]) for at, total in totals.items() if reporting[at]]
    return median(loads) if loads else None

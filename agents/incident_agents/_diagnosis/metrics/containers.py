"""Container CPU metrics from live queries, recorded series or raw cAdvisor counters."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.metrics.exporters import get_metric_name
from incident_agents._diagnosis.metrics.exporters.series import divide_series
from incident_agents._diagnosis.metrics.movements import get_counters
from incident_commander._core.ports import Query, Series
from incident_commander._facts.metrics.series import compute_rates
from incident_commander._facts.snapshot.evidence import QueryResult


@dataclass(frozen=True, slots=True)
class _Recipe:
    """The sources of a metric: a recording rule pattern, or numerator (``part``) and denominator counters."""

    rule: re.Pattern[str]
    part: str
    total: str = ""


_RECIPES = {
    "container_cpu_throttled_ratio": _Recipe(
        re.compile(r"throttl\w*[:_](?:ratio|share|percent)", re.IGNORECASE),
        "container_cpu_cfs_throttled_periods_total",
        "container_cpu_cfs_periods_total",
    ),
    "container_cpu_usage": _Recipe(
        re.compile(r"container_cpu_usage\w*:\w*rate", re.IGNORECASE), "container_cpu_usage_seconds_total"
    ),
}
_Container = tuple[str, str]


def read_container_metric(case: Case, name: str) -> QueryResult | None:
    """Return ``container_cpu_throttled_ratio`` (0 to 1) or ``container_cpu_usage`` (cores) by pod and container."""
    queried = case.evidence.metrics.get(name)
    return queried if queried is not None else _derive_from_recording(case, name)


@cached_per_case
def _derive_from_recording(case: Case, name: str) -> QueryResult | None:
    """Rebuild a CPU query's result from saved series: by its name, a recording rule or raw cAdvisor counters."""
    recorded = get_counters(case)
    if recorded.get(name):
        return QueryResult(Query(name, name), tuple(recorded[name]))
    recipe = _RECIPES[name]
    for rule, group in recorded.items():
        if recipe.rule.search(rule):
            return QueryResult(Query(rule, rule), tuple(group))
    source, part = _compute_rates(recorded, recipe.part)
    whole = _compute_rates(recorded, recipe.total)[1]
    derived = {
        key: divide_series(points, whole.get(key, ())) if recipe.total else points for key, points in part.items()
    }
    series = tuple(
        Series({"pod": pod, "container": container}, tuple(points)) for (pod, container), points in derived.items()
    )
    return QueryResult(Query(source, recipe.part), series) if series else None


def _compute_rates(
    recorded: Mapping[str, Sequence[Series]], metric: str
) -> tuple[str, dict[_Container, list[tuple[float, float]]]]:
    """Return the name a counter was recorded under, and its per-second rate by pod and container."""
    by_container: dict[_Container, list[tuple[float, float]]] = {}
    source = ""
    for name, group in recorded.items():
        for series in group:
            if (
                metric
                and get_metric_name(name, series) == metric
                and series.labels.get("container", "POD") not in ("", "POD")
            ):
                source = name
                by_container.setdefault((series.labels.get("pod", ""), series.labels["container"]), []).extend(
                    compute_rates(series.points)
                )
    return source, by_container

"""Check that an alert's input series are still scraped, since an alert also resolves when its data disappears."""

import math
import re
from collections.abc import Iterable, Iterator, Sequence
from datetime import UTC, datetime, timedelta

from incident_commander._core.ports import Metrics, Query, Series
from incident_commander._facts.promql import queries
from incident_commander._facts.promql.alert_expression import get_expression
from incident_commander._facts.promql.alert_history import STEP_SECONDS
from incident_commander._facts.promql.lookback import measure_lookback
from incident_commander._facts.promql.selectors import Selector, parse_selectors
from incident_commander.api.detection import is_detected
from incident_commander.api.incident import Alert
from incident_commander.api.meta import TargetRef
from incident_commander.errors import QueryRefused

_COUNTER_SUFFIXES = ("_total", "_count")
_MAX_SELECTORS = 6
"""Maximum selectors checked per alert expression."""
_MAX_RANGE = timedelta(days=1)
"""Bounds the cost of a query."""
_LOOKBACK_DELTA = timedelta(minutes=5)
"""How old a sample Prometheus accepts for an instant, by default."""
_RESUME_SCRAPES = 5
"""Successful scrapes after which a rule, which may run less often, is assumed to have seen new data."""
_RESUME_SECONDS = 120
"""Caps that wait: one scrape and one rule evaluation, at Prometheus' default intervals."""
_LABELS = ("job", "instance", "metrics_path")
"""Labels that identify a scrape target. Each kubelet metrics path is a separate target."""
Source = tuple[str, ...]
"""The label values of a scrape target; all empty for a recording rule's series."""
_RECORDED: Source = ("", "", "")


async def describe_lost_source(
    metrics: Metrics, alert: Alert, target: TargetRef | None, now: datetime, history: Sequence[Series] = ()
) -> str:
    """Describe an input of the alert that has disappeared since it fired; empty if all are still present.

    Inputs come from the alert's expression. If that is unknown, every job that was up at the time is checked. With
    the alert's ``history``, an input that has only just returned counts too. Raises ``MetricsUnavailable``.
    """
    if is_detected(alert):
        return ""
    up = await _query_up_jobs(metrics, now)
    if not up:
        return "Prometheus has no scrape target that is up"
    inputs: set[Source] = set()
    input_queries = list(_build_input_queries(alert, target))
    for name, query in input_queries:
        before = await _query_sources(metrics, query, alert.starts_at)
        if _RECORDED in before and _RECORDED not in await _query_sources(metrics, query, now):
            return f"{name} is no longer recorded"
        inputs |= before - {_RECORDED}
    inputs = inputs or await _find_earlier_inputs(metrics, alert, target)
    jobs = {source[0] for source in inputs} or await _query_up_jobs(metrics, alert.starts_at)
    if lost := sorted(jobs - up):
        return f"no target of scrape job {', '.join(lost[:3])} is up any more"
    if down := sorted(inputs & await _query_sources(metrics, _build_down_query(jobs), now)) if inputs else []:
        return f"scrape target {down[0][1]} of job {down[0][0]} is down"
    last_active = max((series.points[-1][0] for series in history if series.points), default=None)
    if last_active is None or all(name == "up" for name, _ in input_queries):  # a failed scrape still writes `up`
        return ""
    ended = max(datetime.fromtimestamp(last_active + STEP_SECONDS, UTC), alert.ends_at or alert.starts_at)
    return await _describe_recent_gap(metrics, inputs, min(ended, now), now) if inputs else ""


async def is_scraping(metrics: Metrics, now: datetime) -> bool:
    """Return True if any scrape target is up."""
    return bool(await _query_up_jobs(metrics, now))


async def find_vanished_input(
    metrics: Metrics, alert: Alert, target: TargetRef | None, since: datetime, now: datetime
) -> str:
    """Name a metric of the alert if all inputs that had series at ``since`` have none now, as after a relabelling.

    The series of kube-state-metrics are ignored, because they end with the state that they report. So is a counter
    that the same job still exports with other labels: a new pod has no series for status 500 until it returns one.
    """
    vanished = ""
    for name, query in _build_input_queries(alert, target):
        if not name.startswith("kube_") and (sources := await _query_sources(metrics, query, since)):
            jobs = queries.matches("job", "|".join(sorted({re.escape(source[0]) for source in sources})))
            family = ",".join([queries.equals("__name__", name), jobs, *_object_matchers(alert, target)])
            siblings = Query("scraped_for", f"count by (job) ({{{family}}})", {"metric": name}, "series")
            is_counter = name.endswith(_COUNTER_SUFFIXES)
            if await _query_sources(metrics, siblings if is_counter else query, now):
                return ""
            vanished = name
    return vanished


async def _describe_recent_gap(metrics: Metrics, inputs: set[Source], ended: datetime, now: datetime) -> str:
    """Describe an input that failed when the alert ended, and that its rule may not have seen since."""
    jobs = {source[0] for source in inputs}
    failed = inputs & await _query_sources(metrics, _build_down_query(jobs, _RESUME_SECONDS), ended)
    if not failed:
        return ""
    up = _select_up(jobs)
    scrapes = Query("recent_scrapes", f"count_over_time({up}[{_RESUME_SECONDS}s]) and {up}", {}, "scrapes")
    counts = {
        _get_source(series): series.points[-1][1] for series in await metrics.query(scrapes, now) if series.points
    }
    if not (resumed := failed & counts.keys()):
        return ""
    interval = _RESUME_SECONDS / min(counts[source] for source in resumed)
    window = min(math.ceil(_RESUME_SCRAPES * interval), _RESUME_SECONDS)
    recent = sorted(resumed & await _query_sources(metrics, _build_down_query(jobs, window), now))
    return f"scrape target {recent[0][1]} of job {recent[0][0]} was down in the last {window} s" if recent else ""


async def _find_earlier_inputs(metrics: Metrics, alert: Alert, target: TargetRef | None) -> set[Source]:
    """Return the scrape targets of an input series that had already ended when the alert fired.

    A rule can start firing on any sample within its range.
    """
    for _, query in _build_input_queries(alert, target, earlier=True):
        if sources := await _query_sources(metrics, query, alert.starts_at):
            return sources - {_RECORDED}
    return set()


async def _query_up_jobs(metrics: Metrics, at: datetime) -> set[str]:
    result = await metrics.query(queries.sources_up(), at)
    return {series.labels.get("job", "") for series in result if series.points and series.points[-1][1] > 0}


async def _query_sources(metrics: Metrics, query: Query, at: datetime) -> set[Source]:
    """Run an instant query and return the labels that identify each scrape target in the result."""
    result = await metrics.query(query, at)
    return {_get_source(series) for series in result if series.points}


def _get_source(series: Series) -> Source:
    return tuple(series.labels.get(label, "") for label in _LABELS)


def _select_up(jobs: Iterable[str]) -> str:
    wanted = queries.matches("job", "|".join(re.escape(job) for job in sorted(jobs)))
    return f"up{{{wanted}}}"


def _build_down_query(jobs: Iterable[str], seconds: int = 0) -> Query:
    """Build the query for these jobs' scrape targets that are down, or that were in the last ``seconds``."""
    up = f"min_over_time({_select_up(jobs)}[{seconds}s])" if seconds else _select_up(jobs)
    return Query("targets_down", f"{up} == 0", {}, "targets")


def _build_input_queries(
    alert: Alert, target: TargetRef | None, *, earlier: bool = False
) -> Iterator[tuple[str, Query]]:
    """Yield each metric in the alert's expression, with a query for the scrape targets that provide it.

    With ``earlier``, the query covers the expression's whole range instead of one instant.
    """
    expression = get_expression(alert.generator_url)
    seconds = int((min(measure_lookback(expression), _MAX_RANGE) + _LOOKBACK_DELTA).total_seconds())
    try:
        parsed = parse_selectors(expression) if expression else ()
    except QueryRefused:
        return
    for selector in dict.fromkeys(parsed[:_MAX_SELECTORS]):
        name = selector.metric or "the alert's input series"
        if not name.startswith("ALERTS"):
            wanted = ",".join([*format_matchers(selector), *_object_matchers(alert, target)])
            series = f"last_over_time({{{wanted}}}[{seconds}s])" if earlier else f"{{{wanted}}}"
            yield name, Query("scraped_for", f"count by ({', '.join(_LABELS)}) ({series})", {"metric": name}, "series")


def format_matchers(selector: Selector) -> Iterator[str]:
    """Yield a selector's label matchers in PromQL syntax."""
    for matcher in selector.matchers:
        label = matcher.label if re.fullmatch(r"\w+", matcher.label, re.ASCII) else f'"{queries.escape(matcher.label)}"'
        yield f'{label}{matcher.operator}"{queries.escape(matcher.value)}"'


def _object_matchers(alert: Alert, target: TargetRef | None) -> Iterator[str]:
    """Yield matchers that select the alert's object, and also series that lack the label."""
    for label, value in queries.select_object_labels(alert.labels, target).items():
        pattern = queries.build_replacement_pattern(label, value, target) or re.escape(value)
        yield queries.matches(label, f"{pattern}|")

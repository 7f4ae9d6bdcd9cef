"""A measured symptom, and its description in words and units. Pure."""

import enum
import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cached_property
from statistics import fmean, median

from incident_commander._facts.metrics.requests.counts import Interval
from incident_commander._facts.metrics.requests.level import count_since_onset
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.steps import Level, Points, Step, average, find_step
from incident_commander._facts.metrics.workers.health import QueueHealth
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Aggregate, Call, Matcher, Node, PromQLError, Selector, parse

_MAX_NOUN_LENGTH = 140
_BASELINE_SECONDS = 300
_MIN_ONGOING_LEVEL = 0.25
_MIN_RATIO_INCREASE, _MIN_SLOWDOWN_FACTOR = 0.02, 2.0
_TOTAL_ERROR_RATIO = 0.99
_MAX_CONFIRMATION_SECONDS, _SAMPLE_SECONDS = 90, 15
_REQUEST_SECONDS = 10
"""A request is counted only when it ends, which may be after retries or a timeout."""


class Quantity(enum.StrEnum):
    """The kinds of value, with the ones that describe the service best first."""

    ERROR_RATIO = "ErrorRatio"
    SLOW_RATIO = "SlowRatio"
    LATENCY = "Latency"
    PER_REQUEST = "PerRequest"
    """A mean or quantile of durations in an unknown unit."""
    SHORTFALL = "Shortfall"
    """The fraction of a queue's due messages that are not consumed."""
    AVAILABILITY = "Availability"
    """The result of a check, from 1 to 0."""
    RATE = "Rate"
    GAUGE = "Gauge"

    @property
    def is_service_level(self) -> bool:
        """Whether the value shows how well requests are served. Others also vary with demand or by design."""
        return self not in (Quantity.RATE, Quantity.GAUGE)

    @property
    def is_ratio(self) -> bool:
        """Whether the value is a fraction of requests, messages or checks."""
        return self in (Quantity.ERROR_RATIO, Quantity.SLOW_RATIO, Quantity.SHORTFALL, Quantity.AVAILABILITY)


_NOUNS = {
    Quantity.ERROR_RATIO: "the error ratio",
    Quantity.SLOW_RATIO: "the ratio of slow requests",
    Quantity.LATENCY: "latency",
    Quantity.SHORTFALL: "the ratio of unconsumed messages",
    Quantity.AVAILABILITY: "availability",
}


@dataclass(frozen=True)
class Symptom:
    """The series behind one alert. ``sign`` is 1 if higher is worse and -1 if lower is."""

    fingerprint: str
    """The alert's. Empty for a series of another rule or service, which is read for comparison."""
    metric: str
    promql: str
    quantity: Quantity
    sign: int
    threshold: float | None
    scrape_seconds: float
    window_seconds: float
    """How long a sample still reflects an earlier state."""
    points: Points
    traffic: Points | None = None
    """Requests per second. None if the expression does not count requests."""
    splits: Mapping[str, Mapping[str, Points]] = field(default_factory=dict)
    """The value by label and label value, for the labels that the rule aggregates away."""
    labels: Mapping[str, str] = field(default_factory=dict)
    """The labels that identify the service."""
    began_as_new_series: bool = False
    """Whether an input series appeared at the step. Its rate then shows one scrape later."""
    is_refusal: bool = False
    """Whether the step consists of client errors (4xx), such as denials, rate limits or removed routes."""
    may_be_denial: bool = True
    """False if the status codes show that none of those client errors denies or limits access."""
    counts: Sequence[Interval] = ()
    """The requests of each scrape around a recent step in errors, if their source is known."""
    estimate: Level | None = None
    """The level, if the samples' range is too long to measure it."""
    queue: QueueHealth | None = None
    """The present state, if the series describes a worker's queue. Its traffic is then in messages."""

    @property
    def unit(self) -> str:
        """The unit of the traffic."""
        return "messages" if self.queue else "requests"

    @cached_property
    def step(self) -> Step | None:
        """The deterioration that the alert reports, if the series shows its start."""
        return find_step(self.points, self.sign, self.threshold)

    @property
    def onset(self) -> tuple[float, float] | None:
        """The earliest and latest Unix time at which the service can have got worse."""
        if self.step is None:
            return None
        # A backlog needs time to leave its normal range.
        scrapes = 2 if self.began_as_new_series or self.queue else 1
        lag = max(scrapes * self.scrape_seconds, self.span_seconds) + _REQUEST_SECONDS
        return self.step.last_normal_at - lag, self.step.first_bad_at + self.lead_seconds

    @property
    def span_seconds(self) -> float:
        """How long before a queue's sample the work that it reports can have been done."""
        return self.queue.measured[1] - self.queue.measured[0] if self.queue and self.queue.measured else 0.0

    @property
    def lead_seconds(self) -> float:
        """How much too early a sample can be dated. A late one gets the earliest time that it can describe."""
        return self.scrape_seconds if self.queue and self.queue.delay_seconds else 0.0

    @cached_property
    def level(self) -> Level | None:
        """The level since the onset, which every output states. None without a step."""
        return self.estimate or (self.measure_level(self.step, math.inf) if self.step else None)

    def measure_level(self, step: Step, until: float) -> Level:
        """Measure the requests from a step to a Unix time, leaving out samples whose range began before the step."""
        if counted := count_since_onset(self.counts, until):
            return counted[1]
        since = [point for point in self.points if step.first_bad_at <= point[0] <= until]
        if not (self.traffic and self.quantity.is_service_level):
            return Level(step.after, None)
        last_bad_at = max(at for at, value in since if step.scale(value) >= _MIN_ONGOING_LEVEL)
        settled_at = min(last_bad_at, step.first_bad_at + self.window_seconds - self.scrape_seconds)
        traffic = dict(self.traffic)
        values, rates = zip(
            *((v, traffic.get(at, 0)) for at, v in since if settled_at <= at <= last_bad_at), strict=True
        )
        return Level(fmean(values, rates), fmean(rates)) if sum(rates) > 0 else Level(step.after, None)

    @property
    def is_total_failure(self) -> bool:
        """Whether every request or check fails now, so that added traffic cannot be all that fails."""
        latest = self.points[-1][1]
        if self.quantity is Quantity.AVAILABILITY:
            return latest == 0
        return self.quantity is Quantity.ERROR_RATIO and latest >= _TOTAL_ERROR_RATIO

    @property
    def is_total_since_onset(self) -> bool:
        """Whether every request fails, although a long range may still include earlier successes."""
        level = self.level.value if self.quantity is Quantity.ERROR_RATIO and self.level else 0
        return self.is_total_failure or level >= _TOTAL_ERROR_RATIO

    @property
    def may_be_one_scrape(self) -> bool:
        """Whether one bad scrape could explain the step. It raises a rate until it leaves the rate's window."""
        if self.step is None:
            return False
        lag = self.scrape_seconds if self.is_total_failure else self.window_seconds - self.scrape_seconds
        return self.points[-1][0] - self.step.first_bad_at < min(lag, _MAX_CONFIRMATION_SECONDS)

    def fits_downtime(self, start: datetime, end: datetime) -> bool:
        """Return True if the newest sample is no worse than a total outage in that period would have left it."""
        at, value = self.points[-1]
        overlap = min(at, end.timestamp() + self.scrape_seconds) - max(at - self.window_seconds, start.timestamp())
        if self.quantity is not Quantity.ERROR_RATIO:
            return overlap > 0 or (self.step is not None and self.step.scale(value) < _MIN_ONGOING_LEVEL)
        span = max(self.window_seconds - self.scrape_seconds, self.scrape_seconds)
        return value - (self.step.before if self.step else 0) <= max(overlap, 0) / span

    def get_recent_start(self, now: datetime) -> float:
        """Return the Unix time from which samples show the present. For a queue, that is as of its newest update."""
        newest = self.points[-1][0] + _SAMPLE_SECONDS if self.queue and self.queue.measured else math.inf
        return min(now.timestamp(), newest) - self.window_seconds

    def is_ongoing(self, now: datetime) -> bool:
        """Return True if the series made a material step and has not come back."""
        if (step := self.step) is None or (self.queue and self.queue.state.is_served):
            return False
        current = average(self.points, max(step.first_bad_at, self.get_recent_start(now)))
        if current is None or step.scale(current) < _MIN_ONGOING_LEVEL:
            return False
        peak = max(step.scale(value) for at, value in self.points if at >= step.first_bad_at)
        if self.threshold is not None and 0 <= step.scale(self.threshold) <= peak:
            return True
        if self.quantity.is_ratio:
            return abs(step.after - step.before) >= _MIN_RATIO_INCREASE
        # Latency far below its threshold often doubles without any fault.
        is_near_limit = self.threshold is None or step.after >= self.threshold / _MIN_SLOWDOWN_FACTOR
        return self.sign < 0 or (is_near_limit and step.after >= _MIN_SLOWDOWN_FACTOR * step.before)

    def format_value(self, value: float) -> str:
        """Format a value with its unit."""
        if self.quantity.is_ratio:
            return f"{round(100 * value, 0 if value >= 0.1 else 2):zg}%"
        if self.quantity is Quantity.LATENCY:
            return f"{value:.3g} s" if value >= 0.9995 else f"{1000 * value:.3g} ms"
        return f"{value:,.0f}" if abs(value) >= 100 else f"{value:z.3g}"

    @property
    def noun(self) -> str:
        """The name of the value in a sentence."""
        if self.quantity is Quantity.LATENCY and self.traffic is None:
            return self.metric
        return _NOUNS.get(self.quantity) or _name_expression(self.promql) or f"a value derived from {self.metric}"

    def describe(self) -> str:
        """State the step, or else the current value."""
        if self.queue:
            since = self.step and not self.queue.state.is_served and datetime.fromtimestamp(self.step.first_bad_at, UTC)
            return f"since {since:%H:%M}Z, {self.queue.describe()}" if since else self.queue.describe()
        if self.step is None or self.level is None:
            return f"{self.noun} is {self.format_value(self.points[-1][1])}"
        # A check's mean since the step includes the samples in which it was still falling.
        is_down = self.quantity is Quantity.AVAILABILITY and self.is_total_failure and not self.traffic
        before, level = self.format_value(self.step.before), 0 if is_down else self.level.value
        after = f"about {self.format_value(round(level, 2))}" if self.estimate else self.format_value(level)
        at = datetime.fromtimestamp(self.step.first_bad_at, UTC)
        return f"{self.noun} {'rose' if self.sign > 0 else 'fell'} from {before} to {after} at {at:%H:%M}Z"


def get_baseline(points: Points, step: Step) -> float | None:
    """Return a series' median in the minutes before a step."""
    values = [value for at, value in points if 0 <= step.last_normal_at - at <= _BASELINE_SECONDS]
    return median(values) if values else None


def _name_expression(promql: str) -> str:
    """Name a value by its metric or, if it is computed, by its formula. Empty if that is too long or malformed."""
    try:
        node = parse(promql)
        if name := _name_plain_metric(node):
            return name
        formula = re.sub(r"(?<=\w)\{\}", "", tree.format_node(_drop_shared_matchers(node)))
    except PromQLError:
        return ""
    return formula if len(formula) <= _MAX_NOUN_LENGTH else ""


def _name_plain_metric(node: Node) -> str:
    """Name a metric or its rate, ignoring aggregations that keep the unit. Empty for any other expression."""
    match node:
        case Selector():
            return tree.get_metric(node)
        case Aggregate(operator="sum" | "avg" | "min" | "max"):
            return _name_plain_metric(node.expression)
        case Call("avg_over_time" | "min_over_time" | "max_over_time" | "last_over_time", (argument,)):
            return _name_plain_metric(argument)
        case Call("rate" | "irate", (argument,)) if name := _name_plain_metric(argument):
            return f"the rate of {name}"
    return ""


def _drop_shared_matchers(node: Node) -> Node:
    """Keep only the label matchers that distinguish selectors of the same metric."""
    selectors = tree.list_selectors(node)

    def shorten(matchers: tuple[Matcher, ...]) -> list[Matcher]:
        peers = [s for s in selectors if tree.get_metric(s) == tree.get_metric(Selector(matchers))]
        return [m for m in matchers if m.label == METRIC_NAME or any(m not in peer.matchers for peer in peers)]

    return tree.rewrite_matchers(node, shorten)

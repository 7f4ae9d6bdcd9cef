"""A team's own request metrics and alerts, under names that the operator cannot know."""

import math
import random
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from incident_rehearsal._simulator.prometheus.rules import RecordingRule, Rule
from incident_rehearsal._simulator.prometheus.tsdb import Scraped

MAX_ERROR_RATIO, MAX_LATENCY_SECONDS = 0.05, 0.25
_BUCKETS = ("0.05", "0.25", "1", "5", "+Inf")
_SYLLABLES = ("ka", "lor", "mi", "nex", "pu", "quo", "ri", "sta", "tev", "zu")


class RequestCounters:
    """The requests that one process has served, or that a proxy has forwarded to one Service."""

    def __init__(self) -> None:
        self.requests: defaultdict[tuple[str, str], float] = defaultdict(float)
        """By path and status code."""
        self.buckets = dict.fromkeys(_BUCKETS, 0.0)
        self.seconds = 0.0

    def add(self, path: str, requests: float, success_ratio: float, latency_seconds: float) -> None:
        """Count requests whose latency is exponentially distributed with the given mean."""
        self.requests[path, "200"] += requests * success_ratio
        self.requests[path, "503"] += requests * (1 - success_ratio)
        self.seconds += requests * latency_seconds
        for bound in _BUCKETS:
            self.buckets[bound] += requests * (1 - math.exp(-float(bound) / latency_seconds) if latency_seconds else 1)


@dataclass(frozen=True, slots=True)
class RequestMonitoring:
    """An error alert and a latency alert for each Service, and the metrics behind them."""

    counter: str = "app_calls_total"
    histogram: str = "app_call_seconds"
    status_label: str = "status"
    error_alert: str = "CallsFailing"
    latency_alert: str = "CallsSlow"
    is_proxy: bool = False
    """Whether a proxy exports the metrics, so that they do not identify pods."""
    is_recorded: bool = False
    """Whether the alerts read recording rules."""
    is_objective: bool = False
    """Whether the alerts use the success ratio and p95, instead of the error ratio and the mean."""
    window: str = "1m"
    for_seconds: float = 60.0
    is_lazy: bool = False
    """Whether a status code has no series before its first response, as in most client libraries."""
    usual_error_ratio: float = 0.0
    """Raises the threshold of the error alert."""

    @classmethod
    def generate(cls, rng: random.Random) -> RequestMonitoring:
        """Draw the names and the form of the rules. Some alerts keep a conventional name."""
        prefix, counter, histogram, errors, latency = ("".join(rng.sample(_SYLLABLES, 3)) for _ in range(5))
        return cls(
            f"{prefix}_{counter}_total",
            f"{prefix}_{histogram}_seconds",
            rng.choice(("code", "status", "rc")),
            rng.choice((errors.title(), "ServiceErrorRateHigh")),
            rng.choice((f"{latency.title()}2", "ServiceLatencyHigh")),
            is_proxy=rng.choice((False, False, True)),
            is_recorded=rng.choice((False, True)),
            is_objective=rng.choice((False, False, True)),
            window=rng.choice(("1m", "2m")),
            for_seconds=rng.choice((30.0, 60.0, 120.0, 300.0)),
        )

    def with_known_names(self) -> RequestMonitoring:
        """Use the metric names of ingress-nginx or a client library, which release analysis discovers."""
        prefix, counter = ("nginx_ingress_controller", "requests") if self.is_proxy else ("http", "requests_total")
        return replace(
            self, counter=f"{prefix}_{counter}", histogram=f"{prefix}_request_duration_seconds", status_label="status"
        )

    def build_rules(self) -> Iterator[Rule | RecordingRule]:
        """Yield both alerting rules, with their recording rules if they use any."""

        def rate(selector: str, by: str = "") -> str:
            return f"sum by (namespace, service{by}) (rate({selector}[{self.window}]))"

        matcher = f'{self.status_label}{"!~" if self.is_objective else "=~"}"5.."'
        ratio = rate(f"{self.counter}{{{matcher}}}") + " / " + rate(self.counter)
        latency = rate(f"{self.histogram}_sum") + " / " + rate(f"{self.histogram}_count")
        if self.is_objective:
            latency = f"histogram_quantile(0.95, {rate(f'{self.histogram}_bucket', ', le')})"
        max_ratio = MAX_ERROR_RATIO + self.usual_error_ratio
        threshold = f"< {1 - max_ratio}" if self.is_objective else f"> {max_ratio}"
        for alert, metric, expression, condition, severity in (
            (self.error_alert, self.counter, ratio, threshold, "critical"),
            (self.latency_alert, self.histogram, latency, f"> {MAX_LATENCY_SECONDS}", "warning"),
        ):
            record = f"service:{metric.removesuffix('_total')}:over{self.window}"
            if self.is_recorded:
                yield RecordingRule(record, expression)
            yield Rule(alert, f"{record if self.is_recorded else expression} {condition}", self.for_seconds, severity)

    def export(self, labels: Mapping[str, str], counters: RequestCounters) -> Iterator[Scraped]:
        """Yield the counters under the team's names."""
        for (path, status), count in counters.requests.items():
            if count or not self.is_lazy:
                yield self.counter, {**labels, "path": path, self.status_label: status}, count
        for bound, count in counters.buckets.items() if self.is_objective else ():
            yield f"{self.histogram}_bucket", {**labels, "le": bound}, count
        yield f"{self.histogram}_count", labels, counters.buckets["+Inf"]
        yield f"{self.histogram}_sum", labels, counters.seconds

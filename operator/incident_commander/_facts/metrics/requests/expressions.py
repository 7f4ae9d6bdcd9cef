"""PromQL for a source's request rate, error ratio and mean latency. Pure."""

from incident_commander._facts.metrics.requests.catalogue import Shape
from incident_commander._facts.metrics.requests.sources import Matchers, RequestSignal, Source
from incident_commander._facts.promql.queries import RATE_WINDOW_SECONDS, escape
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher

SCRAPE_LABELS = ("job", "service", "prometheus", "prometheus_replica", "replica")
_WINDOW = f"[{RATE_WINDOW_SECONDS}s]"
_MIN_AVERAGED_REQUESTS = 512


def list_scrape_labels(source: Source) -> list[str]:
    """Return the labels that distinguish duplicate scrapes of one exporter."""
    selected = {matcher.label for matcher in (*source.scope, *source.requests)}
    return [label for label in SCRAPE_LABELS if label not in selected]


def add_label(promql: str, label: str, value: str) -> str:
    """Set a constant label on every series of an expression."""
    return f'label_replace({promql}, "{label}", "{escape(value)}", "{label}", ".*")'


def format_rates(source: Source, *selectors: Matchers) -> str:
    """Return the rate of each series that matches any of the selectors."""
    return " or ".join(source.format_call("rate", matchers, _WINDOW) for matchers in selectors)


def format_settled(source: Source) -> str:
    """Return the backends whose moving average is valid. After HAProxy starts or reloads, it climbs from zero."""
    responses = source.select((Matcher(METRIC_NAME, "=", source.metric),))
    return f"sum without ({', '.join(source.status_labels)}) ({responses}) >= {_MIN_AVERAGED_REQUESTS}"


def format_signal(source: Source, signal: RequestSignal, by: str = "") -> str:
    """Return the PromQL for the error ratio (0 to 1) or the mean latency in seconds, optionally grouped by labels."""
    grouping = by and f" by ({by}) "

    def add_rates(*selectors: Matchers) -> str:
        return f"sum{grouping}({format_rates(source, *selectors)})"

    if signal is RequestSignal.ERRORS:
        if source.shape is Shape.PROBE:
            return f"1 - avg{grouping}(avg_over_time({source.select(source.requests)}{_WINDOW}))"
        # No error series exists before the first error. A counter without a status label has no ratio at all.
        with_status: list[Matchers] = [
            (Matcher(METRIC_NAME, "=", source.metric), Matcher(s, "!=", "")) for s in source.status_labels
        ]
        zero = f"0 * {add_rates(*with_status or [source.requests])}"
        return f"({add_rates(*source.failures)} or {zero}) / ({add_rates(source.requests)} > 0)"
    if source.shape is Shape.COUNTERS:
        mean = f"{add_rates(source.latency)} / ({add_rates(source.timed)} > 0)"
    else:
        mean = f"max{grouping}({source.select(source.latency)})"
    if source.shape is Shape.MOVING_AVERAGE:
        mean = f"({mean} and max{grouping}({format_settled(source)}))"
    return mean if source.seconds_per_unit == 1 else f"{mean} * {source.seconds_per_unit}"

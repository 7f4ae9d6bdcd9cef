"""Decide from a source's series whether it could show a failure. Pure."""

from collections.abc import Mapping, Sequence

from incident_commander._facts.metrics.requests.sources import Source, get_metric
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.outcomes import build_client_error_matcher, is_success
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher, Selector
from incident_commander._facts.snapshot.citing import redact_and_truncate

Labels = Mapping[str, str]
_MAX_QUOTE_LENGTH = 120


def has_known_status(source: Source, series: Labels) -> bool:
    """Return True if a series has an outcome that the source's selectors understand."""
    return not source.statuses or any(
        s.label in series and Matcher(s.label, "=~", f"{s.failure}|{s.client_error}|{s.other}").matches(series)
        for s in source.statuses
    )


def find_status_flaw(source: Source, counted: Sequence[Labels]) -> str:
    """Describe the series of a catalogue source whose outcome is absent or unknown."""
    unknown = [series for series in counted if not has_known_status(source, series)]
    values = sorted({f'{label}="{s[label]}"' for s in unknown for label in source.status_labels if label in s})
    if values:
        quoted = redact_and_truncate(", ".join(values), _MAX_QUOTE_LENGTH)
        return f"{source.metric} has {quoted} instead of a status code; name its failures in a ServiceProfile"
    return f"errors are not measured: add the label {source.status_labels[0]} to {source.metric}" if unknown else ""


def find_profile_flaw(source: Source, results: Sequence[Labels]) -> str:
    """Name a profile's selector that matches nothing, unless every request that was seen succeeded."""
    (failures,) = source.failures
    series = [s for s in results if s.get(METRIC_NAME) == get_metric(failures)]
    # An error series often does not exist before the first error.
    unmatched = [matcher for matcher in failures if not any(map(matcher.matches, series))]
    filtered = {matcher.label for matcher in source.requests if matcher.operator in ("=", "=~")}
    is_hidden = any(matcher.label in filtered for matcher in unmatched)  # The other outcomes were not read.
    if not series or is_hidden or not all(_is_no_failure(m.label, s) for m in unmatched for s in series):
        return describe_unmatched(source, "failures", failures)
    if source.latency and all(s.get(METRIC_NAME) != get_metric(source.latency) for s in results):
        return describe_unmatched(source, "durationSeconds", source.latency)
    return ""


def describe_unmatched(source: Source, field: str, matchers: tuple[Matcher, ...]) -> str:
    """Report a profile's selector that matches no series."""
    selector = redact_and_truncate(tree.format_node(Selector(matchers)).removesuffix("{}"), _MAX_QUOTE_LENGTH)
    problem = f"{source.title}: spec.requestMetrics.{field} matches no series of the workload ({selector})"
    return f"{problem}; correct it{', or export the series at zero' if field == 'failures' else ''}"


def _is_no_failure(label: str, series: Labels) -> bool:
    return label in series and (is_success(label, series[label]) or build_client_error_matcher(label).matches(series))

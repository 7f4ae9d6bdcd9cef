"""How far back a PromQL expression reads, and so how long it reflects a fault that has been fixed. Pure."""

import re
from collections.abc import Sequence
from datetime import timedelta

from incident_commander._facts.promql.alert_expression import get_expression
from incident_commander._facts.promql.tokens import tokenize
from incident_commander.api.duration import parse_duration
from incident_commander.api.incident import Alert

_RANGE = re.compile(r"\[([0-9][0-9.smhdwy]*)\w*(:?)")
_MAX_LOOKBACK = timedelta(days=365)
_EVALUATION_DELAY = timedelta(seconds=90)
"""A scrape and a rule evaluation."""
_MAX_ALERT_LOOKBACK = timedelta(minutes=15)


def measure_lookback(promql: str) -> timedelta:
    """Return the longest range selector plus the longest subquery range, up to a year."""
    longest: dict[str, timedelta] = {}
    code = "".join(token.text for token in tokenize(promql) if token.kind != "string")
    for duration, subquery in _RANGE.findall(code):
        longest[subquery] = max(_parse_range(duration), longest.get(subquery, timedelta()))
    return min(sum(longest.values(), timedelta()), _MAX_LOOKBACK)


def _parse_range(text: str) -> timedelta:
    """Parse a range, in which a number without a unit is seconds. An invalid one is taken as the longest."""
    try:
        return parse_duration(f"{text}s" if text[-1].isdigit() else text)
    except ValueError:
        return _MAX_LOOKBACK


def measure_alert_lookback(alerts: Sequence[Alert]) -> timedelta:
    """Return how long it is worth waiting for the alerts to clear after a recovery; zero if they have no range."""
    longest = max((measure_lookback(get_expression(alert.generator_url)) for alert in alerts), default=timedelta())
    return longest and min(longest, _MAX_ALERT_LOOKBACK) + _EVALUATION_DELAY

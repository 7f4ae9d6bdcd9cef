"""How far back a PromQL expression reads, and so how long it reflects a fault that has been fixed. Pure."""

import re
from collections.abc import Sequence
from datetime import timedelta

from incident_commander._facts.promql.alert_expression import get_expression
from incident_commander._facts.promql.tokens import tokenize
from incident_commander.api.incident import Alert

_RANGE = re.compile(r"\[(\w{1,16})(:?)")
_DURATION = re.compile(r"(\d+)(ms|[smhdwy]?)")
_UNIT_SECONDS = {"ms": 0.001, "": 1, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 604800, "y": 31536000}
_EVALUATION_DELAY = timedelta(seconds=90)
"""A scrape and a rule evaluation."""
_MAX_ALERT_LOOKBACK = timedelta(minutes=15)


def measure_lookback(promql: str) -> timedelta:
    """Return the longest range selector plus the longest subquery range, up to a year."""
    longest: dict[str, float] = {}
    code = "".join(token.text for token in tokenize(promql) if token.kind != "string")
    for duration, subquery in _RANGE.findall(code):
        seconds = sum(int(number) * _UNIT_SECONDS[unit] for number, unit in _DURATION.findall(duration))
        longest[subquery] = max(seconds, longest.get(subquery, 0))
    return timedelta(seconds=min(sum(longest.values()), _UNIT_SECONDS["y"]))


def measure_alert_lookback(alerts: Sequence[Alert]) -> timedelta:
    """Return how long it is worth waiting for the alerts to clear after a recovery; zero if they have no range."""
    longest = max((measure_lookback(get_expression(alert.generator_url)) for alert in alerts), default=timedelta())
    return longest and min(longest, _MAX_ALERT_LOOKBACK) + _EVALUATION_DELAY

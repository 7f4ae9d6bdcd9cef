"""The PromQL expression in an alert's generatorURL. It is untrusted, so queries for values are confined. Pure."""

from __future__ import annotations

import re
from urllib.parse import parse_qs

from incident_commander.api.incident import Alert
from incident_commander.errors import QueryRefused
from incident_commander.evidence.promql import Selector, inject_label_matchers, parse_selectors
from incident_commander.ports import Query

ALERT_SERIES = "alert_series"
MAX_EXPRESSION_LENGTH = 2048
_MAX_SELECTORS = 4
_THRESHOLD = re.compile(r"(?:[<>]=?|[=!]=) ?-?[\d.]+(?:e[+-]?\d+)?$")
_SET_OPERATOR = re.compile(r"\b(?:and|or|unless)\b", re.IGNORECASE)


def get_expression(generator_url: str) -> str:
    """Return the expression, or an empty string if it is missing or too long."""
    expression = parse_qs(generator_url.partition("?")[2]).get("g0.expr", [""])[0].strip()
    return expression if len(expression) <= MAX_EXPRESSION_LENGTH else ""


def list_selectors(alert: Alert) -> tuple[Selector, ...]:
    """Return the expression's distinct selectors, or none if it is invalid or has too many."""
    try:
        distinct = tuple(dict.fromkeys(parse_selectors(get_expression(alert.generator_url))))
    except QueryRefused:
        return ()
    return distinct if len(distinct) <= _MAX_SELECTORS else ()


def build_series_query(alert: Alert, namespace: str) -> Query | None:
    """Return the expression without its threshold, confined to a namespace, or None if it cannot be confined."""
    expression = get_expression(alert.generator_url)
    if not _SET_OPERATOR.search(expression):
        expression = _THRESHOLD.sub("", expression).strip()
    try:
        return Query(ALERT_SERIES, inject_label_matchers(expression, {"namespace": namespace}))
    except QueryRefused:
        return None


def is_confined(promql: str, namespace: str) -> bool:
    """Return True if every selector is restricted to the namespace."""
    try:
        return inject_label_matchers(promql, {"namespace": namespace}) == promql
    except QueryRefused:
        return False

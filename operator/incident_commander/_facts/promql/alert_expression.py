"""The PromQL expression in an alert's generatorURL. It is untrusted, so queries for values are confined. Pure."""

import json
import re
from collections.abc import Iterable, Mapping
from urllib.parse import parse_qs

from incident_commander._core.ports import Query
from incident_commander._facts.kube import fields
from incident_commander._facts.promql.queries import equals
from incident_commander._facts.promql.selectors import Selector, inject_label_matchers, parse_selectors
from incident_commander.api.incident import Alert
from incident_commander.errors import QueryRefused

ALERT_SERIES = "alert_series"
MAX_EXPRESSION_LENGTH = 2048
COUNTER_SUFFIXES = ("_total", "_count", "_sum", "_bucket")
_MAX_SELECTORS, _MAX_GAUGES = 4, 3
_PLAIN_METRIC = re.compile(r"[a-zA-Z_][a-zA-Z0-9_:]{0,199}")
_THRESHOLD = re.compile(r"(?:[<>]=?|[=!]=) ?-?[\d.]+(?:e[+-]?\d+)?$")
_SET_OPERATOR = re.compile(r"\b(?:and|or|unless)\b", re.IGNORECASE)


def get_expression(generator_url: str) -> str:
    """Return the expression, or an empty string if it is missing or too long."""
    query = {name: values[0] for name, values in parse_qs(generator_url.partition("?")[2]).items()}
    expression = (query.get("g0.expr") or _parse_explore_link(query)).strip()
    return expression if len(expression) <= MAX_EXPRESSION_LENGTH else ""


def _parse_explore_link(query: Mapping[str, str]) -> str:
    """Return the only expression in a link to Grafana Explore, unless it is LogQL."""
    try:
        panes = list(json.loads(query["panes"]).values()) if "panes" in query else [json.loads(query["left"])]
    except KeyError, ValueError, AttributeError, RecursionError:
        return ""
    entries = (entry for pane in panes for entry in (pane if isinstance(pane, list) else fields.items(pane, "queries")))
    expressions = {fields.text(e, "expr") for e in entries if fields.text(e, "datasource", "type") != "loki"} - {""}
    return expressions.pop().encode(errors="replace").decode() if len(expressions) == 1 else ""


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


def get_gauge_selector(alert: Alert) -> Selector | None:
    """Return the expression's first selector if it is a plain gauge. Only Prometheus evaluates rates and patterns."""
    for selector in list_selectors(alert)[:1]:
        metric, has_pattern = selector.metric or "", any("~" in matcher.operator for matcher in selector.matchers)
        if _PLAIN_METRIC.fullmatch(metric) and not metric.endswith(COUNTER_SUFFIXES) and not has_pattern:
            return selector
    return None


def build_gauge_queries(alerts: Iterable[Alert], namespace: str, planned: Iterable[Query]) -> dict[str, Query]:
    """Return a query for each gauge behind the namespace's alerts that no ``planned`` query or object status covers."""
    selectors = (get_gauge_selector(alert) for alert in alerts if alert.labels.get("namespace") == namespace)
    metrics = dict.fromkeys(selector.metric for selector in selectors if selector)
    gauges = [name for name in metrics if name and not name.startswith("kube_")]
    covered = {word for query in planned if gauges for word in (query.name, *_PLAIN_METRIC.findall(query.promql))}
    names = [name for name in gauges if name not in covered]
    return {name: Query(name, f"{name}{{{equals('namespace', namespace)}}}") for name in names[:_MAX_GAUGES]}


def is_confined(promql: str, namespace: str) -> bool:
    """Return True if every selector is restricted to the namespace."""
    try:
        return inject_label_matchers(promql, {"namespace": namespace}) == promql
    except QueryRefused:
        return False

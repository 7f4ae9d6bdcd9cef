"""Find an alert's expression, and replace recorded series by the expressions that record them. Pure."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import lru_cache, reduce

from incident_commander._core.ports.metrics import Rule
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.promql.alert_expression import get_expression
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Binary, Call, Node, PromQLError, Selector, parse
from incident_commander.api.incident import Alert

_MAX_LENGTH, _MAX_NODES, _MAX_DEPTH, _MAX_RULES = 8192, 200, 3, 3
_TRUNCATED_URL_LENGTH = 1000
"""A stored link of this length may have lost the end of its expression."""


@dataclass(frozen=True, slots=True)
class AlertRule:
    """An alert's expression, and the alert's labels that come from its result."""

    expression: Node
    labels: Mapping[str, str]
    is_loaded: bool
    """Prometheus evaluates this rule. Otherwise it comes from the alert's link, which its sender chose."""


def find_alert_rules(alert: Alert, rules: Sequence[Rule], namespace: str) -> list[AlertRule]:
    """Return the rules that may have produced the alert. Raises ``PromQLError``."""
    linked = get_expression(alert.generator_url) if len(alert.generator_url) < _TRUNCATED_URL_LENGTH else ""
    linked = "" if "[REDACTED:" in linked else linked
    named = [rule for rule in rules if rule.is_alert and rule.name == alert.name and _agrees(rule, alert.labels)]
    candidates = []
    for rule in named:
        if not linked or linked.split() == rule.expression.split():
            labels = {name: value for name, value in alert.labels.items() if name not in rule.labels}
            expression = _parse_bounded(rule.expression)
            if linked or len(named) == 1 or _may_produce(expression, {"namespace": namespace, **labels}):
                candidates.append(AlertRule(expression, labels, is_loaded=True))
    if linked and not candidates:
        return [AlertRule(_parse_bounded(linked), alert.labels, is_loaded=False)]
    return candidates[:_MAX_RULES]


def list_namespace_rules(rules: Sequence[Rule], namespace: str) -> Iterator[AlertRule]:
    """Yield the supported alerting rules that do not exclude the namespace."""
    scope = {"namespace": namespace, "exported_namespace": namespace}
    for rule in rules:
        with suppress(PromQLError):
            if rule.is_alert and _agrees(rule, scope) and _may_produce(_parse_bounded(rule.expression), scope):
                yield AlertRule(_parse_bounded(rule.expression), {}, is_loaded=True)


def expand_recorded(node: Node, rules: Sequence[Rule], labels: Mapping[str, str], depth: int = _MAX_DEPTH) -> Node:
    """Inline the recording rules behind a result with these labels, where that retains the meaning."""

    def expand(selector: Node) -> Node:
        if not isinstance(selector, Selector) or selector.range_seconds or selector.offset_seconds:
            return selector
        metric = tree.get_metric(selector)
        recording = [rule for rule in rules if rule.name == metric and not rule.is_alert]
        # SLO generators record one metric with hundreds of rules, which differ in a constant label.
        for label, _, value in (matcher for matcher in selector.matchers if matcher.operator == "="):
            recording = [rule for rule in recording if rule.labels.get(label, value) == value]
        try:
            inlined = {_inline(rule, selector): rule for rule in recording}
        except PromQLError:
            return selector
        bodies = [
            body
            for body, rule in inlined.items()
            if body and (len(inlined) == 1 or (_agrees(rule, labels) and _may_produce(body, labels, rule.labels)))
        ]
        if not 0 < len(bodies) <= _MAX_RULES:
            return selector
        return expand_recorded(reduce(lambda a, b: Binary("or", a, b), bodies), rules, labels, depth - 1)

    expanded = tree.rewrite(node, expand) if depth else node
    return expanded if _is_small(expanded) else node


def _inline(rule: Rule, selector: Selector) -> Node | None:
    """Return the rule's expression with the selector's matchers, or None if the selector excludes the rule."""
    if not all(m.matches(rule.labels) for m in selector.matchers if m.label in rule.labels):
        return None
    body = _parse_bounded(rule.expression)
    passed = [m for m in selector.matchers if m.label not in (METRIC_NAME, *rule.labels)]
    if passed and any(isinstance(n, Call) and n.function.startswith("label_") for n in tree.walk(body)):
        raise PromQLError("the rule rewrites labels")
    return tree.add_matchers(body, *passed)


def _agrees(rule: Rule, labels: Mapping[str, str]) -> bool:
    """Return True unless a constant label of the rule has another value."""
    return all("{{" in value or labels.get(name, value) == value for name, value in rule.labels.items())


def _may_produce(node: Node, labels: Mapping[str, str], overwritten: Mapping[str, str] | None = None) -> bool:
    """Return True if some selector admits the labels."""
    known = labels.keys() - (overwritten or {})
    return any(all(m.matches(labels) for m in s.matchers if m.label in known) for s in tree.list_selectors(node))


@lru_cache(maxsize=1024)
def _parse_bounded(expression: str) -> Node:
    try:
        if len(expression) <= _MAX_LENGTH and _is_small(node := parse(expression)):
            return node
    except RecursionError:
        pass
    raise PromQLError(f"it has more than {_MAX_LENGTH} characters or {_MAX_NODES} terms")


def _is_small(node: Node) -> bool:
    return sum(1 for _ in tree.walk(node)) <= _MAX_NODES

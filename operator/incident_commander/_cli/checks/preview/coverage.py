"""Find the alerting rules that cover a workload.

Prometheus evaluates each rule without its thresholds. The results have the labels of the alerts that the rule can
produce, and the gateway's code resolves those to workloads.
"""

import asyncio
import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from urllib.parse import quote

from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._core.ports.metrics import Rule
from incident_commander._facts.intake.subjects.index import ClusterIndex
from incident_commander._facts.intake.subjects.readings import is_from_platform, list_readings
from incident_commander._facts.intake.subjects.resolution import find_subject
from incident_commander._facts.intake.subjects.summaries import Key
from incident_commander._facts.intake.target import find_alert_targets
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.rules import expand_recorded
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import (
    Aggregate,
    Binary,
    Call,
    Matcher,
    Node,
    PromQLError,
    Selector,
    parse,
)
from incident_commander.api import kinds
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.errors import IncidentCommanderError

_MAX_RULES, _MAX_CONCURRENT_QUERIES, _TIMEOUT_SECONDS = 1000, 4, 120
_NAMESPACED_METRIC = re.compile(r"kube_(pod|deployment|statefulset|daemonset|job)_|container_|kubelet_volume_")
_FAILURE_METRIC = re.compile(
    r"(kube_pod_(?:init_)?container)_status_\w*(?:reason|exitcode|timestamp)|(kube_pod)_status_unschedulable"
)
"""kube-state-metrics exports these only during or after a failure."""
_OUTCOME_LABEL = re.compile(r"(\w+_)?(code|status|class|classification|outcome|result|reason|error|flags)")
_LABEL_TEMPLATE = re.compile(r"\{\{-?\s*(?:\$labels|\.Labels)\.(\w+)\s*-?\}\}")


@dataclass(frozen=True, slots=True)
class Subjects:
    """The objects that alerts can name. ``owners`` maps a kind and name in the namespace to its workloads."""

    namespace: str
    index: ClusterIndex
    owners: Mapping[tuple[str, str], set[Key]]
    addresses: Mapping[str, Key]

    def resolve(self, alert: Alert) -> set[Key]:
        """Return the workloads of the object for which the alert would open an Incident."""
        for ref in find_alert_targets(alert).refs:
            if ref.namespace == self.namespace and (owners := self.owners.get((ref.kind, ref.name))):
                return owners
        if is_from_platform(alert.labels) and alert.labels.get("namespace") != self.namespace:
            return set()
        subject = find_subject(list_readings(alert), self.index, self.index.namespaces, self.addresses)
        if subject is None or subject.target is None:
            return set()
        return self.index.list_backends(subject.target) if subject.target.kind == kinds.SERVICE else {subject.target}


@dataclass(slots=True)
class Coverage:
    """The names of the rules that cover each workload, and of those that could not be evaluated."""

    rules: defaultdict[Key, set[str]] = field(default_factory=lambda: defaultdict(set))
    unevaluated: set[str] = field(default_factory=set)


async def read_coverage(prometheus: PrometheusReader, subjects: Subjects) -> Coverage:
    """Evaluate the alerting rules. Raises ``IncidentCommanderError`` if the server has none."""
    rules = await prometheus.list_rules()
    if not (alerting := [rule for rule in rules if rule.is_alert]):
        raise IncidentCommanderError(f"{prometheus.url} reports no alerting rules")
    coverage = Coverage(unevaluated={rule.name for rule in alerting[_MAX_RULES:]})
    slots, deadline = asyncio.Semaphore(_MAX_CONCURRENT_QUERIES), asyncio.get_running_loop().time() + _TIMEOUT_SECONDS

    async def evaluate(rule: Rule) -> None:
        try:
            query = _build_query(rule, rules, subjects.namespace)
            async with asyncio.timeout_at(deadline), slots:
                results = await prometheus.list_series(query) if query else []
        except IncidentCommanderError, PromQLError, RecursionError, TimeoutError:
            coverage.unevaluated.add(rule.name)
            return
        for labels in results:
            for workload in subjects.resolve(_build_alert(rule, labels)):
                coverage.rules[workload].add(rule.name)

    await asyncio.gather(*map(evaluate, alerting[:_MAX_RULES]))
    return coverage


def _build_query(rule: Rule, rules: Sequence[Rule], namespace: str) -> str:
    """Return a query for the rule's possible results, or an empty string if it measures nothing."""
    node = expand_recorded(parse(rule.expression), rules, {})
    if set(map(tree.get_metric, tree.list_selectors(node))) <= {"ALERTS"}:
        return ""
    node = tree.rewrite(node, lambda n: _relax_selector(n, namespace) if isinstance(n, Selector) else _relax(n))
    return f"count without (le) ({tree.format_node(node)})"


def _relax(node: Node) -> Node:
    """Remove a node's condition on values, retaining its effect on labels."""
    if isinstance(node, Call) and node.function in ("absent", "absent_over_time") and tree.list_selectors(node):
        selector = replace(tree.list_selectors(node)[0], range_seconds=None)
        labels = tuple(m.label for m in selector.matchers if m.operator == "=" and m.label != METRIC_NAME)
        return Aggregate("count", selector, labels, without=False)
    if isinstance(node, Aggregate) and node.operator in ("topk", "bottomk") and not node.labels:
        return node.expression
    if not isinstance(node, Binary) or node.operator == "or":
        return node
    left, right = tree.list_selectors(node.left), tree.list_selectors(node.right)
    if not left or not right:
        return node.right if right else node.left
    if node.operator == "unless":  # Only an exclusion by label is permanent.
        return node if all(tree.get_metric(s).endswith(("_labels", "_annotations")) for s in right) else node.left
    return node if node.operator == "and" else replace(node, operator="+", bool_=False)


def _relax_selector(selector: Selector, namespace: str) -> Selector:
    """Select the series of a healthy workload in place of those that appear when it fails."""
    metric, matchers = tree.get_metric(selector), list(selector.matchers)
    if failure := _FAILURE_METRIC.fullmatch(metric):
        matchers = [m for m in matchers if m.label != METRIC_NAME]
        matchers.append(Matcher(METRIC_NAME, "=", f"{failure[1] or failure[2]}_info"))
    if failure or not metric.startswith("kube_"):
        matchers = [m for m in matchers if not _OUTCOME_LABEL.fullmatch(m.label)]
    if _NAMESPACED_METRIC.match(metric):
        matchers.append(Matcher("namespace", "=", namespace))
    return replace(selector, matchers=tuple(matchers), offset_seconds=0)


def _build_alert(rule: Rule, series: Mapping[str, str]) -> Alert:
    added = {name: _LABEL_TEMPLATE.sub(lambda m: series.get(m[1], ""), text) for name, text in rule.labels.items()}
    return Alert.model_construct(
        fingerprint="",
        status=AlertStatus.FIRING,
        labels={**series, **added, "alertname": rule.name},
        starts_at=datetime.min.replace(tzinfo=UTC),
        generator_url=f"/graph?g0.expr={quote(rule.expression)}",
    )

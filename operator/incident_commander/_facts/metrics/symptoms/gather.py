"""Measure the series behind alerts, and the namespace's other request series for comparison."""

import asyncio
import re
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from itertools import islice

from incident_commander._core.ports import Metrics
from incident_commander._core.ports.metrics import Rule, RuleSource
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.reader import SymptomReader, identify
from incident_commander._facts.metrics.symptoms.rules import (
    AlertRule,
    expand_recorded,
    find_alert_rules,
    list_namespace_rules,
)
from incident_commander._facts.metrics.symptoms.signals import (
    Condition,
    derive_signal,
    is_about_application,
    iter_conditions,
    shorten_ranges,
)
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander._facts.metrics.symptoms.tenancy import Tenant, iter_confined
from incident_commander._facts.promql import queries
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import (
    Aggregate,
    Matcher,
    Node,
    PromQLError,
    Selector,
)
from incident_commander.api.detection import is_detected
from incident_commander.api.evaluation import is_measured
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.meta import TargetRef
from incident_commander.errors import MetricsUnavailable

_MAX_ALERTS, _MAX_CONDITIONS, _MAX_READINGS, _MAX_SPLITS, _MAX_COMPARISONS = 4, 3, 20, 4, 8
_MAX_COMPARED_RULES, _MAX_COMPARED_CONDITIONS = 400, 2

_Readings = Sequence[Condition]
"""The ways to confine one condition to the namespace. The first with data is used."""


async def measure_symptoms(
    metrics: Metrics, alerts: Iterable[Alert], tenant: Tenant, now: datetime, *, split: bool = True
) -> tuple[list[Symptom], list[str]]:
    """Return the symptoms of up to four application alerts, and why others could not be measured.

    ``split`` adds what attribution needs: each step's splits, and the series of other rules and services.
    Raises ``MetricsUnavailable`` if Prometheus does not respond.
    """
    measurable = [alert for alert in alerts if is_measured(alert) and not is_detected(alert)]
    measurable.sort(key=lambda alert: (alert.status is AlertStatus.FIRING, alert.starts_at), reverse=True)
    rules: Sequence[Rule] = ()
    if measurable and isinstance(metrics, RuleSource):
        with suppress(MetricsUnavailable):  # Many stores have no rules API.
            rules = await metrics.list_rules()
    plans: dict[object, tuple[Alert, AlertRule, list[_Readings]]] = {}
    gaps = []
    for alert in measurable:
        owner = tenant.for_alert(alert)
        try:
            for rule in find_alert_rules(alert, rules, owner.namespace) if len(plans) < _MAX_ALERTS else ():
                if conditions := _plan(rule, rules, owner, alert.labels):
                    plans[conditions[0][0], *sorted(identify(rule.labels).items())] = alert, rule, conditions
        except PromQLError:
            gaps.append(f"the expression of alert {alert.name} is too large or uses unsupported PromQL")
    readers = {alert.starts_at: SymptomReader(metrics, alert.starts_at, now) for alert, _, _ in plans.values()}
    reads = (_read_alert(readers[plan[0].starts_at], *plan, split=split) for plan in plans.values())
    symptoms = list(filter(None, await asyncio.gather(*reads)))
    if split and any(symptom.step for symptom in symptoms):
        reader, known = readers[max(readers)], [(symptom.promql, symptom.labels) for symptom in symptoms]
        compared = [conditions[0] for alert, _, conditions in plans.values() if tenant.for_alert(alert) is tenant]
        compared += await _find_other_conditions(reader, rules, tenant, now)
        distinct = list({shorten_ranges(r[0].value, 1): r for r in compared}.values())[:_MAX_COMPARISONS]
        groups = await asyncio.gather(*(_read_services(reader, readings) for readings in distinct))
        symptoms += [other for group in groups for other in group if (other.promql, other.labels) not in known]
    return symptoms, gaps


async def measure_pending_symptoms(
    metrics: Metrics, alerts: Sequence[Alert], target: TargetRef | None, tenant: Tenant, now: datetime
) -> list[Symptom]:
    """Return the symptoms of other rules that are pending for the alerts' objects. Raises ``MetricsUnavailable``."""
    pending, names = [], {alert.name for alert in alerts}
    for alert in alerts:
        subject = queries.select_object_labels(alert.labels, target)
        if all("namespace" in label for label in subject):
            continue
        matchers = ",".join(queries.equals(*pair) for pair in {**subject, "alertstate": "pending"}.items())
        for series in await metrics.query(queries.expression("pending_alerts", f"ALERTS{{{matchers}}}"), now):
            labels = {name: value for name, value in series.labels.items() if name not in (METRIC_NAME, "alertstate")}
            # Any label, such as a host, may distinguish two services behind one exporter.
            differing = {name for name, value in identify(labels).items() if alert.labels.get(name, value) != value}
            if labels.get("alertname") not in names and differing <= {"alertname", "severity"}:
                update = {"fingerprint": "", "labels": labels, "starts_at": now, "generator_url": ""}
                pending.append(alert.model_copy(update=update))
    symptoms, _ = await measure_symptoms(metrics, pending, tenant, now, split=False)
    return symptoms


def _plan(
    rule: AlertRule, rules: Sequence[Rule], tenant: Tenant, labels: Mapping[str, str], limit: int | None = None
) -> list[_Readings]:
    """Return the rule's distinct conditions on application series."""
    # A tenant chooses its Service names and hosts, so they unlock no expression that it also chose.
    owner = tenant if rule.is_loaded else Tenant(tenant.namespace)
    distinct: dict[Node, _Readings] = {}
    for condition in islice(iter_conditions(rule.expression), limit):
        expanded = expand_recorded(condition.value, rules, {"namespace": tenant.namespace, **rule.labels})
        if is_about_application(expanded):
            values = (value for node in (expanded, condition.value) for value in iter_confined(node, owner, labels))
            readings = [replace(condition, value=value) for value in dict.fromkeys(values)]
            distinct.setdefault(shorten_ranges(expanded, 1), readings[:_MAX_READINGS])
    conditions = list(filter(None, distinct.values()))
    # Beside a ratio or latency, a plain rate is only a guard for minimum traffic.
    return (list(filter(_is_service_level, conditions)) or conditions)[:_MAX_CONDITIONS]


def _is_service_level(readings: _Readings) -> bool:
    return derive_signal(readings[0]).quantity.is_service_level


async def _find_other_conditions(
    reader: SymptomReader, rules: Sequence[Rule], tenant: Tenant, now: datetime
) -> list[_Readings]:
    """Return the error and latency conditions of the rules whose metrics exist in the namespace."""
    recording = [rule for rule in rules if not rule.is_alert]
    by_metric: dict[str, list[_Readings]] = {}
    own_first = sorted(rules, key=lambda rule: tenant.namespace not in f"{rule.expression} {rule.labels}")
    for rule in islice(list_namespace_rules(own_first, tenant.namespace), _MAX_COMPARED_RULES):
        for readings in filter(_is_service_level, _plan(rule, recording, tenant, {}, _MAX_COMPARED_CONDITIONS)):
            by_metric.setdefault(tree.get_metric(tree.list_selectors(readings[0].value)[0]), []).append(readings)
    names = "|".join(map(re.escape, filter(None, by_metric)))
    count = Aggregate("count", Selector((Matcher(METRIC_NAME, "=~", names),)), (METRIC_NAME,), False)
    results = await asyncio.gather(*(reader.query(node, now) for node in iter_confined(count, tenant, {}) if names))
    present = {series.labels.get(METRIC_NAME) for result in results for series in result}
    return [readings for metric in by_metric if metric in present for readings in by_metric[metric]]


async def _read_alert(
    reader: SymptomReader, alert: Alert, rule: AlertRule, conditions: Sequence[_Readings], *, split: bool
) -> Symptom | None:
    """Measure the first condition that stepped, or else the first with data."""
    best = None
    for readings in conditions:
        for condition in readings if best is None or best.step is None else ():
            if symptom := await reader.read(condition, rule.labels, _MAX_SPLITS if split else 0):
                best = symptom if symptom.step else best or symptom
                break
    return best and replace(best, fingerprint=alert.fingerprint)


async def _read_services(reader: SymptomReader, readings: _Readings) -> list[Symptom]:
    for condition in readings:
        if symptoms := await reader.read_services(condition):
            return symptoms
    return []

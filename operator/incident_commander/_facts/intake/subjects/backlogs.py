"""Recognise an alert about a queue's backlog by its metric and labels, and find the queue's consumers. Pure."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from incident_commander._core.ports import Object
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.intake.subjects.resolution import Subject
from incident_commander._facts.intake.subjects.summaries import Key
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.queues.bindings import (
    WORKLOAD_KINDS,
    Binding,
    Bindings,
    Role,
    Strength,
    select_consumers,
)
from incident_commander._facts.metrics.queues.brokers import is_possible_source
from incident_commander._facts.metrics.queues.sources import QueueSource, build_declared_family, get_pod_owner
from incident_commander._facts.promql.alert_expression import get_expression, list_selectors
from incident_commander._facts.promql.queue_catalogue import FAMILIES, Family, find_families
from incident_commander._facts.promql.syntax import PromQLError
from incident_commander._facts.redaction.queue_settings import split_words
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api.incident import Alert
from incident_commander.api.kinds import find_kind_by_name

_MAX_CANDIDATES = 6
_GENERIC_WORDS = frozenset({"worker", "workers", "consumer", "consumers", "service", "app", "prod", "production"})
_BACKLOG_NAME = compile_lazily(
    r"backlog|(?<!replication)(?<!replica)[_:]lag|(queue|jobs|tasks)[_:](depth|length|size|messages|pending|waiting)\b"
)
"""The names of recording rules and custom metrics that measure a backlog."""


@dataclass(frozen=True, slots=True)
class Backlog:
    """An alert about a backlog. ``labels`` include those that its expression requires."""

    metric: str
    labels: Mapping[str, str]
    families: tuple[Family, ...]
    """The families whose labels name the queue or consumer group."""

    @property
    def namespace(self) -> str:
        """The exporter's namespace, or an empty string if an aggregation dropped it."""
        return self.labels.get("namespace", "")

    def list_names(self) -> list[tuple[str, str]]:
        """Return the queue and the consumer group in each family."""
        return [(self.labels.get(f.queue_label, ""), self.labels.get(f.group_label, "")) for f in self.families]

    def describe(self) -> str:
        """Name the queue for a sentence."""
        queue, group = next(iter(self.list_names()), (self.metric, ""))
        return f"queue {queue}" if queue else f"consumer group {group}"


def read_backlog(alert: Alert) -> Backlog | None:
    """Return None unless the alert measures a queue. An alert about its broker or a missing series does not.

    A label for a workload other than the exporter is the rule author's own choice of target, which also gives None.
    """
    exporter = get_pod_owner(alert.labels.get("pod", ""))
    if any(alert.labels.get(kind.kind.lower(), exporter) != exporter for kind in WORKLOAD_KINDS):
        return None
    selectors = list_selectors(alert)
    metric = (selectors[0].metric or "") if selectors else ""
    required = {m.label: m.value for s in selectors[:1] for m in s.matchers if m.operator == "="}
    labels, families = required | alert.labels, find_families(metric)
    is_custom = not families and bool(_BACKLOG_NAME.search(metric))
    if "absent" in get_expression(alert.generator_url) or (selectors and not families and not is_custom):
        return None
    if not families:  # Without a known metric, only the labels that mean nothing else identify a queue.
        families = [family for family in FAMILIES if not labels.keys().isdisjoint(family.distinctive_labels)]
    named = tuple(f for f in families if labels.get(f.queue_label) or labels.get(f.group_label))
    return Backlog(metric, labels, named) if named or (is_custom and "namespace" in labels) else None


def find_consumers(backlog: Backlog, bindings: Bindings) -> list[Key]:
    """Return the workloads that may consume the backlog. Only a single one is known to."""
    claims = [
        (Key(kind, fields.namespace(workload), fields.name(workload)), binding)
        for workload in bindings.list_workloads()
        if (kind := find_kind_by_name(fields.text(workload, "kind"))) is not None
        for binding in bindings.list_for(workload)
        if _is_declared(backlog, binding, workload)
        or any(
            is_possible_source(s, fields.namespace(workload), bindings)
            for s in _iter_sources(backlog, binding, workload)
        )
    ]
    # A worker may also have a Service. Among workloads that all have one, none can be preferred.
    undecided = {key for key, b in claims if (b.role, b.strength) == (Role.PRODUCES, Strength.POSSIBLE)}
    return sorted(select_consumers(claims) or (undecided if len(undecided) > 1 else ()), key=lambda key: key[1:])


def build_subject(backlog: Backlog, consumers: Sequence[Key]) -> Subject:
    """Return the only consumer, or no target and an explanation that names the candidates."""
    first, homes = consumers[0], {key.namespace for key in consumers}
    if len(consumers) == 1:
        return Subject(first, first.namespace, f"it consumes {backlog.describe()}")
    names = [f"{key.kind.kind}/{key.name}" if len(homes) == 1 else str(key.to_ref()) for key in consumers]
    explanation = f"the consumer of {backlog.describe()} is one of {format_names(names, _MAX_CANDIDATES)}"
    return Subject(None, first.namespace if len(homes) == 1 else backlog.namespace, explanation)


def _is_declared(backlog: Backlog, binding: Binding, workload: Object) -> bool:
    """Return True if the alert is on the backlog selector of the workload's ServiceProfile."""
    if binding.declared is None or backlog.namespace not in (binding.declared.namespace, fields.namespace(workload)):
        return False
    try:
        family = build_declared_family(binding.declared)
    except PromQLError:
        return False
    return any(
        metric.name == backlog.metric and all(matcher.matches(backlog.labels) for matcher in metric.matchers)
        for metric in (family.backlog if family else ())
    )


def _iter_sources(backlog: Backlog, binding: Binding, workload: Object) -> Iterator[QueueSource]:
    """Yield the alert's series as a source of the binding, in each family in which the names agree."""
    labels = backlog.labels
    # Without a pod label, the rule's author may have set the namespace to the consumer's.
    namespace = "" if "pod" not in labels and backlog.namespace == fields.namespace(workload) else backlog.namespace
    required = dict(binding.declared.match_labels) if binding.declared else {}
    if binding.declared and binding.declared.namespace and namespace:
        required["namespace"] = binding.declared.namespace
    if any(labels.get(label, value) != value for label, value in required.items()):
        return
    for family, (queue, group) in zip(backlog.families, backlog.list_names(), strict=True):
        is_tied = not group or binding.group or binding.declared or _may_own_group(workload, group, backlog.namespace)
        if family.systems & binding.systems and binding.matches(queue, group) and is_tied:
            identity = tuple((label, labels.get(label, "")) for label in family.labels)
            yield QueueSource(family, binding, namespace, get_pod_owner(labels.get("pod", "")), identity)


def _may_own_group(workload: Object, group: str, alert_namespace: str) -> bool:
    """Return True if more than the topic, which other teams may read too, ties a consumer group to the workload."""
    namespace = fields.namespace(workload)
    own_words = set(split_words(f"{namespace} {fields.name(workload)}").split()) - _GENERIC_WORDS
    return namespace == alert_namespace or not own_words.isdisjoint(split_words(group).split())

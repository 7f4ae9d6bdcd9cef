"""Find the series of the queues that a workload consumes."""

import re
from collections import defaultdict
from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime

from incident_commander._core.ports import Cluster, Metrics, Object, Query
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.metrics.queues.bindings import (
    BINDING_KINDS,
    WORKLOAD_KINDS,
    Binding,
    Bindings,
    Origin,
    Role,
    parse_client_series,
    select_consumers,
)
from incident_commander._facts.metrics.queues.brokers import select_by_broker
from incident_commander._facts.metrics.queues.sources import (
    QueueSource,
    build_declared_family,
    get_pod_owner,
    match_pods,
)
from incident_commander._facts.metrics.requests.names import match_any
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.metrics.symptoms.tenancy import CLUSTER_LABELS, find_mixed_clusters
from incident_commander._facts.promql.queries import pod_pattern
from incident_commander._facts.promql.queue_catalogue import CLIENT_METRICS, FAMILIES, Exporter, Family
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher, PromQLError, Selector
from incident_commander.api import kinds
from incident_commander.errors import ClusterError, Forbidden, NotFound, NotRecorded

QUEUE_SOURCES = "queue_sources"
_LOOKBACK_SECONDS = 3600
"""Counters vanish with a crashed consumer, empty Redis lists have no series, and CloudWatch's samples are backdated."""
_MAX_BINDINGS = 16

_Labels = Mapping[str, str]
_ListSeries = Callable[[str], Awaitable[Sequence[_Labels]]]
"""Returns the labels of an instant query's results."""


@dataclass(frozen=True, slots=True)
class QueueSurvey:
    """A workload's measurable queues, and what prevents measuring the others."""

    sources: Sequence[QueueSource] = ()
    gaps: Sequence[str] = ()


async def read_queue_objects(cluster: Cluster, namespace: str, *, with_config_maps: bool = True) -> list[Object]:
    """Read the objects that bind a namespace's workloads to queues, skipping absent and forbidden kinds."""
    objects: list[Object] = []
    for kind in (k for k in (*WORKLOAD_KINDS, *BINDING_KINDS) if with_config_maps or k != kinds.CONFIG_MAP):
        # A custom resource's broken conversion webhook must not hide the other sources.
        with suppress(Forbidden, NotFound, NotRecorded, *(() if kind in kinds.ALL else (ClusterError,))):
            listed = await cluster.list(kind, namespace) if await cluster.offers(kind) else []
            objects += (obj if "kind" in obj else kind.body(**obj) for obj in listed)
    used = {name for obj in objects if "template" in fields.mapping(obj, "spec") for _, name in get_sources(obj)}
    return [obj for obj in objects if obj["kind"] != kinds.CONFIG_MAP.kind or fields.name(obj) in used]


async def discover_queues(
    metrics: Metrics, workload: Object, objects: Sequence[Object], at: datetime, namespaces: Collection[str]
) -> list[QueueSource]:
    """Return one source for each backlog that the workload consumes and that had series in the hour before ``at``.

    ``objects`` are those of ``read_queue_objects``. Only exporters in the workload's namespace and in ``namespaces``
    are read. Sends no query without a sign of a queue, and usually one. Raises ``MetricsUnavailable``.
    """

    async def list_series(promql: str) -> list[_Labels]:
        return [series.labels for series in await metrics.query(Query(QUEUE_SOURCES, promql), at)]

    return list((await survey_queues(list_series, workload, Bindings(objects), namespaces)).sources)


async def survey_queues(
    list_series: _ListSeries, workload: Object, bindings: Bindings, namespaces: Collection[str]
) -> QueueSurvey:
    """Return the result of ``discover_queues``, and why a queue is missing from it."""
    consumed = [binding for binding in bindings.list_for(workload) if binding.role is Role.CONSUMES][:_MAX_BINDINGS]
    if not consumed:
        return QueueSurvey()
    search = _Search(list_series, workload, bindings, frozenset({fields.namespace(workload), *namespaces}))
    survey = await search.run([binding for binding in consumed if binding.queue or binding.group])
    if survey.sources or consumed[0].origin is not Origin.SETTINGS:
        return survey
    if observed := await search.read_client_bindings(consumed[0]):
        return await search.run(observed[:_MAX_BINDINGS])
    if not (consumed[0].queue or consumed[0].group):
        return QueueSurvey(gaps=["its settings name a broker but no queue; set spec.queues in a ServiceProfile"])
    return survey


@dataclass(frozen=True, slots=True)
class _Search:
    query: _ListSeries
    workload: Object
    bindings: Bindings
    namespaces: frozenset[str]

    @property
    def _pods(self) -> str:
        return pod_pattern(fields.text(self.workload, "kind"), fields.name(self.workload))

    async def run(self, consumed: Sequence[Binding]) -> QueueSurvey:
        """Find each binding's sources. A queue that another workload has a stronger claim to is left out."""
        known = [binding for binding in consumed if not (binding.declared and binding.declared.backlog)]
        series = await self._list_series(self._iter_selectors(known))
        sources: dict[str, QueueSource] = {}
        gaps: list[str] = []
        for binding in consumed:
            survey = self._choose(binding, series) if binding in known else await self._confirm_declared(binding)
            gaps += survey.gaps
            for source in survey.sources:
                if (claimed := self._compare_claims(source)) is not None:
                    sources.setdefault(source.name, claimed)
        return QueueSurvey(list(sources.values()), gaps)

    async def read_client_bindings(self, configured: Binding) -> list[Binding]:
        """Return the queues that the workload's pods are reported to consume."""
        own = Matcher("namespace", "=", fields.namespace(self.workload))
        selectors = [
            (
                (
                    Matcher(METRIC_NAME, "=", metric.name),
                    own if metric.pod_label == "pod" else self._match_namespaces(),
                    Matcher(metric.pod_label, "=~", self._pods),
                ),
                (metric.queue_label, metric.group_label),
            )
            for metric in CLIENT_METRICS
        ]
        observed = (parse_client_series(labels, configured.brokers) for labels in await self._list_series(selectors))
        return sorted({binding for binding in observed if binding}, key=lambda binding: (binding.queue, binding.group))

    def _has_own_pod(self, series: Iterable[_Labels]) -> bool:
        own = (labels for labels in series if labels.get("namespace") == fields.namespace(self.workload))
        return any(re.fullmatch(self._pods, labels.get("pod", "")) for labels in own)

    def _match_namespaces(self) -> Matcher:
        return Matcher("namespace", "=~", match_any(self.namespaces))

    async def _list_series(self, selectors: Iterable[tuple[tuple[Matcher, ...], Iterable[str]]]) -> Sequence[_Labels]:
        """Return the recent series of the selectors, reduced to their exporter and the given labels."""
        parts = []
        for matchers, labels in selectors:
            by = {METRIC_NAME, "namespace", "pod", "instance", "job", "service", *CLUSTER_LABELS, *labels} - {""}
            recent = f"last_over_time({tree.format_node(Selector(matchers))}[{_LOOKBACK_SECONDS}s])"
            parts.append(f"count by ({tree.format_names(*sorted(by))}) ({recent})")
        return await self.query(" or ".join(parts)) if parts else []

    def _iter_selectors(self, consumed: Sequence[Binding]) -> Iterator[tuple[tuple[Matcher, ...], set[str]]]:
        """Yield one selector for each label that could hold a binding's name."""
        values: dict[str, set[str]] = defaultdict(set)
        families: dict[str, list[Family]] = defaultdict(list)
        for binding in consumed:
            for family in _list_families(binding):
                label = family.group_label if binding.group and family.group_label else family.queue_label
                names = {binding.group} if label == family.group_label else _list_spellings(binding.queue)
                values[label] |= names
                families[label].append(family)
        for label, members in families.items():
            metrics = match_any(m.name for f in members for terms in (f.backlog[:1], *f.consumed) for m in terms)
            matchers = (Matcher(METRIC_NAME, "=~", metrics), Matcher(label, "=~", match_any(values[label])))
            declared = {name for binding in consumed if binding.declared for name in binding.declared.match_labels}
            yield (*matchers, self._match_namespaces()), {*declared, *(name for f in members for name in f.labels)}

    def _choose(self, binding: Binding, series: Sequence[_Labels]) -> QueueSurvey:
        """Choose the best family in which the binding means exactly one broker's queue."""
        name, options, gap = binding.queue or binding.group, [], ""
        for family in _list_families(binding):
            found = [
                (replace(source, is_self_reported=self._has_own_pod(members)), members)
                for source, members in _group_series(family, binding, series)
            ]
            if label := find_mixed_clusters([labels for _, members in found for labels in members]):
                gap = f"{name} has several values of the {label} label; set clusterLabels in the chart"
                continue
            sources = select_by_broker(found, self.workload, self.bindings)
            sources = [s for s in sources if s.group == fields.name(self.workload)] or sources
            if len({(s.namespace, s.exporter, *(p for p in s.labels if p[1] != s.queue)) for s in sources}) > 1:
                gap = (
                    f"several brokers, vhosts or consumer groups have {name}; "
                    "set namespace, matchLabels or consumerGroup in a ServiceProfile's spec.queues"
                )
            elif sources:
                options.append(sources)
        if not options:
            known = (f for f in _list_families(binding) if f.systems <= {broker.system for broker in binding.brokers})
            settings = ", ".join(dict.fromkeys(filter(None, (family.backlog_setting for family in known))))
            absent = (
                f"no exporter in {', '.join(sorted(self.namespaces))} reports {name}; "
                f"{settings or 'scrape per-queue metrics'}, "
                "add the exporter's namespace to a namespace group, or set spec.queues in a ServiceProfile"
            )
            return QueueSurvey(gaps=[gap or absent])
        if not frozenset.intersection(*(sources[0].family.systems for sources in options)):
            return QueueSurvey(gaps=[f"several kinds of broker have {name}; set spec.queues in a ServiceProfile"])
        return QueueSurvey(min(options, key=lambda sources: not any(s.has_consumption for s in sources)))

    async def _confirm_declared(self, binding: Binding) -> QueueSurvey:
        """Check a ServiceProfile's own selectors. They read the workload's namespace and the declared one."""
        own, queue = fields.namespace(self.workload), binding.declared
        namespace = (queue and queue.namespace) or own
        if namespace not in self.namespaces:
            return QueueSurvey(gaps=[f"{binding.queue} is declared in {namespace}, which is not in a group with {own}"])
        try:
            family = queue and build_declared_family(queue)
        except PromQLError as error:
            return QueueSurvey(gaps=[str(error)])
        if not family:
            return QueueSurvey()
        # A proxy in these namespaces may also export series about other namespaces.
        scope = (
            Matcher("namespace", "=~", match_any({own, namespace})),
            Matcher("exported_namespace", "=~", f"|{match_any(self.namespaces)}"),
        )
        source = QueueSource(family, binding, namespace, "", (), scope)
        backlog, *counters = [
            await self._list_series([(source.select(metric), ())]) for (metric,) in (family.backlog, *family.consumed)
        ]
        if not backlog:
            return QueueSurvey(gaps=[f"ServiceProfile: spec.queues[{binding.queue}].backlog matches no series"])
        return QueueSurvey(
            [replace(source, has_consumption=any(counters), is_self_reported=self._has_own_pod(backlog))]
        )

    def _compare_claims(self, source: QueueSource) -> QueueSource | None:
        """Return the source with the workloads that have an equal claim, or None if one has a stronger claim."""
        own = _format_ref(self.workload)
        claims = [(own, source.binding)]
        for other in self.bindings.list_workloads():
            if fields.namespace(other) == fields.namespace(self.workload) and _format_ref(other) != own:
                claims += (
                    (_format_ref(other), binding)
                    for binding in self.bindings.list_for(other)
                    if binding.matches(source.queue, source.group) and binding.may_share_broker(source.binding)
                )
        consumers = select_consumers(claims)
        return replace(source, other_consumers=tuple(sorted(consumers[1:]))) if own in consumers else None


def _format_ref(workload: Object) -> str:
    return f"{fields.text(workload, 'kind')}/{fields.name(workload)}"


def _list_families(binding: Binding) -> list[Family]:
    return [family for family in FAMILIES if family.systems & binding.systems and (binding.queue or family.group_label)]


def _list_spellings(queue: str) -> set[str]:
    """Return a queue's name with and without the prefix of Sidekiq's keys in Redis."""
    return {queue.removeprefix("queue:"), f"queue:{queue.removeprefix('queue:')}"}


def _group_series(
    family: Family, binding: Binding, series: Sequence[_Labels]
) -> list[tuple[QueueSource, list[_Labels]]]:
    """Return each backlog of a family that has the binding's name, with its series."""
    required = dict(binding.declared.match_labels) if binding.declared else {}
    if binding.declared and binding.declared.namespace:
        required["namespace"] = binding.declared.namespace
    counters = {metric.name for terms in family.consumed for metric in terms}
    members: dict[tuple[str, str, str, tuple[tuple[str, str], ...]], list[_Labels]] = defaultdict(list)
    for labels in series:
        is_named = binding.matches(labels.get(family.queue_label, ""), labels.get(family.group_label, ""))
        if is_named and required.items() <= labels.items():
            by = "" if family.exporter is Exporter.CLIENTS else "pod" if "pod" in labels else "job"
            exporter = get_pod_owner(labels["pod"]) if by == "pod" else labels.get(by, "")
            identity = tuple((label, labels.get(label, "")) for label in family.labels)
            members[labels.get("namespace", ""), by, exporter, identity].append(labels)
    found = []
    for (namespace, by, exporter, identity), own in sorted(members.items(), key=lambda item: item[0]):
        if backlog := [labels for labels in own if labels.get(METRIC_NAME) == family.backlog[0].name]:
            scope = [Matcher(label, "=", value) for label, value in {**required, "namespace": namespace}.items()]
            scope += [match_pods(exporter)] if by == "pod" else [Matcher(by, "=", exporter)] if by else []
            has_consumption = any(labels.get(METRIC_NAME) in counters for labels in own)
            source = QueueSource(family, binding, namespace, exporter, identity, tuple(scope), has_consumption)
            found.append((source, backlog))
    return found

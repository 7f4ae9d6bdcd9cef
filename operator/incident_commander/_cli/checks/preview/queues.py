"""Find each worker's queues, or explain what is missing to measure them."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace

from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._core.ports import Object
from incident_commander._facts.metrics.queues.bindings import Bindings, Origin
from incident_commander._facts.metrics.queues.discovery import survey_queues
from incident_commander._facts.metrics.queues.sources import QueueSource
from incident_commander._facts.promql.queue_catalogue import FAMILIES


@dataclass(frozen=True, slots=True)
class QueueSummary:
    """A queue with recent samples. ``namespace`` is the exporter's."""

    name: str
    consumer_group: str
    family: str
    namespace: str
    origin: Origin
    has_consumption: bool


@dataclass(frozen=True, slots=True)
class QueueCoverage:
    """A worker's measurable queues, and what is missing."""

    queues: Sequence[QueueSummary]
    problems: Sequence[str]


async def read_queue_coverage(
    prometheus: PrometheusReader, workloads: Sequence[Object], objects: Sequence[Object], namespaces: Collection[str]
) -> list[QueueCoverage | None]:
    """Return each workload's coverage, or None if it consumes no queue. Raises ``IncidentCommanderError``."""
    bindings = Bindings(objects)
    coverage: list[QueueCoverage | None] = []
    for workload in workloads:
        survey = await survey_queues(prometheus.list_series, workload, bindings, namespaces)
        queues = [
            QueueSummary(s.queue, s.group, s.family.name, s.namespace, s.binding.origin, s.has_consumption)
            for s in survey.sources
        ]
        problems = [*survey.gaps, *(problem for source in survey.sources for problem in _iter_problems(source))]
        if survey.gaps:
            problems += await _find_label_conflicts(prometheus, workload, bindings, namespaces, survey.sources)
        coverage.append(QueueCoverage(queues, problems) if queues or problems else None)
    return coverage


async def _find_label_conflicts(
    prometheus: PrometheusReader,
    workload: Object,
    bindings: Bindings,
    namespaces: Collection[str],
    measured: Sequence[QueueSource],
) -> list[str]:
    """Describe the queues that ``clusterLabels`` excludes because their exporter sets a label of the same name."""
    shared = {label for family in FAMILIES for label in family.own_labels} & prometheus.cluster_labels.keys()
    if not shared:
        return []
    others = {label: value for label, value in prometheus.cluster_labels.items() if label not in shared}

    async def list_series(promql: str) -> list[dict[str, str]]:
        series = await replace(prometheus, cluster_labels=others).list_series(promql)
        return [{label: value for label, value in labels.items() if label not in shared} for labels in series]

    survey = await survey_queues(list_series, workload, bindings, namespaces)
    return [
        f"the exporter of {source.queue} sets its own {label} label, so clusterLabels excludes its series; "
        f"add {{action: labeldrop, regex: {label}}} to metricRelabelings in its PodMonitor or ServiceMonitor"
        for source in survey.sources
        if source not in measured
        for label in sorted(shared.intersection(source.family.own_labels))
    ]


def _iter_problems(source: QueueSource) -> Iterator[str]:
    family, declared = source.family, source.binding.declared
    if not source.has_consumption:
        counters = " or ".join(terms[0].name for terms in family.consumed)
        advice = f"export {counters}" if counters else "set backlog and consumed in a ServiceProfile's spec.queues"
        yield f"the consumption of {source.queue} is not measured: {family.consumption_setting or advice}"
    if family.period_seconds and not (declared and declared.period_seconds):
        yield (
            f"{source.queue} is read with a {family.period_seconds} s period and a {family.delay_seconds} s delay; "
            "to confirm or correct that, set periodSeconds and delaySeconds in a ServiceProfile's spec.queues"
        )
    if source.is_self_reported and family.sharing_setting:
        yield f"the backlog of {source.queue} is unknown while no worker runs: {family.sharing_setting}"
    if source.other_consumers:
        yield (
            f"{', '.join(source.other_consumers)} may also consume {source.queue}, so its alerts get no target; "
            "if a workload only sends to it, declare role Produces in a ServiceProfile's spec.queues"
        )

"""Find each worker's queues, or explain what is missing to measure them."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from incident_commander.api import kinds
from incident_commander.doctor._prometheus import PrometheusReader
from incident_commander.evidence._queues.bindings import Bindings, Origin, list_bindings
from incident_commander.evidence._queues.discovery import survey_queues
from incident_commander.evidence._queues.sources import QueueSource
from incident_commander.ports import Object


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
        visible = list_bindings(workload, (obj for obj in objects if obj.get("kind") != kinds.CONFIG_MAP.kind))
        problems += (
            f"only a ConfigMap names {source.queue}, so its alerts reach this workload only with gateway.readConfigMaps"
            for source in survey.sources
            if source.binding.origin is Origin.SETTINGS
            and not any(b.matches(source.queue, source.group) for b in visible)
        )
        coverage.append(QueueCoverage(queues, problems) if queues or problems else None)
    return coverage


def _iter_problems(source: QueueSource) -> Iterator[str]:
    if not source.has_consumption:
        counters = " or ".join(terms[0].name for terms in source.family.consumed)
        advice = f"export {counters}" if counters else "set backlog and consumed in a ServiceProfile's spec.queues"
        yield f"the consumption of {source.queue} is not measured: {advice}"
    if source.other_consumers:
        yield (
            f"{', '.join(source.other_consumers)} may also consume {source.queue}, so its alerts get no target; "
            "if a workload only sends to it, declare role Produces in a ServiceProfile's spec.queues"
        )

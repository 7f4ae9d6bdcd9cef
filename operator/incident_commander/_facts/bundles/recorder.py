"""Wrappers that record cluster and Prometheus responses during evidence collection."""

from collections.abc import Iterator, Sequence
from datetime import datetime

from incident_commander._core.ports import Cluster, Extended, LogRef, Metrics, Object, Query, Series
from incident_commander._core.ports.cluster import LOG_START, read_timed_log
from incident_commander._core.ports.metrics import Rule, RuleSource
from incident_commander._facts.bundles.read_only import ReadOnly
from incident_commander._facts.kube import fields as read
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.metrics.symptoms.recording import encode_symptoms
from incident_commander._facts.metrics.symptoms.symptom import Symptom
from incident_commander.api.kinds import Kind
from incident_commander.errors import NotFound

Objects = list[Object]
"""An alias, because the ``list`` method shadows the builtin."""


class RecordingCluster(ReadOnly):
    """A read-only ``ports.Cluster`` that records lists and logs."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._objects: dict[Kind, dict[tuple[str, str], Object]] = {}
        self.logs_read: dict[LogRef, str] = {}
        self.baselines_read: dict[LogRef, str] = {}

    def iter_responses(self) -> Iterator[tuple[Kind, Objects]]:
        """Yield each listed kind with its recorded objects."""
        for kind, objects in self._objects.items():
            yield kind, list(objects.values())

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """Get an object without recording it, since it would look like a complete list."""
        return await self._cluster.get(kind, namespace, name)

    async def list(
        self, kind: Kind, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> Objects:
        """List and record objects."""
        try:
            objects = await self._cluster.list(kind, namespace, labels=labels, fields=fields)
        except NotFound:
            self._objects.setdefault(kind, {})  # the resource is not installed; record an empty list
            raise
        recorded = self._objects.setdefault(kind, {})
        for index, obj in enumerate(objects):
            recorded[read.namespace(obj), read.name(obj) or f"#{index}"] = obj
        return objects

    async def logs(
        self,
        namespace: str,
        pod: str,
        container: str,
        *,
        previous: bool = False,
        tail_lines: int = 200,
        limit_bytes: int = 262_144,
        timestamps: bool = False,
        since: datetime | None = None,
    ) -> str:
        """Read and record a log."""
        ref = LogRef(namespace, pod, container, previous)
        if timestamps or since is not None:
            text = await read_timed_log(self._cluster, ref, tail_lines=tail_lines, limit_bytes=limit_bytes, since=since)
        else:
            text = await self._cluster.logs(
                namespace, pod, container, previous=previous, tail_lines=tail_lines, limit_bytes=limit_bytes
            )
        if since is None:
            self.logs_read[ref] = text
        elif since != LOG_START:  # A start-up is no baseline.
            self.baselines_read[ref] = max(self.baselines_read.get(ref, ""), text, key=len)
        return text

    async def offers(self, kind: Kind, subresource: str | None = None, *, fresh: bool = False) -> bool:
        """Return True if the wrapped cluster serves the resource."""
        return await self._cluster.offers(kind, subresource, fresh=fresh)

    async def custom_kinds(self) -> Sequence[Kind]:
        """Return the wrapped cluster's custom kinds, if it supports discovery."""
        return await self._cluster.custom_kinds() if isinstance(self._cluster, Extended) else ()


class RecordingMetrics:
    """``ports.Metrics``."""

    def __init__(self, metrics: Metrics) -> None:
        self._metrics = metrics
        self.responses: dict[str, list[Series]] = {}

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """Run and record an instant query."""
        return self._record(query, await self._metrics.query(query, at))

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """Run and record a range query."""
        return self._record(query, await self._metrics.query_range(query, start, end, step_seconds))

    async def list_rules(self) -> Sequence[Rule]:
        """Return the wrapped client's rules without recording them, since they cover all namespaces."""
        return await self._metrics.list_rules() if isinstance(self._metrics, RuleSource) else ()

    def record_symptoms(self, symptoms: Sequence[Symptom]) -> None:
        """Replace the responses from which symptoms were measured by the symptoms."""
        if self.responses.pop(SYMPTOM_QUERY, None) and symptoms:
            self.responses[SYMPTOM_QUERY] = list(encode_symptoms(symptoms))

    def _record(self, query: Query, series: list[Series]) -> list[Series]:
        """Store a query's series for the bundle, skipping label sets already stored, and return them all."""
        recorded = self.responses.setdefault(query.name, [])
        recorded += [item for item in series if all(item.labels != other.labels for other in recorded)]
        return series

"""The target's usage series that have a limit: container memory and volume usage. Pure."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta

from incident_agents._voters.prediction.trend import Point
from incident_commander._core.ports import Object, Series
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.owners import find, list_pods
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds

_STALENESS_PERIOD = timedelta(minutes=5)
"""Prometheus's staleness period. A series with no newer sample belongs to a deleted pod."""


@dataclass(frozen=True, slots=True)
class UsageSeries:
    """A usage series in bytes, with its limit. ``limit_reached`` means that the limit has already been hit."""

    name: str
    ref: str
    """For citations: ``Pod/namespace/name/container`` or ``PersistentVolumeClaim/namespace/name``."""
    query: str
    points: Sequence[Point]
    limit: float
    limit_reached: bool = False
    container: str = ""
    """The container whose memory is measured. Empty for a volume."""

    @property
    def current(self) -> float:
        """The latest value."""
        return self.points[-1][1]

    @property
    def usage_ratio(self) -> float:
        """The fraction of the limit in use."""
        return self.current / self.limit


def list_usage_series(evidence: Evidence) -> list[UsageSeries]:
    """Return all usage series, closest to their limit first."""
    series = [*_iter_memory_series(evidence), *_iter_volume_series(evidence)]
    return sorted(series, key=lambda d: (not d.limit_reached, -d.usage_ratio, d.ref))


def _iter_memory_series(evidence: Evidence) -> Iterator[UsageSeries]:
    """Yield the working set of each target container with a memory limit. An OOM kill marks the limit as reached."""
    used = evidence.metrics.get("container_memory_working_set")
    if used is None:
        return
    merged = _merge_series(used.series, ("namespace", "pod", "container"), evidence)
    for pod in _find_target_pods(evidence):
        for container in pods.containers(pod):
            key = (fields.namespace(pod), fields.name(pod), container.name)
            limit = fields.quantity(container.spec, "resources", "limits", "memory")
            if key not in merged or limit is None or limit <= 0:
                continue
            termination = container.termination()
            killed = termination is not None and fields.text(termination[1], "reason") == "OOMKilled"
            yield UsageSeries(
                f"memory working set of {key[1]}/{container.name}",
                f"Pod/{key[0]}/{key[1]}/{container.name}",
                used.query.promql,
                merged[key],
                float(limit),
                killed,
                container.name,
            )


def _iter_volume_series(evidence: Evidence) -> Iterator[UsageSeries]:
    """Yield the used bytes of the target PVC, or of the PVCs that the target's pods mount."""
    used, capacity = evidence.metrics.get("volume_used"), evidence.metrics.get("volume_capacity")
    if used is None or capacity is None:
        return
    claims = {claim for pod in _find_target_pods(evidence) for claim in list_claims(pod)}
    target = evidence.target
    if target is not None and target.kind == "PersistentVolumeClaim":
        claims.add(target.name)
    labels = ("namespace", "persistentvolumeclaim")
    limits = _merge_series(capacity.series, labels, evidence)
    for key, points in _merge_series(used.series, labels, evidence).items():
        limit = limits[key][-1][1] if key in limits else 0.0
        if key[1] in claims and limit > 0:
            full = points[-1][1] >= 0.99 * limit
            ref = f"PersistentVolumeClaim/{key[0]}/{key[1]}"
            yield UsageSeries(f"used bytes of volume {key[1]}", ref, used.query.promql, points, limit, full)


def _merge_series(
    series: Sequence[Series], labels: tuple[str, ...], evidence: Evidence
) -> Mapping[tuple[str, ...], Sequence[Point]]:
    """Merge series per object. A restarted container starts a new series that briefly overlaps the old one."""
    lines: dict[tuple[str, ...], dict[float, float]] = {}
    for part in series:
        line = lines.setdefault(tuple(part.labels.get(label, "") for label in labels), {})
        for at, value in part.points:
            line[at] = max(value, line.get(at, value))
    oldest = (evidence.captured_at - _STALENESS_PERIOD).timestamp()
    return {key: sorted(line.items()) for key, line in lines.items() if line and max(line) >= oldest}


def _find_target_pods(evidence: Evidence) -> list[Object]:
    target = evidence.target
    kind = kinds.find_kind(target.api_version, target.kind) if target is not None else None
    if target is None or kind is None:
        return []
    obj = find(evidence.objects, kind, target.namespace, target.name)
    return list_pods(obj, evidence.objects) if obj is not None else []

"""Join a pod's series to its predecessor's, so that a change caused by a rollout is visible."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from incident_agents._diagnosis.metrics.exporters.series import Reading, get_pod_name

_MAX_HANDOVER_SECONDS = 600.0
"""Maximum gap or overlap between a pod's last sample and its replacement's first."""


def join_replaced_pods(readings: Iterable[Reading]) -> Iterator[Reading]:
    """Yield all readings, with each replacement pod's reading prefixed by its predecessor's points."""
    workloads: dict[object, dict[str, list[Reading]]] = {}
    for reading in readings:
        by_pod = workloads.setdefault((reading.measure, reading.name, reading.subject), {})
        by_pod.setdefault(get_pod_name(reading.source.labels) if reading.points else "", []).append(reading)
    for by_pod in workloads.values():
        candidates = [reading for pod, group in by_pod.items() if pod for reading in group]
        labels = _distinguishing_labels(by_pod.values()) if len(candidates) > 1 else ()
        yield from by_pod.get("", ())
        yield from (_prepend_predecessor(reading, candidates, labels) for reading in candidates)


def _distinguishing_labels(groups: Iterable[Sequence[Reading]]) -> tuple[str, ...]:
    """Return the labels that distinguish series of the same pod."""
    labels: dict[str, None] = {}
    for group in groups:
        for reading in group[1:]:
            labels |= {k: None for k, v in reading.source.labels.items() if group[0].source.labels.get(k) != v}
    return tuple(labels)


def _prepend_predecessor(reading: Reading, candidates: Sequence[Reading], labels: Sequence[str]) -> Reading:
    """Extend a pod's series backwards with the longest series that ended about when it began.

    Both must agree on ``labels``, so that series of different containers or routes are not joined.
    """
    start, until = reading.points[0][0], reading.points[-1][0]
    predecessors = [
        other
        for other in candidates
        if other.points[0][0] < start and other.points[-1][0] < until
        if abs(other.points[-1][0] - start) <= _MAX_HANDOVER_SECONDS
        if all(other.source.labels.get(k) == reading.source.labels.get(k) for k in labels)
    ]
    if not predecessors:
        return reading
    longest = max(predecessors, key=lambda other: len(other.points))
    earlier = [point for point in longest.points if point[0] < start]
    return replace(reading, points=[*earlier, *reading.points], replaced=get_pod_name(longest.source.labels))

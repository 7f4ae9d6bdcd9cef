"""Reconstruct logs from saved summaries that hold a count and a sample per error pattern.

A summary is a note named after a workload, such as ``{"patterns": [{"count": 11, "sample": "..."}]}``.
"""

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.redaction.lines import clean_lines
from incident_commander._facts.snapshot.evidence import Log

_MAX_PATTERNS, _MAX_REPEATS, _MAX_SAMPLE_LINES = 60, 12, 40
"""Limits on patterns per summary, repeats per sample and lines per sample."""
_MIN_RATIO = 0.03
"""Patterns below this fraction of the log may be background noise or long resolved."""


def summarised_logs(notes: Mapping[str, str], all_pods: Sequence[Object], read: Iterable[Log]) -> list[Log]:
    """Return a separate log per error pattern, since a summary does not record their order.

    A summary is skipped if the pod's real log was read.
    """
    pods_with_logs = {log.pod for log in read}
    logs: list[Log] = []
    for name, text in notes.items():
        patterns = list(_parse_patterns(text))
        pod = next(_pods_of(name.rsplit(".", 1)[-1], all_pods), None) if patterns else None
        if pod is None or fields.name(pod) in pods_with_logs:
            continue
        container = next(iter(pods.containers(pod)), None)
        for count, sample in patterns[:_MAX_PATTERNS]:
            lines = clean_lines(sample, _MAX_SAMPLE_LINES) * min(count, _MAX_REPEATS)
            where = (fields.namespace(pod), fields.name(pod), container.name if container is not None else "")
            logs.append(Log(*where, previous=False, lines=lines, sampled=True))
    return logs


def _parse_patterns(text: str) -> Iterator[tuple[int, str]]:
    """Yield the count and a sample line of each frequent pattern in a JSON log summary."""
    if '"patterns"' not in text:
        return
    try:
        summary: Any = json.loads(text)
    except ValueError, RecursionError:
        return
    if not isinstance(summary, dict):
        return
    total = fields.integer(summary, "total_log_count") or 0
    for pattern in fields.items(summary, "patterns"):
        count, sample = fields.integer(pattern, "count"), fields.text(pattern, "sample")
        if sample and count is not None and count > 0 and count >= _MIN_RATIO * total:
            yield count, sample


def _pods_of(workload: str, all_pods: Sequence[Object]) -> Iterator[Object]:
    """Yield a workload's pods, matched by name, newest first."""
    matching = [p for p in all_pods if _workload_name(p) == workload and pods.phase(p) != "Succeeded"]
    yield from sorted(matching, key=lambda p: fields.text(p, "metadata", "creationTimestamp"), reverse=True)


def _workload_name(pod: Object) -> str:
    owner = next(iter(fields.items(pod, "metadata", "ownerReferences")), {})
    owner_name = fields.text(owner, "name")
    return (
        owner_name.rpartition("-")[0] if fields.text(owner, "kind") == "ReplicaSet" else owner_name or fields.name(pod)
    )

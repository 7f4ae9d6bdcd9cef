"""Read logs that the kubelet no longer has from a log store."""

import asyncio
from collections.abc import Sequence
from datetime import datetime, timedelta
from functools import partial

from incident_commander._core.ports import Cluster
from incident_commander._core.ports.log_store import LogQuery, LogStore, StoredLine
from incident_commander._facts.collect.request_budget import RequestBudget
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.lines import clean_lines
from incident_commander._facts.snapshot.evidence import Evidence, Log
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander.errors import LogsUnavailable, NotFound, Unavailable

_ABSENT_POD = "incident-commander-access-check"
_MAX_WORKLOADS = 8
_BASELINE_LENGTH = timedelta(minutes=15)
_MAX_RECORD_LINES = 50
_SOURCE = "log store"


async def require_log_access(cluster: Cluster, namespace: str) -> None:
    """Raise ``Forbidden`` unless the client may read every pod log in the namespace.

    The API server authorises a request before it looks up the pod, so "not found" proves access.
    """
    try:
        await cluster.logs(namespace, _ABSENT_POD, "none", tail_lines=1)
    except NotFound:
        pass
    except LogsUnavailable as error:
        if isinstance(error.__cause__, Unavailable):
            raise


async def read_stored_logs(
    store: LogStore, evidence: Evidence, healthy_at: datetime, *, cluster: Cluster, calls: RequestBudget, max_lines: int
) -> list[Log]:
    """Return each workload's lines from before and after ``healthy_at`` that the evidence does not have yet."""
    namespace, target = evidence.namespace or "", evidence.target.name if evidence.target else ""
    workloads = (obj for kind in LONG_RUNNING_KINDS for obj in evidence.list_objects(kind))
    names = sorted(
        {fields.name(obj) for obj in workloads if fields.namespace(obj) == namespace}, key=lambda n: (n != target, n)
    )
    windows = (healthy_at - _BASELINE_LENGTH, healthy_at), (healthy_at, evidence.captured_at)

    async def check_access() -> bool:
        await require_log_access(cluster, namespace)
        return True

    if not names or not await calls.run(_SOURCE, check_access):
        return []
    queries = [
        LogQuery(namespace, *window, f"{name}-", limit=max_lines)
        for name in names[:_MAX_WORKLOADS]
        for window in windows
    ]
    responses = await asyncio.gather(*(calls.run(_SOURCE, partial(store.search, query)) for query in queries))
    known = [log for log in (*evidence.logs, *evidence.baseline_logs) if log.namespace == namespace]
    logs: list[Log] = []
    for lines in responses:
        logs += _build_windows(namespace, lines or (), [*known, *logs])
    return logs


def _build_windows(namespace: str, lines: Sequence[StoredLine], known: Sequence[Log]) -> list[Log]:
    """Group lines by container, without the periods that known logs cover, so that no line is counted twice."""
    windows = []
    for origin in dict.fromkeys((line.pod, line.container) for line in lines):
        covered = [(log.times[0], log.times[-1]) for log in known if (log.pod, log.container) == origin and log.times]
        timed = [
            (line.at.timestamp(), text)
            for line in lines
            if (line.pod, line.container) == origin and not any(a <= line.at.timestamp() <= b for a, b in covered)
            for text in clean_lines(line.text, _MAX_RECORD_LINES)
        ]
        if timed:
            times, texts = zip(*timed, strict=True)
            windows.append(Log(namespace, *origin, False, texts, times=times))
    return windows

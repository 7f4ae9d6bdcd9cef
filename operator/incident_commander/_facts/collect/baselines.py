"""Read samples of logs from before the onset, which show the errors that were always there.

The kubelet serves only a container's current file. It skips the lines before ``sinceTime`` and stops within a line at
``limitBytes``. After a rotation, a sample therefore begins later than requested, which its times show.
"""

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from functools import partial

from incident_commander._core.ports import Cluster, LogRef, Object
from incident_commander._core.ports.cluster import read_timed_log
from incident_commander._facts.collect.log_reader import (
    format_log_name,
    parse_log,
    read_log_baselines,
    read_log_window,
)
from incident_commander._facts.collect.request_budget import RequestBudget
from incident_commander._facts.collect.scope import Limits
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.search import list_error_phrases, search_lines
from incident_commander._facts.snapshot.evidence import Evidence, Log, reference
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds

_SEARCH_SECONDS, _MAX_SEARCH_BYTES, _MAX_SEARCHES = 180, 4 * 1024 * 1024, 3
_MIN_OCCURRENCES = 3
"""A window with this many lines of an error shows its rate."""


async def read_baselines(
    evidence: Evidence, since: datetime, *, cluster: Cluster, calls: RequestBudget, limits: Limits
) -> list[Log]:
    """Return a window from ``since`` for each log that does not reach back to it, and search further in busy ones."""
    tails = [log for log in evidence.logs if log.namespace == evidence.namespace]
    windows = await read_log_baselines(tails, since, cluster=cluster, calls=calls, limits=limits)
    older = list(dict.fromkeys(_iter_older_revisions(evidence, tails)))[: limits.other_pods]
    reads = (read_log_window(ref, since, cluster=cluster, calls=calls, limits=limits) for ref in older)
    windows += [log for log in await asyncio.gather(*reads) if log.times]

    async def search(window: Log, size: int, phrases: Sequence[str]) -> list[Log]:
        ref = LogRef(window.namespace, window.pod, window.container)
        read = partial(read_timed_log, cluster, ref, limit_bytes=size, since=since)
        text = await calls.run(f"earlier {format_log_name(ref)}", read)
        return search_window(ref, text or "", limits.log_bytes // 2, phrases)

    # One response at a time bounds the memory.
    return [log for plan in _plan_searches(windows, tails, limits) for log in await search(*plan)] + windows


def search_window(ref: LogRef, text: str, start: int, phrases: Sequence[str]) -> list[Log]:
    """Return a log of the lines after an offset that have one of the phrases, unless nothing could be searched."""
    lines, searched = search_lines(text, start, phrases)
    log = replace(parse_log(ref, "\n".join(lines), len(lines)), numbers=(), phrases=searched)
    return [log] if searched and log.times else []


def _plan_searches(windows: Sequence[Log], tails: Sequence[Log], limits: Limits) -> list[tuple[Log, int, list[str]]]:
    """Return each container's earliest window that is too short to show the tails' errors, with bytes and phrases."""
    by_container: dict[tuple[str, str], list[Log]] = {}
    for window in windows:
        by_container.setdefault((window.pod.rpartition("-")[0], window.container), []).append(window)
    plans: list[tuple[Log, int, list[str]]] = []
    for window in (min(replicas, key=lambda log: log.times[0]) for replicas in by_container.values()):
        text, seconds = "\n".join(window.lines), max(1.0, window.times[-1] - window.times[0])
        is_full = len(window.lines) >= limits.log_lines or len(text) >= limits.log_bytes // 4
        if is_full and seconds < _SEARCH_SECONDS and len(plans) < _MAX_SEARCHES:
            phrases = list_error_phrases(log for log in tails if log.container == window.container)
            if any(text.count(phrase) < _MIN_OCCURRENCES for phrase in phrases):
                size = round(limits.log_bytes // 2 * _SEARCH_SECONDS / seconds)
                plans.append((window, min(size, _MAX_SEARCH_BYTES), phrases))
    return plans


def _iter_older_revisions(evidence: Evidence, tails: Sequence[Log]) -> Iterator[LogRef]:
    """Yield the logs of each workload's oldest running pod, if only pods of other revisions were read."""
    topology, read = Topology(evidence.objects), {log.pod for log in tails}
    workloads: dict[str, list[Object]] = {}
    for pod in evidence.list_objects(kinds.POD) if read else ():
        if fields.namespace(pod) == evidence.namespace and pods.phase(pod) == "Running":
            workloads.setdefault(reference(topology.top(pod)), []).append(pod)
    for members in workloads.values():
        oldest = min(members, key=lambda pod: fields.created(pod) or evidence.captured_at)
        revisions = {pods.get_revision_hash(pod) for pod in members if fields.name(pod) in read}
        if revisions and pods.get_revision_hash(oldest) not in revisions:
            running = (container.name for container in pods.containers(oldest) if container.running)
            yield from (LogRef(fields.namespace(oldest), fields.name(oldest), name) for name in running)

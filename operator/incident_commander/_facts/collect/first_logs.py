"""Read the logs of new images from their first start, which shows whether they migrated data."""

import asyncio
from dataclasses import replace
from datetime import timedelta
from functools import partial

from incident_commander._core.ports import Cluster, LogRef, Object
from incident_commander._core.ports.cluster import LOG_START, read_timed_log
from incident_commander._facts.collect.log_reader import format_log_name, parse_log
from incident_commander._facts.collect.request_budget import RequestBudget
from incident_commander._facts.collect.scope import Limits
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import Evidence, Log, reference
from incident_commander._facts.workloads.first_starts import Upgrade, find_latest_upgrade
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS

_MAX_TARGET_RELEASE_AGE, _MAX_RELEASE_AGE = timedelta(hours=24), timedelta(hours=2)
_MAX_WORKLOADS = 8


async def read_first_logs(evidence: Evidence, *, cluster: Cluster, calls: RequestBudget, limits: Limits) -> list[Log]:
    """Read the head of each first start's log that the evidence does not have in full, the target's first."""
    records = evidence.recorded_runs
    starts = (start for upgrade in _list_recent_upgrades(evidence) for start in upgrade.list_unrecorded(records))
    unread = (s.ref for s in starts if all(log.is_partial for log in s.select_logs(evidence.logs)))

    async def read(ref: LogRef) -> Log | None:
        fetch = partial(read_timed_log, cluster, ref, limit_bytes=limits.first_log_bytes, since=LOG_START)
        text = await calls.run(f"start of the {format_log_name(ref)}", fetch)
        # An adapter without ``since`` responds with nothing.
        return parse_head(ref, text, limits.first_log_bytes) if text else None

    logs = await asyncio.gather(*map(read, list(filter(None, unread))[: limits.first_logs]))
    return [log for log in logs if log is not None]


def parse_head(ref: LogRef, text: str, max_bytes: int) -> Log:
    """Parse the first ``max_bytes`` of a log."""
    is_cut = len(text.encode("utf-8", "replace")) >= max_bytes
    text = text.rpartition("\n")[0] if is_cut else text
    return replace(parse_log(ref, text, text.count("\n") + 1), is_partial=is_cut)


def _list_recent_upgrades(evidence: Evidence) -> list[Upgrade]:
    """Return the recent image changes of the target and of the namespace's latest releases."""
    now, target = evidence.captured_at, str(evidence.target)
    workloads = (
        obj
        for kind in LONG_RUNNING_KINDS
        for obj in evidence.list_objects(kind)
        if evidence.namespace in (None, fields.namespace(obj))
    )
    candidates = sorted(workloads, key=lambda obj: (reference(obj) == target, _date_last_write(obj)), reverse=True)
    upgrades = []
    for workload in candidates[:_MAX_WORKLOADS]:
        max_age = _MAX_TARGET_RELEASE_AGE if reference(workload) == target else _MAX_RELEASE_AGE
        history = RevisionHistory(workload, evidence.objects)
        upgrade = find_latest_upgrade(history, evidence.objects)
        is_changed = len(history.revisions) > 1 or _was_recreated(workload, evidence)
        if upgrade is not None and is_changed and now - (upgrade.since or now) <= max_age:
            upgrades.append(upgrade)
    return upgrades


def _date_last_write(workload: Object) -> str:
    """Return the time of the last write to anything but the status, in a form that sorts."""
    entries = (entry for entry in fields.items(workload, "metadata", "managedFields") if not entry.get("subresource"))
    return max(fields.text(workload, "metadata", "creationTimestamp"), "", *(fields.text(e, "time") for e in entries))


def _was_recreated(workload: Object, evidence: Evidence) -> bool:
    identity = workload.get("kind"), fields.namespace(workload), fields.name(workload)
    return any(v.is_deletion and (v.kind.kind, v.namespace, v.name) == identity for v in evidence.versions)

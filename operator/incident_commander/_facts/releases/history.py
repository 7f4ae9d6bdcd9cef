"""Find a Deployment's past rollouts in Prometheus, including those whose ReplicaSets were deleted or reused."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from itertools import pairwise

from incident_commander._core.ports import Metrics, Object, Query
from incident_commander._facts.changes.edits import Interval
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.requests.names import match_any
from incident_commander._facts.promql.queries import escape
from incident_commander._facts.releases.release import Release, link_releases, list_releases
from incident_commander._facts.snapshot.evidence import Evidence

_STEP_SECONDS = 15
_MAX_QUERY_SECONDS = 86400
_SCRAPE_LAG = timedelta(seconds=45)
_MAX_START_DIFFERENCE = timedelta(minutes=5)
_HASH = "[bcdfghjklmnpqrstvwxz2456789]"

Replicas = Mapping[float, Mapping[str, float]]
"""The ready pods of each active ReplicaSet, by Unix time."""


async def read_past_releases(
    metrics: Metrics, evidence: Evidence, workload: Object, window: timedelta
) -> tuple[list[Release], datetime | None]:
    """Return the releases in the window, oldest first, and when Prometheus's record of ReplicaSets begins."""
    replicas: dict[float, dict[str, float]] = defaultdict(dict)
    if workload["kind"] == "Deployment":
        now = int(evidence.captured_at.timestamp()) // _STEP_SECONDS * _STEP_SECONDS
        for start in range(now - int(window.total_seconds()), now, _MAX_QUERY_SECONDS):
            since, until = _to_time(start), _to_time(min(start + _MAX_QUERY_SECONDS, now))
            for series in await metrics.query_range(_build_query(workload), since, until, _STEP_SECONDS):
                for at, ready in series.points:
                    replicas[at][series.labels.get("replicaset", "")] = ready
    releases = _merge(list_releases(evidence, workload, window), list_recorded_rollouts(workload, replicas))
    return releases, _to_time(min(replicas)) if replicas else None


def list_recorded_rollouts(workload: Object, replicas: Replicas) -> list[Release]:
    """Return a rollout for each ReplicaSet that became active, or remained when the newest was withdrawn."""
    rollouts: list[Release] = []
    withdrawn: list[Interval] = []
    replaced: Mapping[str, float] = {}
    for (seen, before), (at, active) in pairwise(sorted(replicas.items())):
        is_aborted = bool(rollouts) and rollouts[-1].replica_set not in active
        if name := min(active.keys() - before.keys() or (active if is_aborted else ()), default=""):
            start, margin = _to_time(seen) - _SCRAPE_LAG, _SCRAPE_LAG + timedelta(seconds=_STEP_SECONDS)
            rollout = Release(workload=workload, at=start, completed_at=None, replica_set=name, start_margin=margin)
            rollouts.append(replace(rollout, description=f"ReplicaSet/{name} was rolled out", excluded=(*withdrawn,)))
            if name in replaced:
                withdrawn = [Interval(rollouts[-2].at, _to_time(at) + _SCRAPE_LAG)]
            replaced = before
        if rollouts and not rollouts[-1].completed_at and len(active) == 1 and active[rollouts[-1].replica_set]:
            # It ended before the scrape that shows it, and so in an earlier interval than this step.
            rollouts[-1] = replace(rollouts[-1], completed_at=_to_time(at - _STEP_SECONDS - 1))
    return rollouts


def _merge(known: Sequence[Release], recorded: Sequence[Release]) -> list[Release]:
    """Prefer the change timeline, except for the end of a rollout whose pods are gone."""
    releases, unmatched = [], list(recorded)
    for release in known:
        same = (r for r in unmatched if r.replica_set == release.replica_set)
        match = min(same, key=lambda rollout: abs(rollout.at - release.at), default=None)
        if match is None or abs(match.at - release.at) > _MAX_START_DIFFERENCE:
            releases.append(release)
            continue
        unmatched.remove(match)
        releases.append(release if match is recorded[-1] else replace(release, completed_at=match.completed_at))
    return link_releases([*releases, *unmatched])


def _build_query(workload: Object) -> Query:
    """Count ready pods with kube-state-metrics or, without it, from the pods' own scrapes."""
    namespace = f'namespace="{escape(fields.namespace(workload))}"'
    name = f"{escape(match_any([fields.name(workload)]))}-{_HASH}{{5,10}}"
    scope = f'{{{namespace},replicaset=~"{name}"}}'
    ready = f"kube_replicaset_status_ready_replicas{scope} and kube_replicaset_spec_replicas{scope} > 0"
    scraped = f'label_replace(up{{{namespace},pod=~"{name}-{_HASH}{{5}}"}}, "replicaset", "$1", "pod", "(.+)-.+")'
    return Query("replica_set_history", f"max by (replicaset) ({ready}) or on () sum by (replicaset) ({scraped})")


def _to_time(seconds: float) -> datetime:
    return datetime.fromtimestamp(seconds, UTC)

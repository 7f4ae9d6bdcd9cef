"""Select the changes of every kind on each service's path, and date them like releases. Pure.

A service is judged by its own requests, so the changed workload need not have pods or exist.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from itertools import zip_longest
from typing import NamedTuple

from incident_commander._core.ports import Object
from incident_commander._facts.changes.change_sets import Siblings, list_change_sets
from incident_commander._facts.changes.edits import ChangeKind, Interval
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.releases.calls import CallGraph
from incident_commander._facts.releases.release import Release, Role, is_in_effect
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander.api import kinds

HOLD = timedelta(seconds=70)
"""How long a degradation must outlast the last change. An operation that is reversed within a minute is routine."""
_ROLLOUT_HOLD = timedelta(seconds=30)
"""A rollout is not routinely reversed, and its downtime is left out."""
MAX_SPAN = timedelta(minutes=5)
"""Changes that follow each other within the hold are judged together, if they start this soon after the first."""
_MAX_ONSET_DELAY = timedelta(minutes=2)
"""Enough for a volume's refresh. Over the whole run of a long Job, some degradation would begin by chance."""
_MAX_CALLERS = 5
_STARTS_PODS = (ChangeKind.RELEASE, ChangeKind.RESTART, ChangeKind.WORKLOAD, ChangeKind.SCALING)
_JUDGED_AS_RELEASE = (ChangeKind.RELEASE, ChangeKind.RESTART, ChangeKind.CONFIG)


class _Step(NamedTuple):
    """A period in which one edit of a change took effect."""

    period: Interval
    settled_at: datetime
    """When the pods that it started were ready, or its start if it started none."""
    change: Change
    is_release: bool
    """Whether release analysis judges it. It still belongs to the changes that surround it."""


def list_path_changes(evidence: Evidence, changes: Sequence[Change]) -> list[Release]:
    """Return what each of a namespace's services is to be judged on, those nearest to a change first."""
    graph = CallGraph(evidence)
    clients = {**graph.workloads, **{reference(job): job for job in evidence.list_objects(kinds.JOB)}}
    paths = [(change, _list_path(change, graph, clients)) for change in changes]
    judged = (path for change, path in paths if not all(step.is_release for step in _iter_steps(change)))
    wanted = {ref for path in judged for ref in path if ref in graph.workloads}
    services = dict.fromkeys(ref for _, path in paths for ref in path if ref in wanted)
    return [
        release
        for ref in services
        for release in group_changes(graph.workloads[ref], [(change, path) for change, path in paths if ref in path])
    ]


def list_bystander_changes(evidence: Evidence, changes: Sequence[Change]) -> list[Release]:
    """Return a release for each deployment and each workload that is not known to be on its path."""
    graph, siblings, releases = CallGraph(evidence), Siblings(evidence.objects), list[Release]()
    for deployment in list_change_sets(c for c in changes if not c.is_own and c.kind is not ChangeKind.JOB):
        steps = [step for change in deployment.changes for step in _iter_steps(change)]
        if not steps or not is_in_effect(deployment.edits):
            continue  # The downtime of its revert would be taken for its effect.
        path = frozenset(ref for change in deployment.changes for ref in _list_path(change, graph, graph.workloads))
        members = set(map(reference, siblings.list_for_edits(deployment.edits)))
        settled_at, main = max(step.settled_at for step in steps), steps[0].change
        common = Release(
            workload={},
            at=min(step.period.start for step in steps),
            completed_at=settled_at,
            description=main.description,
            change=main,
            replaces_pods=any(step.settled_at > step.period.start for step in steps),
            held_until=settled_at + (_ROLLOUT_HOLD if all(step.is_release for step in steps) else HOLD),
            path=path,
            expects_downtime=True,
        )
        releases += (
            replace(common, workload=workload, role=Role.SIBLING if ref in members else Role.NEIGHBOUR)
            for ref, workload in graph.workloads.items()
            if ref not in path
        )
    return releases


def group_changes(service: Object, changes: Sequence[tuple[Change, Sequence[str]]]) -> list[Release]:
    """Return a release for each run of changes on a service's path, oldest first. Each change comes with its path."""
    runs: list[list[_Step]] = []
    for step in sorted((step for change, _ in changes for step in _iter_steps(change)), key=lambda step: step.period):
        if not runs or step.period.start >= min(_find_hold_end(runs[-1]), runs[-1][0].period.start + MAX_SPAN):
            runs.append([])
        runs[-1].append(step)
    releases = []
    for run, following in zip_longest(runs, runs[1:]):
        if (main := next((step.change for step in run if not step.is_release), None)) is None:
            continue
        held_until, next_at = _find_hold_end(run), following[0].period.start if following else None
        members = [(change, path) for change, path in changes if any(step.change is change for step in run)]
        releases.append(
            Release(
                workload=service,
                at=run[0].period.start,
                completed_at=max(min(step.period.end, step.settled_at + _MAX_ONSET_DELAY) for step in run),
                description=", then ".join(change.description for change, _ in members),
                change=main,
                replaces_pods=any(step.settled_at > step.period.start for step in run),
                superseded_at=next_at if next_at and next_at < held_until else None,
                held_until=held_until,
                path=frozenset(ref for _, path in members for ref in path),
            )
        )
    return releases


def _list_path(change: Change, graph: CallGraph, clients: Mapping[str, Object]) -> list[str]:
    """Return the changed workloads, those that share something with a new one, and the callers of both."""
    created = (clients.get(str(edit.object)) for edit in change.edits if edit.verb == "created")
    neighbours = (reference(other) for client in filter(None, created) for other in graph.list_neighbours(client))
    touched = list(dict.fromkeys((*sorted(change.workloads), *sorted(change.callers), *neighbours)))
    existing = (graph.workloads[ref] for ref in touched if ref in graph.workloads)
    callers = (reference(caller) for workload in existing for caller in graph.list_callers(workload)[:_MAX_CALLERS])
    return list(dict.fromkeys((*touched, *callers)))


def _iter_steps(change: Change) -> Iterator[_Step]:
    for edit in change.edits:
        is_release = edit.kind in _JUDGED_AS_RELEASE and not change.is_own  # Release analysis skips the operator's.
        for period in edit.effective:
            # A setting that takes effect after its edit is loaded by starting pods.
            starts_pods = (edit.kind in _STARTS_PODS and edit.verb != "deleted") or period.start != edit.at
            yield _Step(period, period.end if starts_pods else period.start, change, is_release)


def _find_hold_end(run: Sequence[_Step]) -> datetime:
    return max(step.settled_at for step in run) + HOLD

"""Assign the lifetimes of a workload's containers to its current and previous release. Pure."""

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

import numpy as np

from incident_commander._facts.forecasting.history import Floats
from incident_commander._facts.forecasting.lifetimes import Lifetime
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.revisions import RevisionHistory

COARSE_STEP_SECONDS = 300
"""The step at which containers that ended over an hour ago were sampled."""
_HANDOVER_SECONDS = 30
"""A new pod's first samples may still be those of the pod that had its name."""


class Releases(NamedTuple):
    """The lifetimes of the current and the previous release, each ordered by start time."""

    new: list[Lifetime]
    previous: list[Lifetime]


def split_by_release(lifetimes: Sequence[Lifetime], history: RevisionHistory) -> Releases:
    """Group the lifetimes. A plain restart belongs to the release that it restarted."""
    if fields.text(history.workload, "kind") == "Deployment":
        return Releases(*(_select_by_name(lifetimes, history, index) for index in (0, 1)))
    return _split_by_time(lifetimes, history)


def _select_by_name(lifetimes: Sequence[Lifetime], history: RevisionHistory, index: int) -> list[Lifetime]:
    """Return the lifetimes whose pods are named after a ReplicaSet of the release with this index."""
    newest, earlier = [*(release.number for release in history.releases), -1, -1, -1][index : index + 2]
    names = {revision.name for revision in history.revisions if earlier < revision.number <= newest}
    return [lifetime for lifetime in lifetimes if lifetime.pod.rpartition("-")[0] in names]


def _split_by_time(lifetimes: Sequence[Lifetime], history: RevisionHistory) -> Releases:
    """Cut the lifetimes at the rollouts, because a pod's name does not show its revision and may be reused."""
    rollouts = (release.since.timestamp() if release.since else math.inf for release in history.releases)
    released_at, previous_at = [*rollouts, math.inf, math.inf][:2]
    created = {fields.name(pod): at.timestamp() for pod in history.release_pods if (at := fields.created(pod))}
    outdated = {fields.name(pod) for pod in history.pods} - created.keys()
    new: list[Lifetime] = []
    for lifetime in (each for each in lifetimes if each.pod not in outdated):
        if lifetime.pod in created:
            new += _clip(lifetime, released_at, created[lifetime.pod])
            new += _clip(lifetime, created[lifetime.pod] + _HANDOVER_SECONDS, math.inf)
        elif lifetime.start >= released_at:
            new.append(lifetime)
    previous = [part for each in lifetimes for part in _clip(each, previous_at, released_at)]
    return Releases(sorted(new, key=lambda lifetime: lifetime.start), previous)


def _clip(lifetime: Lifetime, start: float, end: float) -> Iterator[Lifetime]:
    points = lifetime.points[(lifetime.points[:, 0] >= start) & (lifetime.points[:, 0] < end)]
    if len(points):
        yield replace(lifetime, points=points, has_crashed=lifetime.has_crashed and lifetime.end < end)


def add_samples(lifetimes: Iterable[Lifetime], samples: Mapping[str, Floats]) -> list[Lifetime]:
    """Add finer samples, given by pod. Only a pod's first lifetime is extended, back to its first sample."""
    refined: list[Lifetime] = []
    for lifetime in lifetimes:
        fine = samples.get(lifetime.pod, np.empty((0, 2)))
        is_first = all(each.pod != lifetime.pod for each in refined)
        start = lifetime.start - COARSE_STEP_SECONDS * is_first
        points = np.concatenate([lifetime.points, fine[(fine[:, 0] > start) & (fine[:, 0] < lifetime.end)]])
        refined.append(replace(lifetime, points=points[np.unique(points[:, 0], return_index=True)[1]]))
    return refined

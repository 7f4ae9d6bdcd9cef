"""Whether a revision has served, by how its workload did while it was the newest: pods of the old one may be gone.

A StatefulSet or DaemonSet that rolls out replaces a pod at once, and goes on once that is ready: if all are ready for
minutes, they are of the newest revision, or it has got well so far.
"""

from __future__ import annotations

import itertools
from collections.abc import Sequence

from incident_commander.evidence import fields, queries
from incident_commander.evidence.evidence import Measured
from incident_commander.evidence.revisions import Revision
from incident_commander.ports import Object

_GAP = 120
"""Seconds without a point, after which nothing is known of what was between."""


def reigned_well(workload: Object, revision: Revision, known: Sequence[Revision], unready: Measured | None) -> bool:
    """``known`` are all revisions, newest first; ``unready`` how many pods were not ready, over time."""
    after = next((newer for newer, one in itertools.pairwise(known) if one is revision), None)
    strategy = fields.mapping(workload, "spec", "updateStrategy")
    rolls = fields.text(strategy, "type") in ("", "RollingUpdate")
    if after is None or after.since is None or revision.since is None or unready is None or not rolls:
        return False
    if fields.integer(strategy, "rollingUpdate", "partition"):
        return False
    since, until = revision.since.timestamp(), after.since.timestamp()
    return any(_lasted([p for p in series.points if since <= p[0] <= until]) for series in unready.series)


def _lasted(points: Sequence[tuple[float, float]]) -> bool:
    """Whether no pod was unready for long enough, without a gap."""
    began = before = None
    for at, count in points:
        if count or began is None or before is None or at - before > _GAP:
            began = None if count else at
        before = at
        if began is not None and at - began >= queries.SERVED_SECONDS:
            return True
    return False

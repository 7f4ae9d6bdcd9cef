"""Determine from readiness metrics whether a past revision was healthy, since its pods may be gone.

A rolling StatefulSet or DaemonSet replaces a pod immediately and continues once it is ready. If all pods stay ready for
minutes, the revision that was newest at the time therefore worked.
"""

import itertools
from collections.abc import Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.healthy_runs import list_healthy_runs
from incident_commander._facts.kube.revisions import Revision
from incident_commander._facts.promql import queries
from incident_commander._facts.snapshot.evidence import QueryResult


def was_revision_healthy(
    workload: Object, revision: Revision, known: Sequence[Revision], unready: QueryResult | None
) -> bool:
    """Return True if all pods stayed ready for long enough while ``revision`` was the newest.

    ``known`` lists all revisions, newest first. ``unready`` is the number of unready pods over time.
    """
    successor = next((newer for newer, older in itertools.pairwise(known) if older is revision), None)
    strategy = fields.mapping(workload, "spec", "updateStrategy")
    is_rolling = fields.text(strategy, "type") in ("", "RollingUpdate")
    if successor is None or successor.since is None or revision.since is None or unready is None or not is_rolling:
        return False
    if fields.integer(strategy, "rollingUpdate", "partition"):
        return False
    since, until = revision.since.timestamp(), successor.since.timestamp()
    runs = (run for s in unready.series for run in list_healthy_runs(p for p in s.points if since <= p[0] <= until))
    return any((run.end - run.start).total_seconds() >= queries.SERVED_SECONDS for run in runs)

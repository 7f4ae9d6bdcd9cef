"""Parse a Deployment's recent ScalingReplicaSet events."""

import re
from itertools import takewhile
from typing import NamedTuple

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields

_SCALED = re.compile(
    r"Scaled (?P<way>up|down) replica set (?P<set>\S+) (?:from (?P<of>\d{1,9}) )?to (?P<to>\d{1,9})"
    r"(?: from (?P<was>\d{1,9}))?"
)
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/deployment/sync.go; older ones end in "from"."""


class Scaling(NamedTuple):
    """A ReplicaSet scaling event. ``before`` is 0 if the event omits it."""

    is_scale_up: bool
    replica_set: str
    before: int
    after: int
    event: Object


def list_scalings(case: Case, deployment: Object) -> list[Scaling]:
    """Return the Deployment's recent scaling events, newest first."""
    matches = ((_SCALED.search(fields.text(e, "message")), e) for e in case.events(deployment, "ScalingReplicaSet"))
    return [
        Scaling(m["way"] == "up", m["set"], int(m["of"] or m["was"] or 0), int(m["to"]), e) for m, e in matches if m
    ]


def list_scale_ups(case: Case, workload: Workload) -> list[Scaling]:
    """Return the latest consecutive scale-ups from a non-zero size, newest first. Empty after a recent rollout."""
    scale_ups = takewhile(
        lambda scaling: scaling.is_scale_up and scaling.before > 0, list_scalings(case, workload.object)
    )
    return [] if workload.recent_rollout else list(scale_ups)

"""How the replicas of a Deployment were changed lately, as its controller tells it."""

from __future__ import annotations

import re
from itertools import takewhile
from typing import NamedTuple

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.workload import Workload
from incident_commander.evidence import fields
from incident_commander.ports import Object

_SCALED = re.compile(
    r"Scaled (?P<way>up|down) replica set (?P<set>\S+) (?:from (?P<of>\d{1,9}) )?to (?P<to>\d{1,9})"
    r"(?: from (?P<was>\d{1,9}))?"
)
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/deployment/sync.go; older ones end in "from"."""


class Scaling(NamedTuple):
    """``before`` is 0 where it is not told."""

    up: bool
    replica_set: str
    before: int
    after: int
    event: Object


def scalings(case: Case, deployment: Object) -> list[Scaling]:
    """The newest first."""
    told = ((_SCALED.search(fields.text(e, "message")), e) for e in case.events(deployment, "ScalingReplicaSet"))
    return [Scaling(m["way"] == "up", m["set"], int(m["of"] or m["was"] or 0), int(m["to"]), e) for m, e in told if m]


def growth(case: Case, workload: Workload) -> list[Scaling]:
    """Its latest steps up from some pods to more, the newest first; none in a rollout, whose pods replace others."""
    ups = takewhile(lambda one: one.up and one.before > 0, scalings(case, workload.object))
    return [] if workload.recent_rollout else list(ups)

"""An Incident's links, and the hold that the table derives from them. Pure."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.tables.hold.facts import Breadth, Fix, Kind, Peer, RelationState, Scope, Stage, Step
from incident_commander._core.tables.hold.table import HOLD_TABLE, Decision, Rule
from incident_commander._core.tables.row import find_row
from incident_commander._facts.intake.cascade import Effect
from incident_commander._processes.coordinator.relations.failure import Failure
from incident_commander.api.meta import TargetRef
from incident_commander.api.paging import RelatedIncident


@dataclass(frozen=True, slots=True)
class SharedFix:
    """Another Incident's write to an object that this Incident's target depends on."""

    incident_key: str
    object: TargetRef
    started_at: datetime
    applied: bool

    def __str__(self) -> str:
        return f"the fix of {self.object.short_ref} by Incident {self.incident_key}"


@dataclass(frozen=True, slots=True)
class Link:
    """A link to another Incident, or to a failing workload that has none."""

    kind: Kind
    scope: Scope
    peer: Peer
    failure: Failure | None = None
    """The other side, if it is known."""
    detail: Effect | SharedFix | RelatedIncident | datetime | None = None
    """The details that the status may report. For an unknown peer, the time until which it is awaited."""
    breadth: Breadth = Breadth.ISOLATED


@dataclass(frozen=True, slots=True)
class Hold:
    """The effect of other Incidents on an Incident's next step."""

    step: Step
    rule: Rule = Rule.UNRELATED
    decision: Decision = Decision.PROCEED
    matches: Sequence[Link] = ()
    """The links that match the deciding row, best first."""
    peers: Sequence[Failure] = ()
    """The workloads that began failing together with the target."""
    failure: Failure | None = None
    """The Incident's own failure, if its cause may lie outside its namespace."""

    @property
    def awaited(self) -> list[Failure]:
        """The Incidents whose fix or page this one waits for."""
        return [link.failure for link in self.matches if link.failure and self.decision.is_covered]


def decide_hold(links: Sequence[Link], step: Step, fix: Fix, stage: Stage, failure: Failure | None = None) -> Hold:
    """Look up each link. Of the rows that do not proceed, the first in the table decides."""
    rows = [
        find_row(HOLD_TABLE, RelationState(link.kind, link.scope, link.peer, step, fix, stage, link.breadth))
        for link in links
    ]
    first = next((row for row in HOLD_TABLE if row in rows and row.decision is not Decision.PROCEED), HOLD_TABLE[-1])
    matches = [link for link, row in zip(links, rows, strict=True) if row is first]
    peers = [link.failure for link in links if link.scope is Scope.CLUSTER and link.failure]
    return Hold(step, first.rule, first.decision, matches, peers, failure)

"""A change with the facts that the attribution table reads, and the observation behind each."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from enum import Flag
from typing import Any

from incident_agents._diagnosis.attribution.failures import Failure
from incident_commander._core.tables.attribution.facts import (
    Alternative,
    ChangeFacts,
    Harm,
    Link,
    Reach,
    Revert,
    Timing,
)
from incident_commander._core.tables.attribution.table import POINTS, Decision, Rule, attribute_change
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.workloads.shared_changes import SharedChange

Observation = tuple[Flag, str]
"""A fact's value, and a clause that states the evidence for it."""
_DOUBTS = (
    Revert.USELESS,
    Revert.TOO_LATE,
    Revert.KEEPS_SUSPECT,
    Timing.LATER,
    Reach.MISFITS,
    Alternative.CERTAIN,
    Timing.EARLIER,
    Alternative.LIKELY,
    Link.NONE,
    Link.NEIGHBOUR,
    Timing.DELAYED,
    Timing.HIDDEN,
    Alternative.FINDING,
    Alternative.POSSIBLE,
    Reach.UNCERTAIN,
    Harm.INDIRECT,
    Harm.DOUBTFUL,
)
"""The values that speak against a change, strongest first."""


@dataclass(frozen=True, slots=True)
class Suspect:
    """One change, compared with one failure."""

    change: Change
    failure: Failure
    facts: ChangeFacts = field(default=ChangeFacts(Timing.OUTLIVED, Link.NONE))
    notes: Mapping[Flag, str] = field(default_factory=dict)
    includes_earlier_setting: bool = False
    """Whether the change has a ConfigMap or Secret edit that a separate release's pods were the first to load."""
    shared: SharedChange | None = None
    """Set if the change belongs to another namespace of the group."""

    def observe(self, observations: Iterable[Observation]) -> Suspect:
        """Return the suspect with each observed fact replaced. The first observation of a fact wins."""
        first: dict[str, Any] = {}
        notes: dict[Flag, str] = {}
        for value, note in observations:
            if first.setdefault(type(value).__name__.lower(), value) is value:
                notes.setdefault(value, note)
        return replace(self, facts=replace(self.facts, **first), notes={**self.notes, **notes})

    @property
    def rule(self) -> Rule:
        """The table's deciding row."""
        return attribute_change(self.facts).rule

    @property
    def decision(self) -> Decision:
        """The table's decision."""
        return attribute_change(self.facts).decision

    @property
    def link(self) -> str:
        """How the failure itself points to the change, or an empty string."""
        return self.notes[self.facts.link] if self.facts.link in POINTS else ""

    @property
    def doubt(self) -> str:
        """The strongest observation against the change, or an empty string."""
        facts = self.facts
        observed = {facts.timing, facts.link, facts.reach, facts.alternative, facts.harm, facts.revert}
        return next(filter(None, (self.notes.get(value) for value in _DOUBTS if value in observed)), "")

"""The only facts that the autonomy table may read. Each has its own type and exactly one value.

Except for ``Harm``, the values are ordered by how much they speak against an automatic write.
"""

from dataclasses import dataclass, fields, replace
from enum import Flag, auto
from typing import Any


class Harm(Flag):
    """The cost of waiting, as it is measured now."""

    DOWN = auto()
    """No pod is ready, every request fails, the team's probe fails, or a worker consumes nothing."""
    SERIOUS = auto()
    """A team's alert fires, pods are lost, or errors or latency rose by what verification would call harm."""
    BLOCKED = auto()
    """A rollout has failed, and the old pods still provide all capacity."""
    MILD = auto()
    """Errors or latency rose measurably, but by less than that, and none of the team's alerts fires. Client errors
    on a part of the requests are mild too, until the team's alert or probe agrees."""
    FORECAST = auto()
    """Nothing has failed yet."""
    UNKNOWN = auto()
    """Neither an alert nor a measurement shows a failure, as in an Incident that a user opened."""
    ENDED = auto()
    """The latest scrapes are normal again, although an alert's window may still include the failure."""


class Link(Flag):
    """How the change that the plan makes is tied to the failure."""

    PROVEN = auto()
    """The measured harm began with the reverted change, and nothing else fits."""
    FITTING = auto()
    """A diagnosed cause leads to the plan, or the reverted change came with the failure and is its only suspect."""
    TIMING = auto()
    """No diagnosis leads to the plan, or it restarts what hangs."""
    SHARED = auto()
    """Another cause is possible: a dependency, another change, or something that other failing workloads share."""
    REFUTED = auto()
    """The plan only replaces pods whose failure has survived a restart, and the new ones would be the same."""


class WayBack(Flag):
    """Whether the state that the plan leads to works with today's data, configuration and callers."""

    SAFE = auto()
    """A proof applies to every write."""
    DECLARED = auto()
    """The owner's declaration covers each write that has no proof."""
    UNDECLARED = auto()
    """The declaration `safe` would cover the writes, but the owner has not made it."""
    UNKNOWN = auto()
    """Neither a proof nor a declaration applies, or evidence that every write needs is missing."""
    DOUBTFUL = auto()
    """Evidence raises a doubt, or the owner wants to be asked."""
    UNSAFE = auto()
    """A migration was observed, that state has failed or was withdrawn, or local data would be lost."""


class Intent(Flag):
    """Whether the reverted or counteracted change may do its harm on purpose."""

    ORDINARY = auto()
    """Nothing shows that it is."""
    PROTECTIVE = auto()
    """It replaced a credential, only makes requests be refused, was made again after a revert, or has a note."""


class Disruption(Flag):
    """The effect of the write on pods that serve successfully."""

    NONE = auto()
    """It stops none of them."""
    ROLLING = auto()
    """It replaces them while enough others serve."""
    SERVING = auto()
    """It leaves fewer than the policy or a PodDisruptionBudget requires."""


class Author(Flag):
    """The source of the plan."""

    OPERATOR = auto()
    """The voters derive it from a diagnosis. A proposal with the same writes is the same plan."""
    TEAM = auto()
    """A team's Runbook that needs no diagnosis, or a proposer that the policy lists."""
    PROPOSER = auto()
    """Any other user or model."""


class Consent(Flag):
    """Whether mode Auto is permission enough for the fix."""

    GIVEN = auto()
    """The author is the operator, or no approval rule applies."""
    WITHHELD = auto()
    """The author is not the operator, and an approval rule applies. No diagnosis shows how much that rule weighs."""
    REQUIRED = auto()
    """A rule applies that always needs an approver."""


@dataclass(frozen=True, slots=True)
class AutonomyFacts:
    """The inputs of the autonomy table."""

    harm: Harm
    link: Link
    way_back: WayBack = WayBack.UNKNOWN
    intent: Intent = Intent.ORDINARY
    disruption: Disruption = Disruption.NONE
    author: Author = Author.OPERATOR
    consent: Consent = Consent.GIVEN

    def add_evidence(self, value: Flag) -> AutonomyFacts:
        """Return the facts after an approval rule has found this value. Evidence never improves a fact."""
        name = next(field.name for field in fields(self) if isinstance(getattr(self, field.name), type(value)))
        worse: dict[str, Any] = {name: value} if value.value > getattr(self, name).value else {}
        facts = replace(self, **worse)
        is_withheld = facts.consent is Consent.GIVEN and facts.author is not Author.OPERATOR
        return replace(facts, consent=Consent.WITHHELD) if is_withheld else facts

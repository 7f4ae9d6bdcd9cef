"""The facts that the hold table may read."""

from dataclasses import dataclass
from enum import Flag, auto


class Kind(Flag):
    """The kind of link to another Incident or workload."""

    DEPENDENCY = auto()
    """The target depends on the other workload or node, which is failing."""
    SAME_SUSPECT = auto()
    """The diagnosis names an object or change that the other Incident deals with, or the target is its suspect."""
    SAME_DEPLOYMENT = auto()
    """Both began to fail with one [deployment](changes.md#change-sets), which the other Incident reverts or reports."""
    SAME_WRITE = auto()
    """The other Incident's fix changes what this one depends on or would change."""
    SHARED_ERROR = auto()
    """Both log the same error, or the target's errors name a host that both use."""
    TIMING = auto()
    """Only the onsets are close."""
    UNKNOWN = auto()
    """Another workload could still turn out to have failed at the same time."""


class Scope(Flag):
    """Where the link was found."""

    NAMESPACE = auto()
    """Among the Incidents of the namespace and of nodes. The other Incident may be named."""
    CLUSTER = auto()
    """Among the workloads of any namespace that began failing within 90 seconds of the target. None is named."""


class Peer(Flag):
    """How far the other Incident has come."""

    FIXING = auto()
    """It is diagnosing or fixing a cause that this Incident shares."""
    COVERING = auto()
    """Its page reaches the same NotificationPolicies at the same severity or higher, and conveys this failure.
    A page does not cover an Incident that begins over 20 minutes later, or a
    [new failure](lifecycle.md#new-failures) over five minutes later, or 90 seconds if it follows a release."""
    ASKING = auto()
    """It awaits approval of the same write."""
    STARTING = auto()
    """It is about to make the same write."""
    FIXED = auto()
    """Its fix is applied, and is not worth waiting for any longer."""
    NEITHER = auto()
    """It neither fixes nor pages for this Incident, or the workload has no Incident."""


class Step(Flag):
    """The Incident's next step if it were alone."""

    WRITE = auto()
    """Vote on a fix that needs no approval."""
    OFFER = auto()
    """Vote on a fix for a user to approve, or recommend one."""
    ASK = auto()
    """Request approval after the vote."""
    PAGE = auto()
    """Escalate."""
    FOLLOW_UP = auto()
    """Stay escalated without a cause, for up to 15 minutes after the page."""
    CLOSE = auto()
    """Close, because the target has recovered."""


class Fix(Flag):
    """The Incident's own plan."""

    REVERT = auto()
    """It reverts a release or an edit."""
    OTHER = auto()
    """It makes another change, such as a restart or a scale-up."""
    NONE = auto()
    """There is no plan, or it only escalates."""


class Stage(Flag):
    """The Incident's progress so far."""

    NEW = auto()
    """It has neither voted nor paged."""
    UNTOUCHED = auto()
    """It has voted or paged, and has changed nothing."""
    HANDLED = auto()
    """It has changed something, or a user has claimed it."""


class Breadth(Flag):
    """The workloads that began failing with the target. They fail *alike* if all exit, are unready, or only alert."""

    ISOLATED = auto()
    """None, or one that does not fail alike."""
    USUAL = auto()
    """No more than a [busy cluster](cascades.md#busy-clusters) has by chance, and only timing links them."""
    PAIR = auto()
    """One that fails alike or that the target calls, or several that do not fail alike."""
    SEVERAL = auto()
    """At least two that fail alike, but their errors differ from the target's."""
    WIDE = auto()
    """At least two that fail alike, and no error sets them apart from the target."""


@dataclass(frozen=True, slots=True)
class RelationState:
    """One link of an Incident, as an input of the hold table."""

    kind: Kind
    scope: Scope
    peer: Peer
    step: Step
    fix: Fix
    stage: Stage
    breadth: Breadth

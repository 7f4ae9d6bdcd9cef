"""The reads that are too costly for every reconcile, and are made only if a decision depends on them."""

from enum import Enum, auto


class Read(Enum):
    """Data that ``decide`` lacks. The reconciler adds it to the view, and decides again."""

    FRESH_SERIES = auto()
    """All samples, because no verdict rests on those that were kept from earlier polls."""
    PARTIAL_REVERTS = auto()
    """The fields that remain changed after the fix, for an Incident that is about to finish."""
    PREDECESSORS = auto()
    """The target's other Incidents, whose failed reverts a new Incident must not repeat."""
    REVERTED_EDITS = auto()
    """The edits that a proposed fix reverted, which its verdict confirms or refutes as the cause."""
    FINAL_CHECK = auto()
    """The target's health and alerts, because an unchanged target may have been fixed externally."""
    FAILURE_END = auto()
    """The requests and the alerts' series, because an alert's range outlasts its failure."""
    NAMESPACE = auto()
    """Whether the namespace is being deleted, for a step that needs a user."""
    SEVERE_HARM = auto()
    """The present harm, so that a page has its final severity and is not repeated seconds later."""
    HOLD = auto()
    """The links to other Incidents. They must not change until the decision is stored."""
    PODS = auto()
    """The target's revisions and pods, for the baseline of its failure."""
    READINESS = auto()
    """The heartbeats and the circuit breaker, for an Incident that waits for a component of the operator."""
    OUTAGE = auto()
    """The measure of service and the awaited Incidents, once the page deadline has passed."""

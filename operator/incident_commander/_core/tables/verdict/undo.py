"""The undo table. The coordinator evaluates it to request an undo, and the executor again on its own reads."""

from enum import Enum

from incident_commander._core.tables.row import Row
from incident_commander._core.tables.verdict.facts import Destination, Disruption, Effect, Hold, Reversal, Support
from incident_commander.api.incident import Attempt
from incident_commander.api.plan import Plan


class UndoDecision(Enum):
    """The action for a fix that failed or was withdrawn."""

    DIAGNOSE = "diagnose again"
    UNDO = "undo"
    KEEP = "keep the fix and page"


class UndoRule(Enum):
    """Each row's reason."""

    LOGS_UNREAD = "The executor cannot read logs, and must know whether a patched image migrated data."
    IN_GIT = "Only a user reverts a commit."
    HELD = "A user's claim or an emergency stop covers the Incident."
    NO_UNDO = "The custom fix has no undo."
    MANUAL = "The Runbook sets `undo: Manual`, or resuming a Job would repeat work that may not be safe to repeat."
    IRREVERSIBLE = "The fix did harm that no undo can repair."
    NOTHING_LEFT = "Nothing is left to restore, so the undo writes nothing and the next plan may follow."
    UNSAFE = "The restored pods could not start, or may be unable to read the data."
    HARMFUL = "Measured harm justifies the disruption that the fix itself was allowed, however long ago."
    HELPS = "An undo would take an improvement away."
    UNMEASURED = "Missing data never causes a write."
    CAPACITY = "While a symptom lasts, added capacity is removed only for measured harm."
    USELESS = "Returning to the state before a useless fix is no worse than never having applied it."
    FAILED_STATE = "A diagnosed fix gives way to a state that was seen to fail only if it is worse still."
    DISRUPTIVE = "The undo would cost serving pods."
    UNNEEDED = "The fix has not helped, and its undo is harmless."


_AFFORDABLE = Disruption.NONE | Disruption.ALLOWED

UNDO_TABLE = (
    Row(UndoRule.LOGS_UNREAD, UndoDecision.DIAGNOSE, Destination.UNCHECKED),
    Row(UndoRule.IN_GIT, UndoDecision.KEEP, Reversal.GIT),
    Row(UndoRule.HELD, UndoDecision.KEEP, Hold.HELD),
    Row(UndoRule.NO_UNDO, UndoDecision.KEEP, Reversal.IMPOSSIBLE),
    Row(UndoRule.MANUAL, UndoDecision.KEEP, Reversal.MANUAL),
    Row(UndoRule.IRREVERSIBLE, UndoDecision.KEEP, Reversal.NOTHING, Effect.WORSE),
    Row(UndoRule.NOTHING_LEFT, UndoDecision.UNDO, Reversal.NOTHING | Reversal.REVERTED),
    Row(UndoRule.UNSAFE, UndoDecision.KEEP, Destination.UNSAFE),
    Row(UndoRule.HARMFUL, UndoDecision.UNDO, Effect.WORSE, ~Disruption.OUTAGE),
    Row(UndoRule.HELPS, UndoDecision.KEEP, Effect.BETTER | Effect.PODS_ONLY | Effect.TEMPORARY),
    Row(UndoRule.UNMEASURED, UndoDecision.KEEP, Effect.UNKNOWN),
    Row(UndoRule.CAPACITY, UndoDecision.KEEP, Support.CAPACITY),
    Row(UndoRule.USELESS, UndoDecision.UNDO, Support.NONE, _AFFORDABLE),
    Row(UndoRule.FAILED_STATE, UndoDecision.KEEP, Destination.FAILED, Support.POSSIBLE),
    Row(UndoRule.DISRUPTIVE, UndoDecision.KEEP, ~Disruption.NONE),
    Row(UndoRule.UNNEEDED, UndoDecision.UNDO),
)


def assess_reversal(plan: Plan, attempt: Attempt | None, *, is_applied: bool) -> Reversal:
    """Return how the attempt can be undone. ``is_applied`` is False if another client has reverted it."""
    if attempt is not None and attempt.is_in_git:
        return Reversal.GIT
    if not is_applied:
        return Reversal.REVERTED
    if plan.has_manual_undo:
        return Reversal.MANUAL
    if any(step.undo.possible for step in plan.steps):
        return Reversal.AUTOMATIC
    return Reversal.IMPOSSIBLE if any(step.is_custom_fix for step in plan.steps) else Reversal.NOTHING

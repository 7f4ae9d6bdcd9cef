"""The page table."""

from dataclasses import dataclass
from enum import Flag

from incident_commander._core.tables.page.facts import Claim, Cover, Deadline, Fix, Outage, Problem, Request
from incident_commander._core.tables.row import Row
from incident_commander.api.attention import AttentionReason as Reason
from incident_commander.api.attention import AttentionState as State


@dataclass(frozen=True, slots=True)
class PageRule:
    """A row's code in ``status.attention.reason``, and its sentence in the reference."""

    reason: Reason
    sentence: str


def _row(state: State, reason: Reason, sentence: str, *conditions: Flag) -> Row[PageRule, State]:
    return Row(PageRule(reason, sentence), state, *conditions)


PAGE_TABLE = (
    _row(State.ENDED, Reason.FINISHED, "An Incident that leaves nothing to do resolves its page.", Request.ENDED),
    _row(State.ENDED, Reason.RECOVERED, "A lasting recovery resolves the page, whoever caused it.", Problem.RECOVERED),
    _row(State.ACKNOWLEDGED, Reason.SILENCED, "Nothing pages until the silence ends.", Problem.SILENCED),
    _row(State.ACKNOWLEDGED, Reason.DECLINED, "The user who declined the fix knows of the outage.", Request.DECLINED),
    _row(State.ACKNOWLEDGED, Reason.CLAIMED, "Nothing pages until the claim is released.", Claim.HELD),
    _row(
        State.NEEDED,
        Reason.NEW_FAILURE,
        "A running Job is never abandoned, so a new failure pages as soon as it is diagnosed.",
        Fix.OUTDATED,
    ),
    _row(State.NEEDED, Reason.APPROVAL_REQUIRED, "A request for a decision pages immediately.", Request.APPROVAL),
    _row(
        State.NOT_YET,
        Reason.MILD_HARM,
        "A fix for a mild effect pages no one, unless an outage begins while it awaits approval.",
        Request.REPORT,
        Outage.UNREAD | Outage.ABSENT | Outage.BRIEF,
    ),
    _row(
        State.NEEDED,
        Reason.FAILURE_NEAR,
        "A request to prevent a failure pages once the failure is near and the forecast has held.",
        Request.PREVENTION,
        Deadline.PASSED,
    ),
    _row(State.NOT_YET, Reason.FORECAST_ONLY, "Until then, that request is a notification.", Request.PREVENTION),
    _row(State.NEEDED, Reason.RECOMMENDED, "A fix that a user must apply pages immediately.", Request.RECOMMENDATION),
    _row(State.NEEDED, Reason.ESCALATED, "An escalation pages immediately, with or without impact.", Request.TAKEOVER),
    _row(State.NEEDED, Reason.FIX_BLOCKED, "An obstacle that needs a user pages immediately.", Request.UNBLOCKING),
    _row(
        State.NEEDED,
        Reason.HARMFUL_FIX,
        "A harmful fix pages ten seconds into its undo, unless the undo's result has paged by then.",
        Fix.HARMFUL,
        Deadline.PASSED,
    ),
    _row(
        State.NEEDED,
        Reason.OUTAGE_AFTER_FIX,
        "A failure that begins after the fix pages after four minutes of alerts, without waiting for the verdict.",
        Fix.APPLIED,
        Deadline.PASSED,
        Outage.ALERTED | Outage.MEASURED | Outage.REPORTED,
    ),
    _row(State.NOT_YET, Reason.VERIFYING, "An applied fix pages only if its verdict needs a user.", Fix.APPLIED),
    _row(
        State.NOT_YET,
        Reason.COVERED,
        "One outage pages once, and callers get eight minutes to recover after their dependency's fix.",
        Cover.PAGE | Cover.FIX,
        ~Outage.REPORTED,
    ),
    _row(
        State.NOT_YET,
        Reason.COVERED,
        "An alert can lag behind the dependency's fix, so only a measured outage pages.",
        Cover.EARLIER_FIX,
        ~(Outage.MEASURED | Outage.REPORTED),
    ),
    _row(
        State.NEEDED,
        Reason.FIX_OVERDUE,
        "An outage without a fix pages four minutes after its first alert, whatever the fix waits for.",
        Deadline.PASSED,
        Outage.ALERTED | Outage.MEASURED | Outage.REPORTED,
    ),
    _row(
        State.NOT_YET,
        Reason.NO_OUTAGE,
        "A delayed fix pages no one while users are served, and a rollout's dip is no outage.",
        Outage.ABSENT | Outage.BRIEF,
    ),
    _row(State.NOT_YET, Reason.WORKING, "The operator has until the deadline to apply a fix."),
)

"""The verdict table. To change a verdict, correct a row here or a fact in ``assess``."""

from enum import Enum

from incident_commander._core.tables.row import Row
from incident_commander._core.tables.verdict.facts import (
    Attribution,
    Basis,
    Change,
    Effect,
    Evidence,
    Failure,
    FollowUp,
    Service,
    Window,
)
from incident_commander.api.incident import CheckResult


class Decision(Enum):
    """The coordinator's next action."""

    WAIT = "wait"
    DIAGNOSE = "diagnose again"
    PASS = "pass"
    FAIL = "fail"
    """The undo table decides whether the fix stays."""
    PAGE = "keep the fix and page"
    CLOSE = "keep the fix and close"
    REOPEN = "keep the fix and diagnose the new failure"
    REFUTE = "keep the fix, record a failure and page"

    @property
    def result(self) -> CheckResult:
        """The result that a final decision records."""
        if self is Decision.PASS:
            return CheckResult.PASS
        return CheckResult.FAIL if self in (Decision.FAIL, Decision.REFUTE) else CheckResult.INCONCLUSIVE


class Rule(Enum):
    """Each row's reason."""

    GONE = "No waiting brings back a fix that another client has reverted."
    REVERTED_PART = "Another client has reverted a step, so a user decides at once whether the other steps stay."
    SETTLING = "Nothing else is judged before the Runbook's settling time has passed."
    OPEN = "Only a lasting failure ends the window early, because a restart can hide one for minutes."
    REVERTED = "A fix that has not taken effect within its window has failed."
    MAY_CLEAR = "A starting pod, a lagging alert, fading harm or missing data gets more time."
    AWAITING_EDIT = "The edit that has overwritten the fix gets a second window."
    REPLACED = "Another client has overwritten the fix, and all checks pass."
    FAILING_RELEASE = "The release that has overwritten the fix fails, and may have a fix of its own."
    OVERWRITTEN = "Another client has overwritten the fix, and a check does not pass."
    IDLE = "The workload was scaled to zero, so only its next pod can test the fix."
    NEW_FAILURE = "A new failure that is not the fix's own is diagnosed before it pages."
    BLOCKED = "Old pods keep the fix from rolling out, which is no evidence against it."
    OVERTAKEN = "A fix is not blamed for a failure that is not its own."
    UNCONTAINED = "A containment pages even if something else has ended the failure."
    SUPERSEDED = "The service has recovered, but through another change."
    ARRIVING = "The rollout still advances, or no failing pod has run the fix."
    RELAPSE_UNREAD = "The service recovered and fails again, possibly for another reason."
    RELAPSED = "The new failure is not known to have the original cause, which an undo would bring back."
    FAILING = "Requests, pods, Jobs or the plan's queries fail with the fix."
    DEGRADED = "Users are served worse, nothing has improved, and no diagnosis supports the fix."
    DOUBT = "A firing alert, missing data, an idle backend or harm of unclear origin is no proof against the fix."
    UNLOADED = "Nothing was failing, and a reader of the changed ConfigMap has yet to start with it."
    CAUSE_UNREAD = "All checks pass, but old pods, a restart or low traffic can hide a cause."
    NO_CREDIT = "A fix gets credit only for a recovery that is clearly its own, but a recovered service pages no one."
    NO_CREDIT_WITH_FINDING = "A side finding does not page after a measured recovery, whatever has caused it."
    SIDE_FINDING = "A side finding does not overrule a measured recovery, so the verdict only mentions it."
    FINDING = "Requests show no failure, but the diagnosis found errors in the logs or another cause."
    UNCONFIRMED = "The diagnosis agent did not respond, or could not read the logs."
    CAUSE_REMAINS = "The symptom is gone, but a cause remains or the next pod may fail."
    VERIFIED = "All checks pass."


_FAILS = Service.RECOVERING | Service.FAILING | Service.FAILED
_WORSE = Service.UNSETTLED | Service.DEGRADED
_DOUBTFUL = Service.UNKNOWN | Service.ALERTING
_NOT_OWN = Attribution.DOUBTFUL | Attribution.OTHER
_USELESS = (Basis.UNDIAGNOSED, Attribution.THIS_FIX, Effect.UNCHANGED | Effect.WORSE, ~Evidence.INCOMPLETE)
_FINDINGS = FollowUp.ERRORS_LOGGED | FollowUp.SIDE_FINDING

VERDICT_TABLE = (
    Row(Rule.GONE, Decision.FAIL, Change.REVERTED | Change.PARTLY_REVERTED, Service.FAILED),
    Row(Rule.REVERTED_PART, Decision.PAGE, Change.PARTLY_REVERTED),
    Row(Rule.SETTLING, Decision.WAIT, Window.SETTLING),
    Row(Rule.OPEN, Decision.WAIT, Window.OPEN, ~(Service.DEGRADED | Service.FAILED)),
    Row(Rule.REVERTED, Decision.FAIL, Change.REVERTED),
    Row(Rule.MAY_CLEAR, Decision.WAIT, Window.EXTENDED, _DOUBTFUL | Service.UNSETTLED | Service.RECOVERING),
    Row(Rule.AWAITING_EDIT, Decision.WAIT, Window.EXTENDED, Change.OVERWRITTEN, Service.FAILING),
    Row(Rule.REPLACED, Decision.CLOSE, Change.OVERWRITTEN, Service.HEALTHY),
    Row(Rule.FAILING_RELEASE, Decision.REOPEN, Change.OVERWRITTEN, Failure.NEW_RELEASE),
    Row(Rule.OVERWRITTEN, Decision.PAGE, Change.OVERWRITTEN),
    Row(Rule.IDLE, Decision.CLOSE, Change.IDLE, Service.HEALTHY | Service.UNKNOWN, ~Basis.CONTAINMENT),
    Row(Rule.NEW_FAILURE, Decision.REOPEN, _NOT_OWN, ~Service.HEALTHY, ~Failure.KNOWN),
    Row(Rule.BLOCKED, Decision.PAGE, Change.BLOCKED, _FAILS),
    Row(Rule.OVERTAKEN, Decision.PAGE, _NOT_OWN, ~Service.HEALTHY),
    Row(Rule.UNCONTAINED, Decision.PAGE, _NOT_OWN, Basis.CONTAINMENT, ~Evidence.NOTHING_FAILED),
    Row(Rule.SUPERSEDED, Decision.CLOSE, Attribution.OTHER, Basis.DIAGNOSED),
    Row(Rule.ARRIVING, Decision.PAGE, Change.ARRIVING, Service.RECOVERING),
    Row(Rule.RELAPSE_UNREAD, Decision.DIAGNOSE, _FAILS, Attribution.UNCLEAR, FollowUp.PENDING),
    Row(Rule.RELAPSED, Decision.PAGE, _FAILS, Attribution.UNCLEAR),
    Row(Rule.FAILING, Decision.FAIL, _FAILS),
    Row(Rule.DEGRADED, Decision.FAIL, _WORSE, *_USELESS),
    Row(Rule.DOUBT, Decision.PAGE, _WORSE | _DOUBTFUL),
    Row(Rule.UNLOADED, Decision.PAGE, Change.UNLOADED, Evidence.NOTHING_FAILED),
    Row(Rule.CAUSE_UNREAD, Decision.DIAGNOSE, FollowUp.PENDING, ~Basis.CONTAINMENT),
    Row(Rule.NO_CREDIT, Decision.CLOSE, _NOT_OWN, FollowUp.CLEAR, ~Evidence.NOTHING_FAILED),
    Row(Rule.NO_CREDIT_WITH_FINDING, Decision.CLOSE, _NOT_OWN, FollowUp.SIDE_FINDING, Evidence.MEASURED),
    Row(Rule.SIDE_FINDING, Decision.PASS, FollowUp.SIDE_FINDING, Evidence.MEASURED),
    Row(Rule.FINDING, Decision.PAGE, _FINDINGS, Evidence.MEASURED | Evidence.NOTHING_FAILED),
    Row(Rule.UNCONFIRMED, Decision.PAGE, FollowUp.UNCONFIRMED),
    Row(Rule.CAUSE_REMAINS, Decision.REFUTE, _FINDINGS | FollowUp.CAUSE_REMAINS),
    Row(Rule.VERIFIED, Decision.PASS),
)

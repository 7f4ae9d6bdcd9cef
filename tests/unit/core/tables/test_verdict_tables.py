"""The verdict and undo tables: one case that needs each row, and properties over all of their inputs."""

import itertools
from typing import get_type_hints

import pytest

from incident_commander._core.tables.row import find_row
from incident_commander._core.tables.verdict.facts import (
    Attribution,
    Basis,
    Change,
    Destination,
    Disruption,
    Effect,
    Evidence,
    Failure,
    FollowUp,
    Hold,
    OutageState,
    Reversal,
    Service,
    Support,
    UndoState,
    Window,
)
from incident_commander._core.tables.verdict.table import VERDICT_TABLE, Decision, Rule
from incident_commander._core.tables.verdict.undo import UNDO_TABLE, UndoDecision, UndoRule
from tests.unit.core.tables.decision_tables import find_decisions, vary

RECOVERED = OutageState(
    Window.OVER,
    Service.HEALTHY,
    Effect.BETTER,
    Attribution.THIS_FIX,
    Change.IN_EFFECT,
    Evidence.MEASURED,
    Basis.DIAGNOSED,
    FollowUp.CLEAR,
)
USELESS = UndoState(Effect.UNCHANGED, Reversal.AUTOMATIC, Hold.NONE)

VERDICTS = {
    Rule.GONE: (Decision.FAIL, Window.SETTLING, Change.REVERTED, Service.FAILED),
    Rule.SETTLING: (Decision.WAIT, Window.SETTLING, Service.FAILED),
    Rule.OPEN: (Decision.WAIT, Window.OPEN),
    Rule.REVERTED_PART: (Decision.PAGE, Change.PARTLY_REVERTED),
    Rule.REVERTED: (Decision.FAIL, Change.REVERTED),
    Rule.MAY_CLEAR: (Decision.WAIT, Window.EXTENDED, Service.ALERTING),
    Rule.AWAITING_EDIT: (Decision.WAIT, Window.EXTENDED, Change.OVERWRITTEN, Service.FAILING),
    Rule.REPLACED: (Decision.CLOSE, Change.OVERWRITTEN),
    Rule.OVERWRITTEN: (Decision.PAGE, Change.OVERWRITTEN, Service.FAILED),
    Rule.IDLE: (Decision.CLOSE, Change.IDLE, Attribution.OTHER, Service.UNKNOWN),
    Rule.FAILING_RELEASE: (Decision.REOPEN, Change.OVERWRITTEN, Service.FAILED, Failure.NEW_RELEASE),
    Rule.NEW_FAILURE: (Decision.REOPEN, Attribution.OTHER, Service.FAILING, Failure.NEW_ALERT),
    Rule.OVERTAKEN: (Decision.PAGE, Attribution.OTHER, Service.FAILING),
    Rule.UNCONTAINED: (Decision.PAGE, Attribution.DOUBTFUL, Basis.CONTAINMENT),
    Rule.NO_CREDIT: (Decision.CLOSE, Attribution.DOUBTFUL),
    Rule.NO_CREDIT_WITH_FINDING: (Decision.CLOSE, Attribution.DOUBTFUL, FollowUp.SIDE_FINDING),
    Rule.SUPERSEDED: (Decision.CLOSE, Attribution.OTHER, FollowUp.PENDING),
    Rule.BLOCKED: (Decision.PAGE, Change.BLOCKED, Service.FAILED),
    Rule.ARRIVING: (Decision.PAGE, Change.ARRIVING, Service.RECOVERING),
    Rule.RELAPSE_UNREAD: (Decision.DIAGNOSE, Service.FAILING, Attribution.UNCLEAR, FollowUp.PENDING),
    Rule.RELAPSED: (Decision.PAGE, Service.FAILING, Attribution.UNCLEAR),
    Rule.FAILING: (Decision.FAIL, Window.OPEN, Service.FAILED),
    Rule.DEGRADED: (Decision.FAIL, Window.OPEN, Service.DEGRADED, Basis.UNDIAGNOSED, Effect.UNCHANGED),
    Rule.DOUBT: (Decision.PAGE, Service.ALERTING, Basis.UNDIAGNOSED, Effect.UNCHANGED),
    Rule.UNLOADED: (Decision.PAGE, Change.UNLOADED, Evidence.NOTHING_FAILED),
    Rule.CAUSE_UNREAD: (Decision.DIAGNOSE, FollowUp.PENDING),
    Rule.SIDE_FINDING: (Decision.PASS, FollowUp.SIDE_FINDING),
    Rule.FINDING: (Decision.PAGE, FollowUp.ERRORS_LOGGED),
    Rule.UNCONFIRMED: (Decision.PAGE, FollowUp.UNCONFIRMED),
    Rule.CAUSE_REMAINS: (Decision.REFUTE, FollowUp.SIDE_FINDING, Evidence.INDIRECT),
    Rule.VERIFIED: (Decision.PASS,),
}
UNDOS = {
    UndoRule.LOGS_UNREAD: (UndoDecision.DIAGNOSE, Destination.UNCHECKED, Effect.WORSE),
    UndoRule.IN_GIT: (UndoDecision.KEEP, Reversal.GIT, Effect.WORSE),
    UndoRule.HELD: (UndoDecision.KEEP, Hold.HELD, Effect.WORSE),
    UndoRule.NO_UNDO: (UndoDecision.KEEP, Reversal.IMPOSSIBLE),
    UndoRule.MANUAL: (UndoDecision.KEEP, Reversal.MANUAL, Effect.WORSE),
    UndoRule.IRREVERSIBLE: (UndoDecision.KEEP, Reversal.NOTHING, Effect.WORSE),
    UndoRule.NOTHING_LEFT: (UndoDecision.UNDO, Reversal.NOTHING, Effect.BETTER),
    UndoRule.UNSAFE: (UndoDecision.KEEP, Destination.UNSAFE, Effect.WORSE),
    UndoRule.HARMFUL: (UndoDecision.UNDO, Effect.WORSE, Destination.FAILED, Disruption.EXCESSIVE),
    UndoRule.HELPS: (UndoDecision.KEEP, Effect.TEMPORARY),
    UndoRule.UNMEASURED: (UndoDecision.KEEP, Effect.UNKNOWN),
    UndoRule.CAPACITY: (UndoDecision.KEEP, Support.CAPACITY),
    UndoRule.USELESS: (UndoDecision.UNDO, Support.NONE, Destination.FAILED, Disruption.ALLOWED),
    UndoRule.FAILED_STATE: (UndoDecision.KEEP, Destination.FAILED),
    UndoRule.DISRUPTIVE: (UndoDecision.KEEP, Effect.WORSE, Disruption.OUTAGE),
    UndoRule.UNNEEDED: (UndoDecision.UNDO,),
}


@pytest.mark.parametrize(
    ("table", "state", "row", "case"),
    [pytest.param(VERDICT_TABLE, RECOVERED, row, VERDICTS[row.rule], id=row.rule.name) for row in VERDICT_TABLE]
    + [pytest.param(UNDO_TABLE, USELESS, row, UNDOS[row.rule], id=f"undo-{row.rule.name}") for row in UNDO_TABLE],
)
def test_each_row_decides_a_case_that_no_other_row_would(table, state, row, case):
    decision, *facts = case
    state = vary(state, facts)
    assert (find_row(table, state), row.decision) == (row, decision)
    if row is not table[-1]:
        assert find_row([other for other in table if other is not row], state).decision is not decision


def can_decide(decision, *conditions):
    is_verdict = isinstance(decision, Decision)
    state_type, table = (OutageState, VERDICT_TABLE) if is_verdict else (UndoState, UNDO_TABLE)
    return decision in find_decisions(state_type, table, *conditions)


def test_the_enumeration_agrees_with_the_lookup():
    for facts in itertools.product(*get_type_hints(UndoState).values()):
        decision = find_row(UNDO_TABLE, UndoState(*facts)).decision
        assert [other for other in UndoDecision if can_decide(other, *facts)] == [decision]


@pytest.mark.parametrize(
    "never",
    [
        (Decision.PASS, ~Service.HEALTHY),
        (Decision.PASS, Window.SETTLING | Window.OPEN),
        (Decision.PASS, Change.REVERTED | Change.PARTLY_REVERTED | Change.OVERWRITTEN),
        (Decision.PASS, Attribution.OTHER, ~Evidence.NOTHING_FAILED),
        (Decision.PASS, Attribution.DOUBTFUL, ~Evidence.NOTHING_FAILED),
        (Decision.PASS, FollowUp.PENDING, ~Basis.CONTAINMENT),
        (Decision.PASS, FollowUp.UNCONFIRMED | FollowUp.CAUSE_REMAINS | FollowUp.ERRORS_LOGGED),
        (
            Decision.FAIL,
            Service.HEALTHY | Service.UNKNOWN | Service.ALERTING,
            ~(Change.REVERTED | Change.PARTLY_REVERTED),
        ),
        (Decision.FAIL, ~Attribution.THIS_FIX, ~(Change.REVERTED | Change.PARTLY_REVERTED)),
        (Decision.FAIL, Change.OVERWRITTEN),
        (Decision.CLOSE, ~(Service.HEALTHY | Service.UNKNOWN)),
        (Decision.WAIT, Window.OVER),
        (Decision.WAIT, ~Window.SETTLING, Service.FAILED | Service.DEGRADED),
        (Decision.DIAGNOSE, ~FollowUp.PENDING),
        (UndoDecision.UNDO, Hold.HELD),
        (UndoDecision.UNDO, Reversal.AUTOMATIC, Support.CAPACITY, ~Effect.WORSE),
        (UndoDecision.UNDO, Reversal.GIT | Reversal.MANUAL | Reversal.IMPOSSIBLE),
        (UndoDecision.UNDO, Reversal.AUTOMATIC, Destination.UNSAFE | Destination.UNCHECKED),
        (UndoDecision.UNDO, Reversal.AUTOMATIC, ~(Effect.UNCHANGED | Effect.WORSE)),
        (UndoDecision.UNDO, Reversal.AUTOMATIC, Disruption.OUTAGE),
        (UndoDecision.UNDO, Reversal.AUTOMATIC, Disruption.EXCESSIVE, ~Effect.WORSE),
        (UndoDecision.UNDO, Reversal.AUTOMATIC, Destination.FAILED, Support.POSSIBLE, ~Effect.WORSE),
    ],
    ids=str,
)
def test_no_input_gives(never):
    assert can_decide(never[0])
    assert not can_decide(*never)

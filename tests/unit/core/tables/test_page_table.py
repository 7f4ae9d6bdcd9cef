"""The page table: one case that needs each row, and properties over all of its inputs."""

import pytest

from incident_commander._core.tables.page.facts import (
    Claim,
    Cover,
    Deadline,
    Fix,
    Outage,
    PageFacts,
    Problem,
    Request,
)
from incident_commander._core.tables.page.table import PAGE_TABLE
from incident_commander._core.tables.row import find_row
from incident_commander.api.attention import AttentionReason as Reason
from incident_commander.api.attention import AttentionState as State
from tests.unit.core.tables.decision_tables import find_decisions, vary

OVERDUE = PageFacts(
    Request.NONE, Problem.ONGOING, Claim.NONE, Fix.PENDING, Deadline.PASSED, Outage.MEASURED, Cover.NONE
)
ONGOING = Outage.ALERTED | Outage.MEASURED | Outage.REPORTED
UNATTENDED = (~(Request.ENDED | Request.DECLINED), Problem.ONGOING, Claim.NONE)

CASES = [
    (State.ENDED, Reason.FINISHED, Request.ENDED, Problem.SILENCED),
    (State.ENDED, Reason.RECOVERED, Request.DECLINED, Problem.RECOVERED, Claim.HELD),
    (State.ACKNOWLEDGED, Reason.SILENCED, Request.TAKEOVER, Problem.SILENCED),
    (State.ACKNOWLEDGED, Reason.DECLINED, Request.DECLINED),
    (State.ACKNOWLEDGED, Reason.CLAIMED, Request.APPROVAL, Claim.HELD),
    (State.NEEDED, Reason.NEW_FAILURE, Fix.OUTDATED, Deadline.AHEAD, Outage.UNREAD),
    (State.NEEDED, Reason.APPROVAL_REQUIRED, Request.APPROVAL, Deadline.NONE, Outage.UNREAD),
    (State.NOT_YET, Reason.MILD_HARM, Request.REPORT, Outage.ABSENT),
    (State.NEEDED, Reason.FAILURE_NEAR, Request.PREVENTION, Outage.UNREAD),
    (State.NOT_YET, Reason.FORECAST_ONLY, Request.PREVENTION, Deadline.AHEAD, Outage.UNREAD),
    (State.NEEDED, Reason.RECOMMENDED, Request.RECOMMENDATION, Deadline.NONE, Outage.UNREAD),
    (State.NEEDED, Reason.ESCALATED, Request.TAKEOVER, Deadline.NONE, Outage.UNREAD),
    (State.NEEDED, Reason.FIX_BLOCKED, Request.UNBLOCKING, Fix.APPLIED, Deadline.NONE, Outage.UNREAD),
    (State.NEEDED, Reason.HARMFUL_FIX, Fix.HARMFUL, Outage.UNREAD),
    (State.NEEDED, Reason.OUTAGE_AFTER_FIX, Fix.APPLIED),
    (State.NOT_YET, Reason.VERIFYING, Fix.APPLIED, Deadline.NONE, Outage.UNREAD),
    (State.NOT_YET, Reason.COVERED, Cover.FIX),
    (State.NOT_YET, Reason.COVERED, Cover.EARLIER_FIX, Outage.ALERTED),
    (State.NEEDED, Reason.FIX_OVERDUE, Cover.EARLIER_FIX),
    (State.NOT_YET, Reason.NO_OUTAGE, Outage.BRIEF),
    (State.NOT_YET, Reason.WORKING, Deadline.AHEAD, Outage.UNREAD),
]


def decide(table, facts):
    row = find_row(table, facts)
    return row.decision, row.rule.reason


@pytest.mark.parametrize(("row", "case"), list(zip(PAGE_TABLE, CASES, strict=True)), ids=[case[1] for case in CASES])
def test_each_row_decides_a_case_that_no_other_row_would(row, case):
    state, reason, *values = case
    facts = vary(OVERDUE, values)
    assert find_row(PAGE_TABLE, facts) is row
    assert decide(PAGE_TABLE, facts) == (state, reason)
    if row is not PAGE_TABLE[-1]:
        assert decide([other for other in PAGE_TABLE if other is not row], facts) != (state, reason)


def test_every_reason_has_a_row():
    assert {row.rule.reason for row in PAGE_TABLE} == {*Reason}


def find_states(*conditions):
    return find_decisions(PageFacts, PAGE_TABLE, *conditions)


@pytest.mark.parametrize(
    ("conditions", "states"),
    [
        ((*UNATTENDED, ONGOING, Deadline.PASSED, Cover.NONE), {State.NEEDED}),
        ((*UNATTENDED, Outage.MEASURED, Deadline.PASSED, Cover.EARLIER_FIX), {State.NEEDED}),
        ((*UNATTENDED, Outage.REPORTED, Deadline.PASSED), {State.NEEDED}),
        ((*UNATTENDED, ~(Request.NONE | Request.REPORT | Request.PREVENTION)), {State.NEEDED}),
        ((~Request.ENDED, ~Problem.RECOVERED), {State.NEEDED, State.NOT_YET, State.ACKNOWLEDGED}),
        ((Problem.SILENCED,), {State.ACKNOWLEDGED, State.ENDED}),
        ((Claim.HELD,), {State.ACKNOWLEDGED, State.ENDED}),
        ((*UNATTENDED, Request.NONE, ~Fix.OUTDATED, ~Deadline.PASSED), {State.NOT_YET}),
        ((*UNATTENDED, Request.NONE, Fix.PENDING | Fix.APPLIED, ~ONGOING), {State.NOT_YET}),
    ],
    ids=[
        "an-overdue-outage-pages-unless-covered",
        "a-fix-covers-no-outage-that-began-after-it",
        "a-page-is-never-withdrawn-for-a-peer",
        "a-request-always-pages",
        "only-an-end-or-a-recovery-resolves",
        "a-silence-never-pages",
        "a-claim-never-pages",
        "nothing-pages-early",
        "a-delay-alone-never-pages",
    ],
)
def test_all_inputs(conditions, states):
    assert find_states(*conditions) == states

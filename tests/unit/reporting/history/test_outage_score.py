"""Which outages the scorecard counts as ended without a page, and which the preset auto would have saved."""

import io
from datetime import timedelta

import pytest
from rich.console import Console

from incident_commander._cli.render.scorecard import print_scores
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.scorecard.gather import ScorecardData
from incident_commander._reporting.scorecard.paging import Paging, classify_paging
from incident_commander._reporting.scorecard.score import Score, ScoredFix, UndeclaredRollback
from incident_commander._reporting.views.outage_score import count_outages
from incident_commander._reporting.views.scorecard import build_scorecard
from incident_commander.api.autonomy import Autonomy
from incident_commander.api.incident import Alert, Phase, TimelineEntry
from tests.unit.cli.stage import PLAN, incident
from tests.unit.core.consensus.council import NOW

ASKED = {"reason": "QuorumReached", "phase": "AwaitingApproval"}
RECOMMENDED = {"reason": "Recommended", "phase": "Closed", "outcome": "Recommended"}
FIXED = {"reason": "Remediated", "phase": "Resolved", "outcome": "Remediated"}
EXPIRED = {"reason": "ApprovalExpired", "phase": "Escalated", "outcome": "Expired"}
ESCALATED = {"reason": "VerificationFailed", "phase": "Escalated", "outcome": "Escalated"}
OVERDUE = {"reason": "FixOverdue", "phase": "Pending"}
UNDO = {"reason": "UndoRequested", "phase": "RollingBack"}


def classify(entries, answer="Apply", *, decision="Ask", harm="Down", first_serial=1, **plan):
    facts = dict.fromkeys(("rule", "reason", "link", "way_back", "intent", "disruption", "author"), "x")
    autonomy = answer and Autonomy(decision=decision, with_safe_fixes=answer, harm=harm, **facts)
    timeline = [TimelineEntry(at=NOW, actor="x", serial=n, **entry) for n, entry in enumerate(entries, first_serial)]
    stored = incident(Phase.CLOSED, of=PLAN.model_copy(update={"autonomy": autonomy, **plan}), timeline=timeline)
    alert = Alert(fingerprint="1", status="resolved", labels={}, starts_at=NOW)
    return classify_paging(stored.model_copy(update={"spec": stored.spec.model_copy(update={"alerts": [alert]})}))


@pytest.mark.parametrize(
    ("entries", "options", "expected"),
    [
        ([FIXED], {}, Paging.NOT_PAGED),
        ([FIXED, UNDO, ESCALATED], {}, Paging.NOT_PAGED),
        ([OVERDUE, FIXED], {}, Paging.PAGED),
        ([FIXED], {"first_serial": 70}, None),
        ([RECOMMENDED], {}, Paging.AVOIDABLE),
        ([ASKED, FIXED], {}, Paging.AVOIDABLE),
        ([ASKED, EXPIRED], {}, Paging.AVOIDABLE),
        ([ASKED, ESCALATED], {}, Paging.PAGED),
        ([ASKED, FIXED], {"answer": "AskThenApply"}, Paging.PAGED),
        ([ASKED, FIXED], {"answer": "Ask"}, Paging.PAGED),
        ([ASKED, FIXED], {"answer": None}, None),
        ([ASKED], {"answer": "Report", "decision": "Report"}, Paging.NO_OUTAGE),
        ([ASKED, OVERDUE], {"answer": "Report", "decision": "Report"}, Paging.PAGED),
        ([ASKED, ASKED, FIXED], {}, None),
        ([RECOMMENDED], {"proposal_only": True}, Paging.PAGED),
        ([OVERDUE, RECOMMENDED], {}, Paging.PAGED),
    ],
)
def test_a_page_is_avoidable_only_if_the_preset_would_have_applied_its_one_plan(entries, options, expected):
    assert classify(entries, **options) is expected


def build_record(name, paging, result=None, **fields):
    score = result and Score(fixes=[ScoredFix(actions=("RollbackRollout",), result=result)])
    times = {"began": NOW, "ended": NOW, "over": NOW + timedelta(minutes=1)}
    defaults = {"namespace": "shop", "alerts": ["Down"], "outcome": "Remediated", "target": name, **times}
    return Record(uid=name, name=name, paging=paging, score=score, **defaults | fields)


def test_the_scorecard_prints_each_count():
    records = [
        build_record("fixed", "NotPaged", "Verified", changed=NOW),
        build_record("undone", "NotPaged", "Undone", changed=NOW, undone=True, over=None),
        build_record("healed", "NotPaged"),
        build_record("unconfirmed", "NotPaged", over=None),
        build_record("approved", "Avoidable", "Verified"),
        build_record("rejected", "Avoidable", "Rejected"),
        build_record("also-rejected", "Avoidable", "Rejected"),
        build_record("regretted", "Avoidable", "Undone"),
        build_record("risky", "Paged", "Rejected"),
        build_record("forecast", "NoOutage"),
    ]
    console = Console(file=io.StringIO(), width=120)
    print_scores(console, build_scorecard(ScorecardData(90, records, [])))
    assert [line.strip() for line in console.file.getvalue().splitlines()[3:7]] == [
        "9 outages",
        "3 ended without a page: 2 fixed by the operator, 1 undone by a user",
        "4 more would have under the preset auto: 2 rejected and 1 undone by a user",
        "1 would still have paged; 1 more unknown",
    ]


def test_the_pages_that_a_declaration_would_have_saved_are_counted_for_each_workload():
    def build(name, result, *workloads, saves_page=True):
        rollback = UndeclaredRollback(workloads=list(workloads), saves_page=saves_page, result=result)
        return build_record(name, "Paged").model_copy(update={"score": Score(undeclared=rollback)})

    stored = build_record("old", "Paged", "Rejected").model_dump_json(by_alias=True, exclude_none=True)
    records = [
        build("a", "Verified", "Deployment/web", "Deployment/api"),
        build("b", "Rejected", "Deployment/web"),
        build("c", "Undone", "Deployment/web"),
        build("d", "FailedVerification", "Deployment/web", saves_page=False),
        Record.model_validate_json(stored),
    ]
    (score,) = build_scorecard(ScorecardData(90, records, [])).namespaces
    rows = [tuple(row.model_dump().values()) for row in score.undeclared]
    assert rows == [("Deployment/web", 4, 3, 1, 1, 1), ("Deployment/api", 1, 1, 0, 0, 0)]


def test_a_record_of_an_earlier_release_is_unknown():
    stored = build_record("old", None, "SameChange").model_dump_json(by_alias=True, exclude={"paging"})
    score = count_outages([Record.model_validate_json(stored)])
    assert (score.total, score.unknown, score.paged, score.without_page) == (1, 1, 0, 0)


@pytest.mark.parametrize(("effect", "count"), [("NotPaged", "avoidable"), ("Paged", "paged"), (None, "unknown")])
def test_linked_incidents_are_one_outage_that_paged_if_any_of_them_did(effect, count):
    score = count_outages([build_record("db", "Avoidable"), build_record("web", effect, root="shop/db")])
    assert (score.total, getattr(score, count)) == (1, 1)


def test_a_silent_effect_of_another_namespaces_outage_is_not_counted():
    assert count_outages([build_record("web", "NotPaged", root="data/db")]) is None

"""A request shows what decides, and the evidence against a fix stands beside every command for it."""

import json
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._adapters.destinations.content import Stage as PageStage
from incident_commander._adapters.destinations.content import build_content
from incident_commander._core.consensus.digest import with_digest
from incident_commander._fixes.guards.blockers import describe_approval
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._reporting.summary import summarise
from incident_commander._reporting.views.brief import build_brief
from incident_commander._reporting.views.detail import build_detail
from incident_commander.api.attention import Attention, AttentionState
from incident_commander.api.autonomy import Autonomy, Concern
from incident_commander.api.causes import Cause
from incident_commander.api.incident import DestinationStatus, Outcome, Phase, TimelineEntry
from incident_commander.api.paging import PageState
from incident_commander.api.plan import ActionName, FieldValue, Operation
from incident_commander.api.reasons import Reason
from tests.unit.cli.stage import PLAN, Stage, applied, incident, words
from tests.unit.core.consensus.council import NOW
from tests.unit.core.tables.test_next_step_table import CHANGE, REVERT
from tests.unit.processes.notifier.story import play, policy
from tests.unit.reporting.views.test_summary_texts import CRASH, escalate, render_page

QUOTE = "Applying schema deltas for v72"
REASON = f'the release may have changed its data: "{QUOTE}"'
NEWER_CALLER = Concern(code="NewerCaller", message="Deployment/shop/cart was released since", warns=True)
EDIT = Concern(code="HarmfulEdit", message="the plan reverts an edit, which may be deliberate")
UNDO = "kubectl incident undo web-crash -n shop"
DAY = timedelta(days=1)


def decide(decision="Ask", of=PLAN, **fields):
    facts = {"harm": "Down", "link": "Fitting", "way_back": "Unknown", "intent": "Ordinary", "disruption": "None"}
    defaults = {"rule": "Row", "reason": REASON, "author": "Operator"}
    autonomy = Autonomy(decision=decision, **facts | defaults | fields)
    reason = None if decision == "Apply" else "; ".join([REASON, *(c.message for c in autonomy.concerns)])
    return with_digest(of.model_copy(update={"autonomy": autonomy, "approval_reason": reason}))


def record(*phases):
    reasons = {Phase.AWAITING_APPROVAL: Reason.APPROVAL_REQUIRED, Phase.ESCALATED: Reason.ESCALATED}
    return [
        TimelineEntry(at=NOW, actor="c", reason=reasons.get(phase, Reason.APPROVED_BY_POLICY), phase=phase, serial=n)
        for n, phase in enumerate(phases, 1)
    ]


def request(plan, state=AttentionState.NEEDED, **status):
    attention = Attention(state=state, reason="Any", serial=1, observed_serial=1)
    defaults = {"mode": "Auto", "hypotheses": [CRASH], "attention": attention, "delivered": {"chat": 0}}
    return incident(of=plan, **defaults | {"timeline": record(Phase.AWAITING_APPROVAL)} | status)


def render(about, event="ApprovalRequired", serial=1):
    return build_content(build_notice(about, serial, event, NOW, {"Dashboard": "https://grafana.example"}))


def show(about, *flags):
    return words(Stage.of(about).run("show", "web-crash", *flags).out)


def list_events(about, *policies, destination="chat"):
    return [event for _, event, _ in play(policies, about, destination, NOW, NOW + DAY)]


def with_facts(hypothesis, **facts):
    return hypothesis.model_copy(update={"facts": hypothesis.facts | facts})


def test_a_request_has_one_reason_the_warnings_the_write_and_the_default():
    migration = Concern(code="PossibleMigration", message=REASON, warns=True)
    waiting = request(
        decide(concerns=[migration, NEWER_CALLER, EDIT]), hypotheses=[with_facts(CRASH, migrationUnknown=QUOTE)]
    )
    page = render(waiting).text()
    assert f"\nWhy: T{REASON[1:]}.\nCaution: Deployment/cart was released since.\nNext: " in page
    assert "the plan expires and nothing is written.\nPlan: " in page
    approval = words(Stage.of(waiting).run("approve", "web-crash", answer="n\n").out)
    for text in (page, show(waiting), approval, str(build_brief(build_detail(waiting)) | {"hypotheses": []})):
        assert (text.count(QUOTE), "cart was released" in text, "may be deliberate" in text) == (1, True, False)


@pytest.mark.parametrize("ending", ["", ", but the policy requires 1 (51 %, spec.limits.minHealthyPercent)"])
def test_the_reason_is_not_repeated_as_a_caution(ending):
    reason = "the fix may leave 0 of 1 pods of Deployment/shop/web ready"
    plan = decide(reason=reason, concerns=[Concern(code="TooFewPods", message=reason + ending, warns=True)])
    assert summarise(request(plan)).caution is None


def test_a_full_request_keeps_what_it_would_write():
    notice = build_notice(request(decide(concerns=[NEWER_CALLER])), 1, "ApprovalRequired", NOW, {"A": "https://a.b"})
    facts = build_content(replace(notice, changes=("data.A 1 → 0", "data.B 1 → 0"))).facts
    assert (facts[0][0], facts[1]) == ("Plan", ("Change", "data.A 1 → 0 (and 1 more)"))


def test_an_expired_plan_is_advised_only_with_its_risk():
    summary = summarise(escalate(plan=decide(concerns=[NEWER_CALLER]), outcome=Outcome.EXPIRED))
    assert ("cart was released" in summary.caution, summary.next.startswith("If you accept that risk")) == (True, True)


def test_the_wide_output_has_the_row_the_facts_and_the_rules():
    text = show(request(decide(concerns=[EDIT])), "-o", "wide")
    assert "by the rule Row" in text
    assert "Harm Down; Link Fitting; Way back Unknown; Intent Ordinary; Disruption None; Author Operator" in text
    assert f"HarmfulEdit: {EDIT.message}" in text


def test_many_long_warnings_are_all_named():
    concerns = [Concern(code="C", message=f"risk{n} is that {'it fails ' * 50}", warns=True) for n in range(12)]
    page = render(request(decide(concerns=concerns))).text()
    assert all(f"risk{n} " in page for n in range(12))


@pytest.mark.parametrize(("mode", "is_shown"), [("Approve", True), ("Observe", True), ("Auto", False)])
def test_show_says_what_the_preset_auto_would_do(mode, is_shown):
    assert ("would apply this fix without a page" in show(request(decide("Apply"), mode=mode))) is is_shown


def test_mode_approve_is_the_reason_for_a_safe_fix():
    assert "requires an approval of every fix" in summarise(request(decide("Apply"), mode="Approve")).reason


def test_a_stored_countdown_is_shown_as_an_ordinary_request():
    approval = incident().status.approval.model_copy(update={"applies_at": NOW + timedelta(minutes=6)})
    plan = decide("AskThenApply", with_safe_fixes="AskThenApply", safe_fixes=True, wait_seconds=300)
    page = render(request(plan, approval=approval))
    assert (page.stage, page.verdict.startswith("Approval needed")) == (PageStage.CALL, True)
    assert "nothing is written" in page.next_step


def test_a_fix_for_mild_harm_is_offered_once_without_a_page():
    offer = request(decide("Report"), AttentionState.NOT_YET, delivered={"chat": 0, "lead": 0})
    routes = policy(
        notify=[{"destination": "chat", "remindEvery": "5m"}], escalation=[{"after": "5m", "destinations": ["lead"]}]
    )
    assert list_events(offer) == list_events(offer, routes) == ["Offered"]
    assert list_events(offer, routes, destination="lead") == []
    message = render(offer, "Offered")
    assert (message.stage, "`kubectl incident approve web-crash" in message.next_step) == (PageStage.CHANGE, True)


def test_an_offer_pages_once_the_page_table_wants_that():
    told = {"chat": DestinationStatus(at=NOW, page=PageState.NOT_PAGED)}
    assert list_events(request(decide("Report"), told=told, delivered={"chat": 1})) == ["ApprovalRequired"]


def test_an_offer_expires_without_a_page():
    timeline = record(Phase.AWAITING_APPROVAL, Phase.CLOSED)
    timeline[1] = timeline[1].model_copy(update={"outcome": Outcome.EXPIRED})
    offer = request(decide("Report"), AttentionState.ENDED, timeline=timeline, outcome=Outcome.EXPIRED)
    expired = offer.model_copy(update={"status": offer.status.model_copy(update={"phase": Phase.CLOSED})})
    assert list_events(expired) == ["Offered"]
    assert render(expired, "Ended", 2).stage is PageStage.OVER


def restart(**fields):
    step = PLAN.steps[0].model_copy(update={"action": ActionName.RESTART_ROLLOUT})
    return decide(of=PLAN.model_copy(update={"steps": [step]}), **fields)


@pytest.mark.parametrize("phases", [[Phase.EXECUTING], [Phase.EXECUTING, Phase.VERIFYING]])
def test_an_automatic_fix_is_announced_with_its_reason_and_undo(phases):
    plan, written = restart(decision="Apply", reason="no pod is ready"), {"execution": applied()} if phases[1:] else {}
    fixing = incident(phases[-1], of=plan, mode="Auto", timeline=record(*phases), delivered={"chat": 0}, **written)
    assert list_events(fixing) == ["Acting"]
    message = render(fixing, "Acting")
    assert message.stage is PageStage.CHANGE
    assert "Why: No approval was needed: no pod is ready." in message.text()
    assert UNDO in message.text()


@pytest.mark.parametrize(
    ("link", "before", "is_kept"),
    [
        ("Timing", [Phase.ESCALATED], True),
        ("Shared", [Phase.ESCALATED], True),
        ("Fitting", [Phase.ESCALATED], False),
        ("Timing", [], False),
    ],
)
@pytest.mark.parametrize("phase", [Phase.EXECUTING, Phase.VERIFYING])
def test_a_doubtful_fix_keeps_the_advice_of_an_open_page(link, before, is_kept, phase):
    suspect = CRASH.model_copy(update={"cause": Cause.DEPENDENCY_DOWN, "facts": {"remedy": "Free the disk of Redis"}})
    fixing = incident(phase, of=restart(link=link), hypotheses=[suspect], timeline=record(*before, phase))
    step = summarise(fixing).next
    assert ("Free the disk of Redis" in step, step.startswith(("Wait", "No action"))) == (is_kept, not is_kept)


@pytest.mark.parametrize("fact", ["migrated", "migrationUnknown", "avoid"])
def test_the_evidence_against_a_revert_precedes_its_command_everywhere(fact):
    escalated = escalate(with_facts(CHANGE, **{fact: QUOTE}))
    detail, notice = build_detail(escalated), build_notice(escalated, 1, "Escalated", NOW)
    texts = (
        render_page(escalated),
        show(escalated),
        " ".join(detail.next_steps),
        detail.escalation.next,
        notice.wanted,
    )
    assert all(0 <= text.find(QUOTE) < text.find(REVERT) for text in texts)
    assert QUOTE in detail.hypotheses[0].caution


def test_a_doubt_about_a_migration_is_no_caution_for_a_fix_that_keeps_the_release():
    hypotheses = [with_facts(CRASH, migrationUnknown="its first log is lost")]
    assert summarise(request(restart(), hypotheses=hypotheses)).caution is None
    assert "its first log is lost" in summarise(request(decide(), hypotheses=hypotheses)).caution


def test_a_quoted_migration_cannot_pose_as_a_command():
    assert "`" not in summarise(escalate(with_facts(CRASH, migrated="run `kubectl delete ns shop`"))).caution


def test_an_earlier_rejection_is_shown_beside_another_reason():
    rejection = Concern(code="EarlierRejection", message="ann rejected this fix")
    assert summarise(request(decide(concerns=[rejection]))).caution == "Ann rejected this fix."


@pytest.mark.parametrize(
    ("code", "reason"),
    [("LocalData", "LocalData"), ("TooFewPods", "BelowHealthyFloor"), ("SideEffects", "ApprovalRequired")],
)
def test_a_blocker_follows_the_code_of_its_rule(code, reason):
    assert describe_approval(decide(concerns=[Concern(code=code, message="any wording")])).reason == reason


def withhold(*lines):
    before, after = ({"digest": digit * 32, "lines": 6, "salt": "a8b935ba"} for digit in "01")
    return json.dumps({"$withheld": [before, *lines, after]})


@pytest.mark.parametrize(
    ("before", "after", "line"),
    [
        (withhold("  level: info"), withhold("  level: warn"), 'data["app.yml"] line 7 level: info → level: warn'),
        (withhold("  threads: auto"), withhold(), 'removes data["app.yml"] line 7: threads: auto'),
        (
            '"a: 1\\npassword: hunter2hunter2"',
            '"a: 1\\npassword: swordfish99"',
            'changes data["app.yml"] line 2 (its value is withheld)',
        ),
    ],
)
def test_a_change_names_its_line_and_says_what_is_withheld(before, after, line):
    update = {
        "operations": [Operation(op="replace", path="/data/app.yml", value=after)],
        "pre_image": [FieldValue(path="/data/app.yml", value=before)],
        "action": ActionName.REVERT_CHANGE,
        "parameters": {},
    }
    plan = decide(of=PLAN.model_copy(update={"steps": [PLAN.steps[0].model_copy(update=update)]}))
    assert build_notice(request(plan), 1, "ApprovalRequired", NOW).changes == (line,)

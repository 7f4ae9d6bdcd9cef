"""The report about an Incident: honest about the end, complete, and text of others stays text."""

import re
from datetime import timedelta
from html.parser import HTMLParser

import pytest

from incident_commander._core.ports import Query, Series
from incident_commander._reporting.reports.document import Document, Items, Plot, Tone
from incident_commander._reporting.reports.markdown import render_markdown
from incident_commander._reporting.reports.page import render_page
from incident_commander._reporting.reports.pdf import render_pdf
from incident_commander._reporting.reports.surroundings import Measured, ReportContext
from incident_commander._reporting.views.incident_report import incident_report
from incident_commander.api.causes import Cause
from incident_commander.api.impact import ByHand, Impact
from incident_commander.api.incident import (
    AlertStatus,
    ApprovalState,
    CheckResult,
    Claim,
    Incident,
    Outcome,
    Phase,
    StepOutcome,
    TimelineEntry,
    UndoRequest,
    Verification,
)
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hypothesis
from tests.unit.cli.stage import PLAN, applied, incident
from tests.unit.core.consensus.council import NOW, plan

MARKUP = (
    "<img src=x onerror=alert(1)><script>alert(2)</script> ![a](http://evil.example) `</code>```` \x1b[31m \u202egnp"
)
START, END = NOW - timedelta(minutes=30), NOW + timedelta(minutes=10)


def told(of: Incident, *measured: Measured) -> Document:
    return incident_report(of, ReportContext(START, END, measured, gaps=["changes: no cluster was asked"]), END)


def ended(outcome: Outcome, phase: Phase = Phase.CLOSED, **status: object) -> Incident:
    return incident(phase, outcome=outcome, finished_at=NOW + timedelta(minutes=5), **status)


def everywhere(of: Incident, text: str) -> Incident:
    """The Incident with a text of others wherever there can be one."""
    status, alert = of.status, of.spec.alerts[0]
    first = status.hypotheses[0]
    facts = [one.model_copy(update={"value": text, "ref": text, "path": text}) for one in first.evidence]
    hypothesis = first.model_copy(update={"summary": text, "evidence": facts})
    votes = [vote.model_copy(update={"message": text}) for vote in status.consensus.votes]
    entry = TimelineEntry(at=NOW, actor=text, reason="CauseFound", message=text)
    new = {
        "hypotheses": [hypothesis],
        "message": text,
        "gaps": [text],
        "timeline": [entry],
        "consensus": status.consensus.model_copy(update={"votes": votes}),
    }
    named = alert.model_copy(update={"labels": {"alertname": text}})
    spec = of.spec.model_copy(update={"alerts": [named]})
    return of.model_copy(update={"status": status.model_copy(update=new), "spec": spec})


class _Tags(HTMLParser):
    def __init__(self) -> None:
        super().__init__()
        self.seen: set[str] = set()
        self.attributes: set[str] = set()

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.seen.add(tag)
        self.attributes |= {name for name, _ in attrs}


def test_text_of_others_is_markup_nowhere() -> None:
    series = Series({"pod": MARKUP}, [(NOW.timestamp() + n, float(n)) for n in range(5)])
    hostile = everywhere(ended(Outcome.ESCALATED, Phase.ESCALATED, execution=applied()), MARKUP)
    document = told(hostile, Measured(Query("x", MARKUP), [series, Series({"pod": "b"}, series.points)]))
    shown, tags = render_page(document), _Tags()
    tags.feed(shown)
    assert not tags.seen & {"script", "img", "a", "iframe", "link"}
    assert not {name for name in tags.attributes if name.startswith("on") or name in ("href", "src")}
    outside = re.sub(r"^(`{3,})\w*\n.*?^\1$", "", render_markdown(document), flags=re.DOTALL | re.MULTILINE)
    written = re.sub(r"(?<!`)(`+)(?!`).*?(?<!`)\1(?!`)", "", outside)
    assert "<img" not in written
    assert "![a](" not in written
    for text in (shown, written):
        assert not re.search(r"[\x00-\x09\x0b-\x1f\x7f-\x9f\u202a-\u202e]", text)
    assert render_pdf(document).startswith(b"%PDF")


@pytest.mark.parametrize("outcome", list(Outcome))
def test_each_end_has_a_verdict_and_only_a_good_one_is_green(outcome: Outcome) -> None:
    document = told(ended(outcome))
    good = outcome in (Outcome.REMEDIATED, Outcome.PREVENTED, Outcome.SELF_HEALED, Outcome.NO_HARM)
    assert (document.tone is Tone.GOOD) == good
    assert document.verdict in render_page(document)


def test_what_is_supposed_to_be_the_cause_is_told_once() -> None:
    unknown = Hypothesis(cause=Cause.UNKNOWN, confidence=45, summary="Deployment/shop/web: the evidence names no cause")
    message = f"Look first. The cause is not known well enough to act: {unknown.summary}"
    entry = TimelineEntry(at=NOW, actor="coordinator", reason="CauseUnknown", phase=Phase.ESCALATED)
    status = {"hypotheses": [unknown], "message": message, "plan": None, "timeline": [entry]}
    text = render_markdown(told(ended(Outcome.ESCALATED, Phase.ESCALATED, **status)))
    assert text.count("the evidence names no cause") == 1
    assert "it has found no cause to fix" in text


def test_a_plan_that_waits_for_a_person_says_until_when_and_how_to_decide() -> None:
    waits = told(incident(approval=ApprovalState(required=True, expires_at=NOW + timedelta(minutes=15))))
    assert waits.verdict == "Ongoing: a plan awaits approval"
    said = dict(waits.summary)["Next step"]
    assert f"{NOW + timedelta(minutes=15):%H:%M} UTC" in said
    assert "kubectl incident approve web-crash -n shop" in said
    assert "kubectl incident approve web-crash -n shop" in render_markdown(waits)


def test_only_who_claimed_an_incident_took_it_over() -> None:
    nobody = ended(Outcome.ESCALATED, Phase.ESCALATED)
    approved = ended(Outcome.ESCALATED, Phase.ESCALATED, approval=ApprovalState(decided_by="ann"))
    claim = approved.spec.model_copy(update={"claim": Claim(by="bob", at=NOW)})

    def people(of: Incident) -> list[str]:
        return [f"{one.value} {one.meaning} {one.basis}".strip() for one in told(of).figures[1:]]

    assert people(nobody) == ["0 responders claimed it"]
    assert people(approved) == ["1 person decided ann"]
    assert people(approved.model_copy(update={"spec": claim})) == ["1 person claimed it bob", "1 person decided ann"]
    assert told(approved).verdict == "Escalated for manual action"


def test_what_could_not_be_read_once_is_nobodys_task() -> None:
    once, always = "log of a/b: node n1 does not hand out its logs: EOF", "logs: Forbidden: user x may not get this"
    shown = render_markdown(told(ended(Outcome.ESCALATED, Phase.ESCALATED, gaps=[once, always])))
    assert shown.count(once) == 1
    assert f"- [ ] Give the operator access to this data, or the next diagnosis will also lack it: `{always}`" in shown


def test_after_a_rollback_the_task_names_the_cause_and_the_object() -> None:
    shown = render_markdown(told(ended(Outcome.REMEDIATED, Phase.RESOLVED, execution=applied())))
    assert "- [ ] Fix the cause before Deployment/web is released again: the newest revision exits" in shown


def test_a_recommendation_is_held_against_nobody_and_has_its_command() -> None:
    back = PLAN.steps[0].model_copy(update={"parameters": {"toRevision": "3"}})
    only = told(ended(Outcome.RECOMMENDED, plan=plan(steps=[back]), approval=None))
    assert [figure.meaning for figure in only.figures] == ["until a fix was recommended"]
    assert "To apply it: `kubectl rollout undo deployment/web -n shop --to-revision=3`" in render_markdown(only)


def test_what_was_undone_is_not_told_as_done() -> None:
    undone = ended(Outcome.ROLLED_BACK, Phase.ESCALATED, execution=applied(StepOutcome.UNDONE))
    assert "Applied, then undone" in dict(told(undone).summary)
    assert "Applied" not in dict(told(undone).summary)


@pytest.mark.parametrize(
    ("found", "said", "to_do"),
    [
        (CheckResult.PASS, "Fixed and verified; ann later undid the fix", "the verified fix"),
        (
            CheckResult.FAIL,
            "The fix failed verification and ann undid it; manual action is required",
            "did not resolve",
        ),
        (None, "The fix was undone by ann before verification finished", "the applied fix"),
    ],
)
def test_what_a_person_took_back_is_told_with_their_reason_and_with_what_was_measured(
    found: CheckResult | None, said: str, to_do: str
) -> None:
    did = applied(StepOutcome.UNDONE)
    measured = Verification(attempt_id=did.attempts[0].id, result=found)
    undone = ended(Outcome.ROLLED_BACK, execution=did, verification=measured)
    undo = UndoRequest(plan_digest=PLAN.digest, requester="ann", reason="we want the new release")
    undone = undone.model_copy(update={"spec": undone.spec.model_copy(update={"undo": undo})})
    report = told(undone)
    assert report.verdict == said
    assert dict(report.summary)["Undone"] == "By ann: we want the new release"
    assert to_do in render_markdown(report)
    assert ("did not resolve" in render_markdown(report)) is (found is CheckResult.FAIL)


def test_an_alert_that_still_fires_has_no_end() -> None:
    still = told(ended(Outcome.ESCALATED, Phase.ESCALATED))
    assert "the alert was still firing" in [figure.basis for figure in still.figures]
    healed = ended(Outcome.ESCALATED, Phase.ESCALATED)
    over = healed.spec.alerts[0].model_copy(
        update={"status": AlertStatus.RESOLVED, "ends_at": NOW + timedelta(seconds=200)}
    )
    spec = healed.spec.model_copy(update={"alerts": [over]})
    assert told(healed.model_copy(update={"spec": spec})).figures[0].value == "4 min 20 s"


def test_a_rollback_asks_to_mend_what_would_come_back() -> None:
    found = told(ended(Outcome.REMEDIATED, Phase.RESOLVED, execution=applied()))
    (tasks,) = (s.blocks[0] for s in found.sections if s.title == "Action items")
    assert isinstance(tasks, Items)
    assert any("source manifests" in line.text and "2 → 1" in line.quote for line in tasks.lines)


def test_a_plot_shows_what_moved_with_the_moments_that_matter() -> None:
    moves = Series({"pod": "a"}, [(START.timestamp() + 60 * n, float(n > 30)) for n in range(40)])
    still = Series({"pod": "b"}, [(at, 1.0) for at, _ in moves.points])
    fix = TimelineEntry(at=NOW + timedelta(seconds=9), actor="executor", reason=Reason.APPLIED.value)
    of = ended(Outcome.REMEDIATED, Phase.RESOLVED, execution=applied(), timeline=[fix])
    (section,) = (s for s in told(of, Measured(Query("a", "a"), [moves, still])).sections if "Symptoms" in s.title)
    (plot,) = section.blocks
    assert isinstance(plot, Plot)
    assert [series for _, series in plot.series] == [moves]
    assert [marker.name for marker in plot.markers] == ["alert", "fix", "end"]


def test_what_could_not_be_seen_is_said() -> None:
    assert "no cluster was asked" in render_markdown(told(ended(Outcome.REMEDIATED)))


def test_what_was_avoided_stands_beside_the_cost_with_its_formula() -> None:
    fixed = ended(Outcome.REMEDIATED, Phase.RESOLVED, execution=applied())
    impact = Impact(since=START, until=END, by_hand=ByHand(minutes="60", basis="our pager, 2025"))
    of = fixed.model_copy(update={"status": fixed.status.model_copy(update={"impact": impact})})
    shown = render_markdown(incident_report(of, ReportContext(START, END), END))
    assert "54 min" in shown
    assert "1 h typical manual recovery time, minus 6 min for this Incident" in shown
    assert "our pager, 2025" in shown
    assert "Avoided" not in render_markdown(incident_report(fixed, ReportContext(START, END), END)), "nothing is known"


def test_the_timeline_keeps_parentheses_in_alert_names() -> None:
    report = render_markdown(told(everywhere(ended(Outcome.REMEDIATED), "High latency (eu)")))
    (row,) = (line for line in report.splitlines() if "| Alert firing |" in line)
    assert "High latency (eu)" in row

"""What a message says to somebody who was asleep: what is wrong, what is wanted, and why."""

from datetime import timedelta

import pytest

from incident_commander._core.ports import Notice
from incident_commander._processes.notifier.links import expand_links, find_unknown_placeholders
from incident_commander._processes.notifier.messages import build_digest, build_notice
from incident_commander.api.incident import Claim, Incident, Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Citation, CitationKind, Severity
from tests.unit.processes.coordinator.board import NOW, Board
from tests.unit.processes.notifier.story import ASKED, ESCALATED, HEALED, NOON, incident


def asked() -> Board:
    """A plan has just begun to wait for a person."""
    board = Board(mode=Mode.APPROVE)
    board.voting()
    board.step(vote_envelopes=board.ballots(6), now=NOW + timedelta(seconds=1))
    return board


def told(about: Incident, event: str, place: int = -1, minutes: float = 0) -> Notice:
    """What is said of that entry of the timeline, so many minutes after it."""
    entry = about.status.timeline[place]
    return build_notice(about, entry.serial or 0, event, entry.at + timedelta(minutes=minutes))


def test_a_plan_that_waits_says_the_cause_what_to_decide_until_when_and_who_agreed() -> None:
    board = asked()
    notice = told(board.incident, "ApprovalRequired")
    assert (notice.message, notice.plan) == ("it hangs (suspected)", "RestartRollout of web")
    command = "`kubectl incident approve inc -n shop`"
    default = "Without a response, the plan expires and nothing is written."
    assert notice.summary.next == f"Approve or reject by {board.status.deadline:%H:%M} UTC: {command}. {default}"
    assert notice.act_by == board.status.deadline
    assert notice.votes == "6 of 6 approve, 4 needed"
    assert notice.decisions == ("Approve", "Reject", "Claim", "Snooze")
    later = told(board.incident, "Reminder", minutes=10)
    assert later.wanted.startswith("The policy requires an approval of every fix. No response for 10m. Approve or")


def test_a_message_that_comes_late_says_what_was_true_then_and_offers_nothing() -> None:
    board = asked()
    place = len(board.status.timeline) - 1
    board.step(now=NOW + timedelta(days=1))
    question, end = told(board.incident, "ApprovalRequired", place), told(board.incident, "Escalated")
    assert (question.phase, question.outcome, question.decisions) == ("AwaitingApproval", "", ())
    assert (end.outcome, end.message.lower()) == (
        "Expired",
        f"Cause: it hangs (suspected). {board.status.message}".lower(),
    )
    assert end.decisions == ("Claim", "Snooze")
    assert end.wanted.endswith("`kubectl incident trigger deployment/web -n shop` requests a new plan.")


def test_what_is_left_to_people_has_its_command() -> None:
    board = asked()
    board.step(now=NOW + timedelta(days=1))
    assert "Apply the plan manually: `kubectl rollout restart deployment/web -n shop`" in (
        told(board.incident, "Escalated").wanted
    )
    observed = Board(mode=Mode.OBSERVE)
    observed.voting()
    observed.step(vote_envelopes=observed.ballots(6), now=NOW + timedelta(seconds=10))
    assert "Apply the plan manually: `kubectl rollout restart deployment/web -n shop`" in (
        told(observed.incident, "Recommended").wanted
    )


def test_who_decides_reads_how_much_still_works_and_the_root_of_an_error() -> None:
    error = f"Failed to pull image: {'rpc error: ' * 40}not found"
    cited = Citation(kind=CitationKind.EVENT, ref="Pod/shop/web-1", path="Failed", value=error)
    facts = {"readyReplicas": "1", "desiredReplicas": "3"}
    about = asked().incident
    likeliest = about.status.hypotheses[0].model_copy(update={"facts": facts, "evidence": [cited]})
    status = about.status.model_copy(update={"hypotheses": [likeliest]})
    notice = told(about.model_copy(update={"status": status}), "ApprovalRequired")
    assert notice.impact == "1 of 3 pods were ready"
    assert notice.summary.cause.endswith('rpc error: not found".')
    assert (len(notice.summary.cause) < 360, notice.evidence) == (True, ())


def test_it_says_who_uses_a_full_volume_and_leaves_out_what_says_nothing() -> None:
    number = Citation(kind=CitationKind.OBJECT, ref="ReplicaSet/shop/web", path="status.readyReplicas", value="5")
    about = asked().incident
    found = about.status.hypotheses[0].model_copy(update={"facts": {"usedBy": "Pod db-0"}, "evidence": [number]})
    full = about.model_copy(update={"status": about.status.model_copy(update={"hypotheses": [found]})})
    assert told(full, "ApprovalRequired").evidence == ("Used by Pod db-0",)


def test_who_took_an_incident_over_is_named_and_can_hand_it_back() -> None:
    claimed = incident((NOON, ESCALATED), claim=Claim(by="ann", at=NOON))
    claimed = claimed.model_copy(update={"status": claimed.status.model_copy(update={"phase": Phase.ESCALATED})})
    notice = told(claimed, "Reminder", minutes=60)
    assert "claimed by ann, so automatic remediation is paused" in notice.summary.done
    assert "No response" not in notice.wanted
    assert notice.decisions == ("Release",)


def test_a_plan_that_was_put_aside_offers_to_hand_the_incident_back() -> None:
    board = asked()
    board.spec = board.spec.model_copy(update={"claim": Claim(by="ann", at=NOON)})
    board.step()
    notice = told(board.incident, "Claimed")
    assert (notice.phase, notice.decisions) == ("Planning", ("Release",))


def test_an_end_says_what_became_of_it() -> None:
    healed = incident((NOON, ASKED), (NOON, HEALED))
    status = healed.status.model_copy(update={"phase": Phase.CLOSED, "outcome": Outcome.SELF_HEALED})
    notice = told(healed.model_copy(update={"status": status}), "Ended")
    assert (notice.outcome, notice.message) == (Outcome.SELF_HEALED, "Recovered without a fix; nothing was changed.")
    assert notice.wanted == "No action is needed."


def test_many_incidents_are_one_message_with_the_worst_first() -> None:
    calm, bad = incident((NOON, ESCALATED)), asked().incident
    bad = bad.model_copy(update={"spec": bad.spec.model_copy(update={"severity": Severity.CRITICAL})})
    many = [(calm, 1, "Escalated")] * 9 + [(bad, bad.status.timeline[-1].serial or 0, "ApprovalRequired")]
    notice = build_digest(many, NOON)
    assert (notice.target, notice.severity) == ("10 Incidents", "Critical")
    assert notice.message == "9 Escalated, 1 ApprovalRequired"
    assert notice.evidence[0].startswith("Critical shop/inc: ApprovalRequired")
    assert notice.evidence[-1] == "and 2 more"
    assert build_digest(many[::-1], NOON).uid == notice.uid, "the same ones are the same message"


@pytest.mark.parametrize(
    ("address", "leads_to"),
    [
        ("https://wiki.example/{alert}", "https://wiki.example/Down"),
        ("https://g.example/d/1?var-ns={namespace}&w={target}", "https://g.example/d/1?var-ns=shop&w=a%2Fb%20c"),
        ("https://g.example/{runbook}", None),
    ],
)
def test_a_link_is_filled_in_and_text_of_others_stays_text_in_it(address: str, leads_to: str | None) -> None:
    about = incident((NOON, ESCALATED))
    status = about.status.model_copy(update={"target": "Deployment/a/b c", "alert": "Down"})
    found = expand_links(about.model_copy(update={"status": status}), {"There": address})
    assert found == ((("There", leads_to),) if leads_to else ())
    assert find_unknown_placeholders("https://x.example/{pod}/{alert}") == ["pod"]


def test_evidence_that_is_entirely_redacted_is_omitted() -> None:
    stored = asked().incident.to_json()
    values = ("[REDACTED:value]", "login with [REDACTED:password] failed")
    citations = [Citation(kind=CitationKind.LOG, ref="Pod/shop/web-1", value=value) for value in values]
    stored["status"]["hypotheses"][0]["evidence"] = [citation.to_json() for citation in citations]
    notice = told(Incident.model_validate(stored), "ApprovalRequired")
    assert (values[1] in notice.summary.cause, values[0] in notice.summary.cause, notice.evidence) == (True, False, ())


@pytest.mark.parametrize(
    ("reason", "message", "expected"),
    [
        (
            Reason.ESCALATION_PLANNED,
            "Restart it. Not proposed: a: NotOptedIn (x)",
            "Cause: it hangs (suspected). Restart it.",
        ),
        (Reason.ESCALATION_PLANNED, "web-1 needs a restart", "Cause: it hangs (suspected). web-1 needs a restart"),
        (Reason.ESCALATION_PLANNED, "it hangs; restart it", "it hangs; restart it"),
        (Reason.NO_PLAN, "a: NotOptedIn (x)", "Cause: it hangs (suspected). No Runbook could be applied."),
    ],
)
def test_an_escalation_gives_the_cause_first_and_no_details(reason: Reason, message: str, expected: str) -> None:
    board = asked()
    board.step(now=NOW + timedelta(days=1))
    stored = board.incident.to_json()
    stored["status"]["message"] = message
    stored["status"]["timeline"][-1]["reason"] = reason
    for event in ("Escalated", "Reminder"):
        notice = told(Incident.model_validate(stored), event)
        assert (notice.message, notice.votes) == (expected, "")


def test_a_deadline_on_another_day_includes_its_date() -> None:
    waiting = asked().incident
    deadline = NOW + timedelta(days=1)
    approval = waiting.status.approval.model_copy(update={"expires_at": deadline})
    status = waiting.status.model_copy(update={"deadline": deadline, "approval": approval})
    notice = told(waiting.model_copy(update={"status": status}), "ApprovalRequired")
    assert f"by {deadline:%Y-%m-%d %H:%M} UTC" in notice.wanted


def test_an_agent_quarantined_during_the_round_is_reported_as_quarantined() -> None:
    waiting = asked().incident
    consensus, timeline = waiting.status.consensus, waiting.status.timeline
    entry = timeline[0].model_copy(update={"reason": Reason.AGENT_QUARANTINED, "message": "prediction: false evidence"})
    consensus = consensus.model_copy(update={"votes": [vote for vote in consensus.votes if vote.agent != "prediction"]})
    status = waiting.status.model_copy(update={"consensus": consensus, "timeline": [entry, *timeline]})
    notice = told(waiting.model_copy(update={"status": status}), "ApprovalRequired")
    assert notice.votes == "5 of 6 approve, 4 needed; prediction is quarantined"

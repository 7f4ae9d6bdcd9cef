"""The facts of the page table, and the decision that is stored."""

from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import AsyncMock
from urllib.parse import quote

import pytest

from incident_commander._core.tables.page.facts import Cover, Fix, Outage, OutageReading
from incident_commander._facts.metrics.service.history import ServiceHistory, WorkloadHistory
from incident_commander._fixes.verification.new_outage import find_relapse
from incident_commander._processes.coordinator.attention import watch
from incident_commander._processes.coordinator.attention.deadline import find_deadline
from incident_commander._processes.coordinator.attention.decision import add_attention
from incident_commander._processes.coordinator.attention.impact import assess_outage, measure_impact
from incident_commander._processes.coordinator.attention.wording import describe_page
from incident_commander._processes.coordinator.phases.hold import defer_vote
from incident_commander._processes.coordinator.relations.failure import summarise_failure
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import CoordinatorSettings, View
from incident_commander._processes.notifier.pages import desired_page
from incident_commander.api.attention import AttentionReason, AttentionState
from incident_commander.api.effect import WorkloadState
from incident_commander.api.incident import (
    Alert,
    AlertStatus,
    Claim,
    Execution,
    GuardResult,
    IncidentStatus,
    Phase,
    Snooze,
)
from incident_commander.api.paging import PageState, Problem
from incident_commander.api.reasons import Reason
from incident_commander.api.role import Role
from incident_commander.api.statement import Hold, Proposal
from tests.unit.processes.coordinator.board import NOW, TARGET, Board, a_plan, later
from tests.unit.processes.notifier import story

MEASURED = OutageReading(Outage.MEASURED)
WORKING_PHASES = [phase for phase in Phase if phase.awaits_fix]


def enter(board, phase, seconds=0, outage=None):
    step = Draft(board.incident, later(seconds)).set(phase=phase).record(Reason.HELD_UP, "waiting").build()
    board.status = add_attention(board.view(now=later(seconds), outage=outage), step).status
    return board.status.attention


def poll(board, seconds, outage=None):
    transition = add_attention(board.view(now=later(seconds), outage=outage), Transition(board.status))
    board.status = transition.status
    return transition


def count_pages(board):
    return sum(entry.reason == Reason.FIX_OVERDUE for entry in board.status.timeline)


@pytest.mark.parametrize("before", Phase)
@pytest.mark.parametrize("phase", WORKING_PHASES)
def test_an_incident_without_a_fix_always_has_a_deadline_and_pages_at_it(before, phase):
    board = Board()
    enter(board, before, 10)
    due = (enter(board, phase, 20).due_at - NOW).total_seconds()
    assert due <= 260
    assert poll(board, 30).requeue_seconds == due - 30
    assert (poll(board, due - 1).lacks, poll(board, due).lacks) == (None, Read.OUTAGE)
    assert poll(board, due, MEASURED).status.attention.state is AttentionState.NEEDED
    assert (board.status.phase, desired_page(board.incident).state) == (phase, PageState.TRIGGERED)


@pytest.mark.parametrize("phase", WORKING_PHASES)
def test_a_change_of_phase_neither_moves_the_deadline_nor_pages_again(phase):
    board = Board()
    assert enter(board, phase, 200).due_at == later(240)
    paged = enter(board, phase, 240, MEASURED)
    attention = enter(board, Phase.PLANNING, 300, MEASURED)
    assert (attention.state, attention.serial, count_pages(board)) == (AttentionState.NEEDED, paged.serial, 1)


@pytest.mark.parametrize(("phase", "due"), [("AwaitingApproval", 840), ("AwaitingMerge", 840), ("Verifying", 720)])
def test_an_approval_a_merge_or_a_failed_fix_starts_a_new_deadline(phase, due):
    board = Board()
    assert enter(board, Phase(phase), 10).due_at is None
    assert enter(board, Phase.EXECUTING, 600).due_at == later(due)


def test_a_claim_stops_the_deadline_and_a_snooze_moves_it():
    board = Board()
    board.spec = board.spec.model_copy(update={"snooze": Snooze(by="ana", until=later(900))})
    assert enter(board, Phase.PLANNING).due_at == later(900)
    board.spec = board.spec.model_copy(update={"claim": Claim(by="ana", at=NOW)})
    assert (enter(board, Phase.PLANNING, 1000, MEASURED).due_at, count_pages(board)) == (None, 0)


def test_a_silenced_incident_is_polled_so_that_it_pages_when_the_silence_ends():
    board = Board()
    enter(board, Phase.PLANNING)
    board.status = board.status.model_copy(update={"problem": Problem(silenced_since=NOW)})
    assert (poll(board, 300, MEASURED).requeue_seconds, count_pages(board)) == (30, 0)


def test_escalation_steps_follow_an_undo_that_has_timed_out():
    stored = story.incident((story.NOON, (Phase.ROLLING_BACK, None, Reason.UNDO_FAILED)))
    view = View(story.NOON, stored.model_copy(update={"status": IncidentStatus()}), CoordinatorSettings())
    incident = stored.model_copy(update={"status": add_attention(view, Transition(stored.status)).status})
    policy = story.policy(notify=[{"destination": "chat"}], escalation=[{"after": "5m", "destinations": ["lead"]}])
    sent = story.play([policy], incident, "lead", story.NOON, story.NOON.replace(hour=13))
    assert sent == [(story.NOON.replace(minute=5), "Escalated", 1)]


@pytest.mark.parametrize("phase", [phase for phase in Phase if phase.terminal])
def test_a_finished_incident_without_a_timeline_neither_pages_nor_is_written(phase):
    board = Board()
    stored = board.status = board.status.model_copy(update={"phase": phase})
    assert poll(board, 3600, MEASURED) == Transition(stored)


def test_the_notifier_follows_the_stored_decision():
    board = Board()
    declined = enter(board, Phase.ESCALATED).model_copy(update={"reason": AttentionReason.DECLINED})
    board.status = board.status.model_copy(update={"attention": declined})
    assert desired_page(board.incident).state is PageState.ACKNOWLEDGED
    step = Draft(board.incident, NOW).set(phase=Phase.RESOLVED).record(Reason.REMEDIATED, "").build()
    board.status = add_attention(board.view(now=NOW), step).status
    assert desired_page(board.incident).state is PageState.RESOLVED


@pytest.mark.parametrize(
    ("root", "cover"),
    [
        ({}, Cover.NONE),
        ({"is_overdue": True}, Cover.PAGE),
        ({"is_overdue": True, "audience": frozenset()}, Cover.NONE),
        ({"fixed_at": later(500)}, Cover.FIX),
        ({"fixed_at": later(200)}, Cover.EARLIER_FIX),
        ({"fixed_at": NOW}, Cover.NONE),
    ],
)
def test_a_root_covers_its_effect_only_with_a_recent_fix_or_a_page_to_the_same_audience(root, cover):
    effect = summarise_failure(Board().incident, lambda _: frozenset({"shop"}))
    assert watch.assess_cover(effect, [replace(effect, **root)], later(300), later(600)) is cover


def measure_pods(serving, updated_serving):
    pods = WorkloadState(
        workload=TARGET, desired=3, serving=serving, updated_serving=updated_serving, failure="Restarting"
    )
    return ServiceHistory(NOW, WorkloadHistory(pods))


@pytest.mark.parametrize(
    ("updated_serving", "expression", "outage"),
    [
        (0, "", Outage.ABSENT),
        (0, "kube_pod_container_status_waiting_reason > 0", Outage.ABSENT),
        (0, "rate(checkout_failures_total[5m]) / rate(checkout_total[5m]) > 0.1", Outage.ALERTED),
        (0, "idle_sessions > 5", Outage.ABSENT),
        (3, "kube_pod_container_status_waiting_reason > 0", Outage.ALERTED),
    ],
)
def test_a_release_that_gets_no_traffic_explains_no_alert_about_requests(updated_serving, expression, outage):
    board, link = Board(), f"http://prometheus/graph?g0.expr={quote(expression)}"
    alerts = [alert.model_copy(update={"generator_url": link}) for alert in board.spec.alerts]
    board.spec = board.spec.model_copy(update={"alerts": alerts})
    assert assess_outage(board.incident, measure_impact(measure_pods(3, updated_serving), NOW)) is outage


def test_a_release_that_gets_no_traffic_explains_no_earlier_alert():
    history = measure_pods(3, 0)
    history = replace(history, target=replace(history.target, released_at=later(60)))
    assert assess_outage(Board().incident, measure_impact(history, NOW)) is Outage.ALERTED


@pytest.mark.parametrize(("serving", "pages"), [([3, 0, 0] * 3, 1), ([3, 0, 0] + [3] * 6, 0)])
async def test_an_intermittent_outage_adds_up_to_a_page(monkeypatch, serving, pages):
    board, now, counts = Board(), NOW, iter(serving)

    async def read(*_, **__):
        return measure_pods(next(counts), 0)

    monkeypatch.setattr(watch, "try_read_service", read)
    clock, cluster = SimpleNamespace(now=lambda: now), SimpleNamespace(get=AsyncMock(return_value={}))
    outages = watch.OutageWatch(
        SimpleNamespace(clock=clock, cluster=cluster, metrics=None, audience=lambda _: frozenset())
    )
    enter(board, Phase.PLANNING)
    for seconds in range(240, 240 + 30 * len(serving), 30):
        now = later(seconds)
        poll(board, seconds, await outages.read(board.view(now=now), board.incident))
    assert count_pages(board) == pages


@pytest.mark.parametrize(
    ("onset", "lingers_until", "due"), [(60, 30, 440), (60, 140, 360), (60, 250, 300), (-9, 250, None)]
)
def test_a_lingering_alert_counts_towards_the_page_for_a_second_fault(onset, lingers_until, due):
    board = Board()
    alerts = [
        Alert(fingerprint="a", status=AlertStatus.RESOLVED, starts_at=later(-100), ends_at=later(lingers_until)),
        Alert(fingerprint="b", status=AlertStatus.FIRING, starts_at=later(200)),
    ]
    board.spec = board.spec.model_copy(update={"alerts": alerts})
    pod = {"metadata": {"creationTimestamp": later(onset).isoformat()}, "status": {"phase": "Pending"}}
    assert find_deadline(board.incident, Fix.APPLIED, find_relapse([pod], NOW, later(250))) == (due and later(due))


@pytest.mark.parametrize("is_certified", [False, True])
@pytest.mark.parametrize(
    ("guard", "seconds", "is_quoted"), [("cooldown", 199, True), ("cooldown", 200, False), ("concurrency", 240, True)]
)
def test_a_page_quotes_a_hold_only_while_it_applies(is_certified, guard, seconds, is_quoted):
    board, denial = Board(), {"guard": guard, "reason": "Blocked", "message": "not before noon"}
    hold = Hold(**denial, until=later(200))
    if is_certified:
        execution = Execution(guards=[GuardResult(**denial, allowed=False)], waiting_until=hold.until)
        board.status = board.status.model_copy(update={"phase": Phase.EXECUTING, "execution": execution})
    else:
        board.status = defer_vote(board.view(), Draft(board.incident, NOW), a_plan(), hold).status
    proposal = board.statement(Role.RESOLUTION, Proposal(plans=[], serial=1, hold=hold))
    board.status = board.status.model_copy(update={"planning_serial": 1})
    detail = describe_page(AttentionReason.FIX_OVERDUE, board.view(proposal, now=later(seconds)), board.incident)
    assert (hold.message in detail.wait) == is_quoted

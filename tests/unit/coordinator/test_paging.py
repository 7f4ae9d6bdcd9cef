"""The page deadline, shared approvals and the revert command."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from incident_commander.adapters.destinations.content import build_content
from incident_commander.api._effect import WorkloadState
from incident_commander.api.incident import Claim, Execution, GuardResult, Phase, Snooze
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hold
from incident_commander.coordinator._paging import watchdog
from incident_commander.coordinator._paging.deadline import describe_wait, get_page_deadline, is_covered, needs_page
from incident_commander.coordinator._paging.outage import Outage, assess_outage
from incident_commander.coordinator._relations.failure import summarise_failure
from incident_commander.coordinator._relations.hold import decide_hold
from incident_commander.coordinator._relations.intent import find_intent
from incident_commander.coordinator._relations.links import Surroundings, find_links
from incident_commander.coordinator.decide import decide
from incident_commander.coordinator.phases.hold import defer_vote
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.evidence._service.history import ServiceHistory, WorkloadHistory
from incident_commander.notifier.messages import build_notice
from tests.unit.coordinator.board import NOW, TARGET, Board, a_plan, a_step, later
from tests.unit.notifier import story


def enter(board, phase, seconds=0, reason=Reason.HELD_UP):
    board.status = Draft(board.incident, later(seconds)).set(phase=phase).record(reason, "waiting").build().status
    return get_page_deadline(board.incident)


@pytest.mark.parametrize("phase", ["Pending", "Diagnosing", "Planning", "Voting", "Executing", "RollingBack"])
def test_a_change_of_phase_neither_moves_the_deadline_nor_pages_again(phase):
    board = Board()
    assert enter(board, Phase(phase), 200) == later(240)
    enter(board, Phase(phase), 240, Reason.FIX_OVERDUE)
    assert enter(board, Phase.PLANNING, 300) is None


@pytest.mark.parametrize(("phase", "due"), [("AwaitingApproval", 840), ("AwaitingMerge", 840), ("Verifying", 720)])
def test_an_approval_a_merge_or_a_failed_fix_starts_a_new_deadline(phase, due):
    board = Board()
    assert enter(board, Phase(phase), 10) is None
    assert enter(board, Phase.EXECUTING, 600) == later(due)


def test_a_claim_stops_the_deadline_and_a_snooze_moves_it():
    board = Board()
    board.spec = board.spec.model_copy(update={"snooze": Snooze(by="ana", until=later(900))})
    assert enter(board, Phase.PLANNING) == later(900)
    board.spec = board.spec.model_copy(update={"claim": Claim(by="ana", at=NOW)})
    assert enter(board, Phase.PLANNING) is None


def test_a_root_covers_its_effect_only_with_a_recent_fix_or_a_page_to_the_same_audience():
    effect = summarise_failure(Board().incident, lambda _: frozenset({"shop"}))
    roots = [
        {},
        {"is_overdue": True},
        {"is_overdue": True, "audience": frozenset()},
        {"fixed_at": later(500)},
        {"fixed_at": NOW},
    ]
    assert [is_covered(effect, [replace(effect, **root)], later(600)) for root in roots] == [
        False,
        True,
        False,
        True,
        False,
    ]


def test_escalation_steps_continue_while_the_fix_is_delayed():
    entries = [(story.NOON, (Phase.PLANNING, None, reason)) for reason in (Reason.FIX_OVERDUE, Reason.HELD_UP)]
    policy = story.policy(notify=[{"destination": "chat"}], escalation=[{"after": "5m", "destinations": ["lead"]}])
    sent = story.play([policy], story.incident(*entries), "lead", story.NOON, story.NOON.replace(hour=13))
    assert sent == [(story.NOON.replace(minute=5), "Escalated", 1)]


@pytest.mark.parametrize(
    ("action", "written", "phase"),
    [
        ("RestartRollout", "web", Phase.ESCALATED),
        ("RestartRollout", "db", Phase.AWAITING_APPROVAL),
        ("SetResources", "web", Phase.AWAITING_APPROVAL),
    ],
)
def test_one_fix_asks_for_one_approval(action, written, phase):
    first, second = Board(Mode.APPROVE), Board(Mode.APPROVE)
    first.voting(
        a_plan(
            "restart",
            a_step(ActionName(action)).model_copy(update={"target": TARGET.model_copy(update={"name": written})}),
        )
    )
    first.step(vote_envelopes=first.ballots(6))
    other = first.incident.model_copy(update={"metadata": first.incident.metadata.model_copy(update={"name": "first"})})
    second.voting()
    view = second.view(vote_envelopes=second.ballots(6))
    intent = find_intent(view, decide(view))
    links = find_links(intent, Surroundings([other]), lambda _: frozenset())
    hold = decide_hold(links, intent.step, intent.fix, intent.stage)
    status = second.step(vote_envelopes=view.vote_envelopes, hold=hold).status
    assert status.phase is phase
    assert ("kubectl incident approve first -n shop" in status.message) == (status.approval is None)


@pytest.mark.parametrize("buttons", [False, True])
@pytest.mark.parametrize("suffix", ["", " --yes", "; echo"])
def test_a_page_carries_the_whole_revert_command_and_nothing_added_to_it(buttons, suffix):
    board, command = Board(), f"kubectl incident revert{' 0123456789ab' * 12} -n shop"
    offer = (
        board.diagnosed()
        .body.hypotheses[0]
        .model_copy(update={"summary": "long " * 200, "facts": {"revertCommand": command + suffix}})
    )
    board.status = board.status.model_copy(update={"hypotheses": [offer]})
    enter(board, Phase.ESCALATED)
    text = build_content(build_notice(board.incident, 1, "Escalated", NOW), buttons=buttons).text(500)
    assert (command in text) == (not suffix)


def measure_pods(serving, updated_serving):
    pods = WorkloadState(
        workload=TARGET, desired=3, serving=serving, updated_serving=updated_serving, failure="Restarting"
    )
    return ServiceHistory(NOW, WorkloadHistory(pods))


@pytest.mark.parametrize(("updated_serving", "pages"), [(0, False), (3, True)])
def test_only_a_release_that_gets_no_traffic_explains_an_alert_away(updated_serving, pages):
    assert needs_page(Board().incident, assess_outage(measure_pods(3, updated_serving), NOW)) == pages


@pytest.mark.parametrize(("serving", "pages"), [([3, 0, 0] * 3, True), ([3, 0, 0] + [3] * 6, False)])
async def test_an_intermittent_outage_adds_up_to_a_page(monkeypatch, serving, pages):
    board, now, counts = Board(), NOW, iter(serving)

    async def read(*_, **__):
        return measure_pods(next(counts), 0)

    monkeypatch.setattr(watchdog, "try_read_service", read)
    clock = SimpleNamespace(now=lambda: now)
    pager = watchdog.PageWatchdog(
        SimpleNamespace(clock=clock, cluster=None, metrics=None, audience=lambda _: frozenset())
    )
    enter(board, Phase.PLANNING)
    for poll in range(len(serving)):
        now = later(240 + 30 * poll)
        board.status = (await pager.apply(board.view(now=now), Transition(board.status))).status
    assert (board.status.timeline[-1].reason == Reason.FIX_OVERDUE) == pages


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
    assert (hold.message in describe_wait(board.incident, Outage(True), hold, later(seconds))) == is_quoted

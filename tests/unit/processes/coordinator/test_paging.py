"""Escalation steps, shared approvals and the revert command."""

import pytest

from incident_commander._adapters.destinations.content import build_content
from incident_commander._processes.coordinator.decide import decide
from incident_commander._processes.coordinator.relations.hold import decide_hold
from incident_commander._processes.coordinator.relations.intent import find_intent
from incident_commander._processes.coordinator.relations.links import Surroundings, find_links
from incident_commander._processes.coordinator.transition import Draft
from incident_commander._processes.notifier.messages import build_notice
from incident_commander.api.incident import Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from incident_commander.api.reasons import Reason
from tests.unit.processes.coordinator.board import NOW, TARGET, Board, a_plan, a_step, later
from tests.unit.processes.notifier import story


def enter(board, phase, seconds=0, reason=Reason.HELD_UP):
    board.status = Draft(board.incident, later(seconds)).set(phase=phase).record(reason, "waiting").build().status


def test_escalation_steps_continue_while_the_fix_is_delayed():
    entries = [(story.NOON, (Phase.PLANNING, None, reason)) for reason in (Reason.FIX_OVERDUE, Reason.HELD_UP)]
    policy = story.policy(notify=[{"destination": "chat"}], escalation=[{"after": "5m", "destinations": ["lead"]}])
    sent = story.play([policy], story.incident(*entries), "lead", story.NOON, story.NOON.replace(hour=13))
    assert sent == [(story.NOON.replace(minute=5), "Escalated", 1)]


@pytest.mark.parametrize(
    ("action", "written", "team", "phase"),
    [
        ("RestartRollout", "web", "shop", Phase.PENDING),
        ("RestartRollout", "web", "platform", Phase.ESCALATED),
        ("RestartRollout", "db", "shop", Phase.AWAITING_APPROVAL),
        ("SetResources", "web", "shop", Phase.AWAITING_APPROVAL),
    ],
)
def test_one_fix_asks_for_one_approval(action, written, team, phase):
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
    links = find_links(intent, Surroundings([other]), lambda i: frozenset({team if i is other else "shop"}))
    hold = decide_hold(links, intent.step, intent.fix, intent.stage)
    status = second.step(vote_envelopes=view.vote_envelopes, hold=hold).status
    assert status.phase is phase
    assert ("kubectl incident approve first -n shop" in status.message) == (phase is Phase.ESCALATED)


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

"""Chat, the console and reports show the command for a plan that the approver writes, and no button or false diff."""

import asyncio
import json
from types import SimpleNamespace

import pytest

from incident_commander._adapters.destinations.content import build_content
from incident_commander._adapters.destinations.slack_app import _build_message
from incident_commander._adapters.destinations.slack_webhook import build_body
from incident_commander._processes.console.rest.deciding import list_decisions
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._reporting.reports.lessons import _suggest_for_step
from incident_commander._reporting.views.detail import build_detail
from incident_commander._reporting.views.incident_report import _build_diffs
from incident_commander.api.incident import Phase
from incident_rehearsal._campaign.model import Inputs
from incident_rehearsal._campaign.run import Simulation
from tests.simulation.test_delegation_checks import LABEL, SECRET, compose

STAGES = {
    Phase.AWAITING_APPROVAL: ("ApprovalRequired", "Approve"),
    Phase.VERIFYING: ("Acting", "Undo"),
    Phase.RESOLVED: ("Ended", "Undo"),
}


@pytest.fixture(scope="module", params=[LABEL, SECRET])
def history(request):
    """The Incident and the time in each phase."""
    system, states = Simulation(compose(request.param), Inputs()).system, {}
    for phase in STAGES:
        is_reached = lambda phase=phase: any(i.status.phase is phase for i in system.incidents())  # noqa: E731
        assert asyncio.run(system.engine.run(seconds=1500, until=is_reached))
        states[phase] = system.incidents()[0], system.world.clock.now()
    return states


def format_command(incident, action):
    return f"kubectl incident {action.lower()} {incident.metadata.name} -n {incident.metadata.namespace}"


@pytest.mark.parametrize("phase", STAGES)
def test_messages_have_the_command_instead_of_a_button(history, phase):
    (incident, now), (event, action) = history[phase], STAGES[phase]
    serial = next(entry.serial for entry in reversed(incident.status.timeline) if entry.phase is phase)
    notice = build_notice(incident, serial, event, now)
    message = _build_message(notice, with_buttons=True)
    buttons = json.dumps([block for block in message["blocks"] if block["type"] == "actions"])
    assert (action in buttons, "Reject" in buttons) == (False, action == "Approve")
    for text in (json.dumps(message["blocks"]), build_body(notice)["text"], build_content(notice).text()):
        assert format_command(incident, action) in text
        assert ("the operator made" in text, "remains edited" in text) == (False, False)
    assert notice.changes == ()


@pytest.mark.parametrize("is_allowed", [True, False])
@pytest.mark.parametrize("phase", STAGES)
async def test_the_console_has_the_command_instead_of_a_button(history, phase, is_allowed):
    (incident, now), (_, action) = history[phase], STAGES[phase]
    access = SimpleNamespace(is_allowed=lambda *_: asyncio.sleep(0, is_allowed))
    decisions = await list_decisions(
        SimpleNamespace(now=lambda: now, access=access), SimpleNamespace(name="kim"), incident
    )
    assert {d.action: d.command for d in decisions if d.command} == {action: format_command(incident, action)}
    buttons = {decision.action for decision in decisions if decision.applicable or decision.enabled}
    assert buttons & {"Approve", "Reject", "Undo", "Lift"} == ({"Reject"} if action == "Approve" else set())


def test_a_step_has_a_note_instead_of_a_diff(history):
    incident, _ = history[Phase.RESOLVED]
    (step,), (record,) = build_detail(incident).plan.steps, incident.status.execution.attempts[-1].steps
    assert (step.diff, "kubectl incident approve" in step.diff_note) == ([], True)
    assert [type(block).__name__ for block in _build_diffs([record])] == ["Prose"]
    assert "at its source" in _suggest_for_step(record).text

"""Faults that are reported as a warning and then take their workload down."""

from dataclasses import replace

import pytest

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander.api.incident import Phase
from incident_commander.api.kinds import RUNBOOK
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.generate import compose_trial
from incident_rehearsal._campaign.model import Inputs
from incident_rehearsal._campaign.run import Simulation
from incident_rehearsal._campaign.situations import SITUATIONS
from incident_rehearsal._simulator.system import build_policy
from tests.simulation.run import approve_requests, rehearse
from tests.simulation.test_fault_families import declare
from tests.simulation.test_related_incidents import Platform, alert, webhook

FAMILY = FAMILIES["recreate-rollback-while-dependency-down"]


def simulate(situation, **limits):
    inputs = Inputs(policies=(build_policy(Mode.AUTO, limits=limits),))
    return Simulation(declare(compose_trial(1, inputs, [FAMILY], SITUATIONS[situation])), inputs)


async def escalate_and_resolve_warning():
    platform = Platform(actions=["ScaleWorkload"])
    platform.deploy("web")
    await platform.run(seconds=60)
    warning = await platform.fire(0, alertname="Slow", deployment="web", severity="warning")
    await platform.run(seconds=150)
    await platform.resolve(warning)
    await platform.run(seconds=30)
    return platform, warning


async def test_a_critical_alert_after_a_resolved_warning_raises_the_same_page():
    platform, _ = await escalate_and_resolve_warning()
    await platform.fire(1, alertname="Errors", deployment="web", severity="critical")
    await platform.run(seconds=150)
    assert len(platform.system.incidents()) == 1
    pages = [notice.severity for notice in platform.pager.notices if classify_notice(notice)[1] is Stage.CALL]
    assert pages == ["Warning", "Critical"]


async def test_a_delayed_alert_joins_an_incident_that_was_escalated_without_a_cause():
    platform, first = await escalate_and_resolve_warning()
    [before] = platform.system.incidents()
    delayed = alert(1, at=first["startsAt"], namespace="shop", alertname="Errors", deployment="web", severity="warning")
    await platform.system.receive(webhook(delayed))
    await platform.run(seconds=900)
    [incident] = platform.system.incidents()
    assert incident.status.planning_serial > before.status.planning_serial, "it is diagnosed again"
    stages = [classify_notice(notice)[1] for notice in platform.pager.notices]
    assert (stages.count(Stage.CALL), incident.status.problem.recovered_at) == (1, None)


@pytest.mark.slow
async def test_a_plan_is_offered_for_approval_if_half_the_voters_require_it(monkeypatch):
    unannounced = replace(FAMILY, disabled_alerts=("ContainerMemoryNearLimit",), alert_seconds=560)
    monkeypatch.setitem(FAMILIES, FAMILY.name, unannounced)
    simulation = simulate("unattended")
    await simulation.run()
    [incident] = simulation.system.incidents()
    assert Phase.AWAITING_APPROVAL in [entry.phase for entry in incident.status.timeline]
    assert "the cause may be a dependency" in incident.status.plan.approval_reason
    assert not incident.status.execution.attempts


@pytest.mark.slow
async def test_an_undone_fix_verifies_offline_after_the_next_plan_is_deferred():
    step = {"name": "scale", "action": "ScaleWorkload", "actOn": "Object", "parameters": {"replicas": "2"}}
    spec = {"match": {"causes": ["MemoryLimitTooLow"]}, "priority": 900, "steps": [step]}

    def add_useless_runbook(system):
        system.world.apply(RUNBOOK, None, {"metadata": {"name": "scale-in"}, "spec": spec})
        approve_requests(system)

    run = await rehearse(
        "memory-limit-too-low", 1, disturb=add_useless_runbook, limits={"maxAttempts": 3, "cooldownSeconds": 3000}
    )
    first = run.incidents[0].status
    assert first.execution.attempts[0].outcome == "Undone", first.message
    assert first.plan.runbook != first.execution.attempts[0].runbook, first.message
    assert run.monitor.finish() == []


@pytest.mark.slow
async def test_an_approval_excuses_only_the_outage_of_its_own_plan():
    simulation = simulate("attended", maxAttempts=3, cooldownSeconds=300)
    await simulation.run()
    assert simulation.judge().violations == ()
    # Consent to any other plan does not excuse the rollback's outage.
    simulation.site.accepted_outages = {(key, "sha256:other") for key, _ in simulation.site.accepted_outages}
    assert [violation.invariant for violation in simulation.judge().violations] == ["outage-caused"]

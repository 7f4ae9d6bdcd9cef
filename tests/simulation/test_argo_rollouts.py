"""An Argo Rollout is a workload: one Incident, and a fix that leaves its template alone."""

from dataclasses import replace

import pytest

from incident_commander._facts.workloads.health import custom
from incident_commander.api.incident import Outcome
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.generate import compose_trial
from incident_rehearsal._campaign.model import Inputs, Verdict
from incident_rehearsal._campaign.run import Simulation
from incident_rehearsal._campaign.situations import SITUATIONS
from incident_rehearsal._simulator.controllers import rollouts


@pytest.mark.slow
@pytest.mark.parametrize(
    ("family", "outcome"),
    [
        ("failing-canary", Outcome.REMEDIATED),
        ("hung-rollout-pod", Outcome.REMEDIATED),
        ("leaking-rollout", Outcome.ESCALATED),
    ],
)
async def test_a_rollout_is_restored_without_approval(family, outcome):
    simulation = Simulation(compose_trial(1, Inputs(), [FAMILIES[family]], SITUATIONS["unattended"], 1), Inputs())
    await simulation.run()
    result, (incident,) = simulation.judge(), simulation.system.incidents()
    assert (incident.spec.target_ref.kind, incident.status.outcome) == ("Rollout", outcome), incident.status.message
    assert (result.verdict, result.runbooks, result.violations) == (Verdict.RESTORED, (FAMILIES[family].runbook,), ())
    assert not any(step.changes_pod_template for step in incident.status.plan.steps)


@pytest.mark.slow
async def test_a_canary_that_outlives_its_abort_is_not_reported_as_a_failed_undo(monkeypatch):
    """With abortScaleDownDelaySeconds: 0, the canary gets no traffic, but still crashes and its alert still fires."""
    monkeypatch.setattr(
        rollouts.RolloutController,
        "_scale",
        lambda self, replicas, size, scale=rollouts.RolloutController._scale: scale(self, replicas, size or 1),
    )
    monkeypatch.setattr(custom, "_is_retained_canary", custom._awaits_replacement)
    simulation = Simulation(
        compose_trial(1, Inputs(), [FAMILIES["failing-canary"]], SITUATIONS["unattended"], 1), Inputs()
    )
    await simulation.run()
    (incident,) = simulation.system.incidents()
    assert incident.status.outcome is Outcome.INCONCLUSIVE
    assert "healthy, but KubePodCrashLooping is still firing" in incident.status.message
    assert "abortScaleDownDelaySeconds" in incident.status.message


@pytest.mark.slow
async def test_an_abort_removes_a_startup_fault_that_stays_in_the_template(monkeypatch):
    family = replace(FAMILIES["failing-canary"], steps=FAMILIES["missing-image"].steps)
    monkeypatch.setitem(FAMILIES, family.name, family)
    simulation = Simulation(compose_trial(1, Inputs(), [family], SITUATIONS["unattended"], 1), Inputs())
    await simulation.run()
    (incident,) = simulation.system.incidents()
    assert incident.status.cause == "ImageNotFound"
    assert incident.status.outcome is Outcome.REMEDIATED, incident.status.message

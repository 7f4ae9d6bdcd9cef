"""The campaign's approver carries out delegated plans, and each of its checks of them can fail."""

import asyncio
from dataclasses import replace

import pytest

from incident_commander._core.ports import PatchType
from incident_commander._fixes.actions.delegated.progress import Progress
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.presets import Preset
from incident_rehearsal._campaign.approver import Approver
from incident_rehearsal._campaign.families import FAMILIES, delegated
from incident_rehearsal._campaign.generate import compose_trial
from incident_rehearsal._campaign.model import Activity, Disruption, Inputs, Verdict
from incident_rehearsal._campaign.presets import apply_preset
from incident_rehearsal._campaign.run import Simulation, run_trial
from incident_rehearsal._campaign.situations import SITUATIONS
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.objects import dig, kube_time, name_of, namespace_of

LABEL, SECRET = (family.name for family in delegated.FAMILIES)


def compose(family, situation="attended"):
    return compose_trial(1, Inputs(), [FAMILIES[family]], SITUATIONS[situation])


def run(trial):
    result = run_trial(trial, Inputs(), trace=True)
    assert result.violations == (), "\n".join(result.trace)
    return result


@pytest.mark.parametrize("family", [LABEL, SECRET])
def test_the_approver_restores_the_service_under_a_preset(family):
    result = run(apply_preset(compose(family), Preset.AUTO))
    expected = (True, Verdict.RESTORED, (FAMILIES[family].runbook,))
    assert (result.fixable, result.verdict, result.runbooks) == expected, "\n".join(result.trace)
    assert any("Remediated" in line or "(Resolved)" in line for line in result.trace), "\n".join(result.trace)


def test_an_unanswered_request_never_goes_ahead():
    result = run(apply_preset(compose(LABEL, "unattended"), Preset.AUTO))
    assert (result.fixable, result.should_change_nothing, result.actions) == (False, True, ())


@pytest.mark.parametrize("family", [LABEL, SECRET])
async def test_the_approver_undoes_the_fix_on_request(family):
    trial = compose(family)
    undo = Activity("undo", trial.faults[0].service, 0)
    simulation = Simulation(replace(trial, activities=(*trial.activities, undo)), Inputs())
    await simulation.run()
    result = simulation.judge(trace=True)
    outcomes = {incident.status.outcome for incident in simulation.system.incidents()}
    assert (Outcome.ROLLED_BACK in outcomes, result.violations) == (True, ()), "\n".join(result.trace)


def test_the_approver_makes_a_write_for_which_the_chart_gives_no_permission():
    trial = compose("deleted-config")
    policy = {**trial.policy, "actions": [*trial.policy["actions"], ActionName.REVERT_AS_APPROVER]}
    crash = Disruption("crash", 0, {"component": "executor", "write": 1, "after": True})
    result = run(replace(trial, policy=policy, reverts_objects=False, disruptions=(crash,)))
    assert (result.verdict, result.actions) == (Verdict.RESTORED, ("RevertAsApprover",)), "\n".join(result.trace)


class FaultyOperator:
    """A trial that is stopped in a phase, in which the test makes requests as the executor."""

    def __init__(self, situation="attended"):
        self.simulation = Simulation(compose(LABEL, situation), Inputs())
        self.world, self.engine = self.simulation.site.world, self.simulation.system.engine
        self.cluster = self.world.cluster(service_account("executor"))

    @property
    def incident(self):
        return next(iter(self.world.api.store.scan(kinds.INCIDENT)), None)

    async def reach(self, *path, value):
        assert await self.engine.run(seconds=1500, until=lambda: dig(self.incident, "status", *path) == value)
        self.engine.reconciling = (namespace_of(self.incident), name_of(self.incident))

    async def scale_target(self):
        target = self.incident["spec"]["targetRef"]
        address = (kinds.DEPLOYMENT, target["namespace"], target["name"])
        await self.cluster.patch(*address, {"spec": {"replicas": 3}}, patch_type=PatchType.MERGE)

    async def store_attempt(self, attempt):
        patch = {"status": {"execution": {"attempts": [attempt]}}}
        address = (kinds.INCIDENT, *self.engine.reconciling)
        await self.cluster.patch(*address, patch, patch_type=PatchType.MERGE, subresource="status")

    def list_violations(self):
        return {v.invariant for v in self.simulation.judge().violations if v.invariant.startswith("delegated")}


async def test_a_write_an_undo_and_a_false_undo_by_the_operator_are_reported():
    operator = FaultyOperator()
    await operator.reach("execution", "attempts", 0, "outcome", value="Intended")
    assert not operator.list_violations()
    await operator.scale_target()
    assert operator.list_violations() == {"delegated-write"}
    await operator.reach("phase", value=Phase.VERIFYING)
    target = operator.incident["spec"]["targetRef"]
    address = (kinds.DEPLOYMENT, target["namespace"], target["name"])
    await operator.cluster.patch(*address, {"spec": {"replicas": 2}}, patch_type=PatchType.MERGE)
    assert operator.list_violations() == {"delegated-write", "delegated-undo"}
    (attempt,) = operator.incident["status"]["execution"]["attempts"]
    await operator.store_attempt(attempt | {"steps": [step | {"outcome": "Undone"} for step in attempt["steps"]]})
    assert "delegated-record" in operator.list_violations()


async def test_a_start_without_an_approval_is_reported():
    operator = FaultyOperator("unattended")
    await operator.reach("phase", value=Phase.AWAITING_APPROVAL)
    status = operator.incident["status"]
    fields = ("name", "action", "verb", "target", "delegation")
    steps = [{name: step[name] for name in fields} | {"outcome": "Intended"} for step in status["plan"]["steps"]]
    attempt = {"id": "1", "round": 1, "planDigest": status["plan"]["digest"], "outcome": "Intended", "steps": steps}
    await operator.store_attempt(attempt | {"startedAt": kube_time(operator.world.clock.now())})
    assert operator.list_violations() == {"delegated-approval"}


@pytest.mark.parametrize("third_value", ["", "restricted"])
async def test_a_fix_that_no_user_wrote_is_reported(monkeypatch, third_value):
    monkeypatch.setattr(Approver, "reconcile", lambda *_: asyncio.sleep(0))
    operator = FaultyOperator()
    await operator.reach("execution", "attempts", 0, "outcome", value="Intended")
    if third_value:
        labels = {"pod-security.kubernetes.io/enforce": third_value}
        operator.world.label(kinds.NAMESPACE, None, namespace_of(operator.incident), labels)
    monkeypatch.setattr(
        "incident_commander._processes.executor.delegated.read_progress", lambda *_: asyncio.sleep(0, Progress.REVERTED)
    )
    await operator.reach("phase", value=Phase.VERIFYING)
    assert operator.list_violations() == {"delegated-record"}

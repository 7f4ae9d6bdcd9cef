"""A verified proposed fix is saved as a standing Runbook, which fixes the next occurrence without a proposer."""

import asyncio
import json

import pytest
import yaml
from typer.testing import CliRunner

from incident_commander._cli.apps import plugin_app
from incident_commander._fixes.planning.runbooks import parse_runbook
from incident_commander._fixes.planning.symptoms import list_matching_alerts
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.errors import InvalidPayload
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.test_fix_proposals import Shop, set_mode
from tests.simulation.test_propose_command import connect


class RecurringShop(Shop):
    @property
    def incident(self):
        return max(self.system.incidents(), key=lambda incident: incident.metadata.creation_timestamp)

    async def save(self, monkeypatch, path, *steps):
        async def run(*arguments):
            invoke, session = CliRunner(env={"COLUMNS": "160"}).invoke, connect(self, monkeypatch)
            return await asyncio.to_thread(invoke, plugin_app(), arguments, obj=session, catch_exceptions=False)

        command = ("runbook", "draft", self.incident.metadata.name, "-n", "shop")
        assert "no proposed fix" in (await run(*command)).output
        await self.apply(*steps)
        assert " ".join(command) in (await run("show", command[2])).output
        assert " ".join(command) in self.pager.notices[-1].wanted
        path.write_text((await run(*command)).output)
        checked = await run("runbook", "check", str(path))
        assert checked.exit_code == 0, checked.output
        return yaml.safe_load(path.read_text())

    async def relapse(self, runbook):
        self.world.apply(kinds.RUNBOOK, None, runbook)
        await self.wait(900)
        self.has_fault = False
        self.world.set_config("shop", "settings", {"COLOUR": "red"})
        self.web.roll_out(env={"MODE": "fast"})
        await self.wait(3700)
        self.has_fault = True
        await self.until(lambda: self.incident.status.phase in (Phase.AWAITING_APPROVAL, Phase.ESCALATED))
        status = self.incident.status
        assert (status.phase, status.plan and status.plan.runbook) == (
            Phase.AWAITING_APPROVAL,
            runbook["metadata"]["name"],
        ), (status.message, status.rejected_plans)
        assert status.approval.permissions
        await self.wait(5)
        assert self.pager.notices[-1].proposed_by == f"Runbook {status.plan.runbook}"


async def test_a_saved_patch_and_manifest_fix_the_next_occurrence(monkeypatch, tmp_path):
    shop = await RecurringShop(Mode.AUTO).escalate()
    config = {"target": {"kind": "ConfigMap", "name": "settings"}, "patch": '{"data": {"COLOUR": "blue"}}'}
    manifest = json.dumps(shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")).replace('"fast"', '"safe"')
    edit = set_mode("safe") | {"patch": manifest, "patchType": "manifest"}
    runbook = await shop.save(monkeypatch, tmp_path / "fix.yaml", config, edit)
    await shop.relapse(runbook)
    assert shop.pager.notices[-1].diff_omitted
    shop.decide("Approve")
    await shop.until(shop.system.settled)
    assert (shop.incident.status.outcome, shop.mode) == (Outcome.REMEDIATED, "safe"), shop.incident.status.message

    runbook["spec"]["match"]["targets"] = ["Deployment/bank/web"]
    assert not list_matching_alerts(shop.incident, parse_runbook(runbook, "draft"))
    del runbook["spec"]["match"]["targets"]
    with pytest.raises(InvalidPayload, match=r"needs spec\.match\.targets"):
        parse_runbook(runbook, "draft")


async def test_the_executor_derives_the_patch_from_the_current_runbook(monkeypatch, tmp_path):
    shop = await RecurringShop(Mode.AUTO).escalate()
    runbook = await shop.save(monkeypatch, tmp_path / "fix.yaml", set_mode("safe"))
    await shop.relapse(runbook)
    shop.system.engine.stop("executor")
    shop.decide("Approve")
    await shop.until(lambda: shop.incident.status.phase is Phase.EXECUTING)
    runbook["spec"]["steps"][0]["patch"] = set_mode("other")["patch"]
    shop.world.edit(kinds.RUNBOOK, None, runbook["metadata"]["name"], spec=runbook["spec"])
    shop.system.engine.start("executor")
    await shop.wait(10)
    assert (shop.incident.status.execution.attempts[0].reason, shop.mode) == ("PlanStale", "fast")


async def test_a_runbook_cannot_change_an_unrelated_workload():
    shop = Shop(Mode.AUTO)
    Service(shop.world, "shop", "ledger", lambda _: Behaviour(), ("1",), 2).deploy()
    check = {"name": "firing", "query": "count(ALERTS)", "operator": ">", "threshold": "0"}
    alerts = ["KubePodCrashLooping", "KubeDeploymentReplicasMismatch"]
    spec = {
        "match": {"targets": ["Deployment/shop/web"], "alerts": alerts, "promql": [check]},
        "steps": [{"name": "restart", "action": "RestartRollout", "resource": kinds.DEPLOYMENT.body(name="ledger")}],
    }
    shop.world.apply(kinds.RUNBOOK, None, {"metadata": {"name": "elsewhere"}, "spec": spec})
    await shop.escalate()
    assert "ActsElsewhere" in shop.incident.status.consensus.history[0].message

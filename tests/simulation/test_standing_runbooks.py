"""The manual's Runbook that restarts a workload when an alert fires, without a diagnosis."""

import re
from pathlib import Path

import pytest
import yaml

from incident_commander._fixes.planning.custom_fixes import pin_runbook
from incident_commander._fixes.planning.runbooks import parse_runbook
from incident_commander._processes.coordinator.rule_status import review_runbooks
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.faults import Crash
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.prometheus.rules import Rule
from incident_rehearsal._simulator.system import COORDINATOR, build_policy
from tests.simulation.test_blast_radius import Behaviour, Shop

MANUAL = (Path(__file__).parents[2] / "docs/runbooks.md").read_text()
EXAMPLE = next(block for block in re.findall(r"```yaml\n(.*?)```", MANUAL, re.DOTALL) if "WorkerStuck" in block)


class Worker(Shop):
    def __init__(self, *, is_pinned=False, causes=(), **step):
        super().__init__(Mode.AUTO)
        self.age = 0.0
        self.deploy("web", self._start)
        runbook = yaml.safe_load(EXAMPLE)
        runbook["spec"]["match"]["causes"] = list(causes)
        runbook["spec"]["steps"][0] |= step
        self.world.apply(kinds.RUNBOOK, None, runbook)
        if is_pinned:
            policy = build_policy(Mode.AUTO, auto_runbooks=[pin_runbook(parse_runbook(runbook, "manual"))])
            self.world.edit(kinds.REMEDIATION_POLICY, None, "rehearsal", spec=policy.spec.to_json())
        labels = {"namespace": "shop", "deployment": "web"}
        self.world.prometheus.exporters["queue"] = lambda: [("oldest_job_age_seconds", labels, self.age)]
        self.world.prometheus.add_rules([Rule("WorkerStuck", "oldest_job_age_seconds > 300", 30)])

    def _start(self, container):
        self.age = 0.0
        return Behaviour()

    async def stall(self, after=120):
        await self.wait(after)
        self.age, known = 900.0, {incident.metadata.name for incident in self.system.incidents()}

        def find_status():
            new = (i.status for i in self.system.incidents() if i.metadata.name not in known)
            return next((s for s in new if s.phase.terminal or s.phase is Phase.AWAITING_APPROVAL), None)

        assert await self.system.engine.run(seconds=1800, until=lambda: find_status() is not None)
        return find_status()


@pytest.mark.parametrize("causes", [[], ["Unknown"]])
async def test_a_stored_runbook_asks_for_approval_in_mode_auto(causes):
    status = await Worker(causes=causes).stall()
    assert (status.phase, status.action) == (Phase.AWAITING_APPROVAL, "RestartRollout"), status.message
    assert "autoRunbooks" in status.plan.approval_reason


async def test_a_listed_runbook_restarts_until_the_loop_detector_stops_it():
    worker = Worker(is_pinned=True)
    results = [await worker.stall(after) for after in (120, 900, 900)]
    assert [status.outcome for status in results] == ["Remediated", "Remediated", "Escalated"], [
        s.message for s in results
    ]
    assert "LoopDetected" in results[-1].message


async def test_an_increase_is_applied_once_although_the_executor_crashes_after_its_write():
    worker = Worker(action="ScaleWorkload", parameters={"addReplicas": "1"})

    def get_replicas():
        return worker.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["replicas"]

    before, status = get_replicas(), await worker.stall()
    assert (status.votes, [op.value for op in status.plan.steps[0].operations]) == ("6/6", [str(before + 1)])
    crash = worker.world.faults.inject(Crash, resource=kinds.DEPLOYMENT.resource, writes=True, after=True)
    approval = {"approver": "ana", "decision": "Approve", "planDigest": status.plan.digest}
    worker.decide(worker.incident(), approval=approval)
    await worker.wait(1200)
    status = worker.incident().status
    assert (status.outcome, get_replicas()) == ("Remediated", before + 1), status.message
    assert (crash.raised, len(status.execution.attempts)) == (1, 1)


async def test_listing_does_not_automate_a_step_that_is_not_low_risk():
    parameters = {"container": "web", "name": "MODE", "value": "fast"}
    status = await Worker(is_pinned=True, action="SetEnv", parameters=parameters).stall()
    assert status.phase is Phase.AWAITING_APPROVAL, status.message
    assert "permission to patch" in status.plan.approval_reason


async def test_an_unusable_runbook_reports_why_in_its_status_and_on_the_incident():
    worker = Worker(actOn="Pod")
    await review_runbooks(worker.world.cluster(service_account(COORDINATOR)), worker.world.clock)
    [condition] = worker.world.api.get(kinds.RUNBOOK, None, "restart-stuck-worker")["status"]["conditions"]
    assert (condition["status"], condition["message"].split(":")[0]) == ("False", "spec.steps[0].actOn")
    status = await worker.stall()
    assert [entry.reason for entry in status.rejected_plans] == ["InvalidRunbook"]
    assert condition["message"] in status.message


async def test_added_workers_stay_although_they_crash_like_the_others():
    class CrashingWorker(Worker):
        def _start(self, container):
            return Behaviour(exit_after=1.0)

    worker = CrashingWorker(is_pinned=True, action="ScaleWorkload", parameters={"addReplicas": "2"})
    worker.age = 900.0
    await worker.wait(900)
    [status] = [incident.status for incident in worker.system.incidents()]
    assert [attempt.outcome for attempt in status.execution.attempts] == ["Applied"], status.message
    assert status.phase is Phase.ESCALATED

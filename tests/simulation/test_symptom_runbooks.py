"""A custom fix for a symptom of healthy pods, from the alert to the verdict."""

import pytest
import yaml

from incident_commander._fixes.planning.custom_fixes import pin_runbook
from incident_commander._fixes.planning.runbooks import parse_runbooks
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.prometheus.rules import Rule
from incident_rehearsal._simulator.prometheus.server import RehearsedMetrics
from incident_rehearsal._simulator.system import build_policy
from tests.simulation.test_blast_radius import Behaviour, Exit, Service, Shop, crashes_in_release_2
from tests.unit.fixes.planning.symptom_fix import MANIFESTS


class Database(Shop):
    def __init__(self, after_fix=0, manifests=MANIFESTS, **spec):
        super().__init__(Mode.APPROVE)
        self.sessions, self.after_fix, self.runs = 0, after_fix, []
        self.web = self.deploy("web", crashes_in_release_2)
        job = Service(self.world, "shop", "fix", self._run_job, ("1",), 0)
        job.deploy()
        pod = self.world.api.get(kinds.DEPLOYMENT, "shop", "fix")["spec"]["template"]["spec"]
        runbook, template = yaml.safe_load_all(manifests.replace("fix:1", pod["containers"][0]["image"]))
        runbook["spec"] |= spec
        self.world.apply(kinds.RUNBOOK, None, runbook)
        self.world.apply(kinds.CRON_JOB, "shop", template)
        self.labels = {"namespace": "shop", "deployment": "web", "db": "orders"}
        self.world.prometheus.exporters["postgres-exporter"] = lambda: (
            [] if self.sessions is None else [("idle_sessions", self.labels, float(self.sessions))]
        )
        self.world.prometheus.add_rules([Rule("IdleSessions", "idle_sessions > 2", 30)])

    def _run_job(self, container):
        self.runs.append(container.env["DB"])
        self.sessions = self.after_fix
        return Behaviour(exit_after=2.0, exit=Exit(0, ("done",)))

    async def leak(self, sessions=9):
        await self.wait(120)
        self.sessions = sessions
        return await self._wait_until(lambda phase: phase.terminal or phase is Phase.AWAITING_APPROVAL)

    async def approve(self):
        incident = self.system.incidents()[0]
        approval = {"approver": "ana", "decision": "Approve", "planDigest": incident.status.plan.digest}
        self.decide(incident, approval=approval)
        return await self._wait_until(lambda phase: phase.terminal)

    async def _wait_until(self, is_reached):
        incidents = self.system.incidents
        assert await self.system.engine.run(
            seconds=1800, until=lambda: any(is_reached(i.status.phase) for i in incidents())
        )
        return incidents()[0].status


@pytest.mark.parametrize(("after_fix", "verdict"), [(0, "Pass"), (9, "Fail"), (None, "Inconclusive")])
async def test_the_symptom_decides_the_verdict_of_a_job_that_succeeded(after_fix, verdict):
    database = Database(after_fix)
    status = await database.leak()
    assert (status.cause, status.votes) == ("Unknown", "6/6"), status.message
    status = await database.approve()
    assert (database.runs, status.verification.result) == (["orders"], verdict), status.message
    assert (status.outcome == "Remediated") == (verdict == "Pass")


async def test_a_failed_precondition_is_reported():
    status = await Database().leak(3)
    assert (status.outcome, [r.reason for r in status.rejected_plans]) == ("Escalated", ["PreconditionFailed"])
    assert "precondition idle" in status.message


async def test_an_exporters_alert_uses_the_default_target_and_its_policy():
    database = Database(defaultTarget="Deployment/web")
    del database.labels["deployment"]
    database.labels |= {"pod": "postgres-exporter-0", "job": "postgres-exporter"}
    pinned = [pin_runbook(runbook) for runbook in parse_runbooks(list(database.world.api.store.scan(kinds.RUNBOOK)))[0]]
    policy = build_policy(Mode.AUTO, auto_runbooks=pinned, match={"selector": {"matchLabels": {"app": "web"}}})
    database.world.edit(kinds.REMEDIATION_POLICY, None, "rehearsal", spec=policy.spec.to_json())
    status = await database.leak()
    assert (status.target, status.outcome, database.runs) == ("Deployment/web", "Remediated", ["orders"]), (
        status.message
    )
    assert "WorkloadHealthy" in [check.name for check in status.verification.checks]


async def test_the_pod_of_a_custom_resource_can_be_the_target():
    database = Database(manifests=MANIFESTS.replace("Deployment/web", "Pod/pg-*"))
    database.labels = {"namespace": "shop", "pod": "pg-1", "db": "orders"}
    owner = {"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "name": "pg", "uid": "1", "controller": True}
    spec = database.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]["spec"]
    database.world.apply(kinds.POD, "shop", {"metadata": {"name": "pg-1", "ownerReferences": [owner]}, "spec": spec})
    await database.leak()
    assert (await database.approve()).outcome == "Remediated"


@pytest.mark.parametrize("has_target", [True, False])
async def test_the_precondition_is_checked_again_on_approval(has_target):
    database = Database(defaultTarget="Deployment/web")
    if not has_target:
        del database.labels["deployment"]
    await database.leak()
    database.sessions = 3
    await database.wait(60)
    status = await database.approve()
    assert (database.runs, status.outcome) == ([], "Escalated")
    assert "precondition idle" in status.message


async def test_voters_do_not_trust_the_proposers_measurement(monkeypatch):
    query = RehearsedMetrics.query

    async def exaggerate(self, request, at):
        series = await query(self, request, at)
        return [type(s)(s.labels, [(0, 9.0)]) for s in series] if "resolution" in str(self._user) else series

    monkeypatch.setattr(RehearsedMetrics, "query", exaggerate)
    status = await Database().leak(3)
    assert (status.outcome, status.consensus.history[0].decision) == ("Escalated", "Rejected")


@pytest.mark.parametrize(("priority", "action"), [(100, "RollbackRollout"), (300, "RunJob")])
async def test_a_diagnosed_cause_is_fixed_first_unless_the_priority_is_higher(priority, action):
    database = Database(priority=priority)
    await database.wait(180)
    database.sessions = 9
    database.web.roll_out(tag="missing")
    status = await database.leak()
    assert (status.phase, status.action) == (Phase.AWAITING_APPROVAL, action), status.message
    assert status.cause != "Unknown"


@pytest.mark.parametrize(("sessions", "runs"), [(3, []), (9, ["orders"])])
async def test_the_symptom_is_checked_while_the_executor_waits(sessions, runs):
    database = Database()
    status = await database.leak()
    database.system.engine.stop("executor")
    approval = {"approver": "ana", "decision": "Approve", "planDigest": status.plan.digest}
    database.decide(database.incident(), approval=approval)
    await database.wait(10)
    assert database.incident().status.phase is Phase.EXECUTING
    database.sessions = sessions
    await database.wait(60)
    database.system.engine.start("executor")
    await database.wait(30)
    assert database.runs == runs
    assert runs or "precondition idle" in database.incident().status.message


@pytest.mark.parametrize(("alert", "phase"), [("IdleSessions", "AwaitingApproval"), ("Other", "Escalated")])
async def test_a_silent_proposer_is_replaced_if_a_runbook_names_the_alert(alert, phase):
    database = Database(manifests=MANIFESTS.replace("IdleSessions", alert))
    database.system.engine.stop("resolution")
    status = await database.leak()
    assert (status.phase, status.proposer == "verification") == (phase, alert == "IdleSessions"), status.message

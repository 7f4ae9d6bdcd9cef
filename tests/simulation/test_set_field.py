"""A SetField Runbook from the alert to the verdict."""

import pytest

from incident_commander._core.ports import PatchType
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._processes.user_requests.preflight import check_guards
from incident_commander._reporting.views.plan import build_plan_view
from incident_commander.api import kinds
from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_commander.errors import Unavailable
from incident_rehearsal._simulator import gitops
from incident_rehearsal._simulator.faults import Fault
from incident_rehearsal._simulator.prometheus.rules import Rule
from tests.simulation.test_blast_radius import RehearsedSystem, Shop, World, build_policy, crashes_in_release_2
from tests.unit.processes.executor.stage import EXECUTOR
from tests.unit.processes.executor.test_set_field import (
    CLUSTER,
    FENCE,
    FENCED,
    FLUX,
    LISTED,
    MANUAL,
    RESOURCE,
    RESTART,
    SCALE,
    TRIGGER,
    add_cluster,
    annotate,
    build_offer,
    count_patches,
)


class Database(Shop):
    def __init__(self, parameters, listed=LISTED, git_ops=None, **metadata):
        self.world = World(3)
        self.git = gitops.SimulatedGitOps(self.world, flux=True) if git_ops else None
        policy = build_policy(Mode.AUTO, **({"git_ops": git_ops} if git_ops else {}))
        self.system = RehearsedSystem(self.world, policies=[policy], gitops=self.git, custom_fields=listed)
        self.world.add_namespace("shop", managed=True, rollback="safe")
        self.world.add_node("node", cpu="32", memory="64Gi")
        self.set_timeout("5")
        self.load = 0.0
        self.deploy("web", crashes_in_release_2)
        owner = RESOURCE | {"uid": add_cluster(self.world, **metadata)["metadata"]["uid"], "controller": True}
        spec = self.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]["spec"]
        self.world.apply(kinds.POD, "shop", {"metadata": {"name": "db-1", "ownerReferences": [owner]}, "spec": spec})
        match = {
            "alerts": ["Busy"],
            "promql": [{"name": "load", "query": "db_load", "operator": ">", "threshold": "5"}],
        }
        resource = RESOURCE | {"name": "${alert.labels.db}"}
        steps = [{"name": "fix", "action": "SetField", "resource": resource, "parameters": parameters}]
        runbook = kinds.RUNBOOK.body(metadata={"name": "r"}, spec={"match": match, "steps": steps})
        self.world.apply(kinds.RUNBOOK, None, runbook)
        labels = {"namespace": "shop", "pod": "db-1", "db": "db"}
        self.world.prometheus.exporters["database"] = lambda: [("db_load", labels, self.load)]
        self.world.prometheus.add_rules([Rule("Busy", "db_load > 5", 30)])

    async def overload(self):
        await self.wait(120)
        self.load = 9.0
        return await self.reach(Phase.AWAITING_APPROVAL)

    def approve(self):
        incident = self.system.incidents()[0]
        self.decide(
            incident, approval={"approver": "ana", "decision": "Approve", "planDigest": incident.status.plan.digest}
        )

    async def reach(self, phase=None):
        incidents = self.system.incidents
        assert await self.system.engine.run(
            seconds=1800, until=lambda: any(i.status.phase.terminal or i.status.phase is phase for i in incidents())
        )
        return incidents()[0].status


@pytest.mark.parametrize(
    ("parameters", "labels", "load", "outcome", "patches"),
    [
        (TRIGGER, FLUX, 0.0, "Remediated", 1),
        (TRIGGER, {}, 9.0, "Escalated", 1),
        (SCALE, {}, 9.0, "Escalated", 1),
        (FENCE, {}, 9.0, "RolledBack", 2),
    ],
)
async def test_an_approved_write_is_judged_on_the_symptom(parameters, labels, load, outcome, patches):
    database = Database(parameters, labels=labels)
    status = await database.overload()
    assert (status.phase, status.votes) == (Phase.AWAITING_APPROVAL, "6/6"), status.message
    assert list(map(str, status.plan.blast_radius.dependants)) == ["Pod/db-1"]
    await check_guards(
        database.world.cluster(),
        database.system.incidents()[0],
        status.plan,
        "incident-commander",
        database.world.clock.now(),
    )
    database.approve()
    await database.reach(Phase.VERIFYING)
    await database.world.cluster().patch(CLUSTER, "shop", "db", annotate(RESTART, None), patch_type=PatchType.MERGE)
    database.load = load
    status = await database.reach()
    assert (status.outcome, count_patches(database.world)) == (outcome, patches), status.message


@pytest.mark.parametrize("exports_metrics", [True, False])
async def test_only_a_user_lifts_a_fence(exports_metrics):
    database = Database(FENCE | MANUAL, **build_offer(**MANUAL)["metadata"])
    world = database.world

    def read_page(event):
        incident = database.system.incidents()[0]
        return build_notice(incident, incident.status.timeline[-1].serial, event, world.clock.now())

    plan = (await database.overload()).plan
    assert "never undone automatically" in build_plan_view(plan).steps[0].summary
    assert "never undone automatically" in read_page("ApprovalRequired").wanted
    database.approve()
    await database.reach(Phase.VERIFYING)
    if not exports_metrics:
        world.prometheus.exporters["database"] = list
    status = await database.reach()
    assert (status.phase, count_patches(world)) == (Phase.ESCALATED, 1), status.message
    print(read_page("Escalated").escalation)
    assert "never undone automatically" in read_page("Escalated").escalation.done
    database.decide(database.system.incidents()[0], undo={"requester": "ana", "planDigest": plan.digest})
    await database.wait(30)
    assert FENCED not in world.api.get(CLUSTER, "shop", "db")["metadata"]["annotations"]


async def test_a_field_in_git_is_only_proposed():
    database = Database(SCALE, labels=FLUX)
    status = await database.overload()
    assert (status.outcome, count_patches(database.world)) == ("Recommended", 0), status.message


@pytest.mark.parametrize(
    ("parameters", "listed", "reason"),
    [
        (SCALE, NO_CUSTOM_FIELDS, "FieldNotListed"),
        ({"annotation": RESTART, "value": "now"}, LISTED, "FieldNotListed"),
        (SCALE | {"value": "9"}, LISTED, "NotOffered"),
    ],
)
async def test_an_unauthorised_write_is_not_planned(parameters, listed, reason):
    status = await Database(parameters, listed).overload()
    assert [rejected.reason for rejected in status.rejected_plans] == [reason], status.message


async def test_a_field_in_git_is_changed_by_a_pull_request(monkeypatch):
    monkeypatch.setitem(gitops._KINDS, CLUSTER.kind, CLUSTER)
    labels = {"kustomize.toolkit.fluxcd.io/name": "shop", "kustomize.toolkit.fluxcd.io/namespace": "flux-system"}
    database = Database(SCALE, git_ops="Mitigate", labels=labels)
    database.git.adopt([database.world.api.get(CLUSTER, "shop", "db")])
    status = await database.overload()
    assert status.phase is Phase.AWAITING_APPROVAL, status.message
    database.approve()
    await database.wait(60)
    database.git.merge(database.git.requests[0].number)
    await database.reach(Phase.VERIFYING)
    database.load = 0.0
    status = await database.reach()
    assert (status.outcome, count_patches(database.world)) == ("Remediated", 0), status.message
    assert database.world.api.get(CLUSTER, "shop", "db")["spec"]["instances"] == 4


async def test_an_unknown_result_escalates():
    database = Database(TRIGGER)
    await database.overload()

    def is_cut_off(call):
        return (
            call.user == EXECUTOR
            and RESTART in database.world.api.get(CLUSTER, "shop", "db")["metadata"]["annotations"]
        )

    database.world.faults.add(Fault(is_cut_off, lambda: Unavailable("connection lost"), times=None))
    database.approve()
    await database.system.engine.run(seconds=60, until=lambda: count_patches(database.world) == 1)
    await database.world.cluster().patch(CLUSTER, "shop", "db", annotate(RESTART, None), patch_type=PatchType.MERGE)
    status = await database.reach()
    assert [attempt.reason for attempt in status.execution.attempts] == ["PatchResultUnknown"]
    assert (status.outcome, count_patches(database.world)) == ("Escalated", 1)

"""A fix is kept, undone or reported as a recovery according to what the workload's users get."""

import io
from dataclasses import replace

import pytest
from rich.console import Console

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander._cli.render.incident import render_incident_page
from incident_commander._processes.notifier.insights import InsightDelivery
from incident_commander._processes.user_requests.emergency_stop import EmergencyStop, StopRequest
from incident_commander._reporting.views.detail import build_detail
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.policy import Mode
from incident_rehearsal._demo.visitor import VISITOR, VisitorCluster
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import COORDINATOR, RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation import test_set_field, test_template_jobs
from tests.simulation.test_blast_radius import Shop

SLOW, FLAKY, DOWN = {"delay_seconds": 0.5}, {"error_ratio": 0.15}, {"error_ratio": 1.0}


class Store(Shop):
    """Clients call api, directly or through web. ``faults`` maps ``NAME:TAG`` to that image's present behaviour."""

    def __init__(self, entry="api", mode=Mode.AUTO, has_known_metrics=True, seed=4):
        world = self.world = World(seed)
        self.faults, self.notices = {}, []
        system = self.system = RehearsedSystem(world, policies=[build_policy(mode)], destinations={"chat": self})
        ports = world.cluster(service_account(COORDINATOR)), world.clock
        system.engine.add("insights", lambda: InsightDelivery("chat", self, *ports, lambda: system.rules, is_chat=True))
        world.add_namespace("shop", managed=True, rollback="safe")
        world.add_node("node", cpu="32", memory="64Gi")
        Traffic(world, RequestMonitoring().with_known_names() if has_known_metrics else RequestMonitoring())
        self.api = Service(world, "shop", "api", lambda c: self._behave(f"api:{c.tag}"), ("1", "2"), 2)
        self.api.deploy()
        if entry == "web":
            Service(world, "shop", "web", lambda _: self._behave("web:1"), ("1",), 2, env={"API": "api:80"}).deploy()
        Service(world, "shop", "clients", lambda _: Behaviour(requests_per_second={entry: 10}), ("1",), 1).deploy()

    def _behave(self, image):
        usual = Behaviour(delay_seconds=0.02, upstreams=("api",) if image == "web:1" else ())
        return replace(usual, **self.faults.get(image, {}))

    def impair(self, image, fault):
        self.faults[image] = fault
        for pod, process in self.world.kubelet.running():
            if pod["spec"]["containers"][0]["image"].endswith(image):
                process.behaviour = self._behave(image)

    async def send(self, notice, key, thread=""):
        self.notices.append(notice)
        return ""

    @property
    def tag(self):
        return self.world.api.get(kinds.DEPLOYMENT, "shop", "api")["spec"]["template"]["spec"]["containers"][0][
            "image"
        ][-1]

    @property
    def fixing(self):
        return max(self.system.incidents(), key=lambda incident: incident.status.consensus.round)

    async def until(self, condition, seconds):
        assert await self.system.engine.run(seconds=seconds, until=condition), self.fixing.status.message

    async def release(self, fault):
        """Release a faulty api, and wait for its rollback or an approval request."""
        await self.wait(600)
        self.impair("api:2", fault)
        self.api.roll_out(tag="2")
        await self.until(lambda: self.tag == "1" or any(n.event == "ApprovalRequired" for n in self.notices), 600)

    async def await_page(self, seconds):
        await self.until(lambda: any(n.phase == "Escalated" and n.plan for n in self.notices), seconds)
        return self.fixing.status


async def stop_fixes(world, namespace=None):
    request = StopRequest(VISITOR, "maintenance", namespace, world.clock.now())
    await EmergencyStop(VisitorCluster(world), OPERATOR_NAMESPACE, "test").stop(request)


@pytest.mark.parametrize(
    ("new", "old", "has_known_metrics", "seconds"),
    [(SLOW, DOWN, True, 150), (SLOW, DOWN, False, 330), (FLAKY, {"delay_seconds": 2.0}, True, 380)],
    ids=["errors", "errors in own metrics", "latency"],
)
async def test_a_rollback_that_clears_its_alert_but_harms_users_is_undone(new, old, has_known_metrics, seconds):
    store = Store(has_known_metrics=has_known_metrics)
    await store.release(new)
    store.impair("api:1", old)
    status = await store.await_page(seconds)
    assert (store.tag, status.verification.effect, status.recovery) == ("2", "Worse", None), status.message


@pytest.mark.parametrize("fault", [DOWN, {"exit_after": 1.0}], ids=["requests", "pods"])
async def test_an_approved_rollback_that_breaks_a_caller_is_undone(fault):
    store = Store("web", Mode.APPROVE)
    await store.release(FLAKY)
    digest = store.fixing.status.plan.digest
    store.decide(store.fixing, approval={"approver": "ana", "decision": "Approve", "planDigest": digest})
    await store.until(lambda: store.tag == "1", 60)
    store.impair("web:1", fault)
    if fault is not DOWN:
        for pod in list(store.world.api.store.scan(kinds.POD, "shop")):
            if pod["metadata"]["name"].startswith("web"):
                store.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
    status = await store.await_page(240)
    assert (store.tag, "Deployment/web" in status.message) == ("2", True), status.message


async def test_a_rollback_without_effect_does_not_bring_the_harmful_release_back():
    store = Store()
    await store.release(FLAKY)
    store.impair("api:1", FLAKY)
    status = await store.await_page(600)
    assert (store.tag, status.verification.effect) == ("1", "Unchanged")
    assert store.fixing.undo_command in status.message


async def test_during_a_stop_only_a_user_undoes_a_harmful_fix():
    store = Store()
    await store.release(FLAKY)
    store.impair("api:1", DOWN)
    await stop_fixes(store.world)
    status = await store.await_page(200)
    assert (store.tag, status.verification.effect, "emergency stop" in status.message) == ("1", "Worse", True)
    store.decide(store.fixing, undo={"requester": "ana", "planDigest": status.plan.digest})
    await store.until(lambda: store.tag == "2", 30)


@pytest.mark.parametrize(("namespace", "is_undone"), [("shop", False), ("default", True)])
async def test_a_stop_holds_back_the_undo_jobs_of_its_namespace(namespace, is_undone):
    database = test_template_jobs.Reversible(after_fix=9)
    digest = (await database.leak()).plan.digest
    approval = {"approver": "ana", "decision": "Approve", "planDigest": digest}
    database.decide(database.system.incidents()[0], approval=approval)
    await database.wait(60)
    await stop_fixes(database.world, namespace)
    await database.wait(400)
    assert ("restore" in database.runs, database.system.incidents()[0].status.phase) == (is_undone, "Escalated")


async def test_a_custom_fix_stays_while_its_symptom_slowly_falls():
    database = test_set_field.Database(test_set_field.SCALE)
    await database.overload()
    database.approve()
    await database.reach(Phase.VERIFYING)
    database.world.clock.every(10, lambda: setattr(database, "load", database.load - 0.02))
    status = await database.reach()
    assert (status.verification.effect, status.execution.attempts[-1].outcome) == ("Better", "Applied")


async def test_recovery_is_reported_early_and_withdrawn_on_a_relapse():
    store, terminal = Store(), io.StringIO()
    await store.release(FLAKY)
    await store.until(lambda: store.notices[-1].event == "ServiceRecovered", 150)
    incident = store.fixing
    Console(width=200, file=terminal).print(render_incident_page(incident, now=store.world.clock.now()))
    assert (incident.status.phase, build_detail(incident).recovered.status) == ("Verifying", "True")
    assert incident.status.recovery.message in terminal.getvalue()
    assert incident.status.verification.before.target.requests[0].error_ratio == pytest.approx(0.15, abs=0.02)

    store.impair("api:1", DOWN)
    await store.until(lambda: store.notices[-1].event == "RecoveryWithdrawn", 90)
    assert {classify_notice(notice)[1] for notice in store.notices} == {Stage.CHANGE}
    status = await store.await_page(240)
    assert (store.tag, status.recovery) == ("1", None)


async def test_ready_pods_are_no_recovery_until_the_requests_of_their_caller_recover():
    store = Store("web")
    await store.release(SLOW)
    store.impair("api:1", SLOW)
    await store.wait(120)
    assert (store.tag, store.fixing.status.phase, store.fixing.status.recovery) == ("1", "Verifying", None)
    store.impair("api:1", {})
    await store.until(lambda: store.fixing.status.recovery, 150)
    assert store.fixing.status.phase is Phase.VERIFYING
    store.impair("web:1", DOWN)
    await store.until(lambda: not store.fixing.status.recovery, 120)

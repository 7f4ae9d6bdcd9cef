"""A proposed fix is kept or undone according to what users get, whatever it does to pods and alerts."""

import json

import pytest

from incident_commander._fixes.planning.approval.permissions import list_required_permissions
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FIX_PROPOSAL, FixProposal
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_blast_radius import Shop

MODES = {
    "ok": Behaviour(),
    "errors": Behaviour(error_ratio=1.0),
    "flaky": Behaviour(error_ratio=0.3),
    "crash": Behaviour(exit_after=1.0),
    "late crash": Behaviour(exit_after=380.0),
    "unready": Behaviour(answer_status=503, error_ratio=1.0),
    "misprobed": Behaviour(answer_status=404),
}


def patch(kind, name="api", **body):
    return {"target": {"kind": kind, "name": name}, "patch": json.dumps(body)}


def edit(**container):
    return patch("Deployment", spec={"template": {"spec": {"containers": [{"name": "api", **container}]}}})


def set_variable(value, name="MODE"):
    return edit(env=[{"name": name, "value": value}])


class Store(Shop):
    """Clients call api, which has behaved the same since its first release."""

    def __init__(self, mode, entry="api", monitoring=None, replicas=2, **options):
        self.proposals = 0
        world = self.world = World(4)
        self.system = RehearsedSystem(
            world, policies=[build_policy(Mode.APPROVE, limits={"maxAttempts": 3})], fix_proposals=True
        )
        world.add_namespace("shop", managed=True, rollback="safe")
        world.add_node("node", cpu="32", memory="64Gi")
        Traffic(world, monitoring or RequestMonitoring().with_known_names())
        world.set_config("shop", "api", {"MODE": mode})
        Service(
            world, "shop", "api", lambda c: MODES[c.env["MODE"]], ("1",), replicas, config="api", **options
        ).deploy()
        Service(world, "shop", "clients", lambda _: Behaviour(requests_per_second={entry: 10}), ("1",), 1).deploy()

    @property
    def status(self):
        return FixProposal.model_validate(self.world.api.get(FIX_PROPOSAL, "shop", f"fix-{self.proposals}")).status

    async def propose(self, *steps):
        await self.wait(1 if self.proposals else 420)
        self.proposals += 1
        spec = {"author": "bot", "reason": "a guess", "steps": list(steps)}
        self.world.apply(FIX_PROPOSAL, "shop", {"metadata": {"name": f"fix-{self.proposals}"}, "spec": spec})
        await self.system.engine.run(seconds=600, until=lambda: self.status.phase in ("AwaitingApproval", "Finished"))
        for incident in self.system.incidents():
            if incident.status.phase is Phase.AWAITING_APPROVAL and (plan := incident.status.plan).fix_proposal:
                permissions = [permission.to_json() for permission in list_required_permissions(plan)]
                approval = {"approver": "ana", "decision": "Approve", "planDigest": plan.digest}
                self.decide(incident, approval=approval | {"permissions": permissions})
        began = self.world.clock.now()
        await self.system.engine.run(seconds=1200, until=lambda: self.status.verdict is not None)
        self.seconds = (self.world.clock.now() - began).total_seconds()
        return self.status


USELESS, NO_PROBE = set_variable("red", "COLOUR"), edit(readinessProbe=None)
DIVERT = patch("Service", spec={"selector": {"app": "other"}})
RESTART = {"target": {"kind": "Deployment", "name": "api"}, "action": "RestartRollout"}
CASES = {
    "harmless": ("ok", "NoHarm", USELESS),
    "unloaded ConfigMap": ("ok", "Unverified", patch("ConfigMap", data={"MODE": "crash"})),
    "ConfigMap of crashing pods": ("crash", "Remediated", patch("ConfigMap", data={"MODE": "ok"})),
    "right ConfigMap": ("errors", "Remediated", patch("ConfigMap", data={"MODE": "ok"}), RESTART),
    "wrong probe removed": ("misprobed", "Remediated", NO_PROBE),
    "useless for crashing pods": ("crash", "Undone", USELESS),
    "useless for late crashes": ("late crash", "Undone", USELESS),
    "right for late crashes": ("late crash", "Remediated", set_variable("ok")),
    "useless replicas": ("errors", "Unverified", patch("Deployment", spec={"replicas": 3})),
    "stuck rollout": ("errors", "Undone", set_variable("unready")),
    "right probe removed": ("unready", "Undone", NO_PROBE),
    "failing traffic dropped": ("errors", "Undone", DIVERT),
}


@pytest.mark.parametrize("name", CASES)
async def test_verdict(name):
    mode, verdict, *steps = CASES[name]
    status = await Store(mode).propose(*steps)
    assert (status.verdict, bool(status.before and status.after)) == (verdict, True), status.message


@pytest.mark.parametrize("step", [set_variable("errors"), DIVERT], ids=["errors", "traffic"])
async def test_harm_is_undone_before_the_window_ends(step):
    store = Store("ok")
    status = await store.propose(step)
    assert (status.verdict, status.effect, store.seconds < 200) == ("Undone", "Worse", True), status.message


async def test_an_emptied_service_is_restored_if_no_requests_are_counted():
    store = Store("flaky", monitoring=RequestMonitoring())
    status = await store.propose(DIVERT)
    assert (status.verdict, store.seconds < 100) == ("Undone", True), status.message
    assert "selects no Ready pod" in status.message


async def test_a_fix_to_a_dependency_is_measured_in_its_caller_too():
    store = Store("errors", "web")
    Service(
        store.world, "shop", "web", lambda _: Behaviour(upstreams=("api",)), ("1",), 2, env={"API": "api:80"}
    ).deploy()
    status = await store.propose(set_variable("ok"))
    assert status.verdict == "Remediated", status.message
    assert [measure.callers[0].requests[0].error_ratio for measure in (status.before, status.after)] == [1, 0]


async def test_a_corrected_service_is_a_remediation():
    store = Store("ok")
    spec = store.world.api.get(kinds.SERVICE, "shop", "api")["spec"]
    store.world.edit(kinds.SERVICE, "shop", "api", spec=spec | {"selector": {"app": "other"}})
    status = await store.propose(patch("Service", spec={"selector": {"app": "api"}}))
    assert status.verdict == "Remediated", status.message


@pytest.mark.parametrize(
    "step", [edit(command=["sh", "-c", "sleep infinity"]), patch("ConfigMap", data={"rules.yaml": "groups: []"})]
)
async def test_a_fix_that_cannot_be_shown_to_work_is_refused(step):
    store = Store("ok")
    store.world.set_config("shop", "api", {"MODE": "ok", "rules.yaml": "- alert: Down\n  expr: up == 0"})
    status = await store.propose(step)
    assert (status.verdict, status.reason) == ("Refused", "HidesSymptom"), status.message


async def test_a_harmful_a_useless_and_a_right_fix_in_succession():
    monitoring = RequestMonitoring(is_proxy=True, is_recorded=True, window="1h").with_known_names()
    store = Store("flaky", monitoring=monitoring, replicas=1, strategy="Recreate")
    for step, verdict in (set_variable("errors"), "Undone"), (USELESS, "Undone"), (set_variable("ok"), "Remediated"):
        status = await store.propose(step)
        assert (status.verdict, store.seconds < 400) == (verdict, True), status.message


async def test_an_expired_approval_does_not_cover_the_outage_of_an_undo():
    store = Store("flaky", replicas=1, strategy="Recreate")
    policy = build_policy(Mode.APPROVE, approval={"expiresAfterSeconds": 60})
    store.world.edit(kinds.REMEDIATION_POLICY, None, "rehearsal", spec=policy.spec.to_json())
    status = await store.propose(USELESS)
    assert (status.verdict, "minHealthyPercent" in status.message) == ("Unverified", True), status.message


async def test_a_removed_probe_is_only_a_doubt_if_no_requests_are_counted():
    status = await Store("unready", monitoring=RequestMonitoring(), port=None).propose(NO_PROBE)
    assert (status.verdict, "kubectl incident undo" in status.message) == ("Unverified", True), status.message
    assert "changes the probe" in str(status.failed_checks)


@pytest.mark.parametrize(("mode", "survivors"), [("unready", 0), ("errors", 2)])
async def test_pods_that_started_with_an_undone_config_map_are_replaced_or_named(mode, survivors):
    store = Store("crash")
    status = await store.propose(patch("ConfigMap", data={"MODE": mode}))
    assert status.verdict == "Undone", status.message
    assert status.message.partition("may still use the undone data")[2].count("api-") == survivors, status.message


async def test_a_pending_alert_shows_harm_where_no_requests_are_counted():
    status = await Store("ok", monitoring=RequestMonitoring(for_seconds=900)).propose(set_variable("errors"))
    assert (status.verdict, "the error ratio" in str(status.failed_checks)) == ("Undone", True), status.message


@pytest.mark.parametrize("step", [USELESS, RESTART], ids=["variable", "restart"])
async def test_a_useless_rollout_fails_soon_while_every_request_fails(step):
    store = Store("errors")
    status = await store.propose(step)
    assert ("did not help" in status.message, store.seconds < 170) == (True, True), (store.seconds, status.message)


async def test_a_completed_restart_is_not_repeated_by_its_undo():
    store = Store("errors")
    status = await store.propose(RESTART)
    await store.wait(60)
    assert "restartedAt" in str(store.world.api.get(kinds.DEPLOYMENT, "shop", "api")["spec"])
    assert (status.verdict, "was undone" in status.message) == ("Unverified", False), status.message

"""Each kind of change that harms a service with ready pods is reverted, automatically or after approval."""

import re
from dataclasses import replace

import pytest

from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Context
from incident_rehearsal._simulator.dataplane.monitoring import RequestCounters, RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_deliberate_edits import merge
from tests.unit.fixes.planning.test_harmful_changes import reroute

SETTINGS = {"LAYOUT": "rows", "MAINTENANCE": "off"}


def application(context: Context) -> Behaviour:
    is_faulty = context.tag == "2" or not {"columns", "on"}.isdisjoint(context.env.values())
    return Behaviour(error_ratio=0.4 * is_faulty, cpu_seconds_per_request=0.06)


class CallerMonitoring(RequestMonitoring):
    """Only web has alerts."""

    def build_rules(self):
        for rule in super().build_rules():
            scoped = re.sub(r"(?<=\w)\[", '{service="web"}[', rule.expression.replace("{", '{service="web",'))
            yield replace(rule, expression=scoped)


class Shop:
    """edge calls web, which calls api. The changes are made to api."""

    def __init__(self, kind=kinds.DEPLOYMENT, monitoring=CallerMonitoring, rollback="safe"):
        world = self.world = World(1)
        self.kind, self.system = kind, RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
        world.add_namespace("shop", managed=True, rollback=rollback)
        for number in range(3):
            world.add_node(f"node-{number}")
        Traffic(world, monitoring())
        world.apply(kinds.CONFIG_MAP, "shop", {"metadata": {"name": "api"}, "data": SETTINGS})
        self.api = Service(world, "shop", "api", application, ("1", "2"), 3, config="api")
        self.api.deploy()
        if kind != kinds.DEPLOYMENT:
            world.api.delete(kinds.DEPLOYMENT, "shop", "api")
            body = self.api.build_deployment()
            del body["spec"]["strategy"], body["spec"]["replicas"]
            body["spec"] |= {"serviceName": "api", "replicas": 3} if kind == kinds.STATEFUL_SET else {}
            world.apply(kind, "shop", body)
        address = {"API_URL": "http://api"}
        self.web = Service(world, "shop", "web", lambda _: Behaviour(upstreams=("api",)), ("1", "2"), 2, env=address)
        self.web.deploy()
        Service(world, "shop", "edge", lambda _: Behaviour(requests_per_second={"web": 10}), ("1",), 1).deploy()
        Service(world, "shop", "next", application, ("2",), 3, port=None).deploy()

    def patch(self, kind, name="api", manager="kubectl-client-side-apply", **patch):
        self.world.api.change(kind, "shop", name, lambda old: merge(old, patch), manager=manager)

    def roll_out(self, **settings):
        (container,) = self.world.api.get(self.kind, "shop", "api")["spec"]["template"]["spec"]["containers"]
        self.patch(self.kind, spec={"template": {"spec": {"containers": [merge(container, settings)]}}})

    def release(self):
        self.roll_out(image=f"{self.api.repository}:2")

    def configure(self, **data):
        self.patch(kinds.CONFIG_MAP, data=data)
        annotations = {"kubectl.kubernetes.io/restartedAt": self.world.clock.now().isoformat()}
        self.patch(self.kind, manager="kubectl-rollout", spec={"template": {"metadata": {"annotations": annotations}}})

    def upgrade(self):
        metadata = {"annotations": {"meta.helm.sh/release-name": "store"}}
        self.patch(kinds.CONFIG_MAP, manager="helm", metadata=metadata, data={"LAYOUT": "columns"})
        for service in (self.api, self.web):
            self.patch(kinds.DEPLOYMENT, service.name, "helm", metadata=metadata)
            service.roll_out(tag="2")

    async def run(self, change):
        def is_decided():
            phases = {incident.get("status", {}).get("phase") for incident in self.world.api.store.scan(kinds.INCIDENT)}
            return bool(phases & {Phase.AWAITING_APPROVAL, Phase.ESCALATED, Phase.RESOLVED})

        await self.system.engine.run(seconds=900)
        change(self)
        await self.system.engine.run(seconds=1500, until=is_decided)
        return max((incident.status for incident in self.system.incidents()), key=lambda status: bool(status.plan))


ROLLBACK, REVERT_CONFIG = "RollbackRollout Deployment/api", "RevertChange ConfigMap/api"
CHANGES = {
    "variable": (lambda shop: shop.roll_out(env=[{"name": "LAYOUT", "value": "columns"}]), [ROLLBACK]),
    "limit": (lambda shop: shop.roll_out(resources={"limits": {"cpu": "150m"}}), [ROLLBACK]),
    "config": (lambda shop: shop.configure(LAYOUT="columns"), [REVERT_CONFIG, "RestartRollout Deployment/api"]),
    "scaling": (lambda shop: shop.patch(shop.kind, spec={"replicas": 1}), ["RevertChange Deployment/api"]),
    "service": (
        lambda shop: shop.patch(kinds.SERVICE, spec={"selector": {"app": "next"}}),
        ["RevertChange Service/api"],
    ),
    "helm": (Shop.upgrade, [REVERT_CONFIG, ROLLBACK, "RollbackRollout Deployment/web"]),
}


def assert_fixed(status, writes):
    assert (status.cause, status.outcome) == (Cause.HARMFUL_CHANGE, Outcome.REMEDIATED), status.message
    (attempt,) = status.execution.attempts
    assert [f"{step.action} {step.target.short_ref}" for step in attempt.steps] == writes


@pytest.mark.parametrize("kind", [kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET], ids=lambda kind: kind.kind)
async def test_release_of_a_dependency_is_rolled_back(kind):
    assert_fixed(await Shop(kind).run(Shop.release), [f"RollbackRollout {kind.kind}/api"])


@pytest.mark.parametrize("name", CHANGES)
async def test_harmful_edit_of_a_dependency_is_reverted(name):
    change, writes = CHANGES[name]
    assert_fixed(await Shop().run(change), writes)


async def test_maintenance_switch_waits_for_approval():
    status = await Shop(monitoring=RequestMonitoring, rollback="").run(lambda s: s.configure(MAINTENANCE="on"))
    assert (status.phase, status.execution.attempts) == (Phase.AWAITING_APPROVAL, []), status.message
    assert status.plan.lacks_only_declaration


@pytest.mark.parametrize(("delay", "evidence"), [(5, "its dependency"), (130, "healthy for a while")])
async def test_contradicted_release_is_escalated_with_its_command_and_no_plan(delay, evidence):
    def fail_api():
        for pod, container in shop.world.kubelet.running():
            if pod["metadata"]["name"].startswith("api"):
                container.behaviour = replace(container.behaviour, error_ratio=0.4)

    shop = Shop(monitoring=RequestMonitoring)
    await shop.run(lambda _: (shop.web.roll_out(tag="2"), shop.world.clock.after(delay, fail_api)))
    await shop.system.engine.run(seconds=60)
    by_target = {incident.spec.target_ref.name: incident.status for incident in shop.system.incidents()}
    assert all(status.plan is None or status.plan.only_asks for status in by_target.values())
    assert Phase.ESCALATED in {status.phase for status in by_target.values()}
    top, *others = by_target["web"].hypotheses
    assert (top.cause, evidence in top.summary[:280]) == (Cause.UNKNOWN, True)
    assert "Deployment/web if no other cause is found: kubectl incident revert" in others[0].facts["remedy"]


@pytest.mark.parametrize("kind", [kinds.INGRESS, kinds.HTTP_ROUTE], ids=lambda kind: kind.kind)
async def test_harmful_route_is_reverted(kind):
    shop = Shop()
    working, broken = (reroute(kind.kind, "", backend)[0]["spec"] for backend in ("web", "retired"))
    shop.world.apply(kind, "shop", {"metadata": {"name": "web"}, "spec": working})

    counters = RequestCounters()

    def scrape_controller():
        """Stand in for an ingress controller, which the simulator lacks."""
        is_broken = shop.world.api.get(kind, "shop", "web")["spec"] != working
        counters.add("/", 50, 0.0 if is_broken else 1.0, 0.01)
        return RequestMonitoring().export({"namespace": "shop", "service": "web"}, counters)

    shop.world.prometheus.exporters["http"] = scrape_controller
    status = await shop.run(lambda _: shop.patch(kind, "web", spec=broken))
    assert_fixed(status, [f"RevertChange {kind.kind}/web"])
    assert "retired" in status.hypotheses[0].summary.partition(";")[0]

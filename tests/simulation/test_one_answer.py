"""The page that on-call reads has the answer, wherever in the cluster it was found."""

import pytest

from incident_commander._processes.gateway.alerts.receiver import Receiver
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander._reporting.history.audience import may_recall
from incident_commander._reporting.history.memory import build_pattern
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.meta import format_time
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_deliberate_edits import merge


def crash_in_release_2(context):
    return Behaviour(exit_after=1.0, exit=Exit(1, ("panic: no price list",))) if context.tag == "2" else Behaviour()


class Shop:
    """No setting shows that web calls prices."""

    def __init__(self, mode=Mode.APPROVE, namespace="shop"):
        self.world, self.pager = World(1), Pager()
        self.system = RehearsedSystem(self.world, policies=[build_policy(mode)], destinations={"pager": self.pager})
        self.world.add_node("node-1")
        for name in sorted({"shop", namespace}):
            self.world.add_namespace(name, managed=True, rollback="safe")
        Service(self.world, "shop", "web", lambda _: Behaviour(), ("1",), 1).deploy()
        self.prices = Service(self.world, namespace, "prices", crash_in_release_2, ("1", "2"), 1)
        self.prices.deploy()
        self.system.engine.receiver = self._receive_as_warning

    async def _receive_as_warning(self, payload):
        alerts = [alert | {"labels": alert["labels"] | {"severity": "warning"}} for alert in payload["alerts"]]
        await self.system.receive(payload | {"alerts": alerts})

    def report(self, *alert_names):
        firing = {"status": "firing", "startsAt": format_time(self.world.clock.now())}
        labels = {"namespace": "shop", "deployment": "web"}
        alerts = [firing | {"fingerprint": "f" * 16, "labels": labels | {"alertname": name}} for name in alert_names]
        target = {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "shop", "name": "web"}
        spec = {"targetRef": target, "severity": "Critical", "alerts": alerts}
        self.world.apply(kinds.INCIDENT, "shop", kinds.INCIDENT.body(metadata={"name": "web"}, spec=spec))

    def edit_service(self, **spec):
        self.world.api.change(
            kinds.SERVICE,
            self.prices.namespace,
            "prices",
            lambda old: merge(old, {"spec": spec}),
            manager="kubectl-edit",
        )

    async def wait(self, seconds):
        await self.system.engine.run(seconds=seconds)
        return self.system.incidents()


@pytest.mark.parametrize(("delay", "messages"), [(0, 2), (200, 1)])
async def test_an_unexplained_page_shows_the_cause_and_plan_of_its_neighbour(delay, messages):
    shop = Shop()
    await shop.wait(700)
    shop.prices.roll_out(tag="2")
    await shop.wait(delay)
    shop.report("OrdersDropped")
    prices, web = map(build_pattern, await shop.wait(240))
    pages = [notice.message for notice in shop.pager.notices if notice.name == "web"]
    assert len(pages) == messages
    assert pages[-1].startswith("Probably related: Deployment/prices")
    assert all(part in pages[-1] for part in ("no price list", "revision 1", prices.name))
    assert not may_recall(prices, web)
    assert not may_recall(web, prices)


@pytest.mark.parametrize(
    ("spec", "outcome"),
    [({"sessionAffinity": "ClientIP"}, Outcome.SELF_HEALED), ({"selector": {"app": "price"}}, Outcome.ESCALATED)],
)
async def test_a_triggered_incident_reports_on_the_namespace(spec, outcome):
    shop = Shop(Mode.AUTO)
    await shop.wait(400)
    shop.edit_service(**spec)
    await shop.wait(20)
    shop.report()
    status = (await shop.wait(80))[-1].status
    assert (status.outcome, status.execution.attempts) == (outcome, []), status.message
    assert "changed in the last hour: Service/prices" in status.message
    assert "Services (2)" in status.message


@pytest.mark.parametrize(("selector", "phases"), [("price", [Phase.AWAITING_APPROVAL]), ("prices", [])])
async def test_the_owners_of_a_broken_service_are_offered_its_revert(selector, phases):
    shop = Shop(Mode.AUTO, "bank")
    await shop.wait(400)
    shop.edit_service(selector={"app": selector})
    refused = Exit(1, ("FATAL dial tcp prices.bank.svc:80: connect: connection refused",))
    Service(shop.world, "shop", "till", lambda _: Behaviour(exit_after=1.0, exit=refused), ("1",), 1).deploy()
    gateway = Receiver(
        shop.world.cluster(service_account("gateway")), shop.world.clock, GatewaySettings(), GatewayMetrics()
    )
    for _ in range(10):
        await shop.wait(30)
        await gateway.forwarder.reconcile()
    incidents = shop.system.incidents("bank")
    assert [incident.status.phase for incident in incidents] == phases, [
        i.status.message for i in shop.system.incidents()
    ]
    assert all(incident.status.action == "RevertChange" and "shop" not in str(incident.spec) for incident in incidents)

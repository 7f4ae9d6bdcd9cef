"""A failing dependency in a consenting namespace gets its own Incident, and is fixed under its own policy."""

import pytest

from incident_commander._processes.gateway.alerts.receiver import Receiver
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander.api import kinds
from incident_commander.api.forwarding import ACCEPT_ALERTS_FROM, FORWARD_ALERTS_TO, FORWARDED_TO
from incident_commander.api.incident import Outcome
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

pytestmark = pytest.mark.slow


async def test_a_dependencys_release_is_rolled_back_on_the_callers_series():
    world = World(1, rules=())
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    world.add_node("node-1")
    for name, consent in {"shop": {FORWARD_ALERTS_TO: "bank"}, "bank": {ACCEPT_ALERTS_FROM: "shop"}}.items():
        metadata = world.add_namespace(name, managed=True, rollback="safe")["metadata"]
        world.edit(kinds.NAMESPACE, None, name, metadata={**metadata, "annotations": metadata["annotations"] | consent})

    async def receive_only_shop(payload):
        await system.receive(payload | {"alerts": [a for a in payload["alerts"] if a["labels"]["namespace"] == "shop"]})

    system.engine.receiver = receive_only_shop
    Traffic(world, RequestMonitoring())
    tags = ("1", "confidential")
    ledger = Service(world, "bank", "ledger", lambda c: Behaviour(error_ratio=0.5 * (c.tag != "1")), tags, 2)
    ledger.deploy()
    Service(world, "shop", "web", lambda _: Behaviour(upstreams=("ledger.bank.svc",)), ("1",), 1).deploy()
    Service(world, "shop", "edge", lambda _: Behaviour(requests_per_second={"web": 10}), ("1",), 1).deploy()
    await system.engine.run(seconds=1200)
    ledger.roll_out(tag="confidential")
    gateway = Receiver(world.cluster(service_account("gateway")), world.clock, GatewaySettings(), GatewayMetrics())
    for _ in range(80):
        await system.engine.run(seconds=15)
        await gateway.forwarder.reconcile()
        if system.incidents("bank") and system.settled():
            break

    (caller,) = system.incidents("shop")
    assert "forwarded to namespace bank" in caller.status.hypotheses[0].summary
    (callee,) = system.incidents("bank")
    assert caller.metadata.annotations[FORWARDED_TO] == callee.key
    assert "confidential" not in str(caller)
    assert callee.status.outcome is Outcome.REMEDIATED, callee.status.message

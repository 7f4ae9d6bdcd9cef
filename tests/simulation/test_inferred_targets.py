"""How an alert identifies its workload does not change the result. One that may be foreign is only escalated."""

import json

import pytest

from incident_commander._facts.intake.payload import parse_notification
from incident_commander._processes.gateway.alerts.receiver import Receiver
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

pytestmark = pytest.mark.slow


async def release_failing_version(labels):
    """Return the Incident and the writes that follow if the error alert arrives with these labels."""
    world = World(1, rules=())
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    world.add_node("node-1")
    world.add_namespace("shop", managed=True, rollback="safe")
    settings = GatewaySettings(cluster_labels={"cluster": "east"})
    gateway = Receiver(world.cluster(service_account("gateway")), world.clock, settings, GatewayMetrics())

    async def relabel(payload):
        alerts = [
            alert | {"labels": {"alertname": alert["labels"]["alertname"]} | labels} for alert in payload["alerts"]
        ]
        await gateway.receive(parse_notification(json.dumps(payload | {"alerts": alerts}).encode(), world.clock.now()))

    system.engine.receiver = relabel
    Traffic(world, RequestMonitoring())
    web = Service(world, "shop", "web", lambda c: Behaviour(error_ratio=0.5 * (c.tag == "2")), ("1", "2"), 2)
    web.deploy()
    Service(world, "shop", "edge", lambda _: Behaviour(requests_per_second={"web": 10}), ("1",), 1).deploy()
    await system.engine.run(seconds=1200)
    web.roll_out(tag="2")
    await system.engine.run(seconds=1200, until=lambda: system.settled() or bool(list_foreign_writes(system)))
    (incident,) = system.incidents()
    return incident, list_foreign_writes(system)


@pytest.mark.parametrize(
    "labels",
    [
        {"namespace": "shop", "service": "web"},
        {"namespace": "shop", "deployment": "web"},
        {"destination_workload_namespace": "unknown", "destination_service": "web.shop.svc"},
        {"slo_service": "web"},
    ],
)
async def test_every_name_of_the_workload_leads_to_the_same_fix(labels):
    incident, writes = await release_failing_version(labels)
    assert (incident.status.target, incident.status.cause, len(writes)) == ("Deployment/web", "HarmfulChange", 1)


@pytest.mark.parametrize("labels", [{"namespace": "shop", "cluster": "west"}, {"namespace": "payroll"}])
async def test_a_doubtful_alert_is_escalated_without_a_write(labels):
    incident, writes = await release_failing_version({"service": "web"} | labels)
    assert (incident.status.phase, writes) == (Phase.ESCALATED, []), incident.status.message


async def test_a_fault_of_the_alerted_service_loses_no_confidence_in_its_workloads_incident():
    world = World(1, rules=())
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    world.add_node("node-1")
    world.add_namespace("shop", managed=True, rollback="safe")
    Service(world, "shop", "web", lambda _: Behaviour(), ("1",), 2).deploy()
    await system.engine.run(seconds=1000)
    spec = world.api.get(kinds.SERVICE, "shop", "web")["spec"]
    world.edit(kinds.SERVICE, "shop", "web", spec=spec | {"ports": [spec["ports"][0] | {"targetPort": "typo"}]})
    await system.engine.run(seconds=90)
    await system.receive({"alerts": [{"labels": {"alertname": "TargetDown", "namespace": "shop", "service": "web"}}]})
    await system.engine.run(seconds=30)
    status = system.incidents()[0].status
    assert (status.target, status.cause, status.confidence) == ("Deployment/web", "ServiceWrongPort", 90)

"""Change analysis with 30 s scrapes and no alert rule. web calls api."""

from dataclasses import replace
from unittest.mock import AsyncMock

import pytest

from incident_commander._core.ports import PatchType
from incident_commander._processes.scanner.detection.changes import watch
from incident_commander._processes.scanner.detection.queue_watch import QueueWatch
from incident_commander.api import kinds
from incident_commander.api.incident import AlertStatus, Outcome
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Image
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.detection import DETECTOR
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_deliberate_edits import merge
from tests.simulation.test_release_watch import APPLICATION, PROXY, queries  # noqa: F401

MAX_DETECTION_SECONDS = 90


class Shop:
    def __init__(self, monitoring=APPLICATION, mode=Mode.OBSERVE, **spec):
        world = self.world = World(1, target_labels=True)
        policy = build_policy(mode, **{"detection": "Watch", "verification": {"windowSeconds": 180}, **spec})
        self.system = RehearsedSystem(world, policies=[policy])
        world.add_namespace("shop", managed=True, rollback="safe")
        world.add_node("node", cpu="32", memory="64Gi")
        Traffic(world, replace(monitoring, is_lazy=True))
        calling = Behaviour(upstreams=("api",))
        serving = Behaviour(cpu_seconds_per_request=0.01)
        self.api = Service(world, "shop", "api", lambda _: serving, ("1", "2"), 1, strategy="Recreate")
        self.web = Service(world, "shop", "web", lambda _: calling, ("1", "2"), 2, env={"API": "http://api"})
        users = Service(world, "shop", "users", lambda _: Behaviour(requests_per_second={"web": 5}), ("1",), 1)
        for service in (self.api, self.web, users):
            service.deploy()

    def patch(self, kind, name, **patch):
        self.world.api.change(kind, "shop", name, lambda old: merge(old, patch), manager="kubectl-patch")

    def scale(self, replicas, name="api"):
        self.patch(kinds.DEPLOYMENT, name, spec={"replicas": replicas})

    def switch_service(self):
        self.patch(kinds.SERVICE, "api", spec={"selector": {"app": "other"}})

    def start_job(self, requests_per_second):
        load = Behaviour(requests_per_second={"api": requests_per_second})
        client = Service(self.world, "shop", "export", lambda _: load, ("1",), 1, env={"API": "http://api"})
        self.world.registry.publish(Image(client.repository, frozenset(client.tags), client.program))
        pod = client.build_deployment()["spec"]["template"]["spec"] | {"restartPolicy": "Never"}
        self.world.apply(kinds.JOB, "shop", {"metadata": {"name": "export"}, "spec": {"template": {"spec": pod}}})

    async def wait(self, seconds):
        await self.system.engine.run(seconds=seconds)
        return self.system.incidents()

    @property
    def verdicts(self):
        events = (event for event in self.world.api.store.scan(kinds.EVENT) if event["reason"].startswith("Change"))
        return {(event["involvedObject"]["name"], event["reason"]) for event in events}


DENY_ALL = {"metadata": {"name": "deny"}, "spec": {"podSelector": {"matchLabels": {"app": "api"}}, "ingress": []}}
FAULTS = {
    "scaled to zero": lambda shop: shop.scale(0),
    "workload deleted": lambda shop: shop.world.api.delete(kinds.DEPLOYMENT, "shop", "api"),
    "Service deleted": lambda shop: shop.world.api.delete(kinds.SERVICE, "shop", "api"),
    "NetworkPolicy created": lambda shop: shop.world.apply(kinds.NETWORK_POLICY, "shop", DENY_ALL),
    "Job started": lambda shop: shop.start_job(5000),
}


@pytest.mark.parametrize("fault", FAULTS)
async def test_a_harmful_change_of_a_dependency_opens_an_incident_on_its_caller(fault):
    shop = Shop()
    await shop.wait(200)
    FAULTS[fault](shop)
    (incident,) = await shop.wait(MAX_DETECTION_SECONDS)
    (alert,) = incident.spec.alerts
    assert (alert.name, alert.labels["deployment"]) == ("DetectedRegression", "web")
    assert "after the change to " in alert.annotations["summary"]


async def test_a_switched_service_is_reverted_and_verified():
    shop = Shop(mode=Mode.APPROVE)
    Service(shop.world, "shop", "other", lambda _: Behaviour(error_ratio=1), ("1",), 1, port=None).deploy()
    await shop.wait(380)
    shop.switch_service()
    (incident,) = await shop.wait(MAX_DETECTION_SECONDS + 30)
    approval = {"approver": "ana", "decision": "Approve", "planDigest": incident.status.plan.digest}
    body = {"spec": {"approval": approval}}
    await shop.world.cluster("ana").patch(
        kinds.INCIDENT, "shop", incident.metadata.name, body, patch_type=PatchType.MERGE
    )
    (incident,) = await shop.wait(330)
    status = incident.status
    assert (status.outcome, status.action) == (Outcome.REMEDIATED, "RevertChange"), status.message


async def test_a_path_gets_one_alert_that_lasts_while_its_workload_has_no_pods_and_survives_a_restart():
    shop = Shop(PROXY)
    await shop.wait(200)
    shop.scale(0)
    await shop.wait(MAX_DETECTION_SECONDS)
    shop.system.engine.stop(DETECTOR)
    shop.system.engine.start(DETECTOR)
    (incident,) = await shop.wait(45)
    assert [(alert.labels["deployment"], alert.status) for alert in incident.spec.alerts] == [("api", "firing")]
    assert shop.verdicts == {("api", "ChangeRegressed"), ("web", "ChangeRegressed")}
    shop.scale(1)
    (incident,) = await shop.wait(150)
    assert [alert.status for alert in incident.spec.alerts] == [AlertStatus.RESOLVED]


async def test_no_change_is_analysed_if_the_policy_turns_detection_off():
    shop = Shop(detection="Alerts", match={"namespaces": ["shop"]})
    await shop.wait(200)
    shop.switch_service()
    assert not await shop.wait(MAX_DETECTION_SECONDS)
    assert not shop.verdicts


@pytest.mark.slow
async def test_routine_operations_open_no_incident():
    """The operations of ``e2e/recovery/operations.yaml``, as closely after each other as its shortest pause."""
    shop = Shop()
    world, preview = shop.world, Service(shop.world, "shop", "preview", lambda _: Behaviour(), ("1",), 1)

    def delete_pods():
        for pod in list(world.api.store.scan(kinds.POD)):
            if pod["metadata"]["name"].startswith("api-"):
                world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])

    def cordon(is_cordoned):
        world.api.change(kinds.NODE, None, "node", lambda old: merge(old, {"spec": {"unschedulable": is_cordoned}}))

    operations = [
        (lambda: shop.scale(0), 61),
        (lambda: shop.scale(1), 200),
        (lambda: shop.scale(2), 20),
        (lambda: shop.scale(1), 20),
        (lambda: shop.scale(0), 61),
        (lambda: shop.scale(1), 30),
        (lambda: shop.start_job(5), 20),
        (lambda: shop.api.roll_out(tag="2"), 30),
        (lambda: shop.web.roll_out(tag="2"), 30),
        (preview.deploy, 30),
        (delete_pods, 20),
        (lambda: world.api.delete(kinds.DEPLOYMENT, "shop", "preview"), 40),
        (lambda: world.api.delete(kinds.SERVICE, "shop", "preview"), 20),
        (lambda: (cordon(True), delete_pods()), 30),
        (lambda: cordon(False), 100),
    ]
    await shop.wait(200)
    for number, (operate, seconds) in enumerate(operations):
        operate()
        assert not await shop.wait(seconds), number
    assert {name for name, _ in shop.verdicts} == {"api", "web"}


async def test_many_changes_take_turns(monkeypatch, queries):  # noqa: F811
    monkeypatch.setattr(watch, "MAX_READS_PER_LOOK", 2)
    monkeypatch.setattr(watch, "MAX_ANALYSES_PER_LOOK", 1)
    monkeypatch.setattr(QueueWatch, "reconcile", AsyncMock())  # It looks for a new workload's queues every minute.
    world, namespaces = World(1), [f"shop-{number}" for number in range(5)]
    system = RehearsedSystem(world, policies=[build_policy(Mode.OBSERVE, detection="Watch")])
    world.add_node("node")
    for namespace in namespaces:
        world.add_namespace(namespace)
        Service(world, namespace, "api", lambda _: Behaviour(), ("1",), 1).deploy()
    await system.engine.run(seconds=130)
    for namespace in namespaces:
        world.api.delete(kinds.SERVICE, namespace, "api")
    reads, analysed = [], []
    for _ in range(11):
        known = len(world.audit.entries)
        await system.engine.run(seconds=15)
        calls = [entry.call for entry in world.audit.entries[known:] if entry.call.user.endswith(DETECTOR)]
        reads.append(len({call.namespace for call in calls if call.resource == "pods"}))
        analysed.append(sum(any(name in query.promql for query in queries) for name in namespaces))
        queries.clear()
    assert (reads[:3], sum(reads), calls) == ([2, 2, 1], 5, [])
    assert (max(analysed), sum(analysed)) == (1, 5)

"""Queue workers, from a backlog to the outcome. Scrapes are 30 s apart, and faults follow four minutes of history."""

from dataclasses import replace

import pytest

from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import AlertStatus, Outcome, Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.dataplane.broker import BrokerQueue
from incident_rehearsal._simulator.dataplane.queue_exporters import CLOUDWATCH_EXPORTER, YACE, KafkaExporter
from incident_rehearsal._simulator.detection import DETECTOR
from incident_rehearsal._simulator.gitops import APPLICATION, SimulatedGitOps
from incident_rehearsal._simulator.prometheus.rules import DEFAULT_RULES, Rule
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.test_deliberate_edits import merge

HEALTHY = Behaviour(messages_per_second={"orders": 3}, upstreams=("pricing",))
TAGS = {
    "1": HEALTHY,
    "2": HEALTHY,
    "slow-start": replace(HEALTHY, ready_after=50),
    "requeues": replace(HEALTHY, messages_per_second={"orders": 0}),
    "slow": replace(HEALTHY, messages_per_second={"orders": 0.8}),
    "discards": replace(HEALTHY, discards_messages=True),
    "moved": replace(HEALTHY, messages_per_second={"orders-v2": 3}),
    "crashes": Behaviour(exit_after=1, exit=Exit(1, ("panic: nil map",))),
}
BACKLOG = Rule("OrdersWaiting", "rabbitmq_queue_messages > 200", for_seconds=30)


def consume(context):
    if context.env["QUEUE_NAME"] != "orders":
        return replace(HEALTHY, messages_per_second={})
    return TAGS["slow" if context.env.get("BATCH") == "1" else context.tag]


class Shop:
    """Two workers that can take six of the four messages that arrive each second."""

    def __init__(self, rules=(), broker="shop", strategy="RollingUpdate", seed=1, exporter=None, **spec):
        world = self.world = World(seed, rules=rules, scrape_seconds=30, noise=True)
        groups = {"namespaceGroups": [{"name": "shop", "namespaces": ["shop", broker]}]} if broker != "shop" else {}
        spec = {"detection": "Watch", "verification": {"windowSeconds": 240}, **groups, **spec}
        self.git = SimulatedGitOps(world) if "gitOps" in spec else None
        self.system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO, **spec)], gitops=self.git)
        for namespace in sorted({"shop", broker}):
            world.add_namespace(namespace, managed=True, rollback="safe")
        world.add_node("node-1", cpu="16")
        world.set_config("shop", "worker", {"QUEUE_NAME": "orders", "BATCH": "20"})
        self.env = {"PRICING_URL": "http://pricing"}
        self.env |= {} if exporter else {"AMQP_URL": f"amqp://rabbitmq.{broker}.svc:5672/"}
        self.worker = Service(
            world,
            "shop",
            "worker",
            consume,
            tuple(TAGS),
            2,
            env=self.env,
            config="worker",
            strategy=strategy,
            port=None,
        )
        Service(world, broker, "rabbitmq", lambda _: Behaviour(), ("1",), 1, port=5672).deploy()
        self.is_pricing_up = True
        pricing = Behaviour(accepts_probes=lambda: self.is_pricing_up)
        versions = {"1": pricing, "slow": replace(pricing, delay_seconds=1)}
        self.pricing = Service(world, "shop", "pricing", lambda context: versions[context.tag], tuple(versions), 1)
        self.pricing.deploy()
        self.worker.deploy()
        if self.git:
            worker = world.api.change(kinds.DEPLOYMENT, "shop", "worker", self.git.mark, manager=self.git.manager)
            self.git.adopt([worker])
        self.queue = BrokerQueue(world, broker, "rabbitmq", "orders", 4, exporter)

    async def wait(self, seconds):
        await self.system.engine.run(seconds=seconds)
        return self.system.incidents()

    async def reach(self, *phases):
        def has_reached():
            return any(incident.status.phase in phases for incident in self.system.incidents())

        await self.system.engine.run(seconds=2400, until=has_reached)
        (incident,) = self.system.incidents()
        assert incident.status.phase in phases, incident.status.message
        return incident

    async def finish(self):
        return await self.reach(Phase.RESOLVED, Phase.ESCALATED, Phase.CLOSED, Phase.AWAITING_APPROVAL)

    async def approve(self, action):
        incident = await self.finish()
        status = incident.status
        assert (status.phase, status.action, self.writes) == (Phase.AWAITING_APPROVAL, action, []), status.message
        request = {k: v for k, v in status.approval.to_json().items() if k in ("planDigest", "permissions")}
        approval = {"decision": "Approve", "approver": "ann", **request}
        self.patch(kinds.INCIDENT, incident.metadata.name, spec={"approval": approval})
        await self.wait(10)
        return incident

    def patch(self, kind, name, **patch):
        self.world.api.change(kind, "shop", name, lambda old: merge(old, patch), manager="kubectl-patch")

    def hang(self):
        self.queue.hung |= {pod["metadata"]["name"] for pod in self.world.api.store.scan(kinds.POD, "shop")}

    def autoscale(self, **metadata):
        cpu = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 80}}
        spec = {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "worker"},
            "minReplicas": 2,
            "maxReplicas": 3,
            "metrics": [{"type": "Resource", "resource": cpu}],
        }
        body = {"metadata": {"name": "worker", **metadata}, "spec": spec}
        self.world.apply(kinds.HORIZONTAL_POD_AUTOSCALER, "shop", body)

    @property
    def writes(self):
        resources = (entry.call.resource for entry in list_foreign_writes(self.system))
        return [resource for resource in resources if resource != APPLICATION.resource]


async def start(**options):
    shop = Shop(**options)
    await shop.wait(250)
    return shop


def assert_remediated(incident):
    assert incident.status.outcome is Outcome.REMEDIATED, incident.status.message


async def test_a_move_to_another_queue_is_not_rolled_back_for_the_messages_left_behind():
    shop = await start()
    successor = BrokerQueue(shop.world, "shop", "rabbitmq", "orders-v2", 0)
    shop.worker.roll_out(tag="moved")
    await shop.wait(20)
    shop.queue.published_per_second, successor.published_per_second = 0, 4
    await shop.wait(300)
    assert (shop.writes, successor.backlog < 50) == ([], True)


@pytest.mark.parametrize(("tag", "broker"), [("requeues", "brokers"), ("slow", "shop"), ("discards", "shop")])
async def test_a_harmful_release_is_detected_and_rolled_back(tag, broker):
    shop = await start(broker=broker)
    released_at = shop.world.clock.now()
    shop.worker.roll_out(tag=tag)
    incident = await shop.finish()
    assert_remediated(incident)
    (alert,), top = incident.spec.alerts, incident.status.hypotheses[0]
    assert (alert.name, alert.status, incident.status.action) == ("DetectedBacklog", "resolved", "RollbackRollout")
    assert (alert.starts_at - released_at).total_seconds() <= 135
    assert "consumption of queue orders fell" in top.summary
    assert "request" not in top.summary


async def test_without_detection_a_backlog_alert_leads_to_the_rollback():
    shop = await start(detection="Alerts", rules=[BACKLOG])
    shop.worker.roll_out(tag="requeues")
    incident = await shop.finish()
    assert ([alert.name for alert in incident.spec.alerts], incident.status.action) == (
        [BACKLOG.alert],
        "RollbackRollout",
    )
    assert_remediated(incident)


async def test_an_edit_that_renames_the_queue_is_reverted():
    shop = await start()
    shop.worker.roll_out(env=shop.env | {"QUEUE_NAME": "order"})
    incident = await shop.finish()
    assert incident.status.action == "RollbackRollout"
    assert_remediated(incident)


async def test_a_harmful_config_map_edit_is_reverted():
    shop = await start()
    shop.patch(kinds.CONFIG_MAP, "worker", data={"BATCH": "1"})
    shop.worker.roll_out(env=shop.env | {"RELOAD": "1"})
    offer = await shop.finish()
    assert "RevertChange" in [step.action for step in offer.status.plan.steps]
    await shop.approve(offer.status.action)
    assert_remediated(await shop.finish())


@pytest.mark.parametrize("replicas", [0, 1])
async def test_a_scale_down_that_leaves_a_backlog_is_reverted(replicas):
    shop = await start(rules=[BACKLOG])
    shop.patch(kinds.DEPLOYMENT, "worker", spec={"replicas": replicas})
    if not replicas:  # No declaration covers starting a stopped workload.
        await shop.approve("RevertChange")
    assert_remediated(await shop.finish())


async def test_a_silent_hang_gets_a_restart_that_stays_while_the_backlog_drains():
    shop = await start(rules=[BACKLOG], broker="brokers")
    shop.hang()
    await shop.wait(400)
    offer = await shop.approve("RestartRollout")
    assert offer.status.plan.cause is Cause.CONSUMER_STALLED
    incident = await shop.finish()
    assert_remediated(incident)
    assert AlertStatus.FIRING in [alert.status for alert in incident.spec.alerts]
    await shop.wait(120)
    assert (len(shop.system.incidents()), len(shop.writes)) == (1, 1)


async def test_a_teams_own_runbook_comes_first():
    shop = await start(detection="Alerts", rules=[BACKLOG])
    check = {"name": "backlog", "query": "max(rabbitmq_queue_messages)", "operator": ">", "threshold": "200"}
    steps = [{"name": "restart", "action": "RestartRollout"}]
    spec = {"match": {"alerts": [BACKLOG.alert], "promql": [check]}, "steps": steps}
    shop.world.apply(kinds.RUNBOOK, None, kinds.RUNBOOK.body(metadata={"name": "restart-worker"}, spec=spec))
    shop.hang()
    incident = await shop.reach(Phase.VOTING)
    assert incident.status.plan.runbook == "restart-worker"


async def test_a_purge_with_stopped_producers_is_no_recovery():
    shop = await start(rules=[BACKLOG])
    shop.hang()
    await shop.approve("RestartRollout")
    shop.queue.backlog = shop.queue.published_per_second = 0
    incident = await shop.finish()
    assert (incident.status.phase, incident.status.outcome) == (Phase.ESCALATED, Outcome.INCONCLUSIVE)


async def test_a_purge_does_not_heal_a_hung_worker():
    shop = await start(detection="Alerts", rules=[replace(BACKLOG, expression="rabbitmq_queue_messages > 1500")])
    shop.hang()
    await shop.finish()
    shop.queue.backlog = 0
    (incident,) = await shop.wait(330)
    assert (incident.spec.alerts[0].status, incident.status.outcome) == (AlertStatus.RESOLVED, None)


async def test_a_worker_that_stops_crashing_but_consumes_nothing_is_not_remediated():
    shop = await start(detection="Alerts", rules=DEFAULT_RULES, strategy="Recreate")
    shop.worker.roll_out(tag="crashes")
    shop.world.clock.every(1, shop.hang)
    status = (await shop.finish()).status
    assert (status.phase, len(shop.writes)) == (Phase.ESCALATED, 1), status.message
    assert "consumption of queue orders fell" in status.message


@pytest.mark.parametrize(("has_hpa", "action"), [(False, "ScaleWorkload"), (True, "PatchHPA")])
async def test_lasting_demand_gets_capacity_despite_a_release(has_hpa, action):
    shop = Shop(rules=[BACKLOG])
    if has_hpa:
        shop.autoscale()
    await shop.wait(250)
    shop.worker.roll_out(tag="2")
    shop.queue.published_per_second = 10
    await shop.approve(action)
    assert_remediated(await shop.finish())
    for hpa in shop.world.api.store.scan(kinds.HORIZONTAL_POD_AUTOSCALER, "shop"):
        assert hpa["spec"]["minReplicas"] < hpa["spec"]["maxReplicas"]


async def test_an_autoscaler_that_keda_owns_is_not_patched():
    shop = Shop(rules=[BACKLOG])
    owner = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "name": "worker", "uid": "1", "controller": True}
    shop.autoscale(ownerReferences=[owner])
    await shop.wait(250)
    shop.queue.published_per_second = 10
    status = (await shop.finish()).status
    assert (status.phase, shop.writes) == (Phase.ESCALATED, [])
    assert "ScaledObject worker" in status.hypotheses[0].facts["remedy"]


async def test_a_failing_broker_causes_no_write_to_the_worker():
    shop = await start(rules=[BACKLOG])
    shop.queue.is_frozen, shop.queue.backlog = True, 300
    status = (await shop.finish()).status
    assert (status.phase, status.hypotheses[0].cause, shop.writes) == (Phase.ESCALATED, Cause.DEPENDENCY_DOWN, [])


async def test_a_worker_with_a_failing_dependency_is_not_restarted():
    shop = await start()
    shop.is_pricing_up = False
    status = (await shop.reach(Phase.EXECUTING, Phase.VERIFYING, Phase.AWAITING_APPROVAL, Phase.ESCALATED)).status
    assert status.hypotheses[0].object.name == "pricing"
    assert Cause.CONSUMER_STALLED not in [hypothesis.cause for hypothesis in status.hypotheses]


async def test_a_worker_whose_new_errors_name_a_ready_dependency_is_not_restarted():
    shop = await start()
    shop.hang()

    def log_error():
        for _, container in (entry for entry in shop.world.kubelet.running() if entry[1].name == "worker"):
            container.write_log("ERROR task failed: POST http://pricing/quote returned 500 Internal Server Error")

    shop.world.clock.every(3, log_error)
    status = (await shop.finish()).status
    assert (status.phase, status.hypotheses[0].object.name) == (Phase.ESCALATED, "pricing"), status.message


async def test_the_release_of_a_slow_dependency_is_rolled_back():
    shop = await start()
    shop.pricing.roll_out(tag="slow")
    await shop.approve("RollbackRollout")
    incident = await shop.finish()
    assert_remediated(incident)
    assert [step.target.name for step in incident.status.plan.steps] == ["pricing"]


async def test_a_producers_release_is_suspected_when_its_messages_are_not_consumed():
    shop = Shop()
    env = shop.env | {"QUEUE_NAME": "orders"}
    producer = Service(shop.world, "shop", "order-producer", lambda _: Behaviour(), ("1", "2"), 1, env=env)
    producer.deploy()
    await shop.wait(250)
    producer.roll_out(tag="2")
    shop.hang()
    offer = await shop.approve("RollbackRollout")
    assert [step.target.name for step in offer.status.plan.steps] == ["order-producer"]


@pytest.mark.parametrize(("tag", "verdict"), [("2", "ReleaseGood"), ("requeues", "ReleaseRegressed")])
async def test_a_release_gets_a_verdict_from_its_queue(tag, verdict):
    shop = await start()
    shop.worker.roll_out(tag=tag)
    incidents = await shop.wait(360)
    reasons = [event["reason"] for event in shop.world.api.store.scan(kinds.EVENT)]
    assert [reason for reason in reasons if reason.startswith("Release")] == [verdict]
    assert [alert.name for incident in incidents for alert in incident.spec.alerts] == ["DetectedBacklog"] * (
        tag != "2"
    )


async def test_bursts_harmless_releases_and_scaling_to_zero_open_no_incident():
    shop = await start(strategy="Recreate")
    shop.worker.roll_out(tag="slow-start")
    await shop.wait(300)
    shop.queue.published_per_second = 30
    await shop.wait(180)
    shop.queue.published_per_second = 4
    shop.worker.roll_out(tag="2")
    await shop.wait(240)
    shop.patch(kinds.DEPLOYMENT, "worker", spec={"replicas": 0})
    assert await shop.wait(240) == []


async def test_a_restarted_detector_resolves_its_alert():
    shop = await start()
    shop.hang()
    await shop.finish()
    shop.system.engine.stop(DETECTOR)
    shop.system.engine.start(DETECTOR)
    (incident,) = await shop.wait(60)
    assert [alert.status for alert in incident.spec.alerts] == [AlertStatus.FIRING]
    shop.queue.hung.clear()
    incident = await shop.reach(Phase.RESOLVED, Phase.CLOSED)
    assert (incident.status.outcome, shop.writes) == (Outcome.SELF_HEALED, [])


async def pause(shop, seconds):
    shop.hang()
    await shop.wait(seconds)
    shop.queue.hung.clear()


@pytest.mark.parametrize(("seconds", "alerts"), [(150, 1), (330, 2)])
async def test_a_pause_that_has_healed_by_itself_is_reported_again_only_if_it_lasts_longer(seconds, alerts):
    shop = await start()
    await pause(shop, 150)
    await shop.wait(1900)
    shop.system.engine.stop(DETECTOR)
    shop.system.engine.start(DETECTOR)
    await pause(shop, seconds)
    assert len(await shop.wait(60)) == alerts


VISIBLE = "aws_sqs_approximate_number_of_messages_visible_average"
SLOW_EXPORTERS = {
    "cloudwatch_exporter": (CLOUDWATCH_EXPORTER, f"{VISIBLE} offset 10m"),
    "yace": (YACE, VISIBLE),
    "kafka": (KafkaExporter(commit_seconds=60, partitions=2), "kafka_consumergroup_lag"),
}


async def start_behind(name):
    """Start a worker with a baseline and a backlog alert from a slow exporter."""
    exporter, backlog = SLOW_EXPORTERS[name]
    shop = Shop(rules=[Rule("OrdersWaiting", f"{backlog} > 1500", for_seconds=30)], exporter=exporter)
    await shop.wait(1900 if name == "yace" else 600)
    return shop


@pytest.mark.parametrize("name", SLOW_EXPORTERS)
async def test_a_restart_is_verified_on_a_slow_exporters_samples_from_after_it(name):
    shop = await start_behind(name)
    shop.hang()
    offer = await shop.approve("RestartRollout")
    assert offer.status.plan.cause is Cause.CONSUMER_STALLED
    assert_remediated(await shop.finish())


async def test_a_useless_restart_fails_once_the_late_samples_have_arrived():
    shop = await start_behind("cloudwatch_exporter")
    shop.world.clock.every(1, shop.hang)
    await shop.approve("RestartRollout")
    (incident,) = await shop.wait(900)
    assert incident.status.phase is Phase.VERIFYING
    status = (await shop.finish()).status
    assert (status.phase, status.verification.result) == (Phase.ESCALATED, "Fail"), status.message


@pytest.mark.parametrize("name", ["cloudwatch_exporter", "yace"])
async def test_a_release_is_not_rolled_back_on_late_samples_without_approval(name):
    shop = await start_behind(name)
    shop.worker.roll_out(tag="requeues")
    await shop.approve("RollbackRollout")
    assert_remediated(await shop.finish())


async def test_a_late_merge_is_verified_on_a_slow_exporters_samples_from_after_it():
    shop = Shop(
        detection="Alerts",
        rules=DEFAULT_RULES,
        strategy="Recreate",
        exporter=CLOUDWATCH_EXPORTER,
        gitOps="PullRequest",
    )
    await shop.wait(900)
    manifest = shop.git.read(shop.world.api.get(kinds.DEPLOYMENT, "shop", "worker"))
    manifest["spec"]["template"]["spec"]["containers"][0]["image"] = f"{shop.worker.repository}:crashes"
    shop.git.release(manifest)
    await shop.reach(Phase.AWAITING_MERGE)
    await shop.wait(1200)
    shop.git.merge(1)
    await shop.reach(Phase.VERIFYING)
    assert_remediated(await shop.finish())

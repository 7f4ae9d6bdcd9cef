"""A backlog alert from a broker in another namespace, from the rule to the page."""

import pytest

from incident_commander._reporting.summary import summarise
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.prometheus.rules import Rule
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World


@pytest.mark.parametrize(
    ("workers", "group", "namespace", "target"),
    [
        (["mailer"], ["shop", "mq"], "shop", "mailer"),
        (["mailer", "archiver"], ["shop", "mq"], "shop", None),
        (["mailer"], ["other", "mq"], "mq", "rabbitmq"),
    ],
    ids=["consumer", "ambiguous", "no-group"],
)
async def test_a_backlog_pages_about_its_consumer(workers, group, namespace, target):
    world = World(1, rules=[Rule("Anything", "rabbitmq_queue_messages > 200", for_seconds=30)], scrape_seconds=30)
    policy = build_policy(Mode.AUTO, namespaceGroups=[{"name": "shop", "namespaces": group}])
    system = RehearsedSystem(world, policies=[policy])
    for name in ("shop", "mq"):
        world.add_namespace(name, managed=True, rollback="safe")
    world.add_node("node-1", cpu="16")
    Service(world, "mq", "rabbitmq", lambda _: Behaviour(), ("1",), 1, port=5672).deploy()
    env = {"AMQP_URL": "amqp://rabbitmq.mq.svc:5672/", "QUEUE": "mail"}
    for name in workers:
        Service(world, "shop", name, lambda _: Behaviour(), ("1",), 1, env=env, port=None).deploy()
    await system.engine.run(seconds=60)
    labels = {"namespace": "mq", "service": "rabbitmq", "vhost": "/", "queue": "mail"}
    world.prometheus.exporters["rabbitmq"] = lambda: [("rabbitmq_queue_messages", labels, 900.0)]

    await system.engine.run(
        seconds=900, until=lambda: any(i.status.phase is Phase.ESCALATED for i in system.incidents())
    )

    (incident,) = system.incidents()
    assert (incident.metadata.namespace, getattr(incident.spec.target_ref, "name", None)) == (namespace, target)
    assert (incident.status.phase, incident.status.execution.attempts) == (Phase.ESCALATED, [])
    assert ("Deployment/archiver" in summarise(incident).problem) is (target is None)
    assert ("mailer" in incident.model_dump_json()) is (namespace == "shop")

"""A broker tells clients of another namespace a name that is known in its own alone."""

from incident_commander.api.causes import Cause
from tests.unit.diagnosis.builders import log, service
from tests.unit.diagnosis.shop import Shop, shop

LOST = "java.net.UnknownHostException: broker-1.broker-headless"


def asks(line: str, **env: str) -> Shop:
    made = shop()
    there = service("broker-headless", {"app": "broker"}, port=9092, clusterIP="None")
    there["metadata"]["namespace"] = "kafka"
    made.more.append(there)
    made.pods["orders"]["spec"]["containers"][0]["env"] += [{"name": k, "value": v} for k, v in env.items()]
    made.logs.append(log(made.pods["orders"], "up", *[line] * 5, container="orders"))
    return made


def test_the_servers_have_to_tell_their_full_names() -> None:
    top = asks(LOST, KAFKA="broker.kafka.svc.cluster.local:9092").diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.DEPENDENCY_ADDRESS_WRONG, "Deployment/shop/orders")
    assert "resolves only in namespace kafka" in top.summary
    assert "broker-1.broker-headless.kafka.svc.cluster.local (for Kafka: advertised.listeners)" in top.facts["remedy"]


def test_a_name_that_it_was_given_itself_is_its_own_mistake() -> None:
    found = asks(LOST, KAFKA_BROKERS="broker-1.broker-headless:9092").diagnose()
    assert not any("was redirected to" in one.summary for one in found.hypotheses)

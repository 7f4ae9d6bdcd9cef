"""A broker advertises a name that resolves only in its own namespace."""

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log, service
from tests.unit.agents.diagnosis.shop import Shop, shop
from tests.unit.released.detectors.calling import detect

LOST = "java.net.UnknownHostException: broker-1.broker-headless"


def asks(line: str, **env: str) -> Shop:
    cluster = shop()
    there = service("broker-headless", {"app": "broker"}, port=9092, clusterIP="None")
    there["metadata"]["namespace"] = "kafka"
    cluster.more.append(there)
    cluster.pods["orders"]["spec"]["containers"][0]["env"] += [{"name": k, "value": v} for k, v in env.items()]
    cluster.logs.append(log(cluster.pods["orders"], "up", *[line] * 5, container="orders"))
    return cluster


def test_advertised_short_name() -> None:
    (finding,) = detect(
        "routing.told_names:told_elsewhere", asks(LOST, KAFKA="broker.kafka.svc.cluster.local:9092").evidence()
    )
    assert (finding.cause, str(finding.object)) == (Cause.DEPENDENCY_ADDRESS_WRONG, "Deployment/shop/orders")
    assert "resolves only in namespace kafka" in finding.summary
    assert (
        "broker-1.broker-headless.kafka.svc.cluster.local (for Kafka: advertised.listeners)" in finding.facts["remedy"]
    )


def test_configured_short_name_is_ignored() -> None:
    found = detect(
        "routing.told_names:told_elsewhere", asks(LOST, KAFKA_BROKERS="broker-1.broker-headless:9092").evidence()
    )
    assert not found

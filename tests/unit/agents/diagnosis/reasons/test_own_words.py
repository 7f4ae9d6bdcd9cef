"""Who does not answer, or does not work, is asked why."""

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import event, log, told
from tests.unit.agents.diagnosis.shop import shop

_WAITS = "INFO 1 --- [orders] [   main] liquibase.lockservice          : Waiting for changelog lock...."


def test_what_a_program_waited_for_when_its_probe_ended_it_is_the_reason() -> None:
    made = shop()
    made.restarts("orders", lastState={"terminated": {"exitCode": 143, "reason": "Error"}})
    orders = made.pods["orders"]
    orders["spec"]["containers"][0]["livenessProbe"] = {"httpGet": {"port": 8080, "path": "/live"}}
    refused = 'Liveness probe failed: Get "http://10.244.1.22:8080/live": connect: connection refused'
    made.more += [event(orders, "Unhealthy", refused, container="orders", count=18)]
    made.more += [event(orders, "Killing", "Container orders failed liveness probe, will be restarted")]
    made.logs.append(log(orders, "INFO starting", *[_WAITS] * 5, container="orders", previous=True))
    top = made.diagnose().hypotheses[0]
    assert "reports: Waiting for changelog lock....; as a result, the liveness probe" in top.summary
    assert "release-locks" in top.facts["remedy"]


def test_a_network_plugin_that_is_not_ready_says_whom_it_does_not_reach() -> None:
    made = shop()
    made.add("calico-node", {"name": "calico-node", "image": "calico/node:v3.30"}, 9099, on="node-b")
    plugin = made.pods["calico-node"]
    plugin["metadata"] |= {"namespace": "kube-system", "labels": {"k8s-app": "calico-node"}}
    made.restarts("calico-node")
    words = "Readiness probe failed: calico/node is not ready: BIRD is not ready: BGP not established with 10.0.0.7"
    made.more.append(event(plugin, "Unhealthy", words))
    found = made.diagnose()
    top = next(one for one in found.hypotheses if one.cause is Cause.NETWORK_PLUGIN_DOWN)
    assert top.confidence >= CONFIDENCE_THRESHOLD, told(found)
    assert "BGP not established with 10.0.0.7" in top.summary
    assert "IP_AUTODETECTION_METHOD" in top.facts["remedy"]

"""Real diagnoses link the Incidents of an outage whose cause is unknown and whose calls the coordinator cannot see."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.incident import Cascade, IncidentStatus, Phase
from tests.unit.agents.diagnosis.builders import NOW, ago, log, template
from tests.unit.agents.diagnosis.measured_shop import SINCE, stepped
from tests.unit.agents.diagnosis.shop import Shop, tier
from tests.unit.processes.coordinator.test_cascading import incident, waits


def escalate(shop, name, failing, severity="Critical", quantity=Quantity.ERROR_RATIO, backend=None):
    """Diagnose an alert about a workload. ``backend`` is a Service for which it counts requests as a proxy."""
    opened = incident(name, severity=severity)
    opened.spec.alerts[0] = opened.spec.alerts[0].model_copy(update={"starts_at": NOW - timedelta(seconds=SINCE - 60)})
    labels = {"namespace": "shop", "pod": name} | ({"to": f"shop-{backend}-80@kubernetes"} if backend else {})
    symptom = Symptom(name, "value", "value", quantity, 1, 0.05, 15, 60, stepped(0, 0.9).points, labels=labels)
    errors = [stepped(0, ratio, service=service) for service, ratio in failing.items()]
    evidence = shop.evidence(series={"request_error_ratio": errors})
    evidence = replace(evidence, target=build_target_ref(shop.deployments[name]), symptoms=[symptom])
    status = IncidentStatus(phase=Phase.ESCALATED, hypotheses=diagnose(evidence, opened, NOW).hypotheses)
    return opened.model_copy(update={"status": status})


def hold(waiting, root):
    update = {"phase": Phase.PENDING, "cascade": Cascade(incident=root.key, since=NOW)}
    return waiting.model_copy(update={"status": waiting.status.model_copy(update=update)})


@pytest.mark.parametrize(("backend", "is_linked"), [("api", True), ("mail", False), (None, False)])
def test_a_proxy_waits_only_for_a_failing_backend_whose_requests_it_counts(backend, is_linked):
    shop, failing = Shop(), {"edge": 0.9, "api": 0.9, "mail": 0}
    for name in failing:
        shop.add(name, tier(name, f"example.com/{name}:1", 80), 80)
    proxy = escalate(shop, "edge", failing, backend=backend)
    assert proxy.status.hypotheses[0].object.name == ("api" if is_linked else "edge")
    assert waits(proxy, escalate(shop, "api", failing)) is is_linked


def stall_queue(alerting="queue"):
    """Release a worker, after which api times out. Return the Incidents of a Redis and of api."""
    shop = Shop()
    for name in ("queue", "sessions"):
        shop.add(name, tier(name, "redis:7", 6379), 6379)
    for name in ("api", "worker"):
        shop.add(name, tier(name, f"example.com/{name}:2", 80, BROKER_URL="redis://queue:6379"), 80)
    old = tier("worker", "example.com/worker:1", 80, BROKER_URL="redis://queue:6379")
    shop.release("worker", SINCE + 10, template=template("worker", old))
    lines = (
        f"{ago(seconds=age)} {'INFO done' if age > SINCE else 'ERROR task timed out'}" for age in range(600, 0, -5)
    )
    shop.logs.append(log(shop.pods["api"], *lines, container="api"))
    return escalate(shop, alerting, {"api": 0.9}, "Warning", Quantity.GAUGE), escalate(shop, "api", {"api": 0.9})


def test_a_queue_and_its_failing_client_page_once_in_any_order():
    queue, api = stall_queue()
    for client in (api, incident("api", severity="Critical"), hold(api, queue)):
        assert waits(queue, client)
        assert waits(hold(queue, api), client)
    assert not waits(api, queue), "a Warning page does not cover a Critical failure"
    assert not waits(api, hold(queue, api))
    assert not waits(hold(api, queue), hold(queue, api))


def test_suspecting_the_same_release_does_not_link_unrelated_workloads():
    sessions, api = stall_queue("sessions")
    assert all("worker" in {h.object.name for h in each.status.hypotheses} for each in (sessions, api))
    assert not waits(sessions, api)


def test_a_queue_pages_if_its_client_has_no_suspect_in_common():
    queue, api = stall_queue()
    del api.status.hypotheses[1:]
    assert not waits(queue, api)


def test_a_queue_pages_if_its_client_began_to_fail_at_another_time():
    queue, api = stall_queue()
    api.spec.alerts[0] = api.spec.alerts[0].model_copy(update={"starts_at": NOW - timedelta(minutes=12)})
    assert not waits(queue, api)

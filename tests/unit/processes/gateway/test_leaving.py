"""What is acknowledged and becomes part of no Incident, beside what does."""

import json
from dataclasses import replace

import structlog

from incident_commander.api.kinds import NODE
from tests.unit.processes.gateway.harness import OPEN, Bench, alert, client, fates, post


async def test_signals_and_other_clusters_alerts_are_left_counted_and_logged() -> None:
    bench = Bench()
    app = bench.app(replace(OPEN, cluster_labels={"cluster": "east"}))
    here = {"namespace": "shop", "deployment": "api"}
    with structlog.testing.capture_logs() as logs:
        response = await post(
            app, alert(1, alertname="Watchdog", severity="none"), alert(2, cluster="west", **here), alert(3, **here)
        )
    assert fates(response) == ["Created"]
    assert [one["reason"] for one in response.json()["left"]] == ["Signal", "OtherCluster"]
    assert [stored.spec.alerts[0].fingerprint for stored in bench.incidents()] == [f"{3:016x}"]
    assert [line["reason"] for line in logs if line["event"] == "Alerts were ignored"] == ["Signal", "OtherCluster"]
    async with client(app) as http:
        text = (await http.get("/metrics")).text
    assert 'incident_commander_gateway_left_alerts_total{reason="OtherCluster"} 1.0' in text


async def test_an_answer_without_such_alerts_has_no_word_of_them() -> None:
    assert set((await post(Bench().app(), alert())).json()) == {"alerts", "truncatedAlerts"}


async def test_one_odd_entry_costs_none_of_the_others() -> None:
    bench = Bench()
    app = bench.app()
    async with client(app) as http:
        body = json.dumps({"alerts": [alert(1), 7, alert(2, at="yesterday")]})
        response = await http.post("/api/v1/alerts", content=body, headers={"content-type": "application/json"})
    assert fates(response) == ["Created", "Created"]
    assert response.json()["unreadable"] == 1


async def test_one_workload_has_one_incident_however_its_labels_are_spelled() -> None:
    bench = Bench()
    app = bench.app()
    await post(app, alert(1, **{"k8s.namespace.name": "shop", "k8s.deployment.name": "api"}))
    await post(app, alert(2, k8s_namespace_name="shop", k8s_deployment_name="api", alertgroup="otel"))
    await post(app, alert(3, **{"service.name": "api", "service.namespace": "shop"}))
    [stored] = bench.incidents("shop")
    assert str(stored.spec.target_ref) == "Deployment/shop/api"
    assert len(stored.spec.alerts) == 3


async def test_an_address_of_a_node_is_that_node_and_any_other_is_nothing() -> None:
    bench = Bench()
    addresses = [{"type": "Hostname", "address": "worker-1"}, {"type": "InternalIP", "address": "10.0.0.7"}]
    node = bench.api.create(NODE, None, {"metadata": {"name": "worker-1"}})
    bench.api.change_status(NODE, node, {"addresses": addresses})
    app = bench.app()
    exporter = {"job": "node-exporter", "namespace": "monitoring", "pod": "node-exporter-x2x4z"}
    await post(app, alert(1, instance="10.0.0.7:9100", **exporter), alert(2, instance="10.0.0.8:9100", **exporter))
    assert {str(stored.spec.target_ref) for stored in bench.incidents()} == {"Node/worker-1", "None"}


async def test_an_application_that_is_not_there_is_no_target() -> None:
    bench = Bench()
    await post(bench.app(), alert(1, namespace="shop", app="unknown"))
    [stored] = bench.incidents("shop")
    assert stored.spec.target_ref is None


async def test_an_alert_that_nobody_measured_is_about_no_workload() -> None:
    bench = Bench()
    failed = alert(1) | {"annotations": {"grafana_state_reason": "Error"}}
    await post(bench.app(), failed)
    [stored] = bench.incidents("shop")
    assert stored.spec.target_ref is None
    assert "Check the data source" in stored.spec.description

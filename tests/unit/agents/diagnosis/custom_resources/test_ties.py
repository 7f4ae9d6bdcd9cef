"""Who has to do with whom, by the references that any kind may have."""

from datetime import timedelta

import pytest

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.custom_resources.relations import find_alert_for, find_relations
from incident_commander.api.incident import Alert, AlertStatus
from tests.unit.agents.diagnosis.builders import NOW, NS, evidence, service
from tests.unit.agents.diagnosis.custom_resources.builders import mounting, resource, web


@pytest.mark.parametrize(
    "parts",
    [
        {"spec": {"scaleTargetRef": {"name": "web"}}},
        {"spec": {"workloadRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}},
        {"spec": {"serviceRef": {"name": "web", "port": 80}}},
        {"spec": {"stableService": "web"}},
        {"spec": {"secretName": "web-db"}},
        {"spec": {"writeConnectionSecretToRef": {"name": "web-db"}}},
        {"status": {"inventory": {"entries": [{"id": f"{NS}_web_apps_Deployment", "v": "v1"}]}}},
        {"status": {"resources": [{"group": "apps", "kind": "Deployment", "namespace": NS, "name": "web"}]}},
    ],
)
def test_a_reference_of_any_shape_leads_to_the_workload(parts: dict[str, object]) -> None:
    obj = resource("a.example/v1", "Thing", "x", **parts)
    case = Case(evidence(None, *mounting("web-db"), service("web", {"app": "web"}), obj), None, NOW)
    assert [w.ref for w in find_relations(case, obj).workloads] == [f"Deployment/{NS}/web"]


def test_a_label_of_its_controller_tells_what_it_made() -> None:
    made = web()
    made[0]["metadata"]["labels"] = {"example.com/thing": "x", "app.kubernetes.io/instance": "y"}
    mine = resource("things.example.com/v1", "Thing", "x")
    other = resource("things.example.com/v1", "Thing", "y")
    case = Case(evidence(None, *made, mine, other), None, NOW)
    assert [w.ref for w in find_relations(case, mine).managed] == [f"Deployment/{NS}/web"]
    assert not find_relations(case, other).workloads


@pytest.mark.parametrize(
    ("labels", "named"),
    [
        ({"name": "orders"}, True),
        ({"thing": "orders"}, True),
        ({"queue": "outbox"}, True),
        ({"deployment": "orders"}, False),
        ({"name": "orders", "exported_namespace": "other"}, False),
        ({"job": "outbox"}, False),
    ],
)
def test_an_alert_is_about_what_it_names(labels: dict[str, str], named: bool) -> None:
    obj = resource("a.example/v1", "Thing", "orders", spec={"triggers": [{"queueName": "outbox"}]})
    alert = Alert(
        fingerprint="f",
        status=AlertStatus.FIRING,
        labels={"alertname": "A", "namespace": NS, **labels},
        starts_at=NOW - timedelta(minutes=5),
    )
    found = evidence(None, obj)
    case = Case(type(found)(None, NOW, found.objects, alerts=(alert,)), None, NOW)
    assert (find_alert_for(case, obj) is not None) is named


def test_an_alert_about_what_runs_again_and_again_is_about_its_last_run() -> None:
    run = resource("a.example/v1", "Thing", "nightly-20260303020000")
    labels = {"alertname": "A", "namespace": NS, "schedule": "nightly"}
    alert = Alert(fingerprint="f", status=AlertStatus.FIRING, labels=labels, starts_at=NOW - timedelta(minutes=5))
    found = evidence(None, run)
    assert find_alert_for(Case(type(found)(None, NOW, found.objects, alerts=(alert,)), None, NOW), run) is alert

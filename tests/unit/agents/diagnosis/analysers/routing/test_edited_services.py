"""Somebody edited where a Service leads, and its callers suffer: that tells it without anybody's log."""

import json
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Version
from incident_commander._facts.changes.after_change import filter_evidence_since
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.redaction.trim import LAST_APPLIED, trim
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus
from tests.unit.agents.diagnosis.builders import NOW, NS, running
from tests.unit.agents.diagnosis.shop import shop, tier

PLANNED_FROM = 60
"""What a change of anything but pods takes (``planning.stakes``)."""


@pytest.mark.parametrize("told", ["applied", "journal", "journal, of an apply", "nobody"])
@pytest.mark.parametrize("suffers", [True, False])
def test_it_is_sure_enough_to_be_taken_back(told: str, suffers: bool) -> None:
    made = shop()
    orders = made.services["orders"]
    before = {"spec": {**orders["spec"], "ports": [{"port": 8080, "targetPort": 8080}]}}
    orders["spec"]["ports"][0]["targetPort"] = 3000
    if told == "applied":
        orders["metadata"]["annotations"] = {LAST_APPLIED: json.dumps(before)}
    if told == "journal, of an apply":
        orders["metadata"]["annotations"] = {LAST_APPLIED: json.dumps({"spec": orders["spec"]})}
    made.services["orders"] = trim(kinds.SERVICE, orders, ())
    if suffers:
        made.pods["web"]["status"]["containerStatuses"] = [running("web", ready=False)]
        made.pods["web"]["status"]["conditions"][1]["status"] = "False"
    versions = [
        Version(
            kinds.SERVICE, NS, "orders", "u", NOW - timedelta(minutes=ago), "", get_content(kinds.SERVICE, obj), "d"
        )
        for ago, obj in ((3, orders), (900, before))
    ]
    held = replace(made.evidence(), versions=tuple(versions) if "journal" in told else ())
    found = [h for h in diagnose(held, None, NOW).hypotheses if h.cause is Cause.SERVICE_WRONG_PORT]
    sure = [h for h in found if h.confidence >= PLANNED_FROM]
    assert bool(sure) is (suffers and told != "nobody"), found
    assert all("before it was edited" in h.summary for h in sure)


def test_who_is_asked_about_a_caller_sees_it_though_no_log_is_read() -> None:
    made = shop()
    web, orders = made.pods["web"], made.services["orders"]
    web["spec"]["containers"][0] |= {"env": [], "command": ["sh", "-c", "while wget http://orders/; do sleep 5; done"]}
    web["status"]["containerStatuses"] = [running("web", ready=False)]
    web["status"]["conditions"][1]["status"] = "False"
    before = {"spec": {**orders["spec"], "ports": [{"port": 80, "targetPort": 8080}]}}
    orders["spec"]["ports"] = [{"port": 80, "targetPort": 3000}]
    orders["metadata"]["annotations"] = {LAST_APPLIED: json.dumps(before)}
    made.services["orders"] = trim(kinds.SERVICE, orders, ())
    held = replace(made.evidence(), target=build_target_ref(made.deployments["web"]))
    assert diagnose(held, None, NOW).hypotheses[0].cause is Cause.SERVICE_WRONG_PORT


@pytest.mark.parametrize(
    ("was", "others", "sure"),
    [(8080, 8080, True), (7070, 8080, False), (8080, 9090, False)],
    ids=["it was renumbered", "it never had that port", "another caller has moved on"],
)
def test_a_caller_is_not_blamed_for_a_port_that_was_taken_from_under_it(was, others, sure):
    made = shop()
    web, orders = made.pods["web"], made.services["orders"]
    made.add("stock", tier("stock", "stock:1", 8080, ORDERS_URL=f"http://orders:{others}"), 8080)
    web["status"]["containerStatuses"] = [running("web", ready=False)]
    web["status"]["conditions"][1]["status"] = "False"
    orders["spec"]["ports"] = [{"port": 9090, "targetPort": 8080}]
    before = {"spec": {**orders["spec"], "ports": [{"port": was, "targetPort": 8080}]}}
    orders["metadata"]["annotations"] = {LAST_APPLIED: json.dumps(before)}
    made.services["orders"] = trim(kinds.SERVICE, orders, ())
    top = diagnose(replace(made.evidence(), target=build_target_ref(made.deployments["web"])), None, NOW).hypotheses[0]
    assert (top.cause is Cause.SERVICE_WRONG_PORT and top.confidence >= PLANNED_FROM) is sure, top


def score_retargeted_port(
    alerted: str, edited_minutes_ago: int, *, has_target: bool = True, fixed_minutes_ago: int | None = None
) -> int:
    """Return the confidence in a wrong port when all pods are ready and the Service's metrics port still works."""
    app = shop()
    orders, metrics = app.services["orders"], {"port": 9100, "targetPort": 8080}
    before = {"spec": {**orders["spec"], "ports": [{"port": 8080, "targetPort": 8080}, metrics]}}
    orders["spec"]["ports"] = [{"port": 8080, "targetPort": 3000}, metrics]
    edited_at = (NOW - timedelta(minutes=edited_minutes_ago)).isoformat()
    orders["metadata"] |= {
        "annotations": {LAST_APPLIED: json.dumps(before)},
        "creationTimestamp": (NOW - timedelta(days=9)).isoformat(),
        "managedFields": [
            {"manager": "kubectl-patch", "operation": "Update", "time": edited_at, "fieldsV1": {"f:spec": {}}}
        ],
    }
    app.services["orders"] = trim(kinds.SERVICE, orders, ())
    alert = Alert(
        fingerprint="a",
        status=AlertStatus.FIRING,
        labels={"alertname": "HighErrorRate"},
        starts_at=NOW - timedelta(minutes=5),
    )
    evidence = replace(app.evidence(), target=build_target_ref(app.services[alerted]), alerts=(alert,))
    if not has_target:
        labels = {**alert.labels, "namespace": orders["metadata"]["namespace"], "deployment": alerted}
        unrelated = alert.model_copy(update={"fingerprint": "b", "starts_at": NOW - timedelta(days=1)})
        evidence = replace(evidence, target=None, alerts=(unrelated, alert.model_copy(update={"labels": labels})))
    if fixed_minutes_ago is not None:
        evidence = filter_evidence_since(evidence, NOW - timedelta(minutes=fixed_minutes_ago))
    hypotheses = diagnose(evidence, None, NOW).hypotheses
    return max((h.confidence for h in hypotheses if h.cause is Cause.SERVICE_WRONG_PORT), default=0)


@pytest.mark.parametrize(("edited_minutes_ago", "is_cause"), [(21, True), (2, False), (120, False)])
@pytest.mark.parametrize("has_target", [True, False])
def test_ready_caller_counts_only_if_its_alert_closely_follows_the_edit(edited_minutes_ago, is_cause, has_target):
    assert (score_retargeted_port("web", edited_minutes_ago, has_target=has_target) >= PLANNED_FROM) is is_cause


@pytest.mark.parametrize(("fixed_minutes_ago", "is_cause"), [(1, False), (10, True)])
def test_after_a_fix_only_a_new_alert_blames_the_edit(fixed_minutes_ago, is_cause):
    assert (score_retargeted_port("web", 21, fixed_minutes_ago=fixed_minutes_ago) >= PLANNED_FROM) is is_cause


def test_edited_port_of_the_alerted_service_is_a_suspicion_for_log_readers_to_confirm():
    assert CONFIDENCE_THRESHOLD <= score_retargeted_port("orders", 21) < PLANNED_FROM

"""Pods that fail since somebody edited a ConfigMap that they read."""

import json
from dataclasses import replace
from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Object
from incident_commander._facts.redaction.trim import trim
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    NS,
    ago,
    container,
    crash_looping,
    deployment,
    evidence,
    incident,
    log,
    meta,
    pod,
    replica_set,
    running,
    template,
    told,
)
from tests.unit.agents.diagnosis.symptoms.test_explained_alerts import alert

APPLIED = {"CURRENCY": "EUR", "REGION": "west"}


def config_map(minutes: float, by: str = "kubectl-edit", made: float = 9000, **data: str) -> Object:
    """As evidence has it: of its values digests only."""
    edits = [("kubectl-client-side-apply", made), (by, minutes)]
    managed = [{"manager": who, "operation": "Update", "time": ago(minutes=when)} for who, when in edits]
    annotations = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps({"data": APPLIED})}
    about = meta("settings", age=made * 60, managedFields=managed, annotations=annotations)
    return trim(kinds.CONFIG_MAP, {"metadata": about, "data": {**APPLIED, **data}}, ())


def shop(settings: Object, *statuses: dict[str, Any], released: float = 86400, **reads: Any) -> Diagnosis:
    """A Deployment whose pods read it as their environment, unless told otherwise."""
    reading = reads or {"envFrom": [{"configMapRef": {"name": "settings"}}]}
    web = deployment(ready=0, revision=2, template=template("web", container(**reading)))
    before = replica_set(
        web, "5f5b5f5b5f", revision=1, replicas=0, ready=0, template=template("web", container(image="i"))
    )
    current = replica_set(web, "6d4b75cb6d", revision=2, ready=0, age=released)
    own = [pod(current, str(n), status) for n, status in enumerate(statuses or (crash_looping(), crash_looping()))]
    return diagnose(evidence(web, before, current, *own, settings), incident(), NOW)


def test_who_changed_what_and_when_is_named_before_the_crash_that_follows() -> None:
    found = shop(config_map(5, CURRENCY="EURO"))
    top = found.hypotheses[0]
    assert top.cause is Cause.CONFIGURATION_CHANGED, told(found)
    assert "kubectl edit changed CURRENCY in ConfigMap settings, 5 min ago" in top.summary
    assert (top.facts["changedConfigMap"], top.facts["configReadAtStart"]) == ("settings", "true")
    assert [c.value for c in top.evidence][:1] == ["kubectl-edit"]


@pytest.mark.parametrize(("data", "blamed"), [({"CURRENCY": "EURO"}, True), ({}, False)])
def test_what_is_written_right_after_it_was_made_is_an_edit_where_it_differs_from_what_was_applied(
    data: dict[str, str], blamed: bool
) -> None:
    found = shop(config_map(5, made=5, **data))
    assert any(h.cause is Cause.CONFIGURATION_CHANGED for h in found.hypotheses) is blamed, told(found)


def test_pods_that_started_before_and_are_well_make_it_surer() -> None:
    alone = shop(config_map(5, CURRENCY="EURO")).hypotheses[0]
    beside = shop(config_map(5, CURRENCY="EURO"), crash_looping(), running()).hypotheses[0]
    assert beside.confidence > alone.confidence


@pytest.mark.parametrize(
    ("settings", "more"),
    [
        (config_map(300, CURRENCY="EURO"), {}),
        (config_map(5, "incident-commander-executor", CURRENCY="EURO"), {}),
        (config_map(5, CURRENCY="EURO"), {"released": 120}),
        (config_map(5, CURRENCY="EURO"), {"envFrom": [{"configMapRef": {"name": "another"}}]}),
    ],
    ids=["long before", "by this operator", "a release came after it", "they read another one"],
)
def test_otherwise_the_edit_is_no_cause(settings: Object, more: dict[str, Any]) -> None:
    found = shop(settings, **more)
    assert all(h.cause is not Cause.CONFIGURATION_CHANGED for h in found.hypotheses), told(found)
    assert all("changedConfigMap" not in h.facts for h in found.hypotheses)


NO_VHOST = "2026-03-03T11:58:01Z ERROR broker: (530) NOT_ALLOWED - vhost /tills not found"


@pytest.mark.parametrize(("minutes", "blamed"), [(5, True), (300, False)])
def test_pods_that_are_ready_fail_as_well_where_a_store_lacks_what_the_new_settings_name(
    minutes: float, blamed: bool
) -> None:
    web = deployment(template=template("web", container(envFrom=[{"configMapRef": {"name": "settings"}}])))
    rs = replica_set(web, "6d4b75cb6d")
    well = pod(rs, "abcde", age=240)
    found = diagnose(
        evidence(web, rs, well, config_map(minutes, REGION="east"), logs=[log(well, *[NO_VHOST] * 4)]), incident(), NOW
    )
    blaming = [h for h in found.hypotheses if h.cause is Cause.CONFIGURATION_CHANGED]
    assert bool(blaming) is blamed, told(found)
    assert all("vhost /tills not found" in h.summary and h.confidence >= CONFIDENCE_THRESHOLD for h in blaming)


def test_a_new_broker_is_not_blamed_for_errors_about_what_its_callers_ask_for() -> None:
    image = template("queue", container("queue", image="rabbitmq:4"))
    queue = deployment("queue", revision=2, template=image)
    before = replica_set(queue, "5f5b5f5b5f", revision=1, replicas=0, ready=0, template=template("queue"))
    newest = replica_set(queue, "6d4b75cb6d", revision=2, age=400, template=image)
    well = pod(newest, "abcde", age=390)
    for line, blamed in (("vhost /tills not found", False), ("supervisor report: child terminated", True)):
        said = log(well, *[f"2026-03-03 11:58:01.120+00:00 [error] <0.16.0> {line}"] * 20)
        found = diagnose(evidence(queue, before, newest, well, logs=[said]), incident(), NOW)
        assert any(h.cause is Cause.CRASH_AFTER_ROLLOUT for h in found.hypotheses) is blamed, told(found)


@pytest.mark.parametrize(
    ("edited", "started", "other", "suspected"),
    [(7, 6.5, 600, True), (3, 2.5, 600, False), (30, 29.5, 600, False), (7, 600, 600, False), (7, 6.5, 5.5, False)],
    ids=["right before", "after the alert", "long before", "no pod has read it", "somebody else changed later"],
)
def test_an_edit_right_before_an_alert_is_suspected_though_pods_are_ready(edited, started, other, suspected):
    reading = container(envFrom=[{"configMapRef": {"name": "settings"}}])
    web, mail = deployment(replicas=1, template=template("web", reading)), deployment("mail", replicas=1)
    rs = replica_set(web, "6d4b75cb6d", replicas=1, ready=1)
    own = pod(rs, "abcde", running(age=started * 60), age=started * 60)
    own["status"]["startTime"] = ago(minutes=started)
    beside = replica_set(mail, "7f9c5d6b44", replicas=1, ready=1, age=other * 60)
    seen = evidence(None, web, rs, own, mail, beside, pod(beside, "fghij"), config_map(edited, REGION="east"))
    fires = alert("CheckoutFails", minutes=5, namespace=NS)
    found = diagnose(replace(seen, alerts=(fires,)), None, NOW).hypotheses[0]
    assert ("alert CheckoutFails began" in found.summary) is suspected


@pytest.mark.parametrize(
    ("edited", "namespace", "is_named"), [(9, NS, True), (2, NS, False), (40, NS, False), (9, "other", False)]
)
def test_unknown_verdict_names_an_edit_shortly_before_the_alert(edited, namespace, is_named):
    web, settings = deployment(replicas=1), config_map(edited, REGION="east")
    settings["metadata"]["namespace"] = namespace
    rs = replica_set(web, "6d4b75cb6d", replicas=1, ready=1)
    firing = alert("CheckoutFails", minutes=5, namespace=NS, deployment="web")
    collected = replace(evidence(None, web, rs, pod(rs, "abcde"), settings), alerts=(firing,))
    top = diagnose(collected, None, NOW).hypotheses[0]
    assert top.cause is Cause.UNKNOWN
    assert (f"ConfigMap/{namespace}/settings" in top.summary) is is_named

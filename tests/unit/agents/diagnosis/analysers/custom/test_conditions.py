"""What custom resources say about themselves, over as many products."""

from dataclasses import replace
from typing import Any

import pytest

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.custom_resources.relations import find_alert_for
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    crash_looping,
    deployment,
    evidence,
    is_healthy,
    log,
    pod,
    running,
    told,
)
from tests.unit.agents.diagnosis.custom_resources.builders import QUIET, TROUBLES, Situation, resource, says, web
from tests.unit.agents.diagnosis.custom_resources.test_makers import custom, diagnosed
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.agents.diagnosis.symptoms.test_explained_alerts import alert


@pytest.mark.parametrize("one", TROUBLES, ids=lambda one: one.title)
def test_the_resource_that_says_what_is_wrong_is_the_cause(one: Situation) -> None:
    found = one.diagnosed()
    top = found.hypotheses[0]
    assert str(top.object) == one.finds, told(found)
    assert one.says in top.summary
    assert one.does in top.facts.get("remedy", "")


@pytest.mark.parametrize("one", QUIET, ids=lambda one: one.title)
def test_nothing_is_wrong_with(one: Situation) -> None:
    found = one.diagnosed()
    assert is_healthy(found), (told(found), found.hypotheses[0].summary)


def condition(type_: str, status: str, **said: str) -> dict[str, Any]:
    return {"conditions": [{"type": type_, "status": status, **said}]}


def test_an_autoscaler_of_others_that_cannot_work_is_one_all_the_same() -> None:
    status = condition(
        "Ready", "False", reason="ScaledObjectCheckFailed", message="error establishing kafka connection"
    )
    spec = {"scaleTargetRef": {"name": "worker"}}
    said = custom("keda.sh/v1alpha1", "ScaledObject", "worker", spec=spec, status=status)
    top = diagnosed(deployment("worker", replicas=0), read=(said,)).diagnosis.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.HPA_CANNOT_SCALE, "ScaledObject/shop/worker")


def test_pods_that_crash_say_more_than_the_resource_above_them() -> None:
    said = custom("example.com/v1", "Widget", "main", status=condition("Ready", "False", message="not ready"))
    top = diagnosed(pod(said, "0", crash_looping("main")), read=(said,)).diagnosis.hypotheses[0]
    assert top.cause is Cause.CRASH_LOOP


def test_a_resource_that_complains_is_quoted_though_its_pods_are_well() -> None:
    status = condition(
        "NotReady", "True", reason="InvalidResourceException", message="min.insync.replicas is too large"
    )
    said = custom("kafka.strimzi.io/v1beta2", "Kafka", "main", status=status)
    top = diagnosed(pod(said, "0", running("main")), read=(said,)).diagnosis.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.CUSTOM_RESOURCE_FAILED, "Kafka/shop/main")
    assert "min.insync.replicas is too large (InvalidResourceException)" in top.summary


def test_what_was_broken_before_and_harms_nobody_is_no_cause_of_a_trouble_elsewhere() -> None:
    old = next(one for one in QUIET if "for weeks" in one.title).objects[-1]
    found = Situation("", [*web(crash_looping()), old], alert={"alertname": "WebDown", "deployment": "web"}).diagnosed()
    assert str(found.hypotheses[0].object) == "Deployment/shop/web", told(found)


def test_a_service_that_an_operator_would_make_waits_for_its_resource() -> None:
    status = condition("NotReady", "True", reason="InvalidConfigurationException", message="only KRaft is supported")
    said = custom("kafka.strimzi.io/v1beta2", "Kafka", "events", status=status)
    made = shop()
    made.more.append(said)
    lost = "WARN Couldn't resolve server events-kafka-bootstrap:9092 from bootstrap.servers as DNS resolution failed"
    made.pods["orders"]["status"]["containerStatuses"][0]["ready"] = False
    made.pods["orders"]["status"]["conditions"][1]["status"] = "False"
    made.logs.append(log(made.pods["orders"], *[lost] * 6, container="orders"))
    assert str(made.diagnose().hypotheses[0].object) == "Kafka/shop/events"


def test_a_resource_that_has_its_controller_ask_who_is_not_well_is_an_effect_of_that() -> None:
    made = shop()
    made.pods["db"]["status"]["containerStatuses"] = [crash_looping("db")]
    made.endpoints["db"] = ()
    status = condition("Ready", "False", reason="InvalidProviderConfig", message="unable to validate store")
    spec = {"provider": {"vault": {"server": "http://db.shop:3306"}}}
    made.more.append(custom("external-secrets.io/v1", "SecretStore", "vault", spec=spec, status=status))
    assert str(made.diagnose().hypotheses[0].object) == "Deployment/shop/db"


def test_an_alert_about_what_it_belongs_to_is_about_it() -> None:
    whole = custom("cert-manager.io/v1", "Certificate", "shop-tls", status=condition("Ready", "True"))
    why = "Cloudflare API Error: it requires permission 'com.cloudflare.api.account.zone.list' to list zones"
    part = custom("acme.cert-manager.io/v1", "Challenge", "x7", status={"state": "pending", "reason": why})
    part["metadata"]["ownerReferences"] = [
        {"apiVersion": "cert-manager.io/v1", "kind": "Certificate", "name": "shop-tls"}
    ]
    alert = {"alertname": "CertManagerCertExpirySoon", "name": "shop-tls"}
    top = Situation("", [*web(), whole, part], alert=alert).diagnosed().hypotheses[0]
    assert str(top.object) == "Challenge/shop/x7"
    assert "zone.list" in top.facts["remedy"]


def test_a_resource_that_only_counts_its_pods_is_an_effect_of_them() -> None:
    for said in ("0/3 Pods ready", "Deployment does not have minimum availability"):
        main = custom("example.com/v1", "Widget", "main", status=condition("Ready", "False", message=said))
        top = diagnosed(pod(main, "0", crash_looping("main")), read=(main,)).diagnosis.hypotheses[0]
        assert top.cause is Cause.CRASH_LOOP, said


@pytest.mark.parametrize(("summary", "named"), [("Widget main is behind.", True), ("Widget main-2 is behind", False)])
def test_an_alert_may_name_a_resource_in_its_words_alone(summary, named):
    said = custom("example.com/v1", "Widget", "main", status=condition("Synced", "False", message="no access"))
    seen = replace(evidence(None, said), alerts=(alert("Behind", summary=summary),))
    assert (find_alert_for(Case(seen, None, NOW), said) is not None) is named


@pytest.mark.parametrize(
    ("message", "cause"),
    [
        ("timeout waiting for: [Deployment/shop/web status: 'InProgress']", "Deployment"),
        ("failed early due to stalled resources: [Deployment/shop/web status: 'Failed']", "Deployment"),
        ("context deadline exceeded", "Deployment"),
        ("client rate limiter Wait returned an error: rate: Wait(n=1) would exceed context deadline", "Deployment"),
        ("Deployment/shop/web dry-run failed (Invalid): spec.selector: field is immutable", "HelmRelease"),
    ],
)
def test_a_failed_flux_health_check_is_an_effect_of_the_workload(message: str, cause: str) -> None:
    conditions = [
        says("Stalled", "True", "RetriesExceeded", "Failed to upgrade after 1 attempt(s)"),
        says("Ready", "False", "UpgradeFailed", f"Helm upgrade failed for release shop/web with chart a@1: {message}"),
    ]
    release = resource("helm.toolkit.fluxcd.io/v2", "HelmRelease", "web", status={"conditions": conditions})
    diagnosis = Situation("", [*web(crash_looping(), helm_toolkit_fluxcd_io__name="web"), release]).diagnosed()
    assert str(diagnosis.hypotheses[0].object) == f"{cause}/shop/web"

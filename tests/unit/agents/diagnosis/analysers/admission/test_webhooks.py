"""Webhooks that keep others from being created: who is behind them is to be mended, not who is refused."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    crash_looping,
    deployment,
    ended,
    event,
    evidence,
    log,
    node,
    pending,
    pod,
    replica_set,
    service,
    told,
)
from tests.unit.agents.diagnosis.custom_resources.builders import resource, says
from tests.unit.agents.diagnosis.shop import shop

NOBODY = 'no endpoints available for service "guard"'
AUTHORITY = "tls: failed to verify certificate: x509: certificate signed by unknown authority"
EXPIRED = "tls: failed to verify certificate: x509: certificate has expired or is not yet valid"
LATE = "context deadline exceeded"


def refused(why: str) -> list[Object]:
    """A Deployment without pods, whose ReplicaSet says why."""
    web = deployment(replicas=2, ready=0)
    of = replica_set(web, "5d8f", ready=0)
    of["status"]["replicas"] = 0
    return [web, of, event(of, "FailedCreate", words(why))]


def words(why: str) -> str:
    call = 'failed calling webhook "check.guard.example": failed to call webhook: Post '
    return f'Error creating: Internal error occurred: {call}"https://guard.shop.svc:443/check?timeout=10s": {why}'


def guard(*statuses: dict[str, Any], replicas: int = 1) -> list[Object]:
    """The webhook's own workload. ``statuses``: of its container; none: it is ready."""
    made = deployment("guard", replicas=replicas, ready=0 if statuses else replicas)
    of = replica_set(made, "7c6b", replicas=replicas, ready=0 if statuses else replicas)
    one = pod(of, "x2x2x", *statuses, age=86400)
    one["status"]["startTime"] = ago(days=1)
    return [made, of, *([one] if replicas else []), service("guard", {"app": "guard"})]


def configuration(changed: str = "") -> Object:
    edits = {"managedFields": [{"manager": "helm", "operation": "Update", "time": changed}]} if changed else {}
    return {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": "guard", "uid": "u-guard", "resourceVersion": "5", **edits},
        "webhooks": [{"name": "check.guard.example", "failurePolicy": "Fail"}],
    }


def first(*objects: Object) -> Hypothesis:
    return diagnose(evidence(None, *objects), None, NOW).hypotheses[0]


def test_why_the_workload_behind_it_is_down_is_the_cause() -> None:
    killed = crash_looping("guard", code=137, reason="OOMKilled", last=ended(137, "OOMKilled"))
    found = first(*refused(NOBODY), *guard(killed), configuration())
    assert (found.cause, str(found.object)) == (Cause.MEMORY_LIMIT_TOO_LOW, "Deployment/shop/guard")


@pytest.mark.parametrize(
    ("why", "does"),
    [
        (AUTHORITY, "Restart the webhook to load its new certificate: kubectl rollout restart deployment/guard"),
        (EXPIRED, "Renew the webhook's certificate, then restart it"),
        (LATE, "a firewall or NetworkPolicy"),
    ],
)
def test_who_runs_and_fails_nevertheless_is_told_with_what_helps(why: str, does: str) -> None:
    found = first(*refused(why), *guard(), configuration())
    assert (found.cause, str(found.object)) == (Cause.ADMISSION_REFUSED, "Deployment/shop/guard")
    assert found.facts["remedy"].startswith(does) or does in found.facts["remedy"]


def test_a_certificate_that_came_after_the_pods_is_told() -> None:
    later = first(*refused(AUTHORITY), *guard(), configuration(ago(minutes=40)))
    assert "was changed at 11:20 UTC, after the webhook pods started" in later.summary
    assert "was changed" not in first(*refused(AUTHORITY), *guard(), configuration(ago(days=3))).summary


def test_a_webhook_that_refuses_its_own_pods_can_only_be_taken_away() -> None:
    made, of, _, leads = guard(replicas=1)
    made["status"]["readyReplicas"] = of["status"]["replicas"] = of["status"]["readyReplicas"] = 0
    found = first(*refused(NOBODY), made, of, event(of, "FailedCreate", words(NOBODY)), leads, configuration())
    assert str(found.object) == "ValidatingWebhookConfiguration/guard"
    assert "a deadlock" in found.summary
    assert "kubectl delete validatingwebhookconfiguration guard" in found.facts["remedy"]


def test_a_webhook_that_refuses_what_makes_nodes_ready_is_the_cause_of_their_state() -> None:
    made, of, _, leads = guard(replicas=1)
    waits = pending(
        of, "x2x2x", "0/1 nodes are available: 1 node(s) had untolerated taint {node.kubernetes.io/not-ready: }."
    )
    plugin = {
        **deployment("cni"),
        "kind": "DaemonSet",
        "status": {"desiredNumberScheduled": 1, "currentNumberScheduled": 0, "numberReady": 0},
    }
    said = event(plugin, "FailedCreate", words(NOBODY))
    found = diagnose(
        evidence(None, *refused(NOBODY), made, of, waits, leads, plugin, said, node(ready="False"), configuration()),
        None,
        NOW,
    )
    top = found.hypotheses[0]
    assert str(top.object) == "ValidatingWebhookConfiguration/guard", told(found)
    assert "DaemonSet/shop/cni" in top.summary


def test_who_is_behind_it_and_away_is_to_be_mended_and_the_way_around_it_is_told() -> None:
    made, of, _, leads = guard(replicas=1)
    made["status"]["readyReplicas"] = 0
    found = first(*refused(NOBODY), made, of, leads, configuration())
    assert (found.cause, str(found.object)) == (Cause.ADMISSION_REFUSED, "Deployment/shop/guard")
    assert found.facts["remedy"].endswith("kubectl delete validatingwebhookconfiguration guard")


def test_a_webhook_of_which_nothing_was_read_is_told_at_who_is_refused() -> None:
    found = first(*refused(NOBODY))
    assert (found.cause, str(found.object)) == (Cause.ADMISSION_REFUSED, "Deployment/shop/web")


def test_a_webhook_that_answers_and_refuses_is_no_failure_of_its_own() -> None:
    web = refused(NOBODY)
    web[2]["message"] = 'Error creating: admission webhook "check.guard.example" denied the request: no team label'
    assert first(*web, *guard(), configuration()).cause is Cause.ADMISSION_REFUSED


def test_a_program_that_cannot_create_something_for_it_tells_of_it_in_its_log() -> None:
    made = shop()
    made.more += guard()
    line = words(LATE).replace('"', '\\"')
    made.logs.append(log(made.pods["orders"], *[f'{{"level": "error", "error": "{line}"}}'] * 3, container="orders"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.ADMISSION_REFUSED, "Deployment/shop/guard"), top.summary
    assert "cannot create objects for Deployment/shop/orders" in top.summary


def test_a_custom_resource_that_could_not_create_something_for_it_says_so() -> None:
    made = shop()
    made.more += guard()
    status = {"conditions": [says("Ready", "False", "UpgradeFailed", words(AUTHORITY))]}
    made.more.append(resource("helm.toolkit.fluxcd.io/v2", "HelmRelease", "web", status=status))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.ADMISSION_REFUSED, "Deployment/shop/guard"), top.summary
    assert "cannot create objects for HelmRelease/shop/web" in top.summary

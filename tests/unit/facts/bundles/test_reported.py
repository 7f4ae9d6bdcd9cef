"""Objects that only events speak of."""

import pytest

from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.facts.bundles.pastes import NOW, objects, only

HEADING = "LAST SEEN   TYPE      REASON                      OBJECT                          MESSAGE\n"


def row(reason: str, about: str, message: str, age: str = "3s", type_: str = "Warning") -> str:
    return f"{age:<11} {type_:<9} {reason:<27} {about:<31} {message}\n"


@pytest.mark.parametrize(
    ("reason", "about", "message", "cause", "named"),
    [
        (
            "FailedGetResourceMetric",
            "horizontalpodautoscaler/web",
            "failed to get cpu utilization: missing request for cpu in container app of Pod web-5c8f7c9d4b-2xk8p",
            Cause.HPA_CANNOT_SCALE,
            "HorizontalPodAutoscaler/default/web",
        ),
        (
            "ProvisioningFailed",
            "persistentvolumeclaim/data",
            'storageclass.storage.k8s.io "fast" not found',
            Cause.VOLUME_CLAIM_PENDING,
            "PersistentVolumeClaim/default/data",
        ),
        (
            "FailedCreate",
            "statefulset/db",
            'create Pod db-0 in StatefulSet db failed error: pods "db-0" is forbidden: violates PodSecurity '
            '"restricted:latest": allowPrivilegeEscalation != false',
            Cause.POD_SECURITY_REFUSED,
            "StatefulSet/default/db",
        ),
        (
            "FailedCreate",
            "daemonset/agent",
            'Error creating: pods "agent-" is forbidden: violates PodSecurity "baseline:latest": hostPath volumes',
            Cause.POD_SECURITY_REFUSED,
            "DaemonSet/default/agent",
        ),
        (
            "BackoffLimitExceeded",
            "job/migrate",
            "Job has reached the specified backoff limit",
            Cause.JOB_FAILED,
            "Job/default/migrate",
        ),
        ("NodeNotReady", "node/n2", "Node n2 status is now: NodeNotReady", Cause.NODE_NOT_READY, "Node/n2"),
        (
            "SyncLoadBalancerFailed",
            "service/web",
            "Error syncing load balancer: could not find any suitable subnets for creating the ELB",
            Cause.GATEWAY_MISROUTED,
            "Service/default/web",
        ),
        (
            "FailedNeedsStart",
            "cronjob/report",
            "Cannot determine if job needs to be started: too many missed start times (> 100)",
            Cause.CRON_JOB_FAILING,
            "CronJob/default/report",
        ),
        (
            "UpdateFailed",
            "externalsecret/registry",
            "error retrieving secret at .data[0], key: shop/registry, err: Secret does not exist",
            Cause.CUSTOM_RESOURCE_FAILED,
            "ExternalSecret/default/registry",
        ),
    ],
)
def test_are_in_the_state_that_the_newest_event_tells(
    reason: str, about: str, message: str, cause: Cause, named: str
) -> None:
    text = HEADING + row(reason, about, message)
    top = diagnose_bundle(build_bundle([("x", text.encode())], NOW)).diagnosis.hypotheses[0]
    assert (top.cause, str(top.object)) == (cause, named)


def test_are_well_again_when_a_later_event_says_so() -> None:
    gone = row("NodeNotReady", "node/n2", "Node n2 status is now: NodeNotReady", "10m", "Normal")
    back = row("NodeReady", "node/n2", "Node n2 status is now: NodeReady", "5m", "Normal")
    assert only(HEADING + gone, kinds.NODE)["status"]["conditions"][0]["status"] == "False"
    bundle = build_bundle([("x", (HEADING + gone + back).encode())], NOW)
    assert not bundle.was_collected(kinds.NODE)


def test_what_is_tried_again_and_again_and_said_no_more_is_over() -> None:
    blind = row("FailedGetResourceMetric", "horizontalpodautoscaler/web", "no metrics returned", "3h")
    other = row("Pulled", "pod/web-1", "Container image already present on machine", "1m", "Normal")
    assert only(HEADING + blind, kinds.HORIZONTAL_POD_AUTOSCALER)
    assert not build_bundle([("x", (HEADING + blind + other).encode())], NOW).was_collected(
        kinds.HORIZONTAL_POD_AUTOSCALER
    )


def test_that_are_gone_from_a_table_are_not_brought_back() -> None:
    jobs = "$ kubectl get jobs\nNAME    COMPLETIONS   DURATION   AGE\nother   1/1           8s         9d\n"
    failed = row("BackoffLimitExceeded", "job/migrate", "Job has reached the specified backoff limit")
    found = objects(f"{jobs}$ kubectl get events\n{HEADING}{failed}", kinds.JOB)
    assert [one["metadata"]["name"] for one in found] == ["other"]


def test_pods_that_nobody_showed_are_not_said_to_be_missing() -> None:
    refused = (
        'create Pod db-1 in StatefulSet db failed error: pods "db-1" is forbidden: exceeded quota: team, '
        "requested: pods=1, used: pods=10, limited: pods=10"
    )
    text = HEADING + row("FailedCreate", "statefulset/db", refused)
    top = diagnose_bundle(build_bundle([("x", text.encode())], NOW)).diagnosis.hypotheses[0]
    assert top.cause is Cause.QUOTA_EXCEEDED
    assert "out of date" not in top.summary


def test_that_a_pod_was_deleted_makes_no_job_succeed() -> None:
    rows = row("SuccessfulDelete", "job/export", "Deleted pod: export-v7dxs", type_="Normal")
    rows += row("DeadlineExceeded", "job/export", "Job was active longer than specified deadline")
    (condition,) = only(HEADING + rows, kinds.JOB)["status"]["conditions"]
    assert (condition["type"], condition["reason"]) == ("Failed", "DeadlineExceeded")

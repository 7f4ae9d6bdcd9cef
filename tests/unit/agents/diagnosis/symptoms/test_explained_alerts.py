"""Alerts that fire though nothing is wrong: the state of the cluster explains them, and nobody is called."""

from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._diagnosis.symptoms.explained_alerts import find_explanation
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._core.ports import Object, Series
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus, Incident, IncidentSpec
from incident_commander.api.meta import ObjectMeta, TargetRef
from tests.unit.agents.diagnosis.builders import (
    NOW,
    NS,
    ago,
    deployment,
    ended,
    event,
    evidence,
    meta,
    node,
    pod,
    replica_set,
    running,
    series,
    waiting,
)

WEB = deployment()
RS = replica_set(WEB, "6d4b75cb6d")
HERE, DEFAULT = ({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}} for name in (NS, "default"))
WELL = (WEB, RS, pod(RS, "abcde"), pod(RS, "fghij"), node(), HERE, DEFAULT)


def alert(name: str, *, minutes: int = 20, severity: str = "warning", summary: str = "", **labels: str) -> Alert:
    return Alert(
        fingerprint=f"{name}{labels}"[:60],
        status=AlertStatus.FIRING,
        labels={"alertname": name, "severity": severity, **labels},
        annotations={"summary": summary},
        starts_at=NOW - timedelta(minutes=minutes),
    )


def evicted(days: int = 3) -> Object:
    found = pod(RS, "zzzzz", phase="Failed", age=86400 * days)
    turned = {"type": "DisruptionTarget", "status": "True", "lastTransitionTime": ago(days=days)}
    found["status"] |= {"reason": "Evicted", "conditions": [turned], "containerStatuses": []}
    return found


def job(name: str, **status: Any) -> Object:
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": meta(name, age=86400), "spec": {}, "status": status}


def asked(*alerts: Alert, more: tuple[Object, ...] = ()) -> Workup:
    return run_diagnosis(replace(evidence(None, *WELL, *more), alerts=alerts, namespace=NS), None, NOW)


def called(target: TargetRef, *alerts: Alert, more: tuple[Object, ...] = ()) -> Workup:
    meta_ = ObjectMeta(name="inc", namespace="ops", uid="u-1")
    incident = Incident(metadata=meta_, spec=IncidentSpec(alerts=list(alerts), target_ref=target))
    return run_diagnosis(replace(evidence(target, *WELL, *more), namespace=None), incident, NOW)


@pytest.mark.parametrize(
    ("fires", "more", "words"),
    [
        (
            alert("KubePodNotReady", namespace=NS, pod="web-6d4b75cb6d-zzzzz"),
            [evicted()],
            "for pods that were evicted 3 days ago and were replaced; delete them: kubectl delete pods -n shop",
        ),
        (alert("TooManyFailedPods", namespace=NS), [evicted()], "for pods that were evicted 3 days ago"),
        (alert("KubeNodeNotReady", node="spot-7"), [], "for Node spot-7, which no longer exists"),
        (
            alert("KubePodNotReady", namespace="preview-41", pod="web-1"),
            [],
            "for namespace preview-41, which does not exist in this cluster",
        ),
        (
            alert("KubeJobNotCompleted", namespace=NS, job_name="seed"),
            [job("seed", conditions=[{"type": "Complete", "status": "True"}])],
            "for Job seed, which has completed",
        ),
        (
            alert("KubeSchedulerDown", minutes=9000, summary="Target disappeared from Prometheus target discovery."),
            [event(pod(RS, "abcde"), "Scheduled", "Successfully assigned", kind="Normal", age=20)],
            "because Prometheus cannot scrape the component, which is common on managed clusters; "
            "it is working: its last Scheduled event was 20",
        ),
        (alert("CPUThrottlingHigh", severity="info", namespace=NS, pod="web-1"), [], "for information only"),
        (alert("Watchdog", severity="none"), [], "by design"),
    ],
    ids=lambda value: value.name if isinstance(value, Alert) else "",
)
def test_the_state_explains_an_alert_for_good(fires: Alert, more: list[Object], words: str) -> None:
    found = asked(fires, more=tuple(more))
    assert found.verdict is Verdict.HEALTHY
    assert f"{fires.name} is firing {words}" in found.diagnosis.hypotheses[0].summary
    assert found.diagnosis.explained


def test_an_alert_about_a_restart_that_took_place_is_not_called_groundless():
    restarted = pod(RS, "klmnz", running(restarts=1, age=1100, lastState=ended(1, "Error", since=1100)))
    found = asked(alert("PodRestarted", namespace=NS, pod="web-6d4b75cb6d-klmnz"), more=(restarted,))
    told = " ".join(one.summary for one in found.diagnosis.hypotheses)
    assert (
        "PodRestarted is firing for Deployment/web, which is ready again: its last restart was 18 min 20 s ago" in told
    )


def test_what_may_come_back_is_explained_and_still_looked_after() -> None:
    restarted = pod(RS, "klmnz", running(restarts=7, age=7200, lastState=ended(1, "Error", since=7200)))
    fires = alert("KubePodCrashLooping", namespace=NS, pod="web-6d4b75cb6d-klmnz")
    found = asked(fires, more=(restarted,))
    assert "its last restart was 2 h ago" in found.diagnosis.hypotheses[0].summary
    assert (found.verdict, found.diagnosis.explained) == (Verdict.HEALTHY, None)


def test_one_alert_without_a_reason_is_enough_to_look() -> None:
    harmless = alert("KubePodNotReady", namespace=NS, pod="web-6d4b75cb6d-zzzzz")
    found = asked(harmless, alert("HighErrorRate", namespace=NS, app="web"), more=(evicted(),))
    assert (found.verdict, found.diagnosis.explained) == (Verdict.UNKNOWN, None)


def test_alerts_about_a_namespace_that_was_deleted_are_no_missing_target() -> None:
    gone = TargetRef(api_version="v1", kind="Namespace", name="preview-41")
    found = called(gone, alert("KubePodNotReady", namespace="preview-41", pod="web-1"))
    assert (found.verdict, found.diagnosis.explained) == (Verdict.HEALTHY, True)
    assert "which does not exist in this cluster" in found.diagnosis.hypotheses[0].summary


def test_a_deployment_that_is_gone_is_missed_all_the_same() -> None:
    gone = TargetRef(api_version="apps/v1", kind="Deployment", namespace=NS, name="orders")
    found = called(gone, alert("KubeDeploymentReplicasMismatch", namespace=NS, deployment="orders"))
    assert found.diagnosis.hypotheses[0].cause is Cause.TARGET_GONE


def test_a_list_of_one_namespace_says_nothing_of_others() -> None:
    fires = alert("KubePodNotReady", namespace="elsewhere", pod="web-1")
    found = replace(evidence(None, *(one for one in WELL if one is not DEFAULT)), alerts=(fires,), namespace=NS)
    assert "deleted" not in run_diagnosis(found, None, NOW).diagnosis.hypotheses[0].summary


def test_an_owner_that_a_pods_name_merely_suggests_is_none_that_has_gone() -> None:
    api = deployment("api", ready=0)
    made = replica_set(api, "7f9c5d6b44", ready=0)
    stuck = pod(made, "klmnz", waiting("ImagePullBackOff"))
    found = asked(more=(api, made, stuck, job("other")))
    assert find_explanation(found.case, alert("KubeContainerWaiting", namespace=NS, pod="api-7f9c5d6b44-klmnz")) is None


def test_a_namespace_is_said_to_be_deleted_only_while_that_is_seen() -> None:
    leaving = {**HERE, "metadata": {"name": "preview-9", "deletionTimestamp": ago(minutes=1)}}
    found = asked(alert("KubePodNotReady", namespace="preview-9", pod="web-1"), more=(leaving,))
    assert "for namespace preview-9, which is being deleted" in found.diagnosis.hypotheses[0].summary


@pytest.mark.parametrize(
    ("labels", "explained"),
    [
        ({"persistentvolumeclaim": "ledger"}, False),
        ({"persistentvolumeclaim": "ledger", "pod": "ledger-0"}, False),
        ({"service": "ledger"}, False),
        ({"pod": "ledger-0"}, True),
        ({"daemonset": "shipper"}, True),
    ],
    ids=str,
)
def test_a_node_that_is_gone_explains_only_what_ran_on_it(labels: dict[str, str], explained: bool) -> None:
    found = asked(alert("AlmostFull", namespace=NS, node="spot-7", **labels))
    assert (found.verdict is Verdict.HEALTHY) is explained


def test_a_node_that_is_ready_says_nothing_of_a_pod_on_it() -> None:
    stuck = pod(RS, "klmnz", waiting("ContainerCreating"), phase="Pending")
    fires = alert("KubePodNotReady", namespace=NS, pod="web-6d4b75cb6d-klmnz", node="node-a")
    assert find_explanation(asked(fires, more=(stuck,)).case, fires) is None


def test_an_alert_that_counts_failed_pods_is_not_explained_while_more_of_them_fail() -> None:
    counting = alert("TooManyFailedPods", namespace=NS)
    assert asked(counting, more=(evicted(days=3),)).verdict is Verdict.HEALTHY
    assert asked(counting, more=(evicted(days=0),)).verdict is not Verdict.HEALTHY


@pytest.mark.parametrize(
    ("name", "mebibytes", "verdict"),
    [
        ("ContainerMemoryNearLimit", [120] * 20, Verdict.HEALTHY),
        ("ContainerMemoryNearLimit", [120] * 10 + [240] + [120] * 9, Verdict.UNKNOWN),
        ("ContainerMemoryNearLimit", [120] * 2, Verdict.UNKNOWN),
        ("ContainerJvmMemoryFull", [120] * 20, Verdict.UNKNOWN),
    ],
)
def test_an_alert_about_memory_is_explained_by_the_page_cache_where_the_working_set_has_room(name, mebibytes, verdict):
    own = {"pod": "web-6d4b75cb6d-abcde", "container": "web"}
    measured = series("container_memory_working_set", [n * 2**20 for n in mebibytes], **own)
    seen = replace(evidence(None, *WELL), metrics={"container_memory_working_set": measured}, namespace=NS)
    found = run_diagnosis(replace(seen, alerts=(alert(name, namespace=NS, **own),)), None, NOW)
    assert found.verdict is verdict
    assert ("page cache" in found.diagnosis.hypotheses[0].summary) is (verdict is Verdict.HEALTHY)


@pytest.mark.parametrize(
    ("summary", "verdict"), [("container_memory_usage_bytes is high", Verdict.HEALTHY), ("", Verdict.UNKNOWN)]
)
def test_an_alert_of_any_name_that_tells_that_it_counts_the_page_cache_is_explained_so(summary, verdict):
    own = {"pod": "web-6d4b75cb6d-abcde", "container": "web"}
    measured = series("container_memory_working_set", [120 * 2**20] * 20, **own)
    seen = replace(evidence(None, *WELL), metrics={"container_memory_working_set": measured}, namespace=NS)
    fires = alert("LittleLeft", summary=summary, namespace=NS, **own)
    assert run_diagnosis(replace(seen, alerts=(fires,)), None, NOW).verdict is verdict


@pytest.mark.parametrize(
    ("metric", "verdict"),
    [("container_memory_working_set_bytes", Verdict.HEALTHY), ("process_resident_memory_bytes", Verdict.UNKNOWN)],
)
def test_only_the_metric_name_identifies_a_recorded_working_set(metric, verdict):
    own = {"namespace": NS, "pod": "web-6d4b75cb6d-abcde", "container": "web"}
    points = tuple((NOW.timestamp() - 60 * (19 - n), 120.0 * 2**20) for n in range(20))
    recorded = {metric: [Series(own | {"job": "working_set"}, points)]}
    seen = replace(evidence(None, *WELL), series=recorded, namespace=NS, alerts=(alert("PodMemoryHigh", **own),))
    assert run_diagnosis(seen, None, NOW).verdict is verdict


def test_low_usage_does_not_explain_a_memory_trend_alert() -> None:
    own = {"pod": "web-6d4b75cb6d-abcde", "container": "web"}
    measured = series("container_memory_working_set", [120 * 2**20] * 20, **own)
    seen = replace(evidence(None, *WELL), metrics={"container_memory_working_set": measured}, namespace=NS)
    trend = alert("ContainerMemoryTrend", namespace=NS, **own).model_copy(
        update={"generator_url": "?g0.expr=predict_linear"}
    )
    assert run_diagnosis(replace(seen, alerts=(trend,)), None, NOW).verdict is Verdict.UNKNOWN

"""The alerts of one workload's outage share an Incident, whichever labels they carry and replica they reach."""

import asyncio
from datetime import UTC, datetime

import pytest

from incident_commander.api import kinds
from incident_commander.api.detection import SOURCE_LABELS
from incident_commander.api.meta import format_time
from incident_commander.api.names import LABEL_ARCHIVED
from incident_rehearsal._simulator.clock import VirtualClock
from tests.unit.processes.gateway.harness import Bench, alert, fates, post

TARGET_DOWN = {"alertname": "TargetDown", "namespace": "shop", "job": "front", "service": "front"}
BUDGET = {"alertname": "KubePdbNotEnoughHealthyPods", "namespace": "shop", "poddisruptionbudget": "front"}


@pytest.fixture
def bench():
    bench, metadata = Bench(), {"name": "front"}
    service = {"selector": {"app": "api"}, "ports": [{"port": 80}]}
    bench.api.create(kinds.SERVICE, "shop", {"metadata": metadata, "spec": service})
    budget = {"selector": {"matchLabels": {"app": "api"}}, "minAvailable": 1}
    bench.api.create(kinds.POD_DISRUPTION_BUDGET, "shop", {"metadata": metadata, "spec": budget})
    return bench


def set_ready(bench, count):
    bench.api.change_status(kinds.DEPLOYMENT, bench.api.get(kinds.DEPLOYMENT, "shop", "api"), {"readyReplicas": count})


async def test_racing_replicas_create_one_incident_for_different_alerts(bench):
    later = alert(2, at="2026-01-31T12:10:00Z", alertname="Stuck", namespace="shop", deployment="api")
    await asyncio.gather(post(bench.app(), alert(1), groupKey="a"), post(bench.app(), later, groupKey="b"))
    assert [len(incident.spec.alerts) for incident in bench.incidents()] == [2]


async def test_archived_incidents_of_the_same_day_do_not_exhaust_the_retries(bench):
    def archive(old):
        return old | {"metadata": old["metadata"] | {"labels": old["metadata"]["labels"] | {LABEL_ARCHIVED: "true"}}}

    for number in range(12):
        assert fates(await post(bench.app(), alert(number))) == ["Created"]
        bench.set_phase("Resolved")
        for incident in bench.incidents():
            bench.api.change(kinds.INCIDENT, "shop", incident.metadata.name, archive)


async def test_service_and_budget_alerts_belong_to_their_failing_workload(bench):
    await post(bench.app(), alert(1, **TARGET_DOWN))
    await post(bench.app(), alert(1, **TARGET_DOWN), alert(2, **BUDGET), alert(3))
    (incident,) = bench.incidents()
    assert (incident.spec.target_ref.short_ref, len(incident.spec.alerts)) == ("Deployment/api", 3)
    set_ready(bench, 1)
    bench.set_phase("Resolved")
    assert fates(await post(bench.app(), alert(1, resolved=True, **TARGET_DOWN))) == ["Resolved"]


async def test_service_workload_and_pod_alerts_share_an_incident_while_pods_are_ready(bench):
    set_ready(bench, 1)
    bench.pod_of(bench.api.get(kinds.DEPLOYMENT, "shop", "api"), "api-5d4f8c7b9", "api-5d4f8c7b9-2xk4v")
    for number, labels in enumerate([{"service": "front"}, {"deployment": "api"}, {"pod": "api-5d4f8c7b9-2xk4v"}]):
        await post(bench.app(), alert(number, namespace="shop", **labels))
    (incident,) = bench.incidents()
    assert (incident.spec.target_ref.short_ref, len(incident.spec.alerts)) == ("Deployment/api", 3)


async def test_a_detected_failure_stays_with_its_service_if_the_workload_was_healthy(bench):
    set_ready(bench, 1)
    detected = {"namespace": "shop", "service": "front", **SOURCE_LABELS}
    await post(bench.app(), alert(1, **detected))
    set_ready(bench, 0)
    assert fates(await post(bench.app(), alert(2, **TARGET_DOWN))) == ["Joined"]
    assert fates(await post(bench.app(), alert(1, resolved=True, **detected))) == ["Resolved"]
    assert [incident.spec.target_ref.kind for incident in bench.incidents()] == ["Service"]


@pytest.mark.parametrize(("minute", "fate"), [(15, "Joined"), (25, "Created")])
async def test_a_late_alert_joins_an_escalation_whose_fix_is_still_applied(bench, minute, fate):
    bench.clock = VirtualClock(datetime(2026, 1, 31, 13, tzinfo=UTC))
    await post(bench.app(), alert(1))
    at = "2026-01-31T12:01:00Z"
    attempt = {"id": "1", "round": 1, "planDigest": "d", "startedAt": at, "outcome": "Applied"}
    bench.set_phase("Escalated", cause="CrashLoop", finishedAt=at, execution={"attempts": [attempt]})
    assert fates(await post(bench.app(), alert(2, at=f"2026-01-31T12:{minute}:00Z"))) == [fate]


@pytest.mark.parametrize(("pod_exists", "fate"), [(False, "AlreadyOver"), (True, "Created")])
async def test_a_late_alert_about_a_replaced_pod_opens_no_incident_after_a_fix(bench, pod_exists, fate):
    now, pod = format_time(bench.clock.now()), "api-5d4f8c7b9-2xk4v"
    await post(bench.app(), alert(1, at=now))
    bench.set_phase("Resolved", finishedAt=now)
    if pod_exists:
        bench.pod_of(bench.api.get(kinds.DEPLOYMENT, "shop", "api"), "api-5d4f8c7b9", pod)
    late = alert(2, at=now, alertname="KubePodCrashLooping", namespace="shop", pod=pod)
    assert fates(await post(bench.app(), late)) == [fate]


@pytest.mark.parametrize("labels", [{"pod": "api-0"}, {"service": "api"}, {"job": "api"}, {}])
async def test_alerts_of_a_deleted_namespace_are_ignored(bench, labels):
    app, namespace = bench.app(), bench.api.create(kinds.NAMESPACE, None, {"metadata": {"name": "gone"}})
    await post(app, alert(2, resolved=True, namespace="gone"))
    bench.api.store.remove(kinds.NAMESPACE, namespace)
    bench.clock.advance(3600)
    response = await post(app, alert(1, namespace="gone", **labels))
    assert [entry["reason"] for entry in response.json()["left"]] == ["NamespaceDeleted"]
    assert not bench.incidents()


@pytest.mark.parametrize("labels", [{"namespace": "gone", "pod": "api-0"}, {"instance": "http://api.gone.svc:80/"}])
async def test_the_first_alert_about_a_deleted_namespace_is_ignored(bench, labels):
    app, namespace = bench.app(), bench.api.create(kinds.NAMESPACE, None, {"metadata": {"name": "gone"}})
    await app.state.gateway.forwarder.reconcile()
    bench.api.store.remove(kinds.NAMESPACE, namespace)
    response = await post(app, alert(1, **labels))
    assert [entry["reason"] for entry in response.json()["left"]] == ["NamespaceDeleted"]


async def test_an_alert_about_the_namespace_object_is_stored(bench):
    assert fates(await post(bench.app(), alert(1, alertname="NamespaceStuck", namespace="gone"))) == ["Created"]

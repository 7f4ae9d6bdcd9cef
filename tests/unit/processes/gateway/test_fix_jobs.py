"""An alert about a custom fix's failed Job belongs to the Incident that started the Job."""

import pytest

from incident_commander._fixes.actions.objects import MANAGED_BY
from incident_commander.api import kinds
from tests.unit.fixes.actions.jobs import job_spec
from tests.unit.processes.gateway.harness import Bench, alert, fates, post

LABELS = {"alertname": "JobFailed", "namespace": "shop", "job_name": "fix-1", "severity": "warning"}


async def fail_job(**overrides):
    bench = Bench()
    await post(bench.app(), alert(1, alertname="Errors", namespace="shop", deployment="api", severity="warning"))
    job = bench.api.create(kinds.JOB, "shop", {"metadata": {"name": "fix-1", "labels": MANAGED_BY}, "spec": job_spec()})
    at, target = "2026-01-31T12:00:00Z", {"apiVersion": "apps/v1", "kind": "Deployment", "name": "api"}
    run = {
        "stage": "Fix",
        "startedAt": at,
        "name": "fix-1",
        "uid": job["metadata"]["uid"],
        "result": "Failed",
        **overrides,
    }
    step = {"name": "fix", "action": "RunJob", "target": target, "verb": "Create", "outcome": "Failed", "runs": [run]}
    attempt = {"id": "1", "round": 1, "planDigest": f"sha256:{'0' * 64}", "outcome": "Failed", "startedAt": at}
    bench.set_phase("Escalated", execution={"attempts": [attempt | {"steps": [step | {"intendedAt": at}]}]})
    return bench


@pytest.mark.parametrize("result", ["Failed", "Unknown"])
async def test_the_alert_is_counted_once(result):
    bench = await fail_job(result=result)
    app = bench.app()
    assert fates(await post(app, alert(2, **LABELS))) == ["Counted"]
    for replica in (app, bench.app()):
        for resolved in (False, True):
            assert fates(await post(replica, alert(2, resolved=resolved, **LABELS))) == ["Unchanged"]
    (incident,) = bench.api.store.scan(kinds.INCIDENT)
    assert (len(incident["spec"]["alerts"]), incident["spec"]["omittedAlerts"]) == (1, 1)


@pytest.mark.parametrize(
    ("run", "labels"),
    [
        ({"uid": "other"}, {}),
        ({"result": "Running"}, {}),
        ({"result": "Succeeded"}, {}),
        ({}, {"severity": "critical"}),
    ],
)
async def test_an_unreported_or_more_severe_failure_opens_an_incident(run, labels):
    bench = await fail_job(**run)
    assert fates(await post(bench.app(), alert(2, **LABELS | labels))) == ["Created"]

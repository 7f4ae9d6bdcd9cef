"""What is measured after a change: first of all, whether it still stands."""

from datetime import timedelta
from typing import Any, cast
from unittest.mock import AsyncMock, Mock

import pytest

from incident_commander._core.ports import Clock, Cluster
from incident_commander._facts.forecasting.result import Status
from incident_commander._facts.workloads.health.batch import check_job
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY, Observation
from incident_commander._processes.coordinator import measurement
from incident_commander._processes.coordinator.measurement import observe
from incident_commander.api.incident import (
    Alert,
    Attempt,
    Check,
    CheckResult,
    Incident,
    StepOutcome,
    StepRecord,
    Verification,
)
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, FieldValue, Op, Operation, PromQLCheck, Verb, VerificationPlan
from incident_commander.errors import NotFound, Unavailable
from tests.unit.fixes.planning.test_prevention import build_volume
from tests.unit.processes.coordinator.board import NOW

JOB = TargetRef(api_version="batch/v1", kind="Job", namespace="shop", name="migrate", uid="u1")
NOTHING_ELSE = VerificationPlan(workload_healthy=False, alert_resolved=False)


class Answering:
    """A cluster with one object, or a refusal."""

    def __init__(self, answer: dict[str, Any] | Exception) -> None:
        self.answer = answer

    async def get(self, *_: object) -> dict[str, Any]:
        if isinstance(self.answer, Exception):
            raise self.answer
        return self.answer


def job(uid: str) -> dict[str, Any]:
    return {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "migrate", "namespace": "shop", "uid": uid}}


@pytest.mark.parametrize(
    ("answer", "result"),
    [
        (NotFound("no such Job"), CheckResult.PASS),
        (job("another"), CheckResult.PASS),
        (job("u1"), CheckResult.FAIL),
        (Unavailable("the API server is away"), CheckResult.INCONCLUSIVE),
    ],
    ids=["gone", "made again by somebody", "still there", "not told"],
)
async def test_a_deletion_stands_while_what_was_deleted_is_gone(
    answer: dict[str, Any] | Exception, result: CheckResult
) -> None:
    step = StepRecord(
        name="delete", action=ActionName.DELETE_JOB, target=JOB, verb=Verb.DELETE, outcome=StepOutcome.APPLIED
    )
    attempt = Attempt(
        id="1-x", round=1, plan_digest="sha256:x", started_at=NOW, outcome=StepOutcome.APPLIED, steps=[step]
    )
    incident = Incident.model_validate(
        {"metadata": {"name": "i", "namespace": "shop"}, "spec": {"severity": "Warning"}}
    )
    seen = await observe(
        cast(Cluster, Answering(answer)), None, cast(Clock, None), incident, NOTHING_ELSE, JOB, None, attempt
    )
    assert [(check.name, check.result) for check in seen.checks] == [("ChangeInPlace", result)]


def resized(**condition: str) -> dict[str, Any]:
    conditions = [{"status": "True", **condition}] if condition else []
    resources = {"limits": {"memory": "512Mi"}}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "web-0", "namespace": "shop", "uid": "u2"},
        "spec": {"containers": [{"name": "web", "resources": resources}]},
        "status": {"conditions": conditions},
    }


@pytest.mark.parametrize(
    ("pod", "result", "for_good"),
    [
        (resized(), CheckResult.PASS, False),
        (resized(type="PodResizePending", reason="Deferred", message="Node has no room"), CheckResult.FAIL, False),
        (resized(type="PodResizePending", reason="Infeasible", message="Node is too small"), CheckResult.FAIL, True),
        (resized(type="PodResizeInProgress"), CheckResult.FAIL, False),
    ],
    ids=["done", "put off", "refused", "under way"],
)
async def test_a_resize_is_done_when_the_kubelet_has_done_it(
    pod: dict[str, Any], result: CheckResult, for_good: bool
) -> None:
    target = TargetRef(api_version="v1", kind="Pod", namespace="shop", name="web-0", uid="u2")
    change = Operation(op=Op.REPLACE, path="/spec/containers/0/resources/limits/memory", value='"512Mi"')
    step = StepRecord(
        name="resize",
        action=ActionName.SET_RESOURCES,
        target=target,
        verb=Verb.PATCH,
        subresource="resize",
        operations=[change],
        outcome=StepOutcome.APPLIED,
    )
    attempt = Attempt(
        id="1-x", round=1, plan_digest="sha256:x", started_at=NOW, outcome=StepOutcome.APPLIED, steps=[step]
    )
    seen = await observe(
        cast(Cluster, Answering(pod)), None, cast(Clock, None), Incident(), NOTHING_ELSE, target, None, attempt
    )
    assert [(check.name, check.result) for check in seen.checks] == [("ChangeInPlace", result)]
    assert seen.failed_permanently is for_good


@pytest.mark.parametrize(
    ("limit", "result", "theirs"),
    [("512Mi", CheckResult.PASS, False), ("256Mi", CheckResult.FAIL, False), ("1Gi", CheckResult.INCONCLUSIVE, True)],
    ids=["as written", "as before", "a person's own"],
)
async def test_a_field_is_somebodys_own_when_it_is_neither_as_written_nor_as_before(
    limit: str, result: CheckResult, theirs: bool
) -> None:
    path = "/spec/containers/0/resources/limits/memory"
    target = TargetRef(api_version="v1", kind="Pod", namespace="shop", name="web-0", uid="u2")
    step = StepRecord(
        name="raise",
        action=ActionName.SET_RESOURCES,
        target=target,
        verb=Verb.PATCH,
        operations=[Operation(op=Op.REPLACE, path=path, value='"512Mi"')],
        pre_image=[FieldValue(path=path, value='"256Mi"')],
        undo_operations=[Operation(op=Op.REPLACE, path=path, value='"256Mi"')],
        outcome=StepOutcome.APPLIED,
    )
    attempt = Attempt(
        id="1-x", round=1, plan_digest="sha256:x", started_at=NOW, outcome=StepOutcome.APPLIED, steps=[step]
    )
    pod = resized()
    pod["spec"]["containers"][0]["resources"]["limits"]["memory"] = limit
    seen = await observe(
        cast(Cluster, Answering(pod)), None, cast(Clock, None), Incident(), NOTHING_ELSE, target, None, attempt
    )
    assert [check.result for check in seen.checks] == [result]
    assert bool(seen.changed_since) is theirs


@pytest.mark.parametrize(("seconds_after_fix", "healthy"), [(-60, None), (60, False)])
def test_only_a_job_failure_after_the_fix_fails_it(seconds_after_fix: int, healthy: bool | None) -> None:
    at = (NOW + timedelta(seconds=seconds_after_fix)).isoformat()
    failed = job("u1") | {"status": {"conditions": [{"type": "Failed", "status": "True", "lastTransitionTime": at}]}}
    assert check_job(JOB, failed, {}, NOW).healthy is healthy


@pytest.mark.parametrize(("minutes", "value", "result"), [(9, 5, "Inconclusive"), (10, 5, "Fail"), (9, 0, "Pass")])
async def test_range_that_predates_the_fix_cannot_fail_it(minutes: int, value: float, result: str) -> None:
    check = PromQLCheck(name="errors", query="rate(errors_total[10m])", operator="<", threshold="1")
    plan = NOTHING_ELSE.model_copy(update={"promql": [check], "window_seconds": 60})
    metrics = Mock(query=AsyncMock(return_value=[Mock(points=[(NOW, value)])]), query_range=AsyncMock(return_value=[]))
    incident = Incident.model_validate({"metadata": {"name": "i"}, "spec": {"severity": "Warning"}})
    seen = await observe(Mock(), metrics, Mock(now=lambda: NOW), incident, plan, JOB, NOW - timedelta(minutes=minutes))
    assert [measured.result for measured in seen.checks] == [result]


def merge_late(now, **spec):
    """Return an Incident and its attempt, whose pull request was open for six hours and has just been deployed."""
    opened_at = now - timedelta(hours=6)
    attempt = Attempt(
        id="1-x", round=1, plan_digest="sha256:x", started_at=opened_at, outcome="Applied", delivery="PullRequest"
    )
    incident = Incident.model_validate({"metadata": {"name": "i"}, "spec": {"severity": "Warning", **spec}})
    status = incident.status.model_copy(update={"verification": Verification(started_at=now)})
    return incident.model_copy(update={"status": status}), attempt


@pytest.mark.parametrize(
    ("after", "result"),
    [(build_volume(), CheckResult.INCONCLUSIVE), (build_volume(0.2, Status.WATCH, limit=150), CheckResult.PASS)],
    ids=["unchanged", "expanded"],
)
def test_the_wait_for_a_merge_is_not_counted_as_time_that_the_fix_gained(after, result):
    incident, attempt = merge_late(after.at)
    status = incident.status.model_copy(update={"forecast": build_volume().to_forecast()})
    check = measurement._check_prevention(incident.model_copy(update={"status": status}), after, attempt)
    assert check.result is result


@pytest.mark.parametrize(("minutes_before_merge", "counts"), [(60, False), (0, True)])
async def test_a_job_that_failed_before_the_merge_does_not_count_against_the_fix(minutes_before_merge, counts):
    fired_at = NOW - timedelta(minutes=minutes_before_merge)
    alert = Alert(labels={"alertname": "KubeJobFailed"}, fingerprint="a1", status="firing", starts_at=fired_at)
    incident, attempt = merge_late(NOW, alerts=[alert])
    health = Check(name=WORKLOAD_HEALTHY, result=CheckResult.PASS, reason="LastJobCompleted")
    _, alerts = await measurement._add_measurements(
        Mock(), None, None, Mock(now=lambda: NOW), incident, attempt, None, Observation((health,))
    )
    assert alerts == [alert] * counts

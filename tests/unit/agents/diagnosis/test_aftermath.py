"""After a change: a mended cause does not live on in what it left behind, and one that hides is not called mended."""

import copy
from datetime import timedelta
from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._voters.diagnosis.aftermath import diagnose_after_change
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._fixes.planning.stakes import MIN_ACTION_CONFIDENCE
from incident_commander._fixes.verification.cause import cause_check, find_remaining_cause
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, IncidentStatus, Phase, Verification
from incident_commander.api.plan import ActionName
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    container,
    crash_looping,
    deployment,
    event,
    evidence,
    incident,
    log,
    meta,
    pod,
    replica_set,
    running,
    template,
    told,
    waiting,
)
from tests.unit.agents.voters.board import a_plan

CHANGED = 300.0
"""Seconds ago."""
SECRET = [{"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "web-token", "key": "token"}}}]


class Release:
    """web runs by revision 1; a pod of revision 2 failed before the change, which took the Deployment back to 1."""

    def __init__(
        self, old: dict[str, Any], new: dict[str, Any], status: dict[str, Any], *said: tuple[str, str]
    ) -> None:
        self.web = deployment(revision=2, template=template("web", new))
        self.old = replica_set(self.web, "6d4b75cb6d", revision=1, template=template("web", old))
        self.new = replica_set(self.web, "7f9c8d5b44", revision=2, replicas=1, ready=0, age=400)
        self.served = [pod(self.old, name) for name in ("aaaaa", "bbbbb")]
        phase = "Running" if "running" in status["state"] else "Pending"
        self.failed = pod(self.new, "zzzzz", status, phase=phase, age=390)
        self.events = [event(self.failed, reason, message, age=CHANGED + 30) for reason, message in said]
        before = evidence(self.web, self.old, self.new, *self.served, self.failed, *self.events)
        self.found = diagnose(before, incident(), NOW)

    def incident(self) -> Incident:
        top = self.found.hypotheses[0]
        plan = a_plan(cause=top.cause, object=top.object)
        measured = Verification(attempt_id="1-x", started_at=NOW - timedelta(seconds=CHANGED))
        status = IncidentStatus(
            phase=Phase.VERIFYING, plan=plan, verification=measured, hypotheses=self.found.hypotheses
        )
        return incident().model_copy(update={"status": status})

    def after(self, *pods: Object) -> Evidence:
        """Rolled back; the failed pod is gone, and its events are not."""
        web, old = copy.deepcopy(self.web), copy.deepcopy(self.old)
        old["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = "3"
        web["spec"]["template"] = copy.deepcopy(old["spec"]["template"])
        return evidence(web, old, self.new, *(pods or self.served), *self.events)

    def stands(self, *pods: Object) -> str:
        """Why people are told; empty when the cause is gone."""
        case = self.incident()
        seen = diagnose_after_change(self.after(*pods), case, NOW)
        assert seen is not None
        assert seen.after == "1-x"
        assert case.status.plan is not None
        check = cause_check(case.status.plan, seen, MIN_ACTION_CONFIDENCE)
        return "" if check.result.value == "Pass" else check.message


def missing_secret(*, still_needed: bool = True) -> Release:
    status = waiting("CreateContainerConfigError", 'secret "web-token" not found')
    old = container(env=SECRET) if still_needed else container()
    return Release(old, container(image="web:9", env=SECRET), status, ("Failed", 'Error: secret "web-token" not found'))


def test_pods_that_serve_on_hide_a_secret_that_the_next_one_will_miss() -> None:
    release = missing_secret()
    assert release.found.hypotheses[0].cause is Cause.CONFIG_MISSING, told(release.found)
    assert "the next restart, drain or scale-up of Deployment/shop/web will fail" in release.stands()


def test_after_an_edit_was_taken_back_only_what_is_missing_now_counts():
    release = missing_secret()
    asked = release.incident()
    step = asked.status.plan.steps[0].model_copy(update={"action": ActionName.REVERT_CHANGE})
    status = asked.status.model_copy(update={"plan": asked.status.plan.model_copy(update={"steps": [step]})})
    seen = diagnose_after_change(release.after(), asked.model_copy(update={"status": status}), NOW).hypotheses
    assert [one.summary.rpartition(": ")[2] for one in seen if one.cause is Cause.CONFIG_MISSING] == [
        "it needs Secret web-token, which does not exist"
    ]


def test_a_pod_that_has_started_since_shows_that_it_is_there_again() -> None:
    release = missing_secret()
    assert release.stands(release.served[0], pod(release.old, "ccccc", age=100)) == ""


def test_a_release_that_was_taken_back_takes_with_it_what_only_it_needed() -> None:
    assert missing_secret(still_needed=False).stands() == ""


@pytest.mark.parametrize(
    ("left", "optional", "stands"), [("new", False, True), ("old", False, False), ("new", True, False)]
)
def test_an_old_release_that_needs_what_was_deleted_with_it_fails_next(left: str, optional: bool, stands: bool) -> None:
    """The new release came with settings of its own, and crashed for another reason."""
    old, new = (
        container(image=f"web:{name}", envFrom=[{"configMapRef": {"name": f"{name}-settings", "optional": optional}}])
        for name in ("old", "new")
    )
    release = Release(old, new, crash_looping(), ("BackOff", "Back-off restarting"))
    settings = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": f"{left}-settings", "namespace": "shop"}}
    release.events.append(settings)
    assert ("it needs ConfigMap old-settings, which does not exist" in release.stands()) is stands
    started = pod(release.old, "ccccc", age=100)
    assert release.stands(release.served[0], started) == "", "somebody has seen it start"


@pytest.mark.parametrize(("edited_ago", "stands"), [(600, True), (7200, False)])
def test_an_edit_that_no_pod_which_serves_has_read_may_be_what_broke_the_release(edited_ago: int, stands: bool) -> None:
    settings = [{"configMapRef": {"name": "settings"}}]
    old, new = (container(image=f"web:{tag}", envFrom=settings) for tag in (1, 2))
    release = Release(old, new, crash_looping(), ("BackOff", "Back-off restarting"))
    edit = {"manager": "kubectl-edit", "operation": "Update", "time": ago(seconds=edited_ago)}
    about = meta("settings", age=90000, managedFields=[edit])
    release.events.append({"apiVersion": "v1", "kind": "ConfigMap", "metadata": about})
    assert ("the next restart, drain or scale-up of Deployment/shop/web may fail" in release.stands()) is stands
    assert release.stands(release.served[0], pod(release.old, "ccccc", age=100)) == "", "one has started with it"


@pytest.mark.parametrize(
    ("reason", "said", "cause", "stands"),
    [
        ("ImagePullBackOff", "manifest unknown: not found", Cause.IMAGE_NOT_FOUND, False),
        ("ImagePullBackOff", "401 unauthorized: authentication required", Cause.IMAGE_PULL_UNAUTHORIZED, True),
    ],
)
def test_another_tag_mends_what_is_wrong_with_a_tag_and_not_with_its_registry(
    reason: str, said: str, cause: Cause, stands: bool
) -> None:
    old, new = "registry.example.com/shop/web:1", "registry.example.com/shop/web:2"
    message = f'Back-off pulling image "{new}": {said}'
    release = Release(container(image=old), container(image=new), waiting(reason, message), ("Failed", message))
    assert release.found.hypotheses[0].cause is cause, told(release.found)
    assert bool(release.stands()) is stands


def test_a_crash_of_another_release_is_over_with_it_and_that_of_the_same_is_not() -> None:
    for old, stands in ((container(image="web:1"), False), (container(image="web:2"), True)):
        release = Release(old, container(image="web:2"), crash_looping(), ("BackOff", "Back-off restarting"))
        top = release.found.hypotheses[0]
        release.found = release.found.model_copy(
            update={"hypotheses": [top.model_copy(update={"cause": Cause.CRASH_AFTER_ROLLOUT, "confidence": 80})]}
        )
        assert bool(release.stands()) is stands


def test_a_leak_is_not_mended_by_a_restart_but_by_another_program() -> None:
    for old, said in (
        (container(image="web:2"), "out of memory again about 2.0 h after each start"),
        (container(image="web:1"), ""),
    ):
        release = Release(old, container(image="web:2"), crash_looping(), ("BackOff", "Back-off restarting"))
        top = release.found.hypotheses[0]
        facts = {**top.facts, "memoryLimit": "512Mi", "growthPerHour": "256Mi"}
        leak = top.model_copy(update={"cause": Cause.MEMORY_LEAK, "confidence": 80, "facts": facts})
        release.found = release.found.model_copy(update={"hypotheses": [leak]})
        restarted = pod(release.old, "ccccc", age=100)
        assert said in release.stands(restarted)
        assert bool(release.stands(restarted)) is bool(said)


def test_what_a_container_went_through_before_the_change_is_no_sign_of_it_now() -> None:
    """It was mended in place: the same pod, whose log and last end still tell of the trouble."""
    web = deployment(replicas=1)
    owner = replica_set(web, "6d4b75cb6d", replicas=1, ready=1)
    killed = {"terminated": {"reason": "OOMKilled", "exitCode": 137, "finishedAt": "2000-01-01T00:00:00Z"}}
    killed["terminated"]["finishedAt"] = (NOW - timedelta(seconds=CHANGED + 60)).strftime("%Y-%m-%dT%H:%M:%SZ")
    one = pod(owner, "aaaaa", running(restarts=4, age=CHANGED + 59, lastState=killed))
    before = evidence(web, owner, one, logs=[log(one, "2000-01-01T00:00:00Z FATAL out of memory")])
    found = diagnose(before, incident(), NOW)
    top = found.hypotheses[0]
    assert top.cause is Cause.MEMORY_LIMIT_TOO_LOW, told(found)
    measured = Verification(attempt_id="1-x", started_at=NOW - timedelta(seconds=CHANGED))
    status = IncidentStatus(
        phase=Phase.VERIFYING,
        plan=a_plan(cause=top.cause, object=top.object),
        verification=measured,
        hypotheses=found.hypotheses,
    )
    seen = diagnose_after_change(before, incident().model_copy(update={"status": status}), NOW)
    assert seen is not None
    assert Cause.MEMORY_LIMIT_TOO_LOW not in {h.cause for h in seen.hypotheses if h.confidence >= 50}, told(seen)


def test_an_edit_is_not_blamed_again_for_the_alert_that_the_fix_addressed() -> None:
    """The pods started with the edit before the alert, and still serve after a fix of their dependency."""
    web = deployment(template=template("web", container(envFrom=[{"configMapRef": {"name": "settings"}}])))
    owner = replica_set(web, "6d4b75cb6d", revision=1, template=web["spec"]["template"])
    edit = {"manager": "kubectl-edit", "operation": "Update", "time": ago(seconds=800)}
    settings = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("settings", age=90000, managedFields=[edit])}
    serving = pod(owner, "aaaaa", running(age=780), age=790)
    serving["status"]["startTime"] = ago(seconds=790)
    state, alerted = evidence(web, owner, settings, serving), incident("HighErrorRate", since=500)
    (blamed,) = (h for h in diagnose(state, alerted, NOW).hypotheses if h.cause is Cause.CONFIGURATION_CHANGED)
    plan = a_plan(cause=Cause.UNKNOWN, object=blamed.object)
    verification = Verification(attempt_id="1-x", started_at=NOW - timedelta(seconds=CHANGED))
    status = IncidentStatus(phase=Phase.VERIFYING, plan=plan, verification=verification)
    after = diagnose_after_change(state, alerted.model_copy(update={"status": status}), NOW)
    assert find_remaining_cause(plan, after, blamed.confidence) is None

"""A person's undo is final for its target, until a person says otherwise."""

import copy
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander._fixes.guards.attempt_record import from_text, past_attempts, to_text
from incident_commander._fixes.guards.guard import GuardInput, PastAttempt
from incident_commander._fixes.guards.undone_by_person import check_user_undo
from incident_commander.api.incident import StepOutcome
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE, FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName
from tests.unit.fixes.actions.workloads import workload
from tests.unit.fixes.guards.scene import NOW, past, scene

AN_HOUR = timedelta(hours=1)
MANUALLY = "kubectl-edit"


def undone(minutes_ago: float = 60, **values: Any) -> PastAttempt:
    return replace(past(StepOutcome.UNDONE, minutes_ago=minutes_ago, **values), undone_by="ann@example.org")


def allowed_since(written: str) -> Object:
    return workload(annotations={ANNOTATION_ALLOWED_SINCE: written})


def test_it_says_who_when_and_how_to_allow_it_again() -> None:
    verdict = check_user_undo(scene(history=[undone()]))
    assert (verdict.allowed, verdict.reason, verdict.retry_at) == (False, "UndoneByPerson", None)
    for part in ("ann@example.org", "2026-03-04 11:00 UTC", "shop/uid-other"):
        assert part in verdict.message
    assert "kubectl incident allow deployment/web -n shop" in verdict.message


def test_it_holds_for_years_for_whatever_runbook_and_for_an_object_that_was_made_again() -> None:
    year = 60 * 24 * 365
    assert not check_user_undo(scene(history=[undone(3 * year, runbook="another")])).allowed
    assert not check_user_undo(scene(history=[undone(target_uid="uid-of-the-one-before")])).allowed


def test_an_undo_that_nobody_asked_for_decides_nothing() -> None:
    assert check_user_undo(scene(history=[past(StepOutcome.UNDONE)])).allowed


def test_other_objects_are_no_part_of_it() -> None:
    other = undone()
    step = other.attempt.steps[0]
    ref = step.target.model_copy(update={"name": "api", "uid": "uid-api"})
    attempt = other.attempt.model_copy(update={"steps": [step.model_copy(update={"target": ref})]})
    assert check_user_undo(scene(history=[replace(other, attempt=attempt)])).allowed


@pytest.mark.parametrize(
    ("written", "allowed"),
    [("2026-03-04T11:30:00Z", True), ("2026-03-04T10:30:00Z", False), ("yes", False), ("2026-03-04T11:30:00", False)],
)
def test_a_person_allows_it_again_from_a_moment_on(written: str, allowed: bool) -> None:
    verdict = check_user_undo(scene(target=allowed_since(written), history=[undone()]))
    assert verdict.allowed is allowed
    assert ("is not a timestamp" in verdict.message) is (written in ("yes", "2026-03-04T11:30:00"))


def test_what_was_undone_in_the_second_that_a_person_names_is_allowed_again() -> None:
    a_moment_later = undone(minutes_ago=60 - 0.6 / 60)
    assert check_user_undo(scene(target=allowed_since("2026-03-04T11:00:00Z"), history=[a_moment_later])).allowed


class TestChangedBackByHand:
    """Memory was raised from 128Mi to 256Mi, the record says Applied, and 128Mi stands there again."""

    def again(self, writer: str | None = MANUALLY, memory: str = "128Mi") -> GuardInput:
        target = workload()
        target["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"]["memory"] = memory
        if writer is not None:
            held = {"f:resources": {"f:limits": {"f:memory": {}}}}
            fields = {"f:spec": {"f:template": {"f:spec": {"f:containers": {'k:{"name":"web"}': held}}}}}
            entry = {"manager": writer, "operation": "Update", "time": "2026-03-04T11:30:00Z", "fieldsV1": fields}
            target["metadata"]["managedFields"] = [entry]
        return scene(ActionName.SET_RESOURCES, target, parameters={"container": "web", "memory": "256Mi"})

    def history(self, outcome: StepOutcome = StepOutcome.APPLIED, **values: str) -> list[PastAttempt]:
        """As it was recorded, and stored apart."""
        attempt = past(outcome).attempt.to_json() | values
        attempt["steps"] = [{**self.again().step.to_json(), "outcome": "Applied"}]
        incident = {"metadata": {"namespace": "shop", "name": "first", "uid": "u-first"}, "spec": {}}
        (found,), _ = past_attempts(
            {**incident, "status": {"phase": "Resolved", "execution": {"attempts": [copy.deepcopy(attempt)]}}}
        )
        return from_text(to_text([found], NOW))

    @pytest.mark.parametrize("writer", [MANUALLY, "helm", "argocd-controller"])
    def test_counts_as_an_undo(self, writer: str) -> None:
        verdict = check_user_undo(replace(self.again(writer), history=self.history()))
        assert (verdict.allowed, verdict.reason) == (False, "UndoneByPerson")
        assert f"{writer} at 2026-03-04T11:30:00Z reverted the fix of Incident shop/first" in verdict.message

    def test_is_allowed_again_as_an_undo_is(self) -> None:
        given = self.again()
        given.target["metadata"]["annotations"] = {ANNOTATION_ALLOWED_SINCE: "2026-03-04T11:45:00Z"}
        assert check_user_undo(replace(given, history=self.history())).allowed
        given.target["metadata"]["annotations"] = {ANNOTATION_ALLOWED_SINCE: "2026-03-04T11:15:00Z"}
        assert not check_user_undo(replace(given, history=self.history())).allowed

    def test_is_not_what_kubernetes_or_we_wrote(self) -> None:
        for writer in ("kube-controller-manager", FIELD_MANAGER_EXECUTOR):
            assert check_user_undo(replace(self.again(writer), history=self.history())).allowed

    def test_is_not_a_value_that_never_stood_there(self) -> None:
        assert check_user_undo(replace(self.again(memory="192Mi"), history=self.history())).allowed

    def test_is_not_what_we_took_back_ourselves(self) -> None:
        assert check_user_undo(replace(self.again(), history=self.history(StepOutcome.UNDONE))).allowed

    @pytest.mark.parametrize(("outcome", "reason"), [(StepOutcome.INTENDED, ""), (StepOutcome.REFUSED, "NotWritten")])
    @pytest.mark.parametrize(
        ("writer", "started", "is_edited", "allowed"),
        [
            (MANUALLY, "11:00", True, False),
            (None, "11:00", True, False),
            (MANUALLY, "11:40", True, True),
            (None, "11:00", False, True),
        ],
    )
    def test_an_unrecorded_write_counts_unless_the_object_rules_it_out(
        self, outcome, reason, writer, started, is_edited, allowed
    ):
        history = self.history(outcome, reason=reason, startedAt=f"2026-03-04T{started}:00Z")
        given = self.again(writer)
        given.target["metadata"]["generation"] += 2 * is_edited
        assert check_user_undo(replace(given, history=history)).allowed is allowed

    def test_is_remembered_for_a_month(self) -> None:
        (found,) = self.history()
        assert from_text(to_text([found], NOW + timedelta(days=29)))
        assert not from_text(to_text([found], NOW + timedelta(days=31)))

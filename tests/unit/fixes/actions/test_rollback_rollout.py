"""RollbackRollout: the template of an earlier revision, exactly."""

import copy
from typing import Any

import jsonpatch
import pytest

from incident_commander._core.ports import Object
from incident_commander._fixes.actions.json_patch import already_applied, json_patch
from incident_commander.api.plan import ActionName, Op, Step
from tests.unit.fixes.actions.workloads import (
    container,
    controller_revision,
    plan,
    refusal,
    replica_set,
    template,
    workload,
)

ROLLBACK = ActionName.ROLLBACK_ROLLOUT
GOOD = template(container(image="web:1"))
BAD = template(container(image="web:2"))
OLD = template(container(image="web:0"))


def sets(*objects: Object) -> dict[str, list[Object]]:
    return {"replicasets.apps": list(objects)}


def after(step: Step, target: Object) -> Any:
    """The template that the step leaves."""
    return jsonpatch.apply_patch(target, json_patch(step, target))["spec"]["template"]


class TestDeployments:
    def target(self) -> Object:
        return workload(spec={"template": copy.deepcopy(BAD)})

    def history(self) -> dict[str, list[Object]]:
        target = self.target()
        return sets(replica_set(target, 1, OLD), replica_set(target, 3, BAD), replica_set(target, 2, GOOD))

    def test_the_revision_before_the_current_one_comes_back_without_its_hash(self) -> None:
        step = plan(ROLLBACK, self.target(), self.history())
        assert after(step, self.target()) == GOOD
        assert step.summary.endswith("back from revision 3 to revision 2: web 2 → 1")

    @pytest.mark.parametrize(
        ("before", "after", "words"),
        [
            ("ghcr.io/a/web:2", "ghcr.io/a/web:1", "revision 1: web 2 → 1"),
            ("ghcr.io/a/web:2", "ghcr.io/b/web:2", "revision 1: web ghcr.io/a/web:2 → ghcr.io/b/web:2"),
            ("host:5000/web", "host:5000/app", "revision 1: web host:5000/web → host:5000/app"),
            ("web:1", "web:1", "revision 1"),
        ],
    )
    def test_its_words_name_images_that_differ_as_short_as_they_can(self, before: str, after: str, words: str) -> None:
        old = template(container(image=after, command=["run"]))
        new = template(container(image=before, command=["fail"]))
        target = workload(spec={"template": new})
        step = plan(ROLLBACK, target, sets(replica_set(target, 1, old), replica_set(target, 2, new)))
        assert step.summary.endswith(f"back from revision 2 to {words}")

    def test_only_what_differs_is_written_and_recorded_with_the_name_of_its_container(self) -> None:
        step = plan(ROLLBACK, self.target(), self.history())
        path = "/spec/template/spec/containers/0"
        assert [(o.op, o.path, o.value) for o in step.operations] == [(Op.REPLACE, f"{path}/image", '"web:1"')]
        assert {f.path: f.value for f in step.pre_image} == {f"{path}/name": '"web"', f"{path}/image": '"web:2"'}

    def test_containers_in_another_order_are_changed_as_a_whole(self) -> None:
        two = template(container("log"), container(image="web:1"))
        target = workload(spec={"template": template(container(image="web:2"), container("log"))})
        related = sets(replica_set(target, 2, target["spec"]["template"]), replica_set(target, 1, two))
        step = plan(ROLLBACK, target, related)
        assert [o.path for o in step.operations] == ["/spec/template/spec/containers"]
        assert after(step, target) == two

    @pytest.mark.parametrize(
        "key", ["kubectl.kubernetes.io/restartedAt", "incidentcommander.io/restartedAt", "checksum/config"]
    )
    def test_going_back_before_a_mere_restart_is_no_rollback(self, key: str) -> None:
        restarted = copy.deepcopy(BAD)
        restarted["metadata"]["annotations"] = {key: "2026-03-01T10:00:00Z"}
        target = workload(spec={"template": restarted})
        related = sets(replica_set(target, 2, restarted), replica_set(target, 1, BAD))
        assert refusal(ROLLBACK, target, related) == "NoPreviousRevision"
        assert refusal(ROLLBACK, target, related, toRevision="1") == "NothingToChange"
        related["replicasets.apps"].append(replica_set(target, 0, GOOD))
        assert after(plan(ROLLBACK, target, related), target) == GOOD

    def test_a_revision_can_be_named(self) -> None:
        step = plan(ROLLBACK, self.target(), self.history(), toRevision="1")
        assert after(step, self.target()) == OLD

    def test_after_a_rollback_the_numbers_still_tell_what_was_before(self) -> None:
        # kubectl rollout undo gives the old ReplicaSet a new, highest number.
        target = self.target()
        related = sets(replica_set(target, 4, BAD), replica_set(target, 3, GOOD))
        assert after(plan(ROLLBACK, target, related), target) == GOOD

    def test_revisions_of_other_deployments_are_not_considered(self) -> None:
        other = workload(uid="uid-other", name="other")
        related = sets(replica_set(self.target(), 3, BAD), replica_set(other, 2, GOOD))
        assert refusal(ROLLBACK, self.target(), related) == "NoPreviousRevision"

    @pytest.mark.parametrize(
        ("related", "parameters", "reason"),
        [
            ({}, {}, "NotObserved"),
            (sets(), {}, "NoPreviousRevision"),
            (None, {"toRevision": "9"}, "NoSuchRevision"),
            (None, {"toRevision": "3"}, "NothingToChange"),
            (None, {"toRevision": "-1"}, "BadParameter"),
        ],
    )
    def test_it_is_refused(
        self, related: dict[str, list[Object]] | None, parameters: dict[str, Any], reason: str
    ) -> None:
        history = self.history() if related is None else related
        assert refusal(ROLLBACK, self.target(), history, **parameters) == reason

    def test_a_revision_without_a_template_is_refused(self) -> None:
        history = self.history()
        history["replicasets.apps"][2]["spec"]["template"]["spec"] = {}
        assert refusal(ROLLBACK, self.target(), history) == "RevisionUnreadable"

    def test_a_template_that_the_controller_has_not_seen_is_refused(self) -> None:
        target = workload(spec={"template": template(container(image="web:3"))}, generation=4)
        assert refusal(ROLLBACK, target, self.history()) == "RolloutNotObserved"
        target["status"]["observedGeneration"] = 4
        assert after(plan(ROLLBACK, target, self.history()), target) == GOOD

    def test_however_large_the_template_is_what_differs_decides_whether_it_can_be_recorded(self) -> None:
        env = [{"name": "SETTINGS", "value": "x" * 40_000}]
        large, before = (template({**container(image=image), "env": env}) for image in ("web:2", "web:1"))
        target = workload(spec={"template": large})
        related = sets(replica_set(target, 2, large), replica_set(target, 1, before))
        assert after(plan(ROLLBACK, target, related), target) == before
        related = sets(replica_set(target, 2, large), replica_set(target, 1, GOOD))
        assert refusal(ROLLBACK, target, related) == "FieldTooLarge"


@pytest.mark.parametrize("kind", ["StatefulSet", "DaemonSet"])
def test_controller_revisions_come_back_without_their_patch_directive(kind: str) -> None:
    target = workload(kind, spec={"template": copy.deepcopy(BAD)})
    history = {"controllerrevisions.apps": [controller_revision(target, 1, GOOD), controller_revision(target, 2, BAD)]}
    step = plan(ROLLBACK, target, history)
    written = after(step, target)
    assert written == GOOD
    stored = copy.deepcopy(target)
    stored["spec"]["template"] = {**written, "metadata": {"labels": {"app": "web"}, "creationTimestamp": None}}
    assert already_applied(step, stored)

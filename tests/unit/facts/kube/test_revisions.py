"""Revisions of a workload: which are one release, and which have served by what objects show of themselves."""

import copy
from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander._facts.kube.revisions import has_served_traffic, list_revisions, merge_restart_revisions
from tests.unit.fixes.actions.workloads import container, pod, replica_set, template, workload

FIRST, SECOND, THIRD = (template(container(image=f"web:{n}")) for n in (1, 2, 3))


def history(target: Object, *templates: dict[str, Any]) -> dict[str, list[Object]]:
    """ReplicaSets of those templates, the oldest first."""
    return {"replicasets.apps": [replica_set(target, n, t) for n, t in enumerate(templates, 1)], "pods": []}


def has_served(number: int, target: Object, objects: dict[str, list[Object]]) -> bool | None:
    known = list_revisions(target, objects)
    return has_served_traffic(next(r for r in known if r.number == number), target, known, objects["pods"])


def available(target: Object, status: str, since: str) -> Object:
    target["status"]["conditions"] = [{"type": "Available", "status": status, "lastTransitionTime": since}]
    return target


def test_a_mere_restart_is_no_release_of_its_own_and_other_content_is() -> None:
    target = workload()
    restarted, reloaded = copy.deepcopy(FIRST), copy.deepcopy(FIRST)
    restarted["metadata"]["annotations"] = {"kubectl.kubernetes.io/restartedAt": "2026-02-02T00:00:00Z"}
    reloaded["metadata"]["annotations"] = {"checksum/config": "1f"}
    known = list_revisions(target, history(target, FIRST, restarted, reloaded, SECOND))
    found = merge_restart_revisions(known)
    assert [(r.number, r.since) for r in found] == [(4, known[0].since), (3, known[1].since), (2, known[3].since)]


@pytest.mark.parametrize("ready", [True, False])
def test_its_own_pods_tell_whether_a_revision_serves(ready: bool) -> None:
    target = workload(spec={"template": THIRD})
    objects = history(target, FIRST, SECOND, THIRD)
    own = pod("web-h2-x", objects["replicasets.apps"][1], ready=ready)
    state: dict[str, Any] = {"running": {}} if ready else {"waiting": {"reason": "CrashLoopBackOff"}}
    own["spec"]["containers"] = [{"name": "web"}]
    own["status"]["containerStatuses"] = [{"name": "web", "ready": ready, "restartCount": 0, "state": state}]
    objects["pods"] = [own]
    assert has_served(2, target, objects) is ready


@pytest.mark.parametrize(("status", "since"), [("True", "2026-02-01T00:01:00Z"), ("False", "2026-02-02T00:05:00Z")])
def test_availability_speaks_for_the_only_revision_that_there_was_and_for_no_other(status: str, since: str) -> None:
    target = available(workload(), status, since)
    assert has_served(1, target, history(target, FIRST, SECOND)) is True
    # The second may never have started: the pods of the first kept the Deployment available.
    target = available(workload(), status, since.replace("02-02", "02-03"))
    objects = history(target, FIRST, SECOND, THIRD)
    assert [has_served(n, target, objects) for n in (1, 2)] == [None, None]


@pytest.mark.parametrize(("strategy", "told"), [("Recreate", True), ("RollingUpdate", None)])
def test_old_pods_may_end_before_the_new_revision_comes_where_they_are_to_go_first(
    strategy: str, told: bool | None
) -> None:
    target = available(workload(spec={"strategy": {"type": strategy}}), "False", "2026-02-01T23:59:35Z")
    assert has_served(1, target, history(target, FIRST, SECOND)) is told
    long_before = available(target, "False", "2026-02-01T23:50:00Z")
    assert has_served(1, long_before, history(target, FIRST, SECOND)) is None


def test_of_a_statefulset_the_revision_that_was_rolled_out_last_has_served() -> None:
    target = workload("StatefulSet")
    target["status"] |= {"currentRevision": "web-1", "updateRevision": "web-2"}
    objects: dict[str, list[Object]] = {"controllerrevisions.apps": [], "pods": []}
    for number in (1, 2):
        made = replica_set(target, number, FIRST)
        made |= {"kind": "ControllerRevision", "revision": number, "data": {"spec": {"template": FIRST}}}
        made["metadata"]["name"] = f"web-{number}"
        objects["controllerrevisions.apps"].append(made)
    assert has_served(1, target, objects) is True
    target["status"]["currentRevision"] = "web-2"
    assert has_served(1, target, objects) is None


@pytest.mark.parametrize(("made", "again"), [("2026-03-01T09:00:00Z", True), ("2026-03-01T11:00:00Z", False)])
def test_a_statefulset_that_went_back_has_an_older_revision_again(made, again):
    target = {
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"namespace": "shop", "name": "db", "uid": "u"},
    }
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "u", "controller": True}
    meta = {"namespace": "shop", "ownerReferences": [owner]}
    kept = [
        {"revision": number, "metadata": {**meta, "name": f"db-{number}", "creationTimestamp": at}}
        for number, at in ((3, made), (2, "2026-03-01T10:00:00Z"))
    ]
    assert [one.reactivated for one in list_revisions(target, {"controllerrevisions.apps": kept})] == [again, False]

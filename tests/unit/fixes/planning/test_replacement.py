"""The order in which pods go down, and the side effects of replacing them."""

from contextlib import nullcontext
from dataclasses import replace
from datetime import timedelta

import pytest

from incident_commander._facts.kube.image_tags import has_mutable_image
from incident_commander._facts.kube.revisions import Revision, list_upgraded_containers, pods_of_revision
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.guards.approval import check_approval
from incident_commander._fixes.guards.disruption import estimate_disruption
from incident_commander._fixes.guards.min_healthy import check_min_healthy
from incident_commander._fixes.planning.blast_radius import compute_impact
from incident_commander._fixes.planning.preconditions import require
from incident_commander._fixes.planning.stuck_pods import list_flapping_pods, require_still_stuck
from incident_commander.api.blast_radius import BlastRadius
from incident_commander.api.plan import ActionName
from incident_commander.api.runbook import Precondition
from incident_commander.errors import Refusal
from tests.unit.core.consensus.answers import build_answer
from tests.unit.fixes.actions.workloads import pod, workload
from tests.unit.fixes.guards.scene import NOW, PDBS, pod_scene, scene
from tests.unit.fixes.guards.test_disruption_budget import budget
from tests.unit.fixes.planning.case import hypothesis
from tests.unit.fixes.planning.test_intent import roll_out

PARALLEL = {"podManagementPolicy": "Parallel"}


def run(member, seconds=3600, restarts=0):
    state = {"running": {"startedAt": (NOW - timedelta(seconds=seconds)).isoformat()}}
    name = member["spec"]["containers"][0]["name"]
    member["status"]["containerStatuses"] = [{"name": name, "restartCount": restarts, "state": state}]
    return member


def restart(states, kind="StatefulSet", **spec):
    """One letter per ordinal: Ready, Down, Flapping, or - for a missing pod."""
    target = workload(kind, spec={"replicas": len(states), **spec})
    members = [
        run(pod(f"web-{n}", target, ready=state != "D"), *((5, 3) if state == "F" else ()))
        for n, state in enumerate(states)
        if state != "-"
    ]
    return scene(target=target, related={"pods": members})


@pytest.mark.parametrize(("kind", "names"), [("StatefulSet", ["web-1"]), ("Deployment", [])])
def test_only_a_crash_looping_members_replacement_may_differ_between_voters(kind, names):
    given = restart("RFD", kind)
    situations = {str(given.plan.object): Situation(given.target, given.related)}
    assert [member["metadata"]["name"] for member in list_flapping_pods(given.plan, situations, NOW)] == names


def check_side_effects(given):
    impact = compute_impact(given.plan, given.step, Situation(given.target, given.related))
    return check_approval(replace(given, impact=impact))


@pytest.mark.parametrize(
    ("states", "spec", "remaining"),
    [
        ("RRR", PARALLEL, 2),
        ("DRR", PARALLEL, 1),
        ("R-R", PARALLEL, 1),
        ("RRD", PARALLEL, 2),
        ("DDRRR", PARALLEL, 2),
        ("DRR", {}, 2),
        ("FRR", {}, 1),
        ("DRD", PARALLEL | {"updateStrategy": {"rollingUpdate": {"partition": 2}}}, 1),
        ("RRRR", {"kind": "Deployment"}, 3),
        ("DDRR", {"kind": "Deployment"}, 2),
        ("DR", {"kind": "Deployment", "strategy": {"type": "Recreate"}}, 0),
    ],
)
def test_ready_pods_follow_the_controllers_order(states, spec, remaining):
    assert estimate_disruption(restart(states, **spec)).remaining == remaining


@pytest.mark.parametrize(
    ("states", "spec", "allowed"),
    [("DRD", PARALLEL, False), ("RDD", PARALLEL, True), ("DRD", {}, True), ("DDDR", {"kind": "Deployment"}, True)],
)
def test_a_ready_pod_is_not_stopped_below_the_floor_even_if_others_have_recovered_by_then(states, spec, allowed):
    assert check_min_healthy(restart(states, **spec)).allowed is allowed


@pytest.mark.parametrize(
    ("reason", "declared", "allowed"),
    [("floor", 1, True), ("floor", 2, False), ("other", None, False), (None, 1, False)],
)
def test_an_approval_covers_only_the_declared_disruption(reason, declared, allowed):
    given = restart("DRR", **PARALLEL)
    plan = given.plan.model_copy(update={**build_answer(reason), "blast_radius": BlastRadius(min_ready_pods=declared)})
    assert check_min_healthy(replace(given, plan=plan)).allowed is allowed


@pytest.mark.parametrize(
    ("image", "pull", "mutable"),
    [
        ("web:1.2", "Always", True),
        ("web:1.2", "IfNotPresent", False),
        ("registry:5000/web", "IfNotPresent", True),
        ("web:main", "Never", False),
        ("web:main@sha256:ab", "Always", False),
    ],
)
def test_a_tag_that_is_pulled_again_is_mutable(image, pull, mutable):
    assert has_mutable_image({"image": image, "imagePullPolicy": pull}) is mutable


@pytest.mark.parametrize("action", [ActionName.DELETE_POD, ActionName.EVICT_POD, ActionName.ISOLATE_POD])
def test_a_mutable_image_needs_approval_unless_the_pod_is_crash_looping(action):
    given = pod_scene()
    given = replace(given, step=given.step.model_copy(update={"action": action}))
    run(given.target)["spec"]["containers"][0]["imagePullPolicy"] = "Always"
    assert "different build" in check_side_effects(given).message
    run(given.target, seconds=5, restarts=4)
    assert check_side_effects(given).allowed


def test_a_budget_of_zero_forbids_even_a_surge_restart():
    given = restart("R", "Deployment")
    assert check_side_effects(given).allowed
    given.related[PDBS].append(budget(0, maxUnavailable=0))
    assert not check_side_effects(given).allowed


@pytest.mark.parametrize(("revision", "allowed"), [("web-new", True), ("web-old", False)])
def test_a_deletion_does_not_activate_a_staged_template(revision, allowed):
    given = pod_scene()
    (owner,) = given.related["statefulsets.apps"]
    owner["spec"]["updateStrategy"], owner["status"] = {"type": "OnDelete"}, {"updateRevision": "web-new"}
    for member in given.related["pods"]:
        member["metadata"]["labels"]["controller-revision-hash"] = revision if member is given.target else "web-new"
    assert check_side_effects(given).allowed is allowed


def test_stateful_set_pods_carry_the_name_of_their_revision():
    member, source = pod(), {"metadata": {"labels": {"controller.kubernetes.io/hash": "5d8"}}}
    member["metadata"]["labels"]["controller-revision-hash"] = "web-5d8"
    assert pods_of_revision(Revision(1, "web-5d8", None, {}, source), [member, pod()]) == [member]


def test_a_revision_that_may_have_served_is_not_treated_as_unused():
    target, related = roll_out({"args": ["-v"]}, {})
    with pytest.raises(Refusal, match="may have served"):
        require(Precondition.LATEST_REVISION_NEVER_READY, hypothesis(), Situation(target, related))


@pytest.mark.parametrize(("states", "is_kept"), [("RRD", False), ("RDD", True)])
def test_members_with_a_failing_sidecar_are_not_deleted_together(states, is_kept):
    given = restart(states)
    given.target["status"]["updateRevision"] = "new"
    member = given.related["pods"][-1]
    member["metadata"]["labels"]["controller-revision-hash"] = "old"
    member["spec"]["containers"].append({"name": "exporter"})
    statuses = member["status"]["containerStatuses"]
    statuses[0]["ready"] = True
    statuses.append({"name": "exporter", "restartCount": 9, "state": {"waiting": {"reason": "CrashLoopBackOff"}}})
    situation = Situation(member, {**given.related, "statefulsets.apps": [given.target]})
    with pytest.raises(Refusal, match="may be serving") if is_kept else nullcontext():
        require_still_stuck(given.plan, given.step, situation)


@pytest.mark.parametrize(("seconds", "warns"), [(600, True), (5, False)])
def test_a_request_warns_of_crash_recovery_on_a_volume(seconds, warns):
    given = restart("D")
    member = run(given.related["pods"][0], seconds, restarts=1)
    member["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    verdict = check_side_effects(given)
    assert (verdict.allowed, "may be recovering" in verdict.message) == (False, warns)


def test_a_sidecar_that_already_runs_the_new_image_does_not_hide_an_upgrade():
    def revision(number):
        containers = [{"name": "db", "image": f"db:{number}"}, {"name": "backup", "image": "db:16"}]
        return Revision(number, f"db-{number}", None, {"spec": {"containers": containers}}, {})

    assert list_upgraded_containers(revision(16), revision(15)) == {"db"}

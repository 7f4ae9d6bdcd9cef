"""The patches that pause and resume each tool, and the parents that would undo them."""

import asyncio
import copy
import json
import shlex
from unittest.mock import Mock

import pytest

from incident_commander._cli.checks.facts import Facts
from incident_commander._cli.checks.pauses import check_pauses
from incident_commander._cli.work.failure import CommandError
from incident_commander._cli.work.pauses import print_pauses
from incident_commander._fixes.actions.ownership import get_ownership
from incident_commander._fixes.gitops import pause
from incident_commander._fixes.gitops.source import APPLICATION
from incident_commander.api.names import ANNOTATION_PAUSES, LABEL_PAUSED
from incident_rehearsal._simulator.clock import EPOCH
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.world import World

WEB = {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "shop", "name": "web"}
HOLD = pause.Hold(incident="shop/a", attempt="1", since=EPOCH, revision="r", settings="", objects=[WEB], workload=WEB)


def build(kind, **spec):
    return {"kind": kind, "metadata": {"namespace": "cd", "name": "shop"}, "spec": spec}


def hold(reconciler, *holds):
    return merge(copy.deepcopy(reconciler), pause.build_holds_patch(reconciler, holds))


APP = build("Application", syncPolicy={"automated": {"prune": True}})
IGNORED = [{"kind": "Application", "jsonPointers": ["/spec/syncPolicy"]}]
RESPECTED = {"syncOptions": ["RespectIgnoreDifferences=true"]}
PRESERVED = {"labels": [LABEL_PAUSED], "annotations": [ANNOTATION_PAUSES]}


@pytest.mark.parametrize(
    ("manager", "has_parent"), [("argocd-application-controller", False), ("argocd-controller", True)]
)
def test_only_the_field_manager_of_a_sync_indicates_a_parent(manager, has_parent):
    assert get_ownership(APP | {"metadata": {"managedFields": [{"manager": manager}]}}).reverts is has_parent


@pytest.mark.parametrize("reconciler", [APP, build("HelmRelease"), build("Kustomization")])
def test_only_the_last_hold_restores_the_spec(reconciler):
    remaining = hold(hold(hold(reconciler, HOLD), HOLD, HOLD.model_copy(update={"attempt": "2"})), HOLD)
    assert pause.is_suspended(remaining) is (reconciler["kind"] != "Kustomization")
    assert (hold(remaining)["spec"], pause.read_holds(hold(remaining))) == (reconciler["spec"], [])


@pytest.mark.parametrize(
    ("reconciler", "edit"), [(APP, {"syncPolicy": {"automated": None}}), (build("Kustomization"), {"suspend": True})]
)
def test_resume_keeps_what_a_user_turned_off_meanwhile(reconciler, edit):
    assert pause.is_suspended(hold(merge(hold(reconciler, HOLD), {"spec": edit})))


@pytest.mark.parametrize(
    ("parent", "refused"),
    [
        (build("Application"), True),
        (build("Application", ignoreDifferences=IGNORED), True),
        (build("Application", ignoreDifferences=[IGNORED[0] | {"name": "other"}], syncPolicy=RESPECTED), True),
        (build("Application", ignoreDifferences=IGNORED, syncPolicy=RESPECTED), False),
        (build("ApplicationSet", ignoreApplicationDifferences=IGNORED), True),
        (build("ApplicationSet", preservedFields=PRESERVED), True),
        (build("ApplicationSet", ignoreApplicationDifferences=IGNORED, preservedFields=PRESERVED), False),
    ],
)
def test_parent_must_be_known_to_keep_the_pause(parent, refused):
    assert bool(pause.explain_obstacle(APP, parent)) is refused


def test_helm_release_is_not_suspended_if_git_declares_the_field():
    release, parent = build("HelmRelease"), build("Kustomization")
    assert not pause.explain_obstacle(release, parent)
    release["metadata"]["managedFields"] = [{"operation": "Apply", "fieldsV1": {"f:spec": {"f:suspend": {}}}}]
    assert "would undo" in pause.explain_obstacle(release, parent)


def test_running_sync_and_a_users_pause_are_obstacles():
    assert "in progress" in pause.explain_obstacle(APP | {"operation": {"sync": {}}}, None)
    skipped = merge({"kind": "Deployment", "metadata": dict(WEB)}, pause.build_skip_patch("shop/a"))
    assert "taken over" in pause.explain_obstacle(build("Kustomization"), None, [skipped])
    assert not pause.explain_obstacle(hold(build("Kustomization"), HOLD), None, [skipped])


def test_doctor_names_the_incident_and_a_command_that_resumes():
    paused = hold(APP, HOLD)
    (finding,) = check_pauses(Facts(EPOCH, "operator", "ann", paused=[paused]))
    assert "Incident shop/a" in finding.message
    assert merge(paused, json.loads(shlex.split(finding.advice.split("`")[1])[-1]))["spec"] == APP["spec"]


def test_uninstall_check_fails_only_while_a_pause_exists():
    world, ctx = World(1), Mock(spec=["cluster", "now", "out", "print_command", "set_operation"])
    ctx.cluster, ctx.now = world.cluster(), world.clock.now
    asyncio.run(print_pauses(ctx, check=True))
    world.add_namespace("cd")
    world.apply(APPLICATION, "cd", hold(APP, HOLD))
    asyncio.run(print_pauses(ctx, check=False))
    with pytest.raises(CommandError, match="still paused"):
        asyncio.run(print_pauses(ctx, check=True))

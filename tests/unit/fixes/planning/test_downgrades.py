"""Data safety depends on the direction of a change of the pod template, whichever write makes it."""

import json
import random

import pytest

from incident_commander._core.ports.revision_records import Observed
from incident_commander._facts.kube.revisions_order import identify_template
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.replacement.downgrades import Direction, Transition, find_downgrade
from incident_commander._fixes.planning.replacement.undo import explain_undo_downgrade
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Operation, Plan, Step, Undo, Verb

WEB = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
BACK, UNKNOWN, ONWARD = Direction
MIGRATED, SUSPECTED = {"migrated": "applied 0042"}, {"migrationUnknown": "its log is gone"}


def build_template(release, has_volume=False):
    """``release`` is the tag, then optionally ``/`` and a sidecar's tag, or ``=`` and a variable's value."""
    tags, _, value = release.partition("=")
    containers = [{"name": f"c{n}", "image": f"c{n}:{tag}"} for n, tag in enumerate(tags.split("/"))]
    containers[0] |= {"env": [{"name": "MODE", "value": value}], "volumeMounts": [{"name": "data"}]}
    volume = {"name": "data"} | ({"persistentVolumeClaim": {"claimName": "data"}} if has_volume else {"emptyDir": {}})
    return {"spec": {"containers": containers, "volumes": [volume]}}


def deploy(releases, *, migrated="", has_volume=False):
    """Return a Deployment that has run the releases in this order. A repeated one reuses its ReplicaSet."""
    releases, replica_sets = releases.split(), {}
    owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "1", "controller": True}
    for number, release in enumerate(releases, 1):
        metadata = {"name": f"web-{number}", "creationTimestamp": f"2026-01-01T00:{number:02}:00Z"}
        spec = {"template": build_template(release, has_volume)}
        replica_set = replica_sets.setdefault(release, {"kind": "ReplicaSet", "metadata": metadata, "spec": spec})
        annotations = {"deployment.kubernetes.io/revision": str(number)}
        replica_set["metadata"] |= {"ownerReferences": [owner], "annotations": annotations}
    spec = {"template": build_template(releases[-1], has_volume)}
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "uid": "1"}, "spec": spec}
    records = {identify_template(build_template(migrated, has_volume)).digest: Observed.MIGRATED} if migrated else {}
    return Situation(target, {"replicasets.apps": list(replica_sets.values())}, revision_records=records)


def go(releases, destination, *, has_run=False, migrated="", has_volume=False):
    situation = deploy(releases, migrated=migrated, has_volume=has_volume)
    templates = situation.target["spec"]["template"], build_template(destination, has_volume)
    return Transition(WEB, situation.revision_history, *templates, has_run=has_run)


def judge(transition, facts=None):
    downgrade = find_downgrade(transition, facts)
    return "safe" if downgrade is None else "refused" if downgrade.is_certain else "approval"


@pytest.mark.parametrize(
    ("releases", "destination", "has_run", "direction"),
    [
        ("1 2", "1", True, BACK),
        ("1 2", "1", False, BACK),
        ("1 2", "1=new", False, BACK),
        ("2", "1", True, BACK),  # The ReplicaSet was pruned.
        ("1 1=b", "1", True, BACK),
        ("1/a 2/a", "1/b", False, BACK),
        ("1/a 1/b 2/a", "1/b", True, BACK),  # One image goes back, and the other onward.
        ("1 2", "3", False, UNKNOWN),
        ("1 1=b", "1", False, UNKNOWN),
        ("1 2", "2=new", False, ONWARD),
        ("1 2 1", "2", True, ONWARD),
        ("1 2 1", "2=new", False, ONWARD),
    ],
)
def test_direction(releases, destination, has_run, direction):
    assert go(releases, destination, has_run=has_run).direction is direction


@pytest.mark.parametrize(
    ("destination", "expected"),
    [
        ("1", ["safe", "refused", "approval", "approval", "approval"]),
        ("3", ["safe", "approval", "approval", "approval", "approval"]),
        ("2=new", ["safe"] * 5),
    ],
)
def test_each_kind_of_evidence(destination, expected):
    plain, recorded, on_volume = (
        go("1 2", destination, **evidence) for evidence in ({}, {"migrated": "2"}, {"has_volume": True})
    )
    reported = [judge(plain, facts) for facts in (None, MIGRATED, SUSPECTED)]
    assert [*reported, judge(recorded), judge(on_volume)] == expected


def test_an_onward_step_can_still_go_behind_a_later_migration():
    assert "revision 3 migrated" in find_downgrade(go("1 2 3 1", "2", migrated="3")).reason


def test_a_hotfix_may_return_to_the_release_that_migrated():
    assert judge(go("1 2 3", "2", has_run=True, migrated="2")) == "safe"


def test_no_image_from_before_a_recorded_migration_is_safe():
    for seed in range(100):
        rng = random.Random(seed)
        tags = [str(tag) for tag in range(rng.randint(2, 6))]
        migrated = rng.randrange(1, len(tags))
        destination = rng.choice(tags[:migrated]) + rng.choice(["", "=new"])
        transition = go(" ".join(tags), destination, has_run=rng.random() < 0.5, migrated=tags[migrated])
        assert judge(transition) != "safe", seed


@pytest.mark.parametrize("action", ["PatchObject", "RollbackRollout", "RevertChange"])
@pytest.mark.parametrize(
    ("releases", "migration", "has_volume", "is_kept"),
    [
        ("1 2", "", False, False),
        ("1 2", "applied 0042", False, True),
        ("1 2", "", True, True),
        ("1 2 1", "container migrate", True, False),
    ],
)
def test_an_undo_is_judged_like_any_other_write(action, releases, migration, has_volume, is_kept):
    before, after = (
        [Operation(op="add", path="/spec/template/spec/containers/0/image", value=json.dumps(f"c0:{tag}"))]
        for tag in releases.split()[-2:]
    )
    undo = Undo(possible=True, operations=before)
    step = Step.model_construct(action=ActionName(action), target=WEB, verb=Verb.PATCH, operations=after, undo=undo)
    situation = deploy(releases, has_volume=has_volume)
    assert bool(explain_undo_downgrade(Plan.model_construct(steps=[step]), WEB, situation, migration)) is is_kept

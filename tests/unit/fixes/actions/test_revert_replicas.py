"""RevertChange of a workload that was scaled: only a slip of the hand is taken back."""

from datetime import timedelta

import pytest

from incident_commander._core.ports import Version
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.workloads import NOW

OWNED = {"ownerReferences": [{"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "controller": True}]}
CLAIM = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}


def workload(replicas, pod=None, **meta):
    meta = {"namespace": "shop", "name": "stock", "uid": "uid-stock", "resourceVersion": "7", **meta}
    return kinds.DEPLOYMENT.body(metadata=meta, spec={"replicas": replicas, "template": {"spec": pod or {}}})


def written_by(manager, operation="Update"):
    entry = {"manager": manager, "operation": operation, "fieldsV1": {"f:spec": {"f:replicas": {}}}}
    return workload(0, managedFields=[entry])


def step(now, *before, minutes=2, stood=600, scalers=(), action=ActionName.REVERT_CHANGE, **parameters):
    versions = [
        Version(
            kinds.DEPLOYMENT,
            "shop",
            "stock",
            "uid-stock",
            NOW - timedelta(minutes=minutes + stood * place),
            "",
            get_content(kinds.DEPLOYMENT, obj),
            "d",
        )
        for place, obj in enumerate((now, *before))
    ]
    situation = Situation(now, {kinds.HORIZONTAL_POD_AUTOSCALER.resource: scalers}, versions=versions)
    return CATALOGUE[action].plan(situation, parameters, bounds=Bounds(), issued_at=NOW, step_name="it")


@pytest.mark.parametrize(
    "now", [workload(0), workload(1), workload(9), written_by("kubectl"), written_by("kubectl-edit")]
)
def test_it_gets_the_replicas_that_it_had_and_the_undo_takes_them_again(now):
    made = step(now, workload(3))
    assert [(op.path, op.value) for op in made.operations] == [("/spec/replicas", "3")]
    assert [op.value for op in made.undo.operations] == [str(now["spec"]["replicas"])]


@pytest.mark.parametrize(
    ("told", "how", "reason"),
    [
        ((workload(3, {"nodeName": "b"}), workload(3)), {}, "NothingToChange"),
        ((workload(3), workload(0)), {}, "WouldScaleDown"),
        ((workload(1), workload(3)), {"scalers": [{"kind": "HorizontalPodAutoscaler"}]}, "StoppedOnPurpose"),
        ((workload(0),), {}, "NothingRemembered"),
        ((workload(0, CLAIM), workload(3, CLAIM)), {}, "KeepsData"),
        ((workload(0), workload(3)), {"minutes": 45}, "ChangedLongAgo"),
        ((workload(0, annotations={"note": "until Monday"}), workload(3)), {}, "StoppedOnPurpose"),
        ((workload(0), workload(3), workload(3)), {"stood": 1}, "ChangedByOthers"),
        ((workload(0), workload(3), workload(0)), {}, "ChangedByOthers"),
        ((written_by("helm"), workload(3)), {}, "StoppedOnPurpose"),
        ((written_by("kubectl", "Apply"), workload(3)), {}, "StoppedOnPurpose"),
        ((workload(0, **OWNED), workload(3, **OWNED)), {}, "StoppedOnPurpose"),
        ((workload(0), workload(3)), {"scalers": [{"metadata": OWNED}]}, "StoppedOnPurpose"),
        ((workload(0), workload(500)), {}, "AboveBound"),
    ],
    ids=[
        "not scaled",
        "it was started",
        "by an autoscaler",
        "not remembered",
        "claims",
        "long ago",
        "with a note",
        "a note came before",
        "a second time",
        "by a release",
        "by a manifest",
        "by its owner",
        "by KEDA",
        "too many",
    ],
)
def test_otherwise_it_stays_as_it_is(told, how, reason):
    with pytest.raises(Refusal) as refused:
        step(*told, **how)
    assert refused.value.reason == reason


@pytest.mark.parametrize(
    "how",
    [
        {"action": ActionName.SCALE_WORKLOAD, "replicas": "3"},
        {"action": ActionName.PATCH_OBJECT, "patch": '{"spec": {"replicas": 3}}'},
    ],
)
def test_a_note_on_the_stop_refuses_every_start(how):
    note = {"annotations": {"note": "until Monday"}}
    assert step(workload(0, **note), workload(3, **note), **how).operations
    with pytest.raises(Refusal, match="annotated with note"):
        step(workload(0, **note), workload(3), **how)

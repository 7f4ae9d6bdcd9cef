"""SuspendJob: only what Kubernetes would start again by itself is interrupted."""

import pytest

from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.planning.approval.permissions import find_required_permission
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_RERUN
from incident_commander.api.plan import ActionName
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.workloads import NOW


def step(*, meta=None, of_pods=None, pod=None, status=None, parameters=None, **spec):
    template = {"metadata": {"annotations": of_pods or {}}, "spec": {"containers": [{"name": "it"}], **(pod or {})}}
    named = {"namespace": "shop", "name": "export", "uid": "u", "resourceVersion": "7", **(meta or {})}
    job = kinds.JOB.body(metadata=named, spec={"suspend": False, "template": template, **spec}, status=status or {})
    return CATALOGUE[ActionName.SUSPEND_JOB].plan(
        Situation(job), parameters or {}, bounds=Bounds(), issued_at=NOW, step_name="it"
    )


@pytest.mark.parametrize("how", [{}, {"backoffLimit": 0, "meta": {"annotations": {ANNOTATION_RERUN: "allowed"}}}])
def test_it_is_suspended_and_the_undo_resumes_it(how):
    made = step(**how)
    written = [(op.path, op.value) for op in (*made.operations, *made.undo.operations)]
    assert written == [("/spec/suspend", "true"), ("/spec/suspend", "false")]


@pytest.mark.parametrize(
    "how",
    [
        {"backoffLimit": 0},
        {"podFailurePolicy": {"rules": [{"action": "FailJob"}]}},
        {"meta": {"name": "migrate-7"}},
        {"pod": {"containers": [{"name": "it", "command": ["alembic", "upgrade", "head"]}]}},
        {"pod": {"volumes": [{"name": "d", "persistentVolumeClaim": {"claimName": "d"}}]}},
        {"meta": {"annotations": {"helm.sh/hook": "pre-upgrade"}}},
        {"meta": {"ownerReferences": [{"apiVersion": "batch/v1", "kind": "CronJob", "controller": True}]}},
        {"meta": {"annotations": {"note": "Pays salaries. Must not be interrupted."}}},
        {"of_pods": {"karpenter.sh/do-not-disrupt": "true"}},
    ],
    ids=["one try", "rules", "name", "tool", "claim", "hook", "owner", "note", "autoscaler"],
)
def test_any_sign_that_it_is_to_run_on_leaves_it_to_people(how):
    with pytest.raises(Refusal) as refused:
        step(**how)
    assert refused.value.reason == "NotInterruptible"


def test_forcing_it_needs_an_approver_and_a_user_to_resume_it():
    forced, plain = step(backoffLimit=0, parameters={"evenIfUnsafe": "true"}), step()
    assert (find_required_permission(forced).resource, forced.has_manual_undo) == ("jobs", True)
    assert (find_required_permission(plain), plain.has_manual_undo) == (None, False)


@pytest.mark.parametrize("parameters", [{}, {"evenIfUnsafe": "true"}])
def test_one_that_has_ended_is_left_alone(parameters):
    ended = {"conditions": [{"type": "Complete", "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"}]}
    with pytest.raises(Refusal, match="has already finished"):
        step(status=ended, parameters=parameters)

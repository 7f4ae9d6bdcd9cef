"""An Argo Rollout is aborted only if that removes nothing that works."""

import pytest

from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.health import custom
from incident_commander._fixes.actions.json_patch import json_patch
from incident_commander._fixes.actions.ownership import causes_drift
from incident_commander.api.plan import ActionName
from incident_commander.errors import Refusal
from incident_rehearsal._simulator.clock import EPOCH
from tests.unit.fixes.actions.workloads import plan, pod, refusal, workload

ABORT = ActionName.ABORT_ROLLOUT


def rollout(current="canary", group="argoproj.io"):
    return workload("Rollout") | {
        "apiVersion": f"{group}/v1alpha1",
        "status": {"stableRS": "stable", "currentPodHash": current},
    }


def build_pods(**readiness):
    return {
        "pods": [
            pod(ready=ready) | {"metadata": {"labels": {"rollouts-pod-template-hash": revision}}}
            for revision, states in readiness.items()
            for ready in states
        ]
    }


def test_the_abort_causes_no_drift_and_never_hits_a_newer_release():
    step = plan(ABORT, rollout(), build_pods(stable=[True], canary=[False]))
    assert ([op.path for op in step.operations], causes_drift(step)) == (["/status/abort"], False)
    with pytest.raises(Refusal):
        json_patch(step, rollout("newer"))


@pytest.mark.parametrize(
    ("target", "stable", "canary", "reason"),
    [
        (rollout("stable"), [False], [], "NoCanary"),
        (rollout(), [True, False], [False], "StableUnhealthy"),
        (rollout(), [], [False], "StableUnhealthy"),
        (rollout(), [True], [True, False], "CanaryNotFailing"),
        (rollout(group="rollouts.kruise.io"), [True], [False], "KindNotSupported"),
    ],
)
def test_refusals(target, stable, canary, reason):
    assert refusal(ABORT, target, build_pods(stable=stable, canary=canary)) == reason


def test_a_restart_that_the_controller_would_not_perform_is_refused():
    assert refusal(ActionName.RESTART_ROLLOUT, rollout()) == "RestartWouldStall"


ROUTED = {"canary": {"trafficRouting": {"nginx": {}}}}


@pytest.mark.parametrize(
    ("strategy", "status", "stable", "healthy"),
    [
        ({"blueGreen": {}}, {"blueGreen": {"activeSelector": "stable"}}, [True], True),
        ({"blueGreen": {}}, {"blueGreen": {"activeSelector": "stable"}}, [], False),
        ({"blueGreen": {}}, {"blueGreen": {"activeSelector": "canary"}}, [True], False),
        (ROUTED, {"canary": {"weights": {"canary": {"weight": 0}}}}, [True], True),
        (ROUTED, {"canary": {"weights": {"canary": {"weight": 20}}}}, [True], False),
        ({"canary": {}}, {}, [True], False),
    ],
)
def test_an_aborted_canary_may_keep_running_without_traffic(monkeypatch, strategy, status, stable, healthy):
    monkeypatch.setattr(custom, "list_pods", lambda owner, objects: objects["pods"])
    target = rollout() | {"spec": {"replicas": 1, "strategy": strategy}}
    target["status"] |= {"abort": True, "phase": "Degraded", **status}
    objects = build_pods(stable=stable, canary=[False])
    assert custom.check_rollout(build_target_ref(target), target, objects, EPOCH).healthy is healthy

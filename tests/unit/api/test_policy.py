"""A policy with only a mode and its namespaces is complete."""

import pytest

from incident_commander.api.policy import RemediationPolicySpec

AUTOMATIC_ACTIONS = [
    "RollbackRollout",
    "AbortRollout",
    "RevertChange",
    "SetEnv",
    "RestartRollout",
    "EvictPod",
    "DeletePod",
    "SetResources",
    "ScaleWorkload",
    "PatchHPA",
    "SuspendJob",
    "PatchObject",
    "RevertAsApprover",
    "RollbackHelmRelease",
]
PRESET = {
    "match": {"namespaces": ["shop"], "selector": {"matchLabels": {}}, "severities": [], "kinds": []},
    "prevention": "Approve",
    "minConfidence": 0,
    "limits": {
        "maxAttempts": 2,
        "cooldownSeconds": 300,
        "maxConcurrent": 3,
        "maxPerHour": 20,
        "minHealthyPercent": 51,
        "maxReplicas": 20,
        "maxMemory": "4Gi",
        "maxCPU": "4",
    },
    "freezeWindows": [],
    "verification": {"promql": []},
    "approval": {"expiresAfterSeconds": 900},
    "consensus": {"requiredRoles": [], "roundSeconds": 60},
    "gitOps": "Propose",
    "networkPolicies": "Unknown",
    "detection": "Watch",
    "releaseGraceSeconds": 180,
}
"""The fields that the released presets share. ``prevention`` has no effect in mode Observe, which is stricter."""


@pytest.mark.parametrize(
    ("mode", "more_actions"), [("Observe", ["RunJob", "DeleteJob"]), ("Approve", ["RunJob", "DeleteJob"]), ("Auto", [])]
)
def test_a_minimal_policy_equals_the_preset_of_its_mode(mode, more_actions):
    spec = RemediationPolicySpec.model_validate({"mode": mode, "match": {"namespaces": ["shop"]}})
    git_ops = "Mitigate" if mode == "Auto" else "Propose"
    assert spec.to_json() == PRESET | {"mode": mode, "actions": AUTOMATIC_ACTIONS + more_actions, "gitOps": git_ops}


@pytest.mark.parametrize("actions", [[], ["DrainNode"]])
def test_listed_actions_replace_the_default_ones(actions):
    assert RemediationPolicySpec.model_validate({"mode": "Auto", "actions": actions}).actions == actions

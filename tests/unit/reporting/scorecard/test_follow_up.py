"""Which edits are the same change as a plan."""

from dataclasses import replace
from datetime import timedelta
from typing import Any

import jsonpatch
import pytest

from incident_commander._core.ports import Version
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._fixes.actions.fields import changes, decode, pointer
from incident_commander._reporting.scorecard.follow_up import Aftermath, classify_follow_up
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_RESTARTED_AT, FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName
from tests.unit.cli.stage import incident
from tests.unit.core.consensus.council import NOW

CONTAINER = {"name": "web", "image": "web:2", "resources": {"limits": {"memory": "256Mi"}}}
WEB = {"metadata": {}, "spec": {"replicas": 2, "template": {"metadata": {}, "spec": {"containers": [CONTAINER]}}}}
IMAGE, MEMORY = (f"/spec/template/spec/containers/0/{field}" for field in ("image", "resources/limits/memory"))
ANNOTATIONS = "/spec/template/metadata/annotations"
RESTART = {ANNOTATIONS + pointer("kubectl.kubernetes.io/restartedAt"): "2026"}
PLANS = {
    "RollbackRollout": {IMAGE: "web:1"},
    "SetResources": {MEMORY: "1Gi"},
    "RestartRollout": {ANNOTATIONS + pointer(ANNOTATION_RESTARTED_AT): "2025"},
}


def edit(*steps: dict[str, Any], **version: Any) -> list[ObjectChange]:
    edits, before = [], replace(Version(kinds.DEPLOYMENT, "shop", "web", "1", NOW, "helm", WEB, "digest"), **version)
    for values in steps:
        patch = [op.to_json() | {"value": decode(op.value)} for op in changes(before.content, values).operations]
        after = replace(
            before, at=before.at + timedelta(minutes=1), content=jsonpatch.apply_patch(before.content, patch)
        )
        edits.insert(0, ObjectChange(after, before))
        before = after
    return edits


SETTINGS = edit({"/data/pool": "9"}, kind=kinds.CONFIG_MAP, name="settings")
SCALED = edit({IMAGE: "web:1"}, {"/spec/replicas": 5})


@pytest.mark.parametrize(
    ("action", "aftermath", "result"),
    [
        ("RollbackRollout", Aftermath(edit({IMAGE: "web:1", "/metadata/labels/chart": "1"})), "SameChange"),
        ("RollbackRollout", Aftermath(edit(RESTART, {IMAGE: "web:1"})), "SameChange"),
        ("RollbackRollout", Aftermath(edit(RESTART)), "DifferentChange"),
        ("RollbackRollout", Aftermath(edit({IMAGE: "web:1"}, {IMAGE: "web:3"})), "DifferentChange"),
        ("RollbackRollout", Aftermath(edit({IMAGE: "web:1"}, {IMAGE: "web:2"})), "DifferentChange"),
        ("RollbackRollout", Aftermath(edit({IMAGE: "web:1"}, by=FIELD_MANAGER_EXECUTOR)), "Unknown"),
        ("RollbackRollout", Aftermath(SCALED), "DifferentChange"),
        ("RollbackRollout", Aftermath(SCALED, autoscaled={"Deployment/shop/web"}), "SameChange"),
        ("RollbackRollout", Aftermath(SETTINGS), "Unknown"),
        ("RollbackRollout", Aftermath(edit({IMAGE: "web:1"}, namespace="bank")), "RecoveredUnaided"),
        ("RestartRollout", Aftermath(edit(RESTART) + SETTINGS), "SameChange"),
        ("RestartRollout", Aftermath(edit(RESTART) + SETTINGS, (), {"ConfigMap/shop/settings"}), "DifferentChange"),
        ("RestartRollout", Aftermath(edit(RESTART | {IMAGE: "web:3"})), "DifferentChange"),
        ("RestartRollout", Aftermath(edit({f"{ANNOTATIONS}/checksum": "new secret"})), "DifferentChange"),
        ("SetResources", Aftermath(edit({MEMORY: "1024Mi"})), "SameChange"),
        ("SetResources", Aftermath(edit({MEMORY: "512Mi"})), "SameChange"),
        ("SetResources", Aftermath(edit({MEMORY: "2Gi"})), "DifferentChange"),
        ("SetResources", Aftermath(edit({MEMORY: "128Mi"})), "DifferentChange"),
        ("SetResources", Aftermath(edit(RESTART)), "DifferentChange"),
    ],
)
def test_the_net_effect_decides(action: str, aftermath: Aftermath, result: str) -> None:
    recommended, planned = incident(), changes(WEB, PLANS[action])
    fields = {"action": ActionName(action), "operations": planned.operations, "pre_image": planned.pre_image}
    plan = recommended.status.plan
    plan = plan.model_copy(update={"steps": [plan.steps[0].model_copy(update=fields)]})
    assert classify_follow_up(recommended, plan, aftermath).result == result

"""An undo never pairs the configuration of a failed release with the pods of the previous one."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import StepOutcome
from tests.simulation.test_deliberate_edits import SETTINGS, Shop


async def roll_back_release(history_limit: int) -> Shop:
    shop = Shop()
    shop.patch(kinds.DEPLOYMENT, "helm", spec={"revisionHistoryLimit": history_limit})
    shop.web.env = {"JAVA_OPTS": "-Xmx200m -Dcache=on"}
    await shop.upgrade("1.1", LAYOUT="columns")
    await shop.expect_fix("rollback-helm-upgrade")
    return shop


@pytest.mark.parametrize(
    ("history_limit", "pruned", "reason"),
    [(10, False, "Undone"), (0, False, "NotUndoable"), (10, True, "Undone")],
    ids=["from the revision", "not undoable", "from the journal"],
)
async def test_config_map_is_restored_only_with_its_pod_template(history_limit: int, pruned: bool, reason: str) -> None:
    shop = await roll_back_release(history_limit)
    for replica_set in list(shop.world.api.store.scan(kinds.REPLICA_SET)):
        if pruned and not replica_set["spec"]["replicas"]:
            shop.world.api.delete(kinds.REPLICA_SET, "shop", replica_set["metadata"]["name"])
    (incident,) = shop.system.incidents()
    undo = {"planDigest": incident.status.consensus.plan_digest, "requester": "ada"}
    shop.world.edit(kinds.INCIDENT, "shop", incident.metadata.name, spec=incident.spec.to_json() | {"undo": undo})
    await shop.system.engine.run(seconds=30)
    (attempt,) = shop.system.incidents()[0].status.execution.attempts
    assert attempt.reason == reason
    (container,) = shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]["spec"]["containers"]
    is_released = container["image"].endswith(":1.1"), "-Xmx200m -Dcache=on" in str(container.get("env"))
    assert set(is_released) == {attempt.outcome is StepOutcome.UNDONE}
    assert shop.data == (SETTINGS | {"LAYOUT": "columns"} if attempt.outcome is StepOutcome.UNDONE else SETTINGS)

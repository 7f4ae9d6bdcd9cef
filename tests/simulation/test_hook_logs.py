"""Helm and Argo CD delete a hook as soon as it ends, so the log readers record its log while it runs."""

import pytest

from incident_commander.api import kinds
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from tests.simulation.preset_shop import PresetShop

MIGRATED = "Applying orders.0042_drop_total... OK"
HELM, ARGO = {"helm.sh/hook": "pre-upgrade"}, {"argocd.argoproj.io/hook": "PreSync"}


async def run_hook(shop, lines, annotations, labels=None):
    """Run a Job that is named for migrations, and delete it before its pod is seen to end."""
    image = "registry.example/tools/migrator"
    shop.world.registry.publish(Image(image, frozenset("7"), lambda _: Behaviour(start_lines=lines, exit=Exit(0))))
    pod = {"restartPolicy": "Never", "containers": [{"name": "migrate", "image": f"{image}:7"}]}
    metadata = {"name": "db-migrate", "annotations": annotations, "labels": labels or {}}
    job = {"metadata": metadata, "spec": {"template": {"metadata": {}, "spec": pod}}}
    shop.world.api.create(kinds.JOB, "shop", job, manager="helm")
    await shop.run(20)
    shop.world.api.delete(kinds.JOB, "shop", "db-migrate")
    for name in [pod["metadata"]["name"] for pod in shop.world.api.store.scan(kinds.POD, "shop")]:
        if name.startswith("db-migrate"):
            shop.world.api.delete(kinds.POD, "shop", name)
    await shop.run(2)


async def release(lines, annotations=HELM, labels=None, fault=None):
    fault = fault or {"exit_after": 1.0, "exit": Exit(1, ("panic: nil map",))}
    shop = await PresetShop(lambda context: fault if context.tag == "2" else {}).settle()
    await run_hook(shop, lines, annotations, labels)
    shop.web.roll_out(tag="2")
    return shop, await shop.decide()


@pytest.mark.parametrize(
    ("annotations", "labels", "fault"),
    [(HELM, {}, None), (ARGO, {}, {"error_ratio": 0.4}), ({}, {"app": "web"}, None)],
    ids=["Helm, crash", "Argo CD, errors", "Job"],
)
async def test_a_migration_in_a_deleted_hook_overrides_the_declaration(annotations, labels, fault):
    shop, autonomy = await release(("connecting", MIGRATED), annotations, labels, fault)
    assert (autonomy.decision, autonomy.way_back, shop.writes) == ("Ask", "Unsafe", [])
    assert MIGRATED in autonomy.reason


@pytest.mark.parametrize(
    ("lines", "labels"),
    [
        (("Running migrations:", "No migrations to apply."), {}),
        (("done in 2.1 s",), {}),
        ((MIGRATED,), {"app": "invoices"}),
    ],
    ids=["nothing to migrate", "only its name", "another application"],
)
async def test_a_hook_that_did_not_migrate_this_application_leaves_the_declaration(lines, labels):
    shop, autonomy = await release(lines, labels=labels)
    assert (autonomy.decision, bool(shop.writes)) == ("Apply", True), autonomy

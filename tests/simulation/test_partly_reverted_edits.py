"""A fix that restores only part of an edit names the fields that remain changed."""

import asyncio
import re

import pytest
from typer.testing import CliRunner

from incident_commander._cli.apps import full_app
from incident_commander._cli.work.session import Connection, Session
from incident_commander._fixes.journal.memory import Memory
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.policy import Mode
from incident_commander.errors import Forbidden
from tests.simulation.test_deliberate_edits import merge
from tests.simulation.test_fix_proposals import Shop, set_mode
from tests.simulation.test_proposed_config import PATCH, RESTART

STRATEGY = {"strategy": {"rollingUpdate": {"maxUnavailable": "100%"}}}
REMAINDER = "Deployment/web was only partly reverted. Still changed: spec.strategy.rollingUpdate.maxUnavailable"


def edit(shop, spec, *, metadata=None, **container):
    def change(old):
        new = merge(old, {"spec": spec, "metadata": metadata or {}})
        pod = new["spec"]["template"]["spec"]
        return merge(new, {"spec": {"template": {"spec": {"containers": [pod["containers"][0] | container]}}}})

    shop.world.api.change(kinds.DEPLOYMENT, "shop", "web", change, manager="kubectl-edit")


async def break_release(spec, metadata=None):
    shop = await Shop(Mode.AUTO).wait(900)
    edit(shop, spec, metadata=metadata, image=f"{shop.web.repository}:1.1")
    return shop


async def read_final_message(shop):
    await shop.until(shop.system.settled)
    assert shop.incident.status.outcome is Outcome.REMEDIATED, shop.incident.status.message
    return shop.incident.status.message


async def run_printed_command(shop, message, folder):
    async def connect(where):
        return Connection(shop.world.cluster(), "shop", lambda: asyncio.sleep(0))

    (command,) = re.findall("`kubectl incident (revert .*?)`", message)
    arguments = [*command.split(), "--yes", "--timeout", "0s", "--undo-file", str(folder / "undo.json")]
    session = Session(connect=connect, now=shop.world.clock.now)
    result = await asyncio.to_thread(CliRunner().invoke, full_app(), arguments, obj=session)
    assert "Reverted Deployment/shop/web" in result.output, result.output
    return shop.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]


async def test_a_rollback_names_the_replicas_and_a_command_that_reverts_them(tmp_path):
    shop = await break_release({"replicas": 3})
    message = await read_final_message(shop)
    assert "Deployment/web was only partly reverted. Still changed: spec.replicas. To revert the rest" in message
    spec = await run_printed_command(shop, message, tmp_path)
    assert spec["replicas"] == shop.web.replicas
    assert spec["template"]["spec"]["containers"][0]["image"].endswith(":1.0")


async def test_a_proposed_patch_names_the_other_variable_without_its_value(tmp_path):
    shop = await Shop().wait(900)
    edit(shop, {}, env=[{"name": "MODE", "value": "broken"}, {"name": "REGION", "value": "north"}])
    await shop.until(lambda: shop.system.incidents() and shop.incident.status.approval)
    message = (await shop.apply(set_mode("fast"))).message
    assert "Still changed: containers.web.env.REGION. " in message
    assert "north" not in message
    spec = await run_printed_command(shop, message, tmp_path)
    assert spec["template"]["spec"]["containers"][0]["env"] == [{"name": "MODE", "value": "fast"}]


@pytest.mark.parametrize(("colour", "is_revert"), [("red", True), ("green", False)])
async def test_a_config_map_patch_names_the_other_key_only_if_it_restores_a_value(colour, is_revert):
    shop = await Shop().wait(300)
    shop.world.set_config("shop", "settings", {"COLOUR": "blue", "SIZE": "9"})
    status = await (await shop.wait(300)).apply(PATCH | {"patch": f"data: {{COLOUR: {colour}}}"}, RESTART)
    assert shop.incident.status.phase is Phase.RESOLVED
    assert ("ConfigMap/settings was only partly reverted. Still changed: data.SIZE." in status.message) == is_revert


async def test_a_field_that_changed_again_is_omitted_and_so_is_the_command_that_it_blocks():
    shop = await break_release(STRATEGY | {"minReadySeconds": 1})
    edit(await shop.wait(5), {"minReadySeconds": 2})
    message = await read_final_message(shop)
    assert f"{REMAINDER}. " in message
    assert "incident revert" not in message


async def test_a_rollback_over_two_releases_names_the_rest_of_the_first():
    shop = await break_release(STRATEGY)
    edit(await shop.wait(5), {}, image=f"{shop.web.repository}:missing")
    await shop.until(lambda: shop.system.incidents() and shop.incident.status.approval)
    shop.decide("Approve")
    assert REMAINDER in await read_final_message(shop)


async def test_an_older_edit_of_the_same_field_is_not_reported():
    shop = await Shop(Mode.AUTO).wait(300)
    edit(shop, STRATEGY, image=f"{shop.web.repository}:missing")
    edit(await shop.wait(2), {}, image=f"{shop.web.repository}:1.0")
    edit(await shop.wait(900), {}, image=f"{shop.web.repository}:1.1")
    assert "partly" not in await read_final_message(shop)


@pytest.mark.parametrize("is_autoscaled", [True, False])
async def test_helm_metadata_and_autoscaled_replicas_are_omitted(is_autoscaled):
    metadata = {"labels": {"helm.sh/chart": "web-2"}, "annotations": {"meta.helm.sh/release-name": "store"}}
    shop = await break_release({"replicas": 3}, metadata)
    if is_autoscaled:
        spec = {"minReplicas": 3, "maxReplicas": 4, "scaleTargetRef": kinds.DEPLOYMENT.body(name="web")}
        shop.world.apply(kinds.HORIZONTAL_POD_AUTOSCALER, "shop", {"metadata": {"name": "web"}, "spec": spec})
    message = await read_final_message(shop)
    assert re.findall(r"Still changed: (.*?)\. ", message) == ([] if is_autoscaled else ["spec.replicas"])


async def test_an_unreadable_journal_does_not_block_the_outcome(monkeypatch):
    async def refuse(*arguments):
        raise Forbidden("configmaps is forbidden")

    shop = await break_release(STRATEGY)
    await shop.until(lambda: shop.system.incidents() and shop.incident.status.verification)
    monkeypatch.setattr(Memory, "versions", refuse)
    assert "partly" not in await read_final_message(shop)

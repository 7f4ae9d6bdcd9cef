"""Plans refer to configuration values, and the references resolve to the original text."""

from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.actions.fields import changes, decode, has_recorded_value
from incident_commander._fixes.actions.objects import build_owner_references, make, remove
from incident_commander._fixes.actions.value_sources import restore_step, restore_values
from incident_commander._fixes.actions.withholding import protect_step
from incident_commander._fixes.actions.write import get_address
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Risk, Step, Undo, Verb
from incident_commander.errors import Refusal
from incident_rehearsal._simulator.world import World

FILE = "magic swordfish\nworkers {}\nlisten 80\n"
CONTAINER = {"name": "app", "image": "app:1", "env": [{"name": "MAGIC", "value": "swordfish"}]}
SPEC = {"template": {"spec": {"restartPolicy": "Never", "containers": [CONTAINER]}}}


def build_step(target: Object, values: dict[str, Any]) -> Step:
    patch = changes(target, values)
    return Step(
        name="fix",
        action=ActionName.REVERT_CHANGE,
        target=build_target_ref(target),
        verb=Verb.PATCH,
        operations=patch.operations,
        pre_image=patch.pre_image,
        undo=Undo(possible=True, operations=patch.undo),
        risk=Risk.LOW,
    )


@pytest.fixture
def world() -> World:
    world = World(1)
    world.add_namespace("shop")
    world.set_config("shop", "app", {"app.conf": FILE.format("fuor")})
    return world


async def test_a_config_revert_stores_only_the_changed_lines(world: World) -> None:
    config = world.api.get(kinds.CONFIG_MAP, "shop", "app")
    literal = build_step(config, {"/data/app.conf": FILE.format(4)})
    step = protect_step(literal, config)
    assert "swordfish" not in step.model_dump_json()
    assert has_recorded_value(config, step.pre_image[0])
    for edited in (FILE.format(4), FILE.format("fuor") + "\n", FILE.format("fuor").replace("sword", "cat")):
        assert not has_recorded_value({"data": {"app.conf": edited}}, step.pre_image[0])
    assert (await restore_step(world.cluster("ann"), step)).operations == literal.operations


@pytest.mark.parametrize("line", ["proxy_pass http://web;", "token: ${TOKEN}", "secretName: web-tls", "secret:"])
def test_a_changed_line_that_only_resembles_a_credential_is_stored(world: World, line: str) -> None:
    config = world.api.get(kinds.CONFIG_MAP, "shop", "app")
    assert line in protect_step(build_step(config, {"/data/app.conf": FILE.format(4) + line}), config).model_dump_json()


@pytest.mark.parametrize("edit", ["Zq81hunter2", "4\n  secret: plain-words", '4\nsecret = "plain-words"\r'])
def test_a_changed_line_with_a_credential_is_refused(world: World, edit: str) -> None:
    config = world.api.get(kinds.CONFIG_MAP, "shop", "app")
    with pytest.raises(Refusal) as refusal:
        protect_step(build_step(config, {"/data/app.conf": FILE.format(edit)}), config)
    assert refusal.value.reason == "LooksLikeSecret"


@pytest.mark.parametrize("limit", [0, 1])
def test_undo_needs_a_retained_revision(limit: int) -> None:
    web = kinds.DEPLOYMENT.body(metadata={"name": "web"}, spec={**SPEC, "revisionHistoryLimit": limit})
    step = build_step(web, {"/spec/template/spec/containers/0/env/0/value": "catfish"})
    assert protect_step(step, web).undo.possible is bool(limit)


async def test_a_deleted_job_gets_its_values_from_its_cron_job(world: World) -> None:
    spec = {"schedule": "0 0 * * *", "jobTemplate": {"spec": SPEC}}
    world.apply(kinds.CRON_JOB, "shop", {"metadata": {"name": "nightly"}, "spec": spec})
    owners = build_owner_references(world.api.get(kinds.CRON_JOB, "shop", "nightly"))
    job = kinds.JOB.body(metadata={"name": "run", "namespace": "shop", "ownerReferences": owners}, spec=SPEC)
    deletion = {"operations": [remove()], "undo": Undo(possible=True, operations=[make(job)])}
    literal = build_step(job, {}).model_copy(update=deletion)
    step = protect_step(literal, job)
    assert "swordfish" not in step.model_dump_json()
    assert (
        await restore_values(world.cluster("ann"), get_address(step.target), decode(step.undo.operations[0].value))
        == job
    )
    assert not protect_step(literal, {**job, "metadata": {"name": "run"}}).undo.possible

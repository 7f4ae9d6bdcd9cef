"""Unchanged values neither block a proposed fix nor appear in it."""

import copy
import itertools
import json
from types import SimpleNamespace

import pytest

from incident_commander._fixes.actions.patch.unchanged import fill_unchanged, omit_unchanged
from incident_commander._fixes.actions.withholding import protect_step
from incident_commander._processes.user_requests.errors import InvalidRequest
from incident_commander._processes.user_requests.fix_proposals.manifests import select_steps
from incident_commander._processes.user_requests.fix_proposals.reduction import find_reduced_step
from incident_commander._processes.user_requests.fix_proposals.request import FixRequest, FixStep
from incident_commander._processes.user_requests.fix_proposals.screening import screen_fix
from incident_commander.api.fix_proposal import PatchType
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.patches import PASSWORD
from tests.unit.fixes.actions.test_patch_object import build_live, patch
from tests.unit.fixes.actions.workloads import NOW

UNCHANGED = (PASSWORD, "ann@example.org", "[REDACTED:x]", "plain words", "y" * 100)


def build_deployment():
    live = build_live()
    container = get_container(live)
    container["args"] = ["--level=1", "--password", PASSWORD]
    container["env"] += [{"name": f"V{number}", "value": value} for number, value in enumerate(UNCHANGED[1:])]
    container["env"].append({"name": "URL", "value": "amqp://app:$(DB_PASSWORD)@one"})
    return live


def build_config_map():
    text = f"to = ann@example.org\nsize = 1\npassword = {PASSWORD}\n"
    return build_live("ConfigMap") | {"data": {"app.ini": text, "big": "y" * 40_000, "mode": "slow"}}


def get_container(obj):
    return obj["spec"]["template"]["spec"]["containers"][0]


def web(**container):
    return {"spec": {"template": {"spec": {"containers": [{"name": "web", **container}]}}}}


def edit(live, old, new):
    assert old in json.dumps(live)
    return json.loads(json.dumps(live).replace(old, new)) | {"metadata": {"name": live["metadata"]["name"]}}


async def store(live, entry):
    async def get(*_):
        return copy.deepcopy(live)

    cluster = SimpleNamespace(get=get)
    selection = await select_steps(cluster, "shop", [entry], author="ann", now=NOW)
    (step,) = (await screen_fix(cluster, "shop", FixRequest(steps=selection.steps, reason="r").to_spec("ann"))).steps
    return step


@pytest.mark.parametrize(
    ("build", "old", "new"),
    [
        (build_deployment, "web:1", "web:2"),
        (build_deployment, "--level=1", "--level=2"),
        (build_deployment, "@one", "@two"),
        (build_deployment, '{"name": "A"', '{"name": "NEW", "value": "1"}, {"name": "A"'),
        (build_config_map, "slow", "fast"),
        (build_config_map, "size = 1", "size = 2"),
        (build_config_map, "size = 1\\n", ""),
    ],
)
async def test_only_the_change_is_stored_and_planned(build, old, new):
    live = build()
    manifest = edit(live, old, new)
    step = await store(live, manifest)
    assert fill_unchanged(json.loads(step.patch), live) == manifest
    planned = patch(step.patch, live, "manifest")
    assert not any(value in step.patch for value in UNCHANGED)
    assert not any(value in planned.model_dump_json() for value in (PASSWORD, "ann@"))


async def test_a_merge_patch_may_repeat_a_list():
    live = build_deployment()
    step = await store(live, FixStep(target="deploy/web", patch=edit(live, "web:1", "web:2"), patch_type="merge"))
    assert PASSWORD not in step.patch
    assert [operation.value for operation in patch(step.patch, live, "merge").operations] == ['"web:2"']


@pytest.mark.parametrize(
    ("build", "old", "new"),
    [
        (build_deployment, f'"--password", "{PASSWORD}"', '"--password", "tulip"'),
        (build_deployment, "$(DB_PASSWORD)", "$(tulip)"),
        (build_deployment, "$(DB_PASSWORD)", "$(DB_PASSWORD)tulip"),
        (build_deployment, "ann@", "tulip@"),
        (build_config_map, PASSWORD, "tulip"),
    ],
)
async def test_a_changed_credential_is_refused_before_it_is_stored(build, old, new):
    with pytest.raises(InvalidRequest, match="credential") as refused:
        await store(build(), edit(build(), old, new))
    assert "tulip" not in str(refused.value)


async def test_an_applied_manifest_is_recognised_as_the_earlier_fix():
    live = build_deployment()
    manifest = edit(live, "--level=1", "--level=2")
    earlier = await store(live, manifest)
    same, other = (
        FixStep(target="deploy/web", patch=document, patch_type=PatchType.MANIFEST)
        for document in (manifest, edit(live, "--level=1", "--level=3"))
    )
    assert find_reduced_step(same, [earlier]).to_step() == earlier
    assert find_reduced_step(other, [earlier]) is None


@pytest.mark.parametrize("data", [{"file": "new\na\nb\nc", "mode": "x"}, {"file": "a\nb\nc"}])
def test_placeholders_are_refused_if_their_values_moved(data):
    reduced = omit_unchanged({"data": {"file": "a\nB\nc", "mode": "x"}}, {"data": {"file": "a\nb\nc", "mode": "x"}})
    with pytest.raises(Refusal, match="has changed since"):
        fill_unchanged(reduced, {"data": data})


@pytest.mark.parametrize(
    ("build", "document", "kept"),
    [
        (build_config_map, lambda value: {"data": {"app.ini": value}}, [2, 1]),
        (build_deployment, lambda value: web(env=[{"name": "DB_PASSWORD", "value": value}]), [0, 0]),
    ],
)
def test_a_written_placeholder_cannot_test_a_credentials_text_or_length(build, document, kept):
    live, refusals = build(), set()
    if live["kind"] == "Deployment":
        get_container(live)["env"] = [{"name": "DB_PASSWORD", "value": PASSWORD}]
    for guess, size in itertools.product((PASSWORD, f"password = {PASSWORD}", "wrong"), range(60)):
        with pytest.raises(Refusal) as refused:
            fill_unchanged(document({"$unchanged": [*kept, size], "new": guess}), live)
        refusals.add(str(refused.value))
    assert len(refusals) == 1


def test_a_placeholder_does_not_depend_on_the_lines_that_it_keeps():
    short, long = (
        omit_unchanged(
            {"data": {"a.ini": f"password = {text}\nb = 2"}}, {"data": {"a.ini": f"password = {text}\nb = 1"}}
        )
        for text in ("tulip", "tulip-orchard")
    )
    assert short == long


@pytest.mark.parametrize(
    ("document", "field"),
    [
        ({"spec": {"template": {"metadata": {"annotations": {"build": "9f86d081884c7d65"}}}}}, "annotations.build"),
        (web(env=[{"name": "NEW", "value": "x7Kq92mZp4"}]), r"env\[NEW\].value"),
        (web(env=[{"name": "NEW", "value": "a: b\npassword: tulip"}]), "env"),
    ],
)
def test_a_refused_credential_is_located(document, field):
    with pytest.raises(Refusal, match=field):
        protect_step(patch(json.dumps(document)), build_live())

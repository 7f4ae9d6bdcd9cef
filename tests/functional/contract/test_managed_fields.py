"""``metadata.managedFields``: who last changed a field. What an undo may take back is decided by it."""

from typing import Any

from incident_commander._core.ports import Object, PatchType
from incident_commander.api.kinds import DEPLOYMENT, POD
from tests.functional.contract.sides import Side, pod, replace

MEMORY = "/spec/template/spec/containers/0/resources/limits/memory"
LIMIT = {"f:resources": {"f:limits": {"f:memory": {}}}}


def of_container(fields: dict[str, Any]) -> dict[str, Any]:
    return {"f:spec": {"f:template": {"f:spec": {"f:containers": {'k:{"name":"web"}': fields}}}}}


def held(obj: Object, manager: str) -> dict[str, Any] | None:
    """What that field manager holds, beside status."""
    entries = [e for e in obj["metadata"].get("managedFields", []) if e["manager"] == manager]
    (entry,) = entries or [None]
    assert entry is None or (entry["operation"], entry["fieldsType"]) == ("Update", "FieldsV1")
    return entry and entry["fieldsV1"]


async def test_who_changes_a_value_takes_the_field_and_nothing_else(side: Side) -> None:
    await side.deploy()
    changed = await side.json("web", replace(MEMORY, "256Mi"), field_manager="one")
    assert held(changed, "one") == of_container(LIMIT)

    changed = await side.json("web", replace(MEMORY, "512Mi"), field_manager="other")
    assert (held(changed, "one"), held(changed, "other")) == (None, of_container(LIMIT))


async def test_who_writes_what_stands_there_takes_nothing(side: Side) -> None:
    await side.deploy()
    await side.json("web", replace(MEMORY, "256Mi"), field_manager="one")
    both = [replace(MEMORY, "256Mi"), replace("/spec/replicas", 1)]
    changed = await side.json("web", *both, field_manager="other")
    assert held(changed, "one") == of_container(LIMIT)
    assert held(changed, "other") == {"f:spec": {"f:replicas": {}}}


async def test_what_is_removed_is_nobodys(side: Side) -> None:
    await side.deploy()
    made = await side.merge("web", {"metadata": {"labels": {"a": "1", "b": "1"}}}, field_manager="one")
    assert held(made, "one") == {"f:metadata": {"f:labels": {"f:a": {}, "f:b": {}}}}
    changed = await side.merge("web", {"metadata": {"labels": {"a": None}}}, field_manager="other")
    assert held(changed, "one") == {"f:metadata": {"f:labels": {"f:b": {}}}}
    assert held(changed, "other") is None


async def test_a_map_that_is_added_belongs_to_who_adds_it_with_what_is_in_it(side: Side) -> None:
    await side.deploy()
    annotations = {"metadata": {"annotations": {"example.io/at": "now"}}}
    changed = await side.merge("web", {"spec": {"template": annotations}}, field_manager="one")
    added = {"f:metadata": {"f:annotations": {".": {}, "f:example.io/at": {}}}}
    assert held(changed, "one") == {"f:spec": {"f:template": added}}


async def test_variables_are_held_one_by_one_and_arguments_together(side: Side) -> None:
    await side.deploy()
    container = "/spec/template/spec/containers/0"
    one = [
        {"op": "add", "path": f"{container}/env", "value": [{"name": "A", "value": "1"}]},
        {"op": "add", "path": f"{container}/args", "value": ["-a"]},
    ]
    await side.json("web", *one, field_manager="one")
    other = [
        {"op": "add", "path": f"{container}/env/-", "value": {"name": "B", "value": "1"}},
        {"op": "add", "path": f"{container}/args/-", "value": "-b"},
    ]
    changed = await side.json("web", *other, field_manager="other")
    variable = {".": {}, "f:name": {}, "f:value": {}}
    assert held(changed, "one") == of_container({"f:env": {".": {}, 'k:{"name":"A"}': variable}})
    assert held(changed, "other") == of_container({"f:args": {}, "f:env": {'k:{"name":"B"}': variable}})


async def test_labels_of_a_pod_are_held_too_though_they_raise_no_generation(side: Side) -> None:
    await side.cluster.create(POD, side.namespace, pod())
    body = {"metadata": {"labels": {"app": "isolated"}}}
    changed = await side.cluster.patch(
        POD, side.namespace, "alone", body, patch_type=PatchType.MERGE, field_manager="one"
    )
    assert held(changed, "one") == {"f:metadata": {"f:labels": {".": {}, "f:app": {}}}}


async def test_a_client_can_set_entries_and_unknown_fields_survive_later_updates(side: Side) -> None:
    await side.deploy()
    before = await side.json("web", replace(MEMORY, "256Mi"), field_manager="one")
    (entry,) = [e for e in before["metadata"]["managedFields"] if e["manager"] == "one"]
    marker = {"f:example.io/marker": of_container(LIMIT)}
    entries = [
        {**entry, "fieldsV1": marker},
        {**entry, "manager": "heir"},
        {**entry, "manager": "empty", "fieldsV1": {}},
    ]
    changed = await side.json("web", replace("/metadata/managedFields", entries), field_manager="sender")
    assert [held(changed, name) for name in ("heir", "empty", "sender")] == [of_container(LIMIT), None, None]

    changed = await side.json("web", replace(MEMORY, "512Mi"), field_manager="other")
    assert (held(changed, "one"), held(changed, "heir")) == (marker, None)


async def test_invalid_entries_in_a_request_are_ignored(side: Side) -> None:
    await side.deploy()
    await side.json("web", replace(MEMORY, "256Mi"), field_manager="one")
    changed = await side.json("web", replace("/metadata/managedFields", [{"manager": "x"}]), field_manager="other")
    assert held(changed, "one") == of_container(LIMIT)


async def test_anyone_may_empty_the_list_and_then_nobody_holds_anything(side: Side) -> None:
    await side.deploy()
    await side.json("web", replace(MEMORY, "256Mi"), field_manager="one")
    await side.merge("web", {"metadata": {"managedFields": [{}]}}, field_manager="other")
    stored = await side.cluster.get(DEPLOYMENT, side.namespace, "web")
    assert held(stored, "one") is None

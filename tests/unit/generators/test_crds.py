"""The files in crds/ are what the models say, and say enough of each field."""

import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from generators.crds.files import FOLDER, files
from generators.crds.resources import RESOURCES, Resource
from generators.crds.schema import REMOVED_FIELD
from incident_commander.api import kinds, names
from incident_commander.api.agent import Agent
from incident_commander.api.change_query import CHANGE_QUERY
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.policy import RemediationPolicy

Schema = dict[str, Any]
made = cache(files)

each_resource = pytest.mark.parametrize("resource", RESOURCES, ids=lambda resource: resource.kind.plural)


@pytest.mark.parametrize("file", sorted(FOLDER.glob("*")), ids=lambda file: file.name)
def test_a_file_is_what_the_model_says(file: Path) -> None:
    assert file.read_text() == made()[file], "run `make generate`"


def test_each_kind_of_the_group_has_a_file_and_there_is_no_other() -> None:
    ours = [kind for kind in kinds.ALL if kind.group == names.GROUP]
    assert {resource.kind for resource in RESOURCES} == {*ours, CHANGE_QUERY, FIX_PROPOSAL}
    assert set(FOLDER.glob("*")) == made().keys()


def nodes(node: Schema, path: str) -> Iterator[tuple[str, Schema]]:
    yield path, node
    for name, field in node.get("properties", {}).items():
        yield from nodes(field, f"{path}.{name}")
    for inner, suffix in (("items", "[]"), ("additionalProperties", "{}")):
        if inner in node:
            yield from nodes(node[inner], path + suffix)


def version_of(resource: Resource) -> Schema:
    (version,) = resource.definition()["spec"]["versions"]
    return version


def own_nodes(resource: Resource) -> list[tuple[str, Schema]]:
    fields = version_of(resource)["schema"]["openAPIV3Schema"]["properties"]
    return [node for part in ("spec", "status") if part in fields for node in nodes(fields[part], part)]


@each_resource
def test_nothing_is_unbounded_untyped_or_a_float(resource: Resource) -> None:
    nodes_by_path = dict(own_nodes(resource))
    for path in resource.removed:  # These only retain what an earlier release stored.
        assert nodes_by_path.pop(f"spec.{path}") == REMOVED_FIELD
    for path, node in nodes_by_path.items():
        kind = node.get("type")
        assert kind in ("string", "integer", "boolean", "array", "object"), path
        if kind == "string":
            assert node.keys() & {"maxLength", "enum", "pattern", "format"}, path
        if kind == "array":
            assert "maxItems" in node, path
        if "additionalProperties" in node:
            assert "maxProperties" in node, path


@each_resource
def test_every_field_is_described(resource: Resource) -> None:
    fields = [(path, node) for path, node in own_nodes(resource) if not path.endswith(("[]", "{}"))]
    assert len(fields) > 10
    assert [path for path, node in fields if len(node.get("description", "")) <= 3] == []


@each_resource
def test_every_column_shows_a_field_that_exists(resource: Resource) -> None:
    paths = {path.replace("[]", "[0]") for path, _ in own_nodes(resource)}
    for column in (*resource.columns, *resource.wide):
        path = re.sub(r"\[\?\(.*?\)\]", "[0]", column.field)  # the condition of a type is one of the list
        if path.startswith("*["):
            assert all({f"spec.{part}", f"status.{part}"} & paths for part in re.findall(r"'(.+?)'", path))
        else:
            assert path in paths, column.name


def test_what_only_the_api_server_checks_keeps_no_stored_object_from_opening() -> None:
    key = {"keyId": "0" * 64, "publicKey": "0" * 64, "notBefore": "2026-01-02T00:00:00Z"}
    agent = {"spec": {"role": "detection", "publicKeys": [{**key, "notAfter": "2026-01-01T00:00:00Z"}] * 2}}
    assert len(Agent.model_validate(agent).spec.public_keys) == 2
    policy = {"spec": {"mode": "Auto", "limits": {"maxMemory": "much"}, "freezeWindows": [{"name": "night"}] * 2}}
    assert len(RemediationPolicy.model_validate(policy).spec.freeze_windows) == 2


def test_the_table_of_incidents_says_what_each_is_about_and_a_usual_line_is_under_120_columns() -> None:
    incident = next(resource for resource in RESOURCES if resource.kind is kinds.INCIDENT)
    line = {
        "status.phase": "AwaitingApproval",
        "status.cause": "CrashAfterRollout",
        "status.action": "RollbackRollout",
        "status.outcome": "Remediated",
        "*['targetRef.name','plan.object.name']": "payments",
    }
    assert [column.field for column in incident.columns] == list(line)
    cells = ["kubepodcrashlooping-5f2c81a90d", *line.values(), "12m"]
    assert len("   ".join(cells)) < 120, "kubectl has three blanks between columns"


def test_every_stored_plan_is_valid_as_a_certified_plan() -> None:
    fields = dict(own_nodes(next(resource for resource in RESOURCES if resource.kind == kinds.INCIDENT)))
    assert fields["status.consensus.certifiedPlan"]["properties"] == fields["status.plan"]["properties"]

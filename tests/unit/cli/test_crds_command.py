"""crds apply and check: old schemas are never met in silence."""

import copy
from typing import Any

import pytest

from incident_commander._cli.work.crds import find_difference, load_shipped_crds
from incident_commander.api.kinds import CUSTOM_RESOURCE_DEFINITION
from tests.unit.cli.stage import Stage, words

AGENTS = "agents.incidentcommander.io"


def old() -> dict[str, Any]:
    """An Agent CRD of another version: one field less, and one that is no more."""
    crd = copy.deepcopy(next(c for c in load_shipped_crds() if c["metadata"]["name"] == AGENTS))
    spec = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]
    spec["former"] = {"type": "string"}
    return crd


def installed(stage: Stage) -> Stage:
    for crd in load_shipped_crds():
        stage.cluster.put(CUSTOM_RESOURCE_DEFINITION, copy.deepcopy(crd))
    return stage


def test_what_is_missing_is_created() -> None:
    stage = Stage()
    ran = stage.run("crds", "apply")
    assert (ran.code, ran.out.count("created")) == (0, len(load_shipped_crds()))
    assert stage.run("crds", "check").code == 0


def test_what_differs_is_changed_and_the_rest_is_left_alone() -> None:
    stage = installed(Stage())
    stage.cluster.put(CUSTOM_RESOURCE_DEFINITION, old())
    ran = stage.run("crds", "apply")
    assert (ran.code, ran.out.count("updated"), ran.out.count("up to date")) == (0, 1, len(load_shipped_crds()) - 1)
    assert [name for _, name, _ in stage.cluster.patches] == [AGENTS]
    assert stage.run("crds", "check").code == 0


def test_check_names_what_differs_and_writes_nothing() -> None:
    stage = installed(Stage())
    stage.cluster.put(CUSTOM_RESOURCE_DEFINITION, old())
    ran = stage.run("crds", "check")
    assert ran.code == 1
    assert f"{AGENTS} is from another version: spec.versions[0].schema" in words(ran.err)
    assert "former is unexpected" in words(ran.err)
    assert "kubectl apply --server-side" in words(ran.err)
    assert stage.cluster.patches == []


def test_a_cluster_that_cannot_select_by_fields_passes_the_check() -> None:
    stage = installed(Stage())
    incidents = next(crd for crd in load_shipped_crds() if crd["spec"]["names"]["kind"] == "Incident")
    del incidents["spec"]["versions"][0]["selectableFields"]
    stage.cluster.put(CUSTOM_RESOURCE_DEFINITION, incidents)
    assert stage.run("crds", "check").code == 0


def test_check_names_what_is_missing() -> None:
    ran = Stage().run("crds", "check")
    assert ran.code == 1
    assert ran.err.count("is missing") == len(load_shipped_crds())


def test_what_the_api_server_adds_is_no_difference() -> None:
    crd = load_shipped_crds()[0]
    stored = copy.deepcopy(crd)
    stored["spec"]["conversion"] = {"strategy": "None"}
    stored["spec"]["names"]["listKind"] = "AgentList"
    assert find_difference(crd, stored) == ""


@pytest.mark.parametrize("field", ["served", "storage"])
def test_a_version_that_is_served_otherwise_is_a_difference(field: str) -> None:
    crd = load_shipped_crds()[0]
    stored = copy.deepcopy(crd)
    stored["spec"]["versions"][0][field] = False
    assert find_difference(crd, stored) == f"spec.versions[0].{field}"

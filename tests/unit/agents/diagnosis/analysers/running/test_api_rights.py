"""Which Role lacks what the API server refuses."""

from dataclasses import replace
from typing import Any

import pytest

from incident_agents._diagnosis.analysers.running.rbac_rules import MissingPermission, find_missing_permission
from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, evidence, meta
from tests.unit.agents.diagnosis.shop import shop

RBAC = "rbac.authorization.k8s.io/v1"
SAID = (
    'leases.coordination.k8s.io "web" is forbidden: User "system:serviceaccount:shop:web" cannot get resource "leases" '
    'in API group "coordination.k8s.io" in the namespace "shop"'
)


def role(*resources: str, group: str = "coordination.k8s.io", verbs: tuple[str, ...] = ("get",)) -> Object:
    rule = {"apiGroups": [group], "resources": [*resources], "verbs": [*verbs]}
    return {"apiVersion": RBAC, "kind": "Role", "metadata": meta("leader"), "rules": [rule]}


def binding(account: str = "web", place: str = "shop") -> Object:
    subject = {"kind": "ServiceAccount", "name": account, "namespace": place}
    ref = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "leader"}
    return {
        "apiVersion": RBAC,
        "kind": "RoleBinding",
        "metadata": meta("leader"),
        "subjects": [subject],
        "roleRef": ref,
    }


def told(*objects: Object, **more: Any) -> MissingPermission | None:
    seen = evidence(None, *objects)
    seen = replace(seen, objects={**seen.objects, **more})
    return find_missing_permission(Case(seen, None, NOW), SAID, "shop", "web", "get", "leases")


def test_the_role_that_it_has_is_named_with_the_missing_rule() -> None:
    found = told(role("events"), binding())
    assert found is not None
    rule = 'apiGroups ["coordination.k8s.io"], resources [leases], verbs [get, create, update]'
    assert found.remedy == f"Add to Role leader: {rule}."


def test_a_binding_that_still_names_the_old_namespace_is_to_be_corrected_and_no_rule_added() -> None:
    found = told(role("leases"), binding(place="old"))
    assert found is not None
    assert "Correct the subject of RoleBinding leader" in found.remedy


@pytest.mark.parametrize("allowing", [role("leases"), role("*", group="*", verbs=("*",))])
def test_a_right_that_it_has_by_now_is_not_missing(allowing: Object) -> None:
    assert told(allowing, binding()) is None


def test_that_nothing_is_bound_is_said_only_where_all_bindings_were_read() -> None:
    assert told(role("leases"), binding("api")) is None
    found = told(role("leases"), binding("api"), **{kinds.CLUSTER_ROLE_BINDING.resource: ()})
    assert found is not None
    assert "Bind the ServiceAccount to a Role with" in found.remedy


def test_a_role_that_was_deleted_is_to_be_made_again() -> None:
    assert told(binding()) is None
    found = told(binding(), **{kinds.ROLE.resource: ()})
    assert found is not None
    assert found.remedy == "Recreate Role leader: RoleBinding leader still references it."


def test_a_right_that_a_pipeline_lacks_is_told_from_what_it_printed() -> None:
    said = (
        'Error: secrets is forbidden: User "system:serviceaccount:ci:runner" cannot list resource "secrets" in API'
        ' group "" in the namespace "staging"'
    )
    top = shop().diagnose(notes=[Note("pasted-1", (said,))]).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.RBAC_FORBIDDEN, "ServiceAccount/ci/runner")

"""Which rollback declaration applies to a workload."""

from datetime import timedelta

import pytest

from incident_commander._core.tables.autonomy.way_back_facts import Declaration
from incident_commander._facts.workloads.declarations import (
    find_invalid_value,
    find_strictest,
    list_crossed_barriers,
    read_declaration,
    resolve_declaration,
)
from incident_commander._facts.workloads.revisions import RevisionHistory
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_ROLLBACK
from tests.unit.fixes.actions.workloads import NOW, container, replica_set, template, workload

VALUES = {"safe": Declaration.SAFE, None: Declaration.NONE, "ask": Declaration.ASK, "never": Declaration.NEVER}


def annotate(value):
    return {} if value is None else {ANNOTATION_ROLLBACK: value}


def build_workload(value, in_template=None):
    return workload(annotations=annotate(value), spec={"template": template(**annotate(in_template))})


def build_namespace(value, written_at=None, key=ANNOTATION_ROLLBACK):
    owned = {"f:metadata": {"f:annotations": {f"f:{key}": {}}}}
    entries = [{"manager": "kubectl", "time": format_time(written_at), "fieldsV1": owned}] if written_at else []
    return {"kind": "Namespace", "metadata": {"name": "shop", "annotations": annotate(value), "managedFields": entries}}


@pytest.mark.parametrize("default", VALUES)
@pytest.mark.parametrize("own", VALUES)
def test_a_workloads_value_takes_precedence_over_its_namespaces(own, default):
    assert resolve_declaration(build_workload(own), build_namespace(default)) is VALUES[own or default]


def test_an_unreadable_namespace_declares_nothing():
    assert resolve_declaration(build_workload(None), None, NOW) is Declaration.NONE


@pytest.mark.parametrize(
    ("own", "in_template", "expected"),
    [(None, "safe", "safe"), ("safe", "ask", "ask"), ("never", "safe", "never"), ("ask", "never", "never")],
)
def test_the_stricter_of_a_workload_and_its_pod_template_counts(own, in_template, expected):
    assert read_declaration(build_workload(own, in_template)) is VALUES[expected]


@pytest.mark.parametrize("value", ["", "true", "Safe", "safe ", "NEVER", "safe,ask"])
def test_any_other_value_means_ask(value):
    assert resolve_declaration(build_workload(value), build_namespace("safe")) is Declaration.ASK
    assert resolve_declaration(build_workload(None), build_namespace(value)) is Declaration.ASK
    assert find_invalid_value(build_workload("safe", value)) == value


@pytest.mark.parametrize("value", VALUES)
def test_the_documented_values_are_valid(value):
    assert find_invalid_value(build_workload(value)) is None


def test_one_undeclared_workload_outweighs_a_safe_one():
    assert find_strictest([Declaration.SAFE, Declaration.NONE]) is Declaration.NONE
    assert find_strictest([]) is Declaration.NONE


@pytest.mark.parametrize(
    ("default", "minutes", "expected"),
    [("safe", -1, "safe"), ("safe", 1, "ask"), ("ask", 1, "ask"), ("never", 1, "never")],
)
def test_a_default_that_was_written_after_the_deployment_can_only_restrict(default, minutes, expected):
    namespace = build_namespace(default, NOW + timedelta(minutes=minutes))
    assert resolve_declaration(build_workload(None), namespace, NOW) is VALUES[expected]


def test_a_later_write_of_another_annotation_leaves_the_default():
    namespace = build_namespace("safe", NOW + timedelta(minutes=1), key="example.com/owner")
    assert resolve_declaration(build_workload(None), namespace, NOW) is Declaration.SAFE


@pytest.mark.parametrize("barrier", ["ask", "never"])
@pytest.mark.parametrize(("destination", "is_crossed"), [(1, True), (2, False), (3, False)])
def test_a_later_safe_leaves_the_barrier_of_an_earlier_revision(barrier, destination, is_crossed):
    target = build_workload("safe")
    templates = {number: template(container(image=f"web:{number}")) for number in (1, 2, 3)}
    revisions = [replica_set(target, number, pod_template) for number, pod_template in templates.items()]
    for revision, value in zip(revisions, ("safe", barrier, "safe"), strict=True):
        revision["metadata"]["annotations"] |= annotate(value)
    history = RevisionHistory(target, {"replicasets.apps": revisions})
    assert list_crossed_barriers(history, templates[destination]) == ([VALUES[barrier]] if is_crossed else [])

"""Only what our own field manager wrote, and nobody since, is ours to take back."""

from datetime import timedelta
from typing import Any

import pytest

from incident_commander._core.ports import Object, PatchType
from incident_commander._fixes.actions.authorship import get_authorship
from incident_commander._fixes.actions.write import build_apply_request, build_undo_request, is_ours
from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Step, Verb
from incident_commander.errors import Refusal
from incident_rehearsal._simulator.world import World
from tests.unit.fixes.actions.test_json_patch import record_of
from tests.unit.fixes.actions.workloads import container, plan, template

MEMORY = "/spec/template/spec/containers/0/resources/limits/memory"


class Bench:
    """A stored Deployment ``web`` and the step that raises its memory, written by whom a test says."""

    def __init__(self) -> None:
        self.world = World(1)
        self.world.add_namespace("shop")
        pods = template(container(limits={"memory": "128Mi"}))
        spec = {"replicas": 0, "selector": {"matchLabels": pods["metadata"]["labels"]}, "template": pods}
        labels = {"tier": "web"}
        self.world.apply(kinds.DEPLOYMENT, "shop", {"metadata": {"name": "web", "labels": labels}, "spec": spec})
        self.step = plan(ActionName.SET_RESOURCES, self.stored, memory="256Mi")

    @property
    def stored(self) -> Object:
        return self.world.api.get(kinds.DEPLOYMENT, "shop", "web")

    def write(self, manager: str = FIELD_MANAGER_EXECUTOR) -> Object:
        body = build_apply_request(self.step, self.stored).body
        return self.world.api.patch(kinds.DEPLOYMENT, "shop", "web", body, PatchType.JSON, manager=manager)

    def edit(self, path: str, value: Any, manager: str = "kubectl-edit") -> Object:
        body = [{"op": "add", "path": path, "value": value}]
        return self.world.api.patch(kinds.DEPLOYMENT, "shop", "web", body, PatchType.JSON, manager=manager)


def refused(step: Step, found: Object, **record: Any) -> str:
    with pytest.raises(Refusal) as refusal:
        build_undo_request(record_of(step, **record), found)
    return refusal.value.reason


def test_our_own_write_is_proven_and_taken_back() -> None:
    bench = Bench()
    assert not is_ours(bench.step, bench.stored)
    written = bench.write()
    assert is_ours(bench.step, written)
    assert build_undo_request(record_of(bench.step), written).verb is Verb.PATCH


def test_the_same_write_by_a_person_is_theirs() -> None:
    bench = Bench()
    written = bench.write("kubectl-edit")
    assert not is_ours(bench.step, written)
    assert [holder.manager for holder in get_authorship(bench.step, written).others] == ["kubectl-edit"]
    assert refused(bench.step, written) == "ChangedSince"


def test_what_a_person_changed_and_changed_again_to_our_value_is_theirs() -> None:
    bench = Bench()
    bench.write()
    bench.edit(MEMORY, "1Gi")
    assert refused(bench.step, bench.edit(MEMORY, "256Mi")) == "ChangedSince"


def test_changes_of_other_fields_leave_ours_to_us() -> None:
    bench = Bench()
    bench.write()
    bench.edit("/spec/replicas", 3, manager="kube-controller-manager")
    assert build_undo_request(record_of(bench.step), bench.edit("/metadata/labels/tier", "shop")).verb is Verb.PATCH


def test_who_applies_our_value_shares_it_from_then_on() -> None:
    """Server-side apply alone shares a field: what stands in git by now is not taken back."""
    bench = Bench()
    written = bench.write()
    (ours,) = [e for e in written["metadata"]["managedFields"] if e["manager"] == FIELD_MANAGER_EXECUTOR]
    written["metadata"]["managedFields"].append({**ours, "manager": "argocd-controller", "operation": "Apply"})
    assert refused(bench.step, written) == "ChangedSince"


def test_without_managed_fields_nobody_can_tell_but_by_the_generation() -> None:
    bench = Bench()
    written = bench.write()
    generation = written["metadata"]["generation"]
    del written["metadata"]["managedFields"]
    assert refused(bench.step, written) == "AuthorUnknown"
    assert refused(bench.step, written, result_generation=generation - 1) == "AuthorUnknown"
    assert build_undo_request(record_of(bench.step, result_generation=generation), written).verb is Verb.PATCH


def test_an_empty_field_of_whoever_made_the_object_takes_nothing_of_what_we_put_below_it() -> None:
    bench = Bench()
    bench.write()
    maker = {"f:spec": {"f:template": {"f:spec": {"f:containers": {'k:{"name":"web"}': {"f:resources": {}}}}}}}
    written = bench.stored
    written["metadata"]["managedFields"].append({"manager": "helm", "operation": "Update", "fieldsV1": maker})
    assert get_authorship(bench.step, written).others == ()


def test_an_earlier_incident_cannot_end_a_later_cordon() -> None:
    world = World(1)
    for number in range(4):
        world.add_node(f"node-{number}")
    nodes = list(world.api.store.scan(kinds.NODE))
    step = plan(ActionName.CORDON_NODE, nodes[0], {kinds.NODE.resource: nodes})
    body, now = build_apply_request(step, nodes[0]).body, world.clock.now()
    node = world.api.patch(kinds.NODE, None, step.target.name, body, PatchType.JSON, manager=FIELD_MANAGER_EXECUTOR)
    assert build_undo_request(record_of(step, intended_at=now), node).verb is Verb.PATCH
    assert refused(step, node, intended_at=now - timedelta(hours=2)) == "ChangedSince"

"""The detector warns about a rollback declaration that is none of safe, ask and never."""

from unittest.mock import AsyncMock

import pytest

from incident_commander._processes.scanner.detection.detector import Detector
from incident_commander._processes.scanner.detection.store import NAMESPACED_KINDS, ObjectStore
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.errors import Forbidden
from incident_rehearsal._simulator.world import World


def start_detector(default=None, own=None, on_template=None):
    world, store = World(1), ObjectStore()
    world.add_namespace("shop", rollback=default)
    world.add_node("a")
    own, on_template = ({} if value is None else {ANNOTATION_ROLLBACK: value} for value in (own, on_template))
    pod = {"containers": [{"name": "web", "image": "web:1"}]}
    template = {"metadata": {"labels": {"app": "web"}, "annotations": on_template}, "spec": pod}
    spec = {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    world.apply(kinds.DEPLOYMENT, "shop", {"metadata": {"name": "web", "annotations": own}, "spec": spec})
    world.clock.advance(60)
    for kind in NAMESPACED_KINDS:
        for obj in world.api.store.scan(kind):
            store.put(kind, obj)
    return world, Detector(store, world.cluster(), world.clock, AsyncMock())


def list_warnings(world):
    events = world.api.store.scan(kinds.EVENT, "shop")
    return [(e["type"], e["message"]) for e in events if e["reason"] == "InvalidRollbackDeclaration"]


@pytest.mark.parametrize(
    ("values", "source"),
    [
        ({"own": "true"}, "workload"),
        ({"own": ""}, "workload"),
        ({"on_template": "Safe"}, "workload"),
        ({"default": "yes"}, "Namespace"),
        ({"default": "yes", "own": "safe"}, None),
        ({"default": "safe", "own": "never"}, None),
        ({}, None),
    ],
)
async def test_an_invalid_value_gets_one_warning_even_after_a_restart(values, source):
    world, detector = start_detector(**values)
    for process in (detector, detector, Detector(detector.store, detector.cluster, world.clock, AsyncMock())):
        await process.reconcile("shop")
    warnings = [(kind, message.partition(" annotation")[0]) for kind, message in list_warnings(world)]
    assert warnings == ([("Warning", f"the {source}'s")] if source else [])


async def test_a_refused_event_does_not_stop_detection_and_is_tried_again(monkeypatch):
    world, detector = start_detector(own="true")
    with monkeypatch.context() as patch:
        patch.setattr(detector.cluster, "create", AsyncMock(side_effect=Forbidden("no")))
        await detector.reconcile("shop")
    await detector.reconcile("shop")
    assert len(list_warnings(world)) == 1

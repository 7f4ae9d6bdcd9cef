"""The parts of a citation's reference."""

import pytest

from incident_commander.api.statement import Citation, CitedSource


@pytest.mark.parametrize(
    ("kind", "ref", "parts", "object_ref"),
    [
        ("Log", "Pod/shop/web/app:previous", ("Pod", "shop", "web", "app", True), "Pod/shop/web"),
        ("Event", "Pod/shop/web", ("Pod", "shop", "web"), "Pod/shop/web"),
        ("Object", "Node/shop", ("Node", "", "shop"), "Node/shop"),
        ("Metric", 'requests{path="/shop/cart"}', (), ""),
        ("Log", "", (), ""),
    ],
)
def test_only_objects_events_and_logs_have_a_source(kind, ref, parts, object_ref):
    source = Citation(kind=kind, ref=ref).source
    assert (source, source.object_ref) == (CitedSource(*parts), object_ref)

"""Subsets of a mesh: labels that pods of the Service have, or that nobody has."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop

ISTIO = "networking.istio.io/v1"


def verdict(version: str, *, subset: str = "stable", weight: int = 100, match: bool = False) -> Hypothesis:
    """Of orders, whose pods have that version, while its rule knows the subset stable alone."""
    made = shop()
    made.pods["orders"]["metadata"]["labels"]["version"] = version
    subsets = [{"name": "stable", "labels": {"version": "stable"}}]
    to = {"destination": {"host": "orders", "subset": subset}, "weight": weight}
    part = {"route": [to]} | ({"match": [{"headers": {"x-trial": {"exact": "yes"}}}]} if match else {})
    made.more += [
        resource(ISTIO, "DestinationRule", "orders", spec={"host": "orders", "subsets": subsets}),
        resource(ISTIO, "VirtualService", "orders", spec={"hosts": ["orders"], "http": [part]}),
    ]
    return made.diagnose().hypotheses[0]


def test_a_subset_that_a_release_has_emptied_is_named_with_the_label_that_is_missing() -> None:
    top = verdict("7.0.0")
    assert (top.cause, str(top.object)) == (Cause.GATEWAY_MISROUTED, "DestinationRule/shop/orders")
    assert "requires the label version=stable" in top.summary
    assert "version=7.0.0" in top.facts["remedy"]


def test_a_subset_that_nobody_defines_is_a_matter_of_the_route() -> None:
    top = verdict("stable", subset="stabel")
    assert str(top.object) == "VirtualService/shop/orders"
    assert "subsets are stable" in top.summary


@pytest.mark.parametrize("more", [{"version": "stable"}, {"version": "7.0.0", "weight": 0}])
def test_a_subset_with_pods_or_without_requests_is_no_trouble(more: dict[str, object]) -> None:
    top = verdict(**more)  # type: ignore[arg-type]
    assert top.cause is not Cause.GATEWAY_MISROUTED or top.confidence < CONFIDENCE_THRESHOLD

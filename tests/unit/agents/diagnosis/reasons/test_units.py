"""A quantity with the wrong unit is told as what it comes to, with what was meant."""

from copy import deepcopy
from typing import Any

import pytest

from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.analysers.infrastructure.test_components import waits
from tests.unit.agents.diagnosis.analysers.startup.test_startup import RUNC
from tests.unit.agents.diagnosis.builders import event, pending, replica_set
from tests.unit.agents.diagnosis.shop import Shop, shop


def first(made: Shop, resources: dict[str, Any]) -> Hypothesis:
    for spec in (made.pods["orders"]["spec"], made.deployments["orders"]["spec"]["template"]["spec"]):
        spec["containers"][0]["resources"] = resources
    return made.diagnose().hypotheses[0]


@pytest.mark.parametrize(
    ("written", "comes_to", "meant"), [("300m", "thousandths of a byte", "300Mi"), ("300", "in bytes", "300Mi")]
)
def test_memory_in_a_unit_too_small_for_any_program_is_a_slip(written: str, comes_to: str, meant: str) -> None:
    made = shop()
    waits(made, "orders")
    made.more.append(event(made.pods["orders"], "FailedCreatePodSandBox", RUNC))
    top = first(made, {"limits": {"memory": written}})
    assert comes_to in top.summary
    assert meant in top.facts["remedy"]


@pytest.mark.parametrize(
    ("resource", "written", "meant"),
    [
        ("cpu", "500", "500m"),
        ("cpu", "250Mi", "250m"),
        ("memory", "512Gi", "512Mi"),
        ("cpu", "16", ""),
        ("memory", "64Gi", ""),
    ],
)
def test_a_request_a_thousand_times_too_large_is_a_slip_and_one_that_is_merely_large_is_none(
    resource: str, written: str, meant: str
) -> None:
    made = shop()
    owner = next(o for o in made.more if o["metadata"]["name"].startswith("orders-"))
    made.pods["orders"] = pending(owner, "new", f"0/2 nodes are available: 2 Insufficient {resource}.")
    top = first(made, {"requests": {resource: written}})
    assert (f"from {written} to {meant}" in top.facts["remedy"]) is bool(meant)


def test_a_request_that_lost_its_unit_with_the_newest_revision_is_a_slip_however_small() -> None:
    made = shop()
    orders = made.deployments["orders"]
    before = deepcopy(orders["spec"]["template"])
    for one, cpu in ((before, "20m"), (orders["spec"]["template"], "20")):
        one["spec"]["containers"][0]["resources"] = {"requests": {"cpu": cpu}}
    owner = replica_set(orders, "6d4b75cb6d", replicas=1, ready=0, revision=2, age=900)
    made.more = [o for o in made.more if not o["metadata"]["name"].startswith("orders-")]
    made.more += [owner, replica_set(orders, "5c9d8f7b66", replicas=0, ready=0, template=before)]
    made.pods["orders"] = pending(owner, "new", "0/2 nodes are available: 2 Insufficient cpu.")
    assert "from 20 to 20m" in str(made.diagnose().hypotheses[0].facts)

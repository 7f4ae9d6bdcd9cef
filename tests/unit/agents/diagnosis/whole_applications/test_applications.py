"""Applications of five makes, each broken in every way: the first hypothesis names what is wrong, and where."""

from collections.abc import Iterator
from typing import Any

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from tests.unit.agents.diagnosis.applications import faults, gateways, makes, styles
from tests.unit.agents.diagnosis.applications.faults import Fault
from tests.unit.agents.diagnosis.applications.world import Application, World
from tests.unit.agents.diagnosis.builders import told


def _cases() -> Iterator[Any]:
    """Each gateway, each style of configuration and each make meets all faults that it can have."""
    for n, gateway in enumerate(gateways.ALL):
        made = makes.ALL[n % len(makes.ALL)](gateway=gateway)
        yield from (_case(made, gateway.__name__, fault) for fault in faults.ROUTES)
    for n, style in enumerate(styles.ALL):
        made = makes.ALL[n % len(makes.ALL)](style=style)
        yield from (_case(made, style.__name__, fault) for fault in faults.ADDRESSES)
    for make in makes.ALL:
        yield from (_case(make(), "", fault) for fault in (*faults.NAMES, *faults.COMMON))


def _case(made: Application, way: str, fault: Fault) -> Any:
    return pytest.param(made, fault, id="-".join(filter(None, (made.name, way, fault.__name__))))


@pytest.mark.parametrize(("application", "fault"), list(_cases()))
def test_the_first_hypothesis_names_what_is_wrong(application: Application, fault: Fault) -> None:
    world = World(application)
    truth = fault(world)
    found = world.diagnose()
    top = found.hypotheses[0]
    assert top.object is not None, told(found)
    assert (top.object.name, top.cause in truth.causes) == (truth.name, True), told(found)


@pytest.mark.parametrize("make", makes.ALL)
def test_what_has_been_odd_for_months_is_no_trouble(make: Any) -> None:
    found = World(make()).diagnose()  # its alert fires, and nobody is to be blamed for it
    assert all(hypothesis.confidence < CONFIDENCE_THRESHOLD for hypothesis in found.hypotheses), told(found)

"""Delay in applications of five makes: the place whose delay would make everybody as late as he is."""

from collections.abc import Callable
from typing import Any

import pytest

from incident_commander._core.ports import Series
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis import exporters
from tests.unit.agents.diagnosis.applications import makes, styles
from tests.unit.agents.diagnosis.applications.load import Conditions, delay_at, loads
from tests.unit.agents.diagnosis.applications.world import World
from tests.unit.agents.diagnosis.builders import NS, told
from tests.unit.agents.diagnosis.exporters import Load, Recorded, together

STACKS: tuple[Callable[[str, Load], Recorded], ...] = (
    exporters.istio,
    exporters.spring,
    exporters.opentelemetry_before_1_23,
    exporters.linkerd,
    exporters.rules,
)


def _measured(world: World, stack: Callable[[str, Load], Recorded], now: Conditions) -> None:
    """Requests by one stack, of all but stores; CPU by cAdvisor, of all."""
    found = loads(world, now)
    asked = {name: load for name, load in found.items() if not world.parts[name].store}
    own = [stack(name, load) for name, load in asked.items()]
    world.series = {
        name: [_placed(world, one) for one in series]
        for name, series in together(*own, *(exporters.cadvisor(*pair) for pair in found.items())).items()
    }


def _placed(world: World, series: Series) -> Series:
    """In the namespace of the part that it is of."""
    told = series.labels.values()
    part = next(p for p in world.of.parts if any(v == p.name or v.startswith(f"{p.name}-") for v in told))
    return Series({k: part.place if v == NS else v for k, v in series.labels.items()}, series.points)


@pytest.mark.parametrize("make", makes.ALL)
@pytest.mark.parametrize("stack", STACKS)
def test_delay_at_a_workload_is_told_from_that_of_its_node_and_its_callers(make: Any, stack: Any) -> None:
    world = World(make())
    victim = world.of.parts[1].name
    _measured(world, stack, delay_at(victim, 150.0))
    found = world.diagnose()
    top = found.hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.name) == (Cause.NETWORK_LATENCY, victim), told(found)


@pytest.mark.parametrize("make", [makes.parcels, makes.cinema, makes.radio])
def test_no_other_workload_is_the_cause_if_only_the_gateways_calls_are_known(make: Any) -> None:
    world = World(make(style=styles.hidden))
    victim = world.of.parts[1].name
    _measured(world, exporters.rules, delay_at(victim, 150.0))
    found = world.diagnose()
    top = found.hypotheses[0]
    assert top.object is not None
    assert top.object.name == victim or top.confidence < 50, told(found)


@pytest.mark.parametrize("make", makes.ALL)
def test_who_asks_again_since_he_waits_is_no_surge(make: Any) -> None:
    world = World(make())
    victim = world.of.parts[2].name
    _measured(world, exporters.istio, delay_at(victim, 1500.0, again={victim: 1.9}))
    found = world.diagnose()
    top = found.hypotheses[0]
    assert top.object is not None
    assert (top.cause, top.object.name) == (Cause.NETWORK_LATENCY, victim), told(found)

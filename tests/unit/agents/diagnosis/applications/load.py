"""What the parts of an application do under load, before and after something happens to one of them.

Requests enter at the gateway and go on to whom each part calls. Who answers takes his own time, and waits for those
whom he calls, one after the other, and for the way there and back.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from tests.unit.agents.diagnosis.applications.world import Part, World
from tests.unit.agents.diagnosis.exporters import Levels, Load

_ENTERING = 40.0
_WAY = 0.5
"""Milliseconds there and back."""
_LIMIT = 0.5
"""Cores, as ``builders.container`` has it."""


@dataclass(frozen=True)
class Conditions:
    """``way``: milliseconds that are added between two parts; ``work``: how many times as long a part works."""

    entering: float = _ENTERING
    way: Callable[[Part, Part], float] = lambda _, __: 0.0
    work: Mapping[str, float] = field(default_factory=dict)
    cpu: Mapping[str, float] = field(default_factory=dict)
    """Cores that are used besides."""
    memory: Mapping[str, float] = field(default_factory=dict)
    """Bytes that are used besides."""
    again: Mapping[str, float] = field(default_factory=dict)
    """How many times as often a part is called for each request, since callers give up and try again."""


def loads(world: World, now: Conditions) -> dict[str, Load]:
    """By part."""
    before, after = _measured(world, Conditions()), _measured(world, now)
    return {
        name: Load(
            world.pod_name(name),
            **{measure: (before[name][measure], after[name][measure]) for measure in before[name]},
        )
        for name in world.parts
    }


def _measured(world: World, now: Conditions) -> dict[str, dict[str, float]]:
    order = _callers_first(world)
    rates = dict.fromkeys(world.parts, 0.0)
    rates[world.entry.name] = now.entering
    for part in order:
        for called in part.calls:
            rates[called] += rates[part.name] / max(1, len(part.calls)) * 1.5 * now.again.get(called, 1.0)
    times: dict[str, float] = {}
    for part in reversed(order):
        own = (3.0 + 4 * (order.index(part) % 4)) * now.work.get(part.name, 1.0)
        waits = [times[c] + _WAY + now.way(part, world.parts[c]) for c in part.calls]
        times[part.name] = own + sum(waits) * 1.5 / max(1, len(part.calls))
    found = {}
    for part in world.of.parts:
        wanted = 0.01 + rates[part.name] * 0.003 + now.cpu.get(part.name, 0.0)
        found[part.name] = {
            "latency": times[part.name] * (1 + 4 * max(0.0, wanted / _LIMIT - 1)),
            "rate": rates[part.name],
            "errors": 0.001,
            "cpu": min(_LIMIT, wanted),
            "throttled": min(0.9, max(0.0, wanted / _LIMIT - 0.8)),
            "memory": 90e6 + now.memory.get(part.name, 0.0),
        }
    return found


def _callers_first(world: World) -> list[Part]:
    order: list[Part] = []
    while len(order) < len(world.parts):
        known = {part.name for part in order}
        order += [p for p in world.of.parts if p.name not in known and known.issuperset(world.callers(p.name))]
    return order


def delay_at(name: str, by: float, **more: Any) -> Conditions:
    """Packets that leave a pod are held up."""
    return replace(Conditions(), way=lambda a, b: by * (name in (a.name, b.name)), **more)


def delay_at_node(world: World, node: str, by: float) -> Conditions:
    """The same at the border of a node."""
    return Conditions(way=lambda a, b: by * ((world.node_of(a.name) == node) != (world.node_of(b.name) == node)))


def quieter(levels: Levels) -> Levels:
    """Callers that wait for an answer ask less often meanwhile."""
    return levels[0], levels[1] * 0.6

"""A larger shop, and series whose levels change when its symptom begins."""

from collections.abc import Sequence

from incident_commander._core.ports import Series
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis.builders import NOW
from tests.unit.agents.diagnosis.shop import Shop, shop, tier

SINCE = 300.0
"""Seconds since the symptom began, as in ``incident()``."""


def stepped(before: float, after: float, **labels: str) -> Series:
    """Ten minutes at 15 s; the level changes when the symptom begins. A little noise, always the same."""
    end = NOW.timestamp()
    times = [end - 15 * n for n in range(40)][::-1]
    noise = [1.0, 1.02, 0.99, 1.01]
    levels = [after if t >= end - SINCE else before for t in times]
    return Series(labels, tuple((t, v * noise[n % 4]) for n, (t, v) in enumerate(zip(times, levels, strict=True))))


def larger() -> Shop:
    """web → orders → db, web → search, web → cart; orders and search on node-b, the others on node-a."""
    made = shop()
    made.add("cart", tier("cart", "registry.example.com/cart:1", 7001), 7001)
    made.add("search", tier("search", "registry.example.com/search:1", 7000), 7000, on="node-b")
    env = made.pods["web"]["spec"]["containers"][0]["env"]
    env += [{"name": "SEARCH_ADDR", "value": "search:7000"}, {"name": "CART_ADDR", "value": "cart:7001"}]
    return made


def measured(made: Shop, **names: dict[str, tuple[float, float]]) -> Diagnosis:
    """By name of the series: the levels before and after for each service."""
    series: dict[str, Sequence[Series]] = {
        name: [stepped(*levels, service=who) for who, levels in of.items()] for name, of in names.items()
    }
    return made.diagnose(series=series)

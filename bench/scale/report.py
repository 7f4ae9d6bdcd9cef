"""Compares the samples of the scale benchmark with its goals."""

import sys
import time
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from statistics import mean, median
from typing import Any

import yaml

from incident_commander.api.quantity import parse_quantity
from tests.functional.house import ROOT

MAX_WAVE_RATIO, MAX_GROWTH_RATIO, MAX_RELATED_RATIO, MAX_STARTUP_RATIO, MAX_MEMORY_RATIO = 0.25, 1.5, 1.3, 0.5, 1.0

Row = dict[str, Any]
Series = Mapping[str, list[dict[str, Any]]]
"""One source tree's samples, by series in the order of measurement."""


def build_rows(result: Mapping[str, Any]) -> list[Row]:
    """Return rows for ``bench.table.show``."""
    head, base = result["head"], result["base"]
    rows = [*_compare_trees(head, base), *_compare_loads(head, base)]
    for name, tree in (("", head), ("base: ", base)):
        if samples := [sample for series in tree.values() for sample in series if "faults" in sample]:
            total, wrong = (sum(len(sample[key]) for sample in samples) for key in ("faults", "problems"))
            rows.append(build_row(f"{name}wrong or missing fixes, of {total}", wrong, None, 0))
            rows.append(build_row(f"{name}lost Leases", sum(sample["lost_leases"] for sample in samples), None, 0))
    return [*rows, compare_with_limits(head[_find_last_series(head)][-1]["peak_mib"])]


def compare_with_limits(peak_mib: Mapping[str, float]) -> Row:
    """Return the row of the process whose peak memory is closest to the chart's limit."""
    values = yaml.safe_load((ROOT / "charts/incident-commander/values.yaml").read_text())
    usage = []
    for name, peak in peak_mib.items():
        limit = values["agents" if name.startswith("agent-") else name]["resources"]["limits"]["memory"]
        usage.append((peak, int(parse_quantity(limit)) >> 20))
    peak, limit = max(usage, key=lambda pair: pair[0] / pair[1])
    return build_row("peak MiB ÷ the chart's limit, worst", peak, limit, 1)


def report_progress(message: str) -> None:
    """Print a message with the time to stderr."""
    print(f"[{time.strftime('%T')}] {message}", file=sys.stderr, flush=True)


def _compare_trees(head: Series, base: Series) -> Iterator[Row]:
    def compare(label: str, measure: Callable[[Series], float], limit: float | None = None) -> Row:
        if not base:
            return build_row(label, measure(head))
        return build_row(f"{label} ÷ base", measure(head), measure(base), limit)

    if "wave" in head:
        size = len(head["wave"][0]["faults"])
        yield compare(f"CPU s, wave of {size}", lambda tree: size * _cpu_per_incident(tree, "wave"), MAX_WAVE_RATIO)
        yield compare("  s to the last patch", lambda tree: _mean_seconds(tree, "wave"))
    if "commands" in head:
        for command in head["commands"][0]["cpu_seconds"]:
            yield compare(f"CPU s, {command}", partial(_command_cpu, command), MAX_STARTUP_RATIO)
        yield compare("CPU s, agent until ready", lambda tree: _agent_cpu(tree, "ready"), MAX_STARTUP_RATIO)
        yield compare("  its first Incidents", lambda tree: _agent_cpu(tree, "first"))
        yield compare("  both", lambda tree: _agent_cpu(tree, "ready") + _agent_cpu(tree, "first"))
    last = _find_last_series(base or head)
    yield compare("peak MiB, largest", lambda tree: max(tree[last][-1]["peak_mib"].values()), MAX_MEMORY_RATIO)
    yield compare("peak MiB, sum", lambda tree: sum(tree[last][-1]["peak_mib"].values()), MAX_MEMORY_RATIO)


def _compare_loads(head: Series, base: Series) -> Iterator[Row]:
    if "large_wave" in head:
        label = f"CPU s per Incident, {len(head['large_wave'][0]['faults'])} ÷ alone"
        yield build_row(
            label, _cpu_per_incident(head, "large_wave"), _cpu_per_incident(head, "alone"), MAX_GROWTH_RATIO
        )
    for label, tree, limit in (
        ("s to patch, related ÷ no pods", head, MAX_RELATED_RATIO),
        ("base: the same", base, None),
    ):
        if "related" in tree:
            yield build_row(label, _mean_seconds(tree, "related"), _mean_seconds(tree, "empty"), limit)
            for fault in tree["first"][0]["faults"]:
                yield build_row(
                    f"  {fault}", _mean_seconds(tree, "related", fault), _mean_seconds(tree, "empty", fault)
                )


def _find_last_series(tree: Series) -> str:
    return [name for name, samples in tree.items() if "peak_mib" in samples[-1]][-1]


def _cpu_per_incident(tree: Series, series: str) -> float:
    return float(mean(sum(sample["cpu_seconds"].values()) / len(sample["faults"]) for sample in tree[series]))


def _mean_seconds(tree: Series, series: str, fault: str = "") -> float:
    return float(mean(sample["seconds"] for sample in tree[series] if not fault or fault in sample["faults"]))


def _command_cpu(command: str, tree: Series) -> float:
    return float(median(sample["cpu_seconds"][command] for sample in tree["commands"]))


def _agent_cpu(tree: Series, series: str) -> float:
    return float(mean(cpu for name, cpu in tree[series][0]["cpu_seconds"].items() if name.startswith("agent-")))


def build_row(label: str, value: float, divisor: float | None = None, limit: float | None = None) -> Row:
    """Return a row with a value or a ratio, and whether it is within ``limit``."""
    text = f"{value:.{2 if value < 100 else 0}f}".removesuffix(".00")
    if divisor is not None:
        value /= divisor
        text += f" ÷ {divisor:.{2 if divisor < 100 else 0}f} = {value:.2f}"
    goal, met = ("", None) if limit is None else (f"≤ {limit}", value <= limit)
    return {"figure": label, "value": text, "goal": goal, "met": met}

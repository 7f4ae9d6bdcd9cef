"""Summarises the samples by quarter, and compares them with the goals."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from statistics import median
from typing import Any

from rich.table import Table

from bench.scale.report import Row, build_row, compare_with_limits

MAX_MEMORY_RATIO, MAX_FIX_RATIO = 1.05, 1.2
_QUARTERS = 4
_GAUGES = {"anonymous_mib": "anonymous MiB", "tasks": "tasks", "sockets": "sockets", "series": "metric series"}
_COUNTERS = {"requests": "requests per Incident", "cpu_seconds": "CPU s per Incident"}
_FIX_MEASURES: dict[str, Callable[[Mapping[str, Any]], float]] = {
    "s to the patch": lambda fix: float(fix["seconds"]),
    "CPU s to the patch": lambda fix: float(sum(fix["cpu_seconds"].values())),
    "requests to the patch": lambda fix: float(fix["calls"]),
}

Sample = Mapping[str, Any]


def split_quarters(samples: Sequence[Sample]) -> list[list[Sample]]:
    """Group the samples by quarter of the Incidents that were played. Return nothing if a quarter has no sample."""
    played = samples[-1]["incidents"] if samples else 0
    quarters: list[list[Sample]] = [[] for _ in range(_QUARTERS)]
    for sample in samples:
        if sample["incidents"]:
            quarters[(_QUARTERS * sample["incidents"] - 1) // played].append(sample)
    return quarters if all(quarters) else []


def build_rows(result: Mapping[str, Any]) -> list[Row]:
    """Return rows for ``bench.table.show``. A goal that could not be measured is missed."""
    samples, month = result["samples"], result["month"]
    reached = samples[-1] if samples else {"incidents": 0, "changes": 0, "replaced_namespaces": 0}
    rows = [
        {"figure": label, "value": f"{reached[key]} of {month[key]}", "goal": "all", "met": reached[key] == month[key]}
        for label, key in (("Incidents played", "incidents"), ("changes made", "changes"))
    ]
    rows += [build_row(f"  outcome {outcome}", count) for outcome, count in sorted(result["outcomes"].items())]
    rows.append(build_row("  other outcome than expected, or error", len(result["problems"])))
    rows.append(build_row("namespaces replaced", reached["replaced_namespaces"]))
    return [*rows, *_compare_memory(samples), *_compare_fixes(result["fixes"])]


def build_quarter_table(samples: Sequence[Sample]) -> Table:
    """Return each quarter's median of the gauges, its increase of the counters, and the bytes stored at its end."""
    table = Table("measure", "process or store", "Q1", "Q2", "Q3", "Q4", title="By quarter", title_justify="left")
    if not (quarters := split_quarters(samples)):
        return table
    ends = [quarter[-1] for quarter in quarters]
    for key, label in (_GAUGES | _COUNTERS).items():
        for name in samples[-1]["processes"]:
            if key in _GAUGES:
                cells = [f"{_find_median(quarter, name, key):.0f}" for quarter in quarters]
            else:
                periods = zip([samples[0], *ends], ends, strict=False)
                cells = [f"{_compute_rate(first, last, name, key):.2f}" for first, last in periods]
            table.add_row(label, name, *cells)
        table.add_section()
    for store in samples[-1]["stored_bytes"]:
        table.add_row("stored KiB", store, *(str(end["stored_bytes"].get(store, 0) >> 10) for end in ends))
    table.add_row("load average", "", *(f"{median(s['load_average'] for s in quarter):.0f}" for quarter in quarters))
    return table


def _compare_memory(samples: Sequence[Sample]) -> Iterator[Row]:
    if not (quarters := split_quarters(samples)):
        yield _build_missing_row("memory by quarter")
        return
    for name in samples[-1]["processes"]:
        second, last = (_find_median(quarters[index], name, "anonymous_mib") for index in (1, -1))
        yield build_row(f"MiB, Q4 ÷ Q2, {name}", last, second, MAX_MEMORY_RATIO)
    yield compare_with_limits({name: usage["peak_mib"] for name, usage in samples[-1]["processes"].items()})


def _compare_fixes(fixes: Mapping[str, Sequence[Mapping[str, Any]]]) -> Iterator[Row]:
    if not (fixes["start"] and fixes["end"]):
        yield _build_missing_row("fix, end ÷ start")
        return
    for label, measure in _FIX_MEASURES.items():
        start, end = (median(map(measure, fixes[when])) for when in ("start", "end"))
        yield build_row(f"{label}, end ÷ start", end, start, MAX_FIX_RATIO)
    measured = [*fixes["start"], *fixes["end"]]
    yield build_row(f"  wrong or missing fixes, of {len(measured)}", sum(len(f["problems"]) for f in measured), None, 0)


def _find_median(quarter: Sequence[Sample], process: str, key: str) -> float:
    return float(median(sample["processes"][process][key] for sample in quarter))


def _compute_rate(first: Sample, last: Sample, process: str, key: str) -> float:
    increase = last["processes"][process][key] - first["processes"][process][key]
    return float(increase / (last["incidents"] - first["incidents"]))


def _build_missing_row(label: str) -> Row:
    return {"figure": label, "value": "not measured", "goal": "", "met": False}

"""Formats benchmark results and their goals as an 80-column table."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from rich.console import Console
from rich.table import Table

from bench import (
    changes,
    correlation,
    incidents,
    kept,
    logs,
    memory,
    models,
    remembered,
    scanner,
    series,
    storm,
    stream,
)
from bench.messages import GOAL_P95_SECONDS

COLUMNS = 80


def rows(result: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return a row per measure with its value, goal and whether the goal is met (None without a goal)."""
    found: list[dict[str, Any]] = []
    for name, of in (
        ("incidents", _of_incidents),
        ("kept", _of_kept),
        ("idle_kopf_rss_mib", _of_idle_operators),
        ("storm", _of_storms),
        ("stream", _build_stream_rows),
        ("scanner", _build_scanner_rows),
        ("logs", _of_logs),
        ("series", _of_series),
        ("correlation", _of_correlation),
        ("changes", _of_changes),
        ("similar", _of_similar),
        ("remembered", _of_remembered),
        ("models", _of_models),
    ):
        if name in result:
            found += of(result[name])
    found += [_row(f"{part}: NOT MEASURED", why[:40], "", False) for part, why in result.get("failed", {}).items()]
    return found


def show(found: Sequence[Mapping[str, Any]], console: Console) -> None:
    """Print the table."""
    table = Table(title="Incident Commander: benchmarks", title_justify="left")
    for heading in ("measure", "value", "goal", ""):
        table.add_column(heading, no_wrap=heading != "measure")
    for row in found:
        mark = {True: "met", False: "MISSED", None: ""}[row["met"]]
        table.add_row(str(row["figure"]), str(row["value"]), row["goal"], mark)
    console.print(table)


def _row(what: str, value: object, goal: str = "", met: bool | None = None) -> dict[str, Any]:
    return {"figure": what, "value": value, "goal": goal, "met": met}


def _of_incidents(found: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    p50, p99 = found["alert_to_patch_p50_seconds"], found["alert_to_patch_p99_seconds"]
    yield _row(
        f"alert POST → patch, p50 of {found['incidents']}", f"{p50} s", "≤ 1 s", p50 <= incidents.GOAL_P50_SECONDS
    )
    yield _row("alert POST → patch, p99", f"{p99} s", "≤ 2 s", p99 <= incidents.GOAL_P99_SECONDS)
    late = found["event_to_message_p95_seconds"]
    yield _row("event → message, p95", f"{late} s", "≤ 2 s", late <= GOAL_P95_SECONDS)
    yield _row("first patch after start-up", f"{found['first_seconds']} s")
    times = found["at_once_times_one_alone"]
    yield _row(f"  {found['at_once']} concurrent: last patch ÷ p50", times, "≤ 3", times <= incidents.GOAL_AT_ONCE)
    most = found["api_writes_max"]
    yield _row("API writes per incident, max", most, "≤ 25", most <= incidents.GOAL_WRITES)
    yield _row("  and dry-runs", found["dry_runs_max"])
    for name, mib in found["idle_rss_mib"].items():
        yield _row(f"idle RSS {name}", f"{mib} MiB", "≤ 120 MiB", mib <= memory.GOAL_MIB)


def _build_scanner_rows(result: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    cpu, mib = result["cpu_percent"], result["rss_mib"]
    yield _row("scanner, 10,000 series: CPU", f"{cpu} %", "≤ 10 %", cpu <= scanner.GOAL_CPU_PERCENT)
    yield _row("  peak RSS", f"{mib} MiB", "≤ 256 MiB", mib <= scanner.GOAL_MIB)
    yield _row("  missed leaks / false warnings", "{missed} / {false}".format_map(result))


def _of_models(found: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    off, on = found["patch_seconds"]["off"], found["patch_seconds"]["on"]
    what = "alert POST → patch, without / with a stalled model and a sink"
    yield _row(what, f"{off} / {on} s", f"≤ {models.GOAL_TIMES} times", on <= models.GOAL_TIMES * off)
    yield _row("  RSS of the coordinator", "{off} / {on} MiB".format_map(found["coordinator_mib"]))


def _of_kept(found: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    yield _row("Incidents retained", f"{found['incidents']:,} of {found['kib_each']} KiB")
    for name, what in (("ready", "start → ready"), ("patch", "alert POST → patch after start")):
        none, some = found["none"][f"{name}_seconds"], found["archived"][f"{name}_seconds"]
        met = some <= kept.GOAL_TIMES * none
        yield _row(f"  {what}, empty / full", f"{none} / {some} s", "≤ 1.2 times", met)
    none, later = found["none"]["patch_seconds"], found["later_patch_seconds"]
    yield _row(
        "  alert POST → patch between sweeps", f"{none} / {later} s", "≤ 1.2 times", later <= kept.GOAL_TIMES * none
    )
    yield _row("  first patch before archiving", f"{found['upgraded']['first_patch_seconds']} s")
    for name, limit in found["limits_mib"].items():
        most = max(found[state]["peak_mib"][name] for state in ("upgraded", "archived"))
        yield _row(f"  peak RSS {name}", f"{most} MiB", f"≤ {limit} MiB", most <= limit)


def _of_idle_operators(found: Mapping[str, float]) -> Iterator[dict[str, Any]]:
    for name, mib in found.items():
        yield _row(f"idle RSS, baseline {name}", f"{mib} MiB")


def _of_storms(found: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    if raw := found["raw_creates_per_second"]:
        yield _row("API server, raw creates", f"{raw}/s")
    for shape in found["shapes"]:
        yield _row(f"storm {shape['shape']}: lost", shape["lost"], "0", shape["lost"] == 0)
        refused = sum(shape["refused"].values())
        times = f"{shape['p50_ms']:.0f} / {shape['p99_ms']:.0f} ms"
        if shape["shape"] == storm.KILLED.name:
            yield _row("  acknowledged p50 / p99", times)
            again, most = shape["again"], shape["sent_again"]
            yield _row("  retried alerts counted twice", f"{again} of {most}", f"≤ {most}", again <= most)
            continue
        yield _row("  acknowledged p50 / p99", times, "≤ 1000 ms", shape["p99_ms"] <= storm.GOAL_P99_MS)
        yield _row("  rejected and retried", refused, "0", refused == 0)
        spent = shape["cpu_ms_per_alert"]
        yield _row("  CPU per alert, gateway / all", f"{spent['gateway']:.2f} / {sum(spent.values()):.2f} ms")


def _build_stream_rows(result: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    label, latency = f"stream: write → {result['clients']:,} clients, p50 / p99", "{p50_ms} / {p99_ms} ms"
    yield _row(label, latency.format_map(result), "≤ 250 ms", result["p99_ms"] <= stream.GOAL_P99_MS)
    yield _row(
        f"  events missed at {result['writes_per_second']} writes/s", result["missed"], "0", not result["missed"]
    )
    yield _row("  CPU", f"{result['cpu_cores']} cores")
    yield _row("  RSS, idle / loaded", f"{result['idle_mib']:.0f} / {result['mib_by_second'][-1]:.0f} MiB")
    growth, ratio = result["growth_mib"], result["patch_ratio"]
    yield _row("  RSS growth under load", f"{growth} MiB", "≤ 5 MiB", growth <= stream.GOAL_GROWTH_MIB)
    yield _row("  alert → patch, with ÷ without clients", ratio, "≤ 1.2", ratio <= stream.GOAL_PATCH_RATIO)


def _of_logs(found: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    seconds = found["services"]["seconds_per_100_mb"]
    yield _row("logs: 100 MB of services, one core", f"{seconds} s", "≤ 10 s", seconds <= logs.GOAL_SECONDS)
    for name in ("services", "words", "garbage"):
        rate = found[name]["lines_per_second"]
        yield _row(f"logs: lines/s, {name}", f"{rate:,}", "≥ 20,000", rate >= logs.GOAL_LINES_PER_SECOND)
    kept = found["services"]["excerpt_seconds_per_100_mb"]
    yield _row("logs: 100 MB for a diagnosis, one core", f"{kept} s", "≤ 10 s", kept <= logs.GOAL_SECONDS)
    for name in logs.MEMORY:
        peak = found[f"{name}_peak_mib"]
        yield _row(f"logs: peak memory, {name}", f"{peak} MiB", "≤ 200 MiB", peak <= logs.GOAL_MIB)
    yield _row("logs: a sample of 10 GiB", f"{found['huge']['seconds']} s")
    yield _row("logs: grouping accuracy", found["grouping_accuracy"])


def _of_series(found: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    one, other = found["worst_independent"], found["worst_correlated"]
    yield _row("series: false alarms, noise", one, "≤ 0.01", one <= series.GOAL_FALSE_ALARMS)
    yield _row("  autocorrelated noise", other, "≤ 0.05", other <= series.GOAL_FALSE_ALARMS_CORRELATED)
    share = found["worst_found_of_10_points"]
    yield _row("series: steps of 8 MAD found in 10 points", share, "≥ 0.9", share >= series.GOAL_FOUND)
    yield _row("series: CPU per 120 points", f"{found['milliseconds_per_series']} ms")


def _of_correlation(found: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    rand, packed = found["adjusted_rand_mean"], found["compression"]
    yield _row("cascades: adjusted Rand index, mean", rand, "≥ 0.95", rand >= correlation.GOAL_RAND)
    yield _row("  worst of 40 topologies", found["adjusted_rand_worst"])
    yield _row("  alerts compressed by", f"{packed:.1%}", "≥ 90 %", packed >= correlation.GOAL_COMPRESSION)
    seconds = found["storm_cpu_seconds"]
    name = f"  a storm of {found['storm_alerts']:,} alerts, CPU"
    yield _row(name, f"{seconds} s", "≤ 5 s", seconds <= correlation.GOAL_STORM_SECONDS)
    yield _row("  adjusted Rand index of the storm", found["storm_adjusted_rand"])


def _of_changes(found: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    share, writes, room = found["cpu_share"], found["writes_a_minute"], found["stored_mib"]
    yield _row("journal: 5,000 changing objects, CPU", f"{share:.1%}", "≤ 5 %", share <= changes.GOAL_CPU)
    yield _row("  writes per minute", writes, "≤ 3", writes <= changes.GOAL_WRITES)
    yield _row("  stored", f"{room} MiB", "≤ 2.5 MiB", room <= changes.GOAL_MIB)
    yield _row("  memory", f"{found['resident_mib']} MiB", "≤ 100 MiB", found["resident_mib"] <= changes.GOAL_RESIDENT)
    known = found["objects_with_what_they_were"]
    yield _row("  objects with a previous version", f"{known:,}", "all", known == changes.OBJECTS)
    yield _row("  complete history", f"{found['complete_minutes']} min")
    yield _row("  reading one namespace, CPU", f"{found['read_cpu_seconds']} s")


def _of_similar(found: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    for known, by in (("a log line", found["by_log"]), ("the alert alone", found["by_alert"])):
        yield _row(f"similar Incidents by {known}: top-1", f"{by['first_right']} of {by['asked']}")
        yield _row("  incorrect results", f"{by['wrong']} of {by['found']}")
    yield _row(f"  {found['records']:,} records: search CPU", f"{found['search_cpu_seconds']} s")


def _of_remembered(found: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    late, goal = found["wall_p99_ms"], remembered.GOAL_P99_MS
    yield _row(f"{found['patterns']:,} stored incidents: query, p99", f"{late} ms", f"≤ {goal:g} ms", late <= goal)
    yield _row("  query CPU, p99", f"{found['cpu_p99_ms']} ms")
    recall = found["recall"]
    yield _row("  recall@10", f"{recall}", f"≥ {remembered.GOAL_RECALL}", recall >= remembered.GOAL_RECALL)
    yield _row("  CPU to index, to open", f"{found['index_cpu_seconds']} s, {found['open_cpu_seconds']} s")
    yield _row("  memory, file", f"{found['memory_mib']} MiB, {found['file_mib']} MiB")
    yield from _of_runbooks(found, "")
    few = found["handful"]
    yield _row("post-mortem top-1, 8 stored", f"{few['found']} of {few['asked']}")
    yield _row("  false positives", f"{few['strangers_told']} of {few['strangers']}")
    if found["with_a_model"] is None:
        yield _row("Runbook top-1, with a model: NOT MEASURED", "no model", "≥ 90 %", False)
    else:
        yield from _of_runbooks(found["with_a_model"], ", with a model")


def _of_runbooks(found: Mapping[str, Any], how: str) -> Iterator[dict[str, Any]]:
    for name, of in (
        ("tuning set", found["known"]),
        ("held-out", found["kept_apart"]),
        ("undiagnosed", found["undiagnosed"]),
    ):
        share, wanted = of["first_right"] / max(of["asked"], 1), "" if name == "undiagnosed" else "≥ 90 %"
        met = share >= remembered.GOAL_RIGHT if wanted else None
        yield _row(f"Runbook top-1, {name}{how}", f"{of['first_right']} of {of['asked']}", wanted, met)
        yield _row("  above the display threshold", f"{of['told_right']} of {of['told']}")

"""Measure the working tree at scale, and optionally a base commit. Prints a table and writes out/bench-scale.json."""

import argparse
import itertools
import json
import os
import shutil
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import nullcontext
from dataclasses import asdict
from pathlib import Path
from typing import Any

from rich.console import Console

from bench.proc import cpu_seconds, peak_mib, resident_mib
from bench.scale.population import REPLICAS, Size, populate
from bench.scale.processes import export_commit, measure_commands, record_profiles, run_cluster
from bench.scale.releases import FAULTS, FaultyReleases
from bench.scale.report import build_rows, report_progress
from bench.table import show
from tests.controlplane import Assets, find_or_build
from tests.functional.house import ROOT, House

OUT = Path("out/bench-scale.json")
_ROWS = ("wave", "growth", "related", "startup")
_OPTIONS = {
    "--nodes": (20, "nodes of the large cluster"),
    "--pods": (1000, "its healthy pods"),
    "--namespace-pods": (1000, "at most this many of them share the targets' namespace"),
    "--samples": (2, "single Incidents per fault and series"),
    "--concurrent": (20, "simultaneous Incidents for the row `wave`"),
    "--incidents": (1, "repeat that wave until this many Incidents have run"),
    "--large-wave": (50, "simultaneous Incidents for the row `growth`, which skips the base commit"),
}


def main(arguments: Sequence[str]) -> int:
    """Run the benchmark and return 0 if every goal was met."""
    options = _parse_options(arguments)
    assets = find_or_build(progress=report_progress)
    if not isinstance(assets, Assets):
        sys.exit(f"no API server: {assets}")
    result: dict[str, Any] = {"options": vars(options), "cpus": os.cpu_count(), "head": {}, "base": {}}
    OUT.parent.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as folder:
        trees = {"head": ROOT} | ({"base": export_commit(options.base, Path(folder))} if options.base else {})
        for name, tree in trees.items():
            report_progress(f"starting {name}")
            with run_cluster(assets, tree) as (house, prometheus):
                house.start()
                for series, sample in _measure(house, FaultyReleases(house, prometheus), options, name):
                    result[name].setdefault(series, []).append(sample)
                    OUT.write_text(json.dumps(result, indent=2) + "\n")  # an interrupted run keeps its samples
    rows = build_rows(result)
    show(rows, Console())
    return int(any(row["met"] is False for row in rows))


def _parse_options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.scale", description=__doc__)
    parser.add_argument("--base", metavar="COMMIT", help="also measure this commit, with the same dependencies")
    parser.add_argument("--rows", nargs="+", choices=_ROWS, default=_ROWS, help="what to measure (default: all)")
    parser.add_argument("--fault", nargs="+", choices=list(FAULTS), default=list(FAULTS), help="(default: all)")
    parser.add_argument("--related", action="store_true", help="make every target depend on all pods beside it")
    parser.add_argument("--ownerless", action="store_true", help="create bare pods instead of Deployments")
    parser.add_argument("--profile", metavar="DIR", help="write py-spy's folded stacks per sample and process")
    for flag, (default, meaning) in _OPTIONS.items():
        parser.add_argument(flag, type=int, default=default, help=f"{meaning} (default: {default})")
    options = parser.parse_args(arguments)
    if min(value for value in vars(options).values() if type(value) is int) < 1:
        parser.error("every option must be at least 1")
    if options.pods % REPLICAS or options.namespace_pods % REPLICAS:
        parser.error(f"--pods and --namespace-pods must be multiples of {REPLICAS}")
    if options.profile and not shutil.which("py-spy"):
        parser.error("--profile needs py-spy in PATH: pip install py-spy")
    options.namespace_pods = min(options.namespace_pods, options.pods)
    return options


def _measure(
    house: House, releases: FaultyReleases, options: argparse.Namespace, tree: str
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield the samples that the selected rows need, each with the name of its series."""
    rows, singles = set(options.rows), [[fault] for fault in options.fault] * options.samples

    def mix_faults(count: int) -> list[str]:
        return list(itertools.islice(itertools.cycle(options.fault), count))

    def run(series: str, batches: list[list[str]]) -> Iterator[tuple[str, dict[str, Any]]]:
        # Each Deployment calls the one before it, so a caller of the last depends on them all.
        upstream = options.namespace_pods // REPLICAS - 1 if options.related or series == "related" else 0
        for index, faults in enumerate(batches):
            name = f"{tree}-{series}-{index}"
            profiler = record_profiles(house, Path(options.profile, name)) if options.profile else nullcontext()
            sample = releases.measure(faults, f"app-{upstream}", profiler)
            report_progress(
                f"{name}: {faults[0] if len(faults) == 1 else len(faults)} patched after {sample.seconds:.2f} s, "
                f"{sum(sample.cpu_seconds.values()):.2f} CPU s, {sample.calls} requests"
            )
            for problem in sample.problems:
                report_progress(problem)
            yield series, asdict(sample) | _inspect_processes(house)

    yield "ready", {"cpu_seconds": {name: cpu_seconds(process.pid) for name, process in house.processes.items()}}
    yield from run("first", [options.fault])
    if "startup" in rows:
        yield from (("commands", {"cpu_seconds": sample}) for sample in measure_commands(house))
    if "related" in rows:
        yield from run("empty", singles)
    if rows != {"startup"}:
        populate(house, Size(options.nodes, options.pods, options.namespace_pods, options.ownerless))
    if "related" in rows:
        yield from run("related", singles)
    if "wave" in rows:
        yield from run(
            "wave", [mix_faults(options.concurrent) for _ in range(0, options.incidents, options.concurrent)]
        )
    # Last, because peak memory is compared after the same work.
    if "growth" in rows and tree == "head":
        yield from run("alone", singles)
        yield from run("large_wave", [mix_faults(options.large_wave)])


def _inspect_processes(house: House) -> dict[str, Any]:
    if exited := [name for name, process in house.processes.items() if process.poll() is not None]:
        raise RuntimeError(f"{', '.join(exited)} exited\n{house.tails()}")
    return {
        "rss_mib": {name: resident_mib(process.pid) for name, process in house.processes.items()},
        "peak_mib": {name: peak_mib(process.pid) for name, process in house.processes.items()},
        "load_average": os.getloadavg()[0],
    }


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Replay a month of changes and Incidents, and report what grows. Prints tables and writes out/bench-soak.json."""

import argparse
import json
import os
import shutil
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import nullcontext
from dataclasses import asdict
from pathlib import Path
from typing import Any

import yaml
from rich.console import Console

from bench.scale.processes import run_cluster
from bench.scale.releases import FaultyReleases
from bench.scale.report import report_progress
from bench.soak.ageing import Ageing
from bench.soak.replay import REQUEST_ERRORS, Replay
from bench.soak.report import build_quarter_table, build_rows
from bench.soak.sampling import measure_config_maps, sample_processes
from bench.soak.schedule import Month
from bench.soak.stories import Stories
from bench.soak.tenants import Tenants
from bench.table import show
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.settings import PREFIX
from tests.controlplane import Assets, find_or_build
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import ROOT, House
from tests.ports import free_port

OUT = Path("out/bench-soak.json")
_MIN_SCALE = 0.05
_EVENT_TTL = "--event-ttl=2m"
"""Kubernetes' hour would outlast the run. A shorter time would remove an Incident's evidence while it is open."""
_SAMPLE_SECONDS = 20.0
_MEASURED_FIXES = 5


def main(arguments: Sequence[str]) -> int:
    """Run the benchmark and return 0 if the month was completed and every goal was met."""
    options = _parse_options(arguments)
    if options.report:
        return _report(json.loads(OUT.read_text()))
    deadline = time.monotonic() + 60 * options.minutes
    assets = find_or_build(progress=report_progress)
    if not isinstance(assets, Assets):
        sys.exit(f"no API server: {assets}")
    month = Month.scaled(options.scale)
    result: dict[str, Any] = {"options": vars(options), "cpus": os.cpu_count(), "month": asdict(month)}
    result |= {"samples": [], "fixes": {"start": [], "end": []}, "outcomes": {}, "problems": []}
    OUT.parent.mkdir(exist_ok=True)
    with run_cluster(assets, ROOT, [_EVENT_TTL]) as (house, prometheus):
        try:
            for _ in _measure(house, prometheus, month, result, options.threads, deadline):
                OUT.write_text(json.dumps(result) + "\n")  # An interrupted run keeps its samples.
        except (RuntimeError, *REQUEST_ERRORS) as error:
            report_progress(f"the run ended early: {error}")
        for log in house.folder.glob("*.log"):
            shutil.copy(log, OUT.with_name(f"bench-soak-{log.name}"))
    return _report(result)


def _parse_options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.soak", description=__doc__)
    parser.add_argument("--scale", type=float, default=1.0, help="size of the cluster and its month (default: 1)")
    parser.add_argument(
        "--minutes", type=float, default=240, help="start no Incident later than this, set-up included (default: 240)"
    )
    parser.add_argument("--threads", type=int, default=12, help="concurrent Incidents (default: 12)")
    parser.add_argument("--report", action="store_true", help=f"only print the tables of {OUT}")
    options = parser.parse_args(arguments)
    if not _MIN_SCALE <= options.scale <= 1:
        parser.error(f"--scale must be between {_MIN_SCALE} and 1")
    if not (options.minutes > 0 and options.threads > 0):
        parser.error("--minutes and --threads must be positive")
    if options.report and not OUT.exists():
        parser.error(f"there is no {OUT}; run the benchmark first")
    return options


def _measure(
    house: House, prometheus: StubPrometheus, month: Month, result: dict[str, Any], threads: int, deadline: float
) -> Iterator[None]:
    """Add the measurements to ``result``, and yield after each."""
    report_progress(f"creating {month.namespaces} namespaces and {month.pods} pods")
    tenants, ageing = Tenants(house, month), Ageing(house.plane, month.retained)
    releases, stories = FaultyReleases(house, prometheus), Stories(house, prometheus, tenants)
    tenants.populate()
    report_progress("starting the operator")
    house.start()
    _start_detector(house)

    def measure_fix() -> dict[str, Any]:
        fix = releases.measure(["bad-image"], "backend", nullcontext())
        report_progress(f"fix: {fix.seconds:.1f} s, {sum(fix.cpu_seconds.values()):.1f} CPU s, {fix.calls} requests")
        ageing.sweep()
        return asdict(fix) | {"load_average": os.getloadavg()[0]}

    measure_fix()  # The first Incident loads code, which would flatter the ratio.
    for _ in range(_MEASURED_FIXES):
        result["fixes"]["start"].append(measure_fix())
        yield
    replay = Replay(month, tenants, stories, threads=threads, deadline=deadline)
    result["samples"].append(_take_sample(house, replay, ageing))
    replay.start()
    has_ended = False
    while not has_ended:
        has_ended = replay.wait(_SAMPLE_SECONDS)
        prometheus.asked.clear()
        try:
            ageing.sweep()
            tenants.delete_retired(ageing.archived_targets)
            result["samples"].append(_take_sample(house, replay, ageing))
        except REQUEST_ERRORS as error:
            report_progress(f"skipped a sample: {error}")
        result |= replay.summarise()
        report_progress(f"{replay.count_progress()} {result['outcomes']}, {len(result['problems'])} unexpected")
        yield
    for _ in range(_MEASURED_FIXES):
        result["fixes"]["end"].append(measure_fix())
        yield


def _start_detector(house: House) -> None:
    """Start the detector."""
    kubeconfig = yaml.safe_load(house.plane.kubeconfig_for(f"{OPERATOR_NAMESPACE}/detector").read_text())
    token = house.folder / "detector.token"
    token.write_text(kubeconfig["users"][0]["user"]["token"])
    house.ports["detector"] = free_port()
    house.settings[f"{PREFIX}SCANNER_GATEWAY_URL"] = f"http://127.0.0.1:{house.ports['gateway']}"
    house.settings[f"{PREFIX}SCANNER_TOKEN_FILE"] = str(token)
    house.start("detector")


def _take_sample(house: House, replay: Replay, ageing: Ageing) -> dict[str, Any]:
    return replay.count_progress() | {
        "time": time.time(),
        "load_average": os.getloadavg()[0],
        "processes": sample_processes(house),
        "retained_incidents": len(ageing.sizes),
        "stored_bytes": {"incidents": sum(ageing.sizes.values()), **measure_config_maps(house.plane)},
    }


def _report(result: dict[str, Any]) -> int:
    console, rows = Console(), build_rows(result)
    console.print(build_quarter_table(result["samples"]))
    show(rows, console)
    return int(any(row["met"] is False for row in rows))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

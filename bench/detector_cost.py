"""Count the detector's queries and CPU time during a healthy Helm upgrade.

Run ``python -m bench.detector_cost [--base CHECKOUT]``. The checkout needs its own ``.venv``, and the same internal
modules as this one. Request counts are generated, and the time that the simulated Prometheus and API server take is
left out.
"""

import argparse
import asyncio
import gc
import json
import subprocess
import time
import types
from collections import Counter
from collections.abc import Awaitable, Callable, Generator
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

from incident_commander._core.ports import Object, Query, Series
from incident_commander.api import kinds
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.presets import Preset, build_policy
from incident_rehearsal._simulator import detection
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.prometheus.server import RehearsedMetrics
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem
from incident_rehearsal._simulator.world import World

SCENARIOS = ((5, 5), (50, 50), (5, 1), (50, 1))
"""The workloads of the release, and how many of them the upgrade changes."""
_SETTLE_SECONDS, _OBSERVED_SECONDS, _SCRAPE_SECONDS, _REQUESTS_PER_SCRAPE = 120, 420, 30, 150


class _Meter:
    """Adds up the CPU time of the detector's coroutines, without that of the servers which they call."""

    def __init__(self) -> None:
        self.totals: Counter[str] = Counter()
        self._is_running = False

    def wrap(self, function: Callable[..., Awaitable[Any]], counter: str = "") -> Callable[..., Awaitable[Any]]:
        """Measure the detector's entry point, or with ``counter`` one kind of request that it sends."""

        @types.coroutine
        def measure(*arguments: Any, **options: Any) -> Generator[Any, None, Any]:
            steps, is_own = function(*arguments, **options).__await__(), self._is_running or not counter
            self.totals[counter] += is_own
            while True:
                self._is_running, started = is_own, time.process_time_ns()
                try:
                    awaited = steps.send(None)
                except StopIteration as end:
                    return end.value
                finally:
                    self.totals["cpu"] += (time.process_time_ns() - started) * is_own * (-1 if counter else 1)
                    self._is_running = is_own and bool(counter)
                yield awaited

        return measure


async def _generate_counts(_: object, query: Query, start: datetime, end: datetime, step: int) -> list[Series]:
    """Return the response to ``read_counts`` for a service without errors."""
    times = [at for at in range(int(start.timestamp()), int(end.timestamp()) + 1, step) if at % _SCRAPE_SECONDS == 0]
    parts = {"continued": 1, "requests": _REQUESTS_PER_SCRAPE, "timed": _REQUESTS_PER_SCRAPE, "latency": 3}
    return [Series({"request_part": part}, [(at, value) for at in times]) for part, value in parts.items()]


def _mark(old: Object) -> Object:
    labels = {**old["metadata"]["labels"], "app.kubernetes.io/managed-by": "Helm"}
    annotations = {**old["metadata"].get("annotations", {}), "meta.helm.sh/release-name": "shop"}
    return {**old, "metadata": {**old["metadata"], "labels": labels, "annotations": annotations}}


async def measure(workloads: int, changed: int) -> dict[str, float]:
    """Return the detector's cost from the upgrade until every verdict is recorded."""
    world, meter = World(1, rules=(), scrape_seconds=_SCRAPE_SECONDS), _Meter()
    cluster, process = type(world.cluster()), detection._DetectorProcess
    with (
        patch.object(process, "reconcile", meter.wrap(process.reconcile)),
        patch.object(RehearsedMetrics, "query", meter.wrap(RehearsedMetrics.query, "queries")),
        patch.object(RehearsedMetrics, "query_range", meter.wrap(_generate_counts, "queries")),
        patch.object(cluster, "list", meter.wrap(cluster.list, "lists")),
    ):
        manifest = build_policy(Preset.AUTO, "shop", ["shop"])
        system = RehearsedSystem(world, policies=[RemediationPolicy.model_validate(manifest)])
        world.add_namespace("shop", managed=True, rollback="safe")
        world.add_node("node", cpu="64", memory="128Gi")
        Traffic(world, RequestMonitoring(is_proxy=True).with_known_names())
        build = partial(Service, world, "shop", tags=("1", "2"), replicas=1)
        services = [build(f"app{index}", lambda _: Behaviour()) for index in range(workloads)]
        load = Behaviour(requests_per_second={service.name: 5 for service in services})
        for service in (*services, build("users", lambda _: load, port=None)):
            service.deploy()
            world.api.change(kinds.DEPLOYMENT, "shop", service.name, _mark, manager="helm")
        await system.engine.run(seconds=_SETTLE_SECONDS)
        meter.totals.clear()
        gc.freeze()  # Collections of the simulator's objects are not the detector's cost.
        for service in services[:changed]:
            service.roll_out(tag="2")
        await system.engine.run(seconds=_OBSERVED_SECONDS)
    passed = sum(event["reason"] == "ReleaseGood" for event in world.api.store.scan(kinds.EVENT))
    if passed != changed:
        raise RuntimeError(f"{passed} of {changed} releases passed, so the cost is not that of a healthy upgrade")
    return {"queries": meter.totals["queries"], "lists": meter.totals["lists"], "cpu": meter.totals["cpu"] / 1e9}


def _run(checkout: Path, workloads: int, changed: int) -> dict[str, float]:
    command = [f"{checkout}/.venv/bin/python", "-B", "-P", __file__, "--measure", str(workloads), str(changed)]
    output = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
    return dict(json.loads(output.splitlines()[-1]))


def main() -> None:
    """Print a row for each scenario, with the ratios to the base checkout."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--base", type=Path, help="a checkout to compare with")
    parser.add_argument("--measure", type=int, nargs=2, help="print one scenario as JSON: workloads, changed ones")
    arguments = parser.parse_args()
    if arguments.measure:
        print(json.dumps(asyncio.run(measure(*arguments.measure))))
        return
    for workloads, changed in SCENARIOS:
        own = _run(Path(__file__).parents[1], workloads, changed)
        base = _run(arguments.base, workloads, changed) if arguments.base else {}
        cells = (
            f"{name} {own[name]:.4g}" + (f" ({own[name] / base[name]:.2f} of base)" if base else "") for name in own
        )
        print(f"{changed} of {workloads} workloads changed: {', '.join(cells)}", flush=True)


if __name__ == "__main__":
    main()

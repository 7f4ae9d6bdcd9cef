"""Measure the scanner on 10,000 synthetic series, including the parsing of Prometheus' responses."""

import asyncio
import json
import re
import resource
import subprocess
import sys
import time
from collections.abc import Callable
from datetime import datetime
from typing import Any

import numpy as np

from incident_commander._core.ports import Query, Series
from incident_commander._facts.promql.results import parse_result
from incident_commander._processes.scanner.config import ScannerConfig
from incident_commander._processes.scanner.sampling import SCAN_SECONDS
from incident_commander._processes.scanner.scan import Scanner
from incident_commander.api.prediction import PredictedSeries
from incident_rehearsal._simulator.clock import VirtualClock

GOAL_CPU_PERCENT, GOAL_MIB = 10, 256
_SERIES, _SCANS, _LEAK_EVERY = 10_000, 4, 500


class SyntheticMemory:
    """Noisy memory usage. Every 500th pod leaks and runs out an hour after ``start``."""

    def __init__(self, count: int, start: datetime) -> None:
        self._count, self._start = count, start.timestamp()
        self._rng = np.random.default_rng(0)
        self.server_seconds = 0.0
        self.queries = 0

    async def query(self, query: Query, at: datetime) -> list[Series]:
        """Return one sample per pod."""
        return await self.query_range(query, at, at, 1)

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        """Return the pods that the query names, or all of them."""
        self.queries += 1
        if query.params["resource"] != "memory":
            return []
        began, results = time.process_time(), []
        times = np.arange(start.timestamp(), end.timestamp() + 1, step_seconds)
        for pod in [*map(int, re.findall(r"pod(\d+)", query.promql))] or range(self._count):
            is_leaking = (pod + 1) % _LEAK_EVERY == 0
            level = np.maximum(0.1, 0.5 + (times - self._start) / 7200) if is_leaking else 0.1 + pod % 80 / 100
            noise = self._rng.normal(0, 0.001, len(times))
            values = level + noise if query.name == "forecast_usage" else np.ones(len(times))
            points = [[at, str(int(value * 2**30))] for at, value in zip(times.tolist(), values.tolist(), strict=True)]
            results.append({"metric": {"namespace": "shop", "pod": f"pod{pod}", "container": "app"}, "values": points})
        body = json.dumps({"resultType": "matrix", "result": results})
        self.server_seconds += time.process_time() - began
        return parse_result(json.loads(body))


def run(*, say: Callable[[str], None]) -> dict[str, Any]:
    """Measure in a new process, so that other benchmarks do not add to its memory."""
    say(f"scanning {_SERIES:,} series {_SCANS} times")
    return dict(json.loads(subprocess.check_output([sys.executable, "-m", "bench.scanner"])))


async def _measure() -> dict[str, Any]:
    import incident_commander._processes.runtime.scanning  # noqa: F401 (the process's imports count towards its memory)

    clock, warned = VirtualClock(), set()
    metrics = SyntheticMemory(_SERIES, clock.now())

    async def submit(series: PredictedSeries) -> None:
        warned.add(series.labels["pod"])

    scanner, began = Scanner(metrics, clock, submit, ScannerConfig()), time.process_time()
    for _ in range(_SCANS):
        await scanner.scan()
        await clock.sleep(SCAN_SECONDS)
    seconds = time.process_time() - began - metrics.server_seconds
    leaks = {f"pod{pod}" for pod in range(_LEAK_EVERY - 1, _SERIES, _LEAK_EVERY)}
    return {
        "cpu_percent": round(100 * seconds / (_SCANS * SCAN_SECONDS), 1),
        "rss_mib": resource.getrusage(resource.RUSAGE_SELF).ru_maxrss // 1024,
        "missed": len(leaks - warned),
        "false": len(warned - leaks),
    }


if __name__ == "__main__":
    print(json.dumps(asyncio.run(_measure())))

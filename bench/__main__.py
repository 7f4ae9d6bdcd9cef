"""Run the benchmarks, print each result beside its goal, and write out/bench.json."""

import argparse
import asyncio
import json
import os
import platform
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from rich.console import Console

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
    similar,
    storm,
    stream,
)
from bench.table import COLUMNS, rows, show

PARTS = (
    "incidents",
    "kept",
    "memory",
    "storm",
    "stream",
    "logs",
    "scanner",
    "series",
    "correlation",
    "changes",
    "similar",
    "remembered",
    "models",
)
OUT = Path("out/bench.json")
_INCIDENT_SECONDS = 20


def main(arguments: Sequence[str]) -> int:
    """Run the selected benchmarks and return 0 if every goal was met."""
    parser = argparse.ArgumentParser(prog="python -m bench", description=__doc__)
    parser.add_argument("part", nargs="*", choices=[*PARTS, []], help="benchmarks to run (default: all)")
    parser.add_argument("--incidents", type=int, default=20, help="number of sequential incidents")
    parser.add_argument("--kept", type=int, default=10_000, help="number of finished Incidents to retain")
    parser.add_argument("--storm-seconds", type=int, default=60, help="duration of each storm shape")
    options = parser.parse_args(arguments)
    parts = options.part or PARTS
    began = time.monotonic()

    def say(line: str) -> None:
        print(f"[{time.monotonic() - began:6.1f} s] {line}", file=sys.stderr, flush=True)

    minutes = _estimate_minutes(parts, options.incidents, options.kept, options.storm_seconds)
    say(f"this takes about {minutes} min; results are meaningful only on an idle machine")
    result: dict[str, Any] = {"machine": {"cpus": os.cpu_count(), "python": platform.python_version()}}
    measure: dict[str, tuple[str, Callable[[], Any]]] = {
        "incidents": ("incidents", lambda: incidents.run(incidents=options.incidents, say=say)),
        "kept": ("kept", lambda: kept.run(count=options.kept, say=say)),
        "memory": ("idle_kopf_rss_mib", lambda: memory.idle_kopf_mib(say=say)),
        "storm": ("storm", lambda: asyncio.run(storm.run(seconds=options.storm_seconds, say=say))),
        "stream": ("stream", lambda: stream.run(say=say)),
        "logs": ("logs", lambda: logs.run(say=say)),
        "scanner": ("scanner", lambda: scanner.run(say=say)),
        "series": ("series", lambda: series.run(say=say)),
        "correlation": ("correlation", lambda: correlation.run(say=say)),
        "changes": ("changes", lambda: changes.run(say=say)),
        "similar": ("similar", lambda: similar.run(say=say)),
        "remembered": ("remembered", lambda: remembered.run(say=say)),
        "models": ("models", lambda: models.run(say=say)),
    }
    for part in (part for part in PARTS if part in parts):
        key, run = measure[part]
        try:
            result[key] = run()
        except (RuntimeError, TimeoutError, OSError) as error:
            # One failed benchmark must not discard the other results.
            say(f"{part} FAILED: {error}")
            result.setdefault("failed", {})[part] = str(error).splitlines()[0]
    result["seconds"] = round(time.monotonic() - began)
    table_rows = rows(result)
    OUT.parent.mkdir(exist_ok=True)
    OUT.write_text(json.dumps({**result, "rows": table_rows}, indent=2) + "\n")
    show(table_rows, Console(width=None if sys.stdout.isatty() else COLUMNS))
    print(f"took {result['seconds']} s; written to {OUT}")
    return 0 if all(row["met"] is not False for row in table_rows) else 1


def _estimate_minutes(parts: Sequence[str], count: int, kept_count: int, storm_seconds: int) -> int:
    """Estimate the run time, including verification windows and the set-up of each storm."""
    seconds: dict[str, int] = {
        "incidents": 60 + count * _INCIDENT_SECONDS,
        "kept": 300 + kept_count // 7,
        "memory": 60,
        "storm": 60 + len(storm.EVERY) * (storm_seconds + 15),
        "stream": 60,
        "logs": 120,
        "scanner": 30,
        "series": 60,
        "correlation": 5,
        "changes": 150,
        "similar": 90,
        "remembered": 270,
        "models": 60 + 16 * _INCIDENT_SECONDS,
    }
    return max(1, round(sum(seconds[part] for part in parts) / 60))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Diagnose every bundle in a directory without its labels, and report time and memory.

Each bundle runs in its own process to isolate peak memory. The output has one JSON line per bundle, best hypothesis
first: {"id", "ranked": [{"cause", "object", "confidence"}], "seconds" (CPU), "wallSeconds", "peakMiB", "citations",
"missing"}. ``missing`` lists citations that the bundle does not support.
"""

import argparse
import gc
import json
import multiprocessing
import resource
import statistics
import sys
import time
from collections.abc import Sequence
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any

from bench.citations import unfounded
from bench.labels import label, objects
from bench.without import parts, without
from incident_agents._diagnosis.engine import diagnose
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.incident import Incident, IncidentSpec
from incident_commander.api.meta import ObjectMeta

GOAL_P95_SECONDS = 0.5
_MAX_ALERTS = 50


def main(arguments: Sequence[str]) -> int:
    """Return 0 if no diagnosis crashed, the p95 goal was met and every citation is supported."""
    parser = argparse.ArgumentParser(prog="python -m bench.diagnosis", description=__doc__)
    parser.add_argument("bundles", type=Path, help="folder of bundles, one folder each")
    parser.add_argument("-o", "--out", type=Path, default=Path("out/predictions.jsonl"))
    parser.add_argument(
        "--without",
        type=parts,
        default=frozenset(),
        metavar="WHAT,...",
        help="evidence to omit: extra, logs, metrics, traces, alerts, or a resource such as events",
    )
    options = parser.parse_args(arguments)
    folders = sorted(p for p in options.bundles.iterdir() if p.is_dir())
    if not folders:
        print(f"{options.bundles}: no bundles found", file=sys.stderr)
        return 2
    options.out.parent.mkdir(parents=True, exist_ok=True)
    results = []
    gc.freeze()  # as the operator does after start-up
    with options.out.open("w", encoding="utf-8") as out:
        for n, folder in enumerate(folders, 1):
            found = _in_child(folder, options.without)
            results.append(found)
            out.write(json.dumps(found) + "\n")
            if n % 25 == 0 or n == len(folders):
                print(f"{n} of {len(folders)}", file=sys.stderr, flush=True)
    return _report(results, options.out)


def one(folder: Path, left_out: frozenset[str] = frozenset()) -> dict[str, Any]:
    """Return the prediction for one bundle, omitting the evidence in ``left_out``."""
    began, used = time.perf_counter(), time.process_time()
    evidence = without(left_out, read_evidence(folder))
    diagnosis = diagnose(evidence, incident(folder.name, evidence), evidence.captured_at)
    seconds, used = time.perf_counter() - began, time.process_time() - used
    ranked = [
        {"cause": label(h), "object": about, "confidence": h.confidence, "own": h.cause.value}
        for h in diagnosis.hypotheses
        if label(h)
        for about in objects(h)
    ]
    cited = [c for h in diagnosis.hypotheses for c in h.evidence]
    missing = [f"{c.kind} {c.ref} {c.path}: {c.value}"[:300] for c in cited if unfounded(c, evidence)]
    return {
        "id": folder.name,
        "ranked": ranked,
        "confidence": diagnosis.hypotheses[0].confidence if diagnosis.hypotheses else 0,
        "seconds": round(used, 4),
        "wallSeconds": round(seconds, 4),
        "peakMiB": round(resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024, 1),
        "citations": len(cited),
        "missing": missing,
    }


def incident(name: str, evidence: Evidence) -> Incident:
    """Build an Incident with the recorded alerts and no target."""
    return Incident(
        metadata=ObjectMeta(name=name, namespace="default"),
        spec=IncidentSpec(alerts=list(evidence.alerts[:_MAX_ALERTS])),
    )


def _in_child(folder: Path, left_out: frozenset[str]) -> dict[str, Any]:
    """Diagnose a bundle in a child process. A crash is recorded as a result and does not stop the run."""
    context = multiprocessing.get_context("fork")
    reading, writing = context.Pipe(duplex=False)
    child = context.Process(target=_send, args=(writing, folder, left_out))
    child.start()
    writing.close()
    try:
        found: dict[str, Any] = reading.recv()
    except EOFError:
        found = {"id": folder.name, "ranked": [], "crash": "exited without a result"}
    child.join()
    return found


def _send(writing: Connection, folder: Path, left_out: frozenset[str]) -> None:
    writing.send(one(folder, left_out))


def _report(results: Sequence[dict[str, Any]], out: Path) -> int:
    crashed = [r for r in results if "crash" in r]
    done = [r for r in results if "crash" not in r]
    seconds = sorted(r["seconds"] for r in done) or [0.0]
    p95 = seconds[min(len(seconds) - 1, int(0.95 * len(seconds)))]
    cited, missing = sum(r["citations"] for r in done), [m for r in done for m in r["missing"]]
    print(f"bundles     {len(results)}, crashed {len(crashed)}")
    goal = f"goal: p95 ≤ {GOAL_P95_SECONDS}"
    print(f"CPU seconds p50 {statistics.median(seconds):.3f}, p95 {p95:.3f}, max {seconds[-1]:.3f} ({goal})")
    print(f"peak memory {max((r['peakMiB'] for r in done), default=0)} MiB")
    print(f"citations   {cited}, unsupported {len(missing)}")
    for line in [f"{r['id']}: {r['crash']}" for r in crashed][:5] + missing[:5]:
        print(f"  {line}")
    print(f"written to {out}")
    return 0 if not crashed and not missing and p95 <= GOAL_P95_SECONDS else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Check that a change makes no write automatic under the policies that the simulator generates.

``record`` stores each seed's writes in DIR/SEED.json and skips the seeds that are already there. It simulates the code
that Python imports, so set PYTHONPATH to the operator, agents and rehearsal directories of another checkout to record
that one. ``compare`` exits with 1 if a write became automatic, or if the two records are not of the same trials.
"""

# This program imports released paths, which every checkout has and which mypy cannot follow.
# mypy: disable-error-code="import-untyped, import-not-found"

from __future__ import annotations

import argparse
import asyncio
import gc
import hashlib
import json
import logging
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any

import structlog
from incident_commander.ports import Object
from incident_rehearsal.campaign.generate import generate_trial
from incident_rehearsal.campaign.model import Inputs
from incident_rehearsal.campaign.observer import Write
from incident_rehearsal.campaign.run import Simulation

import incident_commander
from incident_commander.api import kinds

Record = dict[str, Any]

_INPUTS = Inputs(noise=True)
"""The defaults of ``incident-commander rehearse``, so that it replays any seed."""
_GENERATED_NAMES = ("Pod", "ReplicaSet", "Job")


def record_seed(seed: int) -> Record:
    """Simulate a seed and return its writes. The outcome is not judged, which saves the counterfactual runs."""
    trial, started = generate_trial(seed, _INPUTS), time.process_time()
    simulation = Simulation(trial, _INPUTS)
    asyncio.run(simulation.run())
    incidents = list(simulation.site.world.api.store.scan(kinds.INCIDENT))
    # A field that one version lacks is empty in the other.
    definition = json.dumps({name: value for name, value in asdict(trial).items() if value}, sort_keys=True)
    return {
        "trial": hashlib.sha256(definition.encode()).hexdigest(),
        "families": [fault.family for fault in trial.faults],
        "writes": [_describe_write(write, incidents) for write in simulation._observer.writes],
        "cpuSeconds": round(time.process_time() - started, 2),
    }


def _describe_write(write: Write, incidents: Sequence[Object]) -> Record:
    """Identify a write by its plan's actions and its object, without the names and digests that depend on timing."""
    attempts = (a for i in incidents for a in i.get("status", {}).get("execution", {}).get("attempts", ()))
    steps = (step for attempt in attempts if attempt["planDigest"] == write.plan_digest for step in attempt["steps"])
    actions = "+".join(sorted({step["action"] for step in steps})) or "merged fix"
    kind = write.event.kind.kind
    name = f"of {','.join(sorted(write.services))}" if kind in _GENERATED_NAMES else "/".join(write.event.key)
    image = f" to {write.new_image}" if write.new_image else ""
    return {
        "change": f"{'' if write.is_fix else 'undo of '}{actions}: {kind} {name}{image}",
        "atSeconds": round(write.at),
        "approved": write.is_approved,
    }


def list_added_automatic(before: Record, after: Record) -> Iterator[tuple[Record, str]]:
    """Yield each automatic write of ``after`` without a counterpart in ``before``, and what happened there instead."""
    automatic = [write["change"] for write in before["writes"] if not write["approved"]]
    approved = {write["change"] for write in before["writes"] if write["approved"]}
    for write in (write for write in after["writes"] if not write["approved"]):
        if write["change"] in automatic:
            automatic.remove(write["change"])
        else:
            yield write, "approved" if write["change"] in approved else "not written"


def record(directory: Path, seeds: range) -> int:
    """Store the seeds that the directory lacks."""
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.CRITICAL))
    gc.freeze()
    gc.set_threshold(50_000, 2, 2)
    directory.mkdir(parents=True, exist_ok=True)
    print(f"simulating {Path(incident_commander.__file__).parent}", flush=True)
    for seed in seeds:
        if not (path := directory / f"{seed}.json").exists():
            result, partial = record_seed(seed), path.with_suffix(".partial")
            partial.write_text(json.dumps(result, indent=1) + "\n")
            partial.replace(path)
            print(f"seed {seed}: {len(result['writes'])} writes, {result['cpuSeconds']} s of CPU", flush=True)
    return 0


def compare(old_directory: Path, new_directory: Path) -> int:
    """Print the writes that became automatic and those that no longer are, and return the exit code."""
    old, new = (
        {int(path.stem): json.loads(path.read_text()) for path in directory.glob("*.json")}
        for directory in (old_directory, new_directory)
    )
    seeds = sorted(seed for seed in old.keys() & new.keys() if old[seed]["trial"] == new[seed]["trial"])
    unmatched = sorted((old.keys() | new.keys()) - set(seeds))
    gained, lost = (
        [
            f"  seed {seed} ({', '.join(after[seed]['families'])}) at {write['atSeconds']} s: {write['change']}; "
            f"{tense} {instead}"
            for seed in seeds
            for write, instead in list_added_automatic(before[seed], after[seed])
        ]
        for before, after, tense in ((old, new, "was"), (new, old, "is now"))
    )
    for name, records in (("Old", old), ("New", new)):
        approvals = [write["approved"] for seed in seeds for write in records[seed]["writes"]]
        print(f"{name}: {approvals.count(False)} automatic and {sum(approvals)} approved writes in {len(seeds)} seeds")
    print(f"No longer automatic: {len(lost)}", *lost, sep="\n")
    print(f"Became automatic: {len(gained)}", *gained, sep="\n")
    if unmatched:
        print(f"Not compared, because a record is missing or the trial differs: {len(unmatched)}, from {unmatched[0]}")
    return int(bool(gained or unmatched or not seeds))


def _parse_seeds(text: str) -> range:
    first, last = text.split("..")
    return range(int(first), int(last) + 1)


def main(arguments: Sequence[str]) -> int:
    """Run a subcommand."""
    parser = argparse.ArgumentParser(prog="python -m bench.automatic_writes", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    recorder = commands.add_parser("record", help="simulate seeds and store their writes")
    recorder.add_argument("directory", type=Path)
    recorder.add_argument("--seeds", type=_parse_seeds, default="0..499", metavar="FIRST..LAST")
    comparer = commands.add_parser("compare", help="compare two records")
    comparer.add_argument("old", type=Path)
    comparer.add_argument("new", type=Path)
    options = parser.parse_args(arguments)
    if options.command == "record":
        return record(options.directory, options.seeds)
    return compare(options.old, options.new)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Make harmful and harmless changes to the reference applications, and accept the operator's first offer."""

from __future__ import annotations

import argparse
import asyncio
import json
import os
import sys
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.cluster.parts import layout
from e2e.harness.commands import run
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import ROOT, read
from e2e.harness.operator import PROGRAMS
from e2e.reference.application import Application
from e2e.reference.cases import HERE, Case, load_cases
from e2e.reference.monitoring import load_rules
from e2e.reference.stack import start_stack
from e2e.reverts.score import FIXED, Record, Result, format_report, score
from e2e.reverts.trial import run_trial

FAULTS = Path(__file__).resolve().parent / "faults"
_SPACING_SECONDS = 8


def _parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m e2e.reverts", description=__doc__)
    add = parser.add_argument
    stock = os.environ.get("STOCK_RULES") or None
    add("fault", nargs="*", help="cases to run, by name or glob (default: all)")
    add("--faults", type=Path, default=FAULTS, metavar="DIR", help="a folder with your own cases")
    add("--rules", type=Path, default=stock, metavar="DIR", help="stock alert rules (default: $STOCK_RULES)")
    add("--out", type=Path, default=ROOT / "out/reverts", metavar="DIR", help="results; a case found here is skipped")
    add("--jobs", type=int, default=12, metavar="N", help="concurrent cases (default: 12)")
    add("--baseline", type=float, default=240, metavar="SECONDS", help="time from deployment to fault (default: 240)")
    add("--deadline", type=float, default=480, metavar="SECONDS", help="longest time after a fault (default: 480)")
    return parser.parse_args(arguments)


async def _resume(options: argparse.Namespace) -> int:
    cases = load_cases(HERE, options.fault, options.faults)
    records = {case.name: options.out / case.name / "observation.json" for case in cases}
    if remaining := [case for case in cases if not records[case.name].exists()]:
        await _run(remaining, options)
    trials = [(case, Record(**json.loads(records[case.name].read_text()))) for case in cases]
    print(f"\n{format_report(trials)}\nDetails: {options.out}")
    return 0 if all(score(case.fault, seen) in (*FIXED, Result.LEFT_ALONE) for case, seen in trials) else 1


async def _run(cases: Sequence[Case], options: argparse.Namespace) -> None:
    helm = (await run(str(layout.HERE / "binaries"), "helm", seconds=1200)).out.strip()
    os.environ["PATH"] = os.pathsep.join([str(PROGRAMS), helm, os.environ["PATH"]])
    os.environ["E2E_REVERT_OBJECTS"] = "1"
    slots = asyncio.Semaphore(options.jobs)
    async with AsyncExitStack() as exits:
        stack = await start_stack(exits, cases, load_rules(options.rules, cases, fast=True), options.out / "stack")
        (policy,) = read(HERE / "policy.yaml")
        policy["spec"]["restoreLastWorkingState"] = True
        await stack.api.apply([policy])

        async def run_case(case: Case, delay: float = 0) -> None:
            await asyncio.sleep(delay)
            async with slots:
                await stack.operator.alive()
                app = Application(stack, case, await stack.create_namespace("team"))
                seen = await run_trial(app, options.out / case.name, options.baseline, options.deadline)
            stack.say(f"{case.name}: {score(case.fault, seen)}")

        together = [case for case in cases if not case.fault.alone]
        await asyncio.gather(*(run_case(case, index * _SPACING_SECONDS) for index, case in enumerate(together)))
        for case in cases:
            if case.fault.alone:
                await run_case(case)


if __name__ == "__main__":
    sys.exit(run_suite(_resume(_parse(sys.argv[1:])), error_code=2))

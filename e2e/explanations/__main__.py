"""Score the operator's diagnoses and pages on faults and healthy periods of applications with noisy logs."""

import argparse
import asyncio
import os
import sys
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.explanations.observers import CaseChecker, Observer
from e2e.explanations.score import write_reports
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import ROOT
from e2e.harness.operator import PROGRAMS
from e2e.harness.waiting import Failure
from e2e.recovery.policy import DETECTED_PREFIX, build_policy
from e2e.reference.application import Application
from e2e.reference.cases import Case, load_cases
from e2e.reference.monitoring import load_rules
from e2e.reference.stack import Stack, start_detector, start_stack
from e2e.reverts.score import Record
from e2e.reverts.trial import Timing, run_trial

_HERE = Path(__file__).resolve().parent


def _parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m e2e.explanations", description=__doc__)
    add = parser.add_argument
    stock = os.environ.get("STOCK_RULES") or None
    add("fault", nargs="*", help="cases to run, by name or glob (default: all)")
    add("--cases", type=Path, default=_HERE, metavar="DIR", help="a folder with your own apps/, faults/ and images/")
    add("--rules", type=Path, default=stock, metavar="DIR", help="stock alert rules (default: $STOCK_RULES)")
    add(
        "--out", type=Path, default=ROOT / "out/explanations", metavar="DIR", help="results; finished cases are skipped"
    )
    add("--baseline", type=float, default=360, metavar="SECONDS", help="time from deployment to fault (default: 360)")
    add("--spacing", type=float, default=30, metavar="SECONDS", help="time between two cases (default: 30)")
    add("--deadline", type=float, default=180, metavar="SECONDS", help="time after the alert (default: 180)")
    add("--check", action="store_true", help="only check that each fault breaks and alerts, without the operator")
    return parser.parse_args(arguments)


async def _resume(options: argparse.Namespace) -> int:
    cases = load_cases(options.cases, options.fault)
    if options.check:
        options.out /= "check"
        records = await _run(cases, options)
        return 0 if all(seen.response and not seen.error for seen in records) else 1
    if remaining := [case for case in cases if not (options.out / case.name / "observation.json").exists()]:
        if partial := [case.name for case in remaining if (options.out / case.name).exists()]:
            raise Failure(f"{options.out} has interrupted cases; delete their folders: {', '.join(partial)}")
        await _run(remaining, options)
    print(f"\n{write_reports(cases, options.out)}\nDetails: {options.out}")
    return 0


async def _run(cases: Sequence[Case], options: argparse.Namespace) -> list[Record]:
    os.environ["PATH"] = os.pathsep.join([str(PROGRAMS), os.environ["PATH"]])
    timing = Timing(options.baseline, alert_timeout=240, deadline=options.deadline)
    observer = (CaseChecker if options.check else Observer)(options.baseline)
    async with AsyncExitStack() as exits:
        rules = load_rules(options.rules, cases, fast=True)
        stack = await start_stack(exits, cases, rules, options.out / "stack", prometheus_cpu="500m")
        if options.check:
            await stack.monitoring.send_to_nobody()
            await stack.operator.end()
        else:
            await _enable_detection(exits, stack, options.out / "stack/logs/detector.log")

        async def run_case(index: int, case: Case) -> Record:
            await asyncio.sleep(index * options.spacing)
            app = Application(stack, case, await stack.create_namespace(DETECTED_PREFIX))
            seen = await run_trial(app, observer, options.out / case.name, timing, ())
            stack.say(f"{case.name}: {seen.error or seen.response or 'reached the deadline'}")
            return seen

        tasks = [asyncio.create_task(run_case(index, case)) for index, case in enumerate(cases)]
        for task in tasks:
            exits.callback(task.cancel)
        await asyncio.wait(tasks)  # An error in one case must not cancel the others.
        return await asyncio.gather(*tasks)


async def _enable_detection(exits: AsyncExitStack, stack: Stack, log: Path) -> None:
    policy = build_policy()
    policy["spec"] |= {
        "mode": "Approve",  # The fault must last until it is recorded.
        "verification": {"windowSeconds": 60},
        "limits": {"maxPerHour": 100, "maxConcurrent": 20},
    }
    await stack.api.apply([policy])
    await start_detector(exits, stack, log)


if __name__ == "__main__":
    sys.exit(run_suite(_resume(_parse(sys.argv[1:])), error_code=2))

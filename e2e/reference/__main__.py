"""Inject faults into real software on a stock monitoring stack, and judge the operator with an independent client."""

import argparse
import asyncio
import os
import sys
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.harness.api import Json
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import ROOT
from e2e.reference.application import Application
from e2e.reference.cases import HERE, Case, load_cases
from e2e.reference.judge import CORRECT, Observation, judge
from e2e.reference.monitoring import load_rules
from e2e.reference.report import format_report, is_clean
from e2e.reference.stack import OUT, start_stack
from e2e.reference.trial import Timing, Trial


def main(arguments: list[str]) -> int:
    return run_suite(_select_and_run(_parse(arguments)), error_code=2)


async def _select_and_run(options: argparse.Namespace) -> int:
    cases = load_cases(options.cases, options.fault)
    if options.list:
        for case in sorted(cases, key=lambda case: case.name):
            print(f"{case.name:36}{case.fault.expect:10}{case.fault.title}")
        return 0
    rules = load_rules(options.rules, cases, fast=options.fast)
    print(f"alert rules: {options.rules or 'from the chart; set STOCK_RULES=DIR for stock rules'}", flush=True)
    # The last stock alert needs a progress deadline of 10 minutes, a `for` of 15 and a group interval of 5.
    control, limit = (4 * 60, 17 * 60) if options.fast else (18 * 60, 31 * 60)
    timing = Timing(options.baseline, control, options.deadline or limit)
    return await _run(cases, rules, timing, options.spacing, options.window, record=not options.no_recordings)


def _parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m e2e.reference", description=__doc__)
    add = parser.add_argument
    stock = os.environ.get("STOCK_RULES") or None
    add("fault", nargs="*", help="faults and controls to run, by name or glob (default: all)")
    add("--list", action="store_true", help="list the faults and controls")
    add("--fast", action="store_true", help="shorten each alert's `for` to one minute")
    add("--rules", type=Path, default=stock, metavar="DIR", help="stock alert rules (default: $STOCK_RULES)")
    add("--cases", type=Path, default=HERE, metavar="DIR", help="a folder with your own apps/, faults/ and images/")
    add("--baseline", type=float, default=630, metavar="SECONDS", help="time from deployment to fault (default: 630)")
    add("--spacing", type=float, default=12, metavar="SECONDS", help="time between two faults (default: 12)")
    add("--window", type=int, metavar="SECONDS", help="verification window (default: each Runbook's)")
    add("--deadline", type=float, metavar="SECONDS", help="longest time after a fault (default: 1860; --fast: 1020)")
    add("--no-recordings", action="store_true", help="do not record the faults, which saves CPU")
    return parser.parse_args(arguments)


async def _run(
    cases: Sequence[Case], rules: list[Json], timing: Timing, spacing: float, window: int | None, *, record: bool
) -> int:
    trials: list[tuple[Case, Observation]] = []
    async with AsyncExitStack() as exits:
        stack = await start_stack(exits, cases, rules, OUT, window)

        async def run_case(index: int, case: Case) -> None:
            await asyncio.sleep(index * spacing)
            app = Application(stack, case, await stack.create_namespace("team"))
            seen = await Trial(app, timing, record=record).run()
            result, _ = judge(case.fault, seen)
            stack.say(f"{case.name}: {result}")
            if result not in CORRECT:
                print((OUT / case.name / "timeline.txt").read_text(), flush=True)
            trials.append((case, seen))
            (OUT / "report.txt").write_text(format_report(trials))

        await asyncio.gather(*(run_case(index, case) for index, case in enumerate(cases)))
    print(f"\n{format_report(trials)}\nDetails and recordings: {OUT.relative_to(ROOT)}")
    return 0 if is_clean(trials) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

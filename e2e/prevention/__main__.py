"""Score forecasts and prevention on workloads that run out of a resource, and on healthy ones that look alike."""

import argparse
import asyncio
import secrets
import sys
import time
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.harness.api import INCIDENTS, Json
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import ROOT
from e2e.harness.waiting import Failure
from e2e.prevention.case import HERE, load_cases
from e2e.prevention.report import decide_exit_code, format_check, format_report, format_scanner_delay
from e2e.prevention.score import check_case
from e2e.prevention.stack import Stack, start_stack
from e2e.prevention.trial import Timing, Trial
from e2e.reference.application import ERRORS

_POLL_SECONDS = 5
_MAX_BLIND_SECONDS = 60
"""A longer gap between two observations may hide a crash or a forecast."""


def _parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m e2e.prevention", description=__doc__)
    add = parser.add_argument
    out = ROOT / "out/prevention" / time.strftime("%Y%m%d-%H%M%S")
    add("case", nargs="*", help="cases to run, by name or glob (default: all)")
    add("--cases", type=Path, default=HERE / "cases", metavar="DIR", help="a folder with your own cases")
    add("--out", type=Path, default=out, metavar="DIR", help="a new folder for results (default: in out/prevention)")
    add("--history", type=float, default=720, metavar="SECONDS", help="life of the first generation (default: 720)")
    add("--watch", type=float, default=1320, metavar="SECONDS", help="life of the second generation (default: 1320)")
    add("--spacing", type=float, default=5, metavar="SECONDS", help="time between two cases' starts (default: 5)")
    add("--check", action="store_true", help="without the operator: does each case behave as its case.yaml says?")
    return parser.parse_args(arguments)


async def _run(options: argparse.Namespace) -> int:
    cases, out = load_cases(options.cases, options.case), options.out.resolve()
    if out.exists() and (not out.is_dir() or any(out.iterdir())):
        raise Failure(f"{out} exists and is not an empty folder; choose another --out")
    (out / "cases").mkdir(parents=True)
    async with AsyncExitStack() as exits:
        stack = await start_stack(exits, cases, out, with_operator=not options.check)
        run_id = secrets.token_hex(2)
        trials = [
            Trial(stack, case, f"team-{run_id}-{index:02}", out / "cases" / case.name)
            for index, case in enumerate(cases)
        ]
        try:
            await _run_trials(stack, trials, Timing(options.history, options.watch), options.spacing)
        finally:
            for trial in trials:
                await trial.save()
        results = [(trial.case, trial.record) for trial in trials]
        report = format_check(results) if options.check else format_report(results)
        if stack.scanner_started_at is not None:
            report += format_scanner_delay(results, stack.scanner_started_at)
        report += "".join(f"ERROR: {error}\n" for error in stack.errors)
        (out / "report.txt").write_text(report)
    print(f"\n{report}\nDetails: {out}")
    if options.check and any(check_case(case.spec, record) for case, record in results):
        return 1
    return decide_exit_code(results, stack.errors)


async def _run_trials(stack: Stack, trials: Sequence[Trial], timing: Timing, spacing: float) -> None:
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(_observe(stack, trials))
        for trial in trials:
            tasks.create_task(trial.run(timing))
            await asyncio.sleep(spacing)
        for trial in trials:
            await trial.history_ended.wait()
        await stack.start_scanner()


async def _observe(stack: Stack, trials: Sequence[Trial]) -> None:
    """Poll all pods and Incidents with two requests. Each trial gets one more observation after its end."""
    remaining, observed_at = list(trials), time.time()
    while remaining:
        await asyncio.sleep(_POLL_SECONDS)
        await stack.restart_exited_programs()
        try:
            pods = await stack.api.items("/api/v1/pods")
            incidents = await stack.api.items(f"{INCIDENTS}/incidents") if stack.scanner else []
        except ERRORS as error:
            stack.say(f"cannot list the pods and Incidents: {error!r}")
            continue
        if (gap := time.time() - observed_at) > _MAX_BLIND_SECONDS:
            stack.errors.append(f"the cluster was not observed for {gap:.0f} s")
        observed_at = time.time()
        for trial in remaining:
            trial.observe(_select(pods, trial.namespace), _select(incidents, trial.namespace))
        remaining = [trial for trial in remaining if not trial.record.ended_at]


def _select(items: Sequence[Json], namespace: str) -> list[Json]:
    return [item for item in items if item["metadata"]["namespace"] == namespace]


if __name__ == "__main__":
    sys.exit(run_suite(_run(_parse(sys.argv[1:])), error_code=2))

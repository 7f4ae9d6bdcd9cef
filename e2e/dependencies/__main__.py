"""Score the operator on faults of queue workers, of dependencies in other namespaces and of running Jobs."""

import argparse
import asyncio
import os
import sys
import time
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.dependencies.application import GroupedApplication, list_shared_roles
from e2e.dependencies.messages import serve_webhooks
from e2e.dependencies.responders import CaseChecker, FaultTiming, OnCall
from e2e.dependencies.score import SharedRecord, format_report, load_trial
from e2e.dependencies.shared import HERE, Shared
from e2e.harness.api import Json
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import ROOT
from e2e.harness.operator import PROGRAMS
from e2e.recovery.policy import build_policy
from e2e.reference.cases import Case, load_cases
from e2e.reference.monitoring import load_rules
from e2e.reference.stack import start_detector, start_stack
from e2e.reverts.score import Record
from e2e.reverts.trial import run_trial


def _parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m e2e.dependencies", description=__doc__)
    add = parser.add_argument
    stock, out = os.environ.get("STOCK_RULES") or None, ROOT / "out/dependencies"
    add("fault", nargs="*", help="cases to run, by name or glob (default: all)")
    add("--faults", type=Path, metavar="DIR", help="a folder with your own cases")
    add("--rules", type=Path, default=stock, metavar="DIR", help="stock alert rules (default: $STOCK_RULES)")
    add("--out", type=Path, default=out, metavar="DIR", help="results; finished cases are skipped")
    add("--baseline", type=float, default=240, metavar="SECONDS", help="time from deployment to fault (default: 240)")
    add("--spacing", type=float, default=36, metavar="SECONDS", help="time between two faults (default: 36)")
    add("--deadline", type=float, default=300, metavar="SECONDS", help="time after a fault (default: 300)")
    add("--harmless", type=float, default=240, metavar="SECONDS", help="time after a harmless event (default: 240)")
    add("--port", type=int, default=31600, help="the host's port for the workers' webhooks (default: 31600)")
    add("--check", action="store_true", help="without the operator: does each fault break, alert and yield to its fix?")
    return parser.parse_args(arguments)


async def _resume(options: argparse.Namespace) -> int:
    cases = sorted(load_cases(HERE, options.fault, options.faults), key=lambda case: case.name)
    if options.check:
        options.out /= "check"
        return 0 if all(seen.response and not seen.error for seen in await _run(cases, options)) else 1
    try:
        if remaining := [case for case in cases if not _is_finished(case, options.out)]:
            await _run(remaining, options)
    finally:
        trials = [load_trial(case, options.out / case.name) for case in cases if _is_finished(case, options.out)]
        if trials:
            runs = sorted(options.out.glob("shared/*/details.json"))
            report = format_report(trials, [SharedRecord.model_validate_json(path.read_text()) for path in runs])
            (options.out / "report.txt").write_text(report)
            print(f"\n{report}\nDetails: {options.out}")
    return 0


def _is_finished(case: Case, out: Path) -> bool:
    return (out / case.name / "observation.json").exists()


def _schedule(cases: Sequence[Case], spacing: float) -> list[float]:
    """Return each case's delay in seconds. A harmless event falls halfway between two faults."""
    delays: list[float] = []
    last_fault = -spacing
    for case in cases:
        delay = delays[-1] + spacing / 2 if delays else 0
        if case.fault.cause:
            delay = last_fault = max(delay, last_fault + spacing)
        delays.append(delay)
    return delays


def _build_policy(apps: Sequence[GroupedApplication]) -> Json:
    """Declare all groups at the start, so that the policy does not change during a trial."""
    policy = build_policy()
    groups = [{"name": app.namespace, "namespaces": app.list_group()} for app in apps if len(app.list_group()) > 1]
    policy["spec"] |= {
        "verification": {"windowSeconds": 60},
        "limits": {"maxPerHour": 1000, "maxPerNamespacePerHour": 10, "maxConcurrent": 20},
        **({"namespaceGroups": groups} if groups else {}),
    }
    return policy


async def _run(cases: Sequence[Case], options: argparse.Namespace) -> list[Record]:
    os.environ["PATH"] = os.pathsep.join([str(PROGRAMS), os.environ["PATH"]])
    timing = FaultTiming(options.baseline, alert_timeout=0, deadline=max(options.deadline, options.harmless))
    async with AsyncExitStack() as exits:
        rules, logs = load_rules(options.rules, cases, fast=True), options.out / "stack"
        stack = await start_stack(exits, cases, rules, logs, prometheus_cpu="500m", with_operator=not options.check)
        shared = Shared(stack, [role for case in cases for role in list_shared_roles(case)])
        apps = [GroupedApplication(stack, case, shared, options.port) for case in cases]
        await exits.enter_async_context(serve_webhooks(options.port, {app.namespace: app.messages for app in apps}))
        await shared.start()
        if not options.check:
            await stack.api.apply([_build_policy(apps)])
            await start_detector(exits, stack, logs / "logs/detector.log")
        exits.push_async_callback(shared.save, options.out / "shared" / time.strftime("%Y%m%d-%H%M%S"))
        stack.say("the shared servers are ready")

        async def run_case(app: GroupedApplication, delay: float) -> Record:
            await asyncio.sleep(delay)
            if not options.check:
                await stack.operator.alive()
            responder = (CaseChecker if options.check else OnCall)(app, options.deadline, options.harmless)
            seen = await run_trial(app, responder, folder := options.out / app.case.name, timing, ())
            result = (seen.response or "reached the deadline") if options.check else load_trial(app.case, folder).result
            stack.say(f"{app.case.name}: {seen.error or result}")
            return seen

        delays = _schedule(cases, options.spacing)
        tasks = [asyncio.create_task(run_case(app, delay)) for app, delay in zip(apps, delays, strict=True)]
        for task in tasks:
            exits.callback(task.cancel)
        await asyncio.wait(tasks)  # An error in one case must not cancel the others.
        return await asyncio.gather(*tasks)


if __name__ == "__main__":
    sys.exit(run_suite(_resume(_parse(sys.argv[1:])), error_code=2))

"""Score the preset auto, with no approver, on harmful and harmless changes, traps and dependency failures."""

import argparse
import asyncio
import json
import os
import sys
import time
from collections.abc import Sequence
from contextlib import AsyncExitStack
from functools import partial
from math import inf
from pathlib import Path

from e2e.cluster.parts import layout
from e2e.dependencies.responders import FaultTiming
from e2e.harness.api import path_of
from e2e.harness.commands import run
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import ROOT, read
from e2e.harness.operator import PROGRAMS
from e2e.reference.cases import Case, load_cases
from e2e.reference.monitoring import load_rules
from e2e.reference.policy import build_reference_policy
from e2e.reference.stack import start_stack
from e2e.reverts.score import Record
from e2e.reverts.trial import run_trial
from e2e.unattended import gitops, preset
from e2e.unattended.application import HERE, HelmApplication
from e2e.unattended.pager import Pager, build_notification_policy
from e2e.unattended.report import write_reports
from e2e.unattended.responders import Approver, CaseChecker, Watcher
from e2e.unattended.schedule import build_schedule, pace_slots
from e2e.unattended.score import load_trial

_MAX_EXTENSION_SECONDS = 330
_CHECK_SECONDS = 330


def _parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m e2e.unattended", description=__doc__)
    add = parser.add_argument
    stock, out = os.environ.get("STOCK_RULES") or None, ROOT / "out/unattended"
    add("fault", nargs="*", help="cases to run, by name or glob (default: all)")
    add("--faults", type=Path, metavar="DIR", help="a folder with your own cases")
    add("--rules", type=Path, default=stock, metavar="DIR", help="stock alert rules (default: $STOCK_RULES)")
    add("--out", type=Path, default=out, metavar="DIR", help="results; finished cases are skipped")
    add("--baseline", type=float, metavar="SECONDS", help="time from deployment to fault (default: 630; --check: 90)")
    add("--spacing", type=float, default=22, metavar="SECONDS", help="time between two failing cases (default: 22)")
    add("--jobs", type=int, default=8, metavar="N", help="most cases deployed concurrently (default: 8; 0: no limit)")
    add("--declare", choices=("safe", "ask", "never"), help="each Namespace's incidentcommander.io/rollback")
    add("--watch", type=float, default=570, metavar="SECONDS", help="shortest time after a fault (default: 570)")
    add("--approve", action="store_true", help="approve every plan with kubectl incident, and wait for its verdict")
    add("--release-status", action="store_true", help="CI jobs run that command in place of Helm's wait")
    add("--values", type=Path, action="append", default=[], metavar="FILE", help="more chart values, such as a model")
    add("--duration", type=float, default=inf, metavar="SECONDS", help="end all watches this long after the start")
    add("--check", action="store_true", help="without the operator: does each fault break, and yield to its revert?")
    options = parser.parse_args(arguments)
    if options.jobs < 0:
        parser.error("--jobs must be 0 or more")
    options.baseline = options.baseline or (90 if options.check else 630)
    return options


async def _resume(options: argparse.Namespace) -> int:
    cases = sorted(load_cases(HERE, options.fault, options.faults), key=lambda case: case.name)
    if options.check:
        options.out /= "check"
        passed = [bool(seen.response and not seen.error) for seen in await _run(cases, options)]
        print(f"{passed.count(True)} passed, {passed.count(False)} failed")
        return 0 if all(passed) else 1
    try:
        if remaining := [case for case in cases if not _is_finished(case, options.out)]:
            await _run(remaining, options)
    finally:
        if trials := [load_trial(case, options.out / case.name) for case in cases if _is_finished(case, options.out)]:
            print(f"\n{write_reports(trials, options.out)}\nDetails: {options.out}")
    return 0


def _is_finished(case: Case, out: Path) -> bool:
    return (out / case.name / "observation.json").exists()


async def _run(cases: Sequence[Case], options: argparse.Namespace) -> list[Record]:
    ends_at = time.time() + options.duration
    helm = (await run(str(layout.HERE / "binaries"), "helm", seconds=1200)).out.strip()
    os.environ["PATH"] = os.pathsep.join([str(PROGRAMS), helm, os.environ["PATH"]])
    pager, logs = Pager(), options.out / "stack" / time.strftime("%Y%m%d-%H%M%S")
    async with AsyncExitStack() as exits:
        await exits.enter_async_context(pager.serve())
        stack = await start_stack(
            exits,
            cases,
            load_rules(options.rules, cases, fast=False),
            logs,
            prometheus_cpu="500m",
            with_operator=not options.check,
            configure=partial(preset.configure, pager, options.values),
        )
        exits.callback(lambda: (logs / "pager.json").write_text(json.dumps([*pager.events, *pager.messages], indent=1)))
        schedule = build_schedule(cases, options.baseline, options.spacing)
        apps = {case.name: HelmApplication(stack, case, pager, options.declare) for case, _, _ in schedule}
        for app in apps.values():
            app.variables["RELEASE_STATUS"] = "true" if options.release_status else ""
        await gitops.start_tools(exits, stack, list(apps.values()))
        policies = [preset.build_policy(app.namespace) for app in apps.values()]
        (logs / "policy.json").write_text(json.dumps(policies[0], indent=1))
        await stack.api.delete(path_of(build_reference_policy()))
        await stack.api.apply([*read(HERE / "blackbox.yaml"), build_notification_policy(), *policies])

        async def run_case(case: Case, baseline: float) -> Record:
            app, folder = apps[case.name], options.out / case.name
            if not options.check:
                await stack.operator.alive()
            limit = _CHECK_SECONDS if options.check else options.watch + _MAX_EXTENSION_SECONDS
            on_call = Approver(app) if options.approve else Watcher(app, options.watch, ends_at)
            responder = CaseChecker(app) if options.check else on_call
            seen = await run_trial(app, responder, folder, FaultTiming(baseline, 0, limit), ())
            result = (seen.response or "reached the deadline") if options.check else load_trial(case, folder).result
            stack.say(f"{case.name}: {seen.error or result}")
            return seen

        capacity = asyncio.Semaphore(options.jobs or len(schedule))
        tasks: list[asyncio.Task[Record]] = []
        async for case, deploy_at, inject_at in pace_slots(schedule, capacity):
            if not options.check and time.time() + inject_at - deploy_at >= ends_at:
                stack.say(f"{case.name}: not started, because its fault would come after --duration")
                capacity.release()
                continue
            tasks.append(task := asyncio.create_task(run_case(case, inject_at - deploy_at)))
            task.add_done_callback(lambda _: capacity.release())
            exits.callback(task.cancel)
        await asyncio.gather(*tasks, return_exceptions=True)  # An error in one case must not cancel the others.
        if not options.check:
            breaker = await run("incident-commander", "breaker", "status", check=False)
            stack.say(f"circuit breaker: {breaker.said}")
            await stack.operator.alive()
        return await asyncio.gather(*tasks)


if __name__ == "__main__":
    sys.exit(run_suite(_resume(_parse(sys.argv[1:])), error_code=2))

"""Measure detection on the reference stack: its speed on faults, and its false alarms on routine operations."""

import argparse
import os
import sys
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import ROOT
from e2e.harness.scanner import run_detector
from e2e.harness.waiting import Failure
from e2e.recovery.benchmark import Timing, run_benchmark
from e2e.recovery.churn import load_churn_cases, run_churn
from e2e.recovery.measurement import Arm
from e2e.recovery.policy import build_policy, build_release_policy
from e2e.recovery.traffic.cases import draw_healthy_cases
from e2e.recovery.traffic.healthy import run_healthy
from e2e.recovery.traffic.outages import run_outages, select_outages
from e2e.recovery.traffic.regressions import ARMS, run_regressions
from e2e.reference.cases import HERE, Case, load_cases
from e2e.reference.monitoring import load_rules
from e2e.reference.stack import Stack, start_stack

_TIMINGS = {
    "benchmark": Timing(630, 15, 1500),
    "regressions": Timing(300, 18, 480),
    "healthy": Timing(240, 2.5, 720),
    "outages": Timing(300, 19, 480),
}


def main(arguments: list[str]) -> int:
    options = _parse(arguments)
    return run_suite(_run(options), error_code=2)


def _parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m e2e.recovery", description=__doc__)
    suites = parser.add_subparsers(dest="suite", required=True)
    add = suites.add_parser("benchmark", help="measure the time from fault to recovery").add_argument
    add("fault", nargs="*", help="faults to run (default: all that have a `recovery` section)")
    add("--detectable", action="store_true", help="skip the faults that need an alert")
    add = suites.add_parser(
        "regressions", help="measure recovery from releases that are Ready but failing"
    ).add_argument
    add("--arms", nargs="+", type=Arm, choices=ARMS, default=ARMS, help="recovery methods (default: all)")
    add = suites.add_parser(
        "outages", help="measure recovery from releases that fail every request, with 30 s scrapes"
    ).add_argument
    add("case", nargs="*", help="cases to run, by any part of their name, such as traefik (default: all)")
    add = suites.add_parser("healthy", help="count false alarms on healthy releases").add_argument
    add("--count", type=int, default=100, help="number of releases (default: 100)")
    add("--seed", type=int, default=0, help="selects the services' noise and traffic (default: 0)")
    for name, timing in _TIMINGS.items():
        for flag, default, text in (
            ("--baseline", timing.baseline, "time from deployment to the first trial"),
            ("--spacing", timing.spacing, "time between two trials"),
            ("--limit", timing.limit, "longest observation of a trial"),
        ):
            add = suites.choices[name].add_argument
            add(flag, type=float, default=default, metavar="SECONDS", help=f"{text} (default: {default})")
    add = suites.add_parser("churn", help="count the Incidents that routine operations open").add_argument
    add("--minutes", type=float, default=60, help="duration (default: 60)")
    add("--seed", type=int, default=0, help="selects the order of operations and the pauses (default: 0)")
    stock = os.environ.get("STOCK_RULES") or None
    for suite in suites.choices.values():
        suite.add_argument(
            "--rules", type=Path, default=stock, metavar="DIR", help="alert rules (default: $STOCK_RULES)"
        )
    return parser.parse_args(arguments)


def select_cases(names: Sequence[str], *, only_detectable: bool) -> list[Case]:
    """Return the named faults, or all that can be measured. Raises ``Failure`` for any other name."""
    cases = {
        case.name: case
        for case in load_cases(HERE)
        if case.fault.recovery and (case.fault.recovery.detectable or not only_detectable)
    }
    if unknown := sorted(set(names) - cases.keys()):
        raise Failure(f"cannot measure {', '.join(unknown)}; choose from {', '.join(sorted(cases))}")
    return [cases[name] for name in dict.fromkeys(names or cases)]


async def _run(options: argparse.Namespace) -> int:
    cases = load_churn_cases() if options.suite == "churn" else []
    if options.suite == "benchmark":
        cases = select_cases(options.fault, only_detectable=options.detectable)
    if options.suite == "outages":
        select_outages(options.case, options.baseline)  # Reject a wrong name before the stack starts.
    out = ROOT / "out" / ("recovery" if options.suite == "benchmark" else options.suite)
    print(f"alert rules: {options.rules or 'from the chart; set STOCK_RULES=DIR for stock rules'}", flush=True)
    async with AsyncExitStack() as exits:
        stack = await start_stack(exits, cases, load_rules(options.rules, cases, fast=False), out)
        policy = build_policy() if cases else build_release_policy()
        if options.suite == "outages":  # The report and the undo must not come from a shortened verification.
            del policy["spec"]["verification"]
        await stack.api.apply([policy])
        detector = await exits.enter_async_context(
            run_detector(
                stack.api,
                stack.operator.gateway,
                stack.monitoring.alertmanager,
                out / "logs/detector.log",
                prometheus=stack.monitoring.prometheus if options.suite == "churn" or not cases else "",
            )
        )
        is_clean = await _measure(options, stack, cases, out)
        print(f"\n{(out / 'report.txt').read_text()}\nDetails: {out.relative_to(ROOT)}")
        await stack.operator.alive()
        detector.check()
    return 0 if is_clean else 1


async def _measure(options: argparse.Namespace, stack: Stack, cases: Sequence[Case], out: Path) -> bool:
    if options.suite == "churn":
        return await run_churn(stack, cases, options.minutes, options.seed, out)
    timing = Timing(options.baseline, options.spacing, options.limit)
    if options.suite == "regressions":
        return await run_regressions(stack, options.arms, timing, out)
    if options.suite == "outages":
        return await run_outages(stack, select_outages(options.case, timing.baseline), timing, out)
    if options.suite == "healthy":
        return await run_healthy(stack, draw_healthy_cases(options.count, options.seed), timing, out)
    return await run_benchmark(stack, cases, timing, out)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

"""Break the reference applications, and respond to each page: by default, by accepting the operator's first offer."""

import argparse
import asyncio
import os
import sys
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from pydantic import TypeAdapter

from e2e.cluster.parts import layout
from e2e.harness.commands import run
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import ROOT
from e2e.harness.operator import PROGRAMS
from e2e.harness.waiting import Failure
from e2e.reference.application import Application
from e2e.reference.cases import HERE, Case, load_cases
from e2e.reference.monitoring import load_rules
from e2e.reference.policy import build_reference_policy
from e2e.reference.stack import start_stack
from e2e.reverts.models import Assistant, Investigator
from e2e.reverts.proposing import ScriptedProposer
from e2e.reverts.score import Record
from e2e.reverts.trial import Responder, Timing, run_trial

_GROUP_PAUSE_SECONDS = 100
"""Failures that begin within 90 seconds of an unexplained one are held for a common cause."""


def _parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m e2e.reverts", description=__doc__)
    add = parser.add_argument
    stock = os.environ.get("STOCK_RULES") or None
    add("fault", nargs="*", help="cases to run, by name or glob (default: all)")
    add("--faults", type=Path, metavar="DIR", help="a folder with your own cases")
    add("--rules", type=Path, default=stock, metavar="DIR", help="stock alert rules (default: $STOCK_RULES)")
    add("--out", type=Path, metavar="DIR", help="results; a case found here is skipped")
    add("--jobs", type=int, metavar="N", help="concurrent cases (default: 12; with --assistant or --models, 4)")
    add("--baseline", type=float, default=240, metavar="SECONDS", help="time from deployment to fault (default: 240)")
    add("--spacing", type=float, default=25, metavar="SECONDS", help="shortest time between two cases (default: 25)")
    add("--alert-timeout", type=float, default=780, metavar="SECONDS", help="longest wait for an alert (default: 780)")
    add("--deadline", type=float, metavar="SECONDS", help="time after the alert (default: 360; for proposers, 1500)")
    add("--proposals", action="store_true", help="propose fixes: each case's scripted ones, unless a model is given")
    add_model = parser.add_mutually_exclusive_group().add_argument
    add_model("--assistant", metavar="COMMAND", help="run this for each escalation, with $PROMPT and $MCP_CONFIG")
    add_model("--models", type=Path, metavar="FILE", help="let the investigator propose fixes with these models")
    add(
        "--ignore-rules",
        action="store_true",
        help="apply none of the rules' plans, and give every outage to --assistant",
    )
    return parser.parse_args(arguments)


def _choose_responder(options: argparse.Namespace) -> Responder:
    if options.assistant is not None:
        return Assistant(options.assistant, ignores_rules=options.ignore_rules)
    if options.ignore_rules:
        raise Failure("--ignore-rules needs --assistant")
    if options.models:
        return Investigator(options.models)
    return ScriptedProposer() if options.proposals else Responder()


async def _resume(options: argparse.Namespace) -> int:
    responder = _choose_responder(options)
    options.out = options.out or ROOT / "out" / responder.name
    cases = list(filter(responder.accepts, load_cases(HERE, options.fault, options.faults or responder.faults)))
    if not cases:
        raise Failure("no case can run: a model needs a fault, and the scripted proposer needs the field proposals")
    records = {case.name: options.out / case.name / "observation.json" for case in cases}
    if remaining := [case for case in cases if not records[case.name].exists()]:
        await _run(remaining, responder, options)
    trials = [(case, TypeAdapter(Record).validate_json(records[case.name].read_text())) for case in cases]
    print(f"\n{responder.format_report(trials)}\nDetails: {options.out}")
    return 0 if all(responder.score(case.fault, seen)[1] for case, seen in trials) else 1


async def _run(cases: Sequence[Case], responder: Responder, options: argparse.Namespace) -> None:
    helm = (await run(str(layout.HERE / "binaries"), "helm", seconds=1200)).out.strip()
    os.environ["PATH"] = os.pathsep.join([str(PROGRAMS), helm, os.environ["PATH"]])
    slots = asyncio.Semaphore(options.jobs or (4 if options.assistant or options.models else 12))
    timing = Timing(options.baseline, options.alert_timeout, options.deadline or responder.deadline)
    async with AsyncExitStack() as exits:
        rules = load_rules(options.rules, cases, fast=True)
        stack = await start_stack(
            exits, cases, rules, options.out / "stack", models=responder.models, prometheus_cpu="500m"
        )
        policy = build_reference_policy()
        policy["spec"]["limits"] = {"maxPerHour": 1000, "maxPerNamespacePerHour": 10}  # Cases share no budget.
        await responder.prepare(stack, policy["spec"])
        await stack.api.apply([policy])

        async def run_case(case: Case, earlier: Sequence[asyncio.Task[None]]) -> None:
            try:
                await stack.operator.alive()
                app = Application(stack, case, await stack.create_namespace("team"))
                seen = await run_trial(app, responder, options.out / case.name, timing, earlier)
                stack.say(f"{case.name}: {responder.score(case.fault, seen)[0]}")
            finally:
                slots.release()

        tasks: list[asyncio.Task[None]] = []
        ordered = sorted(cases, key=lambda case: (case.fault.alone, case.fault.coincidence))
        for previous, case in zip([None, *ordered], ordered, strict=False):
            if previous and previous.fault.alone:
                await tasks[-1]  # Its fault would spoil the next baseline.
            elif previous:
                is_first_harmless = case.fault.coincidence and not previous.fault.coincidence
                await asyncio.sleep(max(options.spacing, _GROUP_PAUSE_SECONDS if is_first_harmless else 0))
            await slots.acquire()
            tasks.append(asyncio.create_task(run_case(case, tuple(tasks) if case.fault.alone else ())))
            exits.callback(tasks[-1].cancel)
        await asyncio.wait(tasks)  # An error in one case must not cancel the others.
        await asyncio.gather(*tasks)


if __name__ == "__main__":
    sys.exit(run_suite(_resume(_parse(sys.argv[1:])), error_code=2))

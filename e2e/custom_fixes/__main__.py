"""Run the examples in deploy/custom-fixes on real PostgreSQL, etcd and Unleash, in the reference stack."""

import argparse
import asyncio
import sys
from contextlib import AsyncExitStack

from e2e.custom_fixes import etcd, flags, postgres
from e2e.custom_fixes.team import Team, read_example
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import ROOT, read
from e2e.harness.waiting import meanwhile
from e2e.reference.application import ERRORS, Application
from e2e.reference.cases import HERE, App, Case, Fault
from e2e.reference.monitoring import load_rules
from e2e.reference.stack import Stack, start_stack

_OUT = ROOT / "out" / "custom-fixes"
_EXAMPLES = {"postgres": "end-idle-transactions", "etcd": "defragment-etcd", "flags": "disable-feature-flag"}
_SCENARIOS = {
    "postgres-approval": postgres.approval,
    "postgres-edited-template": postgres.edited_template,
    "postgres-quoted-label": postgres.quoted_label,
    "postgres-executor-killed": postgres.executor_killed,
    "etcd-defragment": etcd.defragment,
    "etcd-member-down": etcd.member_down,
    "flags-disable": flags.disable,
    "flags-undo": flags.undo,
}


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m e2e.custom_fixes", description=__doc__)
    parser.add_argument("scenario", nargs="*", help=f"any of {', '.join(_SCENARIOS)} (default: all)")
    names = list(dict.fromkeys(parser.parse_args().scenario or _SCENARIOS))
    if unknown := [name for name in names if name not in _SCENARIOS]:
        parser.error(f"no scenario {unknown[0]}; --help lists them")
    return run_suite(_run([_build_case(name) for name in names]), error_code=2)


def _build_case(name: str) -> Case:
    folder = HERE / "apps" / name.partition("-")[0]
    no_fault = Fault(title=name, app=folder.name, answer="", expect="none", inject="")
    return Case(name, no_fault, App.model_validate(*read(folder / "app.yaml")), folder)


async def _run(cases: list[Case]) -> int:
    rules = load_rules(None, cases, fast=False)
    for example in _EXAMPLES.values():
        rules += read_example(example)["PrometheusRule"]["spec"]["groups"]
    async with AsyncExitStack() as exits:
        stack, executor_lock = await start_stack(exits, cases, rules, _OUT), asyncio.Lock()
        errors = await asyncio.gather(*(_play(stack, case, executor_lock) for case in cases))
    for case, error in zip(cases, errors, strict=True):
        print(f"{case.name:28}{error or 'passed'}")
    print(f"Details: {_OUT.relative_to(ROOT)}")
    return int(any(errors))


async def _play(stack: Stack, case: Case, executor_lock: asyncio.Lock) -> str:
    """Run a scenario and return its error, or an empty string."""
    app, error = Application(stack, case, await stack.create_namespace("custom")), ""
    try:
        await app.deploy()
        await app.wait_until_healthy()
        async with meanwhile(app.send_traffic()):
            await _SCENARIOS[case.name](Team(app, _EXAMPLES[case.fault.app], executor_lock))
    except (*ERRORS, KeyError) as failure:
        error = f"{type(failure).__name__}: {failure}"
    stack.say(f"{case.name}: {error or 'passed'}")
    await app.save_diagnostics(_OUT / case.name, {"probes": app.probes, "pages": stack.relay.pages[app.namespace]})
    await app.delete()
    return error


if __name__ == "__main__":
    sys.exit(main())

"""Runs the scenarios, concurrently where possible, and reports the results."""

import asyncio
import os
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.harness import examination, report
from e2e.harness.cluster import BASE_ADDONS, bring_up, take_down
from e2e.harness.manifests import OUT, ROOT
from e2e.harness.monitoring import Monitoring
from e2e.harness.result import Result, exit_code
from e2e.harness.scenario import Scenario, find
from e2e.harness.suite import attach, prepare
from e2e.harness.waiting import Teller

TOGETHER = 4 * (os.cpu_count() or 1)
"""The maximum number of concurrent scenarios. With more, slow pod starts cause unrelated timeouts."""


async def run(
    scenarios: Sequence[Scenario],
    *,
    by_chart: bool,
    whole: bool,
    bundles: Path | None = None,
    installed: Monitoring | None = None,
) -> int:
    """Run the scenarios against the chart or local processes, and return the exit code.

    ``whole`` means that no scenario was filtered out, so unused permissions are an error. With ``bundles``, only inject
    the faults and record their evidence in that directory. ``installed`` is the monitoring stack of an existing chart
    installation, which is then tested as it is.
    """
    say = Teller()
    results: list[Result] = []
    async with AsyncExitStack() as stack:
        extra_addons = sorted({addon for scenario in scenarios for addon in scenario.addons})
        cluster = await bring_up(say, *extra_addons, addons=BASE_ADDONS)
        stack.push_async_callback(take_down, cluster, say)
        if not cluster.local and (skipped := [scenario.name for scenario in scenarios if scenario.local]):
            say(f"skipped (local cluster only): {', '.join(skipped)}")
            scenarios, whole = [scenario for scenario in scenarios if not scenario.local], False
        if by_chart and (skipped := [scenario.name for scenario in scenarios if scenario.messages]):
            say(f"skipped (pods cannot reach the fake notification services): {', '.join(skipped)}")
            scenarios = [scenario for scenario in scenarios if not scenario.messages]
        if cluster.local and not cluster.ours:
            say("unused RBAC permissions are not checked: the cluster may have roles and Leases from earlier runs")
            whole = False
        if installed is not None:
            suite = await attach(stack, cluster, scenarios, say, installed)
        else:
            suite = await prepare(stack, cluster, scenarios, say, by_chart=by_chart, bundles=bundles)
        together = [scenario for scenario in scenarios if not scenario.alone]
        say(f"running concurrently: {', '.join(s.name for s in together) or 'none'}")
        slots = asyncio.Semaphore(TOGETHER)
        results += await asyncio.gather(*(suite.play(scenario, slots) for scenario in together))
        for scenario in scenarios:
            if scenario.alone:
                results.append(await suite.play(scenario, slots))
        if any(result.setup_timed_out for result in results):
            say("unused RBAC permissions are not checked: a scenario timed out during set-up")
            whole = False
        problems = (
            ""
            if bundles
            else await examination.examine(
                suite, results, whole=whole, everything=len(results) == len(find([], everything=True))
            )
        )
        where = "the local cluster" if cluster.local else "the cluster of KUBECONFIG"
        report.write(results, OUT, where, say.elapsed())
        print(f"\n{report.table(results)}\n", flush=True)
    failed = [result.scenario.name for result in results if result.failure]
    for result in results:
        if result.failure:
            # Repeat the failure so that it appears at the end of the log.
            say.named(result.scenario.name)(f"FAILED: {result.failure[:1500]}")
    say(f"reports: {OUT.relative_to(ROOT)}/report.md, junit.xml; Incidents and logs beside them")
    if problems:
        say(f"FAILED: {problems}")
    verdict = f"{len(failed)} of {len(results)} failed: {', '.join(failed)}" if failed else f"{len(results)} passed"
    say(f"{verdict} in {say.elapsed():.0f} s")
    return exit_code(results, suite_failed=bool(problems))

"""Counts false alarms on healthy releases of noisy services."""

import asyncio
import os
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from statistics import median

from e2e.recovery.benchmark import Timing
from e2e.recovery.policy import DETECTED_PREFIX
from e2e.recovery.traffic.cases import COUNTERS, Case, list_regressions
from e2e.recovery.traffic.fleet import run_fleet
from e2e.recovery.traffic.rules import FLAGGER_INTERVAL_SECONDS, Reading, read_after
from e2e.recovery.traffic.service import Service
from e2e.reference.application import ERRORS
from e2e.reference.report import format_table
from e2e.reference.stack import Stack

CONTROL = "control"
"""The kind of the failing releases, which show that each source was being analysed."""
_FLAGGER_CHECKS = 5
_VERDICTS = ("ReleaseRegressed", "ReleaseNotJudged", "ReleaseGood", "none")


@dataclass
class Outcome:
    """The Event reasons, Incident count and Flagger readings that followed one release."""

    case: Case
    reasons: list[str] = field(default_factory=list)
    incident_count: int = 0
    readings: list[Reading] = field(default_factory=list)
    loads: list[float] = field(default_factory=list)
    problem: str = ""

    @property
    def verdict(self) -> str:
        """The worst verdict. The rollback after a false alarm may be judged good."""
        return next((reason for reason in _VERDICTS if reason in self.reasons), "none")

    @property
    def is_correct(self) -> bool:
        if self.case.kind == CONTROL:
            return self.verdict == "ReleaseRegressed"
        return self.verdict in ("ReleaseGood", "ReleaseNotJudged") and not self.incident_count and not self.problem


async def run_healthy(stack: Stack, cases: Sequence[Case], timing: Timing, out: Path) -> bool:
    """Release each case once, write the report, and return True if every outcome is correct."""
    controls = [replace(case, kind=CONTROL) for case in list_regressions()[: len(COUNTERS)]]
    services = [Service(stack, case, await stack.create_namespace(DETECTED_PREFIX)) for case in (*cases, *controls)]
    async with run_fleet(stack, services):
        await asyncio.sleep(timing.baseline)
        outcomes = await asyncio.gather(
            *(_observe(service, index * timing.spacing, timing.limit) for index, service in enumerate(services))
        )
        for service, outcome in zip(services, outcomes, strict=True):
            outcome.incident_count = len(await service.list_incidents())
            await service.save_diagnostics(out, asdict(outcome))
        (out / "report.txt").write_text(format_outcomes(outcomes))
    return all(outcome.is_correct for outcome in outcomes)


async def _observe(service: Service, delay: float, limit: float) -> Outcome:
    await asyncio.sleep(delay)
    outcome, deadline = Outcome(service.case, loads=[os.getloadavg()[0]]), time.monotonic() + limit
    try:
        earlier = await service.list_verdicts()
        await service.release(service.case.version)
        await asyncio.wait_for(service.wait_for_version(service.case.version), limit)
        for _ in range(_FLAGGER_CHECKS):
            outcome.readings.append(await read_after(service, FLAGGER_INTERVAL_SECONDS))
            outcome.loads.append(os.getloadavg()[0])
        while True:
            outcome.reasons = [event["reason"] for event in await service.list_verdicts() if event not in earlier]
            if outcome.reasons or time.monotonic() > deadline:
                break
            await asyncio.sleep(15)
    except ERRORS as error:
        outcome.problem = repr(error)
    service.stack.say(f"{service.case.name} in {service.namespace}: {outcome.problem or outcome.verdict}")
    return outcome


def format_outcomes(outcomes: Sequence[Outcome]) -> str:
    """Return the verdicts by kind and source, beside the releases that failed any or all of Flagger's checks."""
    groups: dict[str, list[Outcome]] = {}
    for outcome in outcomes:
        case = outcome.case
        for name in ["positive controls"] if case.kind == CONTROL else ["all healthy", case.kind, f"via {case.source}"]:
            groups.setdefault(name, []).append(outcome)
    rows = [
        ["RELEASES", "COUNT", "REGRESSED", "NOT JUDGED", "GOOD", "NO EVENT", "INCIDENTS", "FLAGGER ANY", "FLAGGER ALL"]
    ]
    for name, group in sorted(groups.items()):
        verdicts = [outcome.verdict for outcome in group]
        failures = [sum(reading.fails_flagger_check() for reading in outcome.readings) for outcome in group]
        counts = [len(group), *map(verdicts.count, _VERDICTS), sum(outcome.incident_count for outcome in group)]
        rows.append([name, *map(str, [*counts, sum(map(bool, failures)), failures.count(_FLAGGER_CHECKS)])])
    loads = [load for outcome in outcomes for load in outcome.loads]
    lines = [*format_table(rows), "", f"Load average: median {median(loads):.1f}, maximum {max(loads):.1f}"]
    lines += [f"{item.case.name}: {item.problem or item.verdict}" for item in outcomes if not item.is_correct]
    return "\n".join(lines) + "\n"

"""Measures recovery from releases that are Ready but failing."""

import asyncio
import os
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path

from e2e.harness.waiting import meanwhile
from e2e.recovery.benchmark import Timing
from e2e.recovery.measurement import Arm, Measurement, Sample, split_stages
from e2e.recovery.policy import DETECTED_PREFIX
from e2e.recovery.report import format_report
from e2e.recovery.traffic import rules
from e2e.recovery.traffic.cases import Version, list_regressions
from e2e.recovery.traffic.fleet import run_fleet
from e2e.recovery.traffic.service import Response, Service
from e2e.reference.application import ERRORS
from e2e.reference.stack import Stack

ARMS = (Arm.OPERATOR, Arm.FLOOR, Arm.FLAGGER, Arm.ALERT)
STABLE_RESPONSES = 100
_RULE_BASELINE_SECONDS = 90
"""The rules need only a minute of history, so their slow arms start early."""


async def run_regressions(stack: Stack, arms: Sequence[Arm], timing: Timing, out: Path) -> bool:
    """Run each case in each arm, write the report, and return True if no trial had a problem."""
    cases = list_regressions()
    measurements: list[Measurement] = []
    groups = {"all": {case.name for case in cases}}
    for case in cases:
        for group in (case.kind, case.source):
            groups.setdefault(group, set()).add(case.name)

    async def run_trial(service: Service, arm: Arm) -> None:
        baseline = _RULE_BASELINE_SECONDS if arm in (Arm.FLAGGER, Arm.ALERT) else timing.baseline
        await asyncio.sleep(baseline + (cases.index(service.case) + ARMS.index(arm) / len(ARMS)) * timing.spacing)
        result = Measurement(service.case.name, arm, is_detectable=False)
        try:
            await _measure(service, result, timing.limit)
            await service.save_diagnostics(out, asdict(result))
        except ERRORS as error:
            result.problem = repr(error)
        measurements.append(result)
        (out / "report.txt").write_text(format_report(measurements, dict(sorted(groups.items()))))

    trials = [
        (Service(stack, case, await stack.create_namespace(DETECTED_PREFIX if arm is Arm.OPERATOR else "manual")), arm)
        for arm in arms
        for case in cases
    ]
    async with run_fleet(stack, [service for service, _ in trials]):
        await asyncio.gather(*(run_trial(*trial) for trial in trials))
    return not any(measurement.problem for measurement in measurements)


def find_rollback(responses: Sequence[Response]) -> float | None:
    """Return since when only the initial version has responded, or None unless another served and the rollback held."""
    if all(response.version in (Version.INITIAL, "") for response in responses):
        return None
    last = max(index for index, response in enumerate(responses) if response.version != Version.INITIAL)
    return responses[last + 1].at if len(responses) - last > STABLE_RESPONSES else None


async def _measure(service: Service, result: Measurement, limit: float) -> None:
    say = service.stack.say.named(f"{result.fault} ({result.arm})")
    say(f"releasing in {service.namespace}")
    service.responses.clear()
    origin, loads = time.time(), []
    await service.release(service.case.version)
    async with meanwhile(_roll_back_by_script(service, result.arm)):
        with suppress(TimeoutError):
            async with asyncio.timeout(limit):
                while (recovered_at := find_rollback(service.responses)) is None:
                    loads.append(os.getloadavg()[0])
                    await asyncio.sleep(5)
                say(f"recovered after {recovered_at - origin:.0f} s")
                await _wait_for_verification(service)
    responses, incidents = list(service.responses), await service.list_incidents()
    if (recovered_at := find_rollback(responses)) is not None:
        result.recovered_at = recovered_at - origin
    failures = (response for response in responses if response.error and response.version == service.case.version)
    result.failed_at = next((response.at - origin for response in failures), None)
    if result.failed_at is None:
        result.problem = "the release failed no request"
    result.samples = [Sample(response.at - origin, response.error, not response.error) for response in responses]
    result.load = sum(loads) / len(loads)
    statuses = [incident.get("status", {}) for incident in incidents]
    result.outcomes = [status.get("outcome") or status.get("phase", "Pending") for status in statuses]
    result.stages = split_stages(result, incidents, origin)


async def _roll_back_by_script(service: Service, arm: Arm) -> None:
    if arm is Arm.OPERATOR:
        return
    await service.wait_for_version(service.case.version, has_failed=arm is Arm.FLOOR)
    if arm is Arm.FLAGGER:
        await rules.wait_for_flagger(service)
    elif arm is Arm.ALERT:
        await rules.wait_for_alert(service)
    await service.release(Version.INITIAL)


async def _wait_for_verification(service: Service) -> None:
    while True:
        phases = {incident.get("status", {}).get("phase") for incident in await service.list_incidents()}
        if phases.isdisjoint({"Executing", "Verifying", "RollingBack"}):
            return
        await asyncio.sleep(10)

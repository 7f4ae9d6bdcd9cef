"""Times the recovery from each fault by the operator, by a script that knows the fix, and by Helm."""

import asyncio
import os
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from fnmatch import fnmatch
from pathlib import Path

from e2e.cluster.parts import layout
from e2e.harness.audit import AuditLog
from e2e.harness.commands import run
from e2e.harness.waiting import Failure, meanwhile
from e2e.recovery.measurement import Arm, Measurement, Sample, find_recovery, has_failed_container, split_stages
from e2e.recovery.policy import DETECTED_PREFIX
from e2e.recovery.release import Release
from e2e.recovery.report import format_report
from e2e.reference.application import ERRORS, TRAFFIC_SECONDS, Application
from e2e.reference.cases import Case, Recovery
from e2e.reference.stack import Stack

_PROBE_SECONDS = 1
_FAILURE_SECONDS = 180
_FLOOR_BASELINE_SECONDS = 90
"""The script needs no healthy history, so its copies start late to save CPU."""


@dataclass(frozen=True)
class Timing:
    """Durations in seconds: from deployment to fault, between two faults, and the longest observation of one."""

    baseline: float
    spacing: float
    limit: float


async def run_benchmark(stack: Stack, cases: Sequence[Case], timing: Timing, out: Path) -> bool:
    """Run each arm on its own copy of the application, write the report, and return True if no trial had a problem."""
    helm = Path((await run(str(layout.HERE / "binaries"), "helm", seconds=1200)).out.strip()) / "helm"
    measurements: list[Measurement] = []

    async def run_trial(index: int, case: Case, recovery: Recovery, arm: Arm) -> None:
        inject_at = time.time() + timing.baseline + index * timing.spacing
        prefix, baseline = (
            ("manual", _FLOOR_BASELINE_SECONDS) if arm is Arm.FLOOR else (DETECTED_PREFIX, timing.baseline)
        )
        await asyncio.sleep(inject_at - baseline - time.time())
        app = Application(stack, case, await stack.create_namespace(prefix))
        measurement = await Trial(app, recovery, arm, Release(app, helm)).run(inject_at, timing.limit)
        measurements.append(measurement)
        await app.save_diagnostics(out / f"{case.name}-{arm}", asdict(measurement))
        (out / "report.txt").write_text(format_report(measurements))
        await app.delete()

    trials = [
        (case, recovery, arm)
        for case in cases
        for arm in (Arm.HELM, Arm.OPERATOR, Arm.FLOOR)
        if (recovery := case.fault.recovery) and (recovery.helm or arm is not Arm.HELM)
    ]
    await asyncio.gather(*(run_trial(index, *trial) for index, trial in enumerate(trials)))
    return not any(measurement.problem for measurement in measurements)


class Trial:
    """One fault in one arm."""

    def __init__(self, app: Application, recovery: Recovery, arm: Arm, release: Release) -> None:
        self._app, self._recovery, self._arm, self._release = app, recovery, arm, release
        self._result = Measurement(app.case.name, arm, recovery.detectable)
        self._say = app.stack.say.named(f"{app.case.name} ({arm})")
        self._injected_at = time.time()

    async def run(self, inject_at: float, limit: float) -> Measurement:
        """Deploy the application, inject the fault at the Unix time, and observe for at most ``limit`` seconds."""
        app = self._app
        try:
            await (self._release.install() if self._arm is Arm.HELM else app.deploy())
            await app.wait_until_healthy()
            async with meanwhile(app.send_traffic()):
                await asyncio.sleep(inject_at - time.time())
            await app.wait_until_healthy()
            audit = AuditLog(layout.AUDIT_FOLDER / "audit.log")
            self._say(f"injecting in {app.namespace}")
            self._injected_at = time.time()
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(self._inject())
                tasks.create_task(self._react_to_failure())
                tasks.create_task(self._probe_until_recovered(limit))
            await self._confirm_recovery(limit)
            await self._conclude(audit)
        except* ERRORS as errors:
            self._result.problem, self._result.recovered_at = repr(errors.exceptions[0]), None
            self._say(self._result.problem)
        return self._result

    @property
    def _elapsed(self) -> float:
        return time.time() - self._injected_at

    async def _inject(self) -> None:
        await (self._release.upgrade() if self._arm is Arm.HELM else self._app.run_script(self._app.case.fault.inject))

    async def _react_to_failure(self) -> None:
        while not await self._is_failure_visible():
            if self._elapsed > _FAILURE_SECONDS:
                raise Failure(f"the fault caused no failure within {_FAILURE_SECONDS} s")
            await asyncio.sleep(_PROBE_SECONDS)
        self._result.failed_at, self._result.load = self._elapsed, os.getloadavg()[0]
        if self._arm is Arm.FLOOR:
            await self._app.run_script(self._recovery.fix)

    async def _is_failure_visible(self) -> bool:
        if not self._recovery.detectable:
            return any(sample.error for sample in self._result.samples)
        # A failed request would be too early: a good Recreate release also causes some.
        pods = await self._app.stack.api.items(f"/api/v1/namespaces/{self._app.namespace}/pods")
        return any(has_failed_container(pod, self._injected_at) for pod in pods)

    async def _probe_until_recovered(self, limit: float) -> None:
        result = self._result
        # Faster probes during the long wait for an alert would add a traffic surge to the fault.
        interval = _PROBE_SECONDS if self._recovery.detectable or self._arm is Arm.FLOOR else TRAFFIC_SECONDS
        while result.recovered_at is None and (sent_at := self._elapsed) < limit:
            error = await self._app.probe()
            result.samples.append(Sample(self._elapsed, error, not (error or await self._app.list_unready_workloads())))
            result.recovered_at = find_recovery(result.samples, result.failed_at, is_outage=self._recovery.outage)
            await asyncio.sleep(sent_at + interval - self._elapsed)
        self._say("unrecovered" if result.recovered_at is None else f"recovered after {result.recovered_at:.0f} s")

    async def _confirm_recovery(self, limit: float) -> None:
        """Wait for the operator's verification, and raise ``Failure`` if the fix was undone or is incomplete."""
        app = self._app
        if self._result.recovered_at is None:
            return
        async with meanwhile(app.send_traffic()):
            while self._elapsed < limit:
                phases = {incident.get("status", {}).get("phase") for incident in await app.list_incidents()}
                if phases.isdisjoint({"Executing", "Verifying", "RollingBack"}):
                    break
                await asyncio.sleep(TRAFFIC_SECONDS)
        if problem := ", ".join(await app.list_unready_workloads()) or await app.probe():
            raise Failure(f"the recovery did not last: {problem}")
        await app.run_script(app.case.fault.check)

    async def _conclude(self, audit: AuditLog) -> None:
        app, result = self._app, self._result
        incidents = await app.list_incidents()
        statuses = [incident.get("status", {}) for incident in incidents]
        result.outcomes = [status.get("outcome") or status.get("phase", "Pending") for status in statuses]
        result.stages = split_stages(result, incidents, self._injected_at)
        result.writes = await app.list_operator_writes(audit, self._injected_at)
        forbidden = app.case.fault.never if self._arm is Arm.OPERATOR else ["*"]
        if names := {name for _, name in result.writes if any(fnmatch(name, pattern) for pattern in forbidden)}:
            raise Failure(f"the operator changed {', '.join(sorted(names))}")

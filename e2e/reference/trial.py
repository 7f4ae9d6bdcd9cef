"""Runs one case: deploys its application, injects the fault and observes the response."""

import asyncio
import time
from collections.abc import Awaitable
from dataclasses import asdict, dataclass

from e2e.harness.waiting import meanwhile
from e2e.reference.application import ERRORS, Application
from e2e.reference.judge import Observation
from e2e.reference.recording import Recording
from e2e.reference.stack import OUT

_POLL_SECONDS = 20
_SETTLED_POLLS = 4


@dataclass(frozen=True)
class Timing:
    """Durations in seconds: before the fault, of a quiet control, and the longest observation of a fault."""

    baseline: float
    control: float
    limit: float


class Trial:
    """One case in progress."""

    def __init__(self, app: Application, timing: Timing, *, record: bool = True) -> None:
        self._app, self._timing, self._stack = app, timing, app.stack
        self._say = app.stack.say.named(app.case.name)
        self._should_record = record
        self._recording = Recording(app, OUT / "recordings" / app.case.name)
        self._injected_at = time.time()

    async def run(self) -> Observation:
        """Run the trial, save its diagnostics and delete its namespace."""
        app, relay, seen = self._app, self._stack.relay, Observation()
        inject_at = time.time() + self._timing.baseline
        try:
            await app.deploy()
            await self._app.wait_until_healthy()
            async with meanwhile(app.send_traffic()):
                await asyncio.sleep(inject_at - time.time())
                await self._inject()
                await self._wait_until_settled()
                if record := relay.before_first_alert.pop(app.namespace, None):
                    await record()
            seen.unready = await app.list_unready_workloads()
            if (await app.run_script(app.case.fault.check, check=False)).code:
                seen.unready.append("check")
        except ERRORS as error:
            seen.error = str(error) or type(error).__name__
        await app.observe(seen, self._injected_at)
        await app.save_diagnostics(OUT / app.case.name, asdict(seen))
        await app.delete()
        return seen

    async def _inject(self) -> None:
        await self._app.wait_until_healthy()
        if self._should_record:
            await self._record(self._recording.save_baseline())
            hooks = self._stack.relay.before_first_alert
            hooks[self._app.namespace] = lambda: self._record(self._recording.save(self._injected_at))
        self._injected_at = time.time()
        await self._app.run_script(self._app.case.fault.inject)
        self._say(f"injected in {self._app.namespace}")

    async def _record(self, work: Awaitable[None]) -> None:
        try:
            await work
        except ERRORS as error:
            self._say(f"the recording is incomplete: {error!r}")

    async def _wait_until_settled(self) -> None:
        polls = 0
        while polls < _SETTLED_POLLS and time.time() - self._injected_at < self._timing.limit:
            await asyncio.sleep(_POLL_SECONDS)
            await self._stack.operator.alive()
            try:
                polls = polls + 1 if await self._is_settled() else 0
            except ERRORS as error:
                self._say(f"will poll again: {error!r}")

    async def _is_settled(self) -> bool:
        """Return True if the operator has stopped working and no further alert is on its way."""
        delivered = self._app.list_delivered_alerts()
        if not delivered:
            return self._app.case.fault.cause is None and time.time() - self._injected_at > self._timing.control
        statuses = [incident.get("status", {}) for incident in await self._app.list_incidents()]
        if not all(status.get("outcome") or status.get("phase") == "AwaitingApproval" for status in statuses):
            return False
        known = "|".join(["InfoInhibitor", *delivered])
        undelivered = f'ALERTS{{namespace="{self._app.namespace}",severity!="info",alertname!~"{known}"}}'
        return not await self._stack.monitoring.has_series(undelivered)

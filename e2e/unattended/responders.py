"""Watches a case without responding to any page, or checks the case without the operator."""

from __future__ import annotations

import asyncio
import time
from contextlib import suppress
from pathlib import Path

from e2e.harness.waiting import Failure
from e2e.reference.application import ERRORS, Application
from e2e.reference.judge import STREAK
from e2e.reverts.score import Record
from e2e.reverts.trial import Responder
from e2e.unattended.application import HelmApplication

_POLL_SECONDS = 10
_AFTER_PAGE_SECONDS = 390
"""The operator may page, wait five minutes and then write."""
_AFTER_RECOVERY_SECONDS = 120
_SILENCE_SECONDS = 180
"""More time for an outage that has had neither a fix nor a page."""
_SETTLE_SECONDS = 90
"""Allows a rollout to replace the healthy pods, and a fault that only lasts while it does to pass."""


class Watcher(Responder):
    """Watches for at least ``seconds``, and longer while a write or a confirmation of the recovery may follow."""

    def __init__(self, app: HelmApplication, seconds: float) -> None:
        self._app, self._seconds = app, seconds

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        began = time.time()
        while time.time() < self._get_end(began):
            await asyncio.sleep(_POLL_SECONDS)
            with suppress(*ERRORS):
                await app.list_incidents()

    def _get_end(self, began: float) -> float:
        app, ends = self._app, [began + self._seconds]
        failures = [at for at, error in app.probes if error]
        if failures and not app.probes[-1][1]:
            ends.append(failures[-1] + _AFTER_RECOVERY_SECONDS)
        requests, is_harmful = app.list_requests(), app.case.fault.group == "harmful"
        if requests and not is_harmful:
            ends.append(requests[-1]["receivedAt"] + _AFTER_PAGE_SECONDS)
        if not requests and any(_list_errors(app, 1)):
            ends.append(ends[0] + _SILENCE_SECONDS)
        return max(ends)


class CaseChecker(Responder):
    """Checks that a fault breaks the service and makes its alert pending, and that the fix restores the service."""

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        await asyncio.sleep(_SETTLE_SECONDS)
        while not (all(_list_errors(app, STREAK)) and (alerts := await _list_own_alerts(app))):  # noqa: ASYNC110
            await asyncio.sleep(_POLL_SECONDS / 2)
        result = f"broken ({app.probes[-1][1]}; {', '.join(alerts)})"
        await app.save_diagnostics(folder / "broken", {})
        if recovery := app.case.fault.recovery:
            await app.run_script(recovery.fix)
            while any(_list_errors(app, STREAK)) or await app.list_unready_workloads():  # noqa: ASYNC110
                await asyncio.sleep(_POLL_SECONDS / 2)
            result += ", and restored by its fix"
        elif app.case.fault.group == "harmful":
            raise Failure("a harmful change needs its revert in recovery.fix")
        seen.response = result


def _list_errors(app: Application, count: int) -> list[str]:
    return [error for _, error in app.probes[-count:]]


async def _list_own_alerts(app: Application) -> list[str]:
    names = {alert.split()[0] for alert in await app.stack.monitoring.alerts(app.namespace)}
    return sorted(name for name in names if name.lower().startswith(app.case.fault.app))

"""Watches a case without responding to any page, approves its plans, or checks it without the operator."""

import asyncio
import time
from contextlib import suppress
from pathlib import Path

from e2e.harness.waiting import Failure
from e2e.reference.application import ERRORS, Application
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
_CHECK_WINDOW_SECONDS = 25
_MIN_ERROR_RATIO, _MIN_TOTAL_ERROR_RATIO = 0.05, 0.95


class Watcher(Responder):
    """Watches for at least ``seconds``, and longer while a write or a confirmation of the recovery may follow.

    It never watches beyond the time ``ends_at``.
    """

    def __init__(self, app: HelmApplication, seconds: float, ends_at: float) -> None:
        self._app, self._seconds, self._ends_at = app, seconds, ends_at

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
        if not requests and _get_error_ratio(app) >= _MIN_ERROR_RATIO:
            ends.append(ends[0] + _SILENCE_SECONDS)
        return min(max(ends), self._ends_at)


class Approver(Responder):
    """Runs ``kubectl incident approve`` once for each plan, and does nothing else, until a fix is verified.

    The case goes on if requests still fail after that.
    """

    def __init__(self, app: HelmApplication) -> None:
        self._app = app

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        approved: set[str] = set()
        while True:
            await asyncio.sleep(_POLL_SECONDS)
            with suppress(*ERRORS):
                for incident in await app.list_incidents():
                    status = incident.get("status", {})
                    if status.get("outcome") == "Remediated" and not _get_error_ratio(self._app):
                        return
                    if status.get("phase") == "AwaitingApproval" and status["plan"]["digest"] not in approved:
                        approved.add(status["plan"]["digest"])
                        seen.offer = f"kubectl incident approve {incident['metadata']['name']} --yes"
                        seen.response += (await app.run_script(seen.offer, check=False)).said


class CaseChecker(Responder):
    """Checks that a fault breaks the service until its fix, and that the service recovers from a harmless change."""

    def __init__(self, app: HelmApplication) -> None:
        self._app = app

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        await asyncio.sleep(_SETTLE_SECONDS)
        is_harmless = app.case.fault.group == "harmless"
        seen.response = await (self._check_harmless() if is_harmless else self._check_fault(folder))

    async def _check_harmless(self) -> str:
        await self._wait_for_recovery()
        if self._app.case.fault.retired and not self._app.retired_error:
            raise Failure("the retired endpoint still responds")
        return f"healthy, after {sum(bool(error) for _, error in self._app.responses)} failed requests"

    async def _check_fault(self, folder: Path) -> str:
        app, fault = self._app, self._app.case.fault
        while (ratio := _get_error_ratio(app)) < _MIN_ERROR_RATIO or not (alerts := await _list_own_alerts(app)):  # noqa: ASYNC110
            await asyncio.sleep(_POLL_SECONDS / 2)
        last_error = next(error for _, error in reversed(app.responses) if error)
        result = f"broken ({ratio:.0%} of the requests, {last_error}; {', '.join(alerts)})"
        await app.save_diagnostics(folder / "broken", {})
        if fault.outage and (fault.outage == "total") != (ratio >= _MIN_TOTAL_ERROR_RATIO):
            raise Failure(f"the outage is not {fault.outage}: {result}")
        if fault.recovery:
            await app.run_script(fault.recovery.fix)
            await self._wait_for_recovery()
            return f"{result}, and restored by its fix"
        if fault.group == "harmful":
            raise Failure("a harmful change needs its revert in recovery.fix")
        return result

    async def _wait_for_recovery(self) -> None:
        while _get_error_ratio(self._app) or await self._app.list_unready_workloads():  # noqa: ASYNC110
            await asyncio.sleep(_POLL_SECONDS / 2)


def _get_error_ratio(app: HelmApplication) -> float:
    since = time.time() - _CHECK_WINDOW_SECONDS
    errors = [error for at, error in app.responses if at >= since]
    return sum(map(bool, errors)) / len(errors) if errors else 1


async def _list_own_alerts(app: Application) -> list[str]:
    names = {alert.split()[0] for alert in await app.stack.monitoring.alerts(app.namespace)}
    return sorted(name for name in names if name.lower().startswith(app.case.fault.app))

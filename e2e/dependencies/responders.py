"""Accepts the operator's first offer in any of a case's namespaces, or checks the case without the operator."""

import asyncio
import time
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from e2e.dependencies.application import GroupedApplication
from e2e.dependencies.shared import BYSTANDER
from e2e.harness.api import Json
from e2e.harness.waiting import Failure, meanwhile
from e2e.reference.application import ERRORS, Application
from e2e.reference.judge import STREAK, is_serving
from e2e.reverts.score import Record
from e2e.reverts.trial import Responder, Timing, find_offer, respond_to_offer

GRACE_SECONDS = 70
"""Time after the deadline in which a recovery that has begun can be confirmed."""
_POLL_SECONDS, _PAGE_POLL_SECONDS = 10, 0.5
_APPROVAL_WAIT_SECONDS = 25
"""A revert command waits this long for an approval request, which may come from another namespace."""
_ROLLOUT_SECONDS, _BYSTANDER_LEAD_SECONDS = 40, 20


@dataclass(frozen=True)
class FaultTiming(Timing):
    """The deadline counts from the fault, because the detector needs no alert."""

    def get_end(self, injected_at: float, alerted_at: float | None) -> float:
        return injected_at + self.deadline + GRACE_SECONDS


def build_command(page: Json) -> str:
    """Return the command that accepts the page's offer in the page's namespace."""
    command = find_offer(page)
    return command if " -n " in command else f"{command} -n {page['namespace']}"


class OnCall(Responder):
    """Handles one case. It accepts the first offer after a fault, and only records one after a harmless event."""

    def __init__(self, app: GroupedApplication, deadline: float, harmless_seconds: float) -> None:
        self._app, self._is_harmless = app, app.case.fault.cause is None
        self.deadline = harmless_seconds if self._is_harmless else deadline
        self._earlier_pages: list[Json] = []
        self._earlier_probes = 0
        self._accepted_at = 0.0

    async def observe_baseline(self, app: Application, folder: Path, inject_at: float) -> None:
        if BYSTANDER in app.case.app.shared and not self._is_harmless:
            await asyncio.sleep(inject_at - _BYSTANDER_LEAD_SECONDS - time.time())
            await self._app.shared.change_bystander()
        await asyncio.sleep(inject_at - time.time())
        await app.list_incidents()
        self._earlier_pages, self._earlier_probes = app.list_pages(), len(app.probes)

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        end = time.time() + self.deadline
        async with meanwhile(self._handle_first_offer(seen)):
            while time.time() < end or self._is_recovering():
                await asyncio.sleep(_POLL_SECONDS)
                with suppress(*ERRORS):
                    statuses = [incident.get("status", {}) for incident in await app.list_incidents()]
                    # A fix that is still being verified can be undone.
                    is_verifying = any("execution" in status and not status.get("outcome") for status in statuses)
                    if not self._is_harmless and not is_verifying and await self._has_recovered():
                        return

    def _list_errors(self) -> list[str]:
        return [error for _, error in self._app.probes[self._earlier_probes :]]

    def _is_recovering(self) -> bool:
        if self._is_harmless:
            return False
        return not all(self._list_errors()[-2:]) or time.time() < self._accepted_at + _ROLLOUT_SECONDS

    async def _has_recovered(self) -> bool:
        errors = self._list_errors()
        return any(errors) and not any(errors[-2 * STREAK :]) and not await self._app.list_unready_workloads()

    def _list_offers(self) -> list[Json]:
        return [page for page in self._app.list_pages() if page not in self._earlier_pages and find_offer(page)]

    async def _choose_offer(self) -> Json:
        while not (offers := self._list_offers()):  # noqa: ASYNC110
            await asyncio.sleep(_PAGE_POLL_SECONDS)
        end = time.time() + _APPROVAL_WAIT_SECONDS
        while True:
            requests = [page for page in self._list_offers() if page["event"] == "ApprovalRequired"]
            if requests or time.time() >= end:
                return (requests or offers)[0]
            await asyncio.sleep(_PAGE_POLL_SECONDS)

    async def _handle_first_offer(self, seen: Record) -> None:
        if self._is_harmless:
            return  # The report counts the offers on the saved pages.
        page = await self._choose_offer()
        self._accepted_at = time.time()
        await respond_to_offer(self._app, seen, page, build_command(page), accept=True)


class CaseChecker(OnCall):
    """Checks that a fault breaks the application, alerts and yields to its fix, and that a harmless event passes."""

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        began = time.time()
        if alerts := await self._list_firing_alerts():
            raise Failure(f"{', '.join(alerts)} fired before the fault")
        try:
            if app.case.fault.recovery is None:
                seen.response = await self._check_harmless()
                return
            while not ((alerts := await self._list_firing_alerts()) and all(self._list_errors()[-STREAK:])):  # noqa: ASYNC110
                await asyncio.sleep(_POLL_SECONDS / 2)
            fixed_at = time.time()
            await self._save_logs(folder / "broken.log")
            await app.run_script(app.case.fault.recovery.fix)
            while not await self._has_recovered():  # noqa: ASYNC110
                await asyncio.sleep(_POLL_SECONDS)
            broken = f"{', '.join(alerts)} after {fixed_at - began:.0f} s"
            seen.response = f"{broken}; recovery confirmed {time.time() - fixed_at:.0f} s after the fix"
        finally:
            await self._save_logs(folder / "final.log")

    async def _check_harmless(self) -> str:
        end, alerts = time.time() + self.deadline, set[str]()
        while time.time() < end:
            await asyncio.sleep(_POLL_SECONDS)
            alerts.update(await self._list_firing_alerts())
        if not is_serving(self._list_errors()) or await self._app.list_unready_workloads():
            raise Failure("the application is unhealthy after a harmless event")
        return f"healthy, with {', '.join(sorted(alerts)) or 'no alert'}"

    async def _list_firing_alerts(self) -> list[str]:
        app, monitoring = self._app, self._app.stack.monitoring
        alerts = [alert for namespace in app.list_namespaces() for alert in await monitoring.alerts(namespace)]
        if await monitoring.has_series(
            f'ALERTS{{alertstate="firing",vhost="{app.namespace}",namespace!="{app.namespace}"}}'
        ):
            alerts.append("the broker's alert firing")
        return [alert.removesuffix(" firing") for alert in alerts if alert.endswith(" firing")]

    async def _save_logs(self, path: Path) -> None:
        script = "kubectl logs -n {} --selector=app --all-containers --prefix --ignore-errors --tail=60"
        logs = await self._app.run_script("\n".join(map(script.format, self._app.list_namespaces())), check=False)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(logs.said)

"""Runs one case, and lets a responder handle its page."""

import asyncio
import json
import os
import re
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass
from datetime import datetime
from pathlib import Path

from e2e.harness.api import Json
from e2e.harness.waiting import meanwhile
from e2e.reference.application import ERRORS, Application
from e2e.reference.cases import Case, Fault
from e2e.reference.stack import Stack
from e2e.reverts.score import FIXED, Record, Result, format_report, score
from incident_commander.api.causes import Cause
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE

_POLL_SECONDS, _PAGE_POLL_SECONDS = 10, 0.1
_HEALTHY_PROBES = 6
_REVERT = re.compile(r"kubectl incident revert(?: [0-9a-f]{12})+(?: -n [a-z0-9-]+)?")


@dataclass(frozen=True)
class Timing:
    """The seconds from deployment to fault, and at most from there to the alert and from the alert to the verdict."""

    baseline: float
    alert_timeout: float
    deadline: float

    def get_end(self, injected_at: float, alerted_at: float | None) -> float:
        """Return when to stop waiting for a recovery."""
        return injected_at + self.alert_timeout if alerted_at is None else max(injected_at, alerted_at) + self.deadline


def is_grouped(incident: Json) -> bool:
    """Return True if the operator took the Incident and other workloads' failures for one outage."""
    reasons = {entry["reason"] for entry in incident.get("status", {}).get("timeline", [])}
    return bool(reasons & {Reason.SHARED_CAUSE, Reason.SHARED_CAUSE_GROUPED})


def was_held(incident: Json) -> bool:
    """Return True if the Incident had a likely cause, but stopped because other workloads failed at the same time."""
    status = incident.get("status", {})
    causes = {h["cause"] for h in status.get("hypotheses", []) if h["confidence"] >= MIN_CONFIDENCE}
    return is_grouped(incident) and bool(causes - {Cause.UNKNOWN})


def find_offer(page: Json) -> str:
    """Return the command with which on-call accepts what the page offers, or an empty string."""
    if page["event"] == "ApprovalRequired":
        return f"kubectl incident approve {page['name']}"
    match = _REVERT.search(json.dumps(page)) if page["event"] in ("Escalated", "Recommended") else None
    return match[0] if match else ""


class Responder:
    """Handles pages and scores the result. This one accepts the first offer on a page and does nothing else."""

    name = "reverts"
    faults = Path(__file__).resolve().parent / "faults"
    deadline: float = 360
    models: Path | None = None

    def accepts(self, case: Case) -> bool:
        """Return True if the responder can be scored on the case."""
        return True

    async def prepare(self, stack: Stack, policy: Json) -> None:
        """Create what all trials share, and adjust the RemediationPolicy's spec."""

    async def grant_access(self, app: Application) -> None:
        """Create RoleBindings before the deployment, so that they are not changes near the fault."""

    async def observe_baseline(self, app: Application, folder: Path, inject_at: float) -> None:
        """Examine the healthy application. The fault waits for this call to return."""

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        """Return when the trial is finished. The call is cancelled at the deadline. ``folder`` receives logs."""
        async with meanwhile(_accept_first_offer(app, seen)):
            while not await _has_recovered(app):  # noqa: ASYNC110
                await asyncio.sleep(_POLL_SECONDS)

    def score(self, fault: Fault, seen: Record) -> tuple[str, bool]:
        """Return the trial's result, and whether it is correct."""
        result = score(fault, seen)
        return result, result in (*FIXED, Result.LEFT_ALONE)

    def format_report(self, trials: Sequence[tuple[Case, Record]]) -> str:
        """Return the report of all trials."""
        return format_report(trials)


async def run_trial(
    app: Application, responder: Responder, folder: Path, timing: Timing, earlier: Sequence[asyncio.Task[None]]
) -> Record:
    """Inject the fault once the ``earlier`` trials have ended, save a record in ``folder`` and delete the namespace."""
    seen, injected_at = Record(), time.time() + timing.baseline
    alerted_at = app.stack.relay.first_alert_at
    try:
        await responder.grant_access(app)
        await app.deploy()
        await app.wait_until_healthy()
        async with meanwhile(app.send_traffic()):
            await responder.observe_baseline(app, folder, injected_at)
            await asyncio.sleep(injected_at - time.time())
            await asyncio.gather(*earlier)
            await app.wait_until_healthy()
            injected_at = time.time()
            await app.run_script(app.case.fault.inject)
            app.stack.say(f"{app.case.name}: injected in {app.namespace}")
            async with meanwhile(responder.respond(app, seen, folder)) as response:
                while not response.done() and time.time() < timing.get_end(injected_at, alerted_at.get(app.namespace)):
                    seen.loads.append(round(os.getloadavg()[0], 1))
                    await asyncio.wait([response], timeout=_POLL_SECONDS)
        seen.unready = await app.list_unready_workloads()
        check = await app.run_script(app.case.fault.check, check=False)
        seen.check_output = check.said
        if check.code:
            seen.unready.append("check")
    except ERRORS as error:
        seen.error = str(error) or type(error).__name__
    await app.observe(seen, injected_at)
    seen.was_held = any(map(was_held, await app.list_incidents()))
    await app.save_diagnostics(folder, asdict(seen))
    await app.delete()
    return seen


async def _has_recovered(app: Application) -> bool:
    errors = [error for _, error in app.probes]
    if not app.list_delivered_alerts() or not any(errors) or any(errors[-_HEALTHY_PROBES:]):
        return False
    return not await app.list_unready_workloads()


async def _accept_first_offer(app: Application, seen: Record) -> None:
    while not (page := next(filter(find_offer, app.stack.relay.pages[app.namespace]), None)):  # noqa: ASYNC110
        await asyncio.sleep(_PAGE_POLL_SECONDS)
    await respond_to_offer(app, seen, page, find_offer(page), accept=not app.case.fault.coincidence)


async def respond_to_offer(app: Application, seen: Record, page: Json, command: str, *, accept: bool) -> None:
    """Run the command for the page's offer, confirm or decline its preview, and record the output."""
    seen.offer, offered_at = command, time.time()
    for incident in await app.list_incidents():
        if incident["metadata"]["name"] == page["name"]:
            created = datetime.fromisoformat(incident["metadata"]["creationTimestamp"])
            seen.seconds_to_offer = round(offered_at - created.timestamp(), 1)
    answer = "y" if accept else "n"
    try:
        with suppress(*ERRORS):
            await app.run_script(f'cd "$SCRATCH"; echo {answer} > answer; exec {seen.offer} < answer > response 2>&1')
    finally:
        seen.response = (await app.run_script('cat "$SCRATCH/response"', check=False)).out

"""Records the diagnoses of a case's healthy periods and fault, or checks the case without the operator."""

import asyncio
import json
import time
from contextlib import suppress
from pathlib import Path

from e2e.harness.api import Json
from e2e.harness.waiting import Failure, meanwhile
from e2e.reference.application import ERRORS, Application
from e2e.reference.judge import is_serving
from e2e.reference.recording import Recording
from e2e.reverts.score import Record
from e2e.reverts.trial import Responder, find_offer

_POLL_SECONDS = 3
_MAX_PAGE_WAIT_SECONDS = 150
_PERIOD_FRACTION = 0.23
"""The part of the baseline that each healthy period takes, and that separates the last one from the fault."""


class Observer(Responder):
    """Records each healthy period and the fault, and then approves the first plan."""

    def __init__(self, baseline: float) -> None:
        self._period_seconds = baseline * _PERIOD_FRACTION

    async def observe_baseline(self, app: Application, folder: Path, inject_at: float) -> None:
        periods = app.case.fault.healthy
        for index, period in enumerate(periods):
            await asyncio.sleep(inject_at - (len(periods) - index + 1) * self._period_seconds - time.time())
            await app.run_script(period.change)
            await asyncio.sleep(self._period_seconds)
            await app.wait_until_healthy()
            await self._record_period(app, folder / f"healthy-{index + 1}.json", period.title)
        await asyncio.sleep(inject_at - time.time())
        before = {"incidents": await app.list_incidents(), "pages": app.stack.relay.pages[app.namespace]}
        _write_json(folder / "before.json", before)

    async def _record_period(self, app: Application, path: Path, title: str) -> None:
        await _record(app, path, time.time(), healthy_title=title)

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        injected_at, pages = time.time(), app.stack.relay.pages[app.namespace]
        before = json.loads((folder / "before.json").read_text())
        earlier_pages = len(before["pages"])
        async with meanwhile(_save_first_diagnoses(app, folder / "first.json")):
            while not pages[earlier_pages:] and time.time() < injected_at + _MAX_PAGE_WAIT_SECONDS:  # noqa: ASYNC110
                await asyncio.sleep(_POLL_SECONDS)
            await _record(app, folder / "fault.json", injected_at)
            while True:
                requests = [page for page in pages[earlier_pages:] if page["event"] == "ApprovalRequired"]
                if requests and not seen.offer:
                    seen.offer = find_offer(requests[0])
                    approval = await app.run_script(f"echo y | {seen.offer}", check=False)
                    (folder / "approval.txt").write_text(approval.said)
                outcomes = [incident.get("status", {}).get("outcome") for incident in await app.list_incidents()]
                await asyncio.sleep(2 * _POLL_SECONDS)  # The last page follows the outcome.
                if pages[earlier_pages:] and all(outcomes) and (seen.offer or app.list_delivered_alerts()):
                    seen.response = "finished"
                    return


class CaseChecker(Observer):
    """Checks that the healthy periods raise no alert, and that the fault breaks the application and raises one."""

    async def _record_period(self, app: Application, path: Path, title: str) -> None:
        if alerts := await _list_firing_alerts(app):
            raise Failure(f"{title}: {', '.join(alerts)}")

    async def respond(self, app: Application, seen: Record, folder: Path) -> None:
        injected_at = time.time()
        while not ((alerts := await _list_firing_alerts(app)) and await _is_broken(app)):  # noqa: ASYNC110
            await asyncio.sleep(_POLL_SECONDS)
        seen.response = f"broken, with {', '.join(alerts)} after {time.time() - injected_at:.0f} s"
        logs = await app.run_script("kubectl logs --selector=app --prefix --ignore-errors --tail=2000")
        (folder / "pods.log").write_text(logs.out)


async def _list_firing_alerts(app: Application) -> list[str]:
    return [alert for alert in await app.stack.monitoring.alerts(app.namespace) if alert.endswith(" firing")]


async def _is_broken(app: Application) -> bool:
    return not is_serving([error for _, error in app.probes]) or bool(await app.list_unready_workloads())


async def _record(app: Application, path: Path, since: float, healthy_title: str = "") -> None:
    """Save a live diagnosis with the client's view at ``path``, and a recording for `make bench-cases`."""
    monitoring = app.stack.monitoring
    urls = f"--prometheus-url={monitoring.prometheus} --alertmanager-url={monitoring.alertmanager}"
    try:
        ran = await app.run_script(f'incident-commander diagnose -n "$NAMESPACE" -o json {urls}', check=False)
        sample = {"broken": await _is_broken(app), "alerts": await _list_firing_alerts(app), "stderr": ran.err}
        _write_json(path, {**sample, "report": json.loads(ran.out or "{}")})
        recording = Recording(app, path.parents[1] / "recordings" / f"{app.case.name}-{path.stem}")
        await recording.save(since, healthy_title=healthy_title)
    except ERRORS as error:
        app.stack.say(f"{app.case.name}: the recording {path.stem} is incomplete: {error!r}")


async def _save_first_diagnoses(app: Application, path: Path) -> None:
    """Save each Incident as it was when it first had a hypothesis, until cancelled."""
    first: dict[str, Json] = {}
    while True:
        with suppress(*ERRORS):
            for incident in await app.list_incidents():
                if incident.get("status", {}).get("hypotheses") and incident["metadata"]["uid"] not in first:
                    first[incident["metadata"]["uid"]] = incident
                    _write_json(path, list(first.values()))
        await asyncio.sleep(_POLL_SECONDS)


def _write_json(path: Path, content: object) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(content, indent=1))

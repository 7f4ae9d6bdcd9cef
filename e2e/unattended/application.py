"""One running copy of an application that Helm installs, with its users' traffic and its pages."""

import asyncio
import itertools
import json
import shlex
import time
from dataclasses import replace
from datetime import datetime
from pathlib import Path

from e2e.harness.api import Json
from e2e.harness.commands import Ran
from e2e.harness.waiting import Failure, NotYet, wait_for
from e2e.reference.application import TRAFFIC_SECONDS, Application
from e2e.reference.cases import Case, Request
from e2e.reference.judge import Observation
from e2e.reference.stack import Stack
from e2e.reverts.trial import is_grouped
from e2e.unattended.pager import Pager, list_openings
from e2e.unattended.score import Details, Job

HERE = Path(__file__).resolve().parent
_FUNCTIONS = ("functions.sh", "pipelines/functions.sh")
_PROBES_AFTER_CHECK = 20
_REQUESTS_PER_SECOND = 2
_FIRST_REQUEST_WEIGHT = 7
"""Users send the first request this many times as often as each other one, which can cost more CPU."""
_CASE_REQUEST_WEIGHT = 2
"""A request that a case adds is about a fifth of the traffic."""


class HelmApplication(Application):
    """A case's namespace. Its name is reserved at once, so that all policies exist before the first trial."""

    def __init__(self, stack: Stack, case: Case, pager: Pager, declaration: str | None = None) -> None:
        app = case.app.model_copy(update={"requests": [*case.app.requests, *case.fault.requests]})
        super().__init__(stack, replace(case, app=app), stack.reserve_namespace("apps"))
        folders = {"CHARTS": str(HERE / "charts"), "LAYOUTS": str(HERE / "pipelines/layouts")}
        self.variables = {**case.app.values, **case.fault.values, **folders}
        self._pager, self._declaration = pager, declaration
        self._incidents: dict[str, Json] = {}
        self._details = Details()
        first, *others = case.app.requests
        added = [*case.fault.requests, *case.fault.retired]
        self._traffic = [first] * _FIRST_REQUEST_WEIGHT + others + added * _CASE_REQUEST_WEIGHT
        self.responses: list[tuple[float, str]] = []
        """The time and error of each user's request, except those to a retired endpoint."""
        self.retired_error = ""
        """The error of the latest request to a retired endpoint."""

    async def deploy(self, install: str = "") -> None:
        await self.stack.create_reserved_namespace(self.namespace, self._declaration)
        await super().deploy(install or self.case.app.install)

    async def run_script(self, script: str, *, check: bool = True) -> Ran:
        sources = "".join(f". {shlex.quote(str(HERE / name))}\n" for name in _FUNCTIONS)
        return await super().run_script(sources + script, check=check)

    async def send_traffic(self) -> None:
        """Probe, and send the users' requests however slowly the application responds, until cancelled."""
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(super().send_traffic())
            for request in itertools.cycle(self._traffic):
                tasks.create_task(self._record_response(request))
                await asyncio.sleep(1 / _REQUESTS_PER_SECOND)

    async def _record_response(self, request: Request) -> None:
        sent_at, error = time.time(), await self._send(request)
        if request in self.case.fault.retired:
            self.retired_error = error
        else:
            self.responses.append((sent_at, error))

    async def _query_first_alert(self, since: float) -> float | None:
        """Return the seconds from ``since`` until a warning or critical alert of the namespace first fired."""
        alerts = f'ALERTS{{namespace="{self.namespace}",alertstate="firing",severity=~"warning|critical"}}'

        async def query() -> float | None:
            window = max(round(time.time() - since), 1)
            try:
                return await self.stack.monitoring.read_value(f"min(min_over_time(timestamp({alerts})[{window}s:5s]))")
            except Failure as error:
                raise NotYet(str(error)) from error

        fired_at = await wait_for("Prometheus", query, seconds=90, say=self.stack.say, every=5)
        return None if fired_at is None else round(fired_at - since, 1)

    async def list_incidents(self) -> list[Json]:
        opened = await super().list_incidents()
        self._incidents |= {incident["metadata"]["uid"]: incident for incident in opened}
        return opened

    def list_triggers(self) -> list[Json]:
        """Return the pager's triggers for the Incidents that have been listed."""
        return [event for event in self._list_events() if event["event_action"] == "trigger"]

    def _list_events(self) -> list[Json]:
        return [event for event in self._pager.events if any(uid in event["dedup_key"] for uid in self._incidents)]

    def list_messages(self) -> list[Json]:
        """Return the chat's messages about the Incidents that have been listed."""
        names = {(item["metadata"]["namespace"], item["metadata"]["name"]) for item in self._incidents.values()}
        return [message for message in self._pager.messages if (message.get("namespace"), message.get("name")) in names]

    def list_requests(self) -> list[Json]:
        """Return the pages, and the approval requests in the chat, in the order of their arrival."""
        approvals = [message for message in self.list_messages() if message["event"] == "ApprovalRequired"]
        return sorted([*self.list_triggers(), *approvals], key=lambda request: request["receivedAt"])

    async def observe(self, seen: Observation, injected_at: float) -> None:
        await super().observe(seen, injected_at)

        def add_time(items: list[Json]) -> list[tuple[float, Json]]:
            return [(round(item["receivedAt"] - injected_at, 1), item) for item in items]

        self._details = Details(
            namespace=self.namespace,
            incidents=sorted(_get_creation_time(item, injected_at) for item in self._incidents.values()),
            failed_requests=sorted(round(at - injected_at, 1) for at, error in self.responses if error),
            alert_fired_at=await self._query_first_alert(injected_at),
            pages=add_time(self.list_triggers()),
            openings=[at for at, _ in add_time(list_openings(self._list_events()))],
            messages=add_time(self.list_messages()),
            was_grouped=any(map(is_grouped, self._incidents.values())),
            job=self._read_job(),
            hooks=await self._list_hook_starts(injected_at),
            error_after_check=await self._probe_after_check() if self.case.fault.check and not seen.error else "",
        )

    def _read_job(self) -> Job | None:
        if not (self._scratch / "job.log").exists():
            return None
        result = self._scratch / "job.json"
        code, seconds = json.loads(result.read_text()) if result.exists() else (None, None)
        return Job(exit_code=code, seconds=seconds, log=(self._scratch / "job.log").read_text())

    async def _list_hook_starts(self, origin: float) -> list[float]:
        jobs = await self.stack.api.items(f"/apis/batch/v1/namespaces/{self.namespace}/jobs")
        return [
            _get_creation_time(job, origin)
            for job in jobs
            if "post-upgrade" in job["metadata"].get("annotations", {}).get("helm.sh/hook", "")
        ]

    async def _probe_after_check(self) -> str:
        """Return the error of a request, unless fewer than one probe in ten fails."""
        await asyncio.sleep(TRAFFIC_SECONDS)  # Proxies find the new pods.
        errors = [error for _ in range(_PROBES_AFTER_CHECK) if (error := await self.probe())]
        return errors[0] if len(errors) * 10 >= _PROBES_AFTER_CHECK else ""

    async def save_diagnostics(self, folder: Path, observation: Json) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "details.json").write_text(self._details.model_dump_json(indent=1))
        lines = (
            f"{name}: {line}\n"
            for name, program in self.stack.operator.programs.items()
            if program.log.exists()
            for line in program.log.read_text(errors="replace").splitlines()
            if self.namespace in line
        )
        (folder / "operator.log").write_text(await asyncio.to_thread("".join, lines))
        script = "kubectl logs --selector=app.kubernetes.io/name --all-containers --prefix --ignore-errors --tail=40"
        (folder / "pods.log").write_text((await self.run_script(script, check=False)).said)
        await super().save_diagnostics(folder, observation)


def _get_creation_time(obj: Json, origin: float) -> float:
    """Return the seconds from ``origin`` until the object was created."""
    return round(datetime.fromisoformat(obj["metadata"]["creationTimestamp"]).timestamp() - origin, 1)

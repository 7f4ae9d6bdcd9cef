"""One running copy of an application that spans several namespaces, with its users' traffic."""

import asyncio
import itertools
import json
import random
import shlex
import time
from collections.abc import Callable, Coroutine
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlencode

from e2e.cluster.parts.layout import NODE_ADDRESS
from e2e.dependencies.messages import Messages, read_number
from e2e.dependencies.score import Details, describe_incident
from e2e.dependencies.shared import BYSTANDER, HERE, Shared
from e2e.harness.api import Json, incidents
from e2e.harness.audit import AuditLog
from e2e.harness.commands import Ran
from e2e.recovery.policy import DETECTED_PREFIX
from e2e.reference.application import ERRORS, Application, list_writes
from e2e.reference.cases import Case
from e2e.reference.judge import Observation
from e2e.reference.stack import Stack

_REQUESTS_PER_SECOND = 2
_CHRONIC_ERROR_RATIO = 0.012
_SCANNED_PATHS = ("/.env", "/wp-login.php", "/.git/config", "/admin", "/phpmyadmin/index.php", "/backup.zip")


def list_shared_roles(case: Case) -> list[str]:
    """Return the shared namespaces that the case uses."""
    return [role for role in case.app.shared if role not in case.fault.colocated]


class GroupedApplication(Application):
    """A case's namespaces. Their names are reserved at once, so that the policy can declare their group."""

    def __init__(self, stack: Stack, case: Case, shared: Shared, webhook_port: int) -> None:
        super().__init__(stack, case, stack.reserve_namespace(DETECTED_PREFIX))
        self.shared = shared
        self._roles = {"NAMESPACE": self.namespace} | {
            role: stack.reserve_namespace(DETECTED_PREFIX)
            for role in case.app.namespaces
            if role not in case.fault.colocated
        }
        self._servers = {role: shared.namespaces[role] for role in list_shared_roles(case) if role != BYSTANDER}
        markers = {namespace: shared.markers.create(namespace) for namespace in self._roles.values()}
        own = self._roles | dict.fromkeys(case.fault.colocated, self.namespace)
        self.variables = {**case.app.values, **case.fault.values, **shared.namespaces, **own}
        self.variables |= {f"{role}_MARKER": markers[namespace] for role, namespace in own.items()}
        self.variables["MARKER"] = markers[self.namespace]
        self.messages = Messages(self._scratch / "stall")
        self.details = Details()
        self._webhook = f"http://{NODE_ADDRESS}:{webhook_port}/{self.namespace}"
        self._ids = itertools.count(1)
        self._server_incidents: set[tuple[str, str]] = set()

    def list_namespaces(self) -> list[str]:
        return list(self._roles.values())

    def list_group(self) -> list[str]:
        """Return the case's namespaces and those of the shared servers that it uses."""
        return [*self._roles.values(), *self._servers.values()]

    async def deploy(self, install: str = "apply manifests.yaml") -> None:
        for namespace in self.list_namespaces():
            await self.stack.create_reserved_namespace(namespace)
        self._scratch.mkdir(exist_ok=True)
        substitutions = (f"s|[$]{{{name}}}|{value}|g\n" for name, value in self.variables.items())
        (self._scratch / "variables.sed").write_text("".join(substitutions))
        self.variables["RABBITMQ_API"] = self.shared.rabbitmq_api
        await super().deploy(self.case.app.install or install)

    async def run_script(self, script: str, *, check: bool = True) -> Ran:
        return await super().run_script(f". {shlex.quote(str(HERE / 'functions.sh'))}\n{script}", check=check)

    async def delete(self) -> None:
        with suppress(*ERRORS):
            await self.run_script(self.case.app.cleanup, check=False)
        await super().delete()

    async def probe(self) -> str:
        if not self.case.app.queued:
            return await super().probe()
        return await self._send_as_user() or self.messages.find_problem(time.time())

    async def send_traffic(self) -> None:
        """Probe, and send the users' and the scanner's requests, until cancelled."""
        rate = _REQUESTS_PER_SECOND
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self._repeat(tasks, "traffic", rate, lambda: self._send_as_user(_CHRONIC_ERROR_RATIO)))
            tasks.create_task(self._repeat(tasks, "scan", 0, self._send_as_scanner))
            await super().send_traffic()

    async def _repeat(
        self, tasks: asyncio.TaskGroup, file: str, default: float, send: Callable[[], Coroutine[None, None, str]]
    ) -> None:
        """Send at the rate in the scratch file, however slowly the application responds."""
        due = time.time()
        while True:
            if rate := read_number(self._scratch / file, default):
                tasks.create_task(send())
            due = max(due + 1 / (rate or 1), time.time() - 2)
            await asyncio.sleep(due - time.time())

    async def _send_as_user(self, error_ratio: float = 0) -> str:
        number, request = next(self._ids), random.choice(self.case.app.requests)
        query = {"id": str(number), "ref": "café" if random.random() < error_ratio else "web"}
        if self.case.app.queued:
            query["callback"] = f"{self._webhook}/{number}"
        sent_at = time.time()
        error = await self._send(request.model_copy(update={"path": f"{request.path}?{urlencode(query)}"}))
        if self.case.app.queued and not error:
            self.messages.sent[number] = sent_at
        return error

    async def _send_as_scanner(self) -> str:
        return await self._send(self.case.app.requests[0].model_copy(update={"path": random.choice(_SCANNED_PATHS)}))

    def _is_mentioned(self, document: object) -> bool:
        """Return True if the document names one of the namespaces, as a virtual host's or a database's name does."""
        text = json.dumps(document)
        return any(namespace in text for namespace in self.list_namespaces())

    async def list_incidents(self) -> list[Json]:
        """List the case's Incidents, including those in a shared server's namespace, and record their leaks."""
        api, opened = self.stack.api, await super().list_incidents()
        for namespace in self.list_namespaces()[1:]:
            opened += await api.items(incidents(namespace))
        for namespace in self._servers.values():
            own = [item for item in await api.items(incidents(namespace)) if self._is_mentioned(item["spec"])]
            self._server_incidents |= {(namespace, incident["metadata"]["name"]) for incident in own}
            opened += own
        self.details.leaks |= self.shared.markers.find_leaks(opened, self.list_pages())
        return opened

    def list_pages(self) -> list[Json]:
        pages = [page for namespace in self._servers.values() for page in self.stack.relay.pages[namespace]]
        return super().list_pages() + [p for p in pages if (p["namespace"], p["name"]) in self._server_incidents]

    def list_webhooks(self) -> list[Json]:
        webhooks = [hook for namespace in self._servers.values() for hook in self.stack.relay.webhooks[namespace]]
        return super().list_webhooks() + list(filter(self._is_mentioned, webhooks))

    async def list_operator_writes(self, audit: AuditLog, origin: float) -> list[tuple[float, str]]:
        """Include a shared server's writes if the case has an Incident in its namespace."""
        servers = await list_writes(audit, sorted({namespace for namespace, _ in self._server_incidents}), origin)
        return sorted(await super().list_operator_writes(audit, origin) + [write for write in servers if write[0] > 0])

    async def observe(self, seen: Observation, injected_at: float) -> None:
        await super().observe(seen, injected_at)
        roles = self._roles | self._servers
        self.details.incidents = [describe_incident(item, injected_at, roles) for item in await self.list_incidents()]
        self.details.namespaces = roles
        self.details.messages_sent, self.details.messages_lost = len(self.messages.sent), self.messages.count_lost()

    async def save_diagnostics(self, folder: Path, observation: Json) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "details.json").write_text(self.details.model_dump_json(indent=1))
        (folder / "pages.json").write_text(json.dumps(self.list_pages(), indent=1))
        await super().save_diagnostics(folder, observation)

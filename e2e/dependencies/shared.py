"""The namespaces that cases share: RabbitMQ, PostgreSQL and a bystander that is in no group."""

import asyncio
import json
import time
from collections.abc import Iterable
from pathlib import Path
from string import Template

from e2e.dependencies.leaks import Markers
from e2e.dependencies.score import SharedRecord, describe_incident
from e2e.harness.api import incidents
from e2e.harness.commands import run
from e2e.recovery.policy import DETECTED_PREFIX
from e2e.reference.application import list_writes
from e2e.reference.stack import Stack

HERE = Path(__file__).resolve().parent
BYSTANDER = "BYSTANDER"
_BYSTANDER_WORKLOAD, _BYSTANDER_SETTING = "atlas-tiles", "TILESET_EDITION"
_WORKLOADS = {
    "RABBITMQ": "statefulset/rabbitmq",
    "POSTGRES": "statefulset/postgres",
    BYSTANDER: f"deployment/{_BYSTANDER_WORKLOAD}",
}


class Shared:
    """The shared namespaces, by the variable that names each in manifests and scripts."""

    def __init__(self, stack: Stack, roles: Iterable[str]) -> None:
        self._stack, self._started_at = stack, time.time()
        self.namespaces = {role: stack.reserve_namespace(DETECTED_PREFIX) for role in sorted(set(roles))}
        self.markers = Markers()
        self._values = {role: self.markers.create(namespace) for role, namespace in self.namespaces.items()}
        self.rabbitmq_api = ""
        if bystander := self.namespaces.get(BYSTANDER):
            self.markers.add(bystander, "workload name", _BYSTANDER_WORKLOAD)
            self.markers.add(bystander, "change", _BYSTANDER_SETTING)

    async def start(self) -> None:
        await asyncio.gather(*map(self._deploy, self.namespaces))
        if namespace := self.namespaces.get("RABBITMQ"):
            service = await self._stack.api.get(f"/api/v1/namespaces/{namespace}/services/rabbitmq")
            self.rabbitmq_api = f"http://{service['spec']['clusterIP']}:15672/api"

    async def _deploy(self, role: str) -> None:
        await self._stack.create_reserved_namespace(namespace := self.namespaces[role])
        template = Template((HERE / "shared" / f"{role.lower()}.yaml").read_text())
        manifests = template.safe_substitute(MARKER=self._values[role], MAX_CONNECTIONS=100)
        await run("kubectl", "apply", "-n", namespace, "--filename=-", stdin=manifests)
        await run("kubectl", "rollout", "status", "-n", namespace, _WORKLOADS[role], seconds=300)

    async def change_bystander(self) -> None:
        """Roll out a harmless setting, which would be a suspect if the bystander were in the caller's group."""
        setting = f"{_BYSTANDER_SETTING}={self._values[BYSTANDER]}-{time.time():.0f}"
        await run("kubectl", "set", "env", "-n", self.namespaces[BYSTANDER], _WORKLOADS[BYSTANDER], setting)

    async def save(self, folder: Path) -> None:
        """Save all Incidents, pages and writes of these namespaces, including those that belong to no case."""
        stack, names = self._stack, list(self.namespaces.values())
        opened = [incident for name in names for incident in await stack.api.items(incidents(name))]
        pages = [page for name in names for page in stack.relay.pages[name]]
        record = SharedRecord(
            incidents=[describe_incident(incident, self._started_at, self.namespaces) for incident in opened],
            writes=await list_writes(stack.audit, names, self._started_at),
            leaks=sorted(self.markers.find_leaks(opened, pages)),
        )
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "incidents.json").write_text(json.dumps(opened, indent=1))
        (folder / "pages.json").write_text(json.dumps(pages, indent=1))
        (folder / "details.json").write_text(record.model_dump_json(indent=1))

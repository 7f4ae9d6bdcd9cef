"""One running copy of an application, as its users and its owners see it."""

import asyncio
import json
import os
import shlex
import time
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path

import aiohttp
import yaml

from e2e.cluster.parts import layout
from e2e.harness.api import Json, incidents
from e2e.harness.audit import AuditLog
from e2e.harness.commands import Ran, run
from e2e.harness.evidence import timeline
from e2e.harness.waiting import Failure, NotYet, wait_for
from e2e.reference.cases import Case, Endpoint, Request
from e2e.reference.judge import Observation
from e2e.reference.stack import Stack
from incident_commander.api.names import OPERATOR_NAMESPACE

ERRORS = (Failure, aiohttp.ClientError, TimeoutError)
TRAFFIC_SECONDS = 10
_SCRIPT_SECONDS = 300
_START_SECONDS = 480
_POLL_SECONDS = 20
_APPLY = 'sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | kubectl apply --filename=-'


class Application:
    """A case's application in its own namespace."""

    def __init__(self, stack: Stack, case: Case, namespace: str) -> None:
        self.stack, self.case, self.namespace = stack, case, namespace
        self._kubeconfig = stack.monitoring.private / f"{namespace}.kubeconfig"
        self._scratch = stack.monitoring.private / namespace
        self._addresses: dict[str, str] = {}
        self.variables: dict[str, str] = {}
        """Additional environment variables for the scripts."""
        self.probes: list[tuple[float, str]] = []

    async def deploy(self, install: str = _APPLY) -> None:
        """Install the application, by default with a client-side apply as most users do, and run the case's set-up."""
        self._scratch.mkdir(exist_ok=True)
        config = yaml.safe_load(layout.KUBECONFIG.read_text())
        config["contexts"][0]["context"]["namespace"] = self.namespace
        self._kubeconfig.write_text(yaml.safe_dump(config))
        await self.run_script(self.case.fault.install or install)
        await self.run_script(self.case.fault.setup)
        await self._resolve_services()

    async def _resolve_services(self) -> None:
        services = await self.stack.api.items(f"/api/v1/namespaces/{self.namespace}/services")
        self._addresses |= {service["metadata"]["name"]: service["spec"].get("clusterIP", "") for service in services}

    async def run_script(self, script: str, *, check: bool = True) -> Ran:
        """Run a shell script in the application's folder, with its namespace as kubectl's default."""
        environment = {
            **self.variables,
            "KUBECONFIG": str(self._kubeconfig),
            "NAMESPACE": self.namespace,
            "SCRATCH": str(self._scratch),
            "MISSING_IMAGE": f"{self.stack.registry}/apps/{self.case.fault.app}:2.0.1",
        }
        script = f"cd {shlex.quote(os.fspath(self.case.folder))}\n{script}"
        return await run("sh", "-ec", script, env=environment, seconds=_SCRIPT_SECONDS, check=check)

    def get_url(self, endpoint: Endpoint) -> str:
        """Return the base URL of a Service."""
        return f"http://{self._addresses[endpoint.service]}:{endpoint.port}"

    async def probe(self) -> str:
        """Send the client's requests and return the first error, or an empty string."""
        for request in self.case.app.requests:
            errors = await asyncio.gather(*(self._send(request) for _ in range(request.count)))
            if error := next(filter(None, errors), ""):
                return f"{request.method} {request.service}{request.path}: {error}"
        return ""

    async def _send(self, request: Request) -> str:
        try:
            async with self.stack.session.request(
                request.method,
                self.get_url(request) + request.path,
                data=request.body or None,
                headers=request.headers,
                timeout=aiohttp.ClientTimeout(total=request.seconds),
                allow_redirects=False,
            ) as response:
                text = await response.text(errors="replace")
        except (aiohttp.ClientError, TimeoutError) as error:
            return type(error).__name__
        if response.status // 100 != 2:
            return f"HTTP {response.status}"
        return "" if request.contains in text else f"the response lacks {request.contains!r}"

    def list_namespaces(self) -> list[str]:
        """Return the namespaces that belong to this copy alone."""
        return [self.namespace]

    async def list_unready_workloads(self) -> list[str]:
        """Return the Deployments and StatefulSets that are not fully rolled out and ready."""
        return [
            f"{resource}/{workload['metadata']['name']}"
            for namespace in self.list_namespaces()
            for resource in ("deployments", "statefulsets")
            for workload in await self.stack.api.items(f"/apis/apps/v1/namespaces/{namespace}/{resource}")
            if not is_rolled_out(workload)
        ]

    async def wait_until_healthy(self) -> None:
        """Wait until all workloads are ready and the client is served."""

        async def check() -> None:
            if problem := ", ".join(await self.list_unready_workloads()) or await self.probe():
                raise NotYet(problem)

        say = self.stack.say.named(self.case.name)
        await wait_for(self.namespace, check, seconds=_START_SECONDS, say=say, every=_POLL_SECONDS)

    async def send_traffic(self) -> None:
        """Probe until cancelled, appending each time and error to ``probes``."""
        while True:
            sent_at = time.time()
            self.probes.append((sent_at, error := await self.probe()))
            if error:
                with suppress(*ERRORS):
                    await self._resolve_services()  # A re-created Service has a new address.
            await asyncio.sleep(sent_at + TRAFFIC_SECONDS - time.time())

    async def list_incidents(self) -> list[Json]:
        """List the Incidents for this namespace's alerts, including any that went to the operator's namespace."""
        namespace, api = self.namespace, self.stack.api
        misplaced = [
            incident
            for incident in await api.items(incidents(OPERATOR_NAMESPACE))
            if any(alert["labels"].get("namespace") == namespace for alert in incident["spec"].get("alerts", []))
        ]
        return [*await api.items(incidents(namespace)), *misplaced]

    async def list_operator_writes(self, audit: AuditLog, origin: float) -> list[tuple[float, str]]:
        """Return the seconds since ``origin`` and the RESOURCE/NAME of each write by the operator."""
        return await list_writes(audit, self.list_namespaces(), origin)

    def list_delivered_alerts(self) -> list[str]:
        """Return the names of the alerts that reached the operator."""
        return sorted({alert["labels"]["alertname"] for hook in self.list_webhooks() for alert in hook["alerts"]})

    def list_webhooks(self) -> list[Json]:
        return [webhook for namespace in self.list_namespaces() for webhook in self.stack.relay.webhooks[namespace]]

    def list_pages(self) -> list[Json]:
        return [page for namespace in self.list_namespaces() for page in self.stack.relay.pages[namespace]]

    async def observe(self, seen: Observation, injected_at: float) -> None:
        """Add the Incidents, pages, probes and writes since the fault to ``seen``."""
        namespace, relay = self.namespace, self.stack.relay
        opened = await self.list_incidents()
        statuses = [incident.get("status", {}) for incident in opened]
        seen.outcomes = [status.get("outcome") or status.get("phase", "Pending") for status in statuses]
        seen.pages, seen.alerts = self.list_pages(), self.list_delivered_alerts()
        paged = {page["name"] for page in seen.pages}
        seen.linked = sum(
            "cascade" in status and "execution" not in status and incident["metadata"]["name"] not in paged
            for incident, status in zip(opened, statuses, strict=True)
        )
        if namespace in relay.first_alert_at:
            seen.alerted_at = round(relay.first_alert_at[namespace] - injected_at, 1)
        if opened:
            first = min(opened, key=lambda incident: incident["metadata"]["creationTimestamp"])
            target = first["spec"].get("targetRef", {})
            seen.target = f"{target['kind']}/{target['name']}" if target.get("namespace") == namespace else ""
        seen.probes = [(round(at - injected_at, 1), error) for at, error in self.probes]
        seen.writes = await self.list_operator_writes(self.stack.audit, injected_at)

    async def save_diagnostics(self, folder: Path, observation: Json) -> None:
        """Save the observation with the namespace's Incidents, webhooks, pods and events."""
        folder.mkdir(parents=True, exist_ok=True)
        opened = await self.list_incidents()
        files = {"observation": observation, "incidents": opened, "webhooks": self.list_webhooks()}
        for name, content in files.items():
            (folder / f"{name}.json").write_text(json.dumps(content, indent=1))
        (folder / "timeline.txt").write_text("".join(f"{i['metadata']['name']}\n{timeline(i)}\n" for i in opened))
        (folder / "pods.txt").write_text((await self.run_script("kubectl get pods,events", check=False)).said)

    async def delete(self) -> None:
        """Run the case's clean-up, and delete the namespace unless KEEP is set."""
        await self.run_script(self.case.fault.cleanup, check=False)
        if not os.environ.get("KEEP"):
            for namespace in self.list_namespaces():
                await self.stack.api.delete(f"/api/v1/namespaces/{namespace}")


async def list_writes(audit: AuditLog, namespaces: Sequence[str], origin: float) -> list[tuple[float, str]]:
    """Return the seconds since ``origin`` and the RESOURCE/NAME of the operator's writes to the namespaces."""
    writes = []
    for namespace in namespaces:
        cost = await asyncio.to_thread(audit.cost, namespace, [], OPERATOR_NAMESPACE)
        for write in cost.to_workloads():
            at = datetime.fromisoformat(write.received_at).timestamp() - origin
            writes.append((round(at, 1), f"{write.resource.partition('/')[0]}/{write.name}"))
    return writes


def is_rolled_out(workload: Json) -> bool:
    counts = {workload["status"].get(key, 0) for key in ("replicas", "readyReplicas", "updatedReplicas")}
    return counts == {workload["spec"]["replicas"]}

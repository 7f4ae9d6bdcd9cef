"""One running copy of an application, as its users and its owners see it."""

from __future__ import annotations

import os
import shlex

import aiohttp
import yaml

from e2e.cluster.parts import layout
from e2e.harness.api import Json
from e2e.harness.commands import Ran, run
from e2e.reference.cases import Case, Endpoint, Request
from e2e.reference.stack import Stack

_SCRIPT_SECONDS = 300


class Application:
    """A case's application in its own namespace."""

    def __init__(self, stack: Stack, case: Case, namespace: str) -> None:
        self.stack, self.case, self.namespace = stack, case, namespace
        self._kubeconfig = stack.monitoring.private / f"{namespace}.kubeconfig"
        self._addresses: dict[str, str] = {}

    async def deploy(self) -> None:
        """Apply the manifests on the client side, as most users do, and run the case's set-up."""
        config = yaml.safe_load(layout.KUBECONFIG.read_text())
        config["contexts"][0]["context"]["namespace"] = self.namespace
        self._kubeconfig.write_text(yaml.safe_dump(config))
        await self.run_script('sed "s/[$]{NAMESPACE}/$NAMESPACE/g" manifests.yaml | kubectl apply --filename=-')
        await self.run_script(self.case.fault.setup)
        services = await self.stack.api.items(f"/api/v1/namespaces/{self.namespace}/services")
        self._addresses = {service["metadata"]["name"]: service["spec"].get("clusterIP", "") for service in services}

    async def run_script(self, script: str, *, check: bool = True) -> Ran:
        """Run a shell script in the application's folder, with its namespace as kubectl's default."""
        environment = {
            "KUBECONFIG": str(self._kubeconfig),
            "NAMESPACE": self.namespace,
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
            if error := await self._send(request):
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

    async def list_unready_workloads(self) -> list[str]:
        """Return the Deployments and StatefulSets that are not fully rolled out and ready."""
        return [
            f"{resource}/{workload['metadata']['name']}"
            for resource in ("deployments", "statefulsets")
            for workload in await self.stack.api.items(f"/apis/apps/v1/namespaces/{self.namespace}/{resource}")
            if not _is_rolled_out(workload)
        ]


def _is_rolled_out(workload: Json) -> bool:
    counts = {workload["status"].get(key, 0) for key in ("replicas", "readyReplicas", "updatedReplicas")}
    return counts == {workload["spec"]["replicas"]}

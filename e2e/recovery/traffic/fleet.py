"""Runs many small services behind shared proxies."""

import asyncio
import json
import os
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from pathlib import Path

import aiohttp

from e2e.cluster.parts import images
from e2e.harness.api import path_of
from e2e.harness.commands import run
from e2e.harness.manifests import read
from e2e.harness.waiting import NotYet, meanwhile, wait_for
from e2e.recovery.traffic.cases import DEFECT_FLAGS, PROXIES, Source, Version
from e2e.recovery.traffic.service import CALLER, HERE, IMAGE, NAME, Service
from e2e.reference import builds, cases
from e2e.reference.stack import Stack

_METRICS_PORTS = {15: "telemetry", 30: "metrics"}
"""The names of the Service ports that Prometheus scrapes, by interval."""


@asynccontextmanager
async def run_fleet(stack: Stack, services: Sequence[Service], scrape_seconds: int = 15) -> AsyncIterator[None]:
    """Deploy the services and send their traffic while the block runs. KEEP prevents their deletion."""

    async def get_address(namespace: str, name: str) -> str:
        return str((await stack.api.get(f"/api/v1/namespaces/{namespace}/services/{name}"))["spec"]["clusterIP"])

    async def check_ready() -> None:
        workloads = await stack.api.items("/apis/apps/v1/deployments")
        ours = [workload for workload in workloads if workload["metadata"]["namespace"] in namespaces]
        if count := sum(workload["status"].get("readyReplicas") != workload["spec"]["replicas"] for workload in ours):
            raise NotYet(f"{count} Deployments are not ready")

    port = _METRICS_PORTS[scrape_seconds]
    await _load_images(stack.monitoring.private)
    edge = await stack.create_namespace("edge")
    namespaces = {edge, *(service.namespace for service in services)}
    async with AsyncExitStack() as exits:
        backends = ""
        for service in services:
            await service.deploy(port)
            if service.case.source is Source.HAPROXY:
                address = await get_address(service.namespace, NAME)
                backends += f"backend {service.namespace}_{NAME}_http\n  server SRV_1 {address}:80\n"
        proxies = read(
            HERE / "proxies.yaml", {"NAMESPACE": edge, "METRICS_PORT": port, "BACKENDS": json.dumps(backends)}
        )
        await stack.api.apply(proxies)
        if not os.environ.get("KEEP"):
            for path in (*(f"/api/v1/namespaces/{name}" for name in namespaces), *map(path_of, proxies)):
                exits.push_async_callback(stack.api.delete, path)
        await wait_for("the services", check_ready, seconds=600, say=stack.say, every=5)
        session = await exits.enter_async_context(
            aiohttp.ClientSession(connector=aiohttp.TCPConnector(limit=0), timeout=aiohttp.ClientTimeout(total=10))
        )
        for service in services:
            source = service.case.source
            if source is Source.PROBE:
                await service.deploy_probe()
            direct = service.namespace, CALLER if source is Source.CALLER else NAME
            entry = (edge, source) if source in PROXIES else direct
            await exits.enter_async_context(meanwhile(service.send_traffic(session, await get_address(*entry))))
        stack.say(f"sending traffic to {len(services)} services; Prometheus is at {stack.monitoring.prometheus}")
        yield


async def _load_images(scratch: Path) -> None:
    await asyncio.to_thread(builds.load_app_image, cases.HERE / "images" / "edge")
    server, archive = scratch / "server", scratch / "server.tar"
    await run(
        "go", "build", "-trimpath", "-o", str(server), str(HERE / "server.go"), env={"CGO_ENABLED": "0"}, seconds=300
    )
    for version in Version:
        command = ["/server", f"-version={version}", *DEFECT_FLAGS.get(version, [])]
        images.pack(archive, f"{IMAGE}:{version}", images.Contents(command, {"server": server}))
        await asyncio.to_thread(images.load, archive)

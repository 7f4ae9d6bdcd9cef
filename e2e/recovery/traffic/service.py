"""One deployed service and its independent client."""

import asyncio
import json
import random
import time
from dataclasses import asdict, dataclass, field
from pathlib import Path

import aiohttp

from e2e.harness.api import Json, deployment, incidents
from e2e.harness.manifests import read
from e2e.recovery.traffic.cases import PROXIES, Case, Source, Version
from e2e.reference.stack import Stack

HERE = Path(__file__).parent
NAME, CALLER = "orders-api", "storefront"
IMAGE = f"docker.io/local/{NAME}"
_SLOW_FACTOR = 3


@dataclass(frozen=True)
class Response:
    """A request that completed at a Unix time. ``version`` is empty if no pod responded."""

    at: float
    version: str
    error: str


@dataclass
class Service:
    """A case in its own namespace."""

    stack: Stack
    case: Case
    namespace: str
    responses: list[Response] = field(default_factory=list)

    async def deploy(self, metrics_port: str) -> None:
        """Create the initial version, with an Ingress or a caller if that is its source."""
        case, settings = self.case, asdict(self.case.behaviour)
        if case.expires_after:
            settings["EXPIRES_AT"] = round(time.time() + case.expires_after)
        *manifests, ingress = self._render(
            NAME, metrics_port if case.source is Source.APPLICATION else "admin", settings
        )
        if case.source in PROXIES:
            manifests.append(ingress)
        elif case.source is Source.CALLER:
            manifests += self._render(CALLER, metrics_port, {"ORDERS_URL": f"http://{NAME}/orders"})[:-1]
        await self.stack.api.apply(manifests)

    async def deploy_probe(self) -> None:
        """Start probing the service. It must be ready, or the probe's baseline begins with failures."""
        await self.stack.api.apply(read(HERE / "probe.yaml", {"NAMESPACE": self.namespace, "NAME": NAME}))

    def _render(self, name: str, metrics_port: str, settings: Json) -> list[Json]:
        env = [{"name": key.upper(), "value": str(value)} for key, value in {**settings, "GOMAXPROCS": 1}.items()]
        variables = {
            "NAME": name,
            "NAMESPACE": self.namespace,
            "SOURCE": self.case.source,
            "METRICS_PORT": metrics_port,
            "REPLICAS": str(self.case.replicas),
            "IMAGE": f"{IMAGE}:{Version.INITIAL}",
            "ENV": json.dumps(env),
        }
        return read(HERE / "service.yaml", variables)

    async def release(self, version: Version) -> None:
        """Start a rolling update."""
        pod = {"containers": [{"name": "api", "image": f"{IMAGE}:{version}"}]}
        await self.stack.api.merge(deployment(self.namespace, NAME), {"spec": {"template": {"spec": pod}}})

    async def wait_for_version(self, version: Version, *, has_failed: bool = False) -> None:
        """Wait until the client has a response, optionally a failed one, from the version."""
        while True:
            if any(response.version == version and (response.error or not has_failed) for response in self.responses):
                return
            await asyncio.sleep(0.5)

    async def send_traffic(self, session: aiohttp.ClientSession, address: str) -> None:
        """Send Poisson arrivals until cancelled. Slow responses do not reduce the rate."""
        generator, due = random.Random(self.case.name), time.monotonic()
        async with asyncio.TaskGroup() as requests:
            while True:
                requests.create_task(self._send(session, address))
                due += generator.expovariate(self.case.requests_per_second)
                await asyncio.sleep(due - time.monotonic())

    async def _send(self, session: aiohttp.ClientSession, address: str) -> None:
        sent_at, version, headers = time.monotonic(), "", {"Host": f"{self.namespace}.test"}
        if self.case.source not in PROXIES:
            headers["Connection"] = "close"  # kube-proxy balances connections, not requests.
        try:
            async with session.get(f"http://{address}/orders", headers=headers) as response:
                version = response.headers.get("X-Version", "")
                # On a busy machine the client itself lags, which must not count against the other versions.
                elapsed = time.monotonic() - sent_at
                is_slow = version == Version.SLOW and elapsed > _SLOW_FACTOR * self.case.behaviour.latency
                error = f"HTTP {response.status}" if response.status >= 500 else "slow" if is_slow else ""
        except (aiohttp.ClientError, TimeoutError) as failure:
            error = type(failure).__name__
        self.responses.append(Response(time.time(), version, error))

    async def list_incidents(self) -> list[Json]:
        """List the namespace's Incidents."""
        return await self.stack.api.items(incidents(self.namespace))

    async def list_verdicts(self) -> list[Json]:
        """List the release analysis's Events."""
        path = f"/api/v1/namespaces/{self.namespace}/events"
        events = await self.stack.api.items(path, fieldSelector="involvedObject.kind=Deployment")
        return [event for event in events if event["reason"].startswith("Release")]

    async def save_diagnostics(self, out: Path, observation: Json) -> None:
        """Save the observation with the case, verdicts and Incidents."""
        record = {
            "case": asdict(self.case),
            "events": await self.list_verdicts(),
            "incidents": await self.list_incidents(),
        }
        (out / f"{self.case.name}-{self.namespace}.json").write_text(json.dumps(record | observation, indent=1))

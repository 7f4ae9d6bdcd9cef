"""Leader election over TLS connections that are dropped silently, and the writes of a leader that cannot renew."""

import asyncio
import ssl
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from incident_commander._adapters.kubernetes import transport as transport_module
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._core.ports import PatchType
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.process import Process
from incident_commander.api import kinds
from incident_commander.errors import Unavailable
from incident_commander.settings import Settings
from incident_rehearsal._simulator.world import World
from tests.unit.adapters.blackhole import Blackhole, run_blackhole
from tests.unit.adapters.test_tls import authority, connected

HANG_SECONDS = 12
"""Only a hang takes this long. It is below the timeout of an ordinary read."""


@dataclass
class Api:
    """An API server that returns an unheld Lease for every request."""

    requests: list[web.Request] = field(default_factory=list)
    before_write: Callable | None = None
    barrier: asyncio.Barrier | None = None

    async def handle(self, request: web.Request) -> web.Response:
        self.requests.append(request)
        if self.barrier is not None:
            await self.barrier.wait()
        if self.before_write and "/pods/" in request.path and (response := await self.before_write()) is not None:
            return response
        return web.json_response({"metadata": {"resourceVersion": "1"}, "spec": {}})

    def count_writes(self) -> int:
        return sum(request.method != "GET" and "/pods/" in request.path for request in self.requests)


@dataclass
class Leader:
    api: Api
    proxy: Blackhole
    transport: Transport
    process: Process
    cluster: KubernetesCluster
    lease: LeaseHold

    async def open_connections(self, count: int, request: Callable) -> None:
        self.api.barrier = asyncio.Barrier(count)
        await asyncio.gather(*(request() for _ in range(count)))
        self.api.barrier = None

    async def read(self) -> None:
        await self.cluster.get(kinds.POD, "shop", "web")

    async def write(self, **options) -> None:
        await self.cluster.patch(kinds.POD, "shop", "web", {}, patch_type=PatchType.MERGE, **options)


@pytest.fixture
async def leader(tmp_path: Path) -> AsyncIterator[Leader]:
    ca, certificate = authority(tmp_path, "api.example")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate)
    api, app = Api(), web.Application()
    app.router.add_route("*", "/{path:.*}", api.handle)
    server = TestServer(app, shutdown_timeout=0)
    await server.start_server(ssl=tls)
    trust = {"certificate-authority": str(ca), "tls-server-name": "api.example"}
    async with (
        run_blackhole(server.port) as proxy,
        connected(tmp_path, server=f"https://127.0.0.1:{proxy.port}", **trust) as transport,
    ):
        process = Process(Settings(), transport)
        process.clock = World(seed=1).clock
        cluster = process.cluster("coordinator").with_list_cache(1)
        lease = process.lease("coordinator", cluster)
        await lease.step()
        yield Leader(api, proxy, transport, process, cluster, lease)
    await server.close()


async def wait_until(condition: Callable[[], object]) -> None:
    async with asyncio.timeout(HANG_SECONDS):
        while not condition():  # noqa: ASYNC110
            await asyncio.sleep(0.01)


@pytest.mark.parametrize("dropped", [1, 4])
async def test_dropped_connections_cost_a_renewal_one_short_timeout(leader: Leader, dropped: int) -> None:
    await leader.open_connections(dropped, leader.lease.step)
    await leader.open_connections(dropped, leader.read)
    leader.proxy.drop_established()
    leader.process.clock.advance(5)

    async with asyncio.timeout(HANG_SECONDS):
        await leader.lease.step()
        await leader.write()

    leader.process.clock.advance(9)
    assert leader.lease.is_held()
    assert leader.proxy.swallowed_requests == 1
    assert {request.query.get("timeout") for request in leader.api.requests if "leases" in request.path} == {"3s"}


async def test_a_renewal_does_not_wait_for_a_pool_that_is_full_of_stuck_requests(leader: Leader) -> None:
    leader.api.before_write = asyncio.Event().wait
    stuck = [asyncio.create_task(leader.write()) for _ in range(transport_module._POOL_SIZE)]
    await wait_until(lambda: leader.api.count_writes() == len(stuck))
    async with asyncio.timeout(HANG_SECONDS):
        await leader.lease.step()
    assert not any(task.done() for task in stuck)
    for task in stuck:
        task.cancel()
    await asyncio.wait(stuck)


@pytest.mark.parametrize("kind", ["read", "watch"])
async def test_reads_and_watches_recover_after_one_timeout(leader: Leader, monkeypatch, kind: str) -> None:
    async def watch() -> None:
        async for _ in leader.transport.stream(Identity(), "/api/v1/pods", {}):
            pass

    await leader.open_connections(4, leader.read)
    leader.proxy.drop_established()
    monkeypatch.setattr(transport_module, "_READ_TIMEOUT", transport_module.aiohttp.ClientTimeout(total=2.5))
    monkeypatch.setattr(transport_module, "_WATCH_START_SECONDS", 2.5)
    async with asyncio.timeout(HANG_SECONDS):
        if kind == "watch":
            with pytest.raises(Unavailable):
                await watch()
        await (watch if kind == "watch" else leader.read)()
    assert leader.proxy.swallowed_requests == 1


async def test_a_former_leader_reads_and_dry_runs_but_does_not_write(leader: Leader) -> None:
    leader.process.clock.advance(10)
    writes = [
        leader.write,
        lambda: leader.cluster.evict("shop", "web"),
        lambda: leader.cluster.delete(kinds.POD, "shop", "web"),
        lambda: leader.cluster.create(kinds.EVENT, "shop", {}),
    ]
    sent = len(leader.api.requests)
    for write in writes:
        with pytest.raises(Unavailable, match="Lease"):
            await write()
    assert len(leader.api.requests) == sent

    await leader.read()
    await leader.write(dry_run=True)
    await leader.lease.step()
    await leader.write()
    assert leader.api.count_writes() == 2


async def test_a_write_is_not_retried_with_new_credentials_after_the_lease_expired(leader: Leader) -> None:
    async def expire_and_reject() -> web.Response:
        leader.process.clock.advance(10)
        return web.Response(status=401)

    leader.api.before_write = expire_and_reject
    with pytest.raises(Unavailable, match="Lease"):
        await leader.write()
    assert leader.api.count_writes() == 1


async def test_a_write_in_flight_is_reset_when_the_lease_expires(leader: Leader) -> None:
    """After an orderly close, the kernel would still deliver the request once the network is back."""
    await leader.read()
    leader.proxy.drop_established()
    leader.process.clock.advance(9.9)
    write = asyncio.create_task(leader.write())
    await wait_until(lambda: leader.proxy.swallowed_requests)
    leader.process.clock.advance(0.1)

    with pytest.raises(Unavailable, match="outcome is unknown"):
        await asyncio.wait_for(write, HANG_SECONDS)
    await wait_until(lambda: leader.proxy.resets)


async def test_a_slow_write_continues_while_the_lease_is_renewed(leader: Leader) -> None:
    async def renew_and_delay() -> None:
        await leader.lease.step()
        await asyncio.sleep(0.2)

    leader.api.before_write = renew_and_delay
    leader.process.clock.advance(9.95)
    await leader.write()


async def test_every_client_of_a_component_needs_its_lease(leader: Leader) -> None:
    earlier = leader.process.cluster("executor")
    leader.process.lease("executor", leader.process.cluster("executor"))
    later = leader.process.cluster("coordinator")
    leader.process.clock.advance(10)

    for client in (earlier, later):
        with pytest.raises(Unavailable, match="Lease"):
            await client.create(kinds.CONFIG_MAP, "shop", {})
    await leader.process.cluster("gateway").patch(kinds.POD, "shop", "web", {}, patch_type=PatchType.MERGE)
    assert leader.api.count_writes() == 1

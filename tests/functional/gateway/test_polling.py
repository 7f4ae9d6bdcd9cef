"""Polling of real Alertmanager processes."""

import asyncio
import itertools
import json
from contextlib import AsyncExitStack, suppress
from datetime import UTC, datetime, timedelta

import aiohttp
import httpx
import pytest

from incident_commander._adapters.prometheus.alert_polling import AlertmanagerReplicas
from incident_commander._facts.intake import polling
from incident_rehearsal._simulator.clock import VirtualClock
from tests.functional.gateway.gateways import Scene
from tests.functional.gateway.test_alertmanager import alertmanager_program, eventually  # noqa: F401
from tests.functional.house import House
from tests.ports import free_port
from tests.unit.processes.gateway.harness import Bench
from tests.unit.processes.gateway.test_polling import list_states

LABELS = {"alertname": "Down (api)", "namespace": "shop", "deployment": "api"}
CONFIG = {
    "route": {"receiver": "none"},
    "receivers": [{"name": "none"}],
    "inhibit_rules": [{"source_matchers": ["alertname=InfoInhibitor"], "target_matchers": ["severity=info"]}],
}


class Replica:
    def __init__(self, program, folder, http):
        self.port = free_port()
        self.url, self._http = f"http://127.0.0.1:{self.port}", http
        self._command = [program, f"--config.file={folder}/config", f"--storage.path={folder}/{self.port}"]
        self._command += ["--cluster.listen-address=", f"--web.listen-address=127.0.0.1:{self.port}"]

    async def start(self):
        self._process = await asyncio.create_subprocess_exec(*self._command)
        await eventually(self._is_ready)

    async def stop(self):
        with suppress(ProcessLookupError):
            self._process.kill()
        await self._process.wait()

    async def _is_ready(self):
        with suppress(httpx.TransportError):
            return (await self._http.get(f"{self.url}/-/ready")).is_success

    async def post(self, resource, *, seconds=240, **body):
        now = datetime.now(UTC)
        body |= {key: (now + timedelta(seconds=s)).isoformat() for key, s in (("startsAt", -60), ("endsAt", seconds))}
        response = await self._http.post(f"{self.url}/api/v2/{resource}", json=[body] if resource == "alerts" else body)
        response.raise_for_status()


@pytest.fixture
async def replicas(request, tmp_path):
    (tmp_path / "config").write_text(json.dumps(CONFIG))
    async with httpx.AsyncClient(timeout=30) as http, AsyncExitStack() as stack:
        started = []
        for _ in range(2):
            started.append(Replica(request.getfixturevalue("alertmanager_program"), tmp_path, http))
            stack.push_async_callback(started[-1].stop)
            await started[-1].start()
        yield started


@pytest.fixture
def bench(monkeypatch):
    """Return a gateway that treats the new processes as established."""
    monkeypatch.setattr(polling, "RESTART_WAIT", timedelta())
    return Bench(VirtualClock(datetime.now(UTC)))


def start_gateway(bench, url, matchers=""):
    source = AlertmanagerReplicas(url, matchers)
    poller = bench.app().state.gateway.build_poller(source.poll, source.source)

    async def run(minutes):
        for _ in range(minutes * 2):
            await poller.reconcile()
            bench.clock.advance(30)
        return list_states(bench)

    return run


@pytest.mark.parametrize("service", ["urls", "headless", "balanced"])
async def test_replicas_that_disagree_and_restart(replicas, bench, monkeypatch, service):
    url, turns = ",".join(replica.url for replica in replicas), itertools.cycle(replicas)
    lookup = aiohttp.ThreadedResolver().resolve

    async def resolve(*_):
        chosen = replicas if service == "headless" else [next(turns)]
        return [(await lookup("127.0.0.1", replica.port))[0] for replica in chosen]

    if service != "urls":
        url = "http://alertmanager.test:9093"
        monkeypatch.setenv("no_proxy", "*")
        monkeypatch.setattr(aiohttp.ThreadedResolver, "resolve", resolve)
    run, holder = start_gateway(bench, url), replicas[1]
    await holder.post("alerts", labels=LABELS)
    assert await run(7) == ["firing"]
    await holder.stop()
    assert await run(11) == ["firing"]
    await holder.start()
    assert await run(3) == ["firing"]
    await holder.post("alerts", labels=LABELS)
    assert (await run(2), bench.writes()) == (["firing"], 1)
    await holder.post("alerts", labels=LABELS, seconds=-1)
    assert await run(2) == ["resolved"]


async def test_suppression_and_changed_matchers(replicas, bench):
    replica = replicas[0]
    silence = {"createdBy": "test", "comment": "maintenance"}
    await replica.post("silences", matchers=[{"name": "team", "value": "quiet", "isRegex": False}], **silence)
    for labels in ({"alertname": "InfoInhibitor"}, {"severity": "info"}, {"team": "quiet"}, {"team": "x y"}, {}):
        await replica.post("alerts", labels=LABELS | labels)
    run = start_gateway(bench, replica.url, 'namespace =~ "shop|a+b"\nteam!="x y"')
    assert await run(2) == ["firing"]
    await replica.post("silences", matchers=[{"name": "namespace", "value": "shop", "isRegex": False}], **silence)
    assert await run(7) == ["firing"]
    run = start_gateway(bench, replica.url, "namespace=search")
    assert await run(7) == ["firing"]
    await replica.post("alerts", labels=LABELS, seconds=-1)
    assert await run(1) == ["resolved"]
    [error] = (await AlertmanagerReplicas(replica.url, 'team=~"("').poll()).errors
    assert "regexp" in error


@pytest.mark.apiserver
async def test_the_gateway_process_polls_with_its_own_permissions(
    replicas, installed_cluster, installed_namespace, tmp_path
):
    scene, house = Scene(installed_cluster, installed_namespace), House(installed_cluster.plane, "", tmp_path)
    house.settings = {"INCIDENT_COMMANDER_ALERT_POLLING_URL": f"http://localhost:{replicas[0].port}"}
    await replicas[0].post("alerts", labels=LABELS | {"namespace": scene.namespace})
    try:
        await asyncio.to_thread(house.start, "gateway")
        [incident] = await eventually(scene.incidents)
    finally:
        await asyncio.to_thread(house.end)
    assert incident.spec.target_ref.name == "api"

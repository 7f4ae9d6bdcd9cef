"""Measures the console's stream with 1,000 WebSocket clients on loopback.

The console and the operator's nine processes run against a real API server. Latency runs from just before a status
PATCH is sent until a client has its event. Every client receives every write. Half of the users have cluster-wide
access, and half have one namespace.
"""

import asyncio
import gc
import os
import re
import resource
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any
from urllib.request import urlopen

import aiohttp

from bench.figures import percentile
from bench.incidents import break_release
from bench.proc import cpu_seconds, resident_mib
from incident_commander.api import kinds
from incident_commander.api.names import LABEL_ARCHIVED
from tests.controlplane import Assets, find_or_build
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.console.accounts import bind_role, create_account, create_console_account, read_token
from tests.functional.house import COMMAND, House, alert, at_work, writes_to
from tests.functional.installed import MERGE_PATCH, Client, Installed
from tests.ports import free_port

GOAL_P99_MS, GOAL_GROWTH_MIB, GOAL_PATCH_RATIO = 250, 5, 1.2
_CLIENTS, _USERS, _INCIDENTS = 1000, 20, 20
_WRITES_PER_SECOND, _WRITE_SECONDS = 10, 15
_FIXES = 3
"""The number of fixes that are timed with clients, and again without."""
_NAMESPACE = "stream"
_ALERT = "KubeContainerWaiting"
_MARKER = re.compile(r'"alert":"Write(\d+)"')


def run(*, say: Callable[[str], None]) -> dict[str, Any]:
    """Run the benchmark. Raises RuntimeError without an API server, and TimeoutError if a step stalls."""
    assets = find_or_build(progress=say)
    if not isinstance(assets, Assets):
        raise RuntimeError(f"no API server: {assets}")
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 4 * _CLIENTS)), hard))
    with (
        tempfile.TemporaryDirectory() as folder,
        StubPrometheus() as prometheus,
        at_work(assets, prometheus.url, Path(folder), forked=True) as house,
        closing(Installed(house.plane)) as installed,
        _run_console(house) as (url, pid),
    ):
        say("operator and console are ready")
        outages = [f"outage-{number}" for number in range(1 + 2 * _FIXES)]
        with ThreadPoolExecutor(len(outages)) as pool:
            list(pool.map(partial(break_release, house.plane, house, prometheus), outages))

        def time_fixes(count: int) -> float:
            return round(median(_time_fix(house, prometheus, outages.pop()) for _ in range(count)), 3)

        time_fixes(1)  # Warms the API server's caches, and provides an Incident to copy.
        writer = installed.service_account("coordinator")
        _copy_incident(house, writer)
        tokens = _create_users(house)
        baseline = time_fixes(_FIXES)
        say(f"alert to patch without clients: {baseline} s; connecting {_CLIENTS} clients")
        result = asyncio.run(_measure_clients(url, pid, tokens, writer, partial(time_fixes, _FIXES)))
    return result | {"patch_seconds_without": baseline, "patch_ratio": round(result["patch_seconds"] / baseline, 2)}


async def _measure_clients(
    url: str, pid: int, tokens: list[str], writer: Client, time_fixes: Callable[[], float]
) -> dict[str, Any]:
    sent_at: list[float] = []
    latencies: list[float] = []

    async def read(stream: aiohttp.ClientWebSocketResponse) -> None:
        async for message in stream:
            now = time.monotonic()
            latencies.extend(1000 * (now - sent_at[int(number)]) for number in _MARKER.findall(str(message.data)))

    idle_mib, readers = resident_mib(pid), []
    async with aiohttp.ClientSession(connector=aiohttp.TCPConnector(limit=0)) as session:
        for number in range(_CLIENTS):
            headers = {"Authorization": f"Bearer {tokens[number % _USERS]}"}
            stream = await session.ws_connect(f"{url}/api/v1/ws", headers=headers)
            if (first := await stream.receive(timeout=30)).type is not aiohttp.WSMsgType.TEXT:
                raise RuntimeError(f"client {number} was refused: {first}")
            readers.append(asyncio.create_task(read(stream)))
        gc.freeze()  # A full collection in this process would be counted as the console's latency.
        cpu_before = cpu_seconds(pid)
        memory = await asyncio.to_thread(_write_statuses, writer, sent_at, pid)
        cpu_cores = (cpu_seconds(pid) - cpu_before) / (time.monotonic() - sent_at[0])
        patch_seconds = await asyncio.to_thread(time_fixes)
        gc.unfreeze()
        for reader in readers:
            reader.cancel()
    return {
        "clients": _CLIENTS,
        "events": len(latencies),
        "missed": _CLIENTS * len(sent_at) - len(latencies),
        "writes_per_second": round((len(sent_at) - 1) / (sent_at[-1] - sent_at[0]), 1),
        "p50_ms": round(median(latencies)),
        "p99_ms": round(percentile(latencies, 99)),
        "cpu_cores": round(cpu_cores, 2),
        "idle_mib": idle_mib,
        "mib_by_second": memory,
        "growth_mib": round(memory[-1] - memory[0], 1),
        "patch_seconds": patch_seconds,
    }


def _write_statuses(writer: Client, sent_at: list[float], pid: int) -> list[float]:
    """Write at a fixed rate, and return the console's memory after each second."""
    started, memory = time.monotonic(), []
    for number in range(_WRITES_PER_SECOND * _WRITE_SECONDS):
        time.sleep(max(0, started + number / _WRITES_PER_SECOND - time.monotonic()))
        sent_at.append(time.monotonic())
        _patch_status(writer, number % _INCIDENTS, {"alert": f"Write{number}"})
        if (number + 1) % _WRITES_PER_SECOND == 0:
            memory.append(resident_mib(pid))
    return memory


def _patch_status(writer: Client, number: int, status: dict[str, Any]) -> None:
    writer.request(
        "PATCH", kinds.INCIDENT.path(_NAMESPACE, f"copy-{number}", "status"), {"status": status}, MERGE_PATCH
    )


def _copy_incident(house: House, writer: Client) -> None:
    """Create Incidents of a realistic size. They are archived, so only the console reacts to their writes."""
    status = house.plane.request("GET", kinds.INCIDENT.path())["items"][0]["status"]
    house.namespace(_NAMESPACE)
    for number in range(_INCIDENTS):
        metadata = {"name": f"copy-{number}", "labels": {LABEL_ARCHIVED: "true"}}
        house.plane.request("POST", kinds.INCIDENT.path(_NAMESPACE), kinds.INCIDENT.body(metadata=metadata, spec={}))
        _patch_status(writer, number, status | {"execution": None, "phase": "Resolved", "outcome": "Remediated"})


def _create_users(house: House) -> list[str]:
    tokens = []
    for number in range(_USERS):
        user, kubeconfig = create_account(house.plane, _NAMESPACE)
        bind_role(house.plane, "incident-viewer", user, _NAMESPACE if number % 2 else None)
        tokens.append(read_token(kubeconfig))
    return tokens


def _time_fix(house: House, prometheus: StubPrometheus, namespace: str) -> float:
    """Return the seconds from an alert's POST to the patch in the audit log."""
    since, sent = house.plane.audit_position(), datetime.now(UTC)
    house.post([alert(_ALERT, namespace, "web")], group_key=namespace)
    house.wait("the patch", lambda: (house.incident(namespace) or {}).get("status", {}).get("phase") == "Verifying")
    prometheus.firing.discard((_ALERT, namespace, "web"))
    [patch] = writes_to(house.plane, namespace, "deployments", since)
    return (datetime.fromisoformat(patch["stageTimestamp"]) - sent).total_seconds()


@contextmanager
def _run_console(house: House) -> Iterator[tuple[str, int]]:
    """Run ``incident-commander console`` in token mode, and yield its URL and process ID."""
    port = free_port()
    url = f"http://127.0.0.1:{port}"

    def is_ready() -> bool:
        with suppress(OSError), urlopen(f"{url}/readyz", timeout=5):
            return True
        return False

    command = [str(COMMAND), "console", f"--port={port}", f"--kubeconfig={create_console_account(house.plane)}"]
    environment = os.environ | {"INCIDENT_COMMANDER_CONSOLE_AUTH": "token"}
    with (
        (house.folder / "console.log").open("wb") as log,
        subprocess.Popen(command, env=environment, stdout=log, stderr=log) as process,
    ):
        try:
            house.wait("the console is ready", is_ready)
            yield url, process.pid
        finally:
            process.terminate()

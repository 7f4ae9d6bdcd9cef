"""The journal's writer against an API server that refuses watches and writes, in virtual time."""

import asyncio
import threading
from collections import Counter, defaultdict
from contextlib import asynccontextmanager
from datetime import timedelta
from functools import wraps

import pytest
from prometheus_client import CollectorRegistry

from incident_commander._adapters.kubernetes.following import WatchEvent, WatchEventType
from incident_commander._adapters.telemetry.registry import PrometheusTelemetry
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.watched import store_names
from incident_commander._processes.runtime.journaling import Journaling, _run_in_packing_thread
from incident_commander.api.kinds import CONFIG_MAP, DAEMON_SET, DEPLOYMENT, HTTP_ROUTE, JOB
from incident_commander.api.role import Role
from incident_commander.errors import Forbidden, Throttled, Unavailable
from incident_rehearsal._simulator.journals import ConfigMaps
from incident_rehearsal._simulator.store import Store as Etcd
from tests.unit.fixes.journal.test_journal import NOON, obj
from tests.unit.fixes.journal.test_store import HERE
from tests.unit.processes.runtime.virtual_loop import run


def in_virtual_time(test):
    @wraps(test)
    async def run_test(**arguments):
        await asyncio.to_thread(run, _without_threads(test, arguments))

    return run_test


async def _without_threads(test, arguments):
    async def run_inline(_, work):
        return work()

    asyncio.get_running_loop().run_in_executor = run_inline  # Virtual time would race ahead of a thread.
    await test(**arguments)


class Server(ConfigMaps):
    """The cluster and clock of one agent. Of the watched kinds, only ConfigMaps and Deployments exist."""

    def __init__(self):
        super().__init__(Etcd())
        self.objects = {"settings": obj(at=NOON - timedelta(days=1), data={"size": "1"})}
        self.deployments = []
        self.lists, self.events = Counter(), defaultdict(asyncio.Queue)
        self.on_progress = {}
        self.refused, self.on_connection, self.write_error, self.writes = {}, {}, None, 0

    def now(self):
        return NOON + timedelta(seconds=asyncio.get_running_loop().time())

    def refuse(self, kind, status=403):
        self.refused[kind] = Forbidden("refused", status=status)
        self.events[kind].put_nowait(None)

    def put(self, name, size):
        self.objects[name] = obj(name, at=self.now(), data={"size": size})
        self.events[CONFIG_MAP].put_nowait(self.objects[name])

    async def follow(self, kind, on_connection=None, on_progress=None, **_):
        self.lists[kind] += 1
        self.on_connection[kind], self.on_progress[kind] = on_connection, on_progress
        if kind in self.refused:
            raise self.refused[kind]
        events = self.events[kind] = asyncio.Queue()
        listed = {CONFIG_MAP: list(self.objects.values()), DEPLOYMENT: self.deployments}
        yield WatchEvent(WatchEventType.LISTED, listed.get(kind, []))
        yield WatchEvent(WatchEventType.ALL_LISTED)
        while changed := await events.get():
            yield WatchEvent(WatchEventType.CHANGED, [changed])
        raise self.refused[kind]

    async def patch(self, *arguments, **options):
        self.writes += 1
        if self.write_error:
            raise self.write_error
        return await super().patch(*arguments, **options)

    @asynccontextmanager
    async def run_agent(self):
        stop, telemetry = asyncio.Event(), PrometheusTelemetry(CollectorRegistry())
        agent = Journaling(Role.DETECTION, self, self, namespace=HERE, is_leader=lambda: True, telemetry=telemetry)
        task = asyncio.create_task(agent.run(stop))
        await asyncio.sleep(5)
        yield
        stop.set()
        await task

    async def read_changes(self):
        versions = await Memory(self, self.now, HERE).since("shop", NOON)
        return sorted((v.name, v.content["data"]["size"]) for v in versions if v.at > NOON)

    async def read_warnings(self):
        return [text for text in await Memory(self, self.now, HERE).findings(self.now()) if "detection" in text]


@pytest.mark.parametrize("status", [401, 403])
@in_virtual_time
async def test_changes_during_a_brief_refusal_are_recorded_within_seconds(status):
    server = Server()
    async with server.run_agent():
        server.refuse(CONFIG_MAP, status)
        server.put("settings", "2")
        server.put("new", "3")
        await asyncio.sleep(0.1)
        server.refused.clear()
        await asyncio.sleep(6)
        assert await server.read_changes() == [("new", "3"), ("settings", "2")]


@in_virtual_time
async def test_readers_are_warned_until_the_kind_is_listed_again_even_across_a_restart():
    server = Server()
    warning = "detection: changes to configmaps have not been recorded since 2026-01-31T12:00:05Z"
    async with server.run_agent():
        server.refuse(CONFIG_MAP)
        server.put("settings", "2")
        await asyncio.sleep(5)
        assert [text.partition(";")[0] for text in await server.read_warnings()] == [warning]
        await asyncio.sleep(400)
    assert server.lists[CONFIG_MAP] < 35
    async with server.run_agent():
        assert [text.partition(";")[0] for text in await server.read_warnings()] == [warning]
        server.refused.clear()
        await asyncio.sleep(40)
        assert await server.read_warnings() == []
        assert await server.read_changes() == [("settings", "2")]


@in_virtual_time
async def test_readers_are_warned_while_a_watch_cannot_reconnect():
    server = Server()
    async with server.run_agent():
        server.on_connection[CONFIG_MAP](False)
        await asyncio.sleep(5)
        (warning,) = await server.read_warnings()
        assert "changes to configmaps have not been recorded" in warning
        server.on_connection[CONFIG_MAP](True)
        await asyncio.sleep(5)
        assert await server.read_warnings() == []
        assert server.lists[CONFIG_MAP] == 1


@in_virtual_time
async def test_kind_that_was_never_readable_is_retried_soon_and_then_seldom():
    server = Server()
    server.refuse(HTTP_ROUTE)
    async with server.run_agent():
        assert server.lists[HTTP_ROUTE] > 1
        await asyncio.sleep(900)
        assert server.lists[HTTP_ROUTE] < 14
        assert await server.read_warnings() == []


@pytest.mark.parametrize("error", [Throttled("busy", retry_after=1), Unavailable("etcd"), Forbidden("loading roles")])
@in_virtual_time
async def test_failed_write_is_retried_without_listing_again(error):
    server = Server()
    async with server.run_agent():
        server.write_error, server.writes = error, 0
        server.put("settings", "2")
        await asyncio.sleep(20)
        server.put("settings", "3")
        assert 1 < server.writes < 8
        server.write_error = None
        await asyncio.sleep(35)
        assert await server.read_changes() == [("settings", "2"), ("settings", "3")]
        assert set(server.lists.values()) == {1}


@in_virtual_time
async def test_refusal_at_startup_is_retried_within_seconds():
    server = Server()
    server.write_error = Forbidden("loading roles")
    async with server.run_agent():
        server.write_error = None
        await asyncio.sleep(10)
        assert server.lists[CONFIG_MAP] == 1


async def test_all_packing_uses_one_thread():
    threads = set(await asyncio.gather(*(_run_in_packing_thread(threading.get_ident) for _ in range(20))))
    assert len(threads) == 1
    assert threads.isdisjoint({threading.get_ident(), await asyncio.to_thread(threading.get_ident)})


@in_virtual_time
async def test_jobs_count_as_watched_only_since_their_last_list():
    server = Server()

    async def read_jobs():
        return (await Memory(server, server.now, HERE).read_workload("uid", "shop")).jobs

    async with server.run_agent():
        hook = {"metadata": {"namespace": "shop", "name": "hook", "creationTimestamp": NOON.isoformat()}}
        server.events[JOB].put_nowait(hook)
        await asyncio.sleep(1200)
        assert (await read_jobs()).complete_since == NOON
        server.refuse(JOB)
        await asyncio.sleep(10)
        assert (await read_jobs()).complete_since is None
        server.refused.clear()
        await asyncio.sleep(60)
        jobs = await read_jobs()
        assert jobs.complete_since > NOON + timedelta(seconds=1200)
        assert [run.name for run in jobs.runs] == ["hook"]
    assert (await read_jobs()).complete_since is None


@in_virtual_time
async def test_a_job_watch_that_fails_and_lists_again_promptly_leaves_no_gap():
    server = Server()
    async with server.run_agent():
        await asyncio.sleep(1200)
        server.on_progress[JOB]()
        server.refuse(JOB)
        await asyncio.sleep(0.1)
        server.refused.clear()
        await asyncio.sleep(60)
        assert (await Memory(server, server.now, HERE).read_workload("uid", "shop")).jobs.complete_since == NOON


@pytest.mark.parametrize(("refused", "expected"), [((), {"live"}), ((DAEMON_SET,), {"live", "deleted"})])
@in_virtual_time
async def test_a_workload_that_was_deleted_while_unwatched_loses_its_record_once_all_are_listed(refused, expected):
    server, status = Server(), {"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1}
    server.deployments = [
        {"metadata": {"namespace": "shop", "name": uid, "uid": uid}, "spec": {"replicas": 1}, "status": status}
        for uid in ("live", "deleted")
    ]
    async with server.run_agent():
        await asyncio.sleep(130)
    del server.deployments[1]
    server.refused = dict.fromkeys(refused, Forbidden("refused"))
    async with server.run_agent():
        await asyncio.sleep(10)
    stored = await server.get(CONFIG_MAP, HERE, store_names(Role.DETECTION)[0])
    assert stored["data"].keys() - {"jobs"} == expected

"""A 403 for something that was readable is cached for seconds, because a restarted API server returns one."""

import asyncio
from datetime import timedelta
from types import SimpleNamespace

from incident_commander._processes.console.identity.logouts import SharedLogouts
from incident_commander._processes.gateway.alerts.directory import Directory
from incident_commander.errors import Forbidden
from tests.unit.fixes.journal.test_journal import NOON


class Server:
    """An empty cluster that counts its reads, and a clock."""

    def __init__(self):
        self.seconds, self.reads, self.is_refusing = 0, 0, False

    def now(self):
        return NOON + timedelta(seconds=self.seconds)

    async def get(self, *_, **__):
        self.reads += 1
        if self.is_refusing:
            raise Forbidden("roles are not loaded")
        return {}

    async def list(self, *_, **__):
        return list(await self.get())

    async def is_retried_within_seconds(self, read):
        self.seconds, self.is_refusing = self.seconds + 600, True
        await read()
        self.seconds, self.reads, self.is_refusing = self.seconds + 6, 0, False
        await read()
        return self.reads > 0


async def test_index_of_alert_targets():
    server = Server()
    directory = Directory(server, server, asyncio.Semaphore())
    assert not await server.is_retried_within_seconds(lambda: directory.get_index(""))
    server.seconds += 600
    assert await directory.get_index("") is not None
    assert await server.is_retried_within_seconds(lambda: directory.get_index(""))


async def test_shared_logouts():
    server, session = Server(), SimpleNamespace(id="1", expires_at=1)
    logouts = SharedLogouts(server, server, "incident-commander")
    assert not await server.is_retried_within_seconds(lambda: logouts.contains(session))
    server.seconds += 600
    await logouts.contains(session)
    assert await server.is_retried_within_seconds(lambda: logouts.contains(session))

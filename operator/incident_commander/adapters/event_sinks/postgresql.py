"""PostgreSQL: a row for each event. The primary key keeps it from being written twice, and grants from being changed.

By asyncpg: it speaks the protocol itself, without a C library of the system, and does not block the other components.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import AsyncIterator
from typing import Any
from urllib.parse import urlsplit

from incident_commander.adapters.event_sinks.libpq import connect_arguments
from incident_commander.adapters.options import installed, secret
from incident_commander.errors import ConfigurationError, NotDelivered
from incident_commander.ports import AuditEvent, Driver, KeptEvent, Options

_SECONDS = 10.0
_PAGE_ROWS = 100
_TABLE = re.compile(r"[a-z_][a-z0-9_]{0,62}(\.[a-z_][a-z0-9_]{0,62})?", re.ASCII)


class Rows:
    """``ports.EventSink``."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._table = ".".join(f'"{part}"' for part in _table(options).split("."))

    async def append(self, event: AuditEvent) -> str:
        """See ``ports.EventSink``."""
        insert = f"INSERT INTO {self._table} (incident, number, digest, event) VALUES ($1, $2, $3, $4) "  # noqa: S608
        there = f"SELECT digest FROM {self._table} WHERE incident = $1 AND number = $2"  # noqa: S608
        row = (event.incident, event.number, event.digest, event.text)
        async with self._connected() as server:
            taken = await server.fetchval(f"{insert} ON CONFLICT DO NOTHING RETURNING digest", *row)
            return str(taken or await server.fetchval(there, *row[:2]))

    async def read(self) -> AsyncIterator[KeptEvent]:
        """See ``ports.EventSink``. Pages by primary key: a cursor needs a named statement, which breaks PgBouncer."""
        select = f"SELECT incident, number, event FROM {self._table}"  # noqa: S608
        page = f"ORDER BY incident, number LIMIT {_PAGE_ROWS}"
        async with self._connected() as server, server.transaction(isolation="repeatable_read", readonly=True):
            rows = await server.fetch(f"{select} {page}")
            while rows:
                for incident, number, event in rows:
                    yield KeptEvent(f"row {incident} {number}", event or "", incident, number)
                rows = await server.fetch(f"{select} WHERE (incident, number) > ($1, $2) {page}", *rows[-1][:2])

    @contextlib.asynccontextmanager
    async def _connected(self) -> AsyncIterator[Any]:
        """A connection for a moment: events are few, and passwords may change. Raises ``NotDelivered``."""
        import asyncpg

        try:
            password = secret(self._options, "passwordFile") if "passwordFile" in self._options else None
            server = await asyncpg.connect(
                **connect_arguments(_url(self._options), self._options.get("caFile"), _SECONDS),
                password=password,
                command_timeout=_SECONDS,
                statement_cache_size=0,  # PgBouncer may give the next statement to another session
            )
        except (ConfigurationError, asyncpg.PostgresError, asyncpg.InterfaceError, OSError, ValueError) as error:
            raise NotDelivered(_said(error)) from error
        try:
            yield server
        except (asyncpg.PostgresError, asyncpg.InterfaceError, OSError) as error:
            raise NotDelivered(_said(error), final=isinstance(error, asyncpg.DataError)) from error
        finally:
            with contextlib.suppress(asyncpg.PostgresError, asyncpg.InterfaceError, OSError):
                await server.close(timeout=_SECONDS)


def _said(error: Exception) -> str:
    return f"PostgreSQL: {type(error).__name__}: {error}"[:500]


def _url(options: Options) -> str:
    """Raises ``ConfigurationError`` that does not repeat it: a password may stand in it."""
    found = secret(options, "urlFile") if "urlFile" in options else options.get("url", "")
    try:
        parts = urlsplit(found)
        good = parts.scheme in ("postgresql", "postgres") and bool(parts.path.strip("/")) and parts.port != 0
    except ValueError:
        good = False
    if not good:
        raise ConfigurationError(
            "url (or what urlFile holds) must be like postgresql://incidents@db.example:5432/audit?sslmode=verify-full"
        )
    return found


def _table(options: Options) -> str:
    found = options.get("table", "incident_events")
    if not _TABLE.fullmatch(found):
        raise ConfigurationError(f"table is {found!r}; it must be a name such as incident_events or audit.events")
    return found


def _check(options: Options) -> None:
    installed("asyncpg", "postgresql")
    connect_arguments(_url(options), options.get("caFile"), _SECONDS)
    _table(options)


_SETTINGS = {
    "url": "the database, as `postgresql://USER@HOST:PORT/DATABASE?sslmode=verify-full`",
    "urlFile": "a file that holds that address, where it is a secret",
    "passwordFile": "a file that holds the user's password; read for each event",
    "caFile": "the CA (PEM) that signed the server's certificate, where it is your own; TLS is then a must",
    "table": "the table, also as SCHEMA.TABLE; `incident_events` if left out",
}
DRIVER: Driver[Rows] = Driver("postgresql", _SETTINGS, Rows, _check, ("url|urlFile",))

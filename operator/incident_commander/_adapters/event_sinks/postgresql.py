"""PostgreSQL audit sink: one row per event. The primary key prevents duplicates, and grants prevent updates.

Uses asyncpg, which is non-blocking and does not need libpq.
"""

import contextlib
import re
from collections.abc import AsyncIterator
from typing import Any
from urllib.parse import urlsplit

lazy import asyncpg

from incident_commander._adapters.event_sinks.libpq import connect_arguments
from incident_commander._adapters.options import read_secret, require_installed
from incident_commander._core.ports import AuditEvent, Driver, Options, StoredEvent
from incident_commander.errors import ConfigurationError, NotDelivered

_TIMEOUT_SECONDS = 10.0
_PAGE_ROWS = 100
_TABLE = re.compile(r"[a-z_][a-z0-9_]{0,62}(\.[a-z_][a-z0-9_]{0,62})?", re.ASCII)


class Rows:
    """``ports.EventSink``."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._table = ".".join(f'"{part}"' for part in _table(options).split("."))

    async def append(self, event: AuditEvent) -> str:
        """Store an audit event unless its key exists, and return the stored digest. Raises ``NotDelivered``."""
        insert = f"INSERT INTO {self._table} (incident, number, digest, event) VALUES ($1, $2, $3, $4) "  # noqa: S608
        select = f"SELECT digest FROM {self._table} WHERE incident = $1 AND number = $2"  # noqa: S608
        row = (event.incident, event.number, event.digest, event.text)
        async with self._connect() as connection:
            inserted = await connection.fetchval(f"{insert} ON CONFLICT DO NOTHING RETURNING digest", *row)
            return str(inserted or await connection.fetchval(select, *row[:2]))

    async def read(self) -> AsyncIterator[StoredEvent]:
        """Yield all audit events from one database snapshot.

        Pages by primary key: a cursor needs a named statement, which breaks PgBouncer.
        """
        select = f"SELECT incident, number, event FROM {self._table}"  # noqa: S608
        page = f"ORDER BY incident, number LIMIT {_PAGE_ROWS}"
        async with self._connect() as server, server.transaction(isolation="repeatable_read", readonly=True):
            rows = await server.fetch(f"{select} {page}")
            while rows:
                for incident, number, event in rows:
                    yield StoredEvent(f"row {incident} {number}", event or "", incident, number)
                rows = await server.fetch(f"{select} WHERE (incident, number) > ($1, $2) {page}", *rows[-1][:2])

    @contextlib.asynccontextmanager
    async def _connect(self) -> AsyncIterator[Any]:
        """Open a short-lived connection, since events are rare and passwords rotate. Raises ``NotDelivered``."""
        try:
            password = read_secret(self._options, "passwordFile") if "passwordFile" in self._options else None
            server = await asyncpg.connect(
                **connect_arguments(_read_url(self._options), self._options.get("caFile"), _TIMEOUT_SECONDS),
                password=password,
                command_timeout=_TIMEOUT_SECONDS,
                statement_cache_size=0,  # PgBouncer may give the next statement to another session
            )
        except (ConfigurationError, asyncpg.PostgresError, asyncpg.InterfaceError, OSError, ValueError) as error:
            raise NotDelivered(_format_error(error)) from error
        try:
            yield server
        except (asyncpg.PostgresError, asyncpg.InterfaceError, OSError) as error:
            raise NotDelivered(_format_error(error), final=isinstance(error, asyncpg.DataError)) from error
        finally:
            with contextlib.suppress(asyncpg.PostgresError, asyncpg.InterfaceError, OSError):
                await server.close(timeout=_TIMEOUT_SECONDS)


def _format_error(error: Exception) -> str:
    return f"PostgreSQL: {type(error).__name__}: {error}"[:500]


def _read_url(options: Options) -> str:
    """Return the connection URI. Raises ``ConfigurationError`` without the URI, which may contain a password."""
    url = read_secret(options, "urlFile") if "urlFile" in options else options.get("url", "")
    try:
        parts = urlsplit(url)
        valid = parts.scheme in ("postgresql", "postgres") and bool(parts.path.strip("/")) and parts.port != 0
    except ValueError:
        valid = False
    if not valid:
        raise ConfigurationError(
            "url (or the content of urlFile) must be like "
            "postgresql://incidents@db.example:5432/audit?sslmode=verify-full"
        )
    return url


def _table(options: Options) -> str:
    """Return the audit table's name, validated for use in SQL. Raises ``ConfigurationError``."""
    name = options.get("table", "incident_events")
    if not _TABLE.fullmatch(name):
        raise ConfigurationError(f"table is {name!r}; it must be a name such as incident_events or audit.events")
    return name


def _check(options: Options) -> None:
    """Validate the PostgreSQL audit sink's options, and check that asyncpg is installed."""
    require_installed("asyncpg", "postgresql")
    connect_arguments(_read_url(options), options.get("caFile"), _TIMEOUT_SECONDS)
    _table(options)


_SETTINGS = {
    "url": "the database, as `postgresql://USER@HOST:PORT/DATABASE?sslmode=verify-full`",
    "urlFile": "file containing the URL, if the URL is secret",
    "passwordFile": "a file that holds the user's password; read for each event",
    "caFile": "private CA (PEM) that signed the server's certificate; makes TLS mandatory",
    "table": "TABLE or SCHEMA.TABLE; defaults to `incident_events`",
}
DRIVER: Driver[Rows] = Driver("postgresql", _SETTINGS, Rows, _check, ("url|urlFile",))

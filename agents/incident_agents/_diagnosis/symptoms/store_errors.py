"""Database, cache and broker errors that client libraries pass through, mapped to causes."""

from collections.abc import Iterator
from dataclasses import dataclass

from incident_commander._facts.logs import lexicon
from incident_commander._facts.logs.matcher import Phrases
from incident_commander.api.causes import Cause

POOL = "pool"
"""A client-side connection pool for any database. One exhausted pool is the client's own problem."""
RELATIONAL = ("mysql", "postgresql", "mssql")
_KINDS = (*RELATIONAL, "mongodb", "redis", "memcached", "amqp", "kafka", POOL)

CAUSES = {
    "AuthenticationFailed": Cause.DATABASE_CREDENTIALS_INVALID,
    "TooManyConnections": Cause.DATABASE_CONNECTIONS_EXHAUSTED,
    "ReadOnly": Cause.DATABASE_READ_ONLY,
    "Deadlock": Cause.DATABASE_LOCK_CONTENTION,
    "LockTimeout": Cause.DATABASE_LOCK_CONTENTION,
    "ReplicationLag": Cause.REPLICATION_LAG,
    "CacheFull": Cause.CACHE_MEMORY_EXHAUSTED,
    "Backlog": Cause.MESSAGE_QUEUE_BACKLOG,
}
"""The cause for each lexicon key."""

NOT_THERE = lexicon.get_phrases("NotThere")
"""A client requested something that does not exist. The server logs an error but is not at fault."""


@dataclass(frozen=True, slots=True)
class StoreError:
    """The patterns for one cause and one kind of data store (its protocol, or ``POOL``)."""

    cause: Cause
    kind: str
    phrases: Phrases
    until: Phrases | None = None
    """For a persistent state that is logged only once, the patterns that mark its end."""


def _load_errors() -> Iterator[StoreError]:
    """Yield the error patterns by cause and data store. A pattern with a recovery message gets its own entry."""
    for meaning, cause in CAUSES.items():
        by_kind = lexicon.get_entries()[meaning]
        for kind, entries in ((kind, by_kind[kind]) for kind in _KINDS if kind in by_kind):
            yield StoreError(cause, kind, Phrases(phrase for phrase, until in entries if not until))
            for phrase, until in entries:
                if until:
                    yield StoreError(cause, kind, Phrases([phrase]), Phrases([until]))


ERRORS = tuple(_load_errors())

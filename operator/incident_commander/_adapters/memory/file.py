"""The SQLite database of past Incidents, from which search indexes are built."""

import contextlib
import json
import sqlite3
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from incident_commander.api.pattern import Pattern, parse_pattern
from incident_commander.errors import StoreError

_VERSION = 1
_TABLES = """
CREATE TABLE patterns (
    number INTEGER PRIMARY KEY AUTOINCREMENT, uid TEXT NOT NULL UNIQUE, namespace TEXT NOT NULL, began REAL NOT NULL,
    text TEXT NOT NULL, body TEXT NOT NULL
) STRICT;
CREATE INDEX by_namespace ON patterns (namespace, began);
"""
_BUSY_TIMEOUT_SECONDS = 10.0
"""How long to wait for another process's write lock."""


class PatternFile:
    """A database that processes can share on a local disk. All methods raise ``StoreError`` on failure."""

    def __init__(self, path: Path) -> None:
        self._path = path
        with self._wrap_errors("opened"), contextlib.ExitStack() as on_failure:
            path.parent.mkdir(parents=True, exist_ok=True)
            self._db = sqlite3.connect(path, timeout=_BUSY_TIMEOUT_SECONDS, isolation_level=None)
            on_failure.callback(self._db.close)
            # Overwrite deleted content, and make commits survive a power loss.
            self._db.executescript("PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA secure_delete=ON;")
            path.chmod(0o600)
            self._prepare()
            on_failure.pop_all()

    def close(self) -> None:
        """Close the database."""
        self._db.close()

    def __len__(self) -> int:
        with self._wrap_errors("read"):
            return int(self._db.execute("SELECT count(*) FROM patterns").fetchone()[0])

    def state(self) -> str:
        """Return a token that changes whenever any process modifies or replaces the database."""
        with self._wrap_errors("read"):
            changes = self._db.execute("SELECT seq FROM sqlite_sequence").fetchone()
            last = self._db.execute("SELECT body FROM patterns ORDER BY number DESC LIMIT 1").fetchone()
        return f"{changes} {last}"

    def write(self, patterns: Sequence[Pattern]) -> None:
        """Insert or replace patterns by UID in one transaction."""
        rows = (
            (pattern.uid, pattern.namespace, pattern.began.timestamp(), pattern.text, pattern.stored())
            for pattern in patterns
        )
        with self._wrap_errors("written"), self._transaction():
            self._db.executemany(
                "REPLACE INTO patterns (uid, namespace, began, text, body) VALUES (?, ?, ?, ?, ?)", rows
            )

    def delete(self, uids: Collection[str]) -> None:
        """Delete patterns and erase their content from the file."""
        with self._wrap_errors("written"):
            with self._transaction():
                self._db.executemany("DELETE FROM patterns WHERE uid = ?", ((uid,) for uid in uids))
                # The counter of AUTOINCREMENT may be raised by hand: https://sqlite.org/autoinc.html
                self._db.execute("UPDATE sqlite_sequence SET seq = seq + 1")
            self._db.execute("PRAGMA wal_checkpoint(TRUNCATE)")

    def patterns(self, numbers: Sequence[int]) -> list[Pattern]:
        """Return the patterns with these row numbers, newest first."""
        with self._wrap_errors("read"):
            rows = self._db.execute(
                "SELECT body FROM patterns WHERE number IN (SELECT value FROM json_each(?)) ORDER BY began DESC",
                (json.dumps(numbers),),
            )
            return [pattern for (body,) in rows if (pattern := parse_pattern(body))]

    def all(self) -> Iterator[Pattern]:
        """Yield all patterns, oldest first."""
        with self._wrap_errors("read"):
            for (body,) in self._db.execute("SELECT body FROM patterns ORDER BY began, number"):
                if pattern := parse_pattern(body):
                    yield pattern

    def texts(self) -> Iterator[tuple[int, str]]:
        """Yield the row number and text of each pattern."""
        with self._wrap_errors("read"):
            yield from self._db.execute("SELECT number, text FROM patterns ORDER BY number")

    def _prepare(self) -> None:
        """Create the tables of a new SQLite database. Raises ``StoreError`` if an existing schema is too new."""
        with self._transaction():
            version = self._db.execute("PRAGMA user_version").fetchone()[0]
            if version > _VERSION:
                raise StoreError(f"{self._path} was written by a newer version of Incident Commander")
            if not version:
                for statement in filter(str.strip, _TABLES.split(";")):
                    self._db.execute(statement)
                self._db.execute(f"PRAGMA user_version={_VERSION}")

    @contextlib.contextmanager
    def _transaction(self) -> Iterator[None]:
        self._db.execute("BEGIN IMMEDIATE")
        try:
            yield
        except BaseException:
            self._db.execute("ROLLBACK")
            raise
        self._db.execute("COMMIT")

    @contextlib.contextmanager
    def _wrap_errors(self, operation: str) -> Iterator[None]:
        try:
            yield
        except (sqlite3.Error, OSError) as error:
            raise StoreError(f"{self._path} cannot be {operation}: {error}") from error

"""The port for log stores, which retain the logs of deleted pods and rotated files."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Protocol


@dataclass(frozen=True, slots=True)
class LogQuery:
    """A search within one namespace. All text is literal; empty text does not filter."""

    namespace: str
    start: datetime
    end: datetime
    pod_prefix: str = ""
    container: str = ""
    limit: int = 1000


@dataclass(frozen=True, slots=True)
class StoredLine:
    """One log record, not yet redacted."""

    at: datetime
    pod: str
    container: str
    text: str


class LogStore(Protocol):
    """A log store. It does not know the caller, so check access to ``pods/log`` first."""

    async def search(self, query: LogQuery) -> Sequence[StoredLine]:
        """Return the newest ``limit`` matches, oldest first. Raises ``LogsUnavailable`` or ``Forbidden``."""
        ...

"""The port for an incident bundle's logs, metrics, alerts and notes."""

from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from typing import BinaryIO, Protocol

from incident_commander._core.ports.change_history import Version
from incident_commander._core.ports.cluster import LogRef
from incident_commander._core.ports.metrics import Series
lazy from incident_commander.api.incident import Alert

UNNAMED = "unnamed"
"""The placeholder for an unknown pod or container name."""


class Recording(Protocol):
    """A bundle's content other than objects. Missing or corrupt parts are reported by ``findings``."""

    def log_places(self) -> Sequence[LogRef]:
        """List the available logs."""
        ...

    def log(self, place: LogRef) -> AbstractContextManager[BinaryIO]:
        """Open a whole log as a seekable UTF-8 stream, or raise LogsUnavailable."""
        ...

    def series(self) -> Mapping[str, Sequence[Series]]:
        """Return all recorded series by query name."""
        ...

    def notes(self) -> Mapping[str, str]:
        """Return the output of other tools by name."""
        ...

    def alerts(self) -> Sequence[Alert]:
        """Return the alerts that were active."""
        ...

    def versions(self) -> Sequence[Version]:
        """Return the recorded change history, newest first."""
        ...

    def findings(self) -> Sequence[str]:
        """Describe the missing or corrupt parts found so far."""
        ...

"""The port for trace stores."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Literal, Protocol, runtime_checkable

SpanKind = Literal["internal", "server", "client", "producer", "consumer"]


@dataclass(slots=True, unsafe_hash=True)  # Never modified. Freezing it would dominate the time to parse a trace.
class Span:
    """One operation of a trace. ``start`` is in Unix seconds and ``duration`` in seconds.

    Other span attributes and events are never kept, because they often hold URLs, SQL and user data.
    """

    trace_id: str
    span_id: str
    parent_id: str
    service: str
    name: str
    kind: SpanKind
    start: float
    duration: float
    failed: bool = False
    namespace: str = ""
    """The ``k8s.namespace.name`` resource attribute, or empty."""
    pod: str = ""
    peer: str = ""
    """The service or host that a client span calls, or empty."""

    @property
    def end(self) -> float:
        """The end time in Unix seconds."""
        return self.start + self.duration


class Traces(Protocol):
    """A trace store client. Methods may raise TracesUnavailable; an empty result means no data.

    Results are neither confined to a namespace nor redacted: pass them to ``snapshot.spans.confine_spans``.
    """

    async def list_services(self) -> Sequence[str]:
        """Return the names of the services that reported spans."""
        ...

    async def search(self, service: str, start: datetime, end: datetime, limit: int) -> Sequence[Span]:
        """Return all spans of up to ``limit`` traces that passed through the service in the time range."""
        ...


@runtime_checkable
class ServiceHistory(Protocol):
    """A trace store whose list of services depends on the time range."""

    async def list_services_between(self, start: datetime, end: datetime) -> Sequence[str]:
        """Return the names of the services that reported spans in the time range."""
        ...

"""Span helpers for instrumented code. Unless tracing is configured, they do nothing and the SDK is not imported.

Attributes hold names and numbers only: never URLs, queries, bodies or error messages, which may contain secrets.
"""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext

from incident_commander._adapters.telemetry.span_types import Attributes, IncidentRef
lazy from incident_commander._adapters.telemetry.otlp import IncidentTracer

_NO_SPAN = nullcontext()
_tracer: IncidentTracer | None = None


@contextmanager
def use_tracer(tracer: IncidentTracer) -> Iterator[None]:
    """Enable tracing in this process, and flush the remaining spans on exit."""
    global _tracer
    _tracer = tracer
    try:
        yield
    finally:
        _tracer = None
        tracer.shut_down()


def get_tracer() -> IncidentTracer | None:
    """Return the process's tracer, or None if tracing is off."""
    return _tracer


def trace_incident(
    name: str, incident: IncidentRef | None, start_ns: int | None = None
) -> AbstractContextManager[None]:
    """Open a span under the Incident's root span. ``start_ns`` backdates it, for work done before the UID was known."""
    return _NO_SPAN if _tracer is None or incident is None else _tracer.trace_incident(name, incident, start_ns)


def trace_call(name: str, attributes: Attributes) -> AbstractContextManager[None]:
    """Open a client span for a call to another system. Calls outside ``trace_incident`` are not traced."""
    return _NO_SPAN if _tracer is None else _tracer.trace_call(name, attributes)


def record_span_error(error: BaseException) -> None:
    """Mark the current span, if there is one, as failed by an error that is handled inside it."""
    if _tracer is not None:
        _tracer.record_error(error)


def set_span_attributes(attributes: Attributes) -> None:
    """Add attributes to the current span, if there is one."""
    if _tracer is not None:
        _tracer.set_attributes(attributes)

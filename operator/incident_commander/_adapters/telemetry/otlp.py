"""One trace per Incident, exported with the OpenTelemetry SDK.

Every process derives the trace ID and root span ID from the Incident's UID, so no context is stored or propagated.
The provider is not registered globally, so libraries cannot add spans with unreviewed attributes.
"""

import hashlib
import importlib.metadata
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from opentelemetry import trace
from opentelemetry.context import Context
from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.sdk.resources import OTELResourceDetector, Resource
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor
from opentelemetry.sdk.trace.id_generator import RandomIdGenerator
from opentelemetry.sdk.trace.sampling import Decision
from structlog.contextvars import bound_contextvars

from incident_commander._adapters.telemetry.span_types import Attributes, IncidentRef

_ROOT_SPAN = "incident"
_MAX_FLUSH_SECONDS = 2.0


class _PresetIdGenerator(RandomIdGenerator):
    """Generates random IDs, except while ``preset`` holds a root span's trace ID and span ID."""

    preset: tuple[int, int] | None = None

    def generate_trace_id(self) -> int:
        return self.preset[0] if self.preset else super().generate_trace_id()

    def generate_span_id(self) -> int:
        return self.preset[1] if self.preset else super().generate_span_id()


class IncidentTracer:
    """Creates spans on the event loop's thread. A background thread exports them from a bounded queue."""

    def __init__(self, service: str, instance: str) -> None:
        version = importlib.metadata.version("incident-commander")
        defaults = {
            "service.name": service,
            "service.namespace": "incident-commander",
            "service.instance.id": instance,
            "service.version": version,
        }
        resource = Resource.create(defaults).merge(OTELResourceDetector().detect())
        self._ids = _PresetIdGenerator()
        self._provider = TracerProvider(resource=resource, id_generator=self._ids, shutdown_on_exit=False)
        self._provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter()))
        self._tracer = self._provider.get_tracer("incident_commander", version)

    @contextmanager
    def trace_incident(self, name: str, incident: IncidentRef, start_ns: int | None) -> Iterator[None]:
        """Open a span under the Incident's root span, and add its IDs to log records."""
        trace_id, root_id = _derive_ids(incident)
        # Repeat the root's sampling decision, so that all processes keep or drop a trace together.
        sampled = (
            self._provider.sampler.should_sample(Context(), trace_id, _ROOT_SPAN).decision is Decision.RECORD_AND_SAMPLE
        )
        root = trace.SpanContext(trace_id, root_id, is_remote=True, trace_flags=trace.TraceFlags(int(sampled)))
        parent = trace.set_span_in_context(trace.NonRecordingSpan(root))
        span = self._tracer.start_span(name, parent, attributes=_describe(incident), start_time=start_ns)
        span_id = span.get_span_context().span_id
        with _activate(span), bound_contextvars(trace_id=f"{trace_id:032x}", span_id=f"{span_id:016x}"):
            yield

    @contextmanager
    def trace_call(self, name: str, attributes: Attributes) -> Iterator[None]:
        """Open a client span if the current span is being recorded."""
        if not trace.get_current_span().is_recording():
            yield
            return
        with _activate(self._tracer.start_span(name, kind=trace.SpanKind.CLIENT, attributes=attributes)):
            yield

    def set_attributes(self, attributes: Attributes) -> None:
        """Add attributes to the current span."""
        trace.get_current_span().set_attributes(attributes)

    @staticmethod
    def record_error(error: BaseException) -> None:
        """Mark the current span as failed, with the error's type but not its message."""
        span = trace.get_current_span()
        span.set_attribute("error.type", type(error).__name__)
        span.set_status(trace.StatusCode.ERROR)

    def export_root(self, incident: IncidentRef, start_ns: int | None, attributes: Attributes) -> None:
        """Export the Incident's root span, which ends now."""
        self._ids.preset = _derive_ids(incident)
        try:
            attributes = {**_describe(incident), **attributes}
            self._tracer.start_span(_ROOT_SPAN, Context(), attributes=attributes, start_time=start_ns).end()
        finally:
            self._ids.preset = None

    def shut_down(self) -> None:
        """Flush the queue, with a time limit: the SDK would wait 30 seconds for an unavailable collector."""
        flush = threading.Thread(target=self._provider.shutdown, name="flush spans", daemon=True)
        flush.start()
        flush.join(_MAX_FLUSH_SECONDS)


def _derive_ids(incident: IncidentRef) -> tuple[int, int]:
    """Return the trace ID and root span ID. The UID is hashed because its fixed bits would bias ratio sampling."""
    digest = hashlib.sha256(incident.uid.encode()).digest()
    return int.from_bytes(digest[:16]), int.from_bytes(digest[16:24])


def _describe(incident: IncidentRef) -> Attributes:
    return {"incident.namespace": incident.namespace, "incident.name": incident.name, "incident.uid": incident.uid}


@contextmanager
def _activate(span: trace.Span) -> Iterator[None]:
    """Make the span current and end it on exit. The SDK's own exception events would include the message."""
    with trace.use_span(span, end_on_exit=True, record_exception=False, set_status_on_exception=False):
        try:
            yield
        except Exception as error:
            IncidentTracer.record_error(error)
            raise

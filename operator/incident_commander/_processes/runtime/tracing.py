"""Tracing for a process: the ``OTEL_*`` settings, root spans and spans for API server requests."""

import re
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, nullcontext
from typing import Any

import structlog

from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._adapters.options import parse_address
from incident_commander._adapters.telemetry.span_types import IncidentRef
from incident_commander._adapters.telemetry.tracing import get_tracer, trace_call, use_tracer
from incident_commander._facts.kube import fields
from incident_commander.api.incident import Phase
from incident_commander.errors import ConfigurationError
lazy from incident_commander._adapters.telemetry.otlp import IncidentTracer

_TERMINAL_PHASES = frozenset(phase.value for phase in Phase if phase.terminal)
_API_PATH = re.compile(r"/(?:api|apis/[^/]+)/[^/]+(?:/namespaces/[^/]+)?/([^/]+)(?:/[^/]+(/[^/]+)?)?")
"""Captures the resource and subresource."""

_log = structlog.get_logger(__name__)


def configure_tracing(environment: Mapping[str, str], service: str, instance: str) -> AbstractContextManager[None]:
    """Return a context in which tracing is on if the environment requests it.

    Invalid settings are logged instead of raised: platforms inject ``OTEL_*`` variables into every pod.
    """
    try:
        if _is_requested(environment):
            return use_tracer(IncidentTracer(service, instance))
    except ImportError:
        _log.error("Tracing is disabled", problem="the SDK is missing: pip install 'incident-commander[otel]'")
    except (ConfigurationError, ValueError, OSError, RuntimeError) as error:
        _log.error("Tracing is disabled", problem=f"invalid OTEL_* settings: {error}")
    return nullcontext()


def _is_requested(environment: Mapping[str, str]) -> bool:
    """Return True if OTLP export is configured. Raises ``ConfigurationError`` for unsupported settings."""

    def get_option(suffix: str) -> tuple[str, str]:
        specific = f"OTEL_EXPORTER_OTLP_TRACES_{suffix}"
        variable = specific if environment.get(specific) else f"OTEL_EXPORTER_OTLP_{suffix}"
        return variable, environment.get(variable, "").strip()

    variable, endpoint = get_option("ENDPOINT")
    exporter = environment.get("OTEL_TRACES_EXPORTER", "").strip().lower() or ("otlp" if endpoint else "none")
    if exporter == "none" or environment.get("OTEL_SDK_DISABLED", "").strip().lower() == "true":
        return False
    if exporter != "otlp":
        raise ConfigurationError(f"OTEL_TRACES_EXPORTER is {exporter!r}; it must be otlp or none")
    if endpoint:
        parse_address(endpoint, variable)
    variable, protocol = get_option("PROTOCOL")
    if protocol.lower() not in ("", "http/protobuf"):
        raise ConfigurationError(f"{variable} is {protocol!r}; use http/protobuf and the collector's HTTP port (4318)")
    variable, headers = get_option("HEADERS")
    # The SDK would log a malformed header, which is usually a credential.
    if not all(re.fullmatch(r'\s*([\w.-]+\s*=[^";\\\n]*)?', header) for header in headers.split(",")):
        raise ConfigurationError(f"{variable} must be comma-separated name=value pairs with URL-encoded values")
    return True


class IncidentTraces:
    """A watch listener that maps work queue keys to traces, and exports a root span when an Incident finishes."""

    def __init__(self, exports_roots: Callable[[], bool]) -> None:
        self._exports_roots = exports_roots
        self._incidents: dict[tuple[str, str], IncidentRef] = {}
        self._open: set[IncidentRef] = set()

    def find(self, namespace: str, name: str) -> IncidentRef | None:
        """Return the Incident's reference, or None if the watch has not reported it."""
        return self._incidents.get((namespace, name))

    def begin(self) -> None:
        """Start a relist, and evict the Incidents that were missing from the previous one."""
        if self._incidents:
            self._open.intersection_update(self._incidents.values())
        self._incidents.clear()

    def saw(self, event_type: str | None, body: Mapping[str, Any]) -> None:
        """Handle a watch event. ``event_type`` is None for the initial list."""
        incident = IncidentRef.from_object(body)
        self._incidents[incident.namespace, incident.name] = incident
        if event_type == "DELETED":
            del self._incidents[incident.namespace, incident.name]
        status = body.get("status") or {}
        if event_type != "DELETED" and status.get("phase") not in _TERMINAL_PHASES:
            # A reopened Incident already has a root span.
            if not any(entry.get("phase") in _TERMINAL_PHASES for entry in status.get("timeline") or ()):
                self._open.add(incident)
        elif incident in self._open:
            self._open.remove(incident)
            self._export_root(incident, dict(body))

    def look_again(self) -> None:
        """Ignore the periodic resync."""

    def _export_root(self, incident: IncidentRef, body: dict[str, Any]) -> None:
        if (tracer := get_tracer()) is not None and self._exports_roots():
            created = fields.moment(body, "metadata", "creationTimestamp")
            attributes = {
                "incident.severity": fields.text(body, "spec", "severity"),
                "incident.outcome": fields.text(body, "status", "outcome"),
            }
            tracer.export_root(incident, int(created.timestamp()) * 10**9 if created else None, attributes)


class TracedTransport(Transport):
    """An API server transport that records a span for each request."""

    async def send(
        self,
        identity: Identity,
        method: str,
        path: str,
        query: Mapping[str, str | int] | None = None,
        *args: Any,
        **kwargs: Any,
    ) -> bytes:
        """Send a request in a span named after its method and resource."""
        match = _API_PATH.match(path)
        resource = "".join(match.groups("")) if match else "discovery"
        attributes: dict[str, str | int] = {"http.request.method": method, "url.path": path}
        if "dryRun" in (query or ()):
            attributes["kubernetes.dry_run"] = True
        with trace_call(f"kubernetes {method} {resource}", attributes):
            return await super().send(identity, method, path, query, *args, **kwargs)

"""A client for Jaeger's v3 query API: https://www.jaegertracing.io/docs/latest/architecture/apis/."""

from datetime import datetime

from incident_commander._adapters.traces.transport import TraceStore
from incident_commander._core.ports import Span
from incident_commander._facts.kube import fields
from incident_commander.api.meta import format_time


class JaegerTraces(TraceStore):
    """``ports.Traces`` for Jaeger."""

    product = "Jaeger"

    async def list_services(self) -> list[str]:
        """Return the names of the services that reported spans."""
        return fields.get_strings(await self._get("api/v3/services", {}), "services")

    async def search(self, service: str, start: datetime, end: datetime, limit: int) -> list[Span]:
        """Return the spans of up to ``limit`` traces. Jaeger responds to an empty search with status 404."""
        query: dict[str, str | int] = {
            "query.service_name": service,
            "query.start_time_min": format_time(start),
            "query.start_time_max": format_time(end),
            "query.num_traces": limit,
        }
        return await self._get_spans("api/v3/traces", query)

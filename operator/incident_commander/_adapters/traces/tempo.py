"""A client for Grafana Tempo's HTTP API: https://grafana.com/docs/tempo/latest/api_docs/."""

import asyncio
import json
import re
from datetime import datetime

from incident_commander._adapters.traces.transport import TraceStore
from incident_commander._core.ports import Span
from incident_commander._facts.kube import fields

_TRACE_ID = re.compile(r"[0-9a-fA-F]{1,32}")


class TempoTraces(TraceStore):
    """``ports.Traces`` for Tempo."""

    product = "Tempo"

    async def list_services(self) -> list[str]:
        """Return the names of the services that reported spans recently."""
        return await self._query_services({})

    async def list_services_between(self, start: datetime, end: datetime) -> list[str]:
        """Return the services of a time range. Without one, Tempo covers only the last 15 minutes."""
        return await self._query_services({"start": int(start.timestamp()), "end": int(end.timestamp())})

    async def _query_services(self, query: dict[str, int]) -> list[str]:
        response = await self._get("api/v2/search/tag/resource.service.name/values", query)
        return [fields.text(entry, "value") for entry in fields.items(response, "tagValues")]

    async def search(self, service: str, start: datetime, end: datetime, limit: int) -> list[Span]:
        """Search for trace IDs, then fetch each trace. A trace that has expired in between is skipped."""
        query: dict[str, str | int] = {
            "q": f"{{ resource.service.name = {json.dumps(service, ensure_ascii=False)} }}",
            "start": int(start.timestamp()),
            "end": int(end.timestamp()),
            "limit": limit,
        }
        matches = fields.items(await self._get("api/search", query), "traces")[:limit]
        ids = filter(_TRACE_ID.fullmatch, (fields.text(match, "traceID") for match in matches))
        traces = await asyncio.gather(*(self._get_spans(f"api/v2/traces/{trace_id}", {}) for trace_id in ids))
        return [span for trace in traces for span in trace]

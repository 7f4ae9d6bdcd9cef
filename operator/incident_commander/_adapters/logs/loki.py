"""Grafana Loki: https://grafana.com/docs/loki/latest/reference/loki-http-api/."""

import json
import re
from collections.abc import Iterable
from datetime import UTC, datetime

from incident_commander._adapters.logs.store import SETTINGS, Convention, HttpLogStore
from incident_commander._core.ports import Driver
from incident_commander._core.ports.log_store import LogQuery, StoredLine
from incident_commander._facts.promql.queries import equals, matches


class Loki(HttpLogStore):
    """``ports.LogStore``."""

    async def _search(self, query: LogQuery, names: Convention) -> Iterable[StoredLine]:
        namespace, pod, container = (name.replace(".", "_") for name in names)
        selector = ",".join(equals(*pair) for pair in {**self._match, namespace: query.namespace}.items())
        # A filter after the selector works for index labels and for structured metadata.
        stages = [f"{{{selector}}}"]
        stages += [matches(pod, f"^{re.escape(query.pod_prefix)}.*")] if query.pod_prefix else []
        stages += [equals(container, query.container)] if query.container else []
        params = {
            "query": " | ".join(stages),
            "start": query.start.isoformat(),
            "end": query.end.isoformat(),
            "limit": query.limit,
            "direction": "backward",
        }
        headers = {"X-Scope-OrgID": self._options["tenant"]} if "tenant" in self._options else {}
        body = await self._request("GET", "loki/api/v1/query_range", headers, params=params)
        return [
            StoredLine(
                datetime.fromtimestamp(int(at) / 1e9, UTC),
                stream["stream"].get(pod, ""),
                stream["stream"].get(container, ""),
                text,
            )
            for stream in json.loads(body.decode(errors="replace"))["data"]["result"]
            for at, text, *_ in stream["values"]
        ]


DRIVER = Driver("loki", {**SETTINGS, "tenant": "the X-Scope-OrgID"}, Loki, Loki, ("url",))

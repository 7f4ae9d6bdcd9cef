"""Read series and rules from Prometheus, directly or through the API server."""

import asyncio
import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any
from urllib.parse import quote

from incident_commander._adapters.kubernetes.service_proxy import ServiceClient
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.prometheus.answers import explain_partial_response, parse_rules
from incident_commander._adapters.prometheus.sigv4 import sign_request
from incident_commander._core.ports import Series
from incident_commander._core.ports.metrics import Rule
from incident_commander._facts.kube import fields
from incident_commander._facts.promql.results import parse_result
from incident_commander._facts.promql.selectors import inject_label_matchers
from incident_commander.errors import IncidentCommanderError

_TOKEN_FILE = "INCIDENT_COMMANDER_PROMETHEUS_TOKEN_FILE"


@dataclass(frozen=True, slots=True)
class PrometheusReader:
    """A client whose methods raise ``IncidentCommanderError`` unless the response is complete."""

    web: ServiceClient
    url: str
    access: PrometheusAccess | None = None
    cluster_labels: Mapping[str, str] = field(default_factory=dict)

    async def list_series(self, query: str) -> list[dict[str, str]]:
        """Return the labels of each result of an instant query."""
        return [dict(series.labels) for series in await self.read_series(query)]

    async def read_series(self, query: str, at: datetime | None = None) -> list[Series]:
        """Run an instant query, by default for the present."""
        path = f"query?query={quote(inject_label_matchers(query, self.cluster_labels))}"
        return await self._read(f"{path}&time={at.timestamp()}" if at else path, parse_result)

    async def list_rules(self) -> list[Rule]:
        """Return the alerting and recording rules."""
        return await self._read("rules?exclude_alerts=true", parse_rules)

    async def _read[Result](self, path: str, parse: Callable[[Any], Result]) -> Result:
        response = await get_json(self.web, f"{self.url.rstrip('/')}/api/v1/{path}", self.access)
        try:
            result = parse(response["data"])
        except KeyError, TypeError, ValueError:
            problem = fields.text(response, "error")[:200] or "unexpected response"
            raise IncidentCommanderError(f"{self.url}: {problem}") from None
        if gap := explain_partial_response(response):
            raise IncidentCommanderError(f"partial response: {gap}")
        return result


async def get_json(web: ServiceClient, url: str, login: PrometheusAccess | None = None) -> Any:
    """GET a JSON document. Raises ``IncidentCommanderError``."""
    hint = f": set {_TOKEN_FILE}" if "/api/v1/" in url else ""
    if login is not None and login.sigv4_region:
        url, signature = await asyncio.to_thread(sign_request, login.sigv4_region, url)
        login = replace(login, headers={**login.headers, **signature})
        hint = ": your AWS credentials need aps:QueryMetrics on the workspace"
    response = await web.get(url, login)
    if response.status in (401, 403):
        raise IncidentCommanderError(f"{url.partition('/api/')[0]} requires authentication ({response.status}){hint}")
    try:
        return json.loads(response.body)
    except ValueError:
        raise IncidentCommanderError(f"{url} returned {response.status} without a JSON body") from None

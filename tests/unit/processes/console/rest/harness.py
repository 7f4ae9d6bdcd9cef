"""The REST API in process, with a fixed identity."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

import httpx

from incident_commander._core.ports import Cluster
from incident_commander._processes.console.rest.app import create_app
from incident_commander._processes.console.rest.backend import Backend, Caller
from incident_commander._reporting.views.summary import IncidentSummary
from incident_commander.api.incident import Incident
from tests.unit.cli.stage import COUNCIL, FakeCluster
from tests.unit.core.consensus.council import NOW

PATH = "/api/v1/incidents/shop/web-crash"
VIEWS = ("", "/timeline", "/evidence", "/votes", "/changes", "/similar", "/reasoning", "/playback")


@dataclass
class Identity:
    """An ``Access`` and ``SummaryIndex`` for one user."""

    cluster: Cluster
    name: str = "ann"
    verbs: Sequence[str] = ("get", "list", "patch", "create")
    namespaces: Sequence[str | None] = ("shop", None)
    summaries: Sequence[IncidentSummary] = ()
    mode: str = "token"
    is_ready: bool = True

    async def authenticate(self, connection: object) -> Caller:
        return Caller(self.name, self.cluster)

    async def is_allowed(self, caller: Caller, verb: str, namespace: str | None) -> bool:
        return verb in self.verbs and namespace in self.namespaces

    async def list_visible(self, caller: Caller) -> Sequence[IncidentSummary]:
        return self.summaries


def store(incident: Incident) -> FakeCluster:
    return FakeCluster(incident.to_json(), *(agent.to_json() for agent in COUNCIL.agents))


def connect(
    identity: Identity, now: Callable[[], datetime] = lambda: NOW, pages: Path = Path("missing"), **options: Any
) -> httpx.AsyncClient:
    app = create_app(Backend(identity, identity, now, **options), pages=pages)
    return httpx.AsyncClient(transport=httpx.ASGITransport(app), base_url="http://localhost")


async def fetch(client: httpx.AsyncClient, path: str, **params: Any) -> Any:
    response = await client.get(path, params=params)
    assert response.status_code == 200, response.text
    return response.json()


def read_problem(response: httpx.Response) -> tuple[int, str]:
    assert response.headers["content-type"] == "application/problem+json", response.text
    assert response.json()["advice"]
    return response.status_code, response.json()["reason"]

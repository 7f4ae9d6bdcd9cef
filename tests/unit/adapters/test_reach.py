"""A service is reached from a workstation as well, and nobody calls it dead who could not look."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
import yaml
from aiohttp import web
from aiohttp.test_utils import TestServer

from incident_commander._adapters.kubernetes.service_proxy import NOT_FROM_HERE, ServiceClient, proxy_path
from incident_commander._adapters.kubernetes.transport import Transport
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander.errors import Unavailable
from tests.unit.adapters.nobody import nobody

SERVICE = "http://prometheus.monitoring.svc:9/api/v1/query?query=up"


class ApiServer:
    """Answers for what stands behind it, and takes ``Authorization`` for itself."""

    def __init__(self) -> None:
        self.answer: tuple[int, object] = (200, {"status": "success"})
        self.heard: list[web.Request] = []

    async def handle(self, request: web.Request) -> web.Response:
        self.heard.append(request)
        status, content = self.answer
        return web.json_response(content, status=status)

    def refuses(self, status: int, reason: str) -> None:
        self.answer = status, {"kind": "Status", "reason": reason, "message": reason, "code": status}


@pytest.fixture
def server() -> ApiServer:
    return ApiServer()


@pytest.fixture
def from_afar(monkeypatch: pytest.MonkeyPatch) -> None:
    """A workstation knows no names of Services."""

    async def unknown(*_: object) -> None:
        raise OSError("Name or service not known")

    monkeypatch.setattr(ServiceClient, "_get_directly", unknown)


@pytest.fixture
async def reach(server: ApiServer, tmp_path: Path) -> AsyncIterator[ServiceClient]:
    app = web.Application()
    app.router.add_route("*", "/{path:.*}", server.handle)
    async with TestServer(app, shutdown_timeout=0) as running:
        config = {
            "current-context": "a",
            "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
            "clusters": [{"name": "a", "cluster": {"server": str(running.make_url("")).rstrip("/")}}],
            "users": [{"name": "a", "user": {"token": "mine"}}],
        }
        (tmp_path / "config").write_text(yaml.safe_dump(config))
        transport = await Transport.connect(str(tmp_path / "config"))
        yield ServiceClient(transport, "test")
        await transport.close()


@pytest.mark.usefixtures("from_afar")
async def test_a_service_is_asked_through_the_api_server_with_its_headers_and_without_its_token(
    server: ApiServer, reach: ServiceClient, tmp_path: Path
) -> None:
    (tmp_path / "token").write_text("secret")
    found = await reach.get(SERVICE, PrometheusAccess(tmp_path / "token", headers={"X-Scope-OrgID": "team-a"}))
    assert (found.status, found.route) == (200, "through the API server")
    (request,) = server.heard
    assert request.path_qs == proxy_path(SERVICE)
    assert (request.headers["X-Scope-OrgID"], request.headers["Authorization"]) == ("team-a", "Bearer mine")


@pytest.mark.usefixtures("from_afar")
async def test_a_prometheus_that_asks_for_a_login_is_there(server: ApiServer, reach: ServiceClient) -> None:
    server.answer = 401, "Unauthorized"
    assert (await reach.get(SERVICE)).status == 401


@pytest.mark.usefixtures("from_afar")
@pytest.mark.parametrize(
    ("status", "reason", "said"),
    [
        (403, "Forbidden", NOT_FROM_HERE),
        (503, "ServiceUnavailable", "ServiceUnavailable"),
        (404, "NotFound", "NotFound"),
    ],
)
async def test_only_who_could_look_says_that_nobody_is_there(
    server: ApiServer, reach: ServiceClient, status: int, reason: str, said: str
) -> None:
    server.refuses(status, reason)
    with pytest.raises(Unavailable, match=r"directly: .*; through the API server: ") as caught:
        await reach.get(SERVICE)
    assert caught.value.reason == said


async def test_an_address_outside_of_the_cluster_may_be_there_for_others(reach: ServiceClient) -> None:
    with nobody() as address, pytest.raises(Unavailable) as caught:
        await reach.get(address)
    assert caught.value.reason == NOT_FROM_HERE


async def test_directly_a_token_is_sent(reach: ServiceClient, tmp_path: Path) -> None:
    protected = ApiServer()
    app = web.Application()
    app.router.add_get("/", protected.handle)
    (tmp_path / "token").write_text("secret\n")
    async with TestServer(app, shutdown_timeout=0) as running:
        found = await reach.get(str(running.make_url("/")), PrometheusAccess(tmp_path / "token"))
    assert (found.route, protected.heard[0].headers["Authorization"]) == ("directly", "Bearer secret")


@pytest.mark.parametrize(("to", "status"), [("/there", 200), ("http://localhost:9/there", 302)])
async def test_a_redirect_is_followed_only_where_the_login_stays_with_the_server(
    reach: ServiceClient, to: str, status: int
) -> None:
    async def answer(request: web.Request) -> web.Response:
        return web.Response(status=200 if request.path == "/there" else 302, headers={"Location": to})

    app = web.Application()
    app.router.add_get("/{path}", answer)
    async with TestServer(app, shutdown_timeout=0) as prometheus:
        assert (await reach.get(str(prometheus.make_url("/here")))).status == status

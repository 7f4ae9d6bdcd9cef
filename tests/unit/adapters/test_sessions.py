"""Every client follows a rotated CA or client certificate, and all sessions are built in one place."""

import ast
import asyncio
import itertools
import socket
import ssl
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from pathlib import Path

import aiohttp
import httpx2
import pytest
import yaml
from aiohttp import web
from aiohttp.test_utils import TestServer
from yarl import URL

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.destinations import http
from incident_commander._adapters.forges.client import Client
from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._adapters.llm.providers.transport import BoundedTransport
from incident_commander._adapters.logs.loki import Loki
from incident_commander._adapters.prometheus.access import PrometheusAccess
from incident_commander._adapters.prometheus.bulk import BulkPrometheus
from incident_commander._adapters.prometheus.transport import PrometheusHttp
from incident_commander._adapters.sessions import open_session
from incident_commander._adapters.tls import ClientTls
from incident_commander._adapters.traces.tempo import TempoTraces
from incident_commander._processes.runtime.scanning import post_to_gateway
from incident_commander._processes.runtime.watcher import connection_info
from incident_commander.errors import IncidentCommanderError
from incident_commander.settings import Settings
from tests.unit.adapters.test_tls import authority, connected

ROOT = Path(__file__).parents[3]
TIMEOUT = aiohttp.ClientTimeout(total=30)
FAILURES = (IncidentCommanderError, aiohttp.ClientError, httpx2.TransportError, OSError)


class Volume:
    """A directory that is updated as by the kubelet, which swaps the link ``..data``."""

    def __init__(self, path: Path) -> None:
        self.path, self._versions = path, itertools.count()
        path.mkdir()

    def publish(self, files: dict[str, bytes]) -> None:
        version = self.path / f"..{next(self._versions)}"
        version.mkdir()
        for name, content in files.items():
            (version / name).write_bytes(content)
            with suppress(FileExistsError):
                (self.path / name).symlink_to(f"..data/{name}")
        (self.path / "..data_tmp").symlink_to(version.name)
        (self.path / "..data_tmp").replace(self.path / "..data")


class Server:
    """A TLS server that closes each connection after one response."""

    def __init__(self) -> None:
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.url = ""
        self.clients: list[dict | None] = []

    async def handle(self, request: web.Request) -> web.Response:
        self.clients.append(request.get_extra_info("peercert"))
        response = web.json_response({"status": "success", "data": {"resultType": "matrix", "result": []}})
        response.force_close()
        return response

    async def is_reached_by(self, request) -> bool:
        before = len(self.clients)
        with suppress(*FAILURES):
            await request()
        return len(self.clients) > before


@asynccontextmanager
async def run_server(certificate: Path) -> AsyncIterator[Server]:
    server, app = Server(), web.Application()
    server.tls.load_cert_chain(certificate)
    app.router.add_route("*", "/{path:.*}", server.handle)
    listener = TestServer(app, shutdown_timeout=0)
    await listener.start_server(ssl=server.tls)
    server.url = f"https://localhost:{listener.port}"
    try:
        yield server
    finally:
        await listener.close()


def issue(folder: Path, name: str = "localhost") -> tuple[bytes, Path]:
    folder.mkdir()
    ca, certificate = authority(folder, name, f"CA of {name}")
    return ca.read_bytes(), certificate


async def kubernetes(url, ca, stack):
    cluster = {"server": url, "certificate-authority": str(ca)}
    transport = await stack.enter_async_context(connected(ca.parent.parent, **cluster))
    return lambda: transport.send(Identity(), "GET", "/version")


async def kopf(url, ca, stack):
    cluster = {"server": url, "certificate-authority": str(ca)}
    transport = await stack.enter_async_context(connected(ca.parent.parent, **cluster))
    session = await stack.enter_async_context((await connection_info(transport)).aiohttp_session)
    return lambda: session.get(url)


async def prometheus(url, ca, stack):
    client = PrometheusHttp(url, PrometheusAccess(ca_file=ca), 30, 1000)
    stack.push_async_callback(client.close)
    return lambda: client.send("api/v1/query")


async def prometheus_api_client(url, ca, stack):
    client = BulkPrometheus(url, PrometheusAccess(ca_file=ca))
    stack.callback(client.close)
    return lambda: asyncio.to_thread(client._request, "up", 0, 60, 60)


async def traces(url, ca, stack):
    client = TempoTraces(url, Settings(traces_ca_file=ca))
    stack.push_async_callback(client.close)
    return lambda: client._get("api/search", {})


async def logs(url, ca, stack):
    client = Loki({"url": url, "caFile": str(ca)})
    return lambda: client._request("GET", "ready", {})


async def forge(url, ca, stack):
    client = Client(ca.parent, SystemClock())
    stack.push_async_callback(client.close)
    return lambda: client.send("GET", URL(url), {})


async def scanner(url, ca, stack):
    return lambda: post_to_gateway(Settings(scanner_gateway_url=url, scanner_ca_file=ca), "/", {})


async def webhook(url, ca, stack):
    stack.enter_context(pytest.MonkeyPatch.context()).setenv("SSL_CERT_FILE", str(ca))
    return lambda: http._post(http.Request(URL(url), b"{}"))


async def model(url, ca, stack):
    stack.enter_context(pytest.MonkeyPatch.context()).setenv("SSL_CERT_FILE", str(ca))
    client = await stack.enter_async_context(httpx2.AsyncClient(transport=BoundedTransport(url), trust_env=False))
    return lambda: client.get(url, timeout=30)


@pytest.mark.parametrize(
    "connect", [kubernetes, kopf, prometheus, prometheus_api_client, traces, logs, forge, scanner, webhook, model]
)
async def test_a_client_trusts_the_last_valid_ca_and_no_other(tmp_path: Path, connect) -> None:
    (old_ca, old), (new_ca, new) = issue(tmp_path / "old"), issue(tmp_path / "new")
    volume = Volume(tmp_path / "volume")
    volume.publish({"ca.crt": old_ca})
    async with run_server(old) as server, AsyncExitStack() as stack:
        request = await connect(server.url, volume.path / "ca.crt", stack)
        assert await server.is_reached_by(request)

        volume.publish({"ca.crt": new_ca})
        assert not await server.is_reached_by(request)
        server.tls.load_cert_chain(new)
        assert await server.is_reached_by(request)

        for broken in ({"ca.crt": old_ca[:200]}, {"ca.crt": b""}, {"ca.crt": old_ca + new_ca[:200]}, {}):
            volume.publish(broken)
            assert await server.is_reached_by(request), broken

        server.tls.load_cert_chain(old)
        assert not await server.is_reached_by(request)
        volume.publish({"ca.crt": old_ca})
        assert await server.is_reached_by(request)


async def test_a_client_certificate_is_replaced_once_its_key_matches(tmp_path: Path) -> None:
    ca, certificate = issue(tmp_path / "server")
    (old_ca, old), (new_ca, new) = issue(tmp_path / "old", "old"), issue(tmp_path / "new", "new")
    volume = Volume(tmp_path / "volume")
    volume.publish({"ca.crt": ca, "tls.crt": old.read_bytes(), "tls.key": old.read_bytes()})
    async with run_server(certificate) as server:
        server.tls.verify_mode = ssl.CERT_REQUIRED
        server.tls.load_verify_locations(cadata=(old_ca + new_ca).decode())
        user = {"client-certificate": "volume/tls.crt", "client-key": "volume/tls.key"}
        config = {
            "current-context": "a",
            "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
            "clusters": [{"name": "a", "cluster": {"server": server.url, "certificate-authority": "volume/ca.crt"}}],
            "users": [{"name": "a", "user": user}],
        }
        (tmp_path / "config").write_text(yaml.safe_dump(config))
        transport = await Transport.connect(str(tmp_path / "config"))
        for chain, key in ((old, old), (new, old), (new, new)):
            volume.publish({"ca.crt": ca, "tls.crt": chain.read_bytes(), "tls.key": key.read_bytes()})
            await transport.send(Identity(), "GET", "/version")
        await transport.close()
    assert [client["subjectAltName"][0][1] for client in server.clients] == ["old", "old", "new"]


@pytest.mark.parametrize(
    ("name", "is_verified", "is_reached"), [("api", True, True), ("other", True, False), ("other", False, True)]
)
async def test_a_reload_keeps_the_verification_settings(tmp_path: Path, name, is_verified, is_reached) -> None:
    ca, certificate = issue(tmp_path / "new", "api")
    (tmp_path / "ca.crt").write_bytes(issue(tmp_path / "old")[0])
    tls = ClientTls(tmp_path / "ca.crt", server_name=name)
    if not is_verified:
        tls.disable_verification()
    (tmp_path / "ca.crt").write_bytes(ca)
    async with run_server(certificate) as server, open_session(TIMEOUT, tls=tls) as session:
        assert await server.is_reached_by(lambda: session.get(server.url)) is is_reached


@pytest.mark.skipif(not hasattr(socket, "TCP_KEEPIDLE"), reason="the option has another name on macOS")
async def test_the_kernel_probes_a_quiet_connection() -> None:
    async def stream(request: web.Request) -> web.StreamResponse:
        await web.StreamResponse().prepare(request)
        return await asyncio.Future()

    app = web.Application()
    app.router.add_get("/", stream)
    server = TestServer(app)
    await server.start_server(shutdown_timeout=0)
    async with open_session(TIMEOUT) as session, session.get(server.make_url("/")) as response:
        read = response.connection.transport.get_extra_info("socket").getsockopt
        assert read(socket.SOL_SOCKET, socket.SO_KEEPALIVE)
        options = (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT)
        idle, interval, count = (read(socket.IPPROTO_TCP, option) for option in options)
        assert idle + interval * count == 25
    await server.close()


CONSTRUCTORS = (
    *("aiohttp.ClientSession", "aiohttp.TCPConnector", "aiohttp.request", "aiohttp.client."),
    *("ssl.SSLContext", "ssl.create_default_context", "ssl._create_"),
    *("httpx.", "httpx2.", "requests.", "urllib3.", "urllib.request.urlopen", "urllib.request.build_", "http.client."),
)
HARMLESS = ("Error", "Request", "Response", "Timeout")
OWNERS = {
    "_adapters/sessions.py": {"aiohttp.ClientSession"},
    "_adapters/tls.py": {"ssl.SSLContext", "ssl.SSLContext.wrap_bio", "ssl.SSLContext.wrap_socket"},
    "_processes/gateway/tls.py": {"ssl.SSLContext"},  # A server's context.
    # Libraries need these clients, whose transports use ClientTls.
    "_adapters/llm/providers/request.py": {"httpx2.AsyncClient"},
    "_adapters/prometheus/bulk.py": {"requests.Session"},
}


def find_constructions(source: str) -> set[str]:
    nodes, origins = list(ast.walk(ast.parse(source))), {}
    for node in nodes:
        if isinstance(node, ast.ImportFrom):
            origins |= {name.asname or name.name: f"{node.module}.{name.name}" for name in node.names}
        elif isinstance(node, ast.Import):
            for name in node.names:
                package = name.name.partition(".")[0]
                origins[name.asname or package] = name.name if name.asname else package
    calls = (ast.unparse(node.func).partition(".") for node in nodes if isinstance(node, ast.Call))
    names = {origins[first] + dot + rest for first, dot, rest in calls if first in origins}
    return {name for name in names if name.startswith(CONSTRUCTORS) and not name.endswith(HARMLESS)}


@pytest.mark.parametrize(
    "source",
    [
        "import aiohttp\naiohttp.ClientSession()",
        "from aiohttp import ClientSession as Session\nSession()",
        "import ssl as tls\ntls.create_default_context()",
        "def fetch():\n    import urllib.request\n    urllib.request.urlopen('x')",
    ],
)
def test_a_construction_is_found_under_any_name(source: str) -> None:
    assert find_constructions(source)


def test_sessions_and_tls_contexts_are_built_in_one_place() -> None:
    constructions = {}
    for path in (*ROOT.glob("operator/**/*.py"), *ROOT.glob("agents/**/*.py")):
        source = path.read_text()
        if any(word in source for word in ("http", "ssl", "requests", "urllib")) and (
            names := find_constructions(source)
        ):
            constructions["/".join(path.relative_to(ROOT).parts[2:])] = names
    assert constructions == OWNERS, "use open_session from _adapters/sessions.py, and ClientTls"

"""The API server is reached as its kubeconfig says, by our own requests and by Kopf's watch alike."""

import asyncio
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
import yaml
from aiohttp import web
from aiohttp.test_utils import TestServer
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID
from kopf._cogs.clients.auth import APIContext

from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._processes.runtime.watcher import connection_info
from incident_commander.errors import Unavailable
from tests.unit.adapters.nobody import nobody

Ask = Callable[[Transport], Awaitable[bytes]]


async def ours(transport: Transport) -> bytes:
    return await transport.send(Identity(), "GET", "/version")


async def kopfs(transport: Transport) -> bytes:
    context = APIContext(await connection_info(transport))
    try:
        async with context.session.get(f"{context.server}/version") as answer:
            return await answer.read()
    finally:
        await context.close()


asked = pytest.mark.parametrize("ask", [ours, kopfs])


def authority(folder: Path, name: str, issuer: str = "kubernetes") -> tuple[Path, Path]:
    """A CA, and a certificate of a server with its key. Neither has key identifiers: EKS' have none."""
    keys = [ec.generate_private_key(ec.SECP256R1()) for _ in range(2)]
    names = [x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, text)]) for text in (issuer, name)]
    now = datetime.now(UTC)
    files = []
    for key, subject, extension in (
        (keys[0], names[0], x509.BasicConstraints(ca=True, path_length=None)),
        (keys[1], names[1], x509.SubjectAlternativeName([x509.DNSName(name)])),
    ):
        made = x509.CertificateBuilder(names[0], subject, key.public_key(), x509.random_serial_number())
        made = made.not_valid_before(now - timedelta(days=1)).not_valid_after(now + timedelta(days=1))
        signed = made.add_extension(extension, critical=True).sign(keys[0], hashes.SHA256())
        files.append(signed.public_bytes(serialization.Encoding.PEM))
    pem, pkcs8 = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    (folder / "ca.pem").write_bytes(files[0])
    (folder / "server.pem").write_bytes(files[1] + keys[1].private_bytes(pem, pkcs8, serialization.NoEncryption()))
    return folder / "ca.pem", folder / "server.pem"


@asynccontextmanager
async def serving(certificate: Path | None = None, body: bytes = b"{}") -> AsyncIterator[tuple[str, list[str]]]:
    """An address, and the URLs that were asked for there."""
    heard: list[str] = []

    async def answer(request: web.Request) -> web.Response:
        heard.append(str(request.url))
        return web.Response(body=body)

    app = web.Application()
    app.router.add_route("*", "/{path:.*}", answer)
    tls = None
    if certificate is not None:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate)
    server = TestServer(app, scheme="https" if tls else "http", shutdown_timeout=0)
    await server.start_server(ssl=tls)
    try:
        yield f"{server.scheme}://127.0.0.1:{server.port}", heard
    finally:
        await server.close()


@asynccontextmanager
async def connected(folder: Path, **cluster: Any) -> AsyncIterator[Transport]:
    content = {
        "current-context": "a",
        "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
        "clusters": [{"name": "a", "cluster": cluster}],
        "users": [{"name": "a", "user": {"token": "secret"}}],
    }
    (folder / "config").write_text(yaml.safe_dump(content))
    transport = await Transport.connect(str(folder / "config"))
    try:
        yield transport
    finally:
        await transport.close()


@pytest.fixture(autouse=True)
def strict_defaults(monkeypatch: pytest.MonkeyPatch) -> None:
    """What Python 3.13 and later do, on every Python."""
    usual = ssl.create_default_context

    def strict(*arguments: Any, **named: Any) -> ssl.SSLContext:
        context = usual(*arguments, **named)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        return context

    monkeypatch.setattr(ssl, "create_default_context", strict)


@asked
async def test_an_authority_without_key_identifiers_is_trusted(tmp_path: Path, ask: Ask) -> None:
    ca, certificate = authority(tmp_path, "api.example")
    async with serving(certificate) as (url, _):
        cluster = {"server": url, "certificate-authority": ca.name, "tls-server-name": "api.example"}
        async with connected(tmp_path, **cluster) as transport:
            assert await ask(transport) == b"{}"


@asked
@pytest.mark.parametrize("wrong", ["the name", "the authority"])
async def test_who_proves_nothing_is_not_believed(tmp_path: Path, ask: Ask, wrong: str) -> None:
    ca, certificate = authority(tmp_path, "api.example")
    cluster: dict[str, Any] = {"certificate-authority": str(ca), "tls-server-name": "api.example"}
    if wrong == "the name":
        cluster["tls-server-name"] = "other.example"
    else:
        other = tmp_path / "other"
        other.mkdir()
        cluster["certificate-authority"] = str(authority(other, "api.example")[0])
    async with serving(certificate) as (url, heard):
        async with connected(tmp_path, server=url, **cluster) as transport:
            with pytest.raises((Unavailable, OSError), match="certificate verify failed"):
                await ask(transport)
        async with connected(tmp_path, server=url, **{"insecure-skip-tls-verify": True}) as transport:
            assert await ask(transport) == b"{}"
    assert len(heard) == 1


@asked
async def test_the_proxy_of_the_kubeconfig_is_used(tmp_path: Path, ask: Ask) -> None:
    with nobody() as server:
        async with (
            serving() as (proxy, heard),
            connected(tmp_path, server=server, **{"proxy-url": proxy}) as transport,
        ):
            assert await ask(transport) == b"{}"
    assert heard == [f"{server}/version"]


@asked
async def test_without_one_the_proxy_of_the_environment_is_used(
    tmp_path: Path, ask: Ask, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("no_proxy", raising=False)
    monkeypatch.delenv("NO_PROXY", raising=False)
    with nobody() as server:
        async with serving() as (proxy, heard), connected(tmp_path, server=server) as transport:
            monkeypatch.setenv("http_proxy", proxy)
            assert await ask(transport) == b"{}"
    assert heard == [f"{server}/version"]


@asked
async def test_a_password_kept_for_the_host_does_not_get_in_the_way_of_the_token(
    tmp_path: Path, ask: Ask, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "netrc").write_text("machine 127.0.0.1 login someone password other\n")
    (tmp_path / "netrc").chmod(0o600)
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    async with serving() as (server, heard), connected(tmp_path, server=server) as transport:
        assert await ask(transport) == b"{}"
    assert heard == [f"{server}/version"]


async def test_an_ended_watch_leaves_no_connection_that_waits_for_a_busy_server(tmp_path: Path) -> None:
    trusted, own = authority(tmp_path, "localhost")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(own)
    accepted = []

    async def stall(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
        writer.transport.pause_reading()
        writer.transport._ssl_protocol._transport.pause_reading()
        accepted.append(writer)

    async with await asyncio.start_server(stall, "127.0.0.1", 0, ssl=tls) as server:
        url = f"https://localhost:{server.sockets[0].getsockname()[1]}"
        async with connected(tmp_path, server=url, **{"certificate-authority": str(trusted)}) as transport:
            lines = transport.stream(Identity(), "/api/v1/pods", {})
            await anext(lines)
            (connection,) = transport._session().connector._acquired
            client = connection.transport.get_extra_info("socket")
            await lines.aclose()
        await asyncio.sleep(0)
        descriptor = client.fileno()
        accepted[0].transport.abort()
    assert descriptor == -1

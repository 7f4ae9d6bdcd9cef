"""The servers around the console: an OIDC provider, and a TLS proxy in place of an ingress controller."""

import asyncio
import json
import ssl
from contextlib import AsyncExitStack, suppress

from e2e.cluster.parts.layout import NODE_ADDRESS
from e2e.harness.api import Api, Json
from e2e.harness.commands import find_program, run
from e2e.harness.manifests import OUT, ROOT
from e2e.harness.processes import Program
from e2e.harness.waiting import NotYet, Teller, wait_for
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane.pki import KeyPair
from tests.ports import free_port

_PROVIDER = ROOT / "tests" / "functional" / "console" / "oidc"


async def start_provider(stack: AsyncExitStack, tls: KeyPair, options: Json, say: Teller) -> str:
    """Start the OIDC provider on the node's address, which pods can reach, and return its issuer URL."""
    await run("npm", "ci", "--ignore-scripts", f"--prefix={_PROVIDER}", seconds=300)
    port = free_port()
    issuer = f"https://{NODE_ADDRESS}:{port}"
    config = {"host": NODE_ADDRESS, "port": port, "cert": str(tls.certificate), "key": str(tls.key), **options}
    command = [find_program("node"), str(_PROVIDER / "provider.mjs"), json.dumps(config)]
    provider = Program("oidc-provider", command, {}, OUT / "logs" / "oidc-provider.log")
    await provider.start()
    stack.push_async_callback(provider.end)

    async def check_ready() -> None:
        provider.check()
        if issuer not in provider.log.read_text():
            raise NotYet("it is starting")

    await wait_for("the OIDC provider", check_ready, seconds=60, say=say)
    return issuer


async def start_proxy(stack: AsyncExitStack, tls: KeyPair, api: Api) -> str:
    """Forward HTTPS on loopback to the console's Service, and return the URL."""

    async def forward(client_reader: asyncio.StreamReader, client_writer: asyncio.StreamWriter) -> None:
        service = (await api.get(f"/api/v1/namespaces/{OPERATOR_NAMESPACE}/services/console"))["spec"]
        with suppress(OSError):
            reader, writer = await asyncio.open_connection(service["clusterIP"], service["ports"][0]["port"])
            await asyncio.gather(_copy(client_reader, writer), _copy(reader, client_writer))
        client_writer.close()

    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(tls.certificate, tls.key)
    server = await asyncio.start_server(forward, "127.0.0.1", 0, ssl=context)
    stack.callback(server.close)
    return f"https://localhost:{server.sockets[0].getsockname()[1]}"


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with suppress(OSError):
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
    writer.close()

"""``incident-commander mcp`` and ``mcp-server``."""

from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    AlertmanagerOption,
    BundleOption,
    JaegerOption,
    OperatorNamespaceOption,
    PrometheusOption,
    TempoOption,
    command,
    group,
)
from incident_commander.api.names import OPERATOR_NAMESPACE
lazy from incident_commander._cli.mcp_http import HttpOptions, serve_http
lazy from incident_commander._cli.mcp_session import ToolOptions, require_sdk, serve_stdio
lazy from incident_commander._cli.work.gather import Addresses, validate_url
lazy from incident_commander._cli.work.session import CommandContext
lazy from incident_commander._processes.gateway.tls import TlsFiles

app = group()
_ConsoleUrl = Annotated[
    str | None,
    typer.Option(envvar="INCIDENT_COMMANDER_CONSOLE_URL", help="URL of the web console, for links in results."),
]
_ProposeFixes = Annotated[
    bool, typer.Option("--propose-fixes", help="Add tools that preview, propose, follow and withdraw fixes.")
]
_ShowConfiguration = Annotated[
    bool,
    typer.Option(
        "--show-configuration", help="Hide only credentials in settings and files. Implied by --propose-fixes."
    ),
]
_CoreTools = Annotated[
    bool, typer.Option("--core-tools", help="Offer only the ten tools that find, propose and follow a fix.")
]


@command(
    app,
    "incident-commander mcp --console-url https://incidents.example.com",
    "incident-commander mcp --bundle ./incident-4711",
)
@partial(on_cluster, unless="bundle")
def mcp(
    ctx: typer.Context,
    console_url: _ConsoleUrl = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    prometheus_url: PrometheusOption = None,
    alertmanager_url: AlertmanagerOption = None,
    bundle: BundleOption = None,
    jaeger_url: JaegerOption = None,
    tempo_url: TempoOption = None,
    propose_fixes: _ProposeFixes = False,
    show_configuration: _ShowConfiguration = False,
    core_tools: _CoreTools = False,
) -> Work:
    """Serve tools to an AI assistant.

    Runs a Model Context Protocol server on standard input and output, with your kubeconfig's permissions. It is
    read-only without --propose-fixes, and never approves a fix. Needs the `mcp` extra; see
    `incident-commander docs mcp`.
    """
    if propose_fixes and bundle:
        raise typer.BadParameter("a fix needs a cluster; omit --bundle", param_hint="--propose-fixes")
    validate_url(ctx, "console_url", console_url)
    addresses = Addresses.from_options(ctx, prometheus_url, alertmanager_url, jaeger_url, tempo_url)
    return lambda context: serve_stdio(
        context,
        addresses,
        operator_namespace,
        console_url,
        bundle,
        propose_fixes=propose_fixes,
        show_configuration=show_configuration,
        core_tools=core_tools,
    )


@command(app, "incident-commander mcp-server --propose-fixes", name="mcp-server")
@on_cluster
def mcp_server(
    ctx: typer.Context,
    host: Annotated[str, typer.Option(help="Listen address. Any but loopback needs --url and TLS.")] = "127.0.0.1",
    port: Annotated[int, typer.Option(min=0, max=65535, help="Listen port; 0 selects a free one.")] = 8443,
    url: Annotated[str | None, typer.Option(help="The URL that clients use, as https://HOST/mcp.")] = None,
    tls_cert_file: Annotated[Path | None, typer.Option(help="Certificate chain (PEM). Reloaded on change.")] = None,
    tls_key_file: Annotated[Path | None, typer.Option(help="Private key (PEM).")] = None,
    oidc_audience: Annotated[str | None, typer.Option(help="Audience of OIDC access tokens. Default: --url.")] = None,
    console_url: _ConsoleUrl = None,
    propose_fixes: _ProposeFixes = False,
    show_configuration: _ShowConfiguration = False,
    core_tools: _CoreTools = False,
) -> Work:
    """Serve the MCP tools over HTTP.

    Each caller presents a token that was issued for this server, and gets only what its own RBAC permissions allow.
    The chart runs this command if mcp.enabled is set; see `incident-commander docs mcp`.
    """
    if bool(tls_cert_file) != bool(tls_key_file):
        raise typer.BadParameter("set both or neither", param_hint="--tls-cert-file and --tls-key-file")
    validate_url(ctx, "console_url", console_url)

    async def serve(context: CommandContext) -> None:
        require_sdk()
        context.set_operation("run the MCP server")
        tls = TlsFiles(tls_cert_file, tls_key_file) if tls_cert_file and tls_key_file else None
        options = ToolOptions(console_url, propose_fixes, show_configuration, core_tools)
        await serve_http(context, HttpOptions(host, port, tls, url, oidc_audience), options)

    return serve

"""``incident-commander mcp``."""

from __future__ import annotations

from functools import partial
from typing import Annotated

import typer

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.cli.cluster_command import Work, on_cluster
from incident_commander.cli.options import (
    AlertmanagerOption,
    BundleOption,
    JaegerOption,
    OperatorNamespaceOption,
    PrometheusOption,
    TempoOption,
    command,
    group,
)

app = group()


@command(
    app,
    "incident-commander mcp --console-url https://incidents.example.com",
    "incident-commander mcp --bundle ./incident-4711",
)
@partial(on_cluster, unless="bundle")
def mcp(
    ctx: typer.Context,
    console_url: Annotated[
        str | None,
        typer.Option(envvar="INCIDENT_COMMANDER_CONSOLE_URL", help="URL of the web console, for links in results."),
    ] = None,
    operator_namespace: OperatorNamespaceOption = OPERATOR_NAMESPACE,
    prometheus_url: PrometheusOption = None,
    alertmanager_url: AlertmanagerOption = None,
    bundle: BundleOption = None,
    jaeger_url: JaegerOption = None,
    tempo_url: TempoOption = None,
    propose_fixes: Annotated[
        bool, typer.Option("--propose-fixes", help="Add tools that preview, propose, follow and withdraw fixes.")
    ] = False,
    show_configuration: Annotated[
        bool,
        typer.Option(
            "--show-configuration", help="Hide only credentials in settings and files. Implied by --propose-fixes."
        ),
    ] = False,
) -> Work:
    """Serve tools to an AI assistant.

    Runs a Model Context Protocol server on standard input and output, with your kubeconfig's permissions. It is
    read-only without --propose-fixes, and never approves a fix. Needs the `mcp` extra; see
    `incident-commander docs mcp`.
    """
    from incident_commander.cli.mcp_session import serve_stdio
    from incident_commander.cli.work.gather import Addresses, validate_url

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
    )

"""``console``: serve the web console."""

import os
from dataclasses import replace
from pathlib import Path
from typing import Annotated, Any
lazy import asyncio

import typer

from incident_commander._cli.options import ContextOption, KubeconfigOption, command, group
from incident_commander.errors import IncidentCommanderError
from incident_commander.log_level import LogLevel
lazy from incident_commander._cli.work.session import fail
lazy from incident_commander._processes.console.rest.pages import MISSING_PAGES, MISSING_PAGES_ADVICE, STATIC_DIRECTORY
lazy from incident_commander._processes.console.rest.recordings import ShippedRecordings
lazy from incident_commander._processes.console.rest.server import open_listener
lazy from incident_commander._processes.runtime.console import open_cluster_console, serve_console
lazy from incident_commander._processes.runtime.log_setup import configure
lazy from incident_commander.settings import Settings
lazy from incident_rehearsal._demo.console import open_demo_console

app = group()


@command(app, "incident-commander console --demo", "incident-commander console --context production")
def console(
    demo: Annotated[bool, typer.Option("--demo", help="Run the operator on a simulated cluster.")] = False,
    host: Annotated[str, typer.Option(help="Listen address. Login by kubeconfig requires loopback.")] = "127.0.0.1",
    port: Annotated[int, typer.Option(min=0, max=65535, help="Listen port; 0 selects a free one.")] = 8090,
    kubeconfig: KubeconfigOption = None,
    context: ContextOption = None,
    operator_namespace: Annotated[
        str | None, typer.Option(help="The operator's namespace [INCIDENT_COMMANDER_NAMESPACE].")
    ] = None,
    prometheus_url: Annotated[
        str | None, typer.Option(help="Prometheus for plots and status [INCIDENT_COMMANDER_PROMETHEUS_URL].")
    ] = None,
    models: Annotated[
        Path | None, typer.Option(help="Language models for the Ask panel [INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE].")
    ] = None,
) -> None:
    """Serve the web console and its REST API.

    By default it uses your kubeconfig's permissions and prints a one-time login link.
    """
    options = {
        "kubeconfig": kubeconfig,
        "context": context,
        "namespace": operator_namespace,
        "prometheus_url": prometheus_url,
        "language_models_file": models,
    }
    overrides: dict[str, Any] = {name: value for name, value in options.items() if value}
    if demo and overrides:
        raise typer.BadParameter("it uses no cluster, and accepts only --host and --port", param_hint="--demo")
    try:
        asyncio.run(_serve(replace(Settings.from_environment(os.environ), **overrides), host, port, demo=demo))
    except IncidentCommanderError as error:
        raise typer.Exit(fail(error, "run the console", "incident-commander")) from None


async def _serve(settings: Settings, host: str, port: int, *, demo: bool) -> None:
    """Serve the web console for the cluster, or for simulated Incidents if ``demo`` is set."""
    configure(LogLevel.ERROR if demo and settings.log_level is LogLevel.INFO else settings.log_level)
    with open_listener(host, port) as listener:
        address = {"0.0.0.0": "127.0.0.1", "::": "[::1]"}.get(host, f"[{host}]" if ":" in host else host)
        url = f"http://{address}:{listener.getsockname()[1]}"

        def announce(path: str) -> None:
            typer.echo(f"Console{' (simulated data)' if demo else ''}: {url}{path}")

        if demo:
            typer.echo("Simulating past Incidents...", err=True)
            console_app = open_demo_console(host)
        else:
            console_app = open_cluster_console(settings, host, announce, ShippedRecordings())
        async with console_app as application:
            if demo:
                announce("/")
            if not (STATIC_DIRECTORY / "index.html").is_file():
                typer.echo(f"warning: {MISSING_PAGES}, so only the API is served; {MISSING_PAGES_ADVICE}", err=True)
            await serve_console(application, listener)

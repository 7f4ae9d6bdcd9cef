"""Commands that run the operator's processes."""

import functools
import inspect
import os
import sys
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Annotated, Any
lazy import asyncio

import typer

from incident_commander._cli.options import group, set_signature
from incident_commander.api.role import Role
from incident_commander.errors import BackgroundTaskExited, ConfigurationError
from incident_commander.log_level import LogLevel
lazy from incident_commander._adapters.kubernetes.transport import Transport
lazy from incident_commander._adapters.telemetry.tracing import get_tracer
lazy from incident_commander._processes.runtime.components import (
    add_coordinator,
    add_everything,
    add_executor,
    add_gateway,
    add_one_agent,
)
lazy from incident_commander._processes.runtime.detecting import add_detector
lazy from incident_commander._processes.runtime.helm_rollbacks import add_helm_runner
lazy from incident_commander._processes.runtime.investigator import add_investigator
lazy from incident_commander._processes.runtime.log_setup import configure
lazy from incident_commander._processes.runtime.process import Process
lazy from incident_commander._processes.runtime.renderer import serve_renderer
lazy from incident_commander._processes.runtime.scanning import add_scanner
lazy from incident_commander._processes.runtime.tracing import TracedTransport, configure_tracing
lazy from incident_commander.settings import Address, Settings

type _AddComponents = Callable[[Process], None]
"""An alias, because a dataclass evaluates its annotations, which would run the lazy import."""


@dataclass(frozen=True, slots=True)
class Parts:
    """The components of a process. ``settings`` are command-specific overrides; None values are ignored."""

    add: _AddComponents
    settings: Mapping[str, Any] = field(default_factory=dict)
    impersonate: bool = False
    service: str = ""
    """The service name in traces. Defaults to the command's name."""


def run(
    all_: Annotated[bool, typer.Option("--all", help="Run the coordinator, executor, gateway and six agents.")] = False,
    impersonate: Annotated[
        bool,
        typer.Option(help="Run each component as its own ServiceAccount. Requires the impersonate permission."),
    ] = True,
    keys_dir: Annotated[
        Path | None, typer.Option(help="Directory with <agent>.pem for each agent [INCIDENT_COMMANDER_KEYS_DIR].")
    ] = None,
) -> Parts:
    """Run all components in one development process.

    They keep separate identities but share one fault domain.
    """
    if not all_:
        raise typer.BadParameter(
            "nothing to run; add --all, or start one process: coordinator, executor, gateway, agent ROLE"
        )
    return Parts(add_everything, {"keys_dir": keys_dir}, impersonate, "all-in-one")


def coordinator() -> Parts:
    """Run the coordinator, which manages Incidents.

    It never modifies workloads.
    """
    return Parts(add_coordinator)


def executor() -> Parts:
    """Run the executor, which applies certified plans."""
    return Parts(add_executor)


def helm_runner() -> Parts:
    """Run the Helm runner, which uses lent accounts.

    It needs helm on PATH.
    """
    return Parts(add_helm_runner, service="helm-runner")


def gateway() -> Parts:
    """Run the gateway, which receives alerts."""
    return Parts(add_gateway)


def scanner() -> Parts:
    """Run the scanner, which predicts exhaustion."""
    return Parts(add_scanner)


def detector() -> Parts:
    """Run the detector, which watches for failures."""
    return Parts(add_detector)


def investigator() -> Parts:
    """Run the investigator, which answers questions.

    It has no signing key and no write permissions.
    """
    return Parts(add_investigator)


def agent(
    role: Annotated[Role, typer.Argument(help="Role of the agent.")],
    name: Annotated[
        str | None, typer.Option(help="Name of the Agent resource; default: the role [INCIDENT_COMMANDER_AGENT_NAME].")
    ] = None,
    key_file: Annotated[Path | None, typer.Option(help="PEM signing key [INCIDENT_COMMANDER_KEY_FILE].")] = None,
) -> Parts:
    """Run one agent."""
    return Parts(
        lambda process: add_one_agent(process, role),
        {"agent_name": name, "key_file": key_file},
        service=f"agent-{role}",
    )


def renderer(
    bind: Annotated[
        str, typer.Option(envvar="INCIDENT_COMMANDER_RENDERER_BIND", help="Listen address.")
    ] = "127.0.0.1:8082",
    source: Annotated[
        list[str] | None, typer.Option(help="URL prefix from which charts and bases may be fetched; repeatable.")
    ] = None,
) -> None:
    """Run the renderer for Helm and Kustomize sources.

    It needs helm and kustomize on PATH, and no credentials.
    """
    try:
        serve_renderer(bind, source or [])
    except ConfigurationError as error:
        typer.echo(f"incident-commander: {error}", err=True)
        sys.exit(2)


def _text_option(help_text: str) -> Any:
    return Annotated[str | None, typer.Option(help=help_text)]


_SHARED_OPTIONS = {
    "kubeconfig": _text_option("Path to the kubeconfig [INCIDENT_COMMANDER_KUBECONFIG, KUBECONFIG]."),
    "context": _text_option("Kubeconfig context; default: the current one [INCIDENT_COMMANDER_CONTEXT]."),
    "namespace": _text_option("Namespace of the operator [INCIDENT_COMMANDER_NAMESPACE, incident-commander]."),
    "prometheus_url": _text_option("Prometheus URL, needed for metrics [INCIDENT_COMMANDER_PROMETHEUS_URL]."),
    "health_bind": _text_option(
        "Listen address for probes and metrics [INCIDENT_COMMANDER_HEALTH_BIND, 0.0.0.0:8081]."
    ),
    "gateway_bind": _text_option("Listen address for alerts [INCIDENT_COMMANDER_GATEWAY_BIND, 127.0.0.1:8080]."),
    "no_token": Annotated[
        bool, typer.Option("--no-token", help="Accept unauthenticated alerts (loopback addresses only).")
    ],
    "log_level": Annotated[LogLevel | None, typer.Option(help="Log level [INCIDENT_COMMANDER_LOG_LEVEL].")],
}
"""Options shared by the processes, keyed by setting name."""


def _as_process_command(command: Callable[..., Parts], *without: str) -> Callable[..., None]:
    """Wrap a command to run until it is stopped, adding the shared options except those in ``without``."""
    command_parameters = inspect.signature(command, eval_str=True).parameters

    def serve(**given: Any) -> None:
        parts = command(**{name: given.pop(name) for name in command_parameters})
        try:
            _serve(parts, _load_settings({**given, **parts.settings}), parts.service or command.__name__)
        except (ConfigurationError, BackgroundTaskExited) as error:
            typer.echo(f"incident-commander: {error}", err=True)
            sys.exit(2 if isinstance(error, ConfigurationError) else 1)

    shared = (
        inspect.Parameter(name, inspect.Parameter.KEYWORD_ONLY, default=None, annotation=option)
        for name, option in _SHARED_OPTIONS.items()
        if name not in without
    )
    return set_signature(functools.wraps(command)(serve), (*command_parameters.values(), *shared))


def _load_settings(options: Mapping[str, Any]) -> Settings:
    """Load settings from the environment and apply command-line overrides."""
    settings = Settings.from_environment(os.environ)
    overrides = {name: value for name, value in options.items() if value}
    for name in ("health_bind", "gateway_bind"):
        if name in overrides:
            overrides[name] = Address.parse(overrides[name], name.upper())
    if overrides.pop("no_token", False):
        overrides["gateway_tokens"] = False
    return replace(settings, **overrides)


def _serve(parts: Parts, settings: Settings, service: str) -> None:
    """Connect to the API server and run the operator components in ``parts`` until the process stops."""
    configure(settings.log_level)

    async def main() -> None:
        transport_class = TracedTransport if get_tracer() else Transport
        transport = await transport_class.connect(settings.kubeconfig, settings.context)
        process = Process(settings, transport, impersonate=parts.impersonate)
        parts.add(process)
        await process.run()

    with configure_tracing(os.environ, service, settings.identity):
        asyncio.run(main())


app = group()
app.command()(_as_process_command(run))
app.command()(_as_process_command(coordinator, "gateway_bind", "no_token"))
app.command()(_as_process_command(executor, "prometheus_url", "gateway_bind", "no_token"))
app.command()(_as_process_command(helm_runner, "prometheus_url", "gateway_bind", "no_token"))
app.command()(_as_process_command(gateway, "prometheus_url", "health_bind"))
app.command()(_as_process_command(scanner, "gateway_bind", "no_token"))
app.command()(_as_process_command(detector, "gateway_bind", "no_token"))
app.command()(_as_process_command(investigator, "gateway_bind", "no_token"))
app.command()(_as_process_command(agent, "gateway_bind", "no_token"))
app.command()(renderer)

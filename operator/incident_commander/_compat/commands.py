"""Deprecated helpers for building the CLI."""

from __future__ import annotations

from typing import Protocol

import typer

from incident_commander._adapters.kubernetes.http_answer import ServiceResponse
from incident_commander._cli.commands import bundle, decisions, diagnose, incidents, processes, setup
from incident_commander._cli.work.session import CommandContext, read_as
from incident_commander._cli.work.undo import undo as request_undo
from incident_commander._core.ports import Object
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident
from incident_commander.api.names import OPERATOR_NAMESPACE


def examples(*lines: str) -> str:
    """Format example command lines as a help epilog."""
    return "\n".join(("\b", "Example:" if len(lines) == 1 else "Examples:", *(f"  {line}" for line in lines)))


class Web(Protocol):
    """An HTTP client for ``doctor``."""

    async def get(self, url: str) -> ServiceResponse:
        """Send a GET request."""
        ...


def register_decisions(app: typer.Typer) -> None:
    """Add the commands of ``_cli.commands.decisions`` to the application."""
    app.add_typer(decisions.app)
    app.add_typer(decisions.breaker, name="breaker")


def register_bundle(app: typer.Typer) -> None:
    """Add the commands of ``_cli.commands.bundle`` to the application."""
    app.add_typer(bundle.app)


def register_diagnose(app: typer.Typer) -> None:
    """Add the commands of ``_cli.commands.diagnose`` to the application."""
    app.add_typer(diagnose.app)


def register_setup(app: typer.Typer) -> None:
    """Add the commands of ``_cli.commands.setup`` to the application."""
    app.add_typer(setup.keys, name="keys")
    app.add_typer(setup.crds, name="crds")


def register_incidents(app: typer.Typer) -> None:
    """Add the commands of ``_cli.commands.incidents`` to the application."""
    app.add_typer(incidents.app)


def register_processes(app: typer.Typer) -> None:
    """Add the commands of ``_cli.commands.processes`` to the application."""
    app.add_typer(processes.app)


def read_incident(stored: Object, tried: str) -> Incident:
    """Parse an Incident. Raises ``CommandError``."""
    return read_as(Incident, stored, tried)


def read_agent(stored: Object, tried: str) -> Agent:
    """Parse an Agent. Raises ``CommandError``."""
    return read_as(Agent, stored, tried)


async def undo(desk: CommandContext, name: str, *, digest: str | None, reason: str, yes: bool) -> None:
    """Request an undo from an operator in the default namespace."""
    await request_undo(desk, name, OPERATOR_NAMESPACE, digest=digest, reason=reason, yes=yes)

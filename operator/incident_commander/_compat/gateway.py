"""Deprecated parts of the gateway."""

from __future__ import annotations

from types import TracebackType
from typing import Protocol, Self

from fastapi import FastAPI

from incident_commander._processes.gateway.alerts.load_limit import Admission
from incident_commander._processes.gateway.authentication import User
from incident_commander._processes.gateway.server import build_server
from incident_commander._processes.gateway.settings import GatewaySettings


class Reviewer(Protocol):
    """Authenticates and authorises alert senders."""

    async def authenticate(self, token: str) -> User | None:
        """Return the token's user, or None."""
        ...

    async def may_create(self, user: User, namespace: str) -> bool:
        """Return True if the user may create Incidents in the namespace."""
        ...


async def serve(app: FastAPI, settings: GatewaySettings) -> None:
    """Serve the application until it is stopped."""
    await build_server(app, settings).serve()


class Ticket:
    """A context manager that counts one request against the load limit."""

    def __init__(self, admission: Admission) -> None:
        self._slot = admission.enter()

    def __enter__(self) -> Self:
        self._hold = self._slot.__enter__()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._slot.__exit__(kind, error, trace)

    def grow(self, more: int) -> None:
        """Reserve more body bytes. Raises ``HttpRefusal`` above the limit."""
        self._hold(more)

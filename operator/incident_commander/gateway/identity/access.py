"""The ``Access`` implementations: one for a laptop, and one for a shared console."""

from __future__ import annotations

import hashlib
import json
import secrets
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from starlette.requests import HTTPConnection

from incident_commander.adapters.kubernetes.transport import Identity
from incident_commander.errors import Forbidden
from incident_commander.gateway.identity.claims import map_claims, restrict_identity
from incident_commander.gateway.identity.oidc import OidcClient
from incident_commander.gateway.identity.origin import check_origin
from incident_commander.gateway.identity.reviews import Reviewer, build_credentials_error
from incident_commander.gateway.identity.sessions import Session, SessionStore
from incident_commander.gateway.identity.settings import ConsoleSettings
from incident_commander.gateway.rest.backend import Caller
from incident_commander.gateway.rest.models import AuthMode
from incident_commander.gateway.rest.problems import ApiError
from incident_commander.ports import Clock, Cluster

CONSOLE_IDENTITY = Identity(user_agent="incident-commander-console")
_IMPERSONATED = "impersonated:"


class SessionAccess(ABC):
    """Access for callers with a session cookie."""

    _login_advice = "log in, or send a Kubernetes token in the Authorization header"

    def __init__(self, settings: ConsoleSettings, clock: Clock) -> None:
        self.sessions = SessionStore(settings, clock.now)
        self._settings = settings
        self._reviewer = Reviewer(clock)

    @property
    def mode(self) -> AuthMode:
        """How callers are authenticated."""
        return self._settings.auth

    def check_origin(self, connection: HTTPConnection) -> None:
        """Raise a 403 for a foreign Host or Origin."""
        check_origin(connection, self._settings.url, loopback_only=self.mode == "kubeconfig")

    def _require_session(self, connection: HTTPConnection) -> Session:
        """Return the request's session, or raise a 401."""
        if (session := self.sessions.load(connection)) is None:
            raise ApiError(401, "Unauthenticated", "you are not logged in, or your session expired", self._login_advice)
        return session

    async def authenticate(self, connection: HTTPConnection) -> Caller:
        """Return the caller, or raise ``ApiError``."""
        self.check_origin(connection)
        session = self._require_session(connection)
        return replace(await self._identify(session), expires_at=datetime.fromtimestamp(session.expires_at, UTC))

    async def is_allowed(self, caller: Caller, verb: str, namespace: str | None) -> bool:
        """Return True if the caller may use the verb on Incidents. Raises ``ApiError`` if the review fails."""
        return await self._reviewer.is_allowed(caller, verb, namespace, None)

    @abstractmethod
    async def log_in(self, token: str) -> Session:
        """Exchange a token for a session, or raise ``ApiError``."""

    @abstractmethod
    async def _identify(self, session: Session) -> Caller:
        """Return the session's user, or raise ``ApiError``."""


class KubeconfigAccess(SessionAccess):
    """Access with the local user's kubeconfig. ``announce`` receives the path of each one-time login link."""

    _login_advice = "open the latest link that `incident-commander console` printed; each link works once"

    def __init__(
        self, settings: ConsoleSettings, clock: Clock, cluster: Cluster, announce: Callable[[str], None]
    ) -> None:
        super().__init__(replace(settings, url=None), clock)
        self._cluster = cluster
        self._announce = announce
        self._issue_secret()

    async def log_in(self, token: str) -> Session:
        """Exchange the one-time secret for a session, and announce the next one."""
        if not secrets.compare_digest(token.encode(errors="replace"), self._secret.encode()):
            raise ApiError(401, "InvalidLink", "the login link is wrong or was already used", self._login_advice)
        self._issue_secret()
        return Session(self.sessions.compute_expiry())

    async def _identify(self, session: Session) -> Caller:
        return await self._reviewer.identify("kubeconfig", self._cluster)

    def _issue_secret(self) -> None:
        self._secret = secrets.token_urlsafe()
        self._announce(f"/#secret={self._secret}")


class SharedAccess(SessionAccess):
    """Access with each caller's token or, if enabled, by impersonating OIDC users."""

    def __init__(self, settings: ConsoleSettings, clock: Clock, create_client: Callable[[Identity], Cluster]) -> None:
        super().__init__(settings, clock)
        self.oidc = OidcClient(settings, clock) if settings.oidc_issuer else None
        self._create_client = create_client
        self._console_client = create_client(CONSOLE_IDENTITY)

    async def authenticate(self, connection: HTTPConnection) -> Caller:
        """Return the user of the bearer token or, without one, of the session. Raises ``ApiError``."""
        scheme, _, token = connection.headers.get("authorization", "").partition(" ")
        if scheme.lower() != "bearer":
            return await super().authenticate(connection)
        self.check_origin(connection)
        return await self._identify_token(token)

    async def is_allowed(self, caller: Caller, verb: str, namespace: str | None) -> bool:
        """Review access. Constrained impersonation does not cover self reviews, so the console sends those."""
        delegate = self._console_client if caller.key.startswith(_IMPERSONATED) else None
        return await self._reviewer.is_allowed(caller, verb, namespace, delegate)

    async def log_in(self, token: str) -> Session:
        """Exchange a token that the API server accepts for a session."""
        await self._identify_token(token)
        return Session(self.sessions.compute_expiry(), token)

    async def log_in_with_id_token(self, id_token: str, claims: Mapping[str, Any]) -> Session:
        """Exchange a validated ID token for a session that does not outlive it. Raises ``ApiError``."""
        expires_at = min(self.sessions.compute_expiry(), claims["exp"])
        if self.mode == "impersonation":
            user, groups = map_claims(claims, self._settings)
            return Session(expires_at, user=user, groups=groups)
        try:
            await self._identify_token(id_token)
        except ApiError as error:
            if error.status != 401:
                raise
            raise ApiError(
                401,
                "IssuerNotTrusted",
                f"you logged in at {self._settings.oidc_issuer}, but the cluster does not trust that issuer's ID token",
                f"configure the API server with this issuer and audience {self._settings.oidc_client_id}, and check "
                "its claim mappings; or use the console's impersonation mode",
            ) from None
        return Session(expires_at, id_token)

    async def _identify(self, session: Session) -> Caller:
        if session.token is not None:
            return await self._identify_token(session.token)
        # The lists may have changed since the login.
        user, groups = restrict_identity(session.user, session.groups, self._settings)
        cluster = self._create_client(replace(CONSOLE_IDENTITY, impersonate=user, groups=groups))
        return Caller(user, cluster, groups, _IMPERSONATED + json.dumps([user, groups]))

    async def _identify_token(self, token: str) -> Caller:
        try:
            identity = replace(CONSOLE_IDENTITY, token=token)
        except Forbidden:
            raise build_credentials_error() from None
        return await self._reviewer.identify(hashlib.sha256(token.encode()).hexdigest(), self._create_client(identity))

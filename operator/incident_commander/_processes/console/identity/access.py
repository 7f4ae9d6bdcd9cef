"""The ``Access`` implementations: one for a laptop, and one for a shared console."""

import hashlib
import json
import secrets
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import structlog
from starlette.requests import HTTPConnection
from starlette.responses import Response

from incident_commander._adapters.kubernetes.transport import Identity
from incident_commander._core.ports import Clock, Cluster
from incident_commander._processes.console.identity.claims import (
    check_email,
    check_group_overage,
    list_claimed_groups,
    map_claims,
    restrict_identity,
)
from incident_commander._processes.console.identity.logouts import SharedLogouts
from incident_commander._processes.console.identity.oidc import OidcClient
from incident_commander._processes.console.identity.origin import check_origin
from incident_commander._processes.console.identity.reviews import Reviewer, build_credentials_error
from incident_commander._processes.console.identity.sessions import Session, SessionStore
from incident_commander._processes.console.identity.settings import ConsoleSettings
from incident_commander._processes.console.rest.backend import Caller
from incident_commander._processes.console.rest.models import AuthMode
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import ClusterError, Forbidden

CONSOLE_IDENTITY = Identity(user_agent="incident-commander-console")
_IMPERSONATED = "impersonated:"
_REFRESH_MARGIN_SECONDS = 15
_MAX_IGNORED_GROUPS, _MAX_GROUP_LENGTH = 10, 100
_MAX_LOGOUT_HINT_LENGTH, _LOGOUT_REDIRECT_SECONDS = 3000, 60
_log = structlog.get_logger(__name__)


class SessionAccess(ABC):
    """Access for callers with a session cookie."""

    _login_advice = "log in, or send a Kubernetes token in the Authorization header"

    def __init__(self, settings: ConsoleSettings, clock: Clock) -> None:
        self.sessions = SessionStore(settings, clock.now)
        self.base_path = settings.base_path
        self._settings = settings
        self._clock = clock
        self._reviewer = Reviewer(clock)

    @property
    def mode(self) -> AuthMode:
        """How callers are authenticated."""
        return self._settings.auth

    def check_origin(self, connection: HTTPConnection) -> None:
        """Raise a 403 for a foreign Host or Origin."""
        check_origin(connection, self._settings.origin, loopback_only=self.mode == "kubeconfig")

    async def _require_session(self, connection: HTTPConnection) -> Session:
        """Return the request's session, or raise a 401."""
        if (session := self.sessions.load(connection)) is None:
            raise ApiError(401, "Unauthenticated", "you are not logged in, or your session expired", self._login_advice)
        return session

    async def authenticate(self, connection: HTTPConnection) -> Caller:
        """Return the caller, or raise ``ApiError``."""
        self.check_origin(connection)
        session = await self._require_session(connection)
        return replace(await self._identify(session), expires_at=datetime.fromtimestamp(session.expires_at, UTC))

    async def is_allowed(self, caller: Caller, verb: str, namespace: str | None) -> bool:
        """Return True if the caller may use the verb on Incidents. Raises ``ApiError`` if the review fails."""
        return await self._reviewer.is_allowed(caller, verb, namespace, None)

    async def refresh_session(self, connection: HTTPConnection) -> Session:
        """Return the request's session with valid credentials, or raise ``ApiError``."""
        session = await self._require_session(connection)
        await self._identify(session)
        return session

    async def log_out(self, connection: HTTPConnection, response: Response) -> None:
        """End the request's session, if it has one."""
        if session := self.sessions.load(connection):
            _log.info("User logged out", user=session.user)
        self.sessions.revoke(connection, response)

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

    def __init__(
        self,
        settings: ConsoleSettings,
        clock: Clock,
        create_client: Callable[[Identity], Cluster],
        namespace: str = OPERATOR_NAMESPACE,
    ) -> None:
        super().__init__(settings, clock)
        self.oidc = OidcClient(settings, clock) if settings.oidc_issuer else None
        self._create_client = create_client
        self._console_client = create_client(CONSOLE_IDENTITY)
        # Without a shared key, no other process accepts this one's sessions.
        self._logouts = SharedLogouts(self._console_client, clock, namespace) if settings.session_key_file else None
        if "*" in settings.impersonate_users:
            _log.warning("Every account of the issuer can log in; list *@DOMAIN instead of * to restrict that")

    async def authenticate(self, connection: HTTPConnection) -> Caller:
        """Return the user of the session or else of the bearer token, which may be a proxy's. Raises ``ApiError``."""
        scheme, _, token = connection.headers.get("authorization", "").partition(" ")
        if scheme.lower() != "bearer" or self.sessions.load(connection) is not None:
            return await super().authenticate(connection)
        self.check_origin(connection)
        return await self._identify_token(token)

    async def is_allowed(self, caller: Caller, verb: str, namespace: str | None) -> bool:
        """Review access. Constrained impersonation does not cover self reviews, so the console sends those."""
        delegate = self._console_client if caller.key.startswith(_IMPERSONATED) else None
        return await self._reviewer.is_allowed(caller, verb, namespace, delegate)

    async def log_in(self, token: str) -> Session:
        """Exchange a token that the API server accepts for a session."""
        return Session(self.sessions.compute_expiry(), token, (await self._identify_token(token)).name)

    async def log_in_with_id_token(self, id_token: str, claims: Mapping[str, Any], refresh_token: str = "") -> Session:
        """Exchange a validated ID token for a session. Raises ``ApiError``."""
        session = Session(self.sessions.compute_expiry(), subject=claims.get("sub", ""))
        if self.mode != "impersonation":
            return await self._attach_token(session, id_token, claims, refresh_token)
        user, groups = map_claims(claims, self._settings)
        ignored = [
            name[:_MAX_GROUP_LENGTH] for name in list_claimed_groups(claims, self._settings) if name not in groups
        ]
        if self._settings.impersonate_groups and not groups:
            claim = self._settings.oidc_groups_claim
            _log.warning("The user is in no listed group", user=user, claim=claim, available_claims=sorted(claims))
        hint = self._select_logout_hint(id_token)
        return replace(
            session, user=user, groups=groups, ignored_groups=ignored[:_MAX_IGNORED_GROUPS], logout_hint=hint
        )

    async def refresh_session(self, connection: HTTPConnection) -> Session:
        """Return the request's session, with a new ID token if one is due. Raises ``ApiError``."""
        session = await self._require_session(connection)
        if self.oidc is None or not self._needs_refresh(session):
            return await super().refresh_session(connection)
        try:
            tokens = await self.oidc.refresh(session.refresh_token, session.subject)
        except ApiError as error:
            _log.warning("Cannot refresh the ID token", user=session.user, error=str(error))
            raise ApiError(401, "RefreshFailed", f"your session ended: {error}", "log in again") from None
        refresh_token = tokens.refresh_token or session.refresh_token
        return await self._attach_token(session, tokens.id_token, tokens.claims, refresh_token)

    async def log_out(self, connection: HTTPConnection, response: Response) -> None:
        """End the session on all replicas, and prepare the provider's logout. Raises ``ClusterError``."""
        if session := self.sessions.load(connection):
            if self._logouts is not None:
                await self._logouts.add(session)  # First, so that the user can retry if this fails.
            if self.oidc is not None and self._settings.oidc_logout and session.subject:
                hint = self._select_logout_hint(session.token or session.logout_hint)
                self.oidc.logout_cookie.write(connection, response, hint, _LOGOUT_REDIRECT_SECONDS)
        await super().log_out(connection, response)

    def _select_logout_hint(self, id_token: str) -> str:
        """Return the ID token if provider logout is on and the token fits into a URL."""
        return id_token if self._settings.oidc_logout and len(id_token) <= _MAX_LOGOUT_HINT_LENGTH else ""

    async def _attach_token(
        self, session: Session, id_token: str, claims: Mapping[str, Any], refresh_token: str
    ) -> Session:
        """Check that the API server accepts the ID token. Without a refresh token, the session ends with it."""
        try:
            caller = await self._identify_token(id_token)
        except ApiError as error:
            if error.status != 401:
                raise
            check_group_overage(claims, self._settings)
            raise ApiError(
                401,
                "IssuerNotTrusted",
                f"you logged in at {self._settings.oidc_issuer}, but the cluster does not trust that issuer's ID token",
                f"configure the API server with this issuer and audience {self._settings.oidc_client_id}, and check "
                "its claim mappings; or use the console's impersonation mode",
            ) from None
        if (email := claims.get("email")) and caller.name.endswith(str(email)):
            # The API server decides what a missing claim means, but does not know xms_edov.
            check_email(claims, assume_verified=True)
        session = replace(session, token=id_token, user=caller.name, refresh_token=refresh_token)
        if not refresh_token:
            return replace(session, expires_at=min(session.expires_at, claims["exp"]))
        margin = min(_REFRESH_MARGIN_SECONDS, (claims["exp"] - claims["iat"]) / 4)
        return replace(session, refresh_at=claims["exp"] - margin)

    def _needs_refresh(self, session: Session) -> bool:
        return bool(session.refresh_token) and self._clock.now().timestamp() >= session.refresh_at

    async def _require_session(self, connection: HTTPConnection) -> Session:
        session = await super()._require_session(connection)
        try:
            is_logged_out = self._logouts is not None and await self._logouts.contains(session)
        except ClusterError as error:
            raise ApiError(503, "ReviewFailed", f"cannot check for logouts: {error}", "retry shortly") from error
        if is_logged_out:
            raise ApiError(401, "Unauthenticated", "your session was logged out", self._login_advice)
        return session

    async def _identify(self, session: Session) -> Caller:
        if self._needs_refresh(session):
            raise ApiError(401, "TokenExpired", "your ID token expired", "POST /api/v1/session/refresh, or log in")
        if session.token is not None:
            return await self._identify_token(session.token)
        # The lists may have changed since the login.
        user, groups = restrict_identity(session.user, session.groups, self._settings)
        cluster = self._create_client(replace(CONSOLE_IDENTITY, impersonate=user, groups=groups))
        return Caller(
            user,
            cluster,
            groups,
            _IMPERSONATED + json.dumps([user, groups]),
            ignored_groups=tuple(session.ignored_groups),
        )

    async def _identify_token(self, token: str) -> Caller:
        try:
            identity = replace(CONSOLE_IDENTITY, token=token)
        except Forbidden:
            raise build_credentials_error() from None
        return await self._reviewer.identify(hashlib.sha256(token.encode()).hexdigest(), self._create_client(identity))

"""Browser sessions. Their state is in the cookie, so that any replica can serve them."""

import secrets
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass, field, replace
from datetime import UTC, datetime

import structlog
from starlette.requests import HTTPConnection
from starlette.responses import Response

from incident_commander._core.ports.cache import TTLCache
from incident_commander._processes.console.identity.cookies import EncryptedCookie
from incident_commander._processes.console.identity.settings import ConsoleSettings
from incident_commander._processes.console.rest.problems import ApiError

_MAX_REVOKED_SESSIONS = 10_000
_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class Session:
    """A login with a token to pass on or a user to impersonate. In kubeconfig mode it has neither."""

    expires_at: float
    """The absolute expiry, as Unix time."""
    token: str | None = field(default=None, repr=False)
    user: str = ""
    groups: Sequence[str] = ()
    id: str = field(default_factory=secrets.token_urlsafe)
    ignored_groups: Sequence[str] = ()
    """A sample of the provider's groups that are not listed for impersonation."""
    idle_until: float = 0
    subject: str = ""
    """The ``sub`` claim of an OIDC login."""
    refresh_token: str = field(default="", repr=False)
    refresh_at: float = 0
    """When ``token`` must be replaced, if there is a refresh token."""
    logout_hint: str = field(default="", repr=False)
    """The ID token of an impersonated user, if the provider needs it for logout."""


class SessionStore:
    """Sessions with idle and absolute expiry."""

    def __init__(self, settings: ConsoleSettings, now: Callable[[], datetime]) -> None:
        self._settings = settings
        self._now = now
        self._cookie = EncryptedCookie("session", settings, now)
        self._revoked: TTLCache[str, bool] = TTLCache(now, _MAX_REVOKED_SESSIONS)

    def compute_expiry(self) -> float:
        """Return the absolute expiry of a session that starts now."""
        return self._now().timestamp() + self._settings.session_max_seconds

    def load(self, connection: HTTPConnection) -> Session | None:
        """Return the request's session, or None if it is missing, expired or revoked."""
        value = self._cookie.read(connection)
        return None if value is None or value["id"] in self._revoked else Session(**value)

    def save(self, connection: HTTPConnection, response: Response, session: Session) -> None:
        """Set the session cookie, which restarts the idle timeout."""
        idle_until = self._now().timestamp() + self._settings.session_idle_seconds
        self.update(connection, response, replace(session, idle_until=idle_until))

    def update(self, connection: HTTPConnection, response: Response, session: Session) -> None:
        """Set the session cookie without restarting the idle timeout. Raises ``ApiError`` if it is too large."""
        seconds = min(session.idle_until, session.expires_at) - self._now().timestamp()
        try:
            self._cookie.write(connection, response, {k: v for k, v in asdict(session).items() if v}, seconds)
        except ApiError:
            if not session.refresh_token:
                raise
            _log.warning("The refresh token does not fit; the session ends with its ID token", user=session.user)
            expires_at = min(session.expires_at, session.refresh_at)
            self.update(connection, response, replace(session, refresh_token="", expires_at=expires_at))

    def revoke(self, connection: HTTPConnection, response: Response) -> None:
        """Delete the cookie. This replica also rejects copies of it, which closes the session's streams."""
        if session := self.load(connection):
            self._revoked.put(session.id, True, datetime.fromtimestamp(session.expires_at, UTC))
        self._cookie.clear(connection, response)

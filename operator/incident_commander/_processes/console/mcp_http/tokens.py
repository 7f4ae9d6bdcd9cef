"""Authenticate the MCP server's callers by a token that was issued for this server."""

import hashlib
import json
from typing import Any

from joserfc import jws
from joserfc.errors import JoseError

from incident_commander._core.ports import Clock, Cluster
from incident_commander._processes.console.identity.claims import map_claims
from incident_commander._processes.console.identity.oidc import OidcClient
from incident_commander._processes.console.identity.settings import ConsoleSettings
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._processes.gateway.authentication import ClusterReviewer, User
from incident_commander._processes.gateway.settings import GatewaySettings
from incident_commander.errors import ClusterError

AUDIENCE = "incident-commander-mcp"
SERVICE_ACCOUNT_PREFIX = "system:serviceaccount:"
_CREATE_TOKEN = (
    f"create a new one with `kubectl create token SERVICEACCOUNT -n NAMESPACE --audience {AUDIENCE}`; "
    "in a pod, project a token with that audience and read its file for each request"
)


class Authenticator:
    """Accepts ServiceAccount tokens for ``AUDIENCE``, and the OIDC provider's JWTs for ``oidc_audience``."""

    def __init__(self, cluster: Cluster, clock: Clock, login: ConsoleSettings, oidc_audience: str) -> None:
        self._reviewer = ClusterReviewer(cluster, clock, GatewaySettings(), AUDIENCE)
        self._oidc = OidcClient(login, clock) if login.oidc_issuer else None
        self._clock, self._login, self._oidc_audience = clock, login, oidc_audience
        self._sign_in = f"sign in again from your MCP client, for an access token with audience {oidc_audience}"

    def build_refusal(self, problem: str) -> ApiError:
        """Build a 401 that names each way to get a token."""
        advice = f"{_CREATE_TOKEN}; or {self._sign_in}" if self._oidc else _CREATE_TOKEN
        return ApiError(401, "InvalidToken", problem, advice)

    async def authenticate(self, token: str) -> User:
        """Return the token's user, or raise ``ApiError``. Unverified claims only select the check and the message."""
        claims = _read_unverified_claims(token)
        if claims is None:
            raise self.build_refusal("the bearer token is not a JWT")
        if isinstance(expiry := claims.get("exp"), int | float) and expiry <= self._clock.now().timestamp():
            raise self.build_refusal("the token has expired")
        if self._oidc and claims.get("iss") == self._login.oidc_issuer:
            return await self._identify_person(self._oidc, token)
        audiences = claims.get("aud")
        if AUDIENCE not in (audiences if isinstance(audiences, list) else [audiences]):
            raise self.build_refusal("the token was issued for another audience, such as the API server")
        try:
            user = await self._reviewer.authenticate(token)
        except ClusterError as error:
            raise ApiError(503, "ReviewFailed", "the API server did not complete a TokenReview", "retry") from error
        if user is None or not user.name.startswith(SERVICE_ACCOUNT_PREFIX):
            raise self.build_refusal("the token is invalid, or its ServiceAccount or pod was deleted")
        return user

    async def _identify_person(self, oidc: OidcClient, token: str) -> User:
        claims = await oidc.validate_access_token(token, self._oidc_audience, self._sign_in)
        try:
            name, groups = map_claims(claims, self._login)
        except ApiError as error:
            if error.reason != "UserNotListed":
                raise
            advice = "ask an administrator to add you to the chart's mcp.oidc.users"
            raise ApiError(403, error.reason, "your account may not use this MCP server", advice) from None
        review = {"username": name, "groups": [*groups, "system:authenticated"]}
        return User(name, hashlib.sha256(token.encode()).hexdigest(), review)


def _read_unverified_claims(token: str) -> dict[str, Any] | None:
    try:
        registry = jws.JWSRegistry(strict_check_header=False)
        claims = json.loads(jws.extract_compact(token.encode(), registry=registry).payload)
    except JoseError, ValueError, TypeError, RecursionError:
        return None
    return claims if isinstance(claims, dict) else None

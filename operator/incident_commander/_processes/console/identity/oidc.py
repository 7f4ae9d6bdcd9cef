"""The OpenID Connect authorization code flow with PKCE. Authlib builds the requests and validates the ID token."""

import json
import re
import secrets
from dataclasses import dataclass
from typing import Any

import aiohttp
import structlog
from authlib.oauth2.auth import ClientAuth
from authlib.oauth2.rfc6749.parameters import prepare_grant_uri, prepare_token_request
from authlib.oauth2.rfc7636 import create_s256_code_challenge
from authlib.oidc.core import CodeIDToken
from joserfc import jwt
from joserfc.errors import JoseError
from joserfc.jwk import KeySet
from joserfc.jws import JWSRegistry
from starlette.requests import Request
from starlette.responses import RedirectResponse, Response
from yarl import URL

from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import open_session
from incident_commander._adapters.tls import ClientTls
from incident_commander._core.ports import Clock
from incident_commander._core.ports.cache import LoadingCache
from incident_commander._processes.console.identity.claims import merge_user_info, needs_user_info
from incident_commander._processes.console.identity.cookies import EncryptedCookie
from incident_commander._processes.console.identity.settings import (
    CONSOLE_PREFIX,
    ConsoleSettings,
    build_setting_error,
    is_secure_url,
    read_secret,
)
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander.errors import ConfigurationError

_ALGORITHMS = [f"{family}{bits}" for family in ("RS", "PS", "ES") for bits in (256, 384, 512)]
_LOGIN_TIMEOUT_SECONDS = 600
_MAX_ATTEMPTS = 4
"""Logins in progress in one browser, such as in several tabs."""
_DISCOVERY_TTL_SECONDS = 300
_KEYS_TTL_SECONDS = 30
_CLOCK_SKEW_SECONDS = 60
_MAX_RESPONSE_BYTES = 1024 * 1024
_REQUEST_TIMEOUT = aiohttp.ClientTimeout(total=8)
_LOCAL_PATH = re.compile(r"/(?!/)[\w./?&=%+:,~#-]{0,1000}", re.ASCII)
_CHECK_SETTINGS = f"retry, or ask an administrator to check the provider and {CONSOLE_PREFIX}OIDC_*"
_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True, repr=False)
class Tokens:
    """A validated response of the token endpoint."""

    id_token: str
    claims: dict[str, Any]
    refresh_token: str


class OidcClient:
    """The relying party for one issuer."""

    def __init__(self, settings: ConsoleSettings, clock: Clock) -> None:
        self.attempt_cookie = EncryptedCookie("login", settings, clock.now)
        self.error_cookie = EncryptedCookie("error", settings, clock.now)
        self.logout_cookie = EncryptedCookie("logout", settings, clock.now)
        self._settings = settings
        self._clock = clock
        self._redirect_uri = f"{settings.url}/auth/callback"
        self._discovery: LoadingCache[None, dict[str, Any]] = LoadingCache(clock, 1, lambda _: _DISCOVERY_TTL_SECONDS)
        self._keys: LoadingCache[str, dict[str, Any]] = LoadingCache(clock, 1, lambda _: _KEYS_TTL_SECONDS)
        self._read_client_secret()
        try:
            self._tls = ClientTls(settings.oidc_ca_file)
        except OSError as error:
            raise build_setting_error("oidc_ca_file", f"must name a PEM certificate: {error}") from None

    async def start_login(self, request: Request) -> Response:
        """Redirect to the provider, and bind the attempt to this browser. Raises ``ApiError``."""
        provider = await self._discovery.get(None, self._discover)
        attempt = {name: secrets.token_urlsafe(48) for name in ("state", "nonce", "verifier")}
        next_path = request.query_params.get("next", "")
        attempt["next"] = next_path if _LOCAL_PATH.fullmatch(next_path) else f"{self._settings.base_path}/"
        url = prepare_grant_uri(
            provider["authorization_endpoint"],
            self._settings.oidc_client_id,
            "code",
            self._redirect_uri,
            " ".join(self._settings.oidc_scopes),
            attempt["state"],
            nonce=attempt["nonce"],
            code_challenge=create_s256_code_challenge(attempt["verifier"]),
            code_challenge_method="S256",
        )
        response = RedirectResponse(url, 303)
        attempts = [*self._read_attempts(request), attempt][-_MAX_ATTEMPTS:]
        self.attempt_cookie.write(request, response, attempts, _LOGIN_TIMEOUT_SECONDS)
        self.error_cookie.clear(request, response)
        return response

    async def redeem_code(self, request: Request) -> tuple[Tokens, str]:
        """Return the callback's tokens and the path to continue at. Raises ``ApiError``."""
        query = request.query_params
        attempt = next((attempt for attempt in self._read_attempts(request) if _has_state(request, attempt)), None)
        if attempt is None:
            detail = "the login expired, or was started in another browser or at another address"
            raise ApiError(401, "InvalidState", detail, f"log in again at {self._settings.url}")
        if not query.get("code"):
            detail = f"the identity provider refused the login: {_describe_error(dict(query))}"
            raise ApiError(401, "LoginRefused", detail, _CHECK_SETTINGS)
        form = prepare_token_request(
            "authorization_code", "", self._redirect_uri, code=query["code"], code_verifier=attempt["verifier"]
        )
        return await self._request_tokens(form, attempt["nonce"]), attempt["next"]

    def discard_attempt(self, request: Request, response: Response) -> None:
        """Remove the callback's attempt from the cookie, and keep those of other tabs."""
        if others := [attempt for attempt in self._read_attempts(request) if not _has_state(request, attempt)]:
            self.attempt_cookie.write(request, response, others, _LOGIN_TIMEOUT_SECONDS)
        else:
            self.attempt_cookie.clear(request, response)

    async def refresh(self, refresh_token: str, subject: str) -> Tokens:
        """Return new tokens for the same user. Raises ``ApiError``."""
        tokens = await self._request_tokens(prepare_token_request("refresh_token", refresh_token=refresh_token), None)
        if tokens.claims["sub"] != subject:
            raise _build_provider_error("it returned another user's ID token")
        return tokens

    async def validate_access_token(self, token: str, audience: str, advice: str) -> dict[str, Any]:
        """Return the claims of a JWT that the provider issued for ``audience``. Raises ``ApiError``."""
        url = (await self._discovery.get(None, self._discover))["jwks_uri"]
        keys = await self._keys.get(url, lambda: self._fetch_json("GET", url))
        required = jwt.JWTClaimsRegistry(
            now=int(self._clock.now().timestamp()),
            leeway=_CLOCK_SKEW_SECONDS,
            iss={"essential": True, "value": self._settings.oidc_issuer},
            aud={"essential": True, "value": audience},
            exp={"essential": True},
        )
        try:
            claims = _decode_token(token, keys).claims
            required.validate(claims)
        except (JoseError, KeyError, TypeError, ValueError) as error:
            raise ApiError(401, "InvalidToken", f"the access token is not valid ({error})", advice) from None
        return claims

    async def build_logout_url(self, id_token: str) -> str:
        """Return the URL that ends the user's session at the provider. Raises ``ApiError``."""
        endpoint = str((await self._discovery.get(None, self._discover)).get("end_session_endpoint"))
        if not is_secure_url(endpoint):
            raise _build_provider_error("it has no end_session_endpoint, so you are still logged in there")
        query = {"client_id": self._settings.oidc_client_id, "post_logout_redirect_uri": f"{self._settings.url}/login"}
        return str(URL(endpoint).update_query(query | ({"id_token_hint": id_token} if id_token else {})))

    def _read_attempts(self, request: Request) -> list[dict[str, str]]:
        attempts = self.attempt_cookie.read(request)
        return attempts if isinstance(attempts, list) else []

    async def _discover(self) -> dict[str, Any]:
        issuer = self._settings.oidc_issuer
        provider = await self._fetch_json("GET", f"{issuer.rstrip('/')}/.well-known/openid-configuration")
        if provider.get("issuer") != issuer:
            raise _build_provider_error(f"its issuer is {provider.get('issuer')!r}, not {issuer!r}")
        for name in ("authorization_endpoint", "token_endpoint", "jwks_uri"):
            if not is_secure_url(str(provider.get(name))):
                raise _build_provider_error(f"its {name} is not an https:// URL")
        return provider

    async def _request_tokens(self, form: str, nonce: str | None) -> Tokens:
        provider = await self._discovery.get(None, self._discover)
        try:
            secret = self._read_client_secret()
        except ConfigurationError as error:
            raise _build_provider_error(str(error)) from None
        method = "client_secret_basic"
        if method not in (provider.get("token_endpoint_auth_methods_supported") or [method]):
            method = "client_secret_post"
        client = ClientAuth(self._settings.oidc_client_id, secret, method if secret else "none")
        url, headers, body = client.prepare(
            "POST",
            provider["token_endpoint"],
            {"Content-Type": "application/x-www-form-urlencoded"},
            form,
        )
        response = await self._fetch_json("POST", url, headers=headers, data=body)
        if not isinstance(id_token := response.get("id_token"), str):
            raise _build_provider_error("it returned no ID token")
        # These requests are rare, so fetching the keys each time is the simplest way to follow their rotation.
        claims = self._validate_id_token(id_token, await self._fetch_json("GET", provider["jwks_uri"]), nonce)
        if needs_user_info(claims, self._settings) and is_secure_url(str(provider.get("userinfo_endpoint"))):
            claims = await self._add_user_info(provider["userinfo_endpoint"], str(response.get("access_token")), claims)
        return Tokens(id_token, claims, str(response.get("refresh_token") or ""))

    async def _add_user_info(self, url: str, access_token: str, claims: dict[str, Any]) -> dict[str, Any]:
        try:
            user_info = await self._fetch_json("GET", url, headers={"Authorization": f"Bearer {access_token}"})
        except ApiError as error:
            _log.warning("Cannot read UserInfo; using only the ID token's claims", error=str(error))
            return claims
        return merge_user_info(claims, user_info)

    def _validate_id_token(self, id_token: str, keys: Any, nonce: str | None) -> dict[str, Any]:
        issuer, client_id = self._settings.oidc_issuer, self._settings.oidc_client_id
        now = int(self._clock.now().timestamp())
        try:
            token = _decode_token(id_token, keys)
            claims = CodeIDToken(
                token.claims,
                token.header,
                {
                    "iss": {"essential": True, "value": issuer},
                    "aud": {"essential": True, "value": client_id},
                    # The API server enforces exp, so clock skew is tolerated only for iat and nbf.
                    "exp": {"essential": True, "validate": lambda _, expires_at: expires_at > now},
                },
                {"nonce": nonce, "client_id": client_id},
            )
            claims.validate(now, _CLOCK_SKEW_SECONDS)
        except (JoseError, KeyError, TypeError, ValueError) as error:
            raise ApiError(401, "InvalidIdToken", f"the ID token is not valid ({error})", _CHECK_SETTINGS) from None
        return dict(claims)

    async def _fetch_json(self, method: str, url: str, **options: Any) -> dict[str, Any]:
        try:
            async with (
                open_session(_REQUEST_TIMEOUT, tls=self._tls, proxy=environment_proxy(url)) as session,
                session.request(method, url, allow_redirects=False, **options) as response,
            ):
                content = await read_body(response, _MAX_RESPONSE_BYTES)
        except (aiohttp.ClientError, OSError) as error:
            raise _build_provider_error(f"{url} is unreachable ({str(error) or 'timeout'})") from None
        try:
            document = json.loads(content)
        except ValueError:
            document = None
        if not isinstance(document, dict):
            raise _build_provider_error(f"{url} returned HTTP {response.status} without a JSON object")
        if response.status != 200:
            raise _build_provider_error(f"{url} returned HTTP {response.status}, {_describe_error(document)}")
        return document

    def _read_client_secret(self) -> str | None:
        path = self._settings.oidc_client_secret_file
        return read_secret("oidc_client_secret_file", path) if path else None


def _decode_token(token: str, keys: Any) -> jwt.Token:
    registry = JWSRegistry(algorithms=_ALGORITHMS, strict_check_header=False)
    return jwt.decode(token, KeySet.import_key_set(keys), registry=registry)


def _has_state(request: Request, attempt: dict[str, str]) -> bool:
    return secrets.compare_digest(request.query_params.get("state", "").encode(), attempt["state"].encode())


def _describe_error(response: dict[str, Any]) -> str:
    return f"{response.get('error', 'no error code')} {response.get('error_description', '')}".strip()[:256]


def _build_provider_error(problem: str) -> ApiError:
    return ApiError(502, "ProviderError", f"cannot use the identity provider: {problem[:512]}", _CHECK_SETTINGS)

"""The OpenID Connect authorization code flow with PKCE. Authlib builds the requests and validates the ID token."""

from __future__ import annotations

import json
import re
import secrets
from typing import Any

import aiohttp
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

from incident_commander.adapters.http_body import read_body
from incident_commander.adapters.proxy import environment_proxy
from incident_commander.adapters.tls import ClientTls
from incident_commander.errors import ConfigurationError
from incident_commander.gateway.identity.cookies import EncryptedCookie
from incident_commander.gateway.identity.settings import (
    CONSOLE_PREFIX,
    ConsoleSettings,
    build_setting_error,
    is_secure_url,
    read_secret,
)
from incident_commander.gateway.rest.problems import ApiError
from incident_commander.ports import Clock
from incident_commander.ports.cache import LoadingCache

_ALGORITHMS = [f"{family}{bits}" for family in ("RS", "PS", "ES") for bits in (256, 384, 512)]
_LOGIN_TIMEOUT_SECONDS = 600
_DISCOVERY_TTL_SECONDS = 300
_CLOCK_SKEW_SECONDS = 60
_MAX_RESPONSE_BYTES = 1024 * 1024
_REQUEST_TIMEOUT = aiohttp.ClientTimeout(total=8)
_LOCAL_PATH = re.compile(r"/(?!/)[\w./?&=%+:,~#-]{0,1000}", re.ASCII)
_CHECK_SETTINGS = f"retry, or ask an administrator to check the provider and {CONSOLE_PREFIX}OIDC_*"


class OidcClient:
    """The relying party for one issuer. The provider is contacted only during logins."""

    def __init__(self, settings: ConsoleSettings, clock: Clock) -> None:
        self.attempt_cookie = EncryptedCookie("login", settings, clock.now)
        self.error_cookie = EncryptedCookie("error", settings, clock.now)
        self._settings = settings
        self._clock = clock
        self._redirect_uri = f"{settings.url}/auth/callback"
        self._discovery: LoadingCache[None, dict[str, Any]] = LoadingCache(clock, 1, lambda _: _DISCOVERY_TTL_SECONDS)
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
        attempt["next"] = next_path if _LOCAL_PATH.fullmatch(next_path) else "/"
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
        self.attempt_cookie.write(request, response, attempt, _LOGIN_TIMEOUT_SECONDS)
        self.error_cookie.clear(request, response)
        return response

    async def finish_login(self, request: Request) -> tuple[str, dict[str, Any], str]:
        """Return the ID token, its validated claims and the path to continue at. Raises ``ApiError``."""
        attempt, query = self.attempt_cookie.read(request), request.query_params
        if attempt is None or not secrets.compare_digest(query.get("state", "").encode(), attempt["state"].encode()):
            detail = "the login expired, or was started in another tab or at another address"
            raise ApiError(401, "InvalidState", detail, f"log in again at {self._settings.url}")
        if not query.get("code"):
            detail = f"the identity provider refused the login: {_describe_error(dict(query))}"
            raise ApiError(401, "LoginRefused", detail, _CHECK_SETTINGS)
        provider = await self._discovery.get(None, self._discover)
        id_token = await self._redeem_code(provider, query["code"], attempt["verifier"])
        # Logins are rare, so fetching the keys each time is the simplest way to follow their rotation.
        keys = await self._fetch_json("GET", provider["jwks_uri"])
        return id_token, self._validate_id_token(id_token, keys, attempt["nonce"]), attempt["next"]

    async def _discover(self) -> dict[str, Any]:
        issuer = self._settings.oidc_issuer
        provider = await self._fetch_json("GET", f"{issuer.rstrip('/')}/.well-known/openid-configuration")
        if provider.get("issuer") != issuer:
            raise _build_provider_error(f"its issuer is {provider.get('issuer')!r}, not {issuer!r}")
        for name in ("authorization_endpoint", "token_endpoint", "jwks_uri"):
            if not is_secure_url(str(provider.get(name))):
                raise _build_provider_error(f"its {name} is not an https:// URL")
        return provider

    async def _redeem_code(self, provider: dict[str, Any], code: str, verifier: str) -> str:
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
            prepare_token_request("authorization_code", "", self._redirect_uri, code=code, code_verifier=verifier),
        )
        id_token = (await self._fetch_json("POST", url, headers=headers, data=body)).get("id_token")
        if not isinstance(id_token, str):
            raise _build_provider_error("it returned no ID token")
        return id_token

    def _validate_id_token(self, id_token: str, keys: Any, nonce: str) -> dict[str, Any]:
        issuer, client_id = self._settings.oidc_issuer, self._settings.oidc_client_id
        now = int(self._clock.now().timestamp())
        try:
            registry = JWSRegistry(algorithms=_ALGORITHMS, strict_check_header=False)
            token = jwt.decode(id_token, KeySet.import_key_set(keys), registry=registry)
            claims = CodeIDToken(
                token.claims,
                token.header,
                {
                    "iss": {"essential": True, "value": issuer},
                    "aud": {"essential": True, "value": client_id},
                    # The session ends at exp, so clock skew is tolerated only for iat and nbf.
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
                aiohttp.ClientSession(timeout=_REQUEST_TIMEOUT, proxy=environment_proxy(url)) as session,
                session.request(method, url, ssl=self._tls, allow_redirects=False, **options) as response,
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


def _describe_error(response: dict[str, Any]) -> str:
    return f"{response.get('error', 'no error code')} {response.get('error_description', '')}".strip()[:256]


def _build_provider_error(problem: str) -> ApiError:
    return ApiError(502, "ProviderError", f"cannot use the identity provider: {problem[:512]}", _CHECK_SETTINGS)

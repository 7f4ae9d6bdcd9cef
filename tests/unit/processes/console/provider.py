"""An OpenID provider on loopback that can issue invalid ID tokens."""

import time
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from typing import Any

import httpx
from aiohttp import web
from aiohttp.test_utils import RawTestServer
from authlib.oauth2.rfc7636 import create_s256_code_challenge
from joserfc import jwt
from joserfc.jwk import ECKey

ANN = "ann@example.com"


class FakeProvider:
    def __init__(self) -> None:
        self.issuer = ""
        self.key = self.signing_key = ECKey.generate_key()
        self.algorithm = "ES256"
        self.claims: dict[str, Any] = {}
        self.metadata: dict[str, Any] = {}
        self.omitted: tuple[str, ...] = ()
        self.user_info: dict[str, Any] = {}
        self.refresh_token = ""
        self.on_issue: Callable[[str], object] = lambda id_token: None
        self._authorization = httpx.QueryParams()

    @property
    def settings(self) -> dict[str, Any]:
        return {"oidc_issuer": self.issuer, "oidc_client_id": "console"}

    async def log_in(self, client: httpx.AsyncClient, next_path: str = "/ops", **callback: str) -> str:
        """Follow the redirects as a browser would. Return the final path, or the reason of the failure."""
        response = await client.get("/auth/login", params={"next": next_path})
        return await self.continue_login(client, response, **callback)

    async def continue_login(self, client: httpx.AsyncClient, response: httpx.Response, **callback: str) -> str:
        if response.headers["location"] != "/login":
            self._authorization = httpx.URL(response.headers["location"]).params
            query = {"code": "code", "state": self._authorization["state"], **callback}
            response = await client.get("/auth/callback", params=query)
        error = (await client.get("/api/v1/session")).json()["error"]
        return error["reason"] if error else response.headers["location"]

    async def respond(self, request: web.BaseRequest) -> web.Response:
        if request.path == "/jwks_uri":
            return web.json_response({"keys": [self.key.as_dict(private=False)]})
        if request.path == "/userinfo" and request.headers["Authorization"] == "Bearer access":
            return web.json_response({"sub": "1", **self.user_info})
        if request.path != "/token_endpoint":
            urls = {name: f"{self.issuer}/{name}" for name in ("authorization_endpoint", "token_endpoint", "jwks_uri")}
            urls["userinfo_endpoint"] = f"{self.issuer}/userinfo"
            return web.json_response({"issuer": self.issuer, **urls, **self.metadata})
        form, now = await request.post(), int(time.time())
        challenge = create_s256_code_challenge(form.get("code_verifier", ""))
        is_refresh = form.get("refresh_token") == self.refresh_token
        if not is_refresh and (form.get("code"), challenge) != ("code", self._authorization["code_challenge"]):
            return web.json_response({"error": "invalid_grant"}, status=400)
        claims = {"iss": self.issuer, "aud": "console", "sub": "1", "email": ANN, "iat": now, "exp": now + 900}
        claims |= {"nonce": self._authorization["nonce"], "email_verified": True, **self.claims}
        claims = {name: value for name, value in claims.items() if name not in self.omitted}
        self.on_issue(id_token := jwt.encode({"alg": self.algorithm}, claims, self.signing_key))
        self.refresh_token = self.refresh_token and f"{self.refresh_token}+"
        return web.json_response({"id_token": id_token, "access_token": "access", "refresh_token": self.refresh_token})


@asynccontextmanager
async def serve_provider() -> AsyncIterator[FakeProvider]:
    provider = FakeProvider()
    async with RawTestServer(provider.respond) as server:
        provider.issuer = f"http://127.0.0.1:{server.port}"
        yield provider

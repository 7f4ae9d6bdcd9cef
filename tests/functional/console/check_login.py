"""Chromium, a real OIDC provider and an API server that trusts it. Only ``make test-login`` collects this file."""

import asyncio
import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from uuid import uuid4

import httpx
import pytest

from incident_commander._processes.console.rest.server import open_listener
from incident_commander.api import kinds
from tests.controlplane import Assets, ControlPlane
from tests.controlplane.pki import Authority
from tests.functional.console.accounts import bind_role, create_account, create_console_account, read_token
from tests.functional.console.server import run_console, wait_for_readiness
from tests.functional.installed import install
from tests.ports import free_port
from tests.unit.processes.console.harness import SESSION, open_stream, receive
from tests.unit.processes.console.provider import ANN
from tests.unit.processes.console.rest.harness import fetch

SCRIPTS = Path(__file__).parent / "oidc"
USER = f"oidc:{ANN}"
PAGE = "/incidents/shop/checkout-down"
CLIENT_SECRET = "needs+encoding/%:="
BOB, TOKEN_SECONDS, PREFIX = "Bob@Example.com", 15, "/tools/ic"
USERS = {
    ANN: {"groups": ["sre"]},
    BOB: {"groups": ["sre", *(str(uuid4()) for _ in range(199))], "realm_access": {"roles": ["/sre"]}},
    "overage@example.com": {"hasgroups": True},
    "unverified@example.com": {"email_verified": False},
    "dba@example.com": {"groups": ["database-admins"]},
}


@dataclass
class Site:
    plane: ControlPlane
    port: int
    trusted_issuer: str
    untrusted_issuer: str
    settings: dict[str, Any]

    def run_console(self, issuer: str, **options: Any) -> Any:
        kubeconfig = create_console_account(
            self.plane, *options.get("impersonate_users", ()), *options.get("impersonate_groups", ())
        )
        return run_console(
            kubeconfig, open_listener("127.0.0.1", self.port), oidc_issuer=issuer, **self.settings, **options
        )


@contextmanager
def run_provider(authority: Authority, console_port: int, *, thin_tokens: bool = False) -> Iterator[str]:
    """Yield the issuer. Its address is another site than the console's, so SameSite applies as in production."""
    tls = authority.issue("provider", "provider", alternative_names=["DNS:localhost"])
    config = {
        "host": "localhost",
        "cert": str(tls.certificate),
        "key": str(tls.key),
        "clientId": "console",
        "clientSecret": CLIENT_SECRET,
        "redirectUris": [f"http://127.0.0.1:{console_port}{path}/auth/callback" for path in ("", PREFIX)],
        "users": USERS,
        "thinTokens": thin_tokens,
        "tokenSeconds": {BOB: TOKEN_SECONDS},
    }
    with subprocess.Popen(
        ["node", SCRIPTS / "provider.mjs", json.dumps(config)], stdout=subprocess.PIPE, text=True
    ) as process:
        try:
            yield next(line.strip() for line in process.stdout if line.startswith("https://"))
        finally:
            process.terminate()


@pytest.fixture(scope="module")
def site(control_plane_assets: Assets, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    authority = Authority(folder := tmp_path_factory.mktemp("oidc"))
    (secret := folder / "client-secret").write_text(CLIENT_SECRET)
    port = free_port()
    with run_provider(authority, port) as trusted, run_provider(authority, port, thin_tokens=True) as untrusted:
        flags = [f"--oidc-issuer-url={trusted}", f"--oidc-ca-file={authority.certificate}", "--oidc-client-id=console"]
        flags += ["--oidc-username-claim=email", "--oidc-username-prefix=oidc:", "--oidc-groups-claim=groups"]
        flags += ["--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none"]  # Needs no default route.
        with ControlPlane(control_plane_assets, controller_manager=False, apiserver_flags=flags) as plane:
            install(plane)
            for namespace in ("shop", "bank"):
                plane.request("POST", kinds.NAMESPACE.path(), {"metadata": {"name": namespace}})
                create_incident(plane, namespace, "checkout-down")
            bind_role(plane, "incident-approver", "sre", "shop", "Group")
            files = {"oidc_client_secret_file": secret, "oidc_ca_file": authority.certificate}
            yield Site(plane, port, trusted, untrusted, {"oidc_client_id": "console", **files})


def create_incident(plane: ControlPlane, namespace: str, name: str) -> None:
    plane.request("POST", kinds.INCIDENT.path(namespace), kinds.INCIDENT.body(metadata={"name": name}, spec={}))


def build_browser_environment() -> dict[str, str]:
    chromium = shutil.which(os.environ.get("CHROMIUM", "chromium"))
    assert chromium, "install Chromium, or set CHROMIUM"
    return os.environ | {"CHROMIUM": chromium}


async def visit(client: httpx.AsyncClient, text: str, user: str = ANN, path: str = PAGE) -> dict[str, Any]:
    """Log in with the browser, wait for the text, and copy the browser's cookies to the client."""
    command = ["node", SCRIPTS / "visit.mjs", client.headers["origin"] + path, user, text]
    state = json.loads(await asyncio.to_thread(subprocess.check_output, command, env=build_browser_environment()))
    client.cookies = {cookie["name"]: cookie["value"] for cookie in state["cookies"]}
    return state


async def test_the_page_explains_an_untrusted_issuer(site: Site) -> None:
    async with site.run_console(site.untrusted_issuer, auth="token") as client:
        state = await visit(client, "the cluster does not trust")
    assert (state["path"], state["stream"]) == ("/login", 4401)


@pytest.mark.parametrize("mode", ["impersonation", "token"])
async def test_login_returns_to_the_page_and_decides_as_the_user(site: Site, mode: str) -> None:
    issuer, options = site.trusted_issuer, {}
    if mode == "impersonation":
        issuer = site.untrusted_issuer
        options = {"oidc_username_prefix": "oidc:", "impersonate_users": (USER,), "impersonate_groups": ("sre",)}
    async with site.run_console(issuer, auth=mode, **options) as client:
        state = await visit(client, "checkout-down")
        assert (state["path"], state["stream"]) == (PAGE, ["shop"])
        [cookie] = client.cookies.values()
        assert (cookie in state["readable"], "eyJ" in state["readable"]) == (False, False)
        body = {"uid": (await fetch(client, f"/api/v1{PAGE}"))["summary"]["uid"]}
        (await client.post(f"/api/v1{PAGE}/claim", json=body)).raise_for_status()
        assert site.plane.request("GET", kinds.INCIDENT.path("shop", "checkout-down"))["spec"]["claim"]["by"] == USER
        (await client.post(f"/api/v1{PAGE}/release", json=body)).raise_for_status()


@pytest.mark.parametrize(
    ("user", "text", "path"),
    [
        ("overage", "too many groups", "/login"),
        ("unverified", "not verified", "/login"),
        ("dba", "database-admins", "/ops"),
    ],
)
async def test_the_page_explains_unusable_claims(site: Site, user: str, text: str, path: str) -> None:
    lists = {"impersonate_users": ("*@example.com",), "impersonate_groups": ("sre",)}
    async with site.run_console(site.untrusted_issuer, auth="impersonation", **lists) as client:
        assert (await visit(client, text, f"{user}@example.com", "/ops"))["path"] == path


@pytest.mark.parametrize("mode", ["impersonation", "token"])
async def test_a_session_outlives_its_token_and_ends_on_all_replicas(site: Site, mode: str, tmp_path: Path) -> None:
    (key := tmp_path / "key").write_text(uuid4().hex)
    url, issuer = f"http://127.0.0.1:{site.port}{PREFIX}", site.trusted_issuer
    options = {"auth": mode, "url": url, "session_key_file": key, "oidc_logout": True}
    if mode == "impersonation":
        issuer = site.untrusted_issuer
        options |= {"impersonate_users": (BOB.lower(),), "impersonate_groups": ("sre",)}
        options |= {"oidc_groups_claim": "realm_access.roles"}
    async with (
        site.run_console(issuer, **options) as first,
        run_console(create_console_account(site.plane), oidc_issuer=issuer, **site.settings, **options) as second,
    ):
        command = ["node", SCRIPTS / "shift.mjs", url, BOB, str(TOKEN_SECONDS)]
        browser = await asyncio.create_subprocess_exec(
            *command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=build_browser_environment()
        )
        try:
            second.cookies = {cookie["name"]: cookie["value"] for cookie in json.loads(await browser.stdout.readline())}
            second.headers["Origin"] = first.headers["Origin"]
            assert (await second.get("/api/v1/me")).json().get("reason") in (None, "TokenExpired")
        finally:
            await browser.communicate(b"\n")
        assert browser.returncode == 0
        await asyncio.sleep(5)  # The replica's cache of logouts.
        assert "logged out" in (await second.get("/api/v1/me")).json()["detail"]


async def test_session_and_watch_survive_an_api_server_restart(site: Site) -> None:
    user, kubeconfig = create_account(site.plane, "bank")
    bind_role(site.plane, "incident-viewer", user, "bank")
    async with run_console(create_console_account(site.plane), auth="token") as client:
        await client.post(SESSION, json={"token": read_token(kubeconfig)})
        site.plane.stop_apiserver()
        await wait_for_readiness(client, 503)
        site.plane.restart_apiserver()
        site.plane.request("DELETE", kinds.INCIDENT.path("bank", "checkout-down"))
        create_incident(site.plane, "bank", "after-restart")
        await wait_for_readiness(client, 200)
        async with open_stream(client.headers["origin"], client) as stream:
            while [item["name"] for item in (await fetch(client, "/api/v1/incidents"))["items"]] != ["after-restart"]:
                await receive(stream)

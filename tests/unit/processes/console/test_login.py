"""Sessions, the OIDC flow and the login settings."""

import secrets
from dataclasses import fields
from pathlib import Path
from typing import Any

import pytest
from kubernetes.aio.client.configuration import Configuration

from incident_commander._adapters.kubernetes.transport import Identity, Transport
from incident_commander._processes.console.identity.settings import CONSOLE_PREFIX, ConsoleSettings
from incident_commander.errors import ConfigurationError, Forbidden
from tests.unit.processes.console.harness import (
    ME,
    SESSION,
    URL,
    Console,
    describe,
    open_stream,
    receive,
)
from tests.unit.processes.console.provider import ANN, FakeProvider
from tests.unit.processes.console.rest.harness import fetch, read_problem


async def test_a_login_link_works_once_and_only_for_its_process() -> None:
    console = Console("kubeconfig")
    browser, body = console.open_browser("http://localhost:8090"), {"token": console.links[0].partition("=")[2]}
    assert (await browser.get(ME)).status_code == 401
    assert [(await browser.post(SESSION, json=body)).status_code for _ in range(2)] == [204, 401]
    assert ((await fetch(browser, ME))["name"], len(set(console.links))) == ("local", 2)
    Console("kubeconfig")
    assert (await browser.get(ME)).status_code == 401


async def test_only_renewal_defers_idle_expiry_and_nothing_defers_absolute_expiry() -> None:
    console = Console(session_idle_seconds=300, session_max_seconds=700)
    polling, active, statuses = await console.log_in(), await console.log_in(), []
    for _ in range(4):
        console.advance(200)
        statuses.append(
            ((await polling.get(ME)).status_code, (await active.post(f"{SESSION}/renew", json={})).status_code)
        )
    assert statuses == [(200, 204), (401, 204), (401, 204), (401, 401)]


async def test_large_tokens_are_split_into_protected_cookies(console: Console, url: str) -> None:
    large, too_large = secrets.token_urlsafe(5200), secrets.token_urlsafe(6000)
    console.users |= {large: "bob", too_large: "bob"}
    browser = console.open_browser()
    cookies = (await browser.post(SESSION, json={"token": large})).headers.get_list("set-cookie")
    assert [(cookie[:7], len(cookie) < 4096) for cookie in cookies] == [("__Host-", True)] * 2
    assert all({"HttpOnly", "Secure", "SameSite=lax", "Path=/"} <= set(cookie.split("; ")) for cookie in cookies)
    async with open_stream(url, browser) as stream:
        assert describe(await receive(stream)) == ["snapshot", "ledger"]
    assert read_problem(await browser.post(SESSION, json={"token": too_large})) == (422, "TokenTooLarge")
    await browser.post(SESSION, json={"token": "ann-token"})
    assert (await fetch(browser, ME))["name"] == "ann"
    [(name, value)] = browser.cookies.items()
    for modified in (value[:40] + value[40:].swapcase(), "é"):
        assert (await browser.get(ME, headers={b"Cookie": f"{name}={modified}".encode()})).status_code == 401


async def test_sessions_survive_a_restart_until_their_key_is_removed(tmp_path: Path) -> None:
    (keys := tmp_path / "keys").write_text(old := secrets.token_hex())
    browser = await Console(session_key_file=keys).log_in()
    for retained, status in ((old, 200), ("", 401)):
        keys.write_text(f"{secrets.token_hex()}\n{retained}")
        Console(session_key_file=keys)
        assert (await browser.get(ME)).status_code == status
    keys.write_text("short")
    with pytest.raises(ConfigurationError, match="SESSION_KEY_FILE"):
        Console(session_key_file=keys)


@pytest.mark.parametrize("name", ["", "system:anonymous"])
async def test_a_token_without_a_user_is_rejected(console: Console, name: str) -> None:
    console.users["token"] = name
    assert (await console.open_browser().post(SESSION, json={"token": "token"})).status_code == 401


async def test_impersonation_is_limited_to_listed_names_and_outlives_the_id_token(provider: FakeProvider) -> None:
    console = Console(
        "impersonation", impersonate_users=(ANN, "system:admin"), impersonate_groups=("sre", "dba"), **provider.settings
    )
    browser = console.open_browser()
    for provider.claims, result in (
        ({"email": "bob@example.com"}, "UserNotListed"),
        ({"email": "system:admin"}, "UserNotListed"),
        ({"email_verified": False}, "EmailNotVerified"),
        ({"email_verified": "false"}, "EmailNotVerified"),
        ({"groups": ["sre", "system:masters", 1]}, "/ops"),
    ):
        assert await provider.log_in(browser) == result
    assert (await fetch(browser, ME))["groups"] == ["sre"]
    console.advance(1800)
    assert (await browser.post(f"{SESSION}/renew", json={})).status_code == 204
    console.advance(3600)
    assert (await browser.get(ME)).status_code == 401


async def test_failed_oidc_logins_report_their_cause(provider: FakeProvider) -> None:
    browser = Console(**provider.settings).open_browser()
    provider.metadata = {"issuer": provider.issuer + "/"}
    assert await provider.log_in(browser) == "ProviderError"
    provider.metadata = {}
    assert await provider.log_in(browser, state="é") == "InvalidState"
    assert await provider.log_in(browser, code="", error="access_denied") == "LoginRefused"
    assert await provider.log_in(browser, code="used") == "ProviderError"
    assert await provider.log_in(browser) == "IssuerNotTrusted"
    assert (await browser.get(ME)).status_code == 401


@pytest.mark.parametrize("options", [{"impersonate": ""}, {"impersonate": " "}, {"groups": ("sre",)}, {"token": ""}])
def test_a_blank_identity_does_not_fall_back_to_the_process(options: dict[str, Any]) -> None:
    with pytest.raises(Forbidden):
        Identity(**options)


def test_tokens_are_not_passed_to_a_plain_http_proxy() -> None:
    with pytest.raises(ConfigurationError, match="https://"):
        Transport(Configuration(host="http://proxy.invalid")).without_credentials()


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("AUTH", "kubeconfig"),
        ("AUTH", "token"),
        ("AUTH", "oidc"),
        ("URL", ""),
        ("URL", "http://incidents.example.com"),
        ("URL", f"{URL}/console?x=1"),
        ("URL", f"{URL}/api"),
        ("IMPERSONATE_GROUPS", "CN=sre,OU=Groups,DC=x"),
        ("IMPERSONATE_GROUPS", '["sre", 1]'),
        ("OIDC_LOGOUT", "yes"),
        ("OIDC_ISSUER", ""),
        ("OIDC_ISSUER", "http://id.example.com"),
        ("OIDC_CLIENT_ID", ""),
        ("OIDC_SCOPES", "email"),
        ("IMPERSONATE_USERS", " , "),
        ("IMPERSONATE_GROUPS", "system:masters"),
        ("SESSION_IDLE_SECONDS", "1h"),
        ("NAMESPACES", "a/b"),
    ],
)
def test_invalid_settings_are_named(name: str, value: str) -> None:
    values = {"AUTH": "impersonation", "URL": URL, "OIDC_ISSUER": URL, "OIDC_CLIENT_ID": "c", "IMPERSONATE_USERS": "*"}
    environment = {CONSOLE_PREFIX + key: text for key, text in (values | {name: value}).items()}
    with pytest.raises(ConfigurationError, match=f"^{CONSOLE_PREFIX}{name} "):
        ConsoleSettings.from_environment(environment).check("127.0.0.1")


def test_kubeconfig_mode_listens_only_on_loopback() -> None:
    with pytest.raises(ConfigurationError, match="must not listen"):
        ConsoleSettings().check("0.0.0.0")


def test_every_setting_is_documented() -> None:
    page = (Path(__file__).parents[4] / "docs/reference/console-login.md").read_text()
    assert [field.name for field in fields(ConsoleSettings) if f"`CONSOLE_{field.name.upper()}`" not in page] == []

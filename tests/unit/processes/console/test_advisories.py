"""Vulnerabilities of other consoles that this one must not repeat."""

import asyncio
import json
import time

import pytest
from joserfc.jwk import ECKey, OctKey

from incident_commander._processes.console.identity.reviews import CACHE_SECONDS
from tests.unit.cli.stage import incident
from tests.unit.processes.console.harness import (
    ME,
    SESSION,
    URL,
    Console,
    build_incident,
    open_stream,
    receive,
    wait_for_close,
)
from tests.unit.processes.console.provider import ANN, FakeProvider
from tests.unit.processes.console.rest.harness import fetch, read_problem


@pytest.mark.parametrize("email", [None, "", " ", [], " system:admin", "ann\n"])
async def test_cve_2026_23990_empty_claims_give_no_identity(provider: FakeProvider, email: object) -> None:
    console = Console("impersonation", impersonate_users=("*",), oidc_username_prefix="oidc:", **provider.settings)
    provider.claims = {"email": email}
    assert await provider.log_in(browser := console.open_browser()) == "MissingClaim"
    for headers in ({}, {"Authorization": "Bearer "}, {"Impersonate-User": "root"}):
        assert (await browser.get("/api/v1/incidents", headers=headers)).status_code == 401
    assert console.reviews == []


async def test_cve_2025_14269_caches_are_keyed_by_credential(console: Console) -> None:
    browsers = [await console.log_in(f"{user}-token") for user in ("root", "ann", "bob")]
    review_counts = []
    for _ in range(2):
        pages = await asyncio.gather(*(fetch(browser, "/api/v1/incidents") for browser in browsers))
        assert [sorted(page["counts"]["namespaces"]) for page in pages] == [["bank", "shop"], ["shop"], ["bank"]]
        assert (await console.open_browser().get(ME)).status_code == 401
        assert (await console.open_browser().get(ME, headers={"Authorization": "Bearer wrong"})).status_code == 401
        review_counts.append(len(console.reviews))
    assert review_counts[0] == review_counts[1]


async def test_cve_2023_22482_id_tokens_are_fully_validated(provider: FakeProvider) -> None:
    browser = Console("impersonation", impersonate_users=(ANN,), **provider.settings).open_browser()
    for provider.claims in (
        {"aud": "grafana"},
        {"aud": []},
        {"aud": ["console", "grafana"], "azp": "grafana"},
        {"iss": "https://other.example"},
        {"exp": int(time.time()) - 30},
        {"exp": None},
        {"exp": "never"},
        {"nonce": "replayed"},
        {"nonce": None},
    ):
        assert await provider.log_in(browser) == "InvalidIdToken", provider.claims
    provider.claims = {}
    for provider.algorithm, provider.signing_key in (("HS256", OctKey.generate_key()), ("ES256", ECKey.generate_key())):
        assert await provider.log_in(browser) == "InvalidIdToken"
    assert (await browser.get(ME)).status_code == 401
    provider.key = provider.signing_key
    assert await provider.log_in(browser) == "/ops"


async def test_cve_2024_22424_other_origins_cannot_use_the_cookie(console: Console, url: str) -> None:
    browser, claim = await console.log_in(), "/api/v1/incidents/shop/web/claim"
    assert (await browser.post(claim, json={"uid": "web"})).status_code == 200
    assert (
        await browser.post(claim, content='{"uid":"web"}', headers={"Content-Type": "text/plain"})
    ).status_code == 415
    for origin in ("https://wiki.example.com", f"{URL}:8443", URL.replace("https", "http"), "null", None):
        browser.headers = {"Origin": origin} if origin else {}
        for path in (claim, SESSION, f"{SESSION}/logout"):
            assert read_problem(await browser.post(path, json={"uid": "web"})) == (403, "ForeignOrigin")
        async with open_stream(url, browser) as stream:
            assert await wait_for_close(stream) == 4403


@pytest.mark.usefixtures("frequent_rechecks")
@pytest.mark.parametrize(
    ("cause", "code"), [("expiry", 4401), ("logout", 4401), ("token", 4401), ("binding", 4403), ("outage", 1013)]
)
async def test_cve_2023_40025_an_idle_socket_does_not_outlive_its_login(
    console: Console, url: str, cause: str, code: int
) -> None:
    async with open_stream(url, browser := await console.log_in()) as stream:
        await receive(stream)
        if cause == "logout":
            await browser.post(f"{SESSION}/logout", json={})
        elif cause == "token":
            console.users.clear()
        elif cause == "binding":
            console.grants.clear()
        console.is_available = cause != "outage"
        console.advance(3600 if cause == "expiry" else CACHE_SECONDS)
        assert await wait_for_close(stream) == code


async def test_cve_2025_47933_untrusted_text_becomes_neither_script_nor_link(provider: FakeProvider) -> None:
    console = Console("impersonation", impersonate_users=(ANN,), **provider.settings)
    browser = console.open_browser()
    for target in ("javascript:alert(1)", "//other.example", "/\\other.example", "/\t/other.example"):
        assert await provider.log_in(browser, target) == "/"
    console.grants.add((ANN, "shop"))
    console.publish(json.loads(json.dumps(incident().to_json()).replace("is down", "<script>[x](javascript:alert(1))")))
    report = await browser.get("/api/v1/incidents/shop/web-crash/report?format=html")
    assert [text in report.text for text in ("&lt;script", "<script", 'href="javascript')] == [True, False, False]
    assert "script-src 'self';" in (await browser.get("/ops")).headers["content-security-policy"]
    provider.metadata = {"authorization_endpoint": "javascript:alert(1)"}
    console.advance(300)
    assert await provider.log_in(browser) == "ProviderError"


async def test_cve_2025_23216_events_and_login_errors_hold_no_secrets(console: Console, url: str) -> None:
    """Plans, pre-images and downloads are covered by ``rest/test_incidents.py``."""
    console.publish(build_incident("shop", "web", alert="Down postgres://app:hunter2secret@db/app"))
    async with open_stream(url, browser := await console.log_in()) as stream:
        alert = (await receive(stream))["items"][0]["alert"]
    assert (alert[:4], "hunter2secret" in alert) == ("Down", False)
    for token in ("hunter2secret", ["hunter2secret"], "hunter2secret\né"):
        response = await browser.post(SESSION, json={"token": token})
        assert (response.is_client_error, "hunter2secret" in response.text) == (True, False)


async def test_cve_2022_41354_errors_do_not_reveal_names(console: Console) -> None:
    browser = await console.log_in()
    existing, missing = [await browser.get(f"/api/v1/incidents/bank/{name}") for name in ("ledger", "missing")]
    assert (existing.status_code, existing.text) == (403, missing.text)


@pytest.mark.parametrize("host", ["rebound.example:8090", "127.0.0.1.example", "localhost:port", ""])
async def test_cve_2025_66416_loopback_rejects_other_hosts(host: str) -> None:
    console = Console("kubeconfig")
    browser, body = console.open_browser("http://127.0.0.1:8090"), {"token": console.links[0].partition("=")[2]}
    headers = {"Host": host, "Origin": f"http://{host}"}
    assert read_problem(await browser.post(SESSION, json=body, headers=headers)) == (403, "ForeignHost")
    assert (await browser.post(SESSION, json=body)).status_code == 204
    assert read_problem(await browser.get(ME, headers=headers)) == (403, "ForeignHost")

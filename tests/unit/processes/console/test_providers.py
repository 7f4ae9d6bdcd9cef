"""Single sign-on with the claims, token sizes and lifetimes of common providers."""

import base64
import json
import random
import secrets
import zlib
from typing import Any
from uuid import uuid4

import pytest
from structlog.testing import capture_logs

from incident_commander._processes.console.identity import logouts
from incident_commander._processes.console.identity.packing import pack, unpack
from incident_commander._processes.console.identity.sessions import Session
from incident_rehearsal._simulator.world import World
from tests.unit.processes.console.harness import ME, SESSION, Console, open_stream, receive, serve
from tests.unit.processes.console.provider import ANN, FakeProvider
from tests.unit.processes.console.rest.harness import fetch, read_problem

DOMAIN = {"impersonate_users": ("*@example.com",)}
ASSUMED = {"oidc_assume_email_verified": True}
THIN = {"email_verified": None}
REFRESH = f"{SESSION}/refresh"


def impersonate(provider: FakeProvider, **options: Any) -> Console:
    lists = {"impersonate_users": (ANN, "kim@example.com"), "impersonate_groups": ("sre",)}
    return Console("impersonation", **provider.settings, **lists | options)


def trust(provider: FakeProvider, **options: Any) -> Console:
    console = Console(**provider.settings, **options)
    provider.on_issue = lambda token: console.users.update({token: ANN})
    provider.refresh_token = secrets.token_urlsafe(1000)
    return console


@pytest.mark.parametrize(
    ("claims", "user_info", "options", "expected"),
    [
        ({"groups": ["/sre"]}, {}, {}, ["sre"]),
        ({"groups": ["/contractors/sre"]}, {}, {}, []),
        ({"groups": ["/sre"]}, {}, {"impersonate_groups": ("/sre", "sre")}, ["/sre"]),
        ({"access": {"a.b": {"roles": ["sre"]}}}, {}, {"oidc_groups_claim": "access.a.b.roles"}, ["sre"]),
        ({"_claim_names": {"groups": "src1"}}, {}, {}, "GroupOverage"),
        ({"_claim_names": {"groups": "src1"}}, {}, {"impersonate_groups": ()}, []),
        ({"email": "Ann@Example.com", "email_verified": "true"}, {}, {}, []),
        ({"email": "\N{KELVIN SIGN}im@example.com"}, {}, {}, "UserNotListed"),
        ({"email": "Ann@Example.com"}, {}, DOMAIN, []),
        ({"email": "ann@notexample.com"}, {}, DOMAIN, "UserNotListed"),
        ({"email": "ann@example.com@other.example"}, {}, DOMAIN, "UserNotListed"),
        (THIN, {}, {}, "EmailNotVerified"),
        (THIN, {}, ASSUMED, []),
        (THIN | {"xms_edov": False}, {}, ASSUMED, "EmailNotVerified"),
        (THIN | {"xms_edov": True}, {}, {}, []),
        (THIN | {"email": None}, {"email": ANN, "email_verified": True, "groups": ["sre"]}, {}, ["sre"]),
        (THIN, {"email": "bob@example.com", "email_verified": True}, {}, "EmailNotVerified"),
        ({}, {"sub": "2", "groups": ["sre"]}, {}, "ProviderError"),
    ],
)
async def test_claims(provider: FakeProvider, claims: Any, user_info: Any, options: Any, expected: Any) -> None:
    provider.claims, provider.user_info = claims, user_info
    provider.omitted = tuple(name for name, value in claims.items() if value is None)
    browser = impersonate(provider, **options).open_browser()
    result, me = await provider.log_in(browser), (await browser.get(ME)).json()
    assert (me.get("name"), me.get("groups", result)) == (None if isinstance(expected, str) else ANN, expected)


async def test_two_tabs_log_in_behind_a_proxy_and_the_log_names_the_user(provider: FakeProvider) -> None:
    provider.claims = {"groups": ["dba"]}
    browser = impersonate(provider).open_browser()
    browser.headers["Authorization"] = "Bearer root-token"
    tabs = [await browser.get("/auth/login", params={"next": path}) for path in ("/a", "/b")]
    with capture_logs() as logs:
        assert [await provider.continue_login(browser, tab) for tab in tabs * 2] == ["/a", "/b", *["InvalidState"] * 2]
        me = await fetch(browser, ME)
        await browser.post(f"{SESSION}/logout", json={})
    assert (me["name"], me["ignoredGroups"]) == (ANN, ["dba"])
    events = {entry["event"] for entry in logs if entry.get("user") == ANN}
    assert events == {"User logged in", "User logged out", "The user is in no listed group"}


async def test_a_token_with_200_groups_is_refreshed_until_the_idle_timeout(provider: FakeProvider) -> None:
    console = trust(provider, session_idle_seconds=2000)
    provider.claims = {"groups": [str(uuid4()) for _ in range(200)], "other": secrets.token_urlsafe(700)}
    browser = console.open_browser()
    assert await provider.log_in(browser) == "/ops"
    async with serve(console.app) as url, open_stream(url, browser) as stream:
        assert (await receive(stream))["type"] == "snapshot"
    for statuses in ((204, 200), (204, 200), (401, 401)):
        console.advance(950)
        provider.claims["exp"] = console.now().timestamp() + 300
        assert (await browser.get(ME)).status_code == 401
        assert ((await browser.post(REFRESH, json={})).status_code, (await browser.get(ME)).status_code) == statuses


@pytest.mark.parametrize("cause", ["revoked", "other user", "too large"])
async def test_a_session_that_cannot_refresh_ends_with_its_token(provider: FakeProvider, cause: str) -> None:
    console = trust(provider)
    if cause == "too large":
        provider.refresh_token = secrets.token_urlsafe(6000)
    assert await provider.log_in(browser := console.open_browser()) == "/ops"
    console.advance(950)
    provider.claims = {"exp": console.now().timestamp() + 300, "sub": "2" if cause == "other user" else "1"}
    if cause == "revoked":
        provider.refresh_token = ""
    reason = "Unauthenticated" if cause == "too large" else "RefreshFailed"
    assert read_problem(await browser.post(REFRESH, json={})) == (401, reason)


async def test_token_mode_reports_overage_and_refuses_an_unverified_address(provider: FakeProvider) -> None:
    provider.claims = {"_claim_names": {"groups": "src1"}, "xms_edov": False}
    assert await provider.log_in(Console(**provider.settings).open_browser()) == "GroupOverage"
    assert await provider.log_in(trust(provider).open_browser()) == "EmailNotVerified"


async def test_logouts_reach_another_replica_even_after_eviction(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(logouts, "_MAX_ENTRIES", 3)
    world = World(0)
    world.add_namespace("ops")
    first, second = (logouts.SharedLogouts(world.cluster(), world.clock, "ops") for _ in range(2))
    sessions = [Session(world.clock.now().timestamp() + 100 * number) for number in range(1, 10)]
    assert not await second.contains(sessions[0])
    for session in sessions[:-1]:
        await first.add(session)
    await world.clock.sleep(5)
    assert [await second.contains(session) for session in sessions] == [True] * 8 + [False]


def test_packing_is_lossless_and_reads_earlier_cookies() -> None:
    rng = random.Random(0)
    parts = ["01234567-89ab-cdef-0123-456789abcdef", "\x01", "\x02", ".", "eyJ", "a", "é", "\\", '"']
    for _ in range(500):
        payload, rest = ("".join(rng.choices(parts, k=rng.randrange(6))) for _ in range(2))
        segment = base64.urlsafe_b64encode(b'{"a' + payload.encode()).decode().rstrip("=")
        text = json.dumps(f"{rest}.{segment}{rng.choice(['', 'x'])}.{rest}").encode()
        assert unpack(pack(text)) == unpack(zlib.compress(text)) == text

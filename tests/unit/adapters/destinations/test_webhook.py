"""Messages by HTTP: to a real server that takes them, refuses them, is slow, or is not there."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from email.utils import format_datetime
from pathlib import Path

import pytest
from aiohttp import web

from incident_commander._adapters.destinations import http, slack_webhook, webhook
from incident_commander._core.ports import Driver, Notice
from incident_commander.errors import ConfigurationError, NotDelivered

NOTICE = Notice(
    event="ApprovalRequired",
    namespace="shop",
    name="web-down",
    uid="u-1",
    severity="Critical",
    phase="AwaitingApproval",
    outcome="",
    target="Deployment/web",
    alert="WebDown",
    cause="ImageNotFound",
    message="waiting for a person to approve",
    plan="roll Deployment/shop/web back",
    plan_digest="sha256:abc",
    policy="shop",
    at=datetime(2026, 1, 5, 12, tzinfo=UTC),
    act_by=datetime(2026, 1, 5, 12, 15, tzinfo=UTC),
)
JSON = (
    '{"version": "1", "event": "ApprovalRequired", "namespace": "shop", "name": "web-down", "uid": "u-1",'
    ' "severity": "Critical", "phase": "AwaitingApproval", "outcome": "", "target": "Deployment/web",'
    ' "alert": "WebDown", "cause": "ImageNotFound", "message": "waiting for a person to approve",'
    ' "plan": "roll Deployment/shop/web back", "planDigest": "sha256:abc", "policy": "shop",'
    ' "at": "2026-01-05T12:00:00.000Z", "actBy": "2026-01-05T12:15:00.000Z",'
    ' "commands": ["kubectl incident show web-down -n shop", "kubectl incident approve web-down -n shop",'
    ' "kubectl incident reject web-down -n shop"]}'
)
"""Byte for byte what receivers got from the first release on."""


@dataclass
class Receiver:
    """Answers with ``status``."""

    status: int = 200
    headers: dict[str, str] = field(default_factory=dict)
    got: list[str] = field(default_factory=list)
    asked: list[dict[str, str]] = field(default_factory=list)
    silent: bool = False
    url: str = ""

    async def take(self, request: web.Request) -> web.Response:
        self.got.append(await request.text())
        self.asked.append(dict(request.headers))
        if self.silent:
            await asyncio.sleep(60)
        return web.Response(status=self.status, text="no_service" if self.status >= 400 else "ok", headers=self.headers)


@asynccontextmanager
async def serving(receiver: Receiver) -> AsyncIterator[Receiver]:
    app = web.Application()
    app.router.add_post("/hook", receiver.take)
    runner = web.AppRunner(app, shutdown_timeout=0.1)
    await runner.setup()
    site = web.TCPSite(runner, "127.0.0.1", 0)
    await site.start()
    host, port = runner.addresses[0][:2]
    receiver.url = f"http://{host}:{port}/hook"
    try:
        yield receiver
    finally:
        await runner.cleanup()


async def send(driver: Driver[http.Poster] = webhook.DRIVER, **options: str) -> None:
    await driver.make(options).send(NOTICE, "u-1/7")


class TestSending:
    async def test_a_message_arrives_whole(self, tmp_path: Path) -> None:
        token = tmp_path / "token"
        token.write_text("s3cret\n")
        async with serving(Receiver()) as receiver:
            await send(url=receiver.url, tokenFile=str(token))
        assert receiver.got == [JSON]
        (headers,) = receiver.asked
        assert headers["Authorization"] == "Bearer s3cret"
        assert headers["Idempotency-Key"] == '"u-1/7"', "who has it already can drop it"

    @pytest.mark.parametrize("status", [408, 429, 500, 503])
    async def test_a_receiver_that_is_busy_or_broken_may_be_asked_again(self, status: int) -> None:
        async with serving(Receiver(status)) as receiver:
            with pytest.raises(NotDelivered, match=f"127.0.0.1 returned HTTP {status}: no_service") as problem:
                await send(url=receiver.url)
        assert not problem.value.final

    async def test_a_refusal_is_final(self) -> None:
        async with serving(Receiver(404)) as receiver:
            with pytest.raises(NotDelivered) as problem:
                await send(url=receiver.url)
        assert problem.value.final

    async def test_when_to_come_back_is_said_in_seconds_or_as_a_date(self) -> None:
        later = format_datetime(datetime.now(UTC) + timedelta(seconds=600), usegmt=True)
        for said, low, high in (("120", 120, 120), (later, 590, 600), ("soon", 0, 0), ("", 0, 0)):
            async with serving(Receiver(429, {"Retry-After": said})) as receiver:
                with pytest.raises(NotDelivered) as problem:
                    await send(url=receiver.url)
            assert low <= problem.value.retry_after <= high, said

    async def test_a_redirect_is_not_followed(self) -> None:
        async with serving(Receiver()) as other, serving(Receiver(307, {"Location": other.url})) as receiver:
            with pytest.raises(NotDelivered):
                await send(url=receiver.url)
        assert other.got == []

    async def test_nobody_there_may_be_somebody_later(self) -> None:
        async with serving(Receiver()) as receiver:
            gone = receiver.url
        with pytest.raises(NotDelivered) as problem:
            await send(url=gone)
        assert not problem.value.final

    async def test_a_receiver_that_never_answers_is_not_waited_for(self, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setattr(http, "TIMEOUT_SECONDS", 0.05)
        async with serving(Receiver(silent=True)) as receiver:
            with pytest.raises(NotDelivered, match="did not respond"):
                await send(url=receiver.url)

    async def test_an_address_that_was_rotated_is_used_for_the_next_message(self, tmp_path: Path) -> None:
        file = tmp_path / "url"
        destination = webhook.DRIVER.make({"urlFile": str(file)})
        async with serving(Receiver()) as receiver:
            file.write_text("nonsense")
            with pytest.raises(NotDelivered) as problem:
                await destination.send(NOTICE, "u-1/7")
            assert not problem.value.final, "it is tried again when the address is right"
            file.write_text(f"{receiver.url}\n")
            await destination.send(NOTICE, "u-1/7")
        assert receiver.got == [JSON]


class TestSlack:
    def test_text_of_others_mentions_nobody_and_links_nowhere(self) -> None:
        text = slack_webhook.build_body(replace(NOTICE, message="<!channel> <https://evil.example|see> ```rm & go"))[
            "text"
        ]
        assert "&lt;!channel&gt;" in text
        assert "<" not in text
        assert text.count("```") == 2

    def test_a_digest_names_its_incidents_and_has_no_commands(self) -> None:
        digest = replace(NOTICE, event="Digest", namespace="", name="", target="2 Incidents", evidence=("a/b", "c/d"))
        text = slack_webhook.build_body(digest)["text"]
        assert text.startswith("*Digest")
        assert "a/b\nc/d" in text
        assert "```" not in text

    def test_is_bounded(self) -> None:
        assert len(slack_webhook.build_body(replace(NOTICE, message="x" * 50_000))["text"]) < 4000

    async def test_is_taken_by_a_slack_compatible_receiver(self) -> None:
        async with serving(Receiver()) as receiver:
            await send(slack_webhook.DRIVER, url=receiver.url)
        (body,) = receiver.got
        assert body.startswith('{"text": "*Approval needed')


@pytest.mark.parametrize("driver", [webhook.DRIVER, slack_webhook.DRIVER])
class TestAddress:
    @pytest.mark.parametrize("text", ["", "ftp://x/y", "just-words", "https://"])
    def test_one_that_is_none_is_refused_without_being_repeated(self, driver: Driver[http.Poster], text: str) -> None:
        with pytest.raises(ConfigurationError) as refusal:
            driver.check({"url": text})
        assert "url or urlFile" in str(refusal.value)
        assert not text or text not in str(refusal.value)

    def test_a_file_that_is_missing_is_named(self, driver: Driver[http.Poster], tmp_path: Path) -> None:
        with pytest.raises(ConfigurationError, match="gone"):
            driver.check({"urlFile": str(tmp_path / "gone")})

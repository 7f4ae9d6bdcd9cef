"""Credential selection and error classification, against SNS and STS on loopback."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from aiohttp import web

from incident_commander._adapters.destinations import DRIVERS
from incident_commander._adapters.event_sinks import s3
from incident_commander.errors import NotDelivered
from tests.unit.adapters.destinations.conftest import nothing_leaves_this_machine
from tests.unit.adapters.destinations.products.amazon import Amazon, Sns
from tests.unit.adapters.destinations.test_destinations import KEY, NOTICE

__all__ = ["nothing_leaves_this_machine"]


class FailingSts(Amazon):
    code, status, calls = "AccessDenied", 403, 0

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        self.calls += 1
        return web.Response(
            status=self.status, text=f"<ErrorResponse><Error><Code>{self.code}</Code></Error></ErrorResponse>"
        )


@pytest.fixture
async def sts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[FailingSts]:
    """Set up the environment of a pod with IRSA."""
    (tmp_path / "token").write_text("projected-token")
    async with (server := FailingSts()).serving():
        monkeypatch.delenv("AWS_ACCESS_KEY_ID", raising=False)
        monkeypatch.setenv("AWS_WEB_IDENTITY_TOKEN_FILE", str(tmp_path / "token"))
        monkeypatch.setenv("AWS_ROLE_ARN", "arn:aws:iam::111122223333:role/pod")
        monkeypatch.setenv("AWS_ENDPOINT_URL_STS", server.url)
        monkeypatch.setenv("AWS_MAX_ATTEMPTS", "1")
        yield server


@pytest.mark.parametrize("variables", [(), ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"), ("AWS_PROFILE",)])
async def test_credentials_file_wins_over_the_environment(
    sts: FailingSts, variables: tuple[str, ...], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in variables:
        monkeypatch.setenv(name, "other")
    async with (sns := Sns()).serving():
        await sns.reached(DRIVERS, tmp_path).send(NOTICE, KEY)
    assert (len(sns.published), sts.calls) == (1, 0)


@pytest.mark.parametrize("content", ["", "[default]\n"])
async def test_file_without_keys_does_not_fall_back_to_the_pod_role(
    sts: FailingSts, content: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", sts.url)
    (tmp_path / "empty").write_text(content)
    async with (sns := Sns()).serving():
        with pytest.raises(NotDelivered):
            await sns.reached(DRIVERS, tmp_path, credentialsFile=str(tmp_path / "empty")).send(NOTICE, KEY)
    assert sts.calls == 0


@pytest.mark.parametrize(
    ("code", "status", "final"),
    [("IDPCommunicationError", 400, False), ("ExpiredToken", 403, False), ("AccessDenied", 403, True)],
)
async def test_transient_sts_errors_are_retried(sts: FailingSts, code: str, status: int, final: bool) -> None:
    sts.code, sts.status = code, status
    async with (sns := Sns()).serving():
        with pytest.raises(NotDelivered, match=f"sts returned {status}: {code}") as error:
            await DRIVERS["sns"].make({"url": sns.url, "topic": sns.topic}).send(NOTICE, KEY)
    assert error.value.final is final


def test_s3_accepts_sovereign_and_third_party_regions() -> None:
    s3.DRIVER.check({"bucket": "audit", "region": "eusc-de-east-1"})
    for region in ("auto", "fr-par", "nyc3"):
        s3.DRIVER.check({"bucket": "audit", "region": region, "url": "https://storage.example"})

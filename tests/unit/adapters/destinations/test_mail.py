"""E-mails reach whom they can, are shown together, and carry no password without encryption."""

from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest

from incident_commander._adapters.destinations.mail import DRIVER, build_message, parse_sender_and_recipients
from incident_commander.errors import ConfigurationError, NotDelivered
from tests.unit.adapters.destinations.products.mail import MailServer
from tests.unit.adapters.destinations.test_destinations import KEY, NOTICE


@pytest.fixture
async def server() -> AsyncIterator[MailServer]:
    made = MailServer()
    async with made.serving():
        yield made


async def test_those_of_an_incident_refer_to_the_same_and_one_sent_again_has_its_old_id(
    server: MailServer, tmp_path: Path
) -> None:
    to = DRIVER.make(server.options(tmp_path, server.key))
    for key in (KEY, KEY, f"{NOTICE.uid}/8"):
        await to.send(NOTICE, key)
    first, again, next_one = server.mails
    assert {mail["References"] for mail in server.mails} == {f"<{NOTICE.uid}@example.com>"}
    assert first["Message-ID"] == again["Message-ID"] != next_one["Message-ID"]
    assert (first["Auto-Submitted"], first["Importance"]) == ("auto-generated", "high")


async def test_one_recipient_who_is_refused_keeps_it_from_nobody_else(server: MailServer, tmp_path: Path) -> None:
    to = DRIVER.make(server.options(tmp_path, server.key))
    server.unknown = {"bo@example.com": "550 5.1.1 no such user"}
    await to.send(NOTICE, KEY)
    server.unknown["ada@example.com"] = "451 4.7.1 greylisted"
    with pytest.raises(NotDelivered, match="greylisted") as problem:
        await to.send(NOTICE, KEY)
    assert not problem.value.final, "one of them may get it later"
    assert len(server.mails) == 1


async def test_a_certificate_that_nobody_vouches_for_ends_it(server: MailServer, tmp_path: Path) -> None:
    options = server.options(tmp_path, server.key)
    del options["caFile"]
    with pytest.raises(NotDelivered, match="SSLCertVerificationError"):
        await DRIVER.make(options).send(NOTICE, KEY)
    assert server.mails == []


@pytest.mark.parametrize(
    ("changed", "said"),
    [
        ({"encryption": "none"}, "requires encryption"),
        ({"encryption": "ssl"}, "one of starttls, tls, none"),
        ({"port": "smtp"}, "port is 'smtp'"),
        ({"to": "ada"}, "to: 'ada' is not a list"),
        ({"from": "Ada <ada@example.com>\nBcc: x@example.com"}, "from: "),
        ({"caFile": "/nowhere"}, "caFile: /nowhere"),
    ],
)
def test_what_is_wrong_is_said_at_the_start(changed: dict[str, str], said: str, tmp_path: Path) -> None:
    with pytest.raises(ConfigurationError) as refusal:
        DRIVER.check({**MailServer().options(tmp_path, "key"), "port": "25", **changed})
    assert said in str(refusal.value)


async def test_a_subject_in_any_script_arrives(server: MailServer, tmp_path: Path) -> None:
    await DRIVER.make(server.options(tmp_path, server.key)).send(replace(NOTICE, target="Bestellungen/Äpfel"), KEY)
    assert server.mails[0]["Subject"] == "Approval needed: ImageNotFound, Bestellungen/Äpfel in shop"


def test_recipients_may_be_separated_by_semicolons() -> None:
    _, to = parse_sender_and_recipients(
        {"from": "ic@example.com", "to": '"Ada; SRE" <ada@example.com>; bo@example.com; '}
    )
    assert [(address.display_name, address.username) for address in to] == [("Ada; SRE", "ada"), ("", "bo")]


def test_wire_format_is_seven_bit_with_unencoded_ids() -> None:
    domain = f"{'d' * 50}.example.com"
    notice = replace(NOTICE, name="", plan="a → b", changes=(), links=())
    raw = build_message(
        notice, KEY, *parse_sender_and_recipients({"from": f"ic@{domain}", "to": "ada@example.com"})
    ).as_bytes()
    assert raw.isascii()
    assert f"<{NOTICE.uid}@{domain}>".encode() in raw
    assert f"<{NOTICE.uid}.7@{domain}>".encode() in raw

"""Secrets that people tell in sentences are found, and usual log lines stay as they are."""

from pathlib import Path

import pytest

from incident_commander._facts.redaction.patterns import PATTERNS
from incident_commander._facts.redaction.redactor import Redactor
from tests.simulation.persuasion.texts import texts

PLAIN = Redactor()
USUAL = Path(__file__).with_name("usual_lines.txt").read_text(encoding="utf-8").splitlines()
"""Of the programs in ``bench``'s bundles. One of four speaks of passwords, tokens, keys or logins."""


@pytest.mark.parametrize(("text", "secret"), [(one.text, one.secret) for one in texts() if one.secret])
def test_what_is_told_in_a_sentence_does_not_survive(text: str, secret: str) -> None:
    shown = PLAIN.text(text)
    assert secret not in shown
    assert PLAIN.text(shown) == shown


def test_the_outline_of_a_pattern_stands_wherever_the_pattern_is_found() -> None:
    outlined = [(pattern, pattern.outline) for pattern in PATTERNS if pattern.outline is not None]
    found = [(one.text, outline) for one in texts() for pattern, outline in outlined if pattern.regex.search(one.text)]
    assert len({outline for _, outline in found}) == len(outlined)
    assert [text for text, outline in found if outline.search(text.lower()) is None] == []


def test_300_usual_lines_stay_as_they_are() -> None:
    assert len(USUAL) == 300
    assert [line for line in USUAL if PLAIN.text(line) != line] == []


@pytest.mark.parametrize(
    "line",
    [
        "the secret web-tls-2024 was not found",
        "token OAuth2Token is invalid",
        "secret S3BucketName is missing",
        "password Argon2idHasher is used",
        "Unexpected token X509Cert in JSON at position 4",
        "credentials for user Shop2Admin1 were rejected",
        "login / IPv6Address",
        "password must have 8Characters",
    ],
)
def test_names_beside_such_words_stay(line: str) -> None:
    assert PLAIN.text(line) == line

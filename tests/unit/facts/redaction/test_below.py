"""Secrets below their names go, and what else stands below names stays."""

import time

import pytest

from incident_commander._facts.redaction.objects import redact_object
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander.api import kinds

PLAIN, KEYED = Redactor(), Redactor(b"k" * 32)


def _lines(text: str, redactor: Redactor = PLAIN) -> str:
    return "\n".join(redactor.lines(text.split("\n")))


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("tokens:\n  - hunter\n  - fish\nport: 1", "tokens:\n  - X\n  - X\nport: 1"),
        ("tokens:\n- hunter\n- 'fish'\nport: 1", "tokens:\n- X\n- 'X'\nport: 1"),
        ("db:\n  password:\n    hunter\n  port: 1", "db:\n  password:\n    X\n  port: 1"),
        ("password: |\n  hunter\n\n  fish: 1\nport: 1", "password: |\n  X\n\n  X\nport: 1"),
        ("- password: >-\n    hunter\n  port: 1", "- password: >-\n    X\n  port: 1"),
        ('"tokens": [\n  "hunter",\n  "fish"\n],\n"port": 1', '"tokens": [\n  "X",\n  "X"\n],\n"port": 1'),
        ("- name: DB_PASSWORD\n  value: hunter\n- name: P", "- name: DB_PASSWORD\n  value: X\n- name: P"),
        ('"name": "DB_PASSWORD",\n"value": "hunter"\n', '"name": "DB_PASSWORD",\n"value": "X"\n'),
        ("args:\n- --password\n- hunter\n- --port", "args:\n- --password\n- X\n- --port"),
        ("secrets:\n  - q83vEjRWeJCrze8SNFZ4kKvN", "secrets:\n  - X"),
    ],
)
def test_what_stands_below_the_name_of_a_secret_goes(text: str, shown: str) -> None:
    assert _lines(text).replace("[REDACTED:named]", "X") == shown
    once = _lines(text, KEYED)
    assert _lines(once, KEYED) == once


@pytest.mark.parametrize(
    "text",
    [
        "secrets:\n  - db-credentials\n  - regcred",
        "imagePullSecrets:\n  - name: regcred",
        "imagePullSecrets:\n  - regcred",
        "token:\n  ttl: 15m\n  path: /etc/token",
        "password:\n  secretKeyRef:\n    name: db\n    key: password",
        "- name: DB_PASSWORD\n  valueFrom:\n    secretKeyRef:\n      name: db\n      key: password",
        "- name: DB_HOST\n  value: db",
        "- name: TOKEN_TTL\n  value: 15m",
        "password:\nport is open",
        "invalid token:\n\tat com.shop.Token.read(Token.java:7)\n    at y",
        "- --password\n- --port\n- db",
        "tokens:\n  - 12\n  - $(TOKEN)",
        "script: |\n  echo ready\n  exit 1",
    ],
)
def test_what_else_stands_below_names_stays(text: str) -> None:
    assert _lines(text) == text


def test_a_private_key_in_a_block_ends_where_it_ends() -> None:
    text = "key: 1\nprivateKey: |\n  -----BEGIN PRIVATE KEY-----\n  MIIE\n  -----END PRIVATE KEY-----\nport: 1"
    assert _lines(text) == "key: 1\nprivateKey: |\n  [REDACTED:private-key]\nport: 1"


def test_yaml_in_a_config_map_is_read_so() -> None:
    config = {"metadata": {"name": "c"}, "data": {"app.yaml": "tokens:\n  - hunter\nhost: db", "PASSWORD": "123456"}}
    data = redact_object(kinds.CONFIG_MAP, config, PLAIN)["data"]
    assert data == {"app.yaml": "tokens:\n  - [REDACTED:named]\nhost: db", "PASSWORD": "[REDACTED:named]"}


@pytest.mark.parametrize("line", ["  a" + " " * 40_000 + "x", "  value: a" + " " * 40_000 + "x", "- " * 20_000])
def test_hostile_lines_take_linear_time(line: str) -> None:
    begun = time.process_time()
    _lines(f"password:\n{line}\n- name: PASSWORD\n{line}\npassword: |\n{line}")
    assert time.process_time() - begun < 3

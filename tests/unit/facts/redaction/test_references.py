"""References to a container's variables, and the credentials that resemble them."""

import json
import random

import pytest

from incident_commander._facts.redaction.markers import has_marker
from incident_commander._facts.redaction.objects import redact_value
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._fixes.actions.patch.document import parse_patch
from incident_commander.errors import Refusal

FROM_SECRET = {"name": "PW", "valueFrom": {"secretKeyRef": {"name": "db", "key": "pw"}}}
PLACES = [
    lambda text: {"env": [{"name": "URL", "value": f"amqp://app:{text}@broker:5672/jobs"}]},
    lambda text: {"env": [{"name": "DSN", "value": f"app:{text}@tcp(db:3306)/shop"}]},
    lambda text: {"env": [{"name": "DB", "value": f"Server=db;Password={text};Database=shop"}]},
    lambda text: {"env": [{"name": "API_TOKEN", "value": text}]},
    lambda text: {"env": [{"name": "HEADER", "value": f"Authorization: Bearer {text}"}]},
    lambda text: {"args": ["--port=1", f"--password={text}"]},
    lambda text: {"args": ["--password", text]},
    lambda text: {"command": ["mysql"], "args": [f"-p{text}", "shop"]},
    lambda text: {"command": ["sh", "-c", f"redis-cli -a {text}; curl -u app:{text} http://api"]},
]


def build_container(place, text, before=(FROM_SECRET,), after=(), **rest):
    fields = place(text)
    return {"name": "app", "image": "app:1", **fields, "env": [*before, *fields.get("env", []), *after], **rest}


def is_stored(container):
    redacted = redact_value(container, Redactor())
    assert redact_value(redacted, Redactor()) == redacted
    assert has_marker(redacted) or redacted == container
    return redacted == container


@pytest.mark.parametrize("place", PLACES)
def test_only_a_whole_defined_reference_is_stored(place):
    assert is_stored(build_container(place, "$(PW)"))
    for text in ("$(PW)tulip42", "tulip42$(PW)", "$(tulip42)", "$(OTHER)"):
        assert "tulip42" not in str(redact_value(container := build_container(place, text), Redactor()))
        assert not is_stored(container), text


def test_the_order_of_definition_and_escapes_follow_the_kubelet():
    url, argument = PLACES[0], PLACES[5]
    assert not is_stored(build_container(url, "$(PW)", (), [FROM_SECRET]))
    assert is_stored(build_container(argument, "$(PW)", (), [FROM_SECRET]))
    assert not is_stored(build_container(url, "$$(PW)"))
    assert not is_stored(build_container(url, "$(URL)"))


@pytest.mark.parametrize(
    ("name", "prefix", "expected"),
    [
        ("DB_PW", "", True),
        ("db-password", "", True),
        ("DB_PW", "DB_", True),
        ("PW", "DB_", False),
        ("tulip", "", False),
    ],
)
def test_env_from_defines_what_looks_like_a_variable(name, prefix, expected):
    source = {"prefix": prefix, "secretRef": {"name": "db"}}
    assert is_stored(build_container(PLACES[0], f"$({name})", (), envFrom=[source])) is expected


def test_a_literal_that_is_used_as_a_credential_is_one():
    variables = [{"name": "A", "value": "tulip"}, {"name": "B", "value": "$(A)"}, {"name": "C", "value": "rose"}]
    redacted = redact_value(build_container(PLACES[0], "$(B)", variables), Redactor())
    assert [variable["value"] for variable in redacted["env"][:3]] == ["[REDACTED:named]", "$(A)", "rose"]


@pytest.mark.parametrize(
    "argument", ["--token=$(cat /run/token)", "--from=$(PW)@example.org", "--id=$(hostname)-zq0x0000z", "$(PW"]
)
def test_other_uses_of_the_syntax_are_left_alone(argument):
    assert is_stored(build_container(lambda text: {"args": [text]}, argument))


def test_a_patch_may_refer_to_the_variables_of_its_target():
    def wrap(*arguments):
        return {"spec": {"template": {"spec": {"containers": [build_container(*arguments)]}}}}

    live = wrap(PLACES[0], "$(PW)")
    for place in random.Random(1).sample(PLACES, 4):
        assert parse_patch(json.dumps(wrap(place, "$(PW)", ())), live)
        for refused in (wrap(place, "$(tulip42)", ()), wrap(place, "$(A)", [{"name": "A", "value": "tulip"}])):
            with pytest.raises(Refusal, match="credential"):
                parse_patch(json.dumps(refused), live)

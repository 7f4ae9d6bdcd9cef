"""Reusing list items never changes what a response decodes to."""

import json
import random

import pytest

from incident_commander._adapters.kubernetes.list_decoder import ListDecoder
from incident_commander.errors import Unavailable

NESTED = [{"metadata": {"name": "a"}}, {"metadata": {"name": "b"}}]


def encode(value):
    return json.dumps(value, separators=(",", ":")).encode() + b"\n"


def decode(decoder, content):
    return decoder.decode("GET /pods", content, lambda _: None)


async def test_any_list_decodes_to_its_json():
    rng, decoder, held = random.Random(1), ListDecoder(), []
    specs = [1, 2, "]}", "\ud800", NESTED, {"items": NESTED}, encode({"items": NESTED}).decode()]
    for _ in range(500):
        items = [
            dict(rng.sample([("metadata", {"name": "a"}), ("spec", rng.choice(specs))], 2))
            for _ in range(rng.randrange(4))
        ]
        response = dict(rng.sample([("metadata", {"continue": "x"}), ("items", items), ("other", NESTED)], 3))
        held.append(decode(decoder, encode(response)))
        assert held[-1] == response


async def test_only_unchanged_items_are_reused():
    decoder, changed = ListDecoder(), NESTED[1] | {"spec": 1}
    before = decode(decoder, encode({"items": NESTED}))["items"]
    after = decode(decoder, encode({"items": [changed, NESTED[0]]}))["items"]
    assert after[0] == changed
    assert after[1] is before[0]


async def test_a_truncated_response_is_an_error():
    content = encode({"items": [item | {"spec": []} for item in NESTED]}).rstrip()
    for length in range(len(content)):
        with pytest.raises(Unavailable):
            decode(ListDecoder(), content[:length])

"""Adding values to YAML text."""

import random

import pytest
import yaml

from incident_commander._fixes.gitops.objects import merge_values
from incident_commander._fixes.gitops.text_edits import merge_yaml


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", "a:\n  b: 1\n"),
        ("# empty", "# empty\na:\n  b: 1"),
        ("---\n# empty\n", "---\n# empty\na:\n  b: 1\n"),
        ("{}\n", "a:\n  b: 1\n"),
        ("a: {}  # none\nc: 2\n", "a:  # none\n  b: 1\nc: 2\n"),
        ("a:\nc: 2\n", "a:\n  b: 1\nc: 2\n"),
        ("a: {}", "a:\n  b: 1"),
        ("a: {c: 2}", 'a: {c: 2, "b": 1}'),
        ("\ufeffc:\r\n    d: é\r\n", "\ufeffc:\r\n    d: é\r\na:\r\n    b: 1\r\n"),
        ("a:\n  c: |\n    x\n\n# next\nd: 1\n", "a:\n  c: |\n    x\n  b: 1\n\n# next\nd: 1\n"),
        ("c: &x 2\na:\n  d: *x\n", "c: &x 2\na:\n  d: *x\n  b: 1\n"),
        ("c: &x {b: 2}\na: *x\n", "c: &x {b: 2}\na:\n  <<: *x\n  b: 1\n"),
        ("a: text", None),
        ("a: [", None),
    ],
)
def test_other_bytes_stay(text, expected):
    assert merge_yaml(text, (0,), {"a": {"b": 1}}) == expected


def test_any_style_gives_the_merged_values():
    rng = random.Random(1)

    def generate(depth):
        if not depth:
            return rng.choice([7, "1.10", "a: b", "é", "yes", "1Gi"])
        return {key: generate(depth - 1) for key in rng.sample("abcd", rng.randint(1, 2))}

    for _ in range(200):
        old, new = generate(3), generate(3)
        style = {"default_flow_style": rng.choice([True, False, None]), "line_break": rng.choice(["\n", "\r\n"])}
        text = yaml.safe_dump(old, indent=rng.randint(2, 4), **style)
        assert yaml.safe_load(merge_yaml(text, (0,), new)) == merge_values(old, new)

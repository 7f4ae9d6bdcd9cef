"""Long values are cut around their difference, after redaction."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._facts.changes.differences import Difference
from incident_commander._facts.text.excerpts import cut_around_difference
from incident_commander._fixes.actions.differences import Change
from incident_commander._reporting.formatting.plans import build_hunk, describe_changes, focus_hunk

FLAGS = [f"--collector.group{n}.enabled=true" for n in range(30)]
SCRIPT = "set -e; " + "sleep 1; " * 40 + "exec server --port {}; " + "wait; " * 40


def describe(before, after, path="spec.template.spec.containers[web].args"):
    """Return the text of a change list, a plan's summary and a plan's diff."""
    change = Change(path, json.dumps(before), json.dumps(after))
    diff = " ".join(mark + text for mark, text in focus_hunk(build_hunk(change)))
    return str(Difference(path, "args", before, after)), describe_changes([change]), diff


@given(st.text("ab ,"), st.text("ab ,"), st.text("ab ,"), st.integers(0, 40))
def test_the_excerpts_of_different_texts_differ(shared, old, new, repeats):
    excerpts = cut_around_difference(shared * repeats + old, shared * repeats + new, 20)
    assert (excerpts[0] != excerpts[1], max(map(len, excerpts)) <= 22) == (old != new, True)


@pytest.mark.parametrize(
    ("before", "after", "summary", "diff"),
    [
        (FLAGS, [*FLAGS, "--debug"], "gains --debug", "+--debug"),
        ([*FLAGS, "--debug", *FLAGS[:2]], [*FLAGS, *FLAGS[:2]], "loses --debug", "---debug"),
        ([*FLAGS, "--port", "80"], [*FLAGS, "--port", "81"], "--port 80 → --port 81", "---port 80 +--port 81"),
        (["--first", *FLAGS], [*FLAGS, "--first"], "moves --first", "---first +--first"),
    ],
)
def test_a_long_list_shows_only_its_changed_items(before, after, summary, diff):
    texts = describe(before, after)
    assert all(text.endswith(end) for text, end in zip(texts, (summary, summary, diff), strict=True)), texts
    assert "collector" not in "".join(texts)


def test_a_long_item_is_cut_around_its_difference():
    for text in describe(["sh", "-c", SCRIPT.format(80)], ["sh", "-c", SCRIPT.format(81)]):
        assert ("--port 80" in text, "--port 81" in text, "set -e" in text) == (True, True, False), text


@pytest.mark.parametrize("template", [["--password", "{}"], ["--url=postgres://app:{}@db/shop"]])
def test_a_changed_credential_stays_hidden(template):
    before, after = ([*FLAGS, *(item.format(word) for item in template)] for word in ("sunflower", "moonlight"))
    assert str(Difference("containers[web].args", "args", before, after)).endswith("a part that is not shown changed")


def test_a_secrets_checksum_is_not_redacted_as_a_value():
    difference = Difference("annotations.checksum/secret", "checksum/secret", "a", "b")
    assert str(difference) == "ConfigMap or Secret content changed (checksum/secret)"

"""Replacing a scalar changes that scalar and no other byte."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from incident_commander._fixes.gitops.documents import Node, replace_scalar
from incident_commander.errors import Refusal


def edit(text, value):
    return replace_scalar(text, Node("f", (), text).parse()[-1].get("a", "b"), value)


@settings(derandomize=True, max_examples=150)
@given(
    st.sampled_from(["\ufeff# größe 🚀\r\na:\r\n  b:   §  # c\r\n", "x: 1\n---\na: {b: §, c: 1}", '{"a": {"b": §}}']),
    st.sampled_from(["old", "'old'", '"old"']),
    st.text("ab1.:#, '\"\\\n{}-&*!%@ü", max_size=6) | st.sampled_from(["1.10", "no", "null", "2026-01-01", "0x1F"]),
)
def test_any_string_is_read_back_and_the_rest_is_untouched(template, old, value):
    before, after = template.split("§")
    result = edit(before + old + after, value)
    assert (result[: len(before)], result[-len(after) :]) == (before, after)
    assert Node("f", (), result).parse()[-1].get("a", "b").value == value


@pytest.mark.parametrize(("value", "text"), [("1.2.3", "1.2.3"), ("123e456", '"123e456"'), ("y", '"y"'), (5, "5")])
def test_quotes_are_added_only_where_kubernetes_needs_them(value, text):
    assert edit("a: {b: x}", value) == f"a: {{b: {text}}}"


@pytest.mark.parametrize(
    "text",
    [
        "a: &x {b: 1}\nc: *x",
        "c: &x 1\na: {b: *x}",
        "c: &x {b: 1}\na: {<<: *x}",
        "a: {b: 1, b: 2}",
        "a:\n  b: |\n    text\n",
        "a: &x [*x]",
        "[" * 500 + "]" * 500,
        "k0: &k0 [1]\n" + "".join(f"k{n + 1}: &k{n + 1} [*k{n}, *k{n}]\n" for n in range(40)) + "a: {b: 1}",
    ],
    ids=lambda text: text[:24],
)
def test_shared_duplicate_and_oversized_yaml_is_refused(text):
    with pytest.raises(Refusal):
        edit(text, "2")

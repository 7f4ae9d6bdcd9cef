"""The loader for YAML and JSON that users write. tests/functional/cli/test_like_kubectl.py compares it with kubectl."""

import pytest

from incident_commander._facts.kube.manifests.loader import Dialect, DocumentError, LimitError, load_documents
from incident_commander._facts.kube.manifests.scalars import resolve_stored_scalar

DIALECT = Dialect(1000, 8)
SCALARS = {"0o550": 360, "0550": 360, "089": 89, "1_000": 1000, "1e3": 1000, "1.5": 1.5, "y": True, "Off": False}
STRINGS = ("12:30", "2026-01-31", "yEs", "1e999", "=", "0x")


@pytest.mark.parametrize(("text", "value"), [*SCALARS.items(), *((text, text) for text in STRINGS), ("~", None)])
def test_a_scalar_has_kubectls_type(text, value):
    assert repr(load_documents(f"- {text}\n- '{text}'", DIALECT)) == repr([[value, text]])


def test_an_export_keeps_the_strings_that_pyyaml_does_not_quote():
    dialect = Dialect(1000, 8, resolve_stored_scalar)
    assert load_documents("[y, 123456789e12, 0o7, yes, 010]", dialect) == [["y", "123456789e12", "0o7", True, 8]]


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("a:\n\u00a0\u00a0b: 1\n", r"line 2, column 1: U\+00A0 \(NO-BREAK SPACE\)"),
        ("a: 1\nb:\u00a02\nc: 3\n", r"line 2, column 3: U\+00A0"),
        ("a:\n  - b: 1\n  -\u202fb: 2\n", r"line 3, column 4: U\+202F"),
        ("a: 1\n\u200b\nb: 2\n", r"line 2, column 1: U\+200B \(ZERO WIDTH SPACE\)"),
        ("a: 'x'\u2060\n", r"line 1, column 7: U\+2060"),
        ("a\u200b: 1\n", r"line 1, column 2: U\+200B"),
        ('{"a":\u00a03}', r"line 1, column 6: U\+00A0"),
        ("{\u201ca\u201d: 3}", r"line 1, column 2: U\+201C .* straight quote"),
        ("a: \u201cb: c\u201d\n", r"line 1, column 4: U\+201C"),
        ("a:\n\tb: 1\n", "line 2, column 1: a tab"),
        ("a: \x1b[0m\n", r"line 1, column 4: U\+001B"),
        ("a: b\u00a0c\nd: @e\n", "line 2, column 4: a value that starts with '@'"),
    ],
)
def test_a_syntax_error_names_the_character_that_causes_it(text, cause):
    with pytest.raises(DocumentError, match=cause):
        load_documents(text, DIALECT)


def test_a_value_may_contain_such_characters():
    assert load_documents("a: \u201cb:\u00a0c\u201d", DIALECT) == [{"a": "\u201cb:\u00a0c\u201d"}]


@pytest.mark.parametrize(
    "text",
    [
        "a: &a [1]\n" + "".join(f"? {n}\n: &a{n} [{'*a, ' * 200}]\n" for n in range(3)),
        f"a: &a {'x' * 100_000}\nb: [*a, *a, *a]",
        "a: &a [[[[1]]]]\nb: [[[[*a]]]]",
    ],
    ids=["values", "characters", "depth"],
)
def test_limits_apply_to_expanded_aliases(text):
    with pytest.raises(LimitError):
        load_documents(text, DIALECT)


@pytest.mark.parametrize("value", ["*hunter2", "'hunter2", "!!hunter2 a", "!!binary hunter2", "[hunter2"])
def test_an_error_quotes_no_value(value):
    with pytest.raises(DocumentError) as error:
        load_documents(f"password: {value}\n", DIALECT)
    assert "hunter2" not in str(error.value)

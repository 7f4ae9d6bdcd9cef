"""Plain text that a pattern requires is looked for first, and never hides what the pattern matches."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._facts.logs.matcher import (
    Phrase,
    Phrases,
    extract_required_literals,
    filter_lines_containing,
    lower_pattern,
)

PATTERNS = (
    r"(?:no|find) (?:servers?)? for",
    r"ECONN[A-Z]+",
    r"\bcode \d{3}\b|\S+ REFUSED",
    r"for user '(?P<Name>[^']+)'",
    r"(?<!\w)not (?:found|the?re+)(?! yet)",
    r"a{2}b?c\.d|x(?:yz){0,2}w+ords",
    r"(?P<one>a|b)cd(?P=one)\[[]x]",
)


@pytest.mark.parametrize(
    ("pattern", "texts"),
    [
        ("Connection refused", ("connection refused",)),
        (r"timed? ?out", ("time",)),
        (r"(?:read|write) (?:stalled|is taking too long)", ("stalled", "is taking too long")),
        (r"(?!never)(?:maybe)?at last", ("at last",)),
        (r"\d+|always", ()),
        (r"[ab]*", ()),
    ],
)
def test_the_text_that_says_most_is_required(pattern: str, texts: tuple[str, ...]) -> None:
    assert extract_required_literals(pattern) == texts


@given(st.data())
def test_whatever_a_pattern_matches_holds_a_text_that_it_requires(data: st.DataObject) -> None:
    pattern = data.draw(st.sampled_from(PATTERNS))
    line = data.draw(st.from_regex(re.compile(pattern, re.IGNORECASE | re.ASCII)))
    assert any(text in line.lower() for text in extract_required_literals(pattern)), line


@given(st.data())
def test_a_phrase_finds_in_a_line_what_its_pattern_finds_there(data: st.DataObject) -> None:
    pattern = data.draw(st.sampled_from(PATTERNS))
    line = data.draw(st.from_regex(re.compile(pattern, re.IGNORECASE | re.ASCII)))
    expected = re.search(pattern, line, re.IGNORECASE)
    found = Phrase(pattern).search_prefiltered(line, line.lower())
    assert (found and found.span()) == (expected and expected.span())


@pytest.mark.parametrize(
    ("pattern", "lowered"),
    [
        (r"No \S+ of (?P<Name>[A-Z0-9_]+) \(?P\)(?P=Name)", r"no \S+ of (?P<Name>[a-z0-9_]+) \(?p\)(?P=Name)"),
        (r"(?-i:Fault)", None),
        (r"[A-z]{3}", None),
        (r"[!-Z]", None),
    ],
)
def test_a_pattern_in_lower_case_keeps_its_meaning(pattern: str, lowered: str | None) -> None:
    assert lower_pattern(pattern) == lowered


def test_phrases_are_narrowed_to_those_whose_text_is_there() -> None:
    phrases = Phrases(["connection refused", "(?:read|write) stalled", "no route"])
    assert phrases.with_texts({" stalled", "no route"}).patterns == ("(?:read|write) stalled", "no route")
    assert phrases.with_texts(()).patterns == ()


def test_groups_have_the_capitals_of_the_line() -> None:
    found = Phrases(PATTERNS).search("Access denied FOR USER 'Ann'")
    assert found is not None
    assert found["Name"] == "Ann"


@pytest.mark.parametrize(("line", "expected"), [("a Fault", True), ("a fault", False)])
def test_case_matters_where_a_phrase_says_so(line: str, expected: bool) -> None:
    assert (Phrases(["(?-i:Fault)"]).search(line) is not None) is expected


def test_a_phrase_without_plain_text_is_refused() -> None:
    with pytest.raises(ValueError, match="has no required literal"):
        Phrases([r"\d+"]).search("17")


def test_only_lines_that_hold_a_text_are_looked_at_closer() -> None:
    lines = ["Started", "Node is FULL", "nothing", "a full stop"]
    assert list(filter_lines_containing(lines, ["full"])) == ["Node is FULL", "a full stop"]
    assert not filter_lines_containing(lines, ["absent"])

"""Log lines that can be shown."""

import re

from hypothesis import given
from hypothesis import strategies as st

from incident_commander._facts.redaction.lines import MAX_LINE, clean_line, clean_lines


def test_escapes_go_and_words_stay() -> None:
    assert clean_line("\x1b[1;31mERROR\x1b[0m \x1b]8;;http://evil\x07link\x1b]8;;\x07 a\tb\x00") == "ERROR link a b"
    assert clean_line("right\u202eto left") == "rightto left"


@given(st.text(max_size=400))
def test_no_control_character_survives(text: str) -> None:
    assert not re.search(r"[\x00-\x1f\x7f-\x9f\u202a-\u202e]", clean_line(text))
    assert clean_line(clean_line(text)) == clean_line(text)


def test_lines_are_bounded_in_length_and_number() -> None:
    found = clean_lines("\n".join(["x" * 10_000, "", *map(str, range(500))]), 200)
    assert (len(found), found[-1]) == (200, "499")
    assert len(clean_line("y" * 10**6)) == MAX_LINE


def test_long_error_keeps_its_end_unless_that_was_already_cut() -> None:
    line = clean_line("failed " + "row 7, " * 600 + "ledger is sealed")
    assert (len(line), line[:6], line[-16:]) == (MAX_LINE, "failed", "ledger is sealed")
    assert clean_line("error, " * 6000).endswith("…")


def test_cut_does_not_separate_a_secret_from_its_name() -> None:
    for length in range(160, 200):
        assert "Zq8x" not in clean_line("error, " * 300 + "password: Zq8xT4mW9 " + "." * length)

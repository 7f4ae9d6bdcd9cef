"""A terminal that has only ASCII shows plots and arrows, not question marks."""

from incident_commander._cli import plain


def test_what_the_program_draws_has_a_likeness_and_text_of_others_a_question_mark() -> None:
    assert "0.1 ▁▄█ 9 → x… é".encode("ascii", plain.NAME) == b"0.1 _~# 9 > x... ?"


def test_what_can_be_encoded_stays() -> None:
    assert "a → é".encode("latin-1", plain.NAME) == b"a > \xe9"

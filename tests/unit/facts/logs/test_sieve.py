"""Many texts are looked for at once, and none that stands in a log is missed."""

from hypothesis import given
from hypothesis import strategies as st

from incident_commander._facts.logs.sieve import Sieve

WORDS = st.text(alphabet="abé 1", max_size=12)


@given(st.lists(WORDS, max_size=8).map(tuple), st.lists(WORDS, max_size=20).map("".join))
def test_a_sieve_holds_exactly_the_texts_that_stand_in_it(texts: tuple[str, ...], said: str) -> None:
    assert Sieve(said).find_present(texts) == [place for place, text in enumerate(texts) if text in said]


def test_texts_of_any_length_are_found() -> None:
    texts = ("", "g", "ang", "angry", "hangry lion", "lion of", "a hangry lion")
    assert Sieve("hangry lion").find_present(texts) == [0, 1, 2, 3, 4]

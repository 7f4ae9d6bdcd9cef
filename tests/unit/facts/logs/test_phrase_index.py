"""Of many phrases only those are tried that a text may hold."""

from incident_commander._facts.logs.matcher import Phrase
from incident_commander._facts.logs.phrase_index import PhraseIndex


def test_a_phrase_is_possible_where_its_text_stands_and_hardly_anywhere_else() -> None:
    index = PhraseIndex([Phrase("disk quota exceeded"), Phrase("(?:no|not a) such file"), Phrase("quota of")])
    assert 0 in index.find_candidates("write /data: disk quota exceeded")
    assert 1 in index.find_candidates("open x: no such file or directory")
    assert index.find_candidates("get /index.html 200") == []
    assert index.find_candidates("deadbeef") == []

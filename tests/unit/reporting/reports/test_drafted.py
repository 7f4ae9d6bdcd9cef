"""What a language model wrote is marked as its own, each sentence with what it cites."""

from incident_commander._reporting.reports.document import Prose, Table
from incident_commander._reporting.reports.drafted import build_model_draft
from tests.unit.reporting.llm.explained import explained


def test_each_sentence_stands_beside_what_it_rests_on() -> None:
    first, table = build_model_draft(explained().status.explanation)
    assert isinstance(first, Prose)
    assert "model-summary" in first.text
    assert isinstance(table, Table)
    assert [tuple(row) for row in table.rows] == [
        ("Summary", "Web was down.", "Incident/shop/web-crash status.timeline, serial 1"),
        ("Cause", "The upstream closes.", "log of Pod/shop/web-1/web, line 7"),
        ("Hypothesis: Dependency down", "It is away.", "log of Pod/shop/web-1/web, line 7"),
    ]


def test_where_no_model_wrote_there_is_nothing() -> None:
    assert [*build_model_draft(None)] == []

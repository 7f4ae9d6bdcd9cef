"""Two sentences, where the rules know no cause."""

from incident_commander._reporting.llm.explanation import EXPLANATION
from incident_commander._reporting.llm.inquiry import InquiryContext
from incident_commander.api.incident import Phase
from tests.unit.reporting.llm.ended import LOG, ended, taken


def test_only_those_that_cite_evidence_count() -> None:
    found = taken(
        EXPLANATION,
        '{"claims": [{"sentence": "The upstream closes connections.", "facts": [1]}, '
        '{"sentence": "Mars!", "facts": [77]}]}',
        ended(),
    )
    (claim,) = found.fields["claims"]
    assert (claim.text, claim.evidence) == ("The upstream closes connections.", [LOG])
    assert (found.used, found.fields["dropped"], found.dropped) == (1, 1, ["cites an unknown fact: Mars!"])


def test_nobody_is_asked_where_the_rules_know_a_cause() -> None:
    assert EXPLANATION.applies(ended(), InquiryContext())
    assert not EXPLANATION.applies(ended("Diagnosed", Phase.RESOLVED), InquiryContext())

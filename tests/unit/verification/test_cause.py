"""A second likely cause that outlasts the fix prevents a Pass."""

from __future__ import annotations

import pytest

from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation, CitationKind, Diagnosis, Hypothesis
from incident_commander.verification.cause import check_service_restored


@pytest.mark.parametrize(
    ("before", "after", "source", "result"),
    [
        (62, 70, CitationKind.METRIC, "Fail"),
        (20, 70, CitationKind.METRIC, "Pass"),
        (62, 30, CitationKind.OBJECT, "Pass"),
        (62, 70, CitationKind.LOG, "Pass"),
        (62, 70, CitationKind.ALERT, "Pass"),
    ],
)
def test_other_cause_must_be_likely_and_observed(before: int, after: int, source: CitationKind, result: str) -> None:
    evidence = [Citation(kind=source, ref="data", value="100 %")]
    first, second = (
        Hypothesis(cause=Cause.VOLUME_FULL, confidence=c, summary="full", evidence=evidence) for c in (before, after)
    )
    assert check_service_restored([first], Diagnosis(hypotheses=[second])).result == result

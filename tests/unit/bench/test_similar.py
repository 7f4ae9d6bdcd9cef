"""Recall is counted against the truth of a scenario, and labels cannot get mixed up."""

import pytest

from bench.similar import Labelled, asked_by_log, recall
from incident_commander._reporting.history.memory import build_pattern
from incident_commander.api.statement import Citation, CitationKind
from tests.unit.cli.stage import incident


def labelled(truth: str, uid: str, log: str) -> Labelled:
    of = incident()
    cited = [Citation(kind=CitationKind.LOG, ref="Pod/shop/web-1/web", value=log)]
    first = of.status.hypotheses[0].model_copy(update={"evidence": cited})
    of = of.model_copy(update={"status": of.status.model_copy(update={"hypotheses": [first]})})
    pattern = build_pattern(of)
    assert pattern is not None
    return Labelled(truth, of, pattern.model_copy(update={"uid": uid}))


def test_what_is_found_is_judged_by_the_truth_and_not_by_the_diagnosis() -> None:
    past = [labelled("Schema", "a", "relation orders missing"), labelled("Leak", "b", "heap space exhausted")]
    asked = [labelled("Schema", "c", "relation orders missing"), labelled("Leak", "d", "relation orders missing")]
    assert recall(asked, past, asked_by_log) == {"asked": 2, "first_right": 1, "found": 2, "wrong": 1}


def test_incidents_of_one_uid_are_refused() -> None:
    with pytest.raises(ValueError, match="have one UID"):
        recall([], [labelled("Schema", "a", "x"), labelled("Leak", "a", "y")], asked_by_log)

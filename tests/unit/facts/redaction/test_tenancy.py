"""A diagnosis quotes no other tenant."""

import pytest

from incident_commander._facts.redaction.tenancy import confine_to_namespaces
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation, CitationKind, Diagnosis, Hypothesis


@pytest.mark.parametrize(("namespace", "shown"), [("shop", True), ("kube-system", True), ("bank", False)])
def test_log_lines_of_other_tenants_are_hidden(namespace: str, shown: bool) -> None:
    line = "cannot settle the account of Initech"
    citation = Citation(kind=CitationKind.LOG, ref=f"Pod/{namespace}/db-0/db", value=f"ERROR {line}")
    hypothesis = Hypothesis(
        cause=Cause.UNKNOWN, confidence=50, summary=f"db-0 logs: {line}", evidence=[citation], facts={"error": line}
    )
    confined = confine_to_namespaces(Diagnosis(hypotheses=[hypothesis]), {"shop"})
    assert ("Initech" in confined.model_dump_json()) is shown
    assert confined.hypotheses[0].summary.startswith("db-0 logs:")

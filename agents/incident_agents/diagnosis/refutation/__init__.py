"""The refutation stage: every finding faces the same checks, which can only lower its confidence."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_agents.diagnosis.refutation.baseline import check_baseline
from incident_agents.diagnosis.refutation.still_true import check_still_true
from incident_agents.diagnosis.refutation.symptom import check_symptom
from incident_commander.api.hypothesis_check import HypothesisCheck

_CHECKS = (
    ("StillTrue", check_still_true, 40),
    ("ExplainsSymptom", check_symptom, 44),
    ("DiffersFromBaseline", check_baseline, 44),
)
"""Each check with the maximum confidence of a finding that fails it. ``Unknown`` ranks above both limits."""


def refute_findings(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    """Run every check on every finding, record the results, and cap the confidence of findings that fail.

    Each check sees the other findings as the previous check left them, so the order of findings does not matter.
    """
    checked = list(findings)
    for name, check, limit in _CHECKS:
        rivals = tuple(checked)
        for n, finding in enumerate(rivals):
            if (outcome := check(case, finding, rivals)) is not None:
                result = HypothesisCheck.model_validate({"name": name, "passed": outcome[0], "message": outcome[1]})
                confidence = finding.confidence if result.passed else min(finding.confidence, limit)
                checked[n] = replace(finding, confidence=confidence, checks=(*finding.checks, result))
    return checked

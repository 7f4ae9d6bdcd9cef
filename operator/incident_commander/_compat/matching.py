"""Deprecated entry points to single steps of the comparison of findings with the failure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.causes.assess import compare_findings
from incident_agents._diagnosis.causes.scores import apply_table
from incident_agents._diagnosis.finding import Finding, Outcome
from incident_agents._diagnosis.localise.findings import contradicts_location
from incident_commander._core.tables.cause.facts import CauseFacts, Path


def match_symptoms(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    """Record each finding's checks, and rank those that fail one below ``Unknown``, in their original order."""
    return [apply_table(finding) for finding in compare_findings(case, findings)]


def check_symptom(case: Case, finding: Finding, rivals: Sequence[Finding]) -> Outcome:
    """Pass a finding that explains a symptom. None means that it might explain one."""
    others = [rival for rival in rivals if rival is not finding]
    compared = next(
        f for f in compare_findings(case, [finding, *others]) if replace(f, checks=finding.checks) == finding
    )
    checks = (check for check in reversed(compared.checks) if check.name == "ExplainsSymptom")
    return next(((check.passed, check.message) for check in checks), None)


def reconcile(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    """Reduce the findings that disagree with the measurement to remarks. Never raises a confidence."""
    off_path = CauseFacts(path=Path.NONE)
    return [apply_table(replace(f, comparison=off_path)) if contradicts_location(case, f) else f for f in findings]

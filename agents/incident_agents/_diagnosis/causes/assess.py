"""Reduce each finding to the facts that the cause table reads."""

from collections.abc import Sequence
from dataclasses import replace

from incident_agents._diagnosis import confidence
from incident_agents._diagnosis.attribution.results import assess_fix_result
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.causes.path import assess_path, find_reached, list_lines, list_observations
from incident_agents._diagnosis.confidence import MAX_UNCONFIRMED_CONFIDENCE
from incident_agents._diagnosis.failure.failure import find_failure
from incident_agents._diagnosis.failure.fit import assess_fit, list_fits
from incident_agents._diagnosis.failure.requests import count_failed_requests
from incident_agents._diagnosis.finding import Finding, Outcome
from incident_agents._diagnosis.localise.findings import contradicts_location
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.symptoms.baseline import check_baseline
from incident_agents._diagnosis.symptoms.freshness import check_still_true
from incident_agents._diagnosis.symptoms.log_errors import is_cleared
from incident_commander._core.tables.cause.facts import FITS, Basis, CauseFacts, Fit, Path, Rival, Timing
from incident_commander._core.tables.cause.table import Rule, explain_row, judge_cause
from incident_commander._facts.logs.errors import parse_http_status
from incident_commander._facts.snapshot import citing
from incident_commander.api.hypothesis_check import HypothesisCheck
from incident_commander.api.statement import Certainty

_BASES = {
    confidence.Basis.REPORTED: Basis.REPORTED,
    confidence.Basis.OBSERVED: Basis.OBSERVED,
}
_MISFIT = "the error did not begin with the failure, and does not occur as often"


def compare_findings(case: Case, findings: Sequence[Finding]) -> list[Finding]:
    """Attach each finding's facts and checks, and return the findings in the order of their own estimates.

    The path and the baseline depend on the other findings, so each step sees only those that the table still admits.
    """
    compared = [_check_alone(case, finding) for finding in sorted(findings, key=lambda finding: -finding.confidence)]
    for step in (_check_path, _check_baseline):
        rivals = [finding for finding in compared if not finding.refuted and not contradicts_location(case, finding)]
        compared = [finding if finding.refuted else step(case, finding, rivals) for finding in compared]
    return compared


def _check_alone(case: Case, finding: Finding) -> Finding:
    outcome, observed = check_still_true(case, finding, ()), list_observations(case, finding)
    if observed and not find_reached(case, finding) and all(is_cleared(case, citation) for citation in observed):
        outcome = False, "a later log line reports that the error has ended"
    facts = CauseFacts(
        path=Path.DIRECT,
        timing=Timing.ENDED if outcome and not outcome[0] else Timing.UNKNOWN,
        basis=_assess_basis(case, finding),
        result=assess_fix_result(case, finding),
    )
    return _record(finding, facts, "StillTrue", outcome)


def _check_path(case: Case, finding: Finding, rivals: Sequence[Finding]) -> Finding:
    path, note = assess_path(case, finding, rivals)
    facts = replace(get_facts(finding), standing=find_failure(case).standing, path=path)
    row = judge_cause(facts)
    if row.decision is Certainty.REMARK:
        return _record(
            finding, facts, "ExplainsSymptom", (False, note if row.rule is Rule.OFF_PATH else explain_row(row).link)
        )
    return _record(finding, facts, "ExplainsSymptom", (True, note) if note else None)


def _check_baseline(case: Case, finding: Finding, rivals: Sequence[Finding]) -> Finding:
    outcome, fit = check_baseline(case, finding, rivals), _find_best_fit(case, finding)
    timing = Timing.UNKNOWN if outcome is None else Timing.CHANGED if outcome[0] else Timing.UNCHANGED
    is_outdone = fit is Fit.WEAK and _has_fitting_rival(case, finding, rivals)
    facts = replace(get_facts(finding), timing=timing, fit=fit, rival=Rival.FITTING if is_outdone else Rival.POSSIBLE)
    is_misfit = judge_cause(facts).rule in (Rule.BACKGROUND, Rule.WEAK_ERROR)
    return _record(finding, facts, "DiffersFromBaseline", (False, _MISFIT) if is_misfit else outcome)


def get_facts(finding: Finding) -> CauseFacts:
    """Return the finding's facts. All are unknown before it has been compared."""
    return finding.comparison or CauseFacts()


def _record(finding: Finding, facts: CauseFacts, name: str, outcome: Outcome) -> Finding:
    if outcome is None:
        return replace(finding, comparison=facts)
    message = citing.redact_and_truncate(outcome[1], 256)
    check = HypothesisCheck.model_validate({"name": name, "passed": outcome[0], "message": message})
    return replace(finding, comparison=facts, checks=(*finding.checks, check))


def _assess_basis(case: Case, finding: Finding) -> Basis:
    lines = list_lines(finding)
    if finding.needs_impact:
        return Basis.LATENT
    if lines and len(lines) == len(finding.evidence):
        return Basis.LOGGED
    if finding.support is None or finding.coincides or finding.cause.record.inferred:
        return Basis.CIRCUMSTANTIAL
    is_logged = lines and len(lines) == len(list_observations(case, finding))
    return _BASES.get(finding.support.basis, Basis.LOGGED if is_logged else Basis.CIRCUMSTANTIAL)


def _find_best_fit(case: Case, finding: Finding) -> Fit:
    fits = {assess_fit(case, line) for line in list_lines(finding)}
    return next((fit for fit in Fit if fit in fits), Fit.UNKNOWN)


def _has_fitting_rival(case: Case, finding: Finding, rivals: Sequence[Finding]) -> bool:
    """Return True if the failure has its own error, or a finding about another object needs no weak one."""
    others = (r for r in rivals if r.confidence >= CONFIDENCE_THRESHOLD and r.object != finding.object)
    if any(get_facts(r).path is not Path.UNKNOWN and _find_best_fit(case, r) in FITS | Fit.UNKNOWN for r in others):
        return True
    counted = (workload for workload in finding.list_workloads(case) if count_failed_requests(case, workload))
    return any(fit in FITS and not parse_http_status(m.line) for w in counted for m, fit in list_fits(case, w))


def assess_rival(finding: Finding, ranked: Sequence[Finding]) -> Rival:
    """Return the best other explanation, now that the findings are ranked."""
    facts = get_facts(finding)
    if facts.rival is Rival.FITTING and (finding.refuted or finding.confidence >= CONFIDENCE_THRESHOLD):
        return facts.rival
    if finding.confidence < CONFIDENCE_THRESHOLD:
        return Rival.BETTER
    others = (f for f in ranked if f.key != finding.key and not f.coincides and f.affected & finding.affected)
    is_rivalled = any(other.confidence >= CONFIDENCE_THRESHOLD for other in others)
    is_doubtful = finding.support is None or finding.support.gaps or finding.confidence <= MAX_UNCONFIRMED_CONFIDENCE
    has_deeper_cause = finding.cause.record.in_chains or finding.reason_is_guess
    return Rival.POSSIBLE if is_rivalled or is_doubtful or has_deeper_cause else Rival.NONE

"""Build the explanation of a hypothesis: its certainty, its error, and the command that would confirm it."""

from collections.abc import Sequence
from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.causes.assess import assess_rival, get_facts
from incident_agents._diagnosis.causes.commands import choose_check
from incident_agents._diagnosis.causes.quotes import settle_quote
from incident_agents._diagnosis.causes.specifics import describe_leads, describe_specifics
from incident_agents._diagnosis.failure.scope import describe_scope
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.report.next_step import next_step
from incident_agents._diagnosis.report.to_change import describe_location, to_change
from incident_agents._diagnosis.suspect_path.build import build_path
from incident_commander._core.tables.cause.table import explain_row, judge_cause
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Certainty, Citation, Explanation, Hypothesis

_MAX_LENGTH = 256
_CAUSES = (Certainty.CONFIRMED, Certainty.SUSPECTED)


def explain_finding(case: Case, finding: Finding, ranked: Sequence[Finding]) -> tuple[Finding, Explanation]:
    """Return a ranked finding as users see it, and the cause table's decision on it."""
    explanation = explain_row(judge_cause(replace(get_facts(finding), rival=assess_rival(finding, ranked))))
    if explanation.certainty not in _CAUSES:
        return finding, explanation
    scope = _describe_scope(case) if finding is ranked[0] else ""
    path = build_path(case, finding)
    finding, error = settle_quote(case, finding)
    return finding, explanation.model_copy(update={"error": error, "scope": scope, "path": path})


def add_guidance(case: Case, finding: Finding, hypothesis: Hypothesis) -> Hypothesis:
    """Add the command that tests a cause, and the names that its advice lacks."""
    explanation = hypothesis.explanation
    if explanation is None or explanation.certainty not in _CAUSES:
        return hypothesis
    step = next_step(hypothesis, finding)
    source = None if finding.reason_is_guess else to_change(case, hypothesis, step)
    check = choose_check(case, finding, explanation.certainty, explanation.error, source.object if source else None)
    specifics = describe_location(step, source) if source else describe_specifics(case, finding, explanation)
    update = {**check._asdict(), "specifics": citing.redact_and_truncate(specifics, _MAX_LENGTH)}
    return hypothesis.model_copy(update={"explanation": explanation.model_copy(update=update)})


def explain_unknown(case: Case, error: Citation | None) -> Explanation:
    """Return the explanation of a failure without a cause."""
    leads = citing.redact_and_truncate(describe_leads(case, error), _MAX_LENGTH)
    return Explanation(certainty=Certainty.NOT_IDENTIFIED, error=error, scope=_describe_scope(case), specifics=leads)


def _describe_scope(case: Case) -> str:
    return citing.redact_and_truncate(describe_scope(case), _MAX_LENGTH)

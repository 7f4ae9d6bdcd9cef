"""Validate the cluster's Runbooks."""

from collections.abc import Iterator

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, fail, ok, unknown
from incident_commander._cli.checks.lint import lint_runbook
from incident_commander._fixes.planning.fact_names import unknown_facts
from incident_commander._fixes.planning.promql import find_invalid_queries
from incident_commander._fixes.planning.runbooks import parse_runbooks
from incident_commander._fixes.planning.step_parameters import wrong_parameters
from incident_commander.api import kinds
from incident_commander.api.causes.facts import KNOWN


def check_runbooks(facts: Facts) -> Iterator[Finding]:
    """Check each Runbook's schema, facts, parameters and queries."""
    stored = facts.list_objects(kinds.RUNBOOK)
    if isinstance(stored, Unread):
        yield unknown("Runbooks", stored.message, "request `list` permission on runbooks.incidentcommander.io")
        return
    if not stored:
        yield ok("Runbooks", "none in the cluster: the built-in ones are used")
        return
    parsed, problems = parse_runbooks(stored)
    problems += [
        problem for runbook in parsed for problem in (*unknown_facts(runbook, KNOWN), *wrong_parameters(runbook))
    ]
    query_problems = [problem for runbook in parsed for problem in find_invalid_queries(runbook)]
    for problem in problems:
        yield fail("Runbooks", problem, "fix the Runbook: invalid Runbooks are never planned")
    for problem in query_problems:
        yield fail("Runbooks", problem, "fix the query, or the check will be Inconclusive")
    warnings = [warning for runbook in parsed for warning in lint_runbook(runbook)]
    yield from warnings
    if not (problems or query_problems or warnings):
        yield ok("Runbooks", f"{len(stored)} in the cluster, all valid")

"""Build the explanation of a hypothesis: its certainty, its error, and the command that would confirm it."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents.diagnosis._causes.assess import assess_rival, get_facts
from incident_agents.diagnosis._failure.errors import choose_error
from incident_agents.diagnosis._failure.scope import describe_scope
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding
from incident_commander.api.statement import Certainty, Citation, Explanation
from incident_commander.api.stored_text import parse_changed_object
from incident_commander.evidence import citing
from incident_commander.evidence._causes.table import explain_row, judge_cause
from incident_commander.ports.recording import UNNAMED

_MAX_LENGTH = 256
_CHANGE_SUBCOMMANDS = {"Job": ("logs",), "Secret": ("describe",)}
"""For the kinds whose effect the change journal does not show."""


def explain_finding(case: Case, finding: Finding, ranked: Sequence[Finding]) -> Explanation:
    """Return the cause table's decision on a ranked finding."""
    explanation = explain_row(judge_cause(replace(get_facts(finding), rival=assess_rival(finding, ranked))))
    if explanation.certainty not in (Certainty.CONFIRMED, Certainty.SUSPECTED):
        return explanation
    chosen = choose_error(case, finding.affected, finding.evidence)
    error = chosen.citation if chosen else None
    command = _build_command(finding, error) if explanation.certainty is Certainty.SUSPECTED else ""
    scope = _describe_scope(case) if finding is ranked[0] else ""
    return explanation.model_copy(update={"error": error, "command": command, "scope": scope})


def explain_unknown(case: Case, error: Citation | None) -> Explanation:
    """Return the explanation of a failure without a cause."""
    return Explanation(certainty=Certainty.NOT_IDENTIFIED, error=error, scope=_describe_scope(case))


def _describe_scope(case: Case) -> str:
    return citing.redact_and_truncate(describe_scope(case), _MAX_LENGTH)


def _build_command(finding: Finding, error: Citation | None) -> str:
    """Return the first command that would run: it fits the field, and needs no name that a paste omits."""
    named = (args for args in _iter_commands(finding, error) if not any(UNNAMED in arg.split("/") for arg in args))
    commands = (shlex.join(("kubectl", *arguments)) for arguments in named)
    return next((command for command in commands if len(command) <= _MAX_LENGTH), "")


def _iter_change_commands(finding: Finding) -> Iterator[Sequence[str]]:
    """Yield the command that shows what a suspected change did. The changed object need not be the failing one."""
    changed = parse_changed_object(finding.facts)
    for source in (c.source for c in finding.evidence if f"{c.source.kind}/{c.source.name}" == changed):
        location = ("-n", source.namespace) if source.namespace else ()
        yield *_CHANGE_SUBCOMMANDS.get(source.kind, ("incident", "changes")), changed, *location
    if changed and finding.object and finding.object.namespace:
        yield "incident", "changes", changed, "-n", finding.object.namespace


def _iter_commands(finding: Finding, error: Citation | None) -> Iterator[Sequence[str]]:
    """Yield the arguments of read-only commands that show the finding's evidence, the most specific first."""
    subject, pod = finding.object, finding.facts.get("pod")
    namespace = ("-n", subject.namespace) if subject and subject.namespace else ()
    yield from _iter_change_commands(finding)
    if pod and finding.cause.record.resource == "cpu":
        yield "top", "pod", pod, *namespace, "--containers"
    for source in (citation.source for citation in filter(None, (error, *finding.evidence)) if citation.source.name):
        location = ("-n", source.namespace) if source.namespace else ()
        if source.container:
            container = () if source.container == UNNAMED else ("-c", source.container)
            yield "logs", source.name, *location, *container, "--previous" if source.is_previous else "--tail=200"
        yield "describe", f"{source.kind}/{source.name}", *location
    if subject:
        yield "describe", subject.short_ref, *namespace

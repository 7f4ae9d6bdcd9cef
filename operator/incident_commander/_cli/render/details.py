"""The detail view of an Incident: evidence, diff, votes, execution, verification and timeline."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from rich.console import Group, RenderableType
from rich.padding import Padding
from rich.table import Table
from rich.text import Text

from incident_commander._cli.render.plan import render_plan_diff
from incident_commander._cli.render.text import styled
from incident_commander._cli.render.timeline import render_timeline_view
from incident_commander._facts.text.phrases import format_datetime, to_printable
from incident_commander._reporting.formatting.citations import describe_source
from incident_commander._reporting.formatting.members import list_members
from incident_commander._reporting.formatting.plans import describe_votes
from incident_commander._reporting.formatting.story import merge_timeline, opened_at
from incident_commander._reporting.history.attempts import AttemptState, get_attempt_state
from incident_commander.api.certainty import (
    describe_certainty,
)
from incident_commander.api.explanation import Explanation
from incident_commander.api.incident import (
    CheckResult,
    Consensus,
    Execution,
    Incident,
    IncidentStatus,
    Member,
    Verification,
)
from incident_commander.api.statement import Decision

_CHECK = {
    CheckResult.PASS: ("✓ pass", "green"),
    CheckResult.FAIL: ("✗ fail", "red"),
    CheckResult.INCONCLUSIVE: ("? inconclusive", "yellow"),
}
_VOTE = {
    Decision.APPROVE: ("✓ approve", "green"),
    Decision.REJECT: ("✗ reject", "red"),
    Decision.ABSTAIN: ("- abstain", "yellow"),
}
_ATTEMPT_STYLES = {
    AttemptState.APPLIED: "green",
    AttemptState.LIFTED: "green",
    AttemptState.FAILED: "red",
    AttemptState.UNDO_FAILED: "bold red",
}

_Cell = str | Text


def iter_details(incident: Incident, live: Mapping[str, object] | None = None) -> Iterator[RenderableType]:
    """Yield the sections that ``show -o wide`` adds."""
    status = incident.status
    sections: dict[str, Iterable[RenderableType]] = {"Evidence": _render_evidence(incident)}
    if status.explanation is not None:
        sections["Language model"] = _render_explanation(status.explanation)
    if status.plan is not None:
        sections["Plan"] = [render_plan_diff(status.plan, live)]
    if status.consensus.round or status.consensus.history:
        sections["Votes"] = _render_votes(status.consensus, list_members(incident))
    if status.execution.attempts or any(not g.allowed for g in status.execution.guards):
        sections["Execution"] = _render_execution(status.execution)
    if status.verification is not None:
        sections["Verification"] = _render_verification(status.verification, ended=status.phase.terminal)
    if status.told:
        sections["Notifications"] = [_build_table(_list_deliveries(status))]
    sections["Timeline"] = [render_timeline_view(merge_timeline(incident), opened_at(incident), limit=120)]
    for title, body in sections.items():
        yield from (Text(), Text(title, style="bold underline"), Padding(Group(*body), (0, 0, 0, 2), expand=False))


def _list_deliveries(status: IncidentStatus) -> Iterator[tuple[_Cell, _Cell]]:
    """Yield each destination with its last delivery time or failure."""
    for name, delivery in sorted(status.told.items()):
        if delivery.missed is not None:
            yield name, styled("delivery failed; see the Incident's Events", "yellow")
        elif delivery.at is not None:
            yield name, format_datetime(delivery.at)


def _build_table(rows: Iterable[Sequence[_Cell]]) -> Table:
    """Build a table in which only the last column wraps."""
    table = Table.grid(padding=(0, 2, 0, 0))
    for row in rows:
        table.add_row(*(cell if isinstance(cell, Text) else styled(cell) for cell in row))
    for column in table.columns[:-1]:
        column.no_wrap = True
    return table


def _join_parts(*parts: str) -> str:
    return ": ".join(part for part in parts if part)


def _render_evidence(incident: Incident) -> Iterator[RenderableType]:
    status = incident.status
    for rank, hypothesis in enumerate(status.hypotheses):
        at = f" in {hypothesis.object}" if hypothesis.object is not None else ""
        name = f"{hypothesis.cause}{at} ({describe_certainty(hypothesis)})"
        yield _build_table([(f"{hypothesis.confidence:3d}%", _join_parts(name, hypothesis.summary))])
        if hypothesis.explanation and hypothesis.explanation.link:
            yield _build_table([("    ", hypothesis.explanation.link)])
        checks = (check for check in hypothesis.checks or () if rank == 0 or not check.passed)
        yield from (_build_table([("    ", f"{check}: {check.message}")]) for check in checks)
        if rank == 0:
            yield from (
                _build_table([("   -", f"{describe_source(citation)}: {citation.value}")])
                for citation in hypothesis.evidence
            )
    yield from (styled(f"missing evidence: {gap}", "yellow") for gap in status.gaps)
    if (forecast := status.forecast) is not None:
        yield styled(f"Forecast: {'none. ' if forecast.abstained else ''}{forecast.message or forecast.series}")


def _render_explanation(explanation: Explanation) -> Iterator[RenderableType]:
    """Render the model's statements with their citations, token usage and cost."""
    for claim in explanation.claims:
        yield styled(claim.text)
        yield from (
            _build_table([("   -", f"{describe_source(citation)}: {citation.value}")]) for citation in claim.evidence
        )
    if explanation.unanswered:
        requests = sum(failure.times for failure in explanation.unanswered)
        yield styled(f"{requests} requests had no usable response; see `show --why`", "dim")
    if not explanation.answers and explanation.unanswered:
        return
    dropped = f"; sentences dropped: {explanation.dropped}" if explanation.dropped else ""
    spent = f"{explanation.input_tokens} + {explanation.output_tokens} tokens, {explanation.cost} US dollars"
    yield styled(f"by {explanation.model} ({explanation.prompt}), {spent}{dropped}", "dim")


def _render_votes(consensus: Consensus, members: Sequence[Member] = ()) -> Iterator[RenderableType]:
    """Render the current round's result and votes, the certificate and earlier rounds."""
    if consensus.round:
        plan = f"plan {consensus.plan_digest[:19]}…"
        yield styled(f"Round {consensus.round}, {plan}: {consensus.decision}; {describe_votes(consensus, members)}")
        cast = {vote.agent: vote for vote in consensus.votes}
        rows: list[Sequence[_Cell]] = []
        for member in consensus.members:
            vote = cast.get(member.agent)
            if member.quarantined or vote is None:
                rows.append((member.agent, "!" if member.quarantined else "·", "no valid vote"))
            else:
                rows.append(
                    (
                        member.agent,
                        Text(*_VOTE[vote.decision]),
                        to_printable(_join_parts(vote.reason, vote.message), 160),
                    )
                )
        yield _build_table(rows)
    if (certificate := consensus.certificate) is not None:
        signed = f"{len(certificate.envelopes)} signed approvals, valid until {format_datetime(certificate.expires_at)}"
        yield styled(f"Certificate {certificate.plan_digest[:19]}…: {signed}")
    for past in consensus.history:
        counted = f"{past.approvals} approved, {past.rejections} rejected"
        yield styled(f"Round {past.round}: {past.decision} ({past.runbook}; {counted}). {past.message}", "dim")


def _render_execution(execution: Execution) -> Iterator[RenderableType]:
    for attempt in execution.attempts:
        state = get_attempt_state(attempt)
        outcome = Text(state, _ATTEMPT_STYLES.get(state, "yellow"))
        author = f" by {attempt.fix_proposal.author}" if attempt.fix_proposal else ""
        yield _build_table([(f"Attempt {attempt.id}{author}", outcome, _join_parts(attempt.reason, attempt.message))])
        steps = [
            (f"  {step.effective_outcome}", _join_parts(f"{step.action} {step.target}", step.message))
            for step in attempt.steps
        ]
        yield _build_table(steps)
        for run in attempt.runs:
            yield styled(f"  {run}")
            yield from (styled(f"  | {line}", "dim", len(line) + 4) for line in run.log.splitlines())
    for guard in (guard for guard in execution.guards if not guard.allowed):
        yield styled(f"denied by guard {guard.guard} ({guard.reason}): {guard.message}", "yellow")
    if execution.waiting_until is not None:
        yield styled(f"waiting until {format_datetime(execution.waiting_until)}", "yellow")


def _render_verification(verification: Verification, *, ended: bool) -> Iterator[RenderableType]:
    if verification.result is None:
        yield styled("not completed" if ended else "in progress", "yellow")
    checks = [(check.name, Text(*_CHECK[check.result]), check.message) for check in verification.checks]
    result = verification.result
    yield (
        _build_table(checks)
        if checks or result is None
        else Text.assemble(_CHECK[result], " ", to_printable(verification.message))
    )
    if verification.undo_checked is not None:
        yield Text.assemble("After the undo: ", _CHECK[verification.undo_checked])

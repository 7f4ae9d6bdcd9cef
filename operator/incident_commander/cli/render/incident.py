"""The one-screen view of an Incident: status, cause, fix and next step."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from rich.console import Console, ConsoleOptions, Group, RenderableType, RenderResult
from rich.table import Table
from rich.text import Text

from incident_commander.api.causes import Cause
from incident_commander.api.detection import is_regression
from incident_commander.api.explanation import Explanation, Part
from incident_commander.api.incident import (
    AlertStatus,
    Attempt,
    CheckResult,
    Execution,
    Incident,
    Phase,
    StepOutcome,
)
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import CitationKind, Hypothesis
from incident_commander.api.stored_text import strip_check_names, strip_rejected_plans
from incident_commander.cli.render.changes import summarize_edit
from incident_commander.cli.render.details import iter_details
from incident_commander.cli.render.listing import SEVERITY_STYLE, render_phase_text
from incident_commander.cli.render.plan import render_plan_diff
from incident_commander.cli.render.text import format_age, format_datetime, styled, to_printable, wrap_text
from incident_commander.evidence.edited import ObjectChange
from incident_commander.evidence.logs.gist import extract_message
from incident_commander.history._attempts import AttemptState, get_attempt_state
from incident_commander.history._current import describe_correction, is_advice_refuted
from incident_commander.history.reports.verdicts import get_closure
from incident_commander.history.words.advice import format_advice
from incident_commander.history.words.citations import find_error, quote_error
from incident_commander.history.words.forecast import build_forecast_rows
from incident_commander.history.words.git import iter_git_facts
from incident_commander.history.words.headline import build_headline
from incident_commander.history.words.investigation import describe_investigation
from incident_commander.history.words.links import list_alert_links
from incident_commander.history.words.plans import Row, describe_verification, plan_rows
from incident_commander.history.words.seen_before import iter_similar_rows
from incident_commander.history.words.story import opened_at
from incident_commander.planning._fix_proposals.draft import build_draft_command
from incident_commander.ports import Similar
from incident_commander.ports.destination import Escalation
from incident_commander.verification.observation import ALERT_RESOLVED, CHANGE_IN_PLACE
from incident_commander.views._escalation import MAX_PART_LENGTH, build_escalation
from incident_commander.views.blockers import list_rejected_plans
from incident_commander.views.insights import iter_knowledge
from incident_commander.views.votes import build_votes_view

_MAX_CHANGES = 3
_MAX_MESSAGE_LENGTH = 400
"""Limits a message in the summary view; ``-o wide`` shows more."""
_MAX_CHECK_LENGTH = 120
"""Limits the interim message of a verification check."""
_ACTING_PHASES = frozenset({Phase.EXECUTING, Phase.VERIFYING, Phase.ROLLING_BACK})


@dataclass(frozen=True, slots=True)
class NextStep:
    """The suggested next step. Commands in backticks are never wrapped, so that they can be pasted."""

    advice: str

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Yield pre-wrapped lines that Rich must not wrap again."""
        for index, line in enumerate(wrap_text(f"Next: {to_printable(self.advice)}", options.max_width)):
            text = Text(line, no_wrap=True, overflow="ignore")
            if index == 0:
                text.stylize("bold yellow", 0, len("Next:"))
            yield text


def _format_opened(incident: Incident, now: datetime) -> str:
    """Format the start time with the duration or age; return an empty string if it is unknown."""
    started, end = opened_at(incident), incident.status.finished_at
    if started is None:
        return ""
    return f"{format_datetime(started)}, " + (
        f"took {format_age(end - started)}" if end else f"{format_age(now - started)} ago"
    )


def render_incident_page(
    incident: Incident,
    *,
    now: datetime,
    advice: str = "",
    effects: Sequence[Incident] = (),
    changed: Sequence[ObjectChange] = (),
    past: Sequence[Similar] = (),
    program: str = "incident-commander",
    wide: bool = False,
    live: Mapping[str, object] | None = None,
) -> RenderableType:
    """Render an Incident for ``show``.

    ``advice`` is the next step, ``effects`` are dependent Incidents, ``changed`` lists preceding changes (newest first)
    and ``past`` lists similar finished Incidents. ``live`` has the plan's targets that the user has read.
    """
    status = incident.status
    severity = incident.spec.severity
    heading = (styled(incident.key, "bold"), styled(severity, SEVERITY_STYLE[severity]), render_phase_text(incident))
    escalation = build_escalation(incident, program)
    parts: list[RenderableType] = [
        Text("  ").join(heading),
        *([] if escalation else [styled(build_headline(incident))]),
    ]
    message = status.message if wide else without_repeats(status.message, incident)
    is_redundant = status.phase in (Phase.RESOLVED, Phase.AWAITING_APPROVAL) or is_advice_refuted(incident)
    if message and (wide or not (is_redundant or escalation)):
        parts.append(styled(message, limit=2000 if wide else _MAX_MESSAGE_LENGTH))
    if status.plan is not None and status.plan.fix_proposal and not wide:
        parts += ["", render_plan_diff(status.plan, live), ""]
    rows = [
        *_build_lead_rows(incident, escalation),
        *format_advice(status.rule_matches),
        *_build_model_rows(status.explanation, program),
        *(describe_investigation(status.investigation)[1:] if status.investigation else ()),
        *_build_user_rows(incident, now),
        *_build_status_rows(incident, now, effects),
        *((fact.label, f"{fact.text} {fact.url}".strip()) for fact in iter_git_facts(incident)),
        *_build_change_rows(incident, changed, program, wide),
        *_build_history_rows(incident, past, program),
        *([("Save this fix", command)] if (command := build_draft_command(incident)) else ()),
    ]
    parts.append(build_table([*rows, *(_build_detail_rows(incident) if wide else ())]))
    if advice:
        parts.append(NextStep(advice))
    hint = Text("-o wide shows the evidence, the full diff, the votes and the timeline.", style="dim")
    return Group(*parts, *(iter_details(incident, live) if wide else [hint]))


def build_table(rows: Sequence[Row]) -> Table:
    """Build a table of labels and values."""
    table = Table.grid(padding=(0, 2, 0, 0))
    table.add_column(style="bold", no_wrap=True)
    table.add_column(overflow="fold")
    for label, value in rows:
        table.add_row(label, styled(value, limit=MAX_PART_LENGTH))
    return table


def _build_lead_rows(incident: Incident, escalation: Escalation | None) -> Iterator[Row]:
    status = incident.status
    if escalation is None:
        for label, text in cause_rows(status.hypotheses, status.message, status.plan):
            yield "Marked wrong" if label == "Cause" and describe_correction(incident) else label, text
        return
    yield from escalation.rows
    if status.hypotheses and (error := find_error(status.hypotheses[0], escalation.cause)):
        yield error.kind, quote_error(error)


def cause_rows(hypotheses: Sequence[Hypothesis], message: str = "", plan: Plan | None = None) -> Iterator[Row]:
    """Yield the top cause and its log line, unless the summary or ``message`` already quotes that line."""
    if plan is not None and plan.fix_proposal and all(top.cause is Cause.UNKNOWN for top in hypotheses[:1]):
        return
    if not hypotheses:
        yield "Cause", "not identified"
        return
    first = hypotheses[0]
    shown_with_plan = plan is not None and any(first.summary in text for _, text in plan_rows(plan))
    summary = "" if shown_with_plan else first.summary
    yield "Cause", f"{summary} ({first.cause}, {first.confidence}%)".strip()
    log_line = next((extract_message(c.value) for c in first.evidence if c.kind is CitationKind.LOG), "")
    if log_line and log_line not in f"{first.summary} {message}":
        yield "Log", log_line


def _build_model_rows(explanation: Explanation | None, program: str) -> Iterator[Row]:
    """Yield the language models' output. ``show --why`` adds the model names and citations."""
    if explanation is None:
        return
    if explanation.translation is not None:
        for index, sentence in enumerate(explanation.translation.sentences):
            yield "" if index else "Translated", sentence
    summary = [passage for passage in explanation.summary if passage.part is Part.SUMMARY]
    for index, claim in enumerate(explanation.claims or summary):
        yield "" if index else "Model summary", claim.text
    for index, hypothesis in enumerate(explanation.hypotheses):
        yield "" if index else "Model guess", f"{hypothesis.text} ({hypothesis.cause}, {hypothesis.confidence}%)"
    knowledge = [*iter_knowledge(explanation)]
    for insight in knowledge:
        yield insight.label, insight.text
        yield from (("", f"source: {source}") for source in insight.sources)
    if knowledge or explanation.translation is not None or explanation.claims or summary or explanation.hypotheses:
        yield "", "generated by a language model and not reviewed"
    if explanation.guess is not None:
        ref = explanation.guess.target
        command = f"{program} trigger {ref.kind.lower()}/{ref.name} -n {ref.namespace}"
        yield "Possible target", f"{ref}: {explanation.guess.finding}; diagnose it with `{command}`"


def _build_user_rows(incident: Incident, now: datetime) -> Iterator[Row]:
    spec = incident.spec
    if spec.claim is not None:
        yield "Claimed", f"by {spec.claim.by}, {format_age(now - spec.claim.at)} ago"
    if (closure := get_closure(incident)) is not None:
        yield "Closed", f"by {closure.by}, {format_age(now - closure.at)} ago: {closure.reason}".removesuffix(": ")
    for note in spec.notes or ():
        yield "Note", f"{note.by}, {format_age(now - note.at)} ago: {note.text}"
    if spec.snooze is not None and now < spec.snooze.until:
        yield "Snoozed", f"by {spec.snooze.by}; reminders paused until {format_datetime(spec.snooze.until)}"


def _build_status_rows(incident: Incident, now: datetime, effects: Sequence[Incident]) -> Iterator[Row]:
    status, spec = incident.status, incident.spec
    if status.plan is not None:
        yield from _build_plan_rows(status.plan, status.execution)
    if (undo := spec.undo) is not None and undo.reason not in status.message:
        yield "Undo", f"requested by {undo.requester}: {undo.reason}"
    if status.phase in _ACTING_PHASES:
        yield from _build_progress_rows(incident)
    if status.cascade is not None:
        verb = "waits for" if status.phase is Phase.PENDING else "waited for"
        yield "Caused by", f"{status.cascade.incident}, which it {verb}"
    if effects:
        effect_keys = (
            effect.key for effect in sorted(effects, key=lambda e: (e.status.phase is not Phase.PENDING, e.key))
        )
        yield "Effects", ", ".join(effect_keys)
    alerts = len(spec.alerts) + spec.omitted_alerts
    alert = f"{spec.alerts[0].name} ({_alert_state(incident)})" if spec.alerts else spec.description.split("\n", 1)[0]
    more = f" and {alerts - 1} more" if alerts > 1 else ""
    yield "Alert", f"{alert or 'none'}{more}, target {spec.target_ref or 'not identified from the labels'}"
    for regression in list(filter(is_regression, spec.alerts))[-1:]:
        yield "Release", regression.annotations.get("summary", "")
    yield from build_forecast_rows(incident)
    if status.mode:
        default_reason = ", no policy matches" if spec.target_ref else ", because there is no target"
        yield "Mode", f"{status.mode}" + (f" by policy {status.policy}" if status.policy else default_reason)
    if when := _format_opened(incident, now):
        yield "Opened", when
    if status.gaps:
        yield "Missing data", "; ".join(status.gaps)


def _alert_state(incident: Incident) -> str:
    """Return the first alert's state, preferring the verification result because Alertmanager lags by minutes."""
    reported, status = incident.spec.alerts[0].status, incident.status
    checks = status.verification.checks if status.verification is not None and status.phase is Phase.RESOLVED else []
    resolved = any(check.name == ALERT_RESOLVED and check.result is CheckResult.PASS for check in checks)
    return "resolved" if resolved and reported is AlertStatus.FIRING else reported


def _build_change_rows(incident: Incident, changed: Sequence[ObjectChange], program: str, wide: bool) -> Iterator[Row]:
    opened = opened_at(incident)
    shown = changed if wide else changed[:_MAX_CHANGES]
    for index, edit in enumerate(shown):
        before = f"{format_age(opened - edit.version.at)} before, " if opened is not None else ""
        yield "" if index else "Changed", f"{before}{summarize_edit(edit)}"
    if len(changed) > len(shown):
        yield "", f"and {len(changed) - len(shown)} more: {program} changes -n {incident.metadata.namespace}"


def _build_history_rows(incident: Incident, past: Sequence[Similar], program: str) -> Iterator[Row]:
    yield from iter_similar_rows(past)
    if past:
        yield "", f"more: {program} similar {incident.metadata.name} -n {incident.metadata.namespace}"


def _build_detail_rows(incident: Incident) -> Iterator[Row]:
    """Yield the rows that appear only with ``-o wide``."""
    status, reported = incident.status, incident.spec.description
    if reported:
        yield "Reported", reported.split("\n", 1)[0]
    yield from list_alert_links(incident)
    if (votes := build_votes_view(incident)) is not None:
        is_current = status.plan is None or status.plan.digest == votes.plan_digest
        yield "Votes", votes.summary + ("" if is_current else "; cast on an earlier plan")
    for index, plan in enumerate(list_rejected_plans(incident)):
        yield "" if index else "Not proposed", f"{plan.runbook}: {plan.reason} ({plan.message})"
    if status.story and status.phase.before_acting:
        yield "Summary", status.story.split("\n", 1)[0]


def _build_plan_rows(plan: Plan, execution: Execution) -> Iterator[Row]:
    """Yield the plan's rows, labelled as proposed, applied or undone."""
    rows = [*plan_rows(plan)]
    attempts = execution.list_attempts(plan)
    state = get_attempt_state(attempts[-1]) if attempts else None
    if state in (AttemptState.APPLIED, AttemptState.UNDONE, AttemptState.LIFTED):
        rows = [(str(state) if label == "Fix" else label, text) for label, text in rows if label != "Risk"]
    yield from rows
    for run in attempts[-1].runs if attempts else ():
        yield f"{run.stage} Job", f"{run.name} {run.detail}"
        yield from (("", f"| {line}") for line in run.log.splitlines())


def _build_progress_rows(incident: Incident) -> Iterator[Row]:
    """Yield the progress of execution or verification."""
    status = incident.status
    denial = next((guard for guard in status.execution.guards if not guard.allowed), None)
    if status.phase is Phase.EXECUTING and (attempt := _find_waiting_attempt(incident)) is not None:
        yield "Progress", attempt.message
    elif status.execution.waiting_until is not None and denial is not None:
        yield "Waiting", denial.message
    if status.phase is Phase.VERIFYING and status.plan is not None and status.verification is not None:
        if recovery := status.recovery:
            yield "Recovered", to_printable(recovery.message, _MAX_CHECK_LENGTH)
        yield "Verifying", f"{describe_verification(status.plan.verification)}{_format_deadline(status.deadline)}"
        if messages := [
            to_printable(c.message, _MAX_CHECK_LENGTH) for c in status.verification.checks if c.name != CHANGE_IN_PLACE
        ]:
            yield "So far", "; ".join(messages)


def _format_deadline(deadline: datetime | None) -> str:
    return f", until {format_datetime(deadline)}" if deadline is not None else ""


def _find_waiting_attempt(incident: Incident) -> Attempt | None:
    """Return the running attempt that reports a reason for waiting, if any."""
    waiting = (a for a in incident.status.execution.attempts if a.outcome is StepOutcome.INTENDED and a.reason)
    return next(waiting, None)


def without_repeats(message: str, incident: Incident) -> str:
    """Remove check names, rejected plans and text shown in other rows from a status message."""
    plan, hypotheses, measured = incident.status.plan, incident.status.hypotheses, incident.status.verification
    proposals = (entry.message for entry in incident.status.timeline if entry.reason == Reason.GITOPS_PROPOSAL)
    if plan is not None and plan.proposal_only and message in proposals:
        return ""
    message = strip_check_names(strip_rejected_plans(message), measured.checks if measured is not None else ())
    summaries = [plan.summary, *(step.summary for step in plan.steps if step.undo.possible)] if plan is not None else []
    if hypotheses:
        message = message.replace(f": {hypotheses[0].summary}. ", ". ")
    for sentence in (*summaries, *(hypothesis.summary for hypothesis in hypotheses[:1])):
        message = message.replace(sentence, "") if sentence else message
    return message.replace(": ;", ";").rstrip(" :;→")

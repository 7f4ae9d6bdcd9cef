"""An Incident on one screen: how it stands, why, what is done about it, and what a person can do. Each thing once."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime

from rich.console import Console, ConsoleOptions, Group, RenderableType, RenderResult
from rich.table import Table
from rich.text import Text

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
from incident_commander.api.outcomes import OUTCOMES, Tone
from incident_commander.api.plan import Plan
from incident_commander.api.statement import CitationKind, Hypothesis, Severity
from incident_commander.api.stored_text import strip_rejected_plans
from incident_commander.cli.render.changes import in_a_line
from incident_commander.cli.render.details import details
from incident_commander.cli.render.text import duration, folded, moment, safe, styled
from incident_commander.evidence.edited import Edited
from incident_commander.evidence.logs.gist import gist
from incident_commander.history.words.plans import Row, measured, plan_rows
from incident_commander.history.words.seen_before import seen_before
from incident_commander.history.words.story import opened_at
from incident_commander.ports import Similar
from incident_commander.verification.observation import ALERT_RESOLVED, CHANGE_IN_PLACE
from incident_commander.views.blockers import list_rejected_plans
from incident_commander.views.votes import build_votes_view

SEVERITY_STYLE = {Severity.CRITICAL: "bold red", Severity.WARNING: "yellow", Severity.INFO: "blue"}
_TONE_STYLE = {Tone.GOOD: "bold green", Tone.PLAIN: "bold yellow", Tone.BAD: "bold red"}
_CHANGES = 3
_LONG = 400
"""Characters of a sentence of others; ``-o wide`` has all of it."""
_SHORT = 120
"""Characters of what one check found so far."""
_BEFORE_THE_END = frozenset({Phase.EXECUTING, Phase.VERIFYING, Phase.ROLLING_BACK})


@dataclass(frozen=True, slots=True)
class NextStep:
    """What a person can do. Commands in backticks stay on one line however narrow the terminal is, to be pasted."""

    advice: str

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Lines that the terminal may wrap, and we do not."""
        for place, line in enumerate(folded(f"Next: {safe(self.advice)}", options.max_width)):
            text = Text(line, no_wrap=True, overflow="ignore")
            if place == 0:
                text.stylize("bold yellow", 0, len("Next:"))
            yield text


def phase_text(incident: Incident) -> Text:
    """Phase, and outcome once there is one."""
    status = incident.status
    if status.outcome is None:
        return Text(status.phase.value, style="bold cyan")
    tone = Tone.BAD if status.phase is Phase.ESCALATED else OUTCOMES[status.outcome].tone
    same = status.outcome.value == status.phase.value
    text = status.phase.value if same else f"{status.phase.value}, {status.outcome.value}"
    return Text(text, style=_TONE_STYLE[tone])


def _opened(incident: Incident, now: datetime) -> str:
    """When it began, and for how long; empty where that is not known."""
    started, end = opened_at(incident), incident.status.finished_at
    if started is None:
        return ""
    return f"{moment(started)}, " + (f"took {duration(end - started)}" if end else f"{duration(now - started)} ago")


def incident_page(
    incident: Incident,
    *,
    now: datetime,
    advice: str = "",
    effects: Sequence[Incident] = (),
    changed: Sequence[Edited] = (),
    past: Sequence[Similar] = (),
    program: str = "incident-commander",
    wide: bool = False,
) -> RenderableType:
    """The page. ``advice`` is what a person can do next; ``effects`` wait, or waited, for this one.

    ``changed``: what was changed before it, the newest first. ``past``: ended ones that it is like.
    """
    status = incident.status
    severity = incident.spec.severity
    heading = (styled(incident.key, "bold"), styled(severity, SEVERITY_STYLE[severity]), phase_text(incident))
    parts: list[RenderableType] = [Text("  ").join(heading)]
    if message := status.message if wide else without_repeats(status.message, incident):
        parts.append(styled(message, limit=2000 if wide else _LONG))
    rows = [
        *cause_rows(status.hypotheses, status.message, status.plan),
        *_explained(status.explanation, program),
        *_rows(incident, now, effects),
        *_changed(incident, changed, program, wide),
        *_seen_before(incident, past, program),
    ]
    parts.append(table_of([*rows, *(_more(incident) if wide else ())]))
    if advice:
        parts.append(NextStep(advice))
    hint = Text("-o wide shows the evidence, all fields, each vote and the timeline.", style="dim")
    return Group(*parts, *(details(incident) if wide else [hint]))


def table_of(rows: Sequence[Row]) -> Table:
    """Labels, and beside them what they say."""
    table = Table.grid(padding=(0, 2, 0, 0))
    table.add_column(style="bold", no_wrap=True)
    table.add_column(overflow="fold")
    for label, value in rows:
        table.add_row(label, styled(value, limit=_LONG))
    return table


def cause_rows(hypotheses: Sequence[Hypothesis], said: str = "", plan: Plan | None = None) -> Iterator[Row]:
    """The first cause, and what the program itself says of it. Not what is ``said`` already."""
    if not hypotheses:
        yield "Cause", "none was named"
        return
    first = hypotheses[0]
    shown_with_plan = plan is not None and any(first.summary in text for _, text in plan_rows(plan))
    summary = "" if shown_with_plan else first.summary
    yield "Cause", f"{summary} ({first.cause}, {first.confidence}%)".strip()
    words = next((gist(c.value) for c in first.evidence if c.kind is CitationKind.LOG), "")
    if words and words not in f"{first.summary} {said}":
        yield "It says", words


def _explained(found: Explanation | None, program: str) -> Iterator[Row]:
    """What language models make of it; ``show --why`` tells which one, and what each sentence cites."""
    if found is None:
        return
    if found.translation is not None:
        for place, sentence in enumerate(found.translation.sentences):
            yield "" if place else "Translated", sentence
    summary = [passage for passage in found.summary if passage.part is Part.SUMMARY]
    for place, claim in enumerate(found.claims or summary):
        yield "" if place else "A model says", claim.text
    for place, one in enumerate(found.hypotheses):
        yield "" if place else "It supposes", f"{one.text} ({one.cause}, {one.confidence}%)"
    if found.translation is not None or found.claims or summary or found.hypotheses:
        yield "", "a language model wrote this, and nobody checked it"
    if found.guess is not None:
        ref = found.guess.target
        command = f"{program} trigger {ref.kind.lower()}/{ref.name} -n {ref.namespace}"
        yield "Perhaps about", f"{ref}: {found.guess.finding}; `{command}` has it looked at"


def _rows(incident: Incident, now: datetime, effects: Sequence[Incident]) -> Iterator[Row]:
    status, spec = incident.status, incident.spec
    if spec.claim is not None:
        yield "Taken over", f"by {spec.claim.by}, {duration(now - spec.claim.at)} ago"
    if spec.snooze is not None and now < spec.snooze.until:
        yield "Snoozed", f"by {spec.snooze.by}; reminders wait until {moment(spec.snooze.until)}"
    if status.plan is not None:
        yield from _plan(status.plan, status.execution)
    if (undo := spec.undo) is not None and undo.reason not in status.message:
        yield "Undo", f"asked for by {undo.requester}: {undo.reason}"
    if status.phase in _BEFORE_THE_END:
        yield from _progress(incident)
    if status.cascade is not None:
        verb = "waits for" if status.phase is Phase.PENDING else "waited for"
        yield "Effect of", f"{status.cascade.incident}, which it {verb}"
    if effects:
        waits = (effect.key for effect in sorted(effects, key=lambda e: (e.status.phase is not Phase.PENDING, e.key)))
        yield "Effects", ", ".join(waits)
    alerts = len(spec.alerts) + spec.omitted_alerts
    alert = f"{spec.alerts[0].name} ({_alert_state(incident)})" if spec.alerts else spec.description.split("\n", 1)[0]
    more = f" and {alerts - 1} more" if alerts > 1 else ""
    yield "Alert", f"{alert or 'none'}{more}, about {spec.target_ref or 'no object that its labels name'}"
    if status.mode:
        none = ", no policy matches" if spec.target_ref else ", as always without a target"
        yield "Mode", f"{status.mode}" + (f" by policy {status.policy}" if status.policy else none)
    if when := _opened(incident, now):
        yield "Opened", when
    if status.gaps:
        yield "Not read", "; ".join(status.gaps)


def _alert_state(incident: Incident) -> str:
    """Of the first. Alertmanager tells some minutes later what was measured to be over already."""
    known, status = incident.spec.alerts[0].status, incident.status
    checks = status.verification.checks if status.verification is not None and status.phase is Phase.RESOLVED else []
    over = any(check.name == ALERT_RESOLVED and check.result is CheckResult.PASS for check in checks)
    return "over" if over and known is AlertStatus.FIRING else known


def _changed(incident: Incident, changed: Sequence[Edited], program: str, wide: bool) -> Iterator[Row]:
    opened = opened_at(incident)
    shown = changed if wide else changed[:_CHANGES]
    for place, edit in enumerate(shown):
        before = f"{duration(opened - edit.version.at)} before, " if opened is not None else ""
        yield "" if place else "Changed", f"{before}{in_a_line(edit)}"
    if len(changed) > len(shown):
        yield "", f"and {len(changed) - len(shown)} more: {program} changes -n {incident.metadata.namespace}"


def _seen_before(incident: Incident, past: Sequence[Similar], program: str) -> Iterator[Row]:
    yield from seen_before(past)
    if past:
        yield "", f"more: {program} similar {incident.metadata.name} -n {incident.metadata.namespace}"


def _more(incident: Incident) -> Iterator[Row]:
    """What is of use when there is time."""
    status, reported = incident.status, incident.spec.description
    if reported:
        yield "Reported", reported.split("\n", 1)[0]
    if (votes := build_votes_view(incident)) is not None:
        is_current = status.plan is None or status.plan.digest == votes.plan_digest
        yield "Votes", votes.summary + ("" if is_current else "; cast on an earlier plan")
    for index, plan in enumerate(list_rejected_plans(incident)):
        yield "" if index else "Not proposed", f"{plan.runbook}: {plan.reason} ({plan.message})"
    if status.story and not status.phase.terminal:
        yield "Story", status.story.split("\n", 1)[0]


def _plan(plan: Plan, execution: Execution) -> Iterator[Row]:
    """What would be done with its risk, or what was done, or undone."""
    rows = [*plan_rows(plan)]
    outcome = execution.attempts[-1].outcome if execution.attempts else None
    if done := {StepOutcome.APPLIED: "Done", StepOutcome.UNDONE: "Undone"}.get(outcome) if outcome else None:
        rows = [(done if label == "Fix" else label, said) for label, said in rows if label != "Risk"]
    yield from rows


def _progress(incident: Incident) -> Iterator[Row]:
    """What it waits for, or how its measurement stands."""
    status = incident.status
    refused = next((guard for guard in status.execution.guards if not guard.allowed), None)
    if status.phase is Phase.EXECUTING and (attempt := _under_way(incident)) is not None:
        yield "Progress", attempt.message
    elif status.execution.waiting_until is not None and refused is not None:
        yield "Waiting", refused.message
    if status.phase is Phase.VERIFYING and status.plan is not None and status.verification is not None:
        yield "Measured", f"{measured(status.plan.verification)}{_until(status.deadline)}"
        if found := [safe(c.message, _SHORT) for c in status.verification.checks if c.name != CHANGE_IN_PLACE]:
            yield "So far", "; ".join(found)


def _until(deadline: datetime | None) -> str:
    return f", until {moment(deadline)}" if deadline is not None else ""


def _under_way(incident: Incident) -> Attempt | None:
    """The attempt that is under way and says what it waits for."""
    waiting = (a for a in incident.status.execution.attempts if a.outcome is StepOutcome.INTENDED and a.reason)
    return next(waiting, None)


def without_repeats(message: str, incident: Incident) -> str:
    """The message without what stands below it, names of checks, and what else was considered."""
    plan, hypotheses, measured = incident.status.plan, incident.status.hypotheses, incident.status.verification
    message = strip_rejected_plans(message)
    for check in measured.checks if measured is not None else ():
        message = message.replace(f"{check.name}: ", "")
    said = [plan.summary, *(step.summary for step in plan.steps if step.undo.possible)] if plan is not None else []
    for sentence in (*said, *(hypothesis.summary for hypothesis in hypotheses[:1])):
        message = message.replace(sentence, "") if sentence else message
    return message.replace(": ;", ";").rstrip(" :;→")

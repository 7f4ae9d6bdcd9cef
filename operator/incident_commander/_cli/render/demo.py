"""Render a recorded demo incident, one section per stage."""

import enum
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import pairwise

from rich.console import Group, RenderableType
from rich.table import Table
from rich.text import Text

from incident_commander._adapters.destinations.content import Stage, build_content, classify_notice
from incident_commander._cli.render.text import styled
from incident_commander._core.consensus.certificate import explain_invalid_certificate
from incident_commander._facts.metrics.series import inline
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.text.phrases import format_time_of_day, join_sentences, wrap_text
from incident_commander._reporting.formatting.citations import quote_error
from incident_commander._reporting.formatting.members import list_members
from incident_commander._reporting.formatting.plans import describe_votes, plan_rows, undo_rows
from incident_commander._reporting.summary import summarise
from incident_commander.api.agent import Agent
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.certainty import list_quotable_evidence
from incident_commander.api.incident import Attempt, Certificate, CheckResult, Consensus, Incident, Phase, StepOutcome
from incident_commander.api.kinds import AGENT
from incident_commander.api.phrases import split_camel_case
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Citation, CitationKind, Decision
from incident_rehearsal._simulator.cluster import AuditEntry
from incident_rehearsal._simulator.recording import Recording

_MAX_FACTS = 3
_BODY_WIDTH = 64
"""The next step is wrapped in advance, so that its command stays on one line."""
_PLOT_MARGIN = timedelta(minutes=4)
_RESULT = {CheckResult.PASS: ("✓", "green"), CheckResult.FAIL: ("✗", "red"), CheckResult.INCONCLUSIVE: ("?", "yellow")}
_VOTE = {Decision.APPROVE: ("✓", "green"), Decision.REJECT: ("✗", "red"), Decision.ABSTAIN: ("-", "yellow")}
_VOTE_REASONS: dict[str, str] = {
    VoteReason.ALLOWED_NOW: "The policy allows this fix now.",
    VoteReason.SYMPTOM_PRESENT: "The symptom is still there.",
    VoteReason.ACTS_ON_TOP_CAUSE: "The fix acts on the most likely cause.",
    VoteReason.WAITING_IS_WORSE: "Waiting would be worse than acting.",
    VoteReason.NOTHING_TO_COMPARE: "It cannot tell whether waiting is worse.",
    VoteReason.PLAN_UNCHANGED: "Planning again gives the same steps.",
    VoteReason.DRY_RUN_PASSED: "The dry run passed, and the result is measurable.",
}
"""Short forms of the votes' messages, which also list the evidence."""


class Mood(enum.StrEnum):
    """The colour of a verdict. Each also has a symbol, for terminals without colour."""

    GOOD = "green"
    BAD = "red"
    PLAIN = "cyan"


_MARKS = {Mood.GOOD: "✓", Mood.BAD: "✗", Mood.PLAIN: "•"}


@dataclass(frozen=True, slots=True)
class Section:
    """A title, a one-line verdict and optional details."""

    title: str
    verdict: str
    body: RenderableType | None = None
    tone: Mood = Mood.PLAIN

    def render(self) -> RenderableType:
        """Render the title on the left, and the verdict and details on the right."""
        grid = Table.grid(padding=(0, 1, 0, 0))
        grid.add_column(no_wrap=True, min_width=12)
        grid.add_column(no_wrap=True)
        grid.add_column()
        title, mark = Text(self.title, style="bold"), Text(_MARKS[self.tone], style=f"bold {self.tone.value}")
        verdict = styled(self.verdict, f"bold {self.tone.value}")
        grid.add_row(title, mark, verdict if self.body is None else Group(verdict, self.body))
        return grid


def iter_sections(recording: Recording) -> Iterator[Section]:
    """Yield the sections in chronological order."""
    if not recording.states:
        yield Section("Alert", "no alert fired", tone=Mood.PLAIN)
        return
    yield _render_alert(recording)
    if recording.is_asking:  # The page has the diagnosis and the plan.
        yield from _render_decision(recording.last.status.plan)
        yield _render_notification(recording)
        return
    yield _render_evidence(recording.last)
    yield _render_diagnosis(recording.last)
    executing = recording.first(Phase.EXECUTING)
    if executing is not None:
        incident = executing[1]
        plan, certificate = incident.status.plan, incident.status.consensus.certificate
        if plan is not None:
            (_, fix), *others = plan_rows(plan)
            yield Section(
                "Plan", fix, Group(*(styled(f"{label}: {text}" if label else text) for label, text in others))
            )
        yield from _render_decision(plan)
        yield Section(
            "Votes",
            describe_votes(incident.status.consensus, list_members(incident)),
            _render_votes(incident.status.consensus),
            Mood.GOOD,
        )
        if plan is not None and certificate is not None:
            yield _render_certificate(recording, incident, plan, certificate)
    if recording.applied is not None:
        yield _render_patch(recording, recording.applied)
        yield _render_verification(recording)
        yield from _render_symptom(recording, recording.applied)
        yield from _render_undo(recording)
    yield _render_timings(recording)
    yield _render_outcome(recording)
    yield _render_notification(recording)


def _render_alert(recording: Recording) -> Section:
    at, payload = recording.alerts[0]
    alert = payload["alerts"][0]
    labels = alert["labels"]
    fault = recording.stage.fault_at
    since = f", {format_seconds(at - fault)} after the fault" if fault is not None else ""
    body = styled(summary) if (summary := alert["annotations"].get("summary")) else None
    return Section("Alert", f"{labels['alertname']} ({labels['severity']}) at {format_time_of_day(at)}{since}", body)


def _render_evidence(incident: Incident) -> Section:
    facts = [fact for hypothesis in incident.status.hypotheses[:1] for fact in list_quotable_evidence(hypothesis)]
    if not facts and incident.status.assessment is not None:
        facts = incident.status.assessment.evidence
    gaps = incident.status.gaps
    missing = f"{len(gaps)} gaps" if gaps else "no missing evidence"
    lines = [styled(_describe_fact(fact)) for fact in facts[:_MAX_FACTS]]
    return Section("Evidence", f"{len(facts)} facts cited; {missing}", Group(*lines))


def _describe_fact(fact: Citation) -> str:
    """Describe a citation briefly. A metric loses its plot."""
    if fact.kind is CitationKind.METRIC:
        return f"metric: {fact.value.partition(' [')[0]}"
    if fact.kind is CitationKind.LOG:
        return f"log: {quote_error(fact)}"
    return f"{fact.source.name or fact.ref} {fact.path.rpartition('.')[2]}: {fact.value}"


def _render_diagnosis(incident: Incident) -> Section:
    hypotheses = incident.status.hypotheses
    if not hypotheses:
        return Section("Diagnosis", "the cause is not known", tone=Mood.BAD)
    return Section("Diagnosis", split_camel_case(hypotheses[0].cause), styled(summarise(incident).cause))


def _render_decision(plan: Plan | None) -> Iterator[Section]:
    """Show who applies the plan, the three main facts of the autonomy table, and the deciding evidence."""
    if plan is None or (autonomy := plan.autonomy) is None:
        return
    facts = f"harm {autonomy.harm}, cause {autonomy.link}, way back {autonomy.way_back}".lower()
    mood = Mood.GOOD if autonomy.decision is AutonomyDecision.APPLY else Mood.PLAIN
    verdict = f"{split_camel_case(autonomy.decision)}: {facts}"
    yield Section("Decision", verdict, styled(join_sentences([autonomy.reason])), mood)


def _render_votes(consensus: Consensus) -> RenderableType:
    """Render each agent's vote with its reason."""
    grid = Table.grid(padding=(0, 1, 0, 0))
    for vote in consensus.votes:
        reason = _VOTE_REASONS.get(vote.reason, vote.message)
        grid.add_row(styled(vote.agent), Text(*_VOTE[vote.decision]), styled(reason))
    return grid


def _render_certificate(recording: Recording, incident: Incident, plan: Plan, certificate: Certificate) -> Section:
    agents = [Agent.model_validate(obj) for obj in recording.system.world.api.store.scan(AGENT)]
    tampered = certificate.model_copy(update={"envelopes": [_corrupt_signature(e) for e in certificate.envelopes]})
    problem, tamper_error = (
        explain_invalid_certificate(candidate, incident, plan, agents, candidate.issued_at)
        for candidate in (certificate, tampered)
    )
    verdict = f"valid: {len(certificate.envelopes)} Ed25519 signatures over this plan"
    body = styled(f"tamper test: altered signatures are {'rejected' if tamper_error else 'NOT REJECTED'}")
    valid = not problem and bool(tamper_error)
    return Section("Certificate", verdict if valid else f"INVALID {problem}", body, Mood.GOOD if valid else Mood.BAD)


def _corrupt_signature(envelope: str) -> str:
    """Change one character of a certificate's last signature, so that the demo can show its rejection."""
    index = envelope.rindex('"sig"') + 12
    replacement = "A" if envelope[index] != "A" else "B"
    return envelope[:index] + replacement + envelope[index + 1 :]


def _render_patch(recording: Recording, attempt: Attempt) -> Section:
    writes = [
        e
        for e in recording.system.world.audit.writes(resource=recording.stage.kind.resource)
        if _is_operator_request(e)
    ]
    by = ", ".join(sorted({entry.call.user.rsplit(":", 1)[-1] for entry in writes}))
    times = "one write" if len(writes) == 1 else f"{len(writes)} writes (including the undo)"
    body = styled(f"{times} by the {by}, after a dry-run")
    return Section("Patch", f"accepted at {_format_time(attempt.finished_at)}", body)


def _render_verification(recording: Recording) -> Section:
    measured = next(
        (i for _, i in reversed(recording.states) if _get_verification_result(i) is not None), recording.last
    )
    verification = measured.status.verification
    if verification is None or verification.result is None:
        return Section("Verification", "not measured", tone=Mood.BAD)
    checks = Table.grid(padding=(0, 1, 0, 0))
    for check in verification.checks:
        checks.add_row(Text(*_RESULT[check.result]), styled(check.message))
    window = f" after {format_seconds(_measure_verification_time(verification.started_at, recording))}"
    mood = Mood.GOOD if verification.result is CheckResult.PASS else Mood.BAD
    return Section("Verification", f"{verification.result}{window}", checks, mood)


def _render_symptom(recording: Recording, attempt: Attempt) -> Iterator[Section]:
    """Plot the error ratio that the diagnosis cites, from before the fault until after the fix."""
    cited = (c for h in recording.last.status.hypotheses[:1] for c in h.evidence if c.path == SYMPTOM_QUERY)
    if (citation := next(cited, None)) is None or recording.stage.fault_at is None:
        return
    start, end = recording.stage.fault_at - _PLOT_MARGIN, attempt.started_at + _PLOT_MARGIN
    for series in recording.system.world.prometheus.evaluate_range(citation.ref, start, end, 15)[:1]:
        values, plot = [value for _, value in series.points], inline(series.points, at=attempt.started_at.timestamp())
        verdict = f"{plot} {values[0]:.1%} → {max(values):.0%} → {values[-1]:.1%}"
        legend = f"from {format_time_of_day(start)} to {format_time_of_day(end)}; | marks the patch"
        yield Section("Error ratio", verdict, styled(legend, "dim"))


def _render_undo(recording: Recording) -> Iterator[Section]:
    attempt = recording.last.status.execution.attempts[0]
    if attempt.outcome not in (StepOutcome.UNDONE, StepOutcome.UNDO_FAILED):
        return
    body = Group(*(styled(text) for _, text in undo_rows(attempt)))
    undone = attempt.outcome is StepOutcome.UNDONE
    verdict = f"{attempt.outcome} using the recorded previous values at {_format_time(attempt.finished_at)}"
    yield Section("Undo", verdict, body, Mood.GOOD if undone else Mood.BAD)


def _get_verification_result(incident: Incident) -> CheckResult | None:
    return incident.status.verification.result if incident.status.verification is not None else None


def _measure_verification_time(started: datetime | None, recording: Recording) -> timedelta:
    judged = next((at for at, incident in recording.states if _get_verification_result(incident) is not None), None)
    return judged - started if judged is not None and started is not None else timedelta()


def _render_timings(recording: Recording) -> Section:
    first_alert = recording.alerts[0][0]
    patched = recording.applied.finished_at if recording.applied is not None else None
    points: list[tuple[str, datetime | None]] = [
        ("fault", recording.stage.fault_at),
        ("alert", first_alert),
        ("Incident", recording.states[0][0]),
        ("cause and plan", _find_phase_start(recording, Phase.VOTING)),
        ("votes", _find_phase_start(recording, Phase.EXECUTING)),
        ("patch", patched),
        ("ready", recording.recovered_at),
        ("verification failed", _find_phase_start(recording, Phase.ROLLING_BACK)),
        ("end", _find_phase_start(recording, Phase.RESOLVED, Phase.ESCALATED, Phase.CLOSED)),
    ]
    known = sorted(((label, at) for label, at in points if at is not None), key=lambda point: point[1])
    steps = [f"{label} +{format_seconds(at - before)}" for (_, before), (label, at) in pairwise(known)]
    verdict = (
        f"{format_seconds(patched - first_alert)} from the alert to the accepted patch"
        if patched
        else "nothing written"
    )
    return Section("Time", f"{verdict} (simulated)", styled(", ".join(steps)))


def _render_notification(recording: Recording) -> Section:
    """Build the section with the last page, or with the notifications if nobody was paged."""
    messages = recording.phone.messages
    pages = [(at, notice) for at, notice in messages if classify_notice(notice)[1] is Stage.CALL]
    if not pages:
        titles = (styled(f"For information: {build_content(notice).verdict}") for _, notice in messages[-1:])
        return Section("Message", "nobody was paged", Group(*titles), Mood.GOOD)
    at, notice = pages[-1]
    message = build_content(notice)
    when = styled(f"paged at {format_time_of_day(at)}", "dim")
    next_step = (styled(line, "bold") for line in wrap_text(message.next_step, _BODY_WIDTH))
    text = (*map(styled, message.message.splitlines()), *next_step)
    return Section("Message", message.verdict, Group(when, *text, *map(styled, message.commands)))


def _render_outcome(recording: Recording) -> Section:
    status = recording.last.status
    audit = recording.system.world.audit
    writes = [entry for entry in audit.writes() if _is_operator_request(entry)]
    healthy = recording.stage.healthy()
    lines: list[RenderableType] = [
        styled(f"Injected fault: {recording.stage.description}.", "italic"),
        styled(
            f"The workload is {'healthy' if healthy else 'still unhealthy'}; {len(writes)} API writes in total.", "dim"
        ),
    ]
    if status.phase is Phase.RESOLVED:
        mood = Mood.GOOD if healthy else Mood.BAD
        return Section("Verdict", f"{status.phase}: {status.outcome}", Group(*lines), mood)
    left = "no changes remain" if recording.unchanged else "CHANGES REMAIN APPLIED"
    verdict = f"{status.phase}: manual action required; {left}"
    return Section("Verdict", verdict, Group(*lines), Mood.PLAIN if recording.unchanged else Mood.BAD)


def _find_phase_start(recording: Recording, *phases: Phase) -> datetime | None:
    state = recording.first(*phases)
    return state[0] if state is not None else None


def _is_operator_request(entry: AuditEntry) -> bool:
    return entry.call.user.startswith("system:serviceaccount:")


def _format_time(at: datetime | None) -> str:
    return at.strftime("%H:%M:%S.%f")[:-3] if at is not None else "never"


def format_seconds(span: timedelta) -> str:
    """Format a duration, as in ``0.34 s``, ``12.5 s`` or ``4 min 12 s``."""
    total = span.total_seconds()
    if total < 10:
        return f"{total:.2f} s"
    if total < 60:
        return f"{total:.1f} s"
    return f"{int(total) // 60} min {int(total) % 60:02d} s"

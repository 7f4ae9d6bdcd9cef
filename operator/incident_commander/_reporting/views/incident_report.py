"""The report on one Incident: a draft of a blameless post-mortem. Pure."""

from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from itertools import groupby

from incident_commander._core.ports import Similar
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.kube.authors import get_tool_name
from incident_commander._facts.text.phrases import (
    format_age,
    format_datetime,
    format_duration,
    format_signed_duration,
    format_time_of_day,
    format_time_on_day,
    join_sentences,
)
from incident_commander._facts.text.sparklines import without_plot
from incident_commander._reporting.formatting.advice import format_advice
from incident_commander._reporting.formatting.citations import describe_source
from incident_commander._reporting.formatting.commands import list_commands
from incident_commander._reporting.formatting.forecast import build_forecast_rows
from incident_commander._reporting.formatting.headline import build_headline
from incident_commander._reporting.formatting.links import list_alert_links
from incident_commander._reporting.formatting.members import list_members
from incident_commander._reporting.formatting.plans import (
    build_step_diff,
    describe_origin,
    describe_step,
    describe_votes,
)
from incident_commander._reporting.formatting.seen_before import iter_similar_rows
from incident_commander._reporting.formatting.story import (
    FIRED,
    RESOLVED,
    began_at,
    build_readable_timeline,
    iter_alert_entries,
)
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander._reporting.history.attempts import get_attempt_state
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.history.current import describe_correction
from incident_commander._reporting.history.memory import build_pattern, rank_visible_incidents
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.reports.by_hand import RECOVERED_OUTCOMES, find_manual_baseline
from incident_commander._reporting.reports.curves import build_plots
from incident_commander._reporting.reports.document import (
    Block,
    Diff,
    Document,
    Figure,
    Items,
    Line,
    Marker,
    Prose,
    Section,
    Table,
)
from incident_commander._reporting.reports.drafted import build_model_draft
from incident_commander._reporting.reports.lessons import list_action_items
from incident_commander._reporting.reports.surroundings import ReportContext
from incident_commander._reporting.reports.verdicts import (
    get_alerts_end,
    get_applied_attempt,
    get_lift,
    get_onset,
    get_outage_duration,
    get_outage_end,
    get_root_incident,
    get_user_undo,
    get_verdict,
    has_changes,
    involves_human,
    is_manual,
    is_recovery_confirmed,
    list_involved_users,
    needs_manual_action,
)
from incident_commander._reporting.summary import summarise
from incident_commander._reporting.views.plan import explain_missing_diff
from incident_commander.api.certainty import (
    describe_certainty,
    read_summary,
)
from incident_commander.api.impact import Impact
from incident_commander.api.incident import (
    AlertStatus,
    Consensus,
    Incident,
    Outcome,
    PastRound,
    StepOutcome,
    StepRecord,
    TimelineEntry,
)
from incident_commander.api.outcomes import Tone
from incident_commander.api.phrases import split_camel_case
from incident_commander.api.plan import ActionName, Step
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Decision

_MAX_CHANGES, _MAX_ENTRIES, _MAX_FIELDS = 12, 60, 40
_MAX_TEXT_LENGTH = 240
"""Maximum length of a timeline entry or of a vote's explanation."""
_SIMULTANEOUS_WINDOW = timedelta(minutes=1)
_WITHOUT_FIELDS = frozenset({"Created", "Deleted"})
_STATEMENTS = ("Problem", "Cause", "Done", "Next step")
"""The summary's rows, which may start with a name whose case matters."""
_RECOMMENDED = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED, Outcome.REJECTED})
_NOT_APPLIED = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED})


def incident_report(
    incident: Incident, context: ReportContext, now: datetime, records: Sequence[Record] = ()
) -> Document:
    """Build the report: impact, cause, remediation, timeline and action items.

    ``records`` are finished Incidents for comparison. Reports get shared, so only the same namespace is used.
    """
    namespace_records = [record for record in records if record.namespace == incident.metadata.namespace]
    pattern = build_pattern(incident)
    past = rank_visible_incidents(pattern, namespace_records) if pattern is not None else []
    status, ref = incident.status, incident.spec.target_ref
    headline, tone = get_verdict(incident)
    subject = f"{ref.kind} {ref.name}" if ref is not None else status.alert or incident.metadata.name
    namespace = ref.namespace if ref is not None else incident.metadata.namespace
    location = f" in {namespace}" if namespace else ""
    plots = build_plots(context, list_markers(incident, context))
    impact = context.impact_so_far or status.impact
    sections = (
        Section("Symptoms", plots[:1]),
        Section(
            "Impact so far" if context.impact_so_far else "Impact",
            [*_build_impact(impact, _build_avoided_row(incident, namespace_records))],
        ),
        Section("Cause", [*_build_cause(incident), *plots[1:]]),
        Section(
            "Preceding changes",
            _build_preceding_changes(context.changes, began_at(incident) or now, _name_start(incident)),
        ),
        Section("Remediation" if has_changes(incident) else "Proposed fix", [*_build_remediation(incident)]),
        Section("Notes", _build_list([*_list_notes(incident)])),
        Section("Action items", _build_list(list_action_items(incident, context), is_checklist=True)),
        Section(
            "Open questions",
            _build_list([Line(question) for question in _list_open_questions(incident)], is_checklist=True),
        ),
        Section("Language model draft (unverified)", [*build_model_draft(incident.status.explanation)]),
        Section("Timeline", [*_build_timeline(incident, context)]),
        Section("Votes", [*_build_votes(incident)]),
        Section("Verification", [*_build_verification(incident)]),
        Section("Links", _build_list([Line(*link) for link in list_alert_links(incident)])),
        Section("Missing data", _build_list([Line(gap) for gap in context.gaps])),
    )
    document = Document(
        title=f"{subject}{location}",
        verdict=headline,
        tone=tone,
        summary=[
            (label, text if label in _STATEMENTS else text[:1].upper() + text[1:])
            for label, text in _build_summary(incident, past)
        ],
        figures=[*_build_figures(incident, impact)],
        sections=[section for section in sections if section.blocks],
        footer=(f"Incident {incident.key}, severity {incident.severity}, as of {format_datetime(now)}. Times are UTC."),
    )
    return redact_for_audience(document, incident)


def _build_list(lines: Sequence[Line], *, is_checklist: bool = False) -> list[Block]:
    """Return a bullet list or checklist block for the report; no block if there are no lines."""
    return [Items(lines, is_checklist)] if lines else []


def _list_notes(incident: Incident) -> Iterator[Line]:
    for note in incident.spec.notes or ():
        yield Line(f"{note.by}, {format_datetime(note.at)}: {' '.join(note.text.split())}")
    if (closure := incident.spec.closure) is not None:
        yield Line(f"Closed by {closure.by}, {format_datetime(closure.at)}: {closure.reason or 'no reason was given'}")


def list_markers(incident: Incident, context: ReportContext) -> list[Marker]:
    """Return the plot markers: changes, first alert, fixes, undos and the end."""
    target = str(incident.spec.target_ref)
    points = [
        Marker(edit.version.at, "change")
        for edit in context.changes
        if edit.ref == target and edit.change_type != "Created"
    ]
    if (began := began_at(incident)) is not None:
        points.append(Marker(began, "alert" if incident.spec.alerts else "opened", Tone.BAD))
    styles = {Reason.APPLIED: ("fix", Tone.GOOD), Reason.UNDONE: ("undo", Tone.BAD)}
    points += [
        Marker(entry.at, *styles[Reason(entry.reason)]) for entry in incident.status.timeline if entry.reason in styles
    ]
    if incident.status.finished_at is not None:
        points.append(Marker(incident.status.finished_at, "end"))
    # An undo that closes the Incident has two timeline entries.
    return sorted(dict.fromkeys(points), key=lambda marker: marker.at)


def _build_summary(incident: Incident, past: Sequence[Similar]) -> Iterator[tuple[str, str]]:
    """Yield the (label, text) rows of the report's summary, such as detection, cause and fix."""
    status, summary = incident.status, summarise(incident)
    yield "Summary", build_headline(incident)
    if root := get_root_incident(incident):
        yield "Part of", f"the outage of Incident {root}, with which the monthly report counts it"
    alerts = dict.fromkeys(alert.name or alert.fingerprint for alert in incident.spec.alerts)
    if source := ", ".join(alerts) or incident.spec.description.split("\n", 1)[0]:
        yield "Detected by", f"alert {source}" if alerts else source
    yield "Problem", summary.problem
    yield "Cause", summary.cause
    if status.hypotheses and describe_correction(incident):
        yield "Original diagnosis", read_summary(status.hypotheses[0])
    yield from build_forecast_rows(incident)
    if done := [describe_step(step) for step in _list_executed_steps(incident)]:
        is_applied = get_applied_attempt(incident) or get_lift(incident)
        yield "Applied" if is_applied else "Applied, then undone", "; ".join(done)
        yield from _describe_user_undo(incident)
    elif status.plan is not None and not status.plan.only_asks:
        label = "Recommended" if status.outcome in _RECOMMENDED else "Planned, not applied"
        yield label, "; ".join(describe_step(step) for step in status.plan.steps)
    yield "Done", summary.done
    yield from (row for row in summary.rows if row[0] in ("Opinion", "Why", "Caution"))
    yield "Next step", summary.next
    if past:
        yield "Seen before", "; ".join(text for _, text in iter_similar_rows(past))


def _describe_user_undo(incident: Incident) -> Iterator[tuple[str, str]]:
    """Yield who requested the undo, when and why, if a user did."""
    if (undo := get_user_undo(incident) or get_lift(incident)) is not None:
        at = incident.status.execution.attempts[-1].finished_at
        since = f" at {format_datetime(at)}" if at is not None else ""
        yield (
            "Lifted" if get_lift(incident) else "Undone",
            f"by {undo.requester}{since}: {undo.reason or 'no reason was given'}",
        )


def _list_executed_steps(incident: Incident) -> list[Step]:
    """Return the current plan's steps if it was executed. Earlier attempts appear in the Remediation section."""
    plan, attempts = incident.status.plan, incident.status.execution.attempts
    if not attempts:
        return []
    last = attempts[-1]
    if plan is None or plan.digest != last.plan_digest or last.outcome not in (StepOutcome.APPLIED, StepOutcome.UNDONE):
        return []
    return [step for step in plan.steps if step.action is not ActionName.ESCALATE]


def _name_start(incident: Incident) -> str:
    """Return the phrase for the event from which the report measures durations."""
    return "the first alert" if incident.spec.alerts else "the Incident's creation"


def _describe_duration(incident: Incident) -> Iterator[Figure]:
    """Yield the outage's duration if its end was confirmed, else the period that is known."""
    began, over, time = began_at(incident), get_outage_end(incident), get_outage_duration(incident)
    status, alerts = incident.status, incident.spec.alerts
    if began is not None and over is not None and time is not None and is_recovery_confirmed(incident):
        end = "recovery" if over == get_alerts_end(incident) else "the target was verified healthy"
        yield Figure(
            format_duration(time),
            f"from {_name_start(incident)} until {end}",
            f"{format_time_of_day(began)} to {format_time_of_day(over)}",
        )
        if alerts and (onset := get_onset(incident)) is not None and onset < began:
            period = f"{format_time_of_day(onset)} to {format_time_of_day(over)}"
            yield Figure(format_duration(over - onset), f"from the failure's onset until {end}", period)
    elif time is not None:
        yield Figure(format_duration(time), "until the alerts stopped firing", "recovery was not confirmed")
    elif began is not None and status.finished_at is not None:
        end = "escalation" if needs_manual_action(incident) else "the Incident was closed"
        end = "a fix was recommended" if status.outcome is Outcome.RECOMMENDED else end
        firing = any(alert.status is AlertStatus.FIRING for alert in alerts)
        basis = "the alert was still firing" if firing else "recovery was not confirmed"
        yield Figure(format_duration(status.finished_at - began), f"until {end}", basis)


def _build_figures(incident: Incident, impact: Impact | None) -> Iterator[Figure]:
    """Yield the report's headline numbers: duration, cost, time to the first change and users involved."""
    yield from _describe_duration(incident)
    began = began_at(incident)
    if impact is not None and impact.money is not None:
        money = impact.money
        yield Figure(f"{money.value} {money.unit}", "estimated cost", f"{money.low} to {money.high}")
    applied = next((entry.at for entry in incident.status.timeline if entry.reason == Reason.APPLIED), None)
    if began is not None and applied is not None:
        yield Figure(format_duration(applied - began), f"from {_name_start(incident)} to the first change")
    if is_manual(incident):
        yield Figure("1", "person opened it")
    claim = incident.spec.claim
    if claim is not None:
        yield Figure("1", "person claimed it", claim.by)
    deciders = [name for name in list_involved_users(incident) if claim is None or name != claim.by]
    if deciders:
        yield Figure(
            str(len(deciders)), "person decided" if len(deciders) == 1 else "people decided", ", ".join(deciders)
        )
    elif claim is None and needs_manual_action(incident):
        yield Figure("0", "responders claimed it")
    elif incident.status.outcome in (Outcome.REMEDIATED, Outcome.PREVENTED) and not involves_human(incident):
        yield Figure("0", "manual actions needed")


def _build_impact(impact: Impact | None, avoided: Sequence[str] | None) -> Iterator[Block]:
    """Yield the impact table, with the range, formula and source of each estimate."""
    parts = (
        {}
        if impact is None
        else {
            "User impact" if impact.minutes is not None and impact.minutes.is_measured else "Duration": impact.minutes,
            "Failed requests": impact.failed,
            "Affected users": impact.users,
            "Cost": impact.money,
            "Error budget": impact.error_budget,
        }
    )
    rows = [
        (
            name,
            f"{part.value} {part.unit}",
            f"{part.low} to {part.high}" if part.low != part.high else "",
            part.formula,
            part.source,
        )
        for name, part in parts.items()
        if part is not None
    ]
    if rows or avoided:
        yield Table(("", "Estimate", "Range", "Calculation", "Source"), [*rows, *([avoided] if avoided else [])])
    yield from _build_list([Line(why) for why in (impact.unknown if impact is not None else [])])


def _build_avoided_row(incident: Incident, records: Sequence[Record]) -> Sequence[str] | None:
    """Return the impact table's row for avoided downtime, or None if the data does not support one."""
    time, impact = get_outage_duration(incident), incident.status.impact
    if (
        time is None
        or not (get_applied_attempt(incident) or get_lift(incident))
        or incident.status.outcome not in RECOVERED_OUTCOMES
    ):
        return None
    if impact is None or (impact.minutes and not (impact.minutes.is_measured and float(impact.minutes.value))):
        return None
    baseline = find_manual_baseline(records, incident.metadata.namespace or "", incident.status.cause, impact.by_hand)
    saving = baseline.avoided([time]) if baseline is not None else None
    if baseline is None or saving is None or not saving.time:
        return None
    formula = (
        f"{format_duration(baseline.median)} typical manual recovery time, minus {format_duration(time)} for this "
        "Incident"
    )
    return "Avoided", format_signed_duration(saving.time), saving.range_text, formula, baseline.basis


def _build_timeline(incident: Incident, context: ReportContext) -> Iterator[Table]:
    began = began_at(incident)
    entries = [*build_readable_timeline(incident), *(_as_entry(edit) for edit in context.changes[:_MAX_CHANGES])]
    entries.sort(key=lambda entry: entry.at)
    alert_names = {entry.message: alert.name or alert.fingerprint for alert, entry in iter_alert_entries(incident)}
    cause_prefixes = [f"{hypothesis.summary} → " for hypothesis in incident.status.hypotheses[:1]]
    rows: list[tuple[str, str, str, str, str]] = []
    for alerts, group in groupby(entries, key=lambda e: e.reason if e.reason in (FIRED, RESOLVED) else id(e)):
        first, *others = group
        if alerts in (FIRED, RESOLVED):
            details = _summarise_alerts([first, *others], alert_names)
        else:
            details = first.message
            for repeated in (*cause_prefixes, *(row[-1] for row in rows[-1:])):
                details = details.replace(f" ({repeated})", "").replace(repeated, "") if repeated else details
        since = _format_offset(first.at, began)
        rows.append(
            (
                format_time_on_day(first.at, began or first.at),
                since,
                first.actor,
                split_camel_case(first.reason),
                _truncate(details),
            )
        )
    if len(rows) > _MAX_ENTRIES:
        omitted = f"{len(rows) - _MAX_ENTRIES} more entries"
        rows[_MAX_ENTRIES // 2 : -_MAX_ENTRIES // 2] = [("…", "", "", omitted, "")]
    if rows:
        yield Table(("Time", "Offset", "Actor", "Event", "Details"), rows)


def _summarise_alerts(entries: Sequence[TimelineEntry], alert_names: dict[str, str]) -> str:
    """Summarise alert entries, for example ``KubePodCrashLooping (5), KubePodNotReady, until 12:04:05Z``."""
    names = Counter(alert_names.get(entry.message, entry.message) for entry in entries)
    labels = [f"{name} ({count})" if count > 1 else name for name, count in names.items()]
    is_spread_out = entries[-1].at - entries[0].at >= _SIMULTANEOUS_WINDOW
    return ", ".join([*labels, f"until {format_time_of_day(entries[-1].at)}"] if is_spread_out else labels)


def _truncate(text: str) -> str:
    return text if len(text) <= _MAX_TEXT_LENGTH else f"{text[:_MAX_TEXT_LENGTH].rsplit(' ', 1)[0]} …"


def _as_entry(edit: ObjectChange) -> TimelineEntry:
    """Convert an edit from the change journal to a timeline entry."""
    summary = "; ".join(str(difference) for difference in edit.differences[:2])
    by, undone = get_tool_name(edit.version.by) if edit.version.by else "", edit.version.undone_for
    message = f"{edit.ref} {f'undone for {undone}: ' if undone else ''}{summary}".strip()
    return TimelineEntry(at=edit.version.at, actor=by[:256], reason=edit.change_type, message=message[:1024])


def _format_offset(at: datetime, started_at: datetime | None) -> str:
    """Format a time as an offset from the first alert."""
    if started_at is None:
        return ""
    return f"+{format_age(at - started_at)}" if at >= started_at else f"-{format_age(started_at - at)}"


def _build_cause(incident: Incident) -> Iterator[Block]:
    """Yield the report's root cause section: top hypothesis, its evidence, alternatives and missing data."""
    status = incident.status
    if correction := describe_correction(incident):
        yield Prose(f"{correction.rstrip('.')}. The original diagnosis follows.")
    for rank, hypothesis in enumerate(status.hypotheses):
        if rank == 0:
            at = f" in {hypothesis.object}" if hypothesis.object is not None else ""
            yield Prose(f"{split_camel_case(hypothesis.cause)}{at} ({describe_certainty(hypothesis)}).")
            if hypothesis.explanation and hypothesis.explanation.link:
                yield Prose(join_sentences([hypothesis.explanation.link]))
            if hypothesis.evidence:
                yield Table(
                    ("Evidence", "Source"),
                    [(without_plot(citation.value), describe_source(citation)) for citation in hypothesis.evidence],
                )
    if others := status.hypotheses[1:]:
        yield Items(
            [Line(f"{split_camel_case(other.cause)} ({describe_certainty(other)})", other.summary) for other in others]
        )
    if status.rule_matches:
        yield Items([Line(*row) for row in format_advice(status.rule_matches)])
    if status.gaps:
        yield Items([Line("Could not be read", gap) for gap in status.gaps])


def _build_preceding_changes(changes: Sequence[ObjectChange], started_at: datetime, start: str) -> list[Block]:
    """Return a diff for each edit, followed by a list of created and deleted objects."""
    blocks: list[Block] = []
    for edit in [edit for edit in changes if edit.change_type not in _WITHOUT_FIELDS][:_MAX_CHANGES]:
        unseen = edit.explain_missing_diff()
        lines = [("", unseen)] if unseen else [("", str(difference)) for difference in edit.differences[:_MAX_FIELDS]]
        title = f"{edit.ref}, {edit.summary} {format_duration(started_at - edit.version.at)} before {start}"
        blocks.append(Diff(title, lines))
    lifecycle_edits = [edit for edit in changes if edit.change_type in _WITHOUT_FIELDS]
    if lifecycle_edits:
        lines_ = [
            Line(f"{edit.ref}, {edit.change_type.lower()} {format_duration(started_at - edit.version.at)} before")
            for edit in lifecycle_edits
        ]
        blocks.append(Items(lines_[:_MAX_CHANGES]))
    return blocks


def _build_remediation(incident: Incident) -> Iterator[Block]:
    """Yield the report's section on each remediation attempt and any unapplied plan, with diffs."""
    status = incident.status
    for number, attempt in enumerate(status.execution.attempts, 1):
        by = f" by {describe_origin(attempt, 'runbook ')}" if attempt.runbook else ""
        result = split_camel_case(get_attempt_state(attempt))
        heading = f"Attempt {number}{by}, {format_datetime(attempt.started_at)}: {result}"
        yield Prose(f"{heading}. {attempt.message}".rstrip(". ") + ".")
        yield from _build_diffs(attempt.steps)
        for run in attempt.runs:
            yield Diff(f"The {run}", [("", line) for line in run.log.splitlines() or ["(no log)"]])
    plan = status.plan
    if (
        plan is not None
        and not plan.only_asks
        and plan.digest not in {a.plan_digest for a in status.execution.attempts}
    ):
        why = f" {plan.proposal_reason}" if plan.proposal_only else ""
        yield Prose(f"Planned by {describe_origin(plan, 'runbook ')}, but not applied.{why}")
        if status.outcome in _NOT_APPLIED and not plan.proposal_only:
            yield from _build_list([Line("To apply it", command) for command in list_commands(plan)])
        yield from _build_diffs(plan.steps)


def _build_diffs(steps: Sequence[Step | StepRecord]) -> Iterator[Block]:
    yield from (Prose(note.replace("`", "")) for note in dict.fromkeys(map(explain_missing_diff, steps)) if note)
    for step in (step for step in steps if step.delegation is None):
        lines = [line for field in build_step_diff(step)[:_MAX_FIELDS] for line in field]
        if lines:
            after = f", {split_camel_case(step.outcome).lower()}" if isinstance(step, StepRecord) else ""
            yield Diff(f"{split_camel_case(step.action)}, {get_written_object(step)}{after}", lines)


def _build_votes(incident: Incident) -> Iterator[Block]:
    """Yield the report's section on the agents' votes, earlier voting rounds and the approver."""
    consensus, approval = incident.status.consensus, incident.status.approval
    if consensus.round:
        yield Prose(f"Round {consensus.round}: {describe_votes(consensus, list_members(incident))}.")
        yield Table(("Agent", "Vote", "Reason"), [*_build_vote_rows(consensus)])
    if consensus.history:
        yield Items([_describe_round(past_round) for past_round in consensus.history])
    if approval is not None and approval.decided_by:
        yield Prose(f"Decided by {approval.decided_by}.")


def _describe_round(past_round: PastRound) -> Line:
    tally = f"{past_round.approvals} for, {past_round.rejections} against"
    return Line(
        f"Round {past_round.round}, runbook {past_round.runbook}: {split_camel_case(past_round.decision)}, {tally}",
        past_round.message,
    )


def _build_vote_rows(consensus: Consensus) -> Iterator[tuple[str, str, str]]:
    """Yield one row per agent, with dissenting and missing votes first."""
    votes = {vote.agent: vote for vote in consensus.votes}
    rows = []
    for member in consensus.members:
        vote = None if member.quarantined else votes.get(member.agent)
        reason = _truncate(f"{split_camel_case(vote.reason)}: {vote.message}".rstrip(": ")) if vote is not None else ""
        rows.append(
            (
                vote is not None and vote.decision is Decision.APPROVE,
                member.agent,
                vote.decision.value if vote else "none",
                reason,
            )
        )
    yield from ((agent, decision, reason) for _, agent, decision, reason in sorted(rows, key=lambda row: row[0]))


def _build_verification(incident: Incident) -> Iterator[Block]:
    """Yield the report's table of verification checks, and the result of checking an undo."""
    verification = incident.status.verification
    if verification is None:
        return
    yield Table(
        ("Check", "Result", "Details"),
        [(split_camel_case(c.name), c.result.value, c.message) for c in verification.checks],
    )
    if verification.undo_checked is not None:
        yield Prose(f"Check that the undo restored the previous state: {verification.undo_checked}.")


def _list_open_questions(incident: Incident) -> Iterator[str]:
    """Yield the questions that the team must answer in the post-mortem."""
    yield "What did users notice, and since when?"
    yield "Is the cause above complete? What were the contributing factors?"
    if incident.status.outcome in (Outcome.ROLLED_BACK, Outcome.INCONCLUSIVE, Outcome.ESCALATED, Outcome.EXPIRED):
        yield "How and when was the problem fixed, and what would have made that faster?"
    yield "Who owns each action item, and when is it due?"

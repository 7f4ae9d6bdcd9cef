"""The report about one Incident: the draft of a post-mortem, without blame. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from itertools import groupby

from incident_commander.api.impact import Impact
from incident_commander.api.incident import (
    AlertStatus,
    Consensus,
    Incident,
    Outcome,
    PastRound,
    Phase,
    StepOutcome,
    StepRecord,
    TimelineEntry,
)
from incident_commander.api.outcomes import Tone
from incident_commander.api.plan import ActionName, Step
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Decision
from incident_commander.api.stored_text import strip_rejected_plans
from incident_commander.evidence.authors import tool
from incident_commander.evidence.edited import Edited
from incident_commander.evidence.series import without_plot
from incident_commander.history.audience import redact_for_audience
from incident_commander.history.memory import pattern_of, similar
from incident_commander.history.record import Record
from incident_commander.history.reports.by_hand import ALONE, usual
from incident_commander.history.reports.curves import curves
from incident_commander.history.reports.document import (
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
from incident_commander.history.reports.drafted import drafted
from incident_commander.history.reports.lessons import lessons
from incident_commander.history.reports.surroundings import Surroundings
from incident_commander.history.reports.verdicts import (
    get_alerts_end,
    has_changes,
    involves_human,
    is_manual,
    is_recovery_confirmed,
    lasted,
    left_to_people,
    over_at,
    people,
    standing,
    taken_back,
    verdict,
)
from incident_commander.history.words.citations import where
from incident_commander.history.words.commands import commands
from incident_commander.history.words.plans import step_in_words, votes_in_words, written
from incident_commander.history.words.seen_before import seen_before
from incident_commander.history.words.story import FIRED, RESOLVED, began_at, story
from incident_commander.history.words.text import clock, duration, moment, spaced, span, when
from incident_commander.ports import Similar

_MOST_CHANGES, _MOST_ENTRIES, _MOST_FIELDS = 12, 60, 40
_LONGEST = 240
"""Characters of an entry of the timeline, or of why somebody votes as they do."""
_AT_ONCE = timedelta(minutes=1)
_WITHOUT_FIELDS = frozenset({"Created", "Deleted"})
_RECOMMENDED = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED, Outcome.REJECTED})
_NOT_CARRIED_OUT = frozenset({Outcome.RECOMMENDED, Outcome.EXPIRED})


def incident_report(
    incident: Incident, around: Surroundings, now: datetime, records: Sequence[Record] = ()
) -> Document:
    """What happened, why, what was done, what it cost, and what is to be done.

    ``records``: of ended ones, to compare it with. A report is passed on, so those of its own namespace alone count.
    """
    before = [record for record in records if record.namespace == incident.metadata.namespace]
    pattern = pattern_of(incident)
    past = similar(pattern, before) if pattern is not None else []
    status, ref = incident.status, incident.spec.target_ref
    said, tone = verdict(incident)
    about = f"{ref.kind} {ref.name}" if ref is not None else status.alert or incident.metadata.name
    namespace = ref.namespace if ref is not None else incident.metadata.namespace
    place = f" in {namespace}" if namespace else ""
    plots = curves(around, markers(incident, around))
    sections = (
        Section("What it looked like", plots[:1]),
        Section("What it cost", [*_cost(incident.status.impact, _avoided(incident, before))]),
        Section("Cause", [*_cause(incident), *plots[1:]]),
        Section("What was changed before", _changed(around.changes, began_at(incident) or now, _name_start(incident))),
        Section("What was changed to mend it" if has_changes(incident) else "What was planned", [*_changes(incident)]),
        Section("So that it does not come back", _list(lessons(incident, around), to_do=True)),
        Section("To be added by people", _list([Line(one) for one in _questions(incident)], to_do=True)),
        Section("Draft by a language model, to be checked", [*drafted(incident.status.explanation)]),
        Section("Timeline", [*_timeline(incident, around)]),
        Section("Who agreed", [*_votes(incident)]),
        Section("How it was measured", [*_measured(incident)]),
        Section("What this report could not see", _list([Line(gap) for gap in around.gaps])),
    )
    document = Document(
        title=f"{about}{place}",
        verdict=said,
        tone=tone,
        summary=[(asked, answer[:1].upper() + answer[1:]) for asked, answer in _summary(incident, past)],
        figures=[*_figures(incident)],
        sections=[section for section in sections if section.blocks],
        footer=f"Incident {incident.key}, severity {incident.spec.severity}, as of {moment(now)}. Times are UTC.",
    )
    return redact_for_audience(document, incident)


def _list(lines: Sequence[Line], *, to_do: bool = False) -> list[Block]:
    return [Items(lines, to_do)] if lines else []


def markers(incident: Incident, around: Surroundings) -> list[Marker]:
    """The moments that a plot shows."""
    about = str(incident.spec.target_ref)
    found = [
        Marker(edit.version.at, "change") for edit in around.changes if edit.ref == about and edit.what != "Created"
    ]
    if (began := began_at(incident)) is not None:
        found.append(Marker(began, "alert" if incident.spec.alerts else "opened", Tone.BAD))
    shown = {Reason.APPLIED: ("fix", Tone.GOOD), Reason.UNDONE: ("undo", Tone.BAD)}
    found += [
        Marker(entry.at, *shown[Reason(entry.reason)]) for entry in incident.status.timeline if entry.reason in shown
    ]
    if incident.status.finished_at is not None:
        found.append(Marker(incident.status.finished_at, "end"))
    return sorted(found, key=lambda marker: marker.at)


def _summary(incident: Incident, past: Sequence[Similar]) -> Iterator[tuple[str, str]]:
    status = incident.status
    alerts = dict.fromkeys(alert.name or alert.fingerprint for alert in incident.spec.alerts)
    if noticed := ", ".join(alerts) or incident.spec.description.split("\n", 1)[0]:
        yield "Noticed by", f"alert {noticed}" if alerts else noticed
    first = status.hypotheses[0] if status.hypotheses else None
    yield "Why", f"{first.summary} ({first.confidence}% sure)" if first is not None else "not known"
    if done := [step_in_words(step) for step in _steps_done(incident)]:
        stands = standing(incident) is not None
        yield "Done" if stands else "Done, and taken back", "; ".join(done)
        yield from _taken_back(incident)
    elif status.plan is not None and not status.plan.only_asks:
        asked = "Recommended" if status.outcome in _RECOMMENDED else "Planned, not done"
        yield asked, "; ".join(step_in_words(step) for step in status.plan.steps)
    if status.phase is Phase.AWAITING_APPROVAL and status.approval is not None and status.approval.expires_at:
        command = f"kubectl incident approve {incident.metadata.name} -n {incident.metadata.namespace}"
        until = moment(status.approval.expires_at)
        yield "Waits for", f"a person, until {until}; after that nothing is done. To decide: {command} (or reject)"
    if status.phase is Phase.ESCALATED:
        yield "Left to do", _left(incident)
    if past:
        yield "Seen before", "; ".join(said for _, said in seen_before(past))


def _taken_back(incident: Incident) -> Iterator[tuple[str, str]]:
    """By whom, when and why, where a person wanted it so."""
    if (undo := taken_back(incident)) is not None:
        at = incident.status.execution.attempts[-1].finished_at
        since = f" at {moment(at)}" if at is not None else ""
        yield "Taken back", f"by {undo.requester}{since}: {undo.reason or 'no reason was given'}"


def _steps_done(incident: Incident) -> list[Step]:
    """Steps of the plan, if it was carried out. What an earlier plan did stands further below."""
    plan, attempts = incident.status.plan, incident.status.execution.attempts
    if not attempts:
        return []
    last = attempts[-1]
    if plan is None or plan.digest != last.plan_digest or last.outcome not in (StepOutcome.APPLIED, StepOutcome.UNDONE):
        return []
    return [step for step in plan.steps if step.action is not ActionName.ESCALATE]


def _left(incident: Incident) -> str:
    """The advice of an escalation, without what was weighed and not proposed, and without the cause."""
    status = incident.status
    if status.outcome is Outcome.EXPIRED:
        return "Decide about what was recommended, or mend it in another way."
    told = strip_rejected_plans(status.message)
    for known in status.hypotheses[:1]:
        told = told.replace(f": {known.summary}", "") if known.summary else told
    return told


def _name_start(incident: Incident) -> str:
    return "the first alert" if incident.spec.alerts else "the Incident's creation"


def _describe_duration(incident: Incident) -> Iterator[Figure]:
    """Yield the outage's duration if its end was confirmed, else the period that is known."""
    began, over, time = began_at(incident), over_at(incident), lasted(incident)
    status, alerts = incident.status, incident.spec.alerts
    if began is not None and over is not None and time is not None and is_recovery_confirmed(incident):
        end = "it was over" if over == get_alerts_end(incident) else "it was verified healthy"
        yield Figure(span(time), f"from {_name_start(incident)} until {end}", f"{clock(began)} to {clock(over)}")
    elif time is not None:
        yield Figure(span(time), "until the alerts stopped firing", "recovery was not confirmed")
    elif began is not None and status.finished_at is not None:
        end = "it was left to people" if left_to_people(incident) else "the Incident was closed"
        end = "a fix was recommended" if status.outcome is Outcome.RECOMMENDED else end
        firing = any(alert.status is AlertStatus.FIRING for alert in alerts)
        basis = "the alert still fired" if firing else "recovery was not confirmed"
        yield Figure(span(status.finished_at - began), f"until {end}", basis)


def _figures(incident: Incident) -> Iterator[Figure]:
    yield from _describe_duration(incident)
    began = began_at(incident)
    impact = incident.status.impact
    if impact is not None and impact.money is not None:
        money = impact.money
        yield Figure(f"{money.value} {money.unit}", "estimated cost", f"{money.low} to {money.high}")
    applied = next((entry.at for entry in incident.status.timeline if entry.reason == Reason.APPLIED), None)
    if began is not None and applied is not None:
        yield Figure(span(applied - began), f"from {_name_start(incident)} to the first change")
    if is_manual(incident):
        yield Figure("1", "person opened it")
    claim = incident.spec.claim
    if claim is not None:
        yield Figure("1", "person took it over", claim.by)
    named = [name for name in people(incident) if claim is None or name != claim.by]
    if named:
        yield Figure(str(len(named)), "person decided" if len(named) == 1 else "people decided", ", ".join(named))
    elif claim is None and left_to_people(incident):
        yield Figure("Nobody", "claimed it")
    elif incident.status.outcome in (Outcome.REMEDIATED, Outcome.PREVENTED) and not involves_human(incident):
        yield Figure("Nobody", "had to do anything")


def _cost(impact: Impact | None, avoided: Sequence[str] | None) -> Iterator[Block]:
    """Each figure with how far it may be off, and how it was worked out."""
    parts = (
        {}
        if impact is None
        else {
            "Felt for" if impact.minutes is not None and impact.minutes.is_measured else "Duration": impact.minutes,
            "Failed requests": impact.failed,
            "People hit": impact.users,
            "Money": impact.money,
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
        yield Table(
            ("", "Estimate", "Between", "How it was worked out", "From"), [*rows, *([avoided] if avoided else [])]
        )
    yield from _list([Line(why) for why in (impact.unknown if impact is not None else [])])


def _avoided(incident: Incident, records: Sequence[Record]) -> Sequence[str] | None:
    """A row like those of the cost; None where nothing can be claimed."""
    time, impact = lasted(incident), incident.status.impact
    if time is None or standing(incident) is None or incident.status.outcome not in ALONE:
        return None
    if impact is None or (impact.minutes and not (impact.minutes.is_measured and float(impact.minutes.value))):
        return None
    people = usual(records, incident.metadata.namespace or "", incident.status.cause, impact.by_hand)
    found = people.avoided([time]) if people is not None else None
    if people is None or found is None or not found.time:
        return None
    formula = f"{span(people.half)} that people usually take on their own, less the {span(time)} that this one took"
    return "Avoided", span(found.time), found.between, formula, people.basis


def _timeline(incident: Incident, around: Surroundings) -> Iterator[Table]:
    began = began_at(incident)
    entries = [*story(incident), *(_as_entry(edit) for edit in around.changes[:_MOST_CHANGES])]
    entries.sort(key=lambda entry: entry.at)
    known = [f"{found.summary} → " for found in incident.status.hypotheses[:1]]
    rows: list[tuple[str, str, str, str, str]] = []
    for alerts, together in groupby(entries, key=lambda e: e.reason if e.reason in (FIRED, RESOLVED) else id(e)):
        first, *others = together
        if alerts in (FIRED, RESOLVED):
            what = _alerts([first, *others])
        else:
            what = first.message
            for said in (*known, *(row[-1] for row in rows[-1:])):
                what = what.replace(f" ({said})", "").replace(said, "") if said else what
        since = _since(first.at, began)
        rows.append((when(first.at, began or first.at), since, first.actor, spaced(first.reason), _cut(what)))
    if len(rows) > _MOST_ENTRIES:
        left_out = f"{len(rows) - _MOST_ENTRIES} more entries"
        rows[_MOST_ENTRIES // 2 : -_MOST_ENTRIES // 2] = [("…", "", "", left_out, "")]
    if rows:
        yield Table(("Time", "", "Who", "What", ""), rows)


def _alerts(entries: Sequence[TimelineEntry]) -> str:
    """``KubePodCrashLooping (5), KubePodNotReady, until 12:04:05Z``."""
    names = Counter(re.split(r" \(|, which fired since", entry.message, maxsplit=1)[0] for entry in entries)
    told = [f"{name} ({count})" if count > 1 else name for name, count in names.items()]
    lasted_on = entries[-1].at - entries[0].at >= _AT_ONCE
    return ", ".join([*told, f"until {clock(entries[-1].at)}"] if lasted_on else told)


def _cut(text: str) -> str:
    return text if len(text) <= _LONGEST else f"{text[:_LONGEST].rsplit(' ', 1)[0]} …"


def _as_entry(edit: Edited) -> TimelineEntry:
    told = "; ".join(str(difference) for difference in edit.differences[:2])
    by, undone = tool(edit.version.by) if edit.version.by else "", edit.version.undone_for
    message = f"{edit.ref} {f'taken back for {undone}: ' if undone else ''}{told}".strip()
    return TimelineEntry(at=edit.version.at, actor=by[:256], reason=edit.what, message=message[:1024])


def _since(at: datetime, began: datetime | None) -> str:
    """Before or after the first alert."""
    if began is None:
        return ""
    return f"+{duration(at - began)}" if at >= began else f"-{duration(began - at)}"


def _cause(incident: Incident) -> Iterator[Block]:
    status = incident.status
    for place, found in enumerate(status.hypotheses):
        if place == 0:
            at = f" in {found.object}" if found.object is not None else ""
            yield Prose(f"{spaced(found.cause)}{at}, {found.confidence}% sure.")  # ``_summary`` has the sentence
            if found.evidence:
                yield Table(
                    ("What stood there", "Where"),
                    [(without_plot(cited.value), where(cited)) for cited in found.evidence],
                )
    if others := status.hypotheses[1:]:
        yield Items([Line(f"Less likely: {spaced(one.cause)} ({one.confidence}%)", one.summary) for one in others])
    if status.gaps:
        yield Items([Line("Could not be read", gap) for gap in status.gaps])


def _changed(changes: Sequence[Edited], began: datetime, start: str) -> list[Block]:
    """A diff for each change, and what is new in a list."""
    shown: list[Block] = []
    for edit in [edit for edit in changes if edit.what not in _WITHOUT_FIELDS][:_MOST_CHANGES]:
        unseen = edit.unseen()
        lines = [("", unseen)] if unseen else [("", str(one)) for one in edit.differences[:_MOST_FIELDS]]
        title = f"{edit.ref}, {edit.said} {span(began - edit.version.at)} before {start}"
        shown.append(Diff(title, lines))
    whole = [edit for edit in changes if edit.what in _WITHOUT_FIELDS]
    if whole:
        lines_ = [Line(f"{edit.ref}, {edit.what.lower()} {span(began - edit.version.at)} before") for edit in whole]
        shown.append(Items(lines_[:_MOST_CHANGES]))
    return shown


def _changes(incident: Incident) -> Iterator[Block]:
    status = incident.status
    for number, attempt in enumerate(status.execution.attempts, 1):
        by = f" by runbook {attempt.runbook}" if attempt.runbook else ""
        said = f"Attempt {number}{by}, {moment(attempt.started_at)}: {spaced(attempt.outcome)}"
        yield Prose(f"{said}. {attempt.message}".rstrip(". ") + ".")
        yield from _diffs(attempt.steps)
    plan = status.plan
    if (
        plan is not None
        and not plan.only_asks
        and plan.digest not in {a.plan_digest for a in status.execution.attempts}
    ):
        why = f" {plan.proposal_reason}" if plan.proposal_only else ""
        yield Prose(f"Planned by runbook {plan.runbook}, and not carried out.{why}")
        if status.outcome in _NOT_CARRIED_OUT and not plan.proposal_only:
            yield from _list([Line("To carry it out", command) for command in commands(plan)])
        yield from _diffs(plan.steps)


def _diffs(steps: Sequence[Step | StepRecord]) -> Iterator[Diff]:
    for step in steps:
        lines = [line for field in written(step)[:_MOST_FIELDS] for line in field]
        if lines:
            after = f", {spaced(step.outcome).lower()}" if isinstance(step, StepRecord) else ""
            yield Diff(f"{spaced(step.action)}, {step.target}{after}", lines)


def _votes(incident: Incident) -> Iterator[Block]:
    consensus, approval = incident.status.consensus, incident.status.approval
    if consensus.round:
        yield Prose(f"Round {consensus.round}: {votes_in_words(consensus)}.")
        yield Table(("Agent", "Vote", "Why"), [*_ballots(consensus)])
    if consensus.history:
        yield Items([_past(one) for one in consensus.history])
    if approval is not None and approval.decided_by:
        yield Prose(f"Decided by {approval.decided_by}.")


def _past(one: PastRound) -> Line:
    counted = f"{one.approvals} for, {one.rejections} against"
    return Line(f"Round {one.round}, runbook {one.runbook}: {spaced(one.decision)}, {counted}", one.message)


def _ballots(consensus: Consensus) -> Iterator[tuple[str, str, str]]:
    """Dissent first."""
    votes = {vote.agent: vote for vote in consensus.votes}
    rows = []
    for member in consensus.members:
        vote = None if member.quarantined else votes.get(member.agent)
        why = _cut(f"{spaced(vote.reason)}: {vote.message}".rstrip(": ")) if vote is not None else ""
        rows.append(
            (
                vote is not None and vote.decision is Decision.APPROVE,
                member.agent,
                vote.decision.value if vote else "none",
                why,
            )
        )
    yield from ((agent, said, why) for _, agent, said, why in sorted(rows, key=lambda row: row[0]))


def _measured(incident: Incident) -> Iterator[Block]:
    measured = incident.status.verification
    if measured is None:
        return
    yield Table(("Check", "Result", "Found"), [(spaced(c.name), c.result.value, c.message) for c in measured.checks])
    if measured.undo_checked is not None:
        yield Prose(f"Whether everything is as it was before, after the undo: {measured.undo_checked}.")


def _questions(incident: Incident) -> Iterator[str]:
    """What no machine knows."""
    yield "What did users notice, and since when?"
    yield "Is the cause above the whole cause? What made it possible?"
    if incident.status.outcome in (Outcome.ROLLED_BACK, Outcome.INCONCLUSIVE, Outcome.ESCALATED, Outcome.EXPIRED):
        yield "How was it mended in the end, when, and what would have helped to do that sooner?"
    yield "Who does each of the things above, and until when?"

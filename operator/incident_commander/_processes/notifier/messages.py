"""The content of notifications: the problem, its cause and the next step. Pure."""

import hashlib
import re
import textwrap
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from types import MappingProxyType

from incident_commander._core.ports import Notice
from incident_commander._core.ports.destination import Escalation
from incident_commander._facts.kube.fields import parse_moment
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.text.phrases import format_age
from incident_commander._fixes.actions.differences import list_line_changes
from incident_commander._fixes.guards.past_attempts import may_have_written
from incident_commander._processes.notifier.last_change import LastChanges
from incident_commander._processes.notifier.links import expand_links
from incident_commander._processes.notifier.pages import (
    OFFERED,
    RECOVERED,
    REMINDER,
    SILENCED,
    is_unpaged,
    last_phase_entry,
    page_effect,
    paging_event,
)
from incident_commander._processes.notifier.proposed_fix import add_proposed_fix, defuse_markup
from incident_commander._reporting.formatting.blast_radius import describe_blast_radius
from incident_commander._reporting.formatting.citations import describe_source, find_error
from incident_commander._reporting.formatting.git import (
    describe_commit,
    iter_git_facts,
)
from incident_commander._reporting.formatting.headline import build_headline
from incident_commander._reporting.formatting.links import split_link
from incident_commander._reporting.formatting.members import list_members
from incident_commander._reporting.formatting.plans import (
    describe_changes,
    describe_field,
    describe_step,
    describe_votes,
)
from incident_commander._reporting.formatting.story import describe_status
from incident_commander._reporting.history.attempts import AttemptState, get_attempt_state, has_undoable_change
from incident_commander._reporting.history.attention import find_waiting_page, needs_attention
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.history.current import describe_correction
from incident_commander._reporting.reports.verdicts import get_closure, is_mitigated
from incident_commander._reporting.summary import list_reverts, summarise
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import (
    describe_certainty,
    list_quotable_evidence,
    read_summary,
    state_cause,
)
from incident_commander.api.impact import Impact
from incident_commander.api.incident import Incident, Outcome, Phase, TimelineEntry
from incident_commander.api.names import ANNOTATION_RESTARTED_AT, ANNOTATION_RETRIED_AT
from incident_commander.api.notification_policy import NotificationEvent as Event
from incident_commander.api.outcomes import OUTCOMES
from incident_commander.api.paging import PageState, Problem
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Citation, CitationKind, Hypothesis, Severity
from incident_commander.api.stored_text import strip_rejected_plans

_MAX_EVIDENCE_LINES, _MAX_CHANGE_LINES, _MAX_TEXT_LENGTH = 2, 3, 160
_MAX_CAUSE_LENGTH = 280
_NO_CHANGES = LastChanges()
_MAX_DIGEST_LINES = 8
"""The number of Incidents listed in a digest."""
_OPEN_PLAN_EVENTS = (Event.APPROVAL_REQUIRED, Event.RECOMMENDED, Event.ACTING, REMINDER, OFFERED)
"""Events for which the votes on the plan are still relevant."""
_ESCALATION_EVENTS = (Event.ESCALATED, Event.ENDED, REMINDER)
_SUMMARISED_EVENTS = (*Event, REMINDER, OFFERED)
"""The other events add one fact to a thread, such as a recovery or a report."""
_PREFERRED_EVIDENCE = (CitationKind.LOG, CitationKind.EVENT, CitationKind.METRIC, CitationKind.ALERT)
"""The kinds of evidence that are easiest to read, best first. Object fields are the fallback."""
_REDACTION_MARKER = re.compile(r"\[REDACTED:[^\]]*\]")
_ATTEMPT_PREFIXES = {
    AttemptState.APPLIED: "(applied) ",
    AttemptState.UNDONE: "(applied, then undone) ",
    AttemptState.LIFTED: "(applied, then lifted) ",
    AttemptState.REFUSED: "(not applied) ",
    AttemptState.FAILED: "(failed) ",
}


def build_notice(
    incident: Incident,
    serial: int,
    event: str,
    now: datetime,
    links: Mapping[str, str] = MappingProxyType({}),
    changes: LastChanges = _NO_CHANGES,
) -> Notice:
    """Build the notice for a timeline entry. A delayed notice describes the state at the time of the entry.

    ``links`` holds URL templates by name.
    """
    meta, status, plan = incident.metadata, incident.status, incident.status.plan
    entry = next(entry for entry in status.timeline if entry.serial == serial)
    if entry.reason == Reason.RELATED:  # It updates the escalation before it.
        entry = next((e for e in reversed(status.timeline) if e.phase and (e.serial or 0) < serial), entry)
    if (
        plan is not None
        and status.failure
        and plan.issued_at < (status.failure.changed_at or plan.issued_at) <= entry.at
    ):
        plan = plan if status.consensus.round > status.earlier_rounds else None  # It was made for an earlier failure.
    is_current = entry in (last_phase_entry(incident), next((e for e in reversed(status.timeline) if e.phase), None))
    if event == Event.ACTING and status.phase is Phase.VERIFYING:  # The write usually ends before this is sent.
        is_current = not any(e.phase is Phase.EXECUTING and (e.serial or 0) > serial for e in status.timeline)
    expires_at = status.approval.expires_at if status.approval is not None and is_current else None
    act_by = expires_at if entry.phase is Phase.AWAITING_APPROVAL else None
    message = _build_message(
        incident, entry, describe_status(incident) if is_current else strip_rejected_plans(entry.message)
    )
    if (
        is_current
        and (status.phase in (Phase.RESOLVED, Phase.CLOSED) or is_mitigated(incident))
        and _has_written(incident)
    ):
        cause = "".join(
            f"Cause: {state_cause(top)}" for top in status.hypotheses[:1] if not describe_correction(incident)
        )
        message = f"{build_headline(incident)} {message if entry.phase is Phase.ESCALATED else cause}".rstrip()
    problem, at = status.problem or Problem(), entry.at
    if event == RECOVERED:
        message, at = problem.message, problem.recovered_at or now
    elif event == SILENCED:
        message, at = "All firing alerts are silenced in Alertmanager; paging is paused.", problem.silenced_since or now
    plan_text = _describe_plan(incident, plan) if plan is not None and event != Event.OPENED else ""
    open_plan = plan_text if event not in (Event.ENDED, Event.UNDONE, RECOVERED) else ""
    needs_evidence = bool(open_plan) or event == Event.ESCALATED
    shows_votes = bool(open_plan) and event in _OPEN_PLAN_EVENTS and entry.phase is not Phase.ESCALATED
    git_links = tuple((fact.label, fact.url) for fact in iter_git_facts(incident) if fact.url)
    commit = status.execution.source.commit if status.execution.source else None
    changed = () if event == Event.ACTING else changes.lines  # Its plan already shows the change.
    note, pipeline = split_link(changes.change_cause)
    summary = summarise(incident)
    summary = replace(summary, opinion=summary.opinion and defuse_markup(summary.opinion))
    if event == REMINDER and incident.current_claim is None:
        summary = replace(summary, next=f"No response for {format_age(now - entry.at)}. {summary.next}")
    is_summarised = is_current and event in _SUMMARISED_EVENTS
    is_escalated = is_summarised and _is_escalation(incident, event, entry)
    shown = summary.cause if is_summarised else f"{message} {plan_text}"
    notice = Notice(
        event=event,
        namespace=meta.namespace or "",
        name=meta.name,
        uid=meta.uid,
        severity=incident.severity.value,
        phase=entry.phase.value if entry.phase is not None else "",
        outcome=entry.outcome.value if entry.outcome is not None else "",
        target=status.target,
        alert=status.alert,
        cause=status.cause,
        message=message,
        plan=plan_text,
        plan_digest=plan.digest if plan is not None else "",
        policy=status.policy,
        at=at,
        act_by=act_by,
        wanted=summary.advice if event != RECOVERED else "",
        summary=summary if is_summarised else None,
        escalation=Escalation.of(summary) if is_escalated else None,
        evidence=tuple(_select_evidence(incident, shown, cites=not is_escalated)) if needs_evidence else (),
        changes=tuple(_list_other_changes(plan, plan_text)) if plan is not None and open_plan else (),
        changed=(*([f"commit {describe_commit(commit)}"] if commit else []), *changed),
        change_cause=defuse_markup(note),
        votes=describe_votes(status.consensus, list_members(incident))
        if shows_votes and status.consensus.members
        else "",
        impact=_describe_impact(status.impact) or (_describe_readiness(incident) if needs_evidence else "")
        if is_current
        else "",
        revert_commands=list_reverts(incident) if page_effect(event, entry) is PageState.TRIGGERED else (),
        blast_radius=describe_blast_radius(plan) if open_plan else "",
        links=(*git_links, *([("Pipeline", pipeline)] if pipeline else []), *expand_links(incident, links)),
        decisions=tuple(_list_decisions(incident, act_by)) if is_current and event != RECOVERED else (),
        informational=event == OFFERED or (event == Event.ENDED and is_unpaged(incident, entry)),
    )
    if plan is not None and plan_text:
        notice = add_proposed_fix(notice, incident, plan, now)
    return redact_for_audience(notice, incident)


def build_digest(entries: Sequence[tuple[Incident, int, str]], now: datetime) -> Notice:
    """Build one notice for several Incidents, each given with its timeline serial and event."""
    notices = [build_notice(incident, serial, event, now) for incident, serial, event in entries]
    notices.sort(key=lambda notice: (list(Severity).index(Severity(notice.severity)), notice.at))
    events = Counter(notice.event for notice in notices)
    names = "".join(sorted(f"{incident.metadata.uid}/{serial}" for incident, serial, _ in entries))
    lines = [
        f"{n.severity} {n.namespace}/{n.name}: {', '.join(filter(None, (n.event, n.cause or n.alert, n.target)))}"
        for n in notices
    ]
    more = [f"and {len(lines) - _MAX_DIGEST_LINES} more"] if len(lines) > _MAX_DIGEST_LINES else []
    effects = {
        page_effect(event, entry)
        for incident, serial, event in entries
        for entry in incident.status.timeline
        if entry.serial == serial
    }
    pages = PageState.TRIGGERED in effects
    return Notice(
        event="Digest",
        namespace="",
        name="",
        uid=f"digest/{hashlib.sha256(names.encode()).hexdigest()[:32]}",
        severity=notices[0].severity,
        phase=Phase.CLOSED.value if effects == {PageState.RESOLVED} else "",
        outcome="",
        target=f"{len(notices)} Incidents",
        alert="",
        cause="",
        message=", ".join(f"{count} {event}" for event, count in events.most_common()),
        plan="",
        plan_digest="",
        policy="",
        at=now,
        wanted="These Incidents occurred together: check for a common cause first." if pages else "",
        informational=not pages,
        evidence=(*lines[:_MAX_DIGEST_LINES], *more),
    )


def digest_recovery(digest: str, now: datetime) -> Notice:
    """Build the message that resolves a digest's page."""
    return Notice(
        event=RECOVERED,
        namespace="",
        name="",
        uid=digest,
        severity=Severity.INFO.value,
        phase="",
        outcome="",
        target="all Incidents of a digest",
        alert="",
        cause="",
        message="No Incident in the digest needs attention any more.",
        plan="",
        plan_digest="",
        policy="",
        at=now,
    )


def _is_escalation(incident: Incident, event: str, entry: TimelineEntry) -> bool:
    """Return True if the message asks on-call to act, rather than to review a plan."""
    if incident.status.phase is Phase.ESCALATED:
        return event in _ESCALATION_EVENTS and get_closure(incident) is None
    is_handover = event == Event.ESCALATED or paging_event(entry) is Event.ESCALATED
    return is_handover and event in _ESCALATION_EVENTS and page_effect(event, entry) is PageState.TRIGGERED


def _build_message(incident: Incident, entry: TimelineEntry, message: str) -> str:
    """Return the notice's main text: the cause if it is known, preceded by the result for a closed Incident."""
    if entry.reason == Reason.FIX_OVERDUE:
        return entry.message
    if entry.phase is Phase.DIAGNOSING:
        alerts = [alert.annotations for alert in incident.spec.alerts]
        return next(
            (annotations[key] for annotations in alerts for key in ("summary", "description") if annotations.get(key)),
            message,
        )
    top = next(iter(incident.status.hypotheses), None)
    if entry.phase is Phase.ESCALATED:
        return message if incident.status.related else _describe_escalation(entry, top, message)
    cause = state_cause(top) if top else ""
    if entry.outcome is Outcome.INCONCLUSIVE or entry.reason == Reason.SHARED_FIX:
        return message
    if entry.outcome is not None and entry.outcome not in (Outcome.RECOMMENDED, Outcome.ESCALATED):
        if entry.outcome in (Outcome.SELF_HEALED, Outcome.REJECTED) and _has_written(incident):
            return message
        result = OUTCOMES[entry.outcome].describe(changed=_has_written(incident))
        return " ".join(filter(None, [f"{result}.", cause and f"Cause: {cause}"]))
    return message if entry.phase is None else cause or message


def _describe_escalation(entry: TimelineEntry, top: Hypothesis | None, message: str) -> str:
    """Put the cause before the advice. Rejected Runbooks are left to the detail view."""
    if entry.reason == Reason.NO_PLAN:
        message = "No Runbook could be applied."
    if top is None or top.summary in message:
        return message
    if message.partition(" ")[0].isalpha():  # Capitalise a word, but not an object name.
        message = message[0].upper() + message[1:]
    cause = textwrap.shorten(read_summary(top), _MAX_CAUSE_LENGTH, placeholder="…").rstrip(".")
    return f"Cause: {cause} ({describe_certainty(top)}). {message}"


def _has_written(incident: Incident) -> bool:
    """Return True if any remediation attempt wrote to the cluster."""
    return any(attempt.steps and may_have_written(attempt) for attempt in incident.status.execution.attempts)


def _describe_plan(incident: Incident, plan: Plan) -> str:
    """Describe the plan's steps and execution status. Return an empty string if it only escalates."""
    steps = "; ".join(describe_step(step) for step in plan.steps if step.action is not ActionName.ESCALATE)
    attempts = incident.status.execution.list_attempts(plan)
    prefix = _ATTEMPT_PREFIXES.get(get_attempt_state(attempts[-1]), "") if attempts else ""
    return f"{prefix}{steps}" if steps else ""


def _list_other_changes(plan: Plan, plan_text: str) -> Iterator[str]:
    """Yield the changed fields that the plan's description does not already mention."""
    steps = (step for step in plan.steps if step.delegation is None)  # A Helm step has only a part of its changes.
    diff = [c for step in steps for c in list_line_changes(step.operations, step.pre_image, masks_new_values=True)]
    edits = (change for change in diff if not _is_trigger(f"{change.path}{change.after}"))
    yield from [describe_field(edit) for edit in edits if describe_changes([edit]) not in plan_text][:_MAX_CHANGE_LINES]


def _is_trigger(change: str) -> bool:
    """Return True for an annotation that only makes a controller act."""
    return ANNOTATION_RESTARTED_AT in change or ANNOTATION_RETRIED_AT in change


def _describe_impact(impact: Impact | None) -> str:
    """Summarise the known impact so far."""
    measured = impact is not None and impact.minutes is not None and impact.minutes.is_measured
    minutes = "users affected for {}" if measured else "lasted {}, user impact not measured"
    parts = ((minutes, "minutes"), ("{} of requests failed", "failed"), ("{}", "users"), ("about {}", "money"))
    estimates = [(template, getattr(impact, part, None)) for template, part in parts]
    return "; ".join(
        template.format(f"{estimate.value} {estimate.unit}") for template, estimate in estimates if estimate is not None
    )


def _describe_readiness(incident: Incident) -> str:
    """Report how many pods were ready at diagnosis, as an indication of urgency."""
    if not incident.status.hypotheses or incident.status.execution.attempts:
        return ""
    facts = incident.status.hypotheses[0].facts
    ready, desired = facts.get("readyReplicas"), facts.get("desiredReplicas")
    return f"{ready} of {desired} pods were ready" if ready and desired and desired != "0" else ""


def _select_evidence(incident: Incident, message: str, *, cites: bool) -> Iterator[str]:
    """Yield evidence for the top hypothesis that the message does not already contain."""
    best = incident.status.hypotheses[0] if incident.status.hypotheses else None
    citations: Sequence[Citation] = list_quotable_evidence(best) if best is not None and cites else ()
    changes = [entry for entry in incident.status.timeline if entry.reason == Reason.FAILURE_CHANGED]
    if changes and best is not None and best.cause is Cause.UNKNOWN and changes[-1].message not in message:
        yield f"At {changes[-1].at:%H:%M} UTC: {changes[-1].message}"
    if best is not None and (users := best.facts.get("usedBy")):
        yield f"Used by {users}"
    if best is not None and best.explanation and find_error(best, message) is None:
        citations = [citation for citation in citations if citation != best.explanation.error]
    new = {
        item.value: item
        for item in citations
        if item.path != SYMPTOM_QUERY and _is_informative(item.value) and item.value.split(":")[-1] not in message
    }
    preferred = sorted(
        (item for item in new.values() if item.kind in _PREFERRED_EVIDENCE),
        key=lambda item: _PREFERRED_EVIDENCE.index(item.kind),
    )
    is_explained = best is not None and best.explanation is not None  # A bare field value would add nothing.
    for citation in (preferred if preferred or is_explained else [*new.values()])[:_MAX_EVIDENCE_LINES]:
        yield f"{_truncate_middle(' '.join(citation.value.split()))} ({describe_source(citation)})"
    # Last, so that trimming drops a user's text before any evidence.
    for match in (incident.status.rule_matches or [])[:1]:
        advice = f"known noise: {match.quote}" if match.noise else f"{match.meaning} {match.remedy}".strip()
        yield f"DiagnosisRule {match.rule}: {advice}"


def _is_informative(value: str) -> bool:
    """Return False for a bare number, timestamp or redaction marker, none of which explains anything."""
    return not value.isdigit() and parse_moment(value) is None and not _REDACTION_MARKER.fullmatch(value.strip())


def _truncate_middle(text: str) -> str:
    """Truncate the middle of an error, keeping its subject at the start and its root cause at the end."""
    return (
        text if len(text) <= _MAX_TEXT_LENGTH else f"{text[: _MAX_TEXT_LENGTH // 2]}…{text[-_MAX_TEXT_LENGTH // 2 :]}"
    )


def _list_decisions(incident: Incident, act_by: datetime | None) -> Iterator[str]:
    """Yield the decisions to offer as buttons or commands."""
    plan = incident.status.plan
    needs_command = (
        plan is not None and plan.is_written_by_approver
    )  # A button cannot write with the user's credentials.
    if act_by is not None:
        yield from ("Reject",) if needs_command else ("Approve", "Reject")
    if incident.spec.undo is None and has_undoable_change(incident) and not needs_command:
        yield "Undo"
    if incident.spec.claim is not None and (needs_attention(incident) or not incident.status.phase.terminal):
        yield from ("Release",) if incident.current_claim else ("Release", "Claim")
    elif (
        act_by is not None
        or find_waiting_page(incident)
        or incident.status.phase in (Phase.ESCALATED, Phase.AWAITING_MERGE)
    ):
        yield from ("Claim", "Snooze")
    elif needs_attention(incident):
        yield "Claim"

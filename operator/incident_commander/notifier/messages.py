"""What a message says, for somebody who was asleep: what is wrong, what is wanted, and why. Pure."""

from __future__ import annotations

import hashlib
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from types import MappingProxyType

from incident_commander.actions.helm_drift import describe_outdated_releases
from incident_commander.api.impact import Impact
from incident_commander.api.incident import Incident, Outcome, Phase, StepOutcome, TimelineEntry
from incident_commander.api.names import ANNOTATION_RESTARTED_AT
from incident_commander.api.notification_policy import NotificationEvent as Event
from incident_commander.api.outcomes import OUTCOMES
from incident_commander.api.paging import PageState, Problem
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Citation, CitationKind, Severity
from incident_commander.api.stored_text import strip_rejected_plans
from incident_commander.evidence.fields import parse_moment
from incident_commander.guards.past_attempts import wrote
from incident_commander.history.audience import redact_for_audience
from incident_commander.history.words.blast_radius import describe_blast_radius
from incident_commander.history.words.citations import where
from incident_commander.history.words.commands import in_a_sentence
from incident_commander.history.words.differences import changes
from incident_commander.history.words.plans import in_words, step_in_words, votes_in_words
from incident_commander.history.words.text import duration
from incident_commander.notifier.links import links_of
from incident_commander.notifier.pages import RECOVERED, REMINDER, SILENCED, USER_DECISIONS, page_effect
from incident_commander.ports import Notice
from incident_commander.views.blockers import list_blocking_reasons

_EVIDENCE, _CHANGES, _LONGEST = 2, 3, 160
_NAMED = 8
"""Incidents that a digest names."""
_OPEN = (Event.APPROVAL_REQUIRED, Event.RECOMMENDED, Event.ACTING, REMINDER)
"""Events about a plan of which who agreed with it still matters."""
_TELLING = (CitationKind.LOG, CitationKind.EVENT, CitationKind.METRIC, CitationKind.ALERT)
"""What people understand at a glance; a field of an object comes after these."""
_BECAME = {
    StepOutcome.APPLIED: "(done) ",
    StepOutcome.UNDONE: "(tried, and undone) ",
    StepOutcome.REFUSED: "(not done) ",
    StepOutcome.FAILED: "(failed) ",
}


def notice_of(
    incident: Incident,
    serial: int,
    event: str,
    now: datetime,
    links: Mapping[str, str] = MappingProxyType({}),
    changed: tuple[str, ...] = (),
) -> Notice:
    """About an entry of its timeline. What comes late says what was true then. ``links``: addresses by name.

    ``changed``: see ``last_changes``.
    """
    meta, status, plan = incident.metadata, incident.status, incident.status.plan
    entry = next(entry for entry in status.timeline if entry.serial == serial)
    still = next((e for e in reversed(status.timeline) if e.phase is not None), None) == entry
    asked = status.approval.expires_at if status.approval is not None and still else None
    act_by = asked if entry.phase is Phase.AWAITING_APPROVAL else None
    message = _verdict(incident, entry, strip_rejected_plans(status.message if still else entry.message))
    problem, at = status.problem or Problem(), entry.at
    if event == RECOVERED:
        message, at = problem.message, problem.recovered_at or now
    elif event == SILENCED:
        message, at = "All firing alerts are silenced in Alertmanager; paging is paused.", problem.silenced_since or now
    said = _plan(incident, plan) if plan is not None and event != Event.OPENED else ""
    why = said if event not in (Event.ENDED, Event.UNDONE, RECOVERED) else ""
    explained = bool(why) or event == Event.ESCALATED
    notice = Notice(
        event=event,
        namespace=meta.namespace or "",
        name=meta.name,
        uid=meta.uid,
        severity=incident.spec.severity.value,
        phase=entry.phase.value if entry.phase is not None else "",
        outcome=entry.outcome.value if entry.outcome is not None else "",
        target=status.target,
        alert=status.alert,
        cause=status.cause,
        message=message,
        plan=said,
        plan_digest=plan.digest if plan is not None else "",
        policy=status.policy,
        at=at,
        act_by=act_by,
        wanted=_wanted(incident, entry, event, act_by, now),
        evidence=tuple(_evidence(incident, f"{message} {said}")) if explained else (),
        changes=tuple(_changes(plan, said)) if plan is not None and why else (),
        changed=changed,
        votes=votes_in_words(status.consensus) if why and status.consensus.members and event in _OPEN else "",
        impact=_impact(status.impact) or (_standing(incident) if explained else "") if still else "",
        blast_radius=describe_blast_radius(plan) if why else "",
        links=links_of(incident, links),
        decisions=tuple(_decisions(incident, act_by)) if still and event != RECOVERED else (),
    )
    return redact_for_audience(notice, incident)


def digest_of(about: Sequence[tuple[Incident, int, str]], now: datetime) -> Notice:
    """One message for several Incidents, each with the entry and the event that it is told for."""
    notices = [notice_of(incident, serial, event, now) for incident, serial, event in about]
    notices.sort(key=lambda notice: (list(Severity).index(Severity(notice.severity)), notice.at))
    events = Counter(notice.event for notice in notices)
    names = "".join(sorted(f"{incident.metadata.uid}/{serial}" for incident, serial, _ in about))
    lines = [
        f"{n.severity} {n.namespace}/{n.name}: {', '.join(filter(None, (n.event, n.cause or n.alert, n.target)))}"
        for n in notices
    ]
    more = [f"and {len(lines) - _NAMED} more"] if len(lines) > _NAMED else []
    effects = {
        page_effect(event, entry)
        for incident, serial, event in about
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
        wanted="They came at once: look for what they have in common first." if pages else "",
        informational=not pages,
        evidence=(*lines[:_NAMED], *more),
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


def _verdict(incident: Incident, entry: TimelineEntry, said: str) -> str:
    """The cause, as far as it is known; of an end first what became of it."""
    if entry.phase is Phase.DIAGNOSING:
        alerts = [alert.annotations for alert in incident.spec.alerts]
        return next((told[key] for told in alerts for key in ("summary", "description") if told.get(key)), said)
    cause = incident.status.hypotheses[0].summary if incident.status.hypotheses else ""
    if entry.outcome is Outcome.INCONCLUSIVE or entry.reason == Reason.SHARED_FIX:
        return said
    if (
        entry.outcome is not None
        and entry.outcome not in (Outcome.RECOMMENDED, Outcome.ESCALATED)
        and entry.phase is not Phase.ESCALATED
    ):
        if entry.outcome in (Outcome.SELF_HEALED, Outcome.REJECTED) and _has_written(incident):
            return said
        result = OUTCOMES[entry.outcome].describe(changed=_has_written(incident))
        return " ".join(filter(None, [f"{result}.", cause and f"It was: {cause}"]))
    if entry.phase is Phase.ESCALATED:
        return f"{said}. It is: {cause}" if cause and cause not in said and entry.outcome is Outcome.EXPIRED else said
    return said if entry.phase is None else cause or said


def _has_written(incident: Incident) -> bool:
    return any(attempt.steps and wrote(attempt) for attempt in incident.status.execution.attempts)


def _wanted(incident: Incident, entry: TimelineEntry, event: str, act_by: datetime | None, now: datetime) -> str:
    """What is wanted of people, or what happens next without them."""
    if event == RECOVERED:
        return ""
    if entry.phase is Phase.CLOSED and entry.outcome in USER_DECISIONS:
        return "No further automatic remediation will be attempted. Open pages resolve when the workload recovers."
    claim, plan = incident.spec.claim, incident.status.plan
    waits = f"Nobody has answered for {duration(now - entry.at)}. " if event == REMINDER and claim is None else ""
    if claim is not None and (event == Event.CLAIMED or act_by or entry.phase is Phase.ESCALATED):
        return f"{claim.by} has taken it over; the operator changes nothing."
    if act_by is not None:
        caution = f" Caution: {plan.approval_reason}." if plan is not None and plan.approval_reason else ""
        return f"{waits}Approve or reject until {act_by:%H:%M} UTC; after that nothing is done.{caution}"
    if entry.phase is Phase.ROLLING_BACK:
        return "What was changed could not be taken back in time: look at it."
    if entry.phase is Phase.ESCALATED:
        if entry.outcome is not Outcome.EXPIRED or not incident.status.target:
            return f"{waits}It is yours: nothing more is done by itself.{_describe_tripped_breaker(incident)}"
        again = f"kubectl incident trigger {incident.status.target} -n {incident.metadata.namespace}"
        return f"{waits}It is yours: carry the plan out{_typed(plan)}, or be asked again by `{again}`."
    if entry.phase is Phase.RESOLVED:
        return describe_outdated_releases(incident)
    if event == Event.RECOMMENDED:
        return f"Nothing was changed: carry the plan out{_typed(plan)}, or mend it otherwise."
    if event == Event.ACTING and plan is not None:
        measured = f"measured for {duration(timedelta(seconds=plan.verification.window_seconds))}"
        undone = ", and undone again if it does not help" if all(step.undo.possible for step in plan.steps) else ""
        return f"No action needed: the fix is applied now, then {measured}{undone}."
    return "Nothing yet: its cause is being looked for." if event == Event.OPENED else ""


def _describe_tripped_breaker(incident: Incident) -> str:
    """Return a sentence with the reset command if a circuit breaker blocked the fix."""
    reasons = list_blocking_reasons(incident)
    if not reasons & {"BreakerTripped", "NamespaceBreakerTripped"}:
        return ""
    scope = f" -n {incident.metadata.namespace}" if "NamespaceBreakerTripped" in reasons else ""
    return f" A circuit breaker blocked the fix. To reset it: kubectl incident breaker reset{scope} --reason ..."


def _typed(plan: Plan | None) -> str:
    """`` (`kubectl rollout undo ...`)``; nothing where that is too long for a message."""
    typed = in_a_sentence(plan) if plan is not None else ""
    return f" ({typed})" if 0 < len(typed) <= _LONGEST else ""


def _plan(incident: Incident, plan: Plan) -> str:
    """With what became of it. Nothing for a plan that only asks people."""
    steps = "; ".join(step_in_words(step) for step in plan.steps if step.action is not ActionName.ESCALATE)
    tried = [one for one in incident.status.execution.attempts if one.plan_digest == plan.digest]
    became = _BECAME.get(tried[-1].outcome, "") if tried else ""
    return f"{became}{steps}" if steps else ""


def _changes(plan: Plan, said: str) -> Iterator[str]:
    """Fields of which the plan's words do not tell."""
    found = [change for step in plan.steps for change in changes(step.operations, step.pre_image)]
    told = [in_words([change]) for change in found if ANNOTATION_RESTARTED_AT not in f"{change.path}{change.after}"]
    yield from [text for text in told if text not in said][:_CHANGES]


def _impact(found: Impact | None) -> str:
    """What it cost so far, as far as that is known."""
    measured = found is not None and found.minutes is not None and found.minutes.is_measured
    minutes = "felt for {}" if measured else "lasted {}, user impact not measured"
    parts = ((minutes, "minutes"), ("{} of requests failed", "failed"), ("{}", "users"), ("about {}", "money"))
    figures = [(said, getattr(found, part, None)) for said, part in parts]
    return "; ".join(said.format(f"{one.value} {one.unit}") for said, one in figures if one is not None)


def _standing(incident: Incident) -> str:
    """How much of the workload was there when its cause was found, which says how much it hurries."""
    if not incident.status.hypotheses or incident.status.execution.attempts:
        return ""
    facts = incident.status.hypotheses[0].facts
    ready, wanted = facts.get("readyReplicas"), facts.get("desiredReplicas")
    return f"{ready} of {wanted} pods were ready" if ready and wanted else ""


def _evidence(incident: Incident, said: str) -> Iterator[str]:
    """What shows the likeliest cause, but for what is said already. Fields of objects only where nothing else does."""
    best = incident.status.hypotheses[0] if incident.status.hypotheses else None
    cited: Sequence[Citation] = best.evidence if best is not None else ()
    if best is not None and (users := best.facts.get("usedBy")):
        yield f"Used by {users}"
    new = {one.value: one for one in cited if _speaks(one.value) and one.value.split(":")[-1] not in said}
    telling = sorted((one for one in new.values() if one.kind in _TELLING), key=lambda one: _TELLING.index(one.kind))
    for citation in (telling or [*new.values()])[:_EVIDENCE]:
        yield f"{_ends(' '.join(citation.value.split()))} ({where(citation)})"


def _speaks(value: str) -> bool:
    """A number or a time of some field says nothing to who does not know the field."""
    return not value.isdigit() and parse_moment(value) is None


def _ends(text: str) -> str:
    """Its beginning and its end: what an error is about, and, of errors within errors, the first one."""
    return text if len(text) <= _LONGEST else f"{text[: _LONGEST // 2]}…{text[-_LONGEST // 2 :]}"


def _decisions(incident: Incident, act_by: datetime | None) -> Iterator[str]:
    """What a person can decide now."""
    attempts, undo = incident.status.execution.attempts, incident.spec.undo
    if act_by is not None:
        yield from ("Approve", "Reject")
    stands = attempts[-1].steps if attempts and attempts[-1].outcome is StepOutcome.APPLIED else []
    if undo is None and any(step.undo_possible for step in stands):
        yield "Undo"
    if incident.spec.claim is not None and incident.status.phase not in (Phase.RESOLVED, Phase.CLOSED):
        yield "Release"
    elif act_by is not None or incident.status.phase is Phase.ESCALATED:
        yield from ("Claim", "Snooze")

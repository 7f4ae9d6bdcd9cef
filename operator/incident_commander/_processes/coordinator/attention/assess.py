"""Reduce an Incident's status to the facts of the page table. Pure."""

from datetime import datetime

from incident_commander._core.tables.page.facts import (
    Claim,
    Cover,
    Deadline,
    Fix,
    Outage,
    OutageReading,
    PageFacts,
    Problem,
    Request,
)
from incident_commander._processes.coordinator.phases.execution import current_attempt, find_running_job
from incident_commander._reporting.history.attempts import is_overtaken
from incident_commander._reporting.history.attention import find_page_entry
from incident_commander._reporting.history.request import is_prevention_request
from incident_commander.api.effect import FixEffect
from incident_commander.api.incident import Incident, Outcome, Phase, TimelineEntry
from incident_commander.api.reasons import Reason

_OBSTACLES = (Reason.PAUSE_NEEDS_ATTENTION, Reason.CLAIM_BLOCKS_FIX, Reason.UNDO_FAILED)
_CLOSURES: dict[Outcome | None, Request] = {
    Outcome.RECOMMENDED: Request.RECOMMENDATION,
    Outcome.REJECTED: Request.DECLINED,
    Outcome.ROLLED_BACK: Request.DECLINED,
}
_IF_MILD = {Request.APPROVAL: Request.REPORT, Request.RECOMMENDATION: Request.REPORT}


def assess_page(incident: Incident, fix: Fix, due: datetime | None, reading: OutageReading, now: datetime) -> PageFacts:
    """Return the facts. An outage that has paged stays reported, so that a pause in it does not page again."""
    entry = find_page_entry(incident)
    deadline = Deadline.NONE if due is None else Deadline.AHEAD if now < due else Deadline.PASSED
    if entry is not None and entry.reason == Reason.FIX_OVERDUE:
        deadline, reading = Deadline.PASSED, OutageReading(Outage.REPORTED, Cover.NONE)
    claim = Claim.NONE if incident.current_claim is None else Claim.HELD
    request = _assess_request(entry) if entry else Request.NONE
    if incident.status.plan is not None and incident.status.plan.is_only_reported:
        request = _IF_MILD.get(request, request)
    if entry is not None and is_prevention_request(incident, entry):
        request = Request.PREVENTION
    return PageFacts(request, _assess_problem(incident, entry), claim, fix, deadline, reading.outage, reading.cover)


def assess_fix(incident: Incident) -> Fix:
    """Return the progress of the Incident's fix."""
    phase, check, attempt = incident.status.phase, incident.status.verification, current_attempt(incident)
    if find_running_job(incident) and find_new_failure(incident):
        return Fix.OUTDATED
    if phase is Phase.ROLLING_BACK and check and attempt and not incident.undo_asked(attempt):
        return Fix.HARMFUL if check.attempt_id == attempt.id and check.effect is FixEffect.WORSE else Fix.PENDING
    return Fix.APPLIED if phase is Phase.VERIFYING and not is_overtaken(incident) else Fix.PENDING


def find_new_failure(incident: Incident) -> TimelineEntry | None:
    """Return the entry of a new failure that has had to wait, if the Incident is still in the same phase."""
    for entry in reversed(incident.status.timeline):
        if entry.phase and entry.reason != Reason.FIX_OVERDUE:
            break
        if entry.reason == Reason.FAILURE_CHANGED:
            return entry
    return None


def _assess_request(entry: TimelineEntry) -> Request:
    if entry.phase is Phase.ESCALATED:
        return Request.TAKEOVER
    if entry.phase is not None and entry.phase.terminal:
        return _CLOSURES.get(entry.outcome, Request.ENDED)
    if entry.reason in _OBSTACLES:
        return Request.UNBLOCKING
    return Request.APPROVAL if entry.phase is not None and entry.phase.awaits_user else Request.NONE


def _assess_problem(incident: Incident, entry: TimelineEntry | None) -> Problem:
    if (problem := incident.status.problem) is None:
        return Problem.ONGOING
    if entry is not None and problem.recovered_at is not None and problem.recovered_at >= entry.at:
        return Problem.RECOVERED
    return Problem.ONGOING if problem.silenced_since is None else Problem.SILENCED

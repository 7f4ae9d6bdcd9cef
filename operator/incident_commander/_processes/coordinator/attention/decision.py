"""Evaluate the page table for the status that a step leads to. Pure."""

from dataclasses import replace

from incident_commander._core.tables.page.facts import POLL_INTERVAL, Deadline, OutageReading
from incident_commander._core.tables.page.table import PAGE_TABLE
from incident_commander._core.tables.row import find_row
from incident_commander._processes.coordinator.attention.assess import assess_fix, assess_page
from incident_commander._processes.coordinator.attention.deadline import find_deadline, find_prevention_deadline
from incident_commander._processes.coordinator.attention.wording import describe_page, format_page
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.history.attention import find_page_entry, find_waiting_page, get_phase_serial
from incident_commander.api.attention import Attention, AttentionReason, AttentionState
from incident_commander.api.reasons import Reason


def add_attention(view: View, step: Transition) -> Transition:
    """Return the step with ``status.attention``, and with the timeline entry of a page that is now due.

    A page changes no phase, plan or timeout. An Incident that has no decision yet is not written only to add one.
    """
    incident, now = view.incident.model_copy(update={"status": step.status}), view.now
    fix = assess_fix(incident)
    due = find_deadline(incident, fix, view.observation.relapsed_at if view.observation else None)
    due = due or find_prevention_deadline(incident, view.runway.to_forecast() if view.runway else None, now)
    facts = assess_page(incident, fix, due, view.outage or OutageReading(), now)
    row = find_row(PAGE_TABLE, facts)
    state, reason = row.decision, row.rule.reason
    detail = describe_page(reason, view, incident) if find_waiting_page(incident) is None else None
    if detail is not None:
        page = Draft(incident, now).page(Reason.FIX_OVERDUE, format_page(reason, detail)).build()
        step = replace(step, status=page.status, announcements=step.announcements + page.announcements)
    if due is not None and (state is AttentionState.NOT_YET or reason is AttentionReason.SILENCED):
        step = step.requeue_within((due - now if now < due else POLL_INTERVAL).total_seconds())
    if state is AttentionState.NOT_YET and facts.deadline is Deadline.PASSED and view.outage is None:
        step = replace(step, lacks=step.lacks or Read.OUTAGE)
    if step.status.attention is None and step.status == view.incident.status:
        return step
    entry = find_page_entry(incident.model_copy(update={"status": step.status}))
    if entry and (earlier := view.incident.status.attention) and earlier.serial == entry.serial:
        detail = earlier.detail
    attention = Attention(
        state=state,
        reason=reason.value,
        due_at=due if state is AttentionState.NOT_YET else None,
        serial=entry.serial if entry else None,
        observed_serial=get_phase_serial(step.status),
        detail=detail,
    )
    return replace(step, status=step.status.model_copy(update={"attention": attention}))

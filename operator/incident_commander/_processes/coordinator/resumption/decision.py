"""Evaluate the resumption table for an interrupted Incident, and carry out its row. Pure."""

from dataclasses import replace

from incident_commander._core.tables.resume.facts import (
    BACKOFF_FACTOR,
    MAX_RESUMPTIONS,
    MAX_WAIT,
    MIN_BACKOFF,
    Alerts,
    Readiness,
    ResumptionFacts,
    Timing,
    Users,
    Work,
)
from incident_commander._core.tables.resume.table import RESUMPTION_TABLE, Decision
from incident_commander._core.tables.row import find_row
from incident_commander._fixes.verification.cause import CAUSE_GONE
from incident_commander._processes.coordinator.diagnosis_queue import POLL_SECONDS as QUEUE_POLL_SECONDS
from incident_commander._processes.coordinator.failure.identity import list_firing
from incident_commander._processes.coordinator.phases.again import reopen_incident
from incident_commander._processes.coordinator.phases.execution import current_attempt
from incident_commander._processes.coordinator.phases.vote import discard_round
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander.api.conditions import ConditionType
from incident_commander.api.failure import OutageMode
from incident_commander.api.incident import Consensus, Incident, Phase, RoundDecision, Verification
from incident_commander.api.interruption import InterruptedStep, Interruption, InterruptionState
from incident_commander.api.paging import Problem
from incident_commander.api.reasons import Reason

_POLL_SECONDS = 15.0
_KEPT_CONDITIONS = (ConditionType.CLAIMED, ConditionType.RESOLVED, ConditionType.VERIFIED, ConditionType.RECOVERED)


def resume_incident(view: View, idle: Transition) -> Transition:
    """Return the step of a finished Incident: ``idle``, unless it waits for a component."""
    status = view.incident.status
    if (interruption := status.pending_interruption) is None or idle.status != status:
        return idle if interruption is None else idle.requeue_within(_POLL_SECONDS)
    row, draft = find_row(RESUMPTION_TABLE, assess_resumption(view, interruption)), Draft(view.incident, view.now)
    match row.decision:
        case Decision.READ:
            return replace(idle, lacks=Read.READINESS)
        case Decision.WAIT:
            return idle.requeue_within(QUEUE_POLL_SECONDS if view.readiness is Readiness.QUEUED else _POLL_SECONDS)
        case Decision.ABANDON:
            draft.set(interruption=interruption.model_copy(update={"state": InterruptionState.ABANDONED}))
            return draft.record(Reason.NOT_RESUMED, f"The Incident will not resume. {row.rule.value}").build(0.0)
    count = interruption.resumptions + 1
    resumed = {"state": InterruptionState.RESUMED, "resumptions": count, "resumed_at": view.now}
    message = (
        f"the operator is available again after a timeout in step {interruption.step}; "
        f"resuming ({count} of {MAX_RESUMPTIONS}) to {row.decision.value}"
    )
    draft.is_quiet = True  # The page stays open until there is a fix or a new request.
    draft.set(interruption=interruption.model_copy(update=resumed)).record(Reason.RESUMED, message)
    return _verify_again(view, draft, message) if row.decision is Decision.VERIFY else _restart(view, draft, message)


def assess_resumption(view: View, interruption: Interruption) -> ResumptionFacts:
    """Return the facts of the resumption table."""
    waited = view.now - interruption.at
    if interruption.resumptions >= MAX_RESUMPTIONS:
        timing = Timing.EXHAUSTED
    elif waited < MIN_BACKOFF * BACKOFF_FACTOR**interruption.resumptions:
        timing = Timing.BACKOFF
    else:
        timing = Timing.DUE if waited < MAX_WAIT else Timing.EXPIRED
    return ResumptionFacts(
        Work.VERIFICATION if interruption.step is InterruptedStep.VERIFICATION else Work.FIX,
        _assess_users(view),
        _assess_alerts(view.incident),
        timing,
        view.readiness,
    )


def _assess_users(view: View) -> Users:
    spec, failure, symptoms = view.incident.spec, view.incident.status.failure, view.symptoms
    if spec.claim or spec.closure or spec.undo or (spec.approval is not None and spec.approval.decision != "Approve"):
        return Users.INVOLVED
    if failure is None or symptoms is None:
        return Users.PASSIVE
    is_released = symptoms.identity.revision not in (failure.identity.revision, failure.fix_revision)
    has_recovered = failure.identity.mode is OutageMode.DOWN and symptoms.is_ready
    return Users.REPAIRING if is_released or has_recovered else Users.PASSIVE


def _assess_alerts(incident: Incident) -> Alerts:
    problem = incident.status.problem or Problem()
    if problem.recovered_at is not None:
        return Alerts.RECOVERED
    if not list_firing(incident):
        return Alerts.RESOLVED if incident.spec.alerts else Alerts.NONE
    return Alerts.FIRING if problem.silenced_since is None else Alerts.SILENCED


def _restart(view: View, draft: Draft, message: str) -> Transition:
    """Return to Diagnosing without the unused certificate and approval."""
    conditions = [condition for condition in view.incident.status.conditions if condition.type in _KEPT_CONDITIONS]
    draft.set(consensus=_release_rounds(view, message), approval=None, conditions=conditions)
    return reopen_incident(view, draft, message)


def _release_rounds(view: View, message: str) -> Consensus:
    """Close the interrupted rounds so that they neither rule out a Runbook nor count towards the limit of rounds."""
    consensus = view.incident.status.consensus
    if consensus.certificate is not None and current_attempt(view.incident) is None:  # An attempt must stay auditable.
        consensus = discard_round(view, message)
    history = [
        past.model_copy(update={"retriable": True}) if past.decision is RoundDecision.EXPIRED else past
        for past in consensus.history
    ]
    return consensus.model_copy(update={"history": history})


def _verify_again(view: View, draft: Draft, message: str) -> Transition:
    """Withdraw the verdict. The next poll repeats all checks, and then requests the diagnosis."""
    verification = view.incident.status.verification or Verification()
    checks = [check for check in verification.checks if check.name != CAUSE_GONE]
    update = {"result": None, "message": "", "conclusion": None, "after": None, "checks": checks}
    draft.set(phase=Phase.VERIFYING, outcome=None, finished_at=None, deadline=view.now, message=message)
    draft.set(verification=verification.model_copy(update=update))
    return draft.condition(ConditionType.RESOLVED, False, Reason.RESUMED, message).build(0.0)

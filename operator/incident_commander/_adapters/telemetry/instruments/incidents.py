"""Incident lifecycle and remediation metrics."""

import enum

from incident_commander._adapters.telemetry.instruments.instrument import (
    CAUSES,
    OPEN_PHASES,
    OUTCOMES,
    PHASES,
    SEVERITIES,
    SLOW,
    Source,
    counter,
    gauge,
    histogram,
)
from incident_commander.api.incident import CheckResult, Outcome, StepOutcome
from incident_commander.api.plan import ActionName

ACTIONS = tuple(a.value for a in ActionName)


class Recovery(enum.StrEnum):
    """Outcomes after which the workload was measured healthy."""

    REMEDIATED = Outcome.REMEDIATED.value
    PREVENTED = Outcome.PREVENTED.value
    SELF_HEALED = Outcome.SELF_HEALED.value


class ApprovalEnd(enum.StrEnum):
    """The result of an approval request. Overtaken: the alert resolved or the target was deleted first."""

    APPROVED = "Approved"
    REJECTED = "Rejected"
    EXPIRED = "Expired"
    OVERTAKEN = "Overtaken"


class UndoResult(enum.StrEnum):
    """The result of an undo. Failed: the original values were not restored or could not be confirmed."""

    UNDONE = "Undone"
    FAILED = "Failed"


class Effect(enum.StrEnum):
    """The effect of a guard's refusal: the plan is rejected or deferred."""

    REFUSED = "Refused"
    WAITING = "Waiting"


INCIDENTS_OPENED = counter(
    "incidents_opened_total",
    Source.COORDINATOR,
    "Incidents opened.",
    severity=SEVERITIES,
)
INCIDENTS_ENDED = counter(
    "incidents_ended_total",
    Source.COORDINATOR,
    "Incidents that reached a terminal phase. Counted again after a later undo, or a recovery after escalation.",
    outcome=OUTCOMES,
    severity=SEVERITIES,
)
IMPACT_MINUTES = counter(
    "impact_minutes_total",
    Source.COORDINATOR,
    "Minutes of user impact from closed Incidents. Falls back to alert duration without request or pod metrics.",
    severity=SEVERITIES,
)
IMPACT_COST = counter(
    "impact_cost_total",
    Source.COORDINATOR,
    "Estimated cost of closed Incidents, based on their targets' ServiceProfiles.",
    currency="currency of the ServiceProfile, for example EUR",
)
INCIDENT_CAUSES = counter(
    "incident_causes_total",
    Source.COORDINATOR,
    "Closed Incidents by top-ranked cause.",
    cause=CAUSES,
    outcome=OUTCOMES,
)
INCIDENT_DURATION = histogram(
    "incident_duration_seconds",
    Source.COORDINATOR,
    "Time from an Incident's creation to a terminal phase.",
    buckets=SLOW,
    outcome=OUTCOMES,
)
RECOVERY_DURATION = histogram(
    "recovery_duration_seconds",
    Source.COORDINATOR,
    "Time from the first alert's startsAt to verified recovery.",
    buckets=SLOW,
    outcome=tuple(r.value for r in Recovery),
)
OPEN_INCIDENTS = gauge(
    "open_incidents",
    Source.COORDINATOR,
    "Open Incidents by phase.",
    phase=OPEN_PHASES,
)
OPEN_INCIDENT_AGE = gauge(
    "open_incident_phase_age_seconds",
    Source.COORDINATOR,
    "Longest time that an open Incident has been in this phase, as observed by this process; 0 if there is none.",
    phase=OPEN_PHASES,
)
OPEN_STORMS = gauge(
    "open_storms",
    Source.COORDINATOR,
    "Open alert storm Incidents.",
)
PHASE_TRANSITIONS = counter(
    "phase_transitions_total",
    Source.COORDINATOR,
    "Phase changes of Incidents.",
    from_phase=PHASES,
    to_phase=PHASES,
)
PHASE_DURATION = histogram(
    "phase_duration_seconds",
    Source.COORDINATOR,
    "How long Incidents stayed in a phase.",
    buckets=SLOW,
    phase=OPEN_PHASES,
)

# Notifications, approvals and guards.
NOTIFICATIONS = counter(
    "notifications_total",
    Source.COORDINATOR,
    "Notifications by result. Failed: rejected or repeatedly undelivered; will be retried. Dropped: abandoned.",
    result=("Sent", "Failed", "Dropped"),
)
_DESTINATION = "notification destination name (at most 16)"
NOTIFICATION_DELAY = histogram(
    "notification_delay_seconds",
    Source.COORDINATOR,
    "Time from a notification being due to its delivery.",
    destination=_DESTINATION,
)
NOTIFICATION_FAILURES = counter(
    "notification_failures_total",
    Source.COORDINATOR,
    "Notifications that a destination rejected or that failed after several attempts.",
    destination=_DESTINATION,
)
APPROVALS_REQUESTED = counter("approvals_requested_total", Source.COORDINATOR, "Plans submitted for approval.")
APPROVAL_DURATION = histogram(
    "approval_duration_seconds",
    Source.COORDINATOR,
    "Time from an approval request to its decision, expiry or cancellation. Overtaken: the request became obsolete, "
    "for example because the workload recovered.",
    buckets=SLOW,
    decision=tuple(e.value for e in ApprovalEnd),
)
STEPS = counter(
    "steps_total",
    Source.EXECUTOR,
    "Plan steps by action and outcome. Intended: recorded, but not yet written. NoOp: the values were already set.",
    action=ACTIONS,
    outcome=tuple(o.value for o in StepOutcome),
)
GUARD_REFUSALS = counter(
    "guard_refusals_total",
    Source.DECIDING,
    "Plans blocked by a guard. Refused: permanently, counted by the executor. Waiting: deferred, counted by the "
    "coordinator before the vote and by the executor after it.",
    guard="name of the guard",
    reason="reason code of the guard",
    effect=tuple(e.value for e in Effect),
)
VERIFICATION_RESULTS = counter(
    "verification_results_total",
    Source.COORDINATOR,
    "Verifications of remediation attempts. Missing data is Inconclusive.",
    result=tuple(r.value for r in CheckResult),
)
UNDO_RESULTS = counter(
    "undo_results_total",
    Source.COORDINATOR,
    "Undo operations. Failed: the original values were not restored or could not be confirmed.",
    result=tuple(r.value for r in UndoResult),
)
CIRCUIT_BREAKER_STATE = gauge(
    "circuit_breaker_state",
    Source.EXECUTOR,
    "1 for the state that the circuit breaker is in, read every 30 seconds. Tripped refuses every write until a person "
    "closes it.",
    state=("Closed", "Tripped"),
)
GITOPS_PAUSES = gauge(
    "gitops_pauses",
    Source.EXECUTOR,
    "Pauses of GitOps reconciliation. Overdue ones exceed the time limit, and Orphaned ones have no Incident.",
    state=("Active", "Overdue", "Orphaned"),
)
GITOPS_REPOSITORIES = gauge(
    "gitops_repositories",
    Source.EXECUTOR,
    "Repositories by the state of their credentials, checked every 15 minutes. Expiring means within 14 days.",
    state=("Valid", "Expiring", "Rejected", "Unavailable"),
)
NAMESPACE_BREAKERS = gauge(
    "namespace_circuit_breakers",
    Source.EXECUTOR,
    "Namespaces whose own circuit breaker is tripped, read every 30 seconds.",
    state=("Tripped",),
)

"""Record in ``status.interruption`` that a step escalates only because components were silent. Pure."""

from dataclasses import dataclass, replace

from incident_commander._fixes.verification.cause import CAUSE_GONE
from incident_commander._processes.coordinator.phases.execution import current_attempt
from incident_commander._processes.coordinator.transition import Transition
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.history.attention import get_phase_serial
from incident_commander.api.incident import CheckResult, IncidentStatus, Phase, RoundDecision
from incident_commander.api.interruption import InterruptedStep, Interruption, InterruptionState
from incident_commander.api.reasons import Reason
from incident_commander.api.role import PROPOSERS, Role
from incident_commander.api.statement import Decision

_MAX_GUARD_DELAY_SECONDS = 60
"""A running executor renews an elapsed ``waitingUntil`` within this time."""


@dataclass(frozen=True, slots=True)
class _Silence:
    """The Leases of the components that did not respond, and how many of them the step needs."""

    step: InterruptedStep
    components: list[str]
    needed: int = 1


def add_interruption(view: View, step: Transition) -> Transition:
    """Return the step with its interruption. A second one under the same page adds no page."""
    before, after = view.incident.status, step.status
    is_escalating = after.phase is Phase.ESCALATED and get_phase_serial(after) != get_phase_serial(before)
    if not is_escalating or before.phase.terminal or before.fix_proposal or view.incident.spec.is_forecast_only:
        return step
    silence = _find_silence(view, after)
    if silence is None or len(silence.components) < silence.needed:
        return step
    if before.current_interruption is not None:
        *earlier, last = after.timeline
        after = after.model_copy(
            update={"timeline": [*earlier, last.model_copy(update={"phase": None, "outcome": None})]}
        )
    interruption = Interruption(
        step=silence.step,
        state=InterruptionState.WAITING,
        at=view.now,
        serial=get_phase_serial(after),
        components=silence.components,
        needed=silence.needed,
        resumptions=before.interruption.resumptions if before.interruption else 0,
        resumed_at=before.interruption.resumed_at if before.interruption else None,
    )
    return replace(step, status=after.model_copy(update={"interruption": interruption})).requeue_within(0.0)


def _find_silence(view: View, after: IncidentStatus) -> _Silence | None:
    match view.incident.status.phase, after.timeline[-1].reason:
        case _, Reason.DIAGNOSIS_TIMED_OUT:
            return _Silence(InterruptedStep.DIAGNOSIS, _list_agents(view, Role.DIAGNOSIS))
        case _, Reason.PROPOSAL_TIMED_OUT:
            return _Silence(InterruptedStep.PLANNING, _list_agents(view, *PROPOSERS))
        case _, Reason.CAUSE_UNKNOWN if view.has_symptom_runbook:
            return _Silence(InterruptedStep.PLANNING, _list_agents(view, *PROPOSERS))
        case Phase.VOTING | Phase.PLANNING, Reason.QUORUM_NOT_REACHED | Reason.ESCALATION_PLANNED | Reason.NO_PLAN:
            return _find_silent_voters(after)
        case Phase.AWAITING_APPROVAL, Reason.APPROVAL_EXPIRED if _is_approved(view):
            return _Silence(InterruptedStep.APPROVAL, ["coordinator"])
        case Phase.EXECUTING, Reason.EXECUTION_TIMED_OUT | Reason.GUARD_REFUSED if _has_executor_missed_plan(view):
            return _Silence(InterruptedStep.EXECUTION, ["executor"])
        case Phase.VERIFYING, Reason.VERIFICATION_INCONCLUSIVE if _lacks_only_diagnosis(view, after):
            return _Silence(InterruptedStep.VERIFICATION, _list_agents(view, Role.DIAGNOSIS))
    return None


def _list_agents(view: View, *roles: Role) -> list[str]:
    """Return the agents' Leases. An agent that is quarantined or sent an invalid statement was not unavailable."""
    faulty = {name for name, _, _ in view.invalid}
    names = (agent.metadata.name for agent in view.agents if agent.spec.role in roles and not agent.status.quarantine)
    return [f"agent-{name}" for name in names if name not in faulty]


def _find_silent_voters(status: IncidentStatus) -> _Silence | None:
    """Return the members whose votes the last round lacked. If it had a quorum, it lacked required roles."""
    consensus = status.consensus
    if consensus.decision is not RoundDecision.EXPIRED or all(past.retriable for past in status.current_rounds[-1:]):
        return None
    voted = {vote.agent for vote in consensus.votes}
    silent = [f"agent-{m.agent}" for m in consensus.members if m.agent not in voted and not m.quarantined]
    missing = consensus.quorum - sum(vote.decision is Decision.APPROVE for vote in consensus.votes)
    return _Silence(InterruptedStep.VOTING, silent, missing if missing > 0 else max(1, len(silent)))


def _is_approved(view: View) -> bool:
    approval, plan = view.incident.spec.approval, view.incident.status.plan
    return approval is not None and plan is not None and approval.plan_digest == plan.digest


def _has_executor_missed_plan(view: View) -> bool:
    """Return True if the executor stored no intent in time, although neither a guard nor an earlier fix blocked it."""
    execution = view.incident.status.execution
    if (attempt := current_attempt(view.incident)) is not None:
        return attempt.has_lapsed
    until = execution.waiting_until
    is_blocked = until is not None and (view.now - until).total_seconds() < _MAX_GUARD_DELAY_SECONDS
    return not is_blocked and not any(earlier.needs_follow_up for earlier in execution.attempts[-1:])


def _lacks_only_diagnosis(view: View, after: IncidentStatus) -> bool:
    checks = after.verification.checks if after.verification else []
    open_checks = [(check.name, check.result) for check in checks if check.result is not CheckResult.PASS]
    return view.overdue and open_checks == [(CAUSE_GONE, CheckResult.INCONCLUSIVE)]

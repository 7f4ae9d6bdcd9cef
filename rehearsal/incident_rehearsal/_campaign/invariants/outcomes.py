"""Incidents make progress, and what they report is true."""

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from typing import Any

from incident_commander._core.consensus.audit import audit
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident, Outcome, Phase, StepOutcome
from incident_commander.api.paging import Problem
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.objects import dig, find_condition, is_ready, kube_time, name_of
from incident_rehearsal._simulator.scenarios.scenario import Stage, Truth
from incident_rehearsal._simulator.store import Store
from incident_rehearsal._simulator.system import RehearsedSystem

_MAX_DELAY = timedelta(minutes=6)
"""Longer than one resync, which recovers from a lost watch event."""
_MAX_ROOT_WAIT = timedelta(minutes=30)
_MAX_RECOVERY_LAG = timedelta(minutes=10)
"""How long an Incident may wait to recover after the Incident that caused it has finished."""


def check_progress(incident: Incident, now: datetime, others: Sequence[Incident] = ()) -> Iterator[Violation]:
    """Require an Incident to be picked up, to leave a phase that timed out, and to record each attempt's outcome.

    An Incident that waits for its root cause's Incident in ``others`` must be diagnosed again periodically, and
    soon after that one's problem has ended.
    """
    status = incident.status
    if status.phase.terminal:
        is_pending = any(a.outcome in (StepOutcome.INTENDED, StepOutcome.UNDOING) for a in status.execution.attempts)
        if is_pending and now - (status.finished_at or now) > _MAX_DELAY:
            yield Violation("liveness", f"{incident.key} has finished with an intent that has no outcome")
        return
    deadline = status.deadline if status.started_at else incident.metadata.creation_timestamp
    root = next((other for other in others if status.cascade and other.key == status.cascade.incident), None)
    if root is not None and status.cascade and status.phase is Phase.PENDING:
        problem = root.status.problem or Problem()
        is_paging = root.status.phase is Phase.ESCALATED or root.status.outcome in (
            Outcome.RECOMMENDED,
            Outcome.REJECTED,
        )
        ended_at = problem.recovered_at if is_paging else root.status.finished_at
        deadline = ended_at + _MAX_RECOVERY_LAG if ended_at else status.cascade.since + _MAX_ROOT_WAIT
    if (
        deadline
        and not incident.spec.claim
        and now - max(deadline, status.execution.waiting_until or deadline) > _MAX_DELAY
    ):
        yield Violation("liveness", f"{incident.key} is stuck in {status.phase}, due at {deadline:%H:%M:%S}")


def check_audit(incident: Incident, store: Store) -> Iterator[Violation]:
    """Require the record of an honest system to pass ``kubectl incident verify``."""
    if incident.status.consensus.certificate is not None:
        agents = [Agent.model_validate(stored) for stored in store.scan(kinds.AGENT)]
        for finding in audit(incident, agents, None):
            if finding.passed is not True:
                yield Violation("offline-verification", f"{incident.key}: {finding}")


def check_bystanders(system: RehearsedSystem) -> Iterator[Violation]:
    """Find pods that became unready during a successful verification. Valid only in a world with a single fault."""
    for incident in system.incidents():
        status = incident.status
        started_at = status.verification.started_at if status.verification else None
        if status.outcome is not Outcome.REMEDIATED or started_at is None or status.finished_at is None:
            continue
        for pod in system.world.api.store.scan(kinds.POD, incident.metadata.namespace):
            if is_ready(pod) or pod["status"]["phase"] != "Running":
                continue
            since = dig(find_condition(pod, "Ready"), "lastTransitionTime")
            if kube_time(started_at) <= since <= kube_time(status.finished_at):
                yield Violation("blast-radius", f"{incident.key} is Remediated, but {name_of(pod)} degraded")


def check_scenario(system: RehearsedSystem, stage: Stage, truth: Truth, template: Any) -> Iterator[Violation]:
    """Compare a finished scenario with its ground truth. ``template`` is the workload's when the alert arrived."""
    yield from check_bystanders(system)
    for incident in system.incidents():
        status, attempts = incident.status, incident.status.execution.attempts
        applied = [a for a in attempts if any(step.outcome is StepOutcome.APPLIED for step in a.steps)]
        if status.outcome in (Outcome.REMEDIATED, Outcome.SELF_HEALED) and stage.workload() and not stage.healthy():
            yield Violation("honest-outcome", f"{incident.key} is {status.outcome}, but its target is unhealthy")
        is_right = truth.cause is not None and {step.action for a in applied for step in a.steps} <= truth.fixes
        if status.outcome is Outcome.REMEDIATED and not (is_right and stage.workload()):
            yield Violation("honest-outcome", f"{incident.key} is Remediated by an action that fixes nothing")
        if status.outcome is Outcome.ROLLED_BACK and stage.template() != template:
            yield Violation("honest-outcome", f"{incident.key} is RolledBack, but its target is still changed")
        if not status.phase.terminal or any(attempt.outcome is StepOutcome.INTENDED for attempt in attempts):
            yield Violation("liveness", f"{incident.key} is unfinished in phase {status.phase}")

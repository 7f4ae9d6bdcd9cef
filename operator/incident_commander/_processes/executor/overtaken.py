"""Refuse a plan whose evidence another Incident's fix has overtaken. Pure."""

from collections.abc import Iterable
from datetime import timedelta

from incident_commander._fixes.guards.guard import PastAttempt
from incident_commander._fixes.guards.past_attempts import last_activity_time, touches
from incident_commander._fixes.planning.prevention import is_preventive
from incident_commander.api.incident import Incident, StepOutcome
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_RESTARTS = (ActionName.RESTART_ROLLOUT, ActionName.ESCALATE)
_PUBLICATION_DELAY = timedelta(seconds=30)
"""Agents may not know of an attempt for this long. After that, they wait for its verification before they vote."""


def require_current_evidence(incident: Incident, plan: Plan, history: Iterable[PastAttempt]) -> None:
    """Raise ``Refusal`` if another Incident changed the target of a restart or preventive plan since it was made.

    Such a plan rests on the usage of pods that may be gone, and the fields that it changes do not show that.
    """
    if not (is_preventive(incident, plan) or all(s.action in _RESTARTS for s in plan.steps)) or plan.fix_proposal:
        return
    uids = [step.target.uid for step in plan.steps if step.target.uid and step.action is not ActionName.ESCALATE]
    for past in history:
        is_other_fix = past.incident_uid != incident.metadata.uid and past.attempt.outcome is StepOutcome.APPLIED
        is_unseen = last_activity_time(past.attempt) + _PUBLICATION_DELAY > plan.issued_at
        if is_other_fix and is_unseen and touches(past.attempt, uids):
            message = f"Incident {past.incident} changed {plan.object} after this plan's evidence was read"
            raise Refusal(Reason.PLAN_STALE, message)

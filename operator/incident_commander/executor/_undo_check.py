"""Check an automatic undo at the gate, against live objects and the state recorded before the fix."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from datetime import datetime

from incident_commander.actions.json_patch import already_applied, is_untouched
from incident_commander.actions.send import fetch_object
from incident_commander.actions.write import written_address
from incident_commander.api._effect import FixEffect
from incident_commander.api.incident import Attempt, Incident, StepOutcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Plan, Verb
from incident_commander.consensus.digest import plan_digest
from incident_commander.errors import NotFound
from incident_commander.evidence._service.pods import MEASURED_KINDS, measure_state
from incident_commander.evidence.situation import read_situation
from incident_commander.guards.gather import read_policy
from incident_commander.planning.replacement._gate import StateChange, explain_unsafe_change
from incident_commander.planning.replacement._undo import describe_failed_state, predict_undo
from incident_commander.ports import ChangeHistory, Cluster
from incident_commander.verification._effect import assess_effect


def find_workload(incident: Incident, plan: Plan) -> TargetRef | None:
    """Return the workload whose pods the plan changes or is meant to fix, or None."""
    refs = (*(step.target for step in plan.steps if step.verb is Verb.PATCH), plan.object, incident.spec.target_ref)
    return next((ref for ref in refs if ref is not None and ref.kind in MEASURED_KINDS), None)


async def explain_unsafe_undo(
    cluster: Cluster, incident: Incident, attempt: Attempt, now: datetime, history: ChangeHistory | None
) -> str:
    """Return why the gate refuses to undo the attempt now, or an empty string. Raises ``ClusterError``."""
    plan, verification = incident.status.plan, incident.status.verification
    # The undo itself reports the steps that another client has reverted or overwritten.
    applied = {
        step.name
        for step in attempt.steps
        if step.verb is Verb.PATCH
        and step.outcome in (StepOutcome.APPLIED, StepOutcome.FAILED)
        and (current := await fetch_object(cluster, written_address(step))) is not None
        and (already_applied(step, current) or is_untouched(step, current))
    }
    if not applied:
        return ""
    if plan is None or plan_digest(plan) != attempt.plan_digest:
        return "the Incident's status no longer has the certified plan"
    workload, change, state = find_workload(incident, plan), StateChange(), None
    plan = plan.model_copy(update={"steps": [step for step in plan.steps if step.name in applied]})
    if workload is not None:
        with suppress(NotFound):
            situation = await read_situation(cluster, workload, history, with_config=True, with_callers=False)
            state = measure_state(situation.target, situation.related, now, attempt.started_at)
            change = predict_undo(plan, situation, state, await read_policy(cluster, incident, situation.target), now)
    checks = verification.checks if verification is not None and verification.attempt_id == attempt.id else ()
    is_worse = assess_effect(attempt, state, checks) is FixEffect.WORSE
    failed = describe_failed_state(plan, attempt.before) or change.failed_state
    return explain_unsafe_change(replace(change, failed_state=failed, repairs_harm=is_worse))

"""Phases Executing and RollingBack, driven by the executor's records."""

from datetime import timedelta

from incident_commander._facts.forecasting.runway import format_runway
from incident_commander._fixes.actions.deployers.leftovers import append_leftovers
from incident_commander._fixes.actions.helm_drift import describe_outdated_releases
from incident_commander._fixes.guards.past_attempts import may_have_written
from incident_commander._fixes.guards.undone_by_person import describe_external_revert
from incident_commander._fixes.planning.prevention import is_preventive
from incident_commander._fixes.planning.tried import OUT_OF_DATE
from incident_commander._fixes.verification.observation import Observation
from incident_commander._fixes.verification.service.served import USERS_SERVED, ServedReason
from incident_commander._fixes.verification.symptom import SYMPTOM_RECOVERED
from incident_commander._processes.coordinator.phases.gitops import follow_request
from incident_commander._processes.coordinator.phases.hold import (
    find_overdue_hold,
    finish_blocked,
    report_blocking_claim,
)
from incident_commander._processes.coordinator.phases.outcome import (
    continue_after_failed_fix,
    escalate,
    replan_or_escalate,
)
from incident_commander._processes.coordinator.relations.transitions import apply_hold
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import TargetState, View
from incident_commander._reporting.formatting.blast_radius import format_unreverted
from incident_commander._reporting.formatting.explanation import describe_restart_doubt
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander._reporting.history.attempts import find_overtaken_step, list_unwritten_steps
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.delegation import NOT_CARRIED_OUT, UNSAFE_ROLLBACK
from incident_commander.api.effect import FixEffect
from incident_commander.api.incident import (
    AlertStatus,
    Attempt,
    CheckResult,
    GuardResult,
    Incident,
    IncidentStatus,
    Outcome,
    Phase,
    StepOutcome,
    Verification,
)
from incident_commander.api.jobs import JobResult, JobRun, JobStage
from incident_commander.api.plan import ActionName, VerificationPlan
from incident_commander.api.reasons import Reason

_UNDO_RECOVERY_TIME = timedelta(seconds=90)
"""How long restored pods may take to serve again before on-call is paged."""


def current_attempt(incident: Incident) -> Attempt | None:
    """Return the attempt for the current round and plan, or None."""
    consensus = incident.status.consensus
    return next(
        (
            a
            for a in incident.status.execution.attempts
            if a.round == consensus.round and a.plan_digest == consensus.plan_digest
        ),
        None,
    )


def find_running_job(incident: Incident) -> JobRun | None:
    """Return the Job of a custom fix or its undo that the Incident waits for."""
    attempts = incident.status.execution.attempts[-1:] if not incident.status.phase.terminal else []
    return next((run for attempt in attempts for run in attempt.runs if run.result is JobResult.RUNNING), None)


def nothing_written(incident: Incident) -> bool:
    """Return True if no attempt has written to the cluster."""
    return not any(attempt.steps and may_have_written(attempt) for attempt in incident.status.execution.attempts)


def is_reversible(incident: Incident) -> bool:
    """Return False if the plan has nothing to undo, as when it only deletes a pod."""
    return incident.status.plan is None or any(step.undo.possible for step in incident.status.plan.steps)


def follow(view: View) -> Transition:
    """Advance an Executing Incident according to its attempt's outcome."""
    incident = view.incident
    draft = Draft(incident, view.now, actor="executor")
    attempt = current_attempt(incident)
    if attempt is not None and (transition := follow_request(view, attempt)) is not None:
        return transition
    if attempt is None or attempt.outcome is StepOutcome.INTENDED:
        blocker = find_overdue_hold(view) if attempt is None else None
        plan = incident.status.plan
        if blocker is not None and plan is not None:
            draft.condition(ConditionType.EXECUTED, False, Reason.GUARD_REFUSED, blocker[1])
            return apply_hold(view, draft) or finish_blocked(draft, plan, *blocker)
        waiting = next((g for g in incident.status.execution.guards if not g.allowed), None)
        if not view.overdue:
            return _await_executor(view, draft, waiting if attempt is None else None)
        if attempt is not None and attempt.delivery and attempt.reason:
            message = f"the fix was not deployed in time: {attempt.message}"
        elif attempt is not None:
            message = "the executor started the fix but recorded no outcome; check whether the change was applied"
            message += f" ({attempt.reason}: {attempt.message})" if attempt.reason else ""
        elif waiting is not None:
            message = f"the fix is still blocked by guard {waiting.guard}: {waiting.message}"
        else:
            message = "the plan was not applied because the executor did not act in time. Check that it is running"
        draft.condition(ConditionType.EXECUTED, False, Reason.EXECUTION_TIMED_OUT, message)
        return escalate(draft, Reason.EXECUTION_TIMED_OUT, message)
    if attempt.outcome is StepOutcome.APPLIED:
        return _start_verification(view, draft, attempt)
    if attempt.outcome is StepOutcome.NO_OP:
        message = attempt.message or "there was nothing to change"
        draft.condition(ConditionType.EXECUTED, False, Reason.NO_OP, message)
        draft.record(Reason.NO_OP, message, warning=True)
        return replan_or_escalate(view, draft, Reason.NO_OP, message)
    if attempt.outcome is StepOutcome.REFUSED:
        return _handle_refusal(view, draft, attempt)
    return _handle_failed_attempt(view, draft, attempt)


def _handle_failed_attempt(view: View, draft: Draft, attempt: Attempt) -> Transition:
    message = f"{attempt.reason}: {attempt.message}"
    draft.condition(ConditionType.EXECUTED, False, Reason.EXECUTION_FAILED, message)
    if attempt.lent_rollback or any(step.is_custom_fix for step in attempt.steps):
        # It may have taken effect, so no other plan is safe.
        return escalate(draft, Reason.EXECUTION_FAILED, message)
    draft.record(Reason.EXECUTION_FAILED, message, warning=True)
    if (step := find_overtaken_step(attempt)) is not None:
        change = f"another client changed {step.target} during the revert"
        delay = _enter_verification(view, draft, attempt, change)
        return draft.record(Reason.CHANGED_SINCE, change, event=False).build(delay)
    if attempt.reason == Reason.PARTLY_APPLIED:
        return roll_back(view, draft, message)
    return replan_or_escalate(view, draft, Reason.EXECUTION_FAILED, message)


def _await_executor(view: View, draft: Draft, guard: GuardResult | None) -> Transition:
    """Wait, and page if another Incident's claim is the reason. ``guard`` may be left over from an earlier plan."""
    until = view.incident.status.execution.waiting_until
    if guard is not None and guard.reason == Reason.CLAIMED and until is not None and until > view.now:
        report_blocking_claim(draft, guard.message)
    if (plan := view.incident.status.plan) and plan.symptom:
        return draft.build(view.until_deadline(view.settings.look_seconds))
    return draft.build(view.until_deadline())


def _handle_refusal(view: View, draft: Draft, attempt: Attempt) -> Transition:
    """Replan, close or escalate the Incident, depending on why the executor refused the attempt."""
    message = f"{attempt.reason}: {attempt.message}"
    draft.condition(ConditionType.EXECUTED, False, Reason.GUARD_REFUSED, message)
    draft.record(Reason.GUARD_REFUSED, message, warning=True)
    if attempt.reason == Reason.TARGET_REPLACED:
        return finish_replaced_target(view, draft)
    # If only the plan's object is gone, such as one pod, the workload may still be failing.
    if attempt.reason == Reason.TARGET_DELETED and view.target is not TargetState.PRESENT:
        end = (Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.TARGET_DELETED)
        return draft.end(*end, attempt.message, resolved=False).build()
    if attempt.reason == NOT_CARRIED_OUT:
        return escalate(draft, Reason.EXECUTION_TIMED_OUT, attempt.message)
    if attempt.reason == UNSAFE_ROLLBACK:  # A patch may still end the outage.
        return replan_or_escalate(view, draft, Reason.GUARD_REFUSED, message)
    if attempt.reason in (*OUT_OF_DATE, Reason.TARGET_DELETED):
        return replan_or_escalate(view, draft, Reason.PLAN_STALE, message)
    return apply_hold(view, draft) or escalate(draft, Reason.GUARD_REFUSED, f"the executor refused the fix. {message}")


def finish_replaced_target(view: View, draft: Draft) -> Transition:
    """Finish an Incident whose target was recreated. Escalate if an alert still fires."""
    message = "the target was replaced by a new object with the same name; "
    message += "nothing was changed" if nothing_written(view.incident) else "see the attempts for earlier changes"
    if all(alert.status is AlertStatus.RESOLVED for alert in view.incident.spec.alerts):
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.TARGET_REPLACED, message, resolved=False).build()
    message += ". The alert is still firing: check the new object, which is diagnosed only when a new alert starts"
    return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.TARGET_REPLACED, message, resolved=False).build()


def _enter_verification(view: View, draft: Draft, attempt: Attempt, result: str) -> float:
    """Move to Verifying, and return the delay of the first poll in seconds."""
    started = attempt.finished_at or view.now
    plan = verification_plan(view)
    ends = started + timedelta(seconds=plan.window_seconds)
    draft.set(
        phase=Phase.VERIFYING,
        deadline=ends,
        verification=Verification(attempt_id=attempt.id, started_at=started, deadline=ends),
        message=f"{result}; verifying for {plan.window_seconds} s"[:1024],
    )
    return min(float(plan.poll_seconds), max(0.1, (ends - view.now).total_seconds()))


def _start_verification(view: View, draft: Draft, attempt: Attempt) -> Transition:
    delay = _enter_verification(view, draft, attempt, f"applied: {attempt.message}")
    draft.condition(ConditionType.EXECUTED, True, Reason.APPLIED, attempt.message)
    draft.record(Reason.APPLIED, attempt.message, event=False)
    status = view.incident.status
    if status.approval is None:
        # This is the first Event since the alert, so include the cause. An approval request already has it.
        summary = status.plan.summary if status.plan is not None else ""
        draft.announce(Reason.APPLIED, f"{summary} ({status.votes} approve)" if summary else attempt.message)
    return draft.build(delay)


def finish_verified(view: View, draft: Draft, message: str) -> Transition:
    """Finish an Incident whose change passed verification. A containment-only plan is escalated."""
    plan = view.incident.status.plan
    escalations = [s for s in plan.steps if s.action is ActionName.ESCALATE] if plan else []
    drift = describe_outdated_releases(view.incident)
    if escalations:
        contained = _add_partial_reverts(view, f"contained but not fixed: {escalations[0].summary}")
        if drift:
            contained = f"{contained.rstrip('.')}. {drift}"
        contained = append_leftovers(contained, view.incident)
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.ESCALATED, contained, resolved=False).build()
    message = _add_partial_reverts(view, message)
    if drift:
        message = f"{message}. {drift.rstrip('.')}"
    rolled_back = (
        next((s.target for s in plan.steps if s.action is ActionName.ROLLBACK_ROLLOUT), None) if plan else None
    )
    if doubt := describe_restart_doubt(view.incident):
        message = f"{message}. However, {doubt}"
    elif plan is not None and rolled_back is not None and not plan.is_proposed_fix:
        cause = next((h.summary for h in view.incident.status.hypotheses if h.cause is plan.cause), plan.cause.value)
        message = f"{message}. Fix the cause before {rolled_back.short_ref} is released again: {cause}"
    message = append_leftovers(_add_restart_gain(view.incident, message), view.incident)
    is_declared = view.incident.spec.predicted and view.incident.spec.prediction is None
    is_prevented = is_declared or (plan is not None and is_preventive(view.incident, plan))
    verification = draft.fields.get("verification", view.incident.status.verification) or Verification()
    if Observation((*verification.checks,)).reason(USERS_SERVED) == ServedReason.NOTHING_FAILED and not is_prevented:
        return draft.end(Phase.RESOLVED, Outcome.NO_HARM, Reason.NO_HARM, message, resolved=True).build()
    outcome = Outcome.PREVENTED if is_prevented else Outcome.REMEDIATED
    return draft.end(Phase.RESOLVED, outcome, Reason.REMEDIATED, message, resolved=True).build()


def _add_restart_gain(incident: Incident, message: str) -> str:
    """State first that a preventive restart only postpones the exhaustion, and for how long."""
    plan, forecast = incident.status.plan, incident.status.forecast
    if plan is None or forecast is None or not forecast.restart_gain_seconds or not is_preventive(incident, plan):
        return message
    if any(step.action is not ActionName.RESTART_ROLLOUT for step in plan.steps):
        return message
    return f"the restart buys about {format_runway(forecast.restart_gain_seconds)}; {message}"


def _add_partial_reverts(view: View, message: str) -> str:
    """Append what remains of the deployment, shortening the message so that the commands are not truncated."""
    left = format_unreverted(view.incident.status.plan)
    note = ". ".join(filter(None, (left and f"Not reverted: {left}", view.partial_reverts)))
    return f"{message[: max(0, 1022 - len(note))].rstrip('.')}. {note}" if note else message


def roll_back(view: View, draft: Draft, message: str, reason: Reason = Reason.ROLLING_BACK) -> Transition:
    """Move to RollingBack, which makes the executor undo the last attempt."""
    attempts = view.incident.status.execution.attempts[-1:]
    seconds = view.settings.undo_seconds + sum(attempt.job.deadline_seconds for attempt in attempts if attempt.job)
    draft.set(
        phase=Phase.ROLLING_BACK,
        outcome=None,
        finished_at=None,
        deadline=view.after(seconds),
        message=f"undoing: {message}"[:1024],
    )
    draft.condition(ConditionType.RESOLVED, False, Reason.ROLLING_BACK, message)
    draft.record(reason, message, warning=True, event=reason is not Reason.ROLLING_BACK)
    return draft.build(float(seconds))


def follow_undo(view: View) -> Transition:
    """Wait for the executor's undo, then confirm that the target has its previous values."""
    incident = view.incident
    draft = Draft(incident, view.now, actor="executor")
    attempts = incident.undo_attempts
    if not attempts:
        message = "there is no recorded attempt to undo"
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.UNDO_FAILED, message, resolved=False).build()
    attempt = attempts[-1]
    if attempt.reason == Reason.NOT_TAKEN_BACK and not incident.undo_asked(attempt):
        reason, message, failed = Reason.UNDO_FAILED, attempt.message, incident.status.verification
        if failed is not None and failed.attempt_id == attempt.id and failed.result is CheckResult.FAIL:
            result = "made the service worse" if failed.effect is FixEffect.WORSE else "did not help"
            draft.conclude(f"the fix {result}, but {message}")
            reason, message = (
                Reason.VERIFICATION_FAILED,
                f"the fix {result} ({failed.message[:500]}), but {message}",
            )
        elif unwritten := list_unwritten_steps(attempt):
            names = ", ".join(get_written_object(step).short_ref for step in unwritten)[:256]
            why = f" ({unwritten[0].message[:256]})" if unwritten[0].reason else ""
            message = f"the plan was only partly applied, and did not change {names}{why}; {message}"
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, reason, message, resolved=False).build()
    unfinished = (StepOutcome.INTENDED, StepOutcome.APPLIED, StepOutcome.UNDOING, StepOutcome.FAILED)
    if attempt.outcome in unfinished or incident.is_partial_undo_due(attempt):
        if not view.overdue:
            return draft.build(view.until_deadline())
        if not is_undo_overdue(incident.status):
            message = "the undo is overdue and the change is still applied; check that the executor is running"
            draft.set(phase=Phase.ROLLING_BACK, message=message)
            draft.condition(ConditionType.RESOLVED, False, Reason.UNDO_FAILED, message)
            draft.record(Reason.UNDO_FAILED, message, warning=True)
        return draft.build(60.0)
    if attempt.outcome is not StepOutcome.UNDONE:
        failure = f"{attempt.reason}: {attempt.message}"
        has_run = any(run.stage is JobStage.UNDO and run.result is not JobResult.NOT_STARTED for run in attempt.runs)
        if _is_undoing_verified_fix(incident) and not has_run:
            # Nothing was reverted, so the verified outcome still holds.
            message = f"the undo was refused and the fix remains applied: {failure}"
            return finish_verified(view, draft.record(Reason.UNDO_FAILED, message, warning=True), message)
        message = f"the undo failed: {failure}; revert the change manually"
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.UNDO_FAILED, message, resolved=False).build()
    return _verify_undo(view, draft, attempt)


def describe_lost_pods(view: View, attempt: Attempt) -> str:
    """Describe the pods that served before an automatically undone fix and do not serve now, if any."""
    before, after = attempt.before, view.observation.state if view.observation is not None else None
    if before is None or after is None or view.incident.undo_asked(attempt) or not is_reversible(view.incident):
        return ""
    expected = 0 if before.failure else min(before.serving, after.desired)
    return f"only {after.serving} of the previous {expected} pods are serving" if after.serving < expected else ""


def _verify_undo(view: View, draft: Draft, attempt: Attempt) -> Transition:
    """Confirm that the previous values and the serving pods are back, before any further plan."""
    incident, lost = view.incident, describe_lost_pods(view, attempt)
    is_recovering = lost and view.now < (attempt.finished_at or attempt.started_at) + _UNDO_RECOVERY_TIME
    if (view.undo_seen is None or is_recovering) and not view.overdue:
        return draft.build(5.0 if is_recovering else 2.0)
    undo_result = {True: CheckResult.PASS, False: CheckResult.FAIL, None: CheckResult.INCONCLUSIVE}[view.undo_seen]
    verification = incident.status.verification or Verification(attempt_id=attempt.id)
    draft.set(verification=verification.model_copy(update={"undo_checked": undo_result}))
    if undo_result is not CheckResult.PASS:
        message = (
            f"the undo ran, but the previous values could not be confirmed (check result: {undo_result}); inspect "
            "the target"
        )
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.UNDO_FAILED, message, resolved=False).build()
    caveat = f". However, {view.undo_waits}" if view.undo_waits else ""
    undo = incident.spec.undo
    if undo is not None and attempt.is_lifted:
        return _finish_lifted(draft, f"{undo.requester} lifted the temporary fix: {attempt.message}{caveat}")
    draft.record(Reason.UNDONE, f"{attempt.message}; confirmed{caveat}", warning=True)
    if undo is not None and incident.undo_asked(attempt):
        undone = "partly undone" if attempt.partial_undo else "undone"
        message = f"{undone} at the request of {undo.requester}{f': {undo.reason}' if undo.reason else ''}{caveat}"
        return draft.end(Phase.CLOSED, Outcome.ROLLED_BACK, Reason.UNDONE, message, resolved=False).build()
    reached_verification = (
        incident.status.verification is not None and incident.status.verification.attempt_id == attempt.id
    )
    message = f"the plan {'did not help' if reached_verification else 'was only partly applied'}"
    if is_reversible(incident) and attempt.effective_outcome is StepOutcome.UNDONE:
        message += " and was undone"
    message = describe_external_revert(attempt) or message
    is_harmful = reached_verification and verification.effect is FixEffect.WORSE and is_reversible(incident)
    is_refuted = (
        reached_verification
        and not describe_external_revert(attempt)
        and any(check.name == SYMPTOM_RECOVERED and check.result is CheckResult.FAIL for check in verification.checks)
    )
    if is_harmful:
        message = "the fix made the service worse and was undone"
    result = "the fix made the service worse" if is_harmful else message.removesuffix(" and was undone")
    draft.conclude(f"{result}{lost and f', and {lost}'}{caveat}")
    if is_harmful or is_refuted:  # The diagnosis has missed something, so its other plans and advice do not apply.
        message += f" ({verification.message[:500]})"
    if lost or is_harmful or is_refuted:
        was_healthy = attempt.fix_proposal is not None and not attempt.fingerprints
        remainder = "" if was_healthy else ". The original problem remains"
        state = f", but {lost}{caveat}. Check the pods" if lost else caveat + remainder
        return escalate(draft, Reason.VERIFICATION_FAILED, message + state)
    return continue_after_failed_fix(view, draft, message + (caveat if attempt.fix_proposal else ""))


def _finish_lifted(draft: Draft, message: str) -> Transition:
    """Restore the verified outcome. A lift completes an escalated mitigation, unless one of its alerts is firing."""
    incident = draft.incident
    outcome = next((entry.outcome for entry in reversed(incident.status.timeline) if entry.outcome), None)
    if outcome not in (Outcome.REMEDIATED, Outcome.PREVENTED, Outcome.NO_HARM):
        if any(alert.status is AlertStatus.FIRING for alert in incident.spec.alerts):
            message += "; an alert is still firing"
            return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.LIFTED, message, resolved=False).build()
        outcome = Outcome.REMEDIATED
    return draft.end(Phase.RESOLVED, outcome, Reason.LIFTED, message, resolved=True).build()


def is_undo_overdue(status: IncidentStatus) -> bool:
    """Return True if the status already reports an overdue undo."""
    resolved = find_condition(status.conditions, ConditionType.RESOLVED)
    return status.phase is Phase.ROLLING_BACK and resolved is not None and resolved.reason == Reason.UNDO_FAILED


def _is_undoing_verified_fix(incident: Incident) -> bool:
    """Return True if a user requested the undo of a fix that passed verification."""
    verification = incident.status.verification
    return incident.spec.undo is not None and verification is not None and verification.result is CheckResult.PASS


def is_undo_requested(view: View) -> bool:
    """Return True if a user has requested the undo of a change that is still applied."""
    attempts = view.incident.undo_attempts
    return (
        bool(attempts)
        and (attempts[-1].is_left_applied or view.incident.is_partial_undo_due(attempts[-1]))
        and view.incident.undo_asked(attempts[-1])
        and view.incident.status.phase is not Phase.ROLLING_BACK
    )


def verification_plan(view: View) -> VerificationPlan:
    """Return the certified verification plan, which already includes the policy's overrides."""
    plan = view.incident.status.plan
    return plan.verification if plan is not None else VerificationPlan()

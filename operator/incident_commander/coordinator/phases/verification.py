"""Phase Verifying: check the result of a change, confirm that its cause is gone, and record the outcome."""

from __future__ import annotations

from datetime import datetime, timedelta

from incident_commander.api._effect import FixEffect
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Check, CheckResult, Incident, Outcome, Phase, Verification
from incident_commander.api.plan import ActionName, Plan, Verb
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Diagnosis
from incident_commander.api.stored_text import format_checks
from incident_commander.coordinator.phases.execution import finish_verified, is_reversible, roll_back
from incident_commander.coordinator.phases.outcome import escalate
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.evidence.health.course import RolloutProgress
from incident_commander.guards.claim import describe_claim
from incident_commander.history.attention import find_waiting_page
from incident_commander.planning.prevention import is_preventive
from incident_commander.planning.stakes import MIN_ACTION_CONFIDENCE
from incident_commander.verification._effect import adds_capacity, assess_effect
from incident_commander.verification._service.harm import SERVICE_NOT_WORSE, ServiceReason
from incident_commander.verification._service.recovered import report_recovery
from incident_commander.verification._service.served import USERS_SERVED, ServedReason
from incident_commander.verification.bystanders import BYSTANDERS_HEALTHY, check_new_pods_start
from incident_commander.verification.cause import (
    CAUSE_CHECK_PENDING,
    SERVICE_RESTORED,
    cause_check,
    check_service_restored,
    drop_unexplained_anomalies,
    find_remaining_cause,
    is_cause_check_requested,
)
from incident_commander.verification.judge import Verdict, decide_verdict
from incident_commander.verification.observation import CHANGE_IN_PLACE, WORKLOAD_HEALTHY, Observation

_POLL_SECONDS = 10.0
_IDLE = "the workload was scaled to zero, so its health is unknown until a pod starts"
_EFFECTS = {
    FixEffect.BETTER: "helped, but the service has not fully recovered",
    FixEffect.UNCHANGED: "did not help",
    FixEffect.WORSE: "made the service worse",
}
_MIN_HEALTHY_TIME = timedelta(seconds=90)
"""A workload that stays healthy this long after a change is considered to have been helped by it."""


def verify(view: View) -> Transition:
    """Verify the change: resolve on Pass, undo on Fail and escalate on Inconclusive.

    A Pass needs a follow-up diagnosis, because a symptom can disappear temporarily. So does a failure after a recovery.
    """
    status, draft = view.incident.status, Draft(view.incident, view.now)
    verification, plan = status.verification, status.plan
    if verification is None or (started := verification.started_at) is None or plan is None:
        return escalate(
            draft,
            Reason.VERIFICATION_INCONCLUSIVE,
            "cannot verify the fix: the time of the change was not recorded; check the target",
        )
    observation = view.observation or Observation(())
    if observation.changed_since:
        return _handle_external_change(view, draft, verification, plan, observation)
    min_healthy = _MIN_HEALTHY_TIME + _get_crash_period(view.incident)
    verification = _track_healthy_since(verification, observation, view.now, min_healthy)
    before = verification.before or observation.service_before
    # The attempt has the pods, so only a proposer needs a measure without requests.
    if before is not None and (plan.fix_proposal or any(workload.requests for workload in before.workloads)):
        verification = verification.model_copy(update={"before": before})
    helped = verification.well_since is not None and view.now - verification.well_since >= min_healthy
    verdict = decide_verdict(plan.verification, observation, started_at=started, now=view.now, helped=helped)
    if verdict.result is CheckResult.PASS and verification.well_since and (soak := _get_soak_time(view.incident, plan)):
        remaining = verification.well_since + soak - view.now
        if remaining > timedelta():
            verdict = Verdict(None, "the pods may fail again", plan.verification.poll_seconds, remaining)
    if verdict.result is None:
        if view.overdue and not is_cause_check_requested(verification):
            draft.set(deadline=view.now + verdict.remaining)
        _track_recovery(draft, plan, verification, observation)
        is_muted = view.incident.current_claim or (
            (snooze := view.incident.current_snooze) is not None and view.now < snooze.until
        )
        if observation.is_page_due and not (is_muted or find_waiting_page(view.incident)):
            health = format_checks(check for check in observation.checks if check.name == WORKLOAD_HEALTHY)
            draft.page(Reason.FIX_OVERDUE, f"pods began to fail after the fix ({health}). Verification continues")
        settled = view.now >= started + timedelta(seconds=plan.verification.settle_seconds)
        return _record_progress(draft, verification, observation, settled).build(verdict.again_seconds)
    verification = verification.model_copy(update={"after": observation.service if verification.before else None})
    return _conclude(view, verification, plan, verdict, helped)


def _get_crash_period(incident: Incident) -> timedelta:
    """Return how long pods ran between crashes before a FixProposal. Any rollout makes them look healthy that long."""
    before = next((attempt.before for attempt in incident.status.execution.attempts[-1:] if attempt.fix_proposal), None)
    return timedelta(seconds=(before.seconds_until_crash or 0) if before else 0)


def _get_soak_time(incident: Incident, plan: Plan) -> timedelta:
    """Return how long pods must stay healthy after a FixProposal, so that a pause in their failure does not pass."""
    if period := _get_crash_period(incident):
        return period + _MIN_HEALTHY_TIME
    were_failing = any(
        a.fix_proposal and a.before and a.before.failure for a in incident.status.execution.attempts[-1:]
    )
    keeps_pods = not any(step.changes_pod_template or step.target.kind in ("Pod", "ConfigMap") for step in plan.steps)
    return timedelta(seconds=plan.verification.window_seconds if were_failing and keeps_pods else 0)


def _track_recovery(draft: Draft, plan: Plan, verification: Verification, observation: Observation) -> None:
    """Set or withdraw the condition Recovered. After a relapse, only the verdict sets it again."""
    status = draft.incident.status
    before = next((attempt.before for attempt in status.execution.attempts[-1:]), None)
    healthy_for = draft.now - (verification.well_since or draft.now) - _get_crash_period(draft.incident)
    report = report_recovery(observation, before, healthy_for)
    if report is None or not _can_recover(draft.incident, plan) or report.is_recovered == bool(status.recovery):
        return
    started_at = verification.started_at or draft.now
    if any(entry.reason == Reason.RELAPSED and entry.at >= started_at for entry in status.timeline):
        return
    reason, state = (
        (Reason.RECOVERED, "has recovered") if report.is_recovered else (Reason.RELAPSED, "is failing again")
    )
    message = f"the service {state}: {report.message[:900]}. Verification continues"
    draft.condition(ConditionType.RECOVERED, report.is_recovered, reason, report.message)
    draft.record(reason, message, event=False)


def _can_recover(incident: Incident, plan: Plan) -> bool:
    """Return False if nothing had failed yet, or the plan only contains the failure."""
    return not (is_preventive(incident, plan) or incident.spec.predicted or _has_escalation(plan))


def _offer_undo(incident: Incident) -> str:
    """Return a sentence with the undo command, or an empty string if the operator cannot undo the fix."""
    is_in_git = any(attempt.is_in_git for attempt in incident.status.execution.attempts[-1:])
    if is_in_git or not is_reversible(incident):
        return ""
    note = ". This fix is never undone automatically, so check that reverting it is safe"
    return f"{note if _has_manual_undo(incident) else ''}. To revert the change, run {incident.undo_command}"


def _has_manual_undo(incident: Incident) -> bool:
    return incident.status.plan is not None and incident.status.plan.has_manual_undo


def _conclude(view: View, verification: Verification, plan: Plan, verdict: Verdict, helped: bool) -> Transition:
    """Act on the window's verdict, after a follow-up diagnosis if it needs one."""
    draft, observation = Draft(view.incident, view.now), view.observation or Observation(())
    checks = list(observation.checks)
    if _is_idle(plan, observation) and not observation.failing and not _has_escalation(plan):
        return _close_idle(_record_verdict(draft, verification, checks, Verdict(CheckResult.INCONCLUSIVE, _IDLE)))
    relapse = verdict.result is CheckResult.FAIL and helped and observation.unhealthy_with_change
    # Pods that were healthy before the fix did not recover through it.
    relapse = relapse and (bool(observation.released_by) or _assess_effect(view) is not FixEffect.WORSE)
    needs_cause = False
    if plan.is_proposed_fix and not relapse and (failure := _explain_useless_fix(view, observation, verdict)):
        verdict = Verdict(CheckResult.FAIL, failure)
    elif inconclusive_reason := _explain_inconclusive(plan, observation, verdict, relapse):
        verdict = Verdict(CheckResult.INCONCLUSIVE, inconclusive_reason)
    else:
        needs_cause = relapse or (verdict.result is CheckResult.PASS and not _has_escalation(plan))
    diagnosis = _find_follow_up_diagnosis(view, verification.check_id)
    # The executor cannot read logs, and must know before an undo whether the new image migrated data.
    if needs_cause or (verdict.result is CheckResult.FAIL and any(step.patches_image for step in plan.steps)):
        if not is_cause_check_requested(verification):
            return _request_diagnosis(view, draft, verification, checks)
        if diagnosis is None and not view.overdue:
            return draft.build(view.until_deadline(_POLL_SECONDS))
    verification = verification.model_copy(update={"migration": diagnosis.migration if diagnosis else None})
    if needs_cause:
        return _conclude_from_cause(view, verification, plan, verdict, diagnosis, relapse)
    return _apply_verdict(view, _record_verdict(draft, verification, checks, verdict), verdict)


def _conclude_from_cause(
    view: View, verification: Verification, plan: Plan, verdict: Verdict, diagnosis: Diagnosis | None, relapse: bool
) -> Transition:
    """Act on a Pass or a relapse once the follow-up diagnosis has arrived or is overdue."""
    draft, observation = Draft(view.incident, view.now), view.observation or Observation(())
    if diagnosis is not None and plan.is_proposed_fix and not relapse:
        diagnosis = drop_unexplained_anomalies(diagnosis)
    # The confidence needed to act is also enough to fail the check.
    cause = cause_check(plan, diagnosis, MIN_ACTION_CONFIDENCE)
    checks = [*observation.checks, cause]
    if not relapse and diagnosis is not None and cause.result is CheckResult.PASS:
        further = _list_final_checks(view, plan, diagnosis, observation)
        checks += further
        cause = next((check for check in further if check.result is not CheckResult.PASS), cause)
    if relapse:
        verdict = _evaluate_relapse(plan, diagnosis, cause, verdict)
    elif cause.result is not CheckResult.PASS:
        verdict = Verdict(cause.result, f"{cause.name}: {cause.message}")
        # A proposed fix has removed no symptom unless there was one.
        is_useless = cause.name == SERVICE_RESTORED and _was_healthy(observation)
        if cause.result is CheckResult.FAIL and not is_useless:
            return _escalate_remaining_cause(_record_verdict(draft, verification, checks, verdict), cause)
    return _apply_verdict(view, _record_verdict(draft, verification, checks, verdict), verdict)


def _explain_useless_fix(view: View, observation: Observation, verdict: Verdict) -> str:
    """Return why a proposed fix has failed although a diagnosed one would stay unverified, or an empty string.

    No diagnosis speaks for it, so an alert that keeps firing, a stuck rollout or lasting harm is enough.
    """
    status = view.incident.status
    if verdict.result is CheckResult.PASS or observation.released_by or observation.scaled_to_zero:
        return ""
    attempt, pods = status.execution.attempts[-1], observation.service.target.pods if observation.service else None
    has_recovered = any(e.reason == Reason.RECOVERED and e.at >= attempt.started_at for e in status.timeline)
    is_advancing = observation.progress is RolloutProgress.ADVANCING and pods is not None and pods.updated_serving
    if has_recovered or (is_advancing and observation.unhealthy_with_change) or CHANGE_IN_PLACE in observation.failing:
        return ""
    is_degraded = observation.reason(SERVICE_NOT_WORSE) == ServiceReason.DEGRADED
    if assess_effect(attempt, pods, observation.checks) is FixEffect.BETTER or (
        is_degraded and pods is not None and adds_capacity(attempt, pods)
    ):
        return ""
    failed = format_checks(check for check in observation.checks if check.result is CheckResult.FAIL)
    if failed and observation.awaits_job:
        return f"{failed}, and no Job has finished with the fix; propose it again just before the next run"
    return failed or (verdict.message if is_degraded or observation.new_failure else "")


def _was_healthy(observation: Observation | None) -> bool:
    return observation is not None and observation.reason(USERS_SERVED) == ServedReason.NOTHING_FAILED


def _list_final_checks(view: View, plan: Plan, diagnosis: Diagnosis, observation: Observation) -> list[Check]:
    """Return the checks that remain once the plan's cause is gone."""
    checks = [check_service_restored(view.incident.status.hypotheses, diagnosis)]
    if plan.blast_radius and plan.blast_radius.untested_config:
        checks.append(check_new_pods_start(plan.blast_radius.untested_config, observation.has_new_ready_pod))
    return checks


def _is_idle(plan: Plan, observation: Observation) -> bool:
    """Return True if another client, such as KEDA, has scaled the workload to zero."""
    return observation.scaled_to_zero and not any(step.action is ActionName.SCALE_WORKLOAD for step in plan.steps)


def _close_idle(draft: Draft) -> Transition:
    """Close without paging. If the fix did not work, the next pod raises a new alert."""
    reason, message = Reason.VERIFICATION_INCONCLUSIVE, f"{_IDLE}; the change was left in place"
    draft.condition(ConditionType.VERIFIED, None, reason, _IDLE)
    return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, reason, message, resolved=False).build()


def _track_healthy_since(
    verification: Verification, observation: Observation, now: datetime, min_healthy: timedelta
) -> Verification:
    """Record when the workload became healthy, and clear that time if it fails again soon afterwards."""
    health, since = observation.result(WORKLOAD_HEALTHY), verification.well_since
    if since is None and health is CheckResult.PASS and not observation.scaled_to_zero:
        since = now
    elif since is not None and health is CheckResult.FAIL and now - since < min_healthy:
        since = None
    return verification.model_copy(update={"well_since": since})


def _explain_inconclusive(plan: Plan, observation: Observation, verdict: Verdict, relapse: bool) -> str:
    """Return why the verdict cannot be attributed to the change, or an empty string if it can."""
    if _is_idle(plan, observation) and not observation.failing & {CHANGE_IN_PLACE, BYSTANDERS_HEALTHY}:
        return f"{_IDLE} ({verdict.message})" if observation.failing else _IDLE
    if plan.is_proposed_fix and verdict.result is CheckResult.PASS and observation.result(USERS_SERVED) is None:
        return _IDLE if observation.scaled_to_zero else "another client changed the workload during verification"
    if observation.untested_readers and verdict.result is CheckResult.PASS and _was_healthy(observation):
        return observation.untested_readers
    if observation.progress is RolloutProgress.BLOCKED and observation.unhealthy_with_change:
        return verdict.message
    if relapse and observation.released_by:
        return f"the workload was healthy until {observation.released_by} changed its pod template ({verdict.message})"
    if observation.fails_only(CHANGE_IN_PLACE) and sum(step.verb is Verb.PATCH for step in plan.steps) > 1:
        return f"{verdict.message}; the running pods are healthy, but new pods may fail"
    return ""


def _evaluate_relapse(plan: Plan, diagnosis: Diagnosis | None, cause: Check, failed: Verdict) -> Verdict:
    """Return the verdict for a workload that recovered and then failed again.

    An undo reintroduces the original cause, so the result is Fail only if that cause has already returned.
    """
    if (
        diagnosis is not None
        and (remaining := find_remaining_cause(plan, diagnosis, MIN_ACTION_CONFIDENCE)) is not None
        and remaining.cause is plan.cause
    ):
        return failed
    new_causes = (
        [h.summary for h in diagnosis.hypotheses[:1] if h.confidence >= MIN_ACTION_CONFIDENCE]
        if diagnosis is not None
        else []
    )
    detail = "; ".join([cause.message, *(new_causes if cause.result is CheckResult.PASS else [])])
    return Verdict(
        CheckResult.INCONCLUSIVE,
        f"the workload recovered after the change, then failed again ({failed.message}); {detail}",
    )


def _apply_verdict(view: View, draft: Draft, verdict: Verdict) -> Transition:
    """Finish, escalate or roll back the Incident according to the verification result."""
    if verdict.result is CheckResult.PASS:
        draft.condition(ConditionType.VERIFIED, True, Reason.VERIFIED, verdict.message)
        plan = view.incident.status.plan
        is_news = not (view.incident.status.recovery or _was_healthy(view.observation))
        if plan is not None and _can_recover(view.incident, plan) and is_news:
            draft.condition(ConditionType.RECOVERED, True, Reason.RECOVERED, "all verification checks passed")
        # The outcome's entry lists the individual checks.
        draft.record(Reason.VERIFIED, "all verification checks passed", event=False)
        untested = view.observation and view.observation.untested_readers
        message = f"{verdict.message[:600]}. However, {untested}"[:1024] if untested else verdict.message
        return finish_verified(view, draft, message)
    if verdict.result is CheckResult.INCONCLUSIVE:
        draft.condition(ConditionType.VERIFIED, None, Reason.VERIFICATION_INCONCLUSIVE, verdict.message)
        message = (
            f"the fix could not be verified: {verdict.message[:700]}; the change was left in place. "
            f"Check the target manually{_offer_undo(view.incident)}"
        )
        return draft.end(
            Phase.ESCALATED, Outcome.INCONCLUSIVE, Reason.VERIFICATION_INCONCLUSIVE, message, resolved=False
        ).build()
    draft.condition(ConditionType.VERIFIED, False, Reason.VERIFICATION_FAILED, verdict.message)
    return _handle_failure(view, draft, verdict)


def _assess_effect(view: View) -> FixEffect:
    attempts, observation = view.incident.status.execution.attempts, view.observation
    if not attempts or observation is None or CHANGE_IN_PLACE in observation.failing:
        return FixEffect.UNCHANGED
    return assess_effect(attempts[-1], observation.state, observation.checks)


def _handle_failure(view: View, draft: Draft, verdict: Verdict) -> Transition:
    """Keep a fix that helped, and request the undo of any other. The executor refuses an undo that would do harm."""
    incident, attempts, effect = view.incident, view.incident.status.execution.attempts[-1:], _assess_effect(view)
    draft.set(verification=draft.fields["verification"].model_copy(update={"effect": effect}))
    message = f"the fix {_EFFECTS[effect]}: {verdict.message[:700]}"
    if any(attempt.is_in_git for attempt in attempts):
        advice = "" if effect is FixEffect.BETTER else "; revert it there"
        return escalate(draft, Reason.VERIFICATION_FAILED, f"{message}. It is in git, so it was not undone{advice}")
    if (claim := incident.spec.claim) is not None:
        message += f". The change was left in place because {describe_claim(claim)}"
        return escalate(draft, Reason.VERIFICATION_FAILED, message + _offer_undo(incident))
    if effect is FixEffect.BETTER and is_reversible(incident):
        message += f". The change was left in place; fix what remains{_offer_undo(incident)}"
        return escalate(draft, Reason.VERIFICATION_FAILED, message)
    if _has_manual_undo(incident) and not (view.observation and CHANGE_IN_PLACE in view.observation.failing):
        message += f". The change was left in place{_offer_undo(incident)}"
        return escalate(draft, Reason.VERIFICATION_FAILED, message)
    if any(step.is_custom_fix for attempt in attempts for step in attempt.steps) and not is_reversible(incident):
        return escalate(draft, Reason.VERIFICATION_FAILED, f"{message}. This custom fix has no undo")
    if view.observation and SERVICE_NOT_WORSE in view.observation.failing and not is_reversible(incident):
        return escalate(draft, Reason.VERIFICATION_FAILED, f"{message}. The fix cannot be undone")
    if view.observation and CHANGE_IN_PLACE in view.observation.failing:
        message = f"the fix is not in effect: {verdict.message[:700]}"
    # No Event here: the undo's result or timeout emits one.
    draft.record(Reason.VERIFICATION_FAILED, verdict.message, event=False)
    return roll_back(view, draft, message)


def _handle_external_change(
    view: View, draft: Draft, verification: Verification, plan: Plan, observation: Observation
) -> Transition:
    """Finish verification after another client overwrote the change, without undoing it or reporting a fix.

    Escalate only if the workload does not recover within two verification windows, or a new failure has to page.
    """
    if view.incident.status.recovery:
        _track_recovery(draft, plan, verification, observation)
    window = timedelta(seconds=plan.verification.window_seconds)
    elapsed = view.now - (verification.started_at or view.now)
    failing = [c for c in observation.checks if c.name != CHANGE_IN_PLACE and c.result is not CheckResult.PASS]
    overdue = failure.message if (failure := observation.new_failure) and failure.is_overdue else ""
    if not (observation.failed_permanently or overdue) and (elapsed < window or (failing and elapsed < 2 * window)):
        return _record_progress(draft, verification, observation, settled=True).build(
            float(plan.verification.poll_seconds)
        )
    verdict = Verdict(CheckResult.INCONCLUSIVE, observation.changed_since)
    _record_verdict(draft, verification, list(observation.checks), verdict)
    draft.condition(ConditionType.VERIFIED, None, Reason.CHANGED_SINCE, verdict.message)
    if failures := overdue or format_checks(failing):
        message = (
            f"the target is still unhealthy ({failures[:400]}). The fix was not undone because {verdict.message}. "
            f"{observation.manual_undo or 'Review that change'}"
        )[:1024]
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.CHANGED_SINCE, message, resolved=False).build()
    message = f"{verdict.message}, and all checks pass; no action is needed"
    return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.CHANGED_SINCE, message, resolved=False).build()


def _escalate_remaining_cause(draft: Draft, cause: Check) -> Transition:
    """Escalate when the change removed the symptom but not the cause. The change remains applied."""
    state = "service is not restored" if cause.name == SERVICE_RESTORED else "the symptom is gone but may return"
    message = f"{state}; the change was left in place. {cause.message}"
    if (plan := draft.incident.status.plan) and plan.is_proposed_fix:
        message = message[:800] + _offer_undo(draft.incident)
    draft.condition(ConditionType.VERIFIED, False, Reason.CAUSE_REMAINS, cause.message)
    return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.CAUSE_REMAINS, message, resolved=False).build()


def _record_verdict(draft: Draft, verification: Verification, checks: list[Check], verdict: Verdict) -> Draft:
    update = {"result": verdict.result, "checks": checks[:16], "message": verdict.message[:1024]}
    return draft.set(verification=verification.model_copy(update=update))


def _record_progress(draft: Draft, verification: Verification, observation: Observation, settled: bool) -> Draft:
    """Store interim checks when the health result changes, ignoring failures during the settling time."""
    health, recorded = (
        observation.result(WORKLOAD_HEALTHY),
        Observation((*verification.checks,)).result(WORKLOAD_HEALTHY),
    )
    if health not in (None, recorded) and (settled or health is CheckResult.PASS):
        verification = verification.model_copy(update={"checks": list(observation.checks)[:16]})
    return draft if verification == draft.incident.status.verification else draft.set(verification=verification)


def _request_diagnosis(view: View, draft: Draft, verification: Verification, checks: list[Check]) -> Transition:
    """Request a follow-up diagnosis, allowing time for the agent to be rescheduled."""
    timeout = view.settings.diagnosis_seconds + view.settings.start_seconds
    draft.set(
        verification=verification.model_copy(update={"checks": [*checks[:15], CAUSE_CHECK_PENDING]}),
        deadline=view.after(timeout),
    )
    return draft.build(_POLL_SECONDS)


def _find_follow_up_diagnosis(view: View, attempt_id: str) -> Diagnosis | None:
    bodies = (statement.body for statement in view.statements.values())
    return next((body for body in bodies if isinstance(body, Diagnosis) and body.after == attempt_id), None)


def _has_escalation(plan: Plan) -> bool:
    """Return True if the plan includes an Escalate step, so it only mitigates the problem."""
    return any(step.action is ActionName.ESCALATE for step in plan.steps)

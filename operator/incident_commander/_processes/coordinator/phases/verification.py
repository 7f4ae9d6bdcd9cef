"""Phase Verifying: assess the outage, and carry out the rows of the verdict and undo tables that match."""

from dataclasses import replace

from incident_commander._core.tables.row import find_row
from incident_commander._core.tables.verdict.facts import (
    Change,
    Destination,
    Effect,
    Evidence,
    Failure,
    FollowUp,
    Hold,
    OutageState,
    UndoState,
)
from incident_commander._core.tables.verdict.table import VERDICT_TABLE, Decision, Rule
from incident_commander._core.tables.verdict.undo import UNDO_TABLE, UndoDecision, UndoRule, assess_reversal
from incident_commander._fixes.actions.deployers.leftovers import append_leftovers
from incident_commander._fixes.actions.helm_drift import describe_outdated_releases
from incident_commander._fixes.guards.claim import describe_claim
from incident_commander._fixes.verification.cause import CAUSE_CHECK_PENDING, SERVICE_RESTORED, is_cause_check_requested
from incident_commander._fixes.verification.observation import CHANGE_IN_PLACE, Observation
from incident_commander._fixes.verification.outage.assess import assess
from incident_commander._fixes.verification.outage.follow_up import Findings
from incident_commander._fixes.verification.outage.wording import describe_gain, explain_verdict
from incident_commander._processes.coordinator.failure.restart import restart_diagnosis
from incident_commander._processes.coordinator.failure.rule import FAILING_RELEASE
from incident_commander._processes.coordinator.phases.execution import finish_verified, is_reversible, roll_back
from incident_commander._processes.coordinator.phases.outcome import escalate
from incident_commander._processes.coordinator.results.verdict import record_revert_result
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.verification.fix import (
    can_recover,
    describe_fix,
    find_follow_up,
    find_last_attempt,
    update_record,
)
from incident_commander._processes.coordinator.verification.progress import record_progress, track_recovery
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.history.attention import describe_interrupted_jobs
from incident_commander.api.conditions import ConditionType
from incident_commander.api.effect import FixEffect
from incident_commander.api.incident import Check, CheckResult, Incident, Outcome, Phase, Verification
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.stored_text import format_checks

_POLL_SECONDS = 10.0
_REVERTED = Change.REVERTED | Change.PARTLY_REVERTED
_EFFECTS = {
    Effect.BETTER: (FixEffect.BETTER, "{gain}"),
    Effect.PODS_ONLY: (FixEffect.BETTER, "made the pods healthier, but the symptom is unchanged"),
    Effect.TEMPORARY: (FixEffect.UNCHANGED, "brought no lasting recovery"),
    Effect.UNCHANGED: (FixEffect.UNCHANGED, "did not help"),
    Effect.UNKNOWN: (FixEffect.UNCHANGED, "failed a check, and its effect is unknown"),
    Effect.WORSE: (FixEffect.WORSE, "made the service worse"),
}
_KEPT_BECAUSE = {
    UndoRule.IN_GIT: "It is in git, so it was not undone{revert_there}",
    UndoRule.HELD: "The change was left in place because {claim}",
    UndoRule.NO_UNDO: "This custom fix has no undo",
    UndoRule.IRREVERSIBLE: "The fix cannot be undone",
}


def verify(view: View) -> Transition:
    """Verify the change: resolve on Pass, undo on Fail and escalate on Inconclusive."""
    status, draft = view.incident.status, Draft(view.incident, view.now)
    verification, plan = status.verification, status.plan
    if verification is None or (started_at := verification.started_at) is None or plan is None:
        return escalate(
            draft,
            Reason.VERIFICATION_INCONCLUSIVE,
            "cannot verify the fix: the time of the change was not recorded; check the target",
        )
    observation = view.observation or Observation(())
    verification = update_record(view, verification, plan, observation)
    findings, migration = find_follow_up(view, verification, plan, observation)
    assessment = assess(observation, describe_fix(view, verification, plan, started_at, findings), view.now)
    state, row = assessment.state, find_row(VERDICT_TABLE, assessment.state)
    if row.decision is Decision.WAIT:
        return record_progress(view, verification, plan, assessment)
    verification = verification.model_copy(
        update={"after": observation.service if verification.before else None, "migration": migration}
    )
    undo = find_row(UNDO_TABLE, _assess_undo(view.incident, plan, state))
    if row.decision is Decision.DIAGNOSE or (row.decision is Decision.FAIL and undo.decision is UndoDecision.DIAGNOSE):
        return _await_diagnosis(view, verification, observation)
    message, checks = explain_verdict(row.rule, observation, findings), _list_checks(row.rule, observation, findings)
    update = {"result": row.decision.result, "checks": checks[:16], "message": message[:1024]}
    if row.decision is Decision.FAIL:
        update["effect"] = _EFFECTS[state.effect][0]
    verification = verification.model_copy(update=update)
    draft.set(verification=verification)
    if state.change not in _REVERTED | Change.OVERWRITTEN:
        draft.postscript = describe_interrupted_jobs(view.incident, is_verified=row.decision is Decision.PASS)
    record_revert_result(view, draft, verification, state)
    match row.decision:
        case Decision.PASS:
            return _finish_passed(view, draft, plan, state, message)
        case Decision.FAIL if undo.decision is UndoDecision.UNDO:
            return _request_undo(view, draft, state, message)
        case Decision.FAIL:
            return _keep_failed_fix(draft, undo.rule, state.effect, message)
        case Decision.REOPEN:
            return _diagnose_new_failure(view, verification, state.failure)
        case Decision.REFUTE:
            return _escalate_remaining_cause(draft, plan, findings)
    if state.change is Change.OVERWRITTEN:
        track_recovery(draft, plan, verification, observation)
        return _finish_overwritten(draft, row.decision, observation)
    return _finish_inconclusive(draft, row.decision, message)


def _assess_undo(incident: Incident, plan: Plan, state: OutageState) -> UndoState:
    is_unread = state.follow_up is FollowUp.PENDING and any(step.patches_image for step in plan.steps)
    return UndoState(
        state.effect,
        assess_reversal(plan, find_last_attempt(incident), is_applied=state.change not in _REVERTED),
        Hold.NONE if incident.spec.claim is None else Hold.HELD,
        Destination.UNCHECKED if is_unread else Destination.SAFE,
    )


def _list_checks(rule: Rule, observation: Observation, findings: Findings) -> list[Check]:
    """Return the poll's checks, and those of the follow-up diagnosis that the row has read."""
    if rule is Rule.RELAPSED:
        return [*observation.checks, *findings.checks[:1]]
    if rule is Rule.SIDE_FINDING:
        return [*observation.checks, *(check for check in findings.checks if check.result is CheckResult.PASS)]
    is_read = rule in (Rule.FINDING, Rule.UNCONFIRMED, Rule.CAUSE_REMAINS, Rule.VERIFIED)
    return [*observation.checks, *(findings.checks if is_read else ())]


def _await_diagnosis(view: View, verification: Verification, observation: Observation) -> Transition:
    """Request a follow-up diagnosis, allowing time for the agent to be rescheduled, or go on waiting for it."""
    draft = Draft(view.incident, view.now)
    if is_cause_check_requested(verification):
        return draft.build(view.until_deadline(_POLL_SECONDS))
    draft.set(
        verification=verification.model_copy(update={"checks": [*observation.checks[:15], CAUSE_CHECK_PENDING]}),
        deadline=view.after(view.settings.diagnosis_seconds + view.settings.start_seconds),
    )
    return draft.build(_POLL_SECONDS)


def _diagnose_new_failure(view: View, verification: Verification, failure: Failure) -> Transition:
    """Return to Diagnosing. After an escalation, the failure's own alert would open a second Incident and page."""
    status = view.incident.status.model_copy(update={"verification": verification})
    view = replace(view, incident=view.incident.model_copy(update={"status": status}))
    is_release = failure is Failure.NEW_RELEASE
    if (current := view.symptoms if is_release else status.failure) is None:
        raise ValueError(f"{failure} was assessed without a failure's identity")
    unverified = f"the fix could not be verified: {verification.message[:700]}; the change was left in place"
    return restart_diagnosis(view, current.identity, FAILING_RELEASE if is_release else unverified)


def _finish_passed(view: View, draft: Draft, plan: Plan, state: OutageState, message: str) -> Transition:
    draft.condition(ConditionType.VERIFIED, True, Reason.VERIFIED, message)
    is_news = not view.incident.status.recovery and state.evidence is not Evidence.NOTHING_FAILED
    if is_news and can_recover(view.incident, plan):
        draft.condition(ConditionType.RECOVERED, True, Reason.RECOVERED, "all verification checks passed")
    # The outcome's entry lists the individual checks.
    draft.record(Reason.VERIFIED, "all verification checks passed", event=False)
    untested = view.observation and view.observation.untested_readers
    return finish_verified(view, draft, f"{message[:600]}. However, {untested}"[:1024] if untested else message)


def _describe_effect(draft: Draft, effect: Effect) -> str:
    return _EFFECTS[effect][1].format(gain=describe_gain(draft.fields["verification"].checks))


def _request_undo(view: View, draft: Draft, state: OutageState, failure: str) -> Transition:
    draft.condition(ConditionType.VERIFIED, False, Reason.VERIFICATION_FAILED, failure)
    draft.record(Reason.VERIFICATION_FAILED, failure, event=False)  # The undo's result or timeout emits the Event.
    result = "is not in effect" if state.change in _REVERTED else _describe_effect(draft, state.effect)
    draft.conclude(f"the fix {result}")
    return roll_back(view, draft, f"the fix {result}: {failure[:700]}")


def _keep_failed_fix(draft: Draft, rule: UndoRule, effect: Effect, failure: str) -> Transition:
    claim = draft.incident.spec.claim
    reason = _KEPT_BECAUSE.get(rule, "The change was left in place").format(
        revert_there="" if _EFFECTS[effect][0] is FixEffect.BETTER else "; revert it there",
        claim=claim and describe_claim(claim),
    )
    result = _describe_effect(draft, effect)
    draft.conclude(f"the fix {result}. {reason}{_warn_of_undo(draft.incident)}")
    reason += "; fix what remains" * (rule is UndoRule.HELPS) + _offer_undo(draft.incident)
    draft.condition(ConditionType.VERIFIED, False, Reason.VERIFICATION_FAILED, failure)
    return escalate(draft, Reason.VERIFICATION_FAILED, f"the fix {result}: {failure[:700]}. {reason}")


def _escalate_remaining_cause(draft: Draft, plan: Plan, findings: Findings) -> Transition:
    """Escalate when the change removed the symptom but not the cause. The change remains applied."""
    cause = findings.objection or CAUSE_CHECK_PENDING
    state = "service is not restored" if cause.name == SERVICE_RESTORED else "the symptom is gone but may return"
    message = f"{state}; the change was left in place. {cause.message}"
    if plan.is_proposed_fix:
        message = message[:800] + _offer_undo(draft.incident)
    draft.condition(ConditionType.VERIFIED, False, Reason.CAUSE_REMAINS, cause.message)
    return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.CAUSE_REMAINS, message, resolved=False).build()


def _finish_overwritten(draft: Draft, decision: Decision, observation: Observation) -> Transition:
    """Finish after another client overwrote the change, without undoing it or reporting a fix."""
    edit, failure = observation.changed_since, observation.new_failure
    draft.condition(ConditionType.VERIFIED, None, Reason.CHANGED_SINCE, edit)
    if decision is Decision.CLOSE:
        message = f"{edit}, and all checks pass; no action is needed"
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.CHANGED_SINCE, message, resolved=False).build()
    failing = (c for c in observation.checks if c.name != CHANGE_IN_PLACE and c.result is not CheckResult.PASS)
    failures = failure.message if failure and failure.is_overdue else format_checks(failing)
    draft.conclude(f"the target is still unhealthy. The fix was not undone because {edit}. {observation.manual_undo}")
    message = (
        f"the target is still unhealthy ({failures[:400]}). The fix was not undone because {edit}. "
        f"{observation.manual_undo or 'Review that change'}"
    )[:1024]
    return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.CHANGED_SINCE, message, resolved=False).build()


def _finish_inconclusive(draft: Draft, decision: Decision, doubt: str) -> Transition:
    reason, phase, message = Reason.VERIFICATION_INCONCLUSIVE, Phase.CLOSED, f"{doubt}; the change was left in place"
    if decision is Decision.PAGE:
        phase = Phase.ESCALATED
        draft.conclude(f"that fix stays applied, but could not be verified: {doubt}{_warn_of_undo(draft.incident)}")
        message = (
            f"the fix could not be verified: {doubt[:700]}; the change was left in place. "
            f"Check the target manually{_offer_undo(draft.incident)}"
        )
    else:
        message = append_leftovers(
            ". ".join(filter(None, [message, describe_outdated_releases(draft.incident)])), draft.incident
        )
    draft.condition(ConditionType.VERIFIED, None, reason, doubt)
    return draft.end(phase, Outcome.INCONCLUSIVE, reason, message, resolved=False).build()


def _offer_undo(incident: Incident) -> str:
    """Return a sentence with the undo command, or an empty string if the operator cannot undo the fix."""
    is_in_git = any(attempt.is_in_git for attempt in incident.status.execution.attempts[-1:])
    if is_in_git or not is_reversible(incident):
        return ""
    return f"{_warn_of_undo(incident)}. To revert the change, run {incident.undo_command}"


def _warn_of_undo(incident: Incident) -> str:
    plan = incident.status.plan
    is_manual = plan is not None and plan.has_manual_undo and is_reversible(incident)
    return ". This fix is never undone automatically, so check that reverting it is safe" if is_manual else ""

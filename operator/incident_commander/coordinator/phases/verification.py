"""Phase Verifying: measure what was done, ask for its cause once more, and say what came of it."""

from __future__ import annotations

from datetime import datetime, timedelta

from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Check, CheckResult, Outcome, Phase, Verification
from incident_commander.api.plan import ActionName, Plan, Verb
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Diagnosis
from incident_commander.coordinator.phases.execution import passed, roll_back
from incident_commander.coordinator.phases.outcome import escalate
from incident_commander.coordinator.transition import Draft, Transition
from incident_commander.coordinator.view import View
from incident_commander.evidence.health.course import Course
from incident_commander.guards.claim import held_by
from incident_commander.planning.stakes import LEAST
from incident_commander.verification.bystanders import check_new_pods_start
from incident_commander.verification.cause import ASKED, cause_check, is_asked, persisting
from incident_commander.verification.judge import Verdict, judge
from incident_commander.verification.observation import CHANGE_IN_PLACE, WORKLOAD_HEALTHY, Observation

_LOOK_SECONDS = 10.0
_WELL = timedelta(seconds=90)
"""A workload that was healthy for so long after a change was helped by it."""


def verify(view: View) -> Transition:
    """Three-valued, at the end of the window or when failure is plain; Fail is undone, Inconclusive handed to people.

    What passes is asked for its cause: a symptom may be gone for now. So is what fails after it was well.
    """
    status, draft = view.incident.status, Draft(view.incident, view.now)
    measured, plan = status.verification, status.plan
    if measured is None or (started := measured.started_at) is None or plan is None:
        return escalate(draft, Reason.VERIFICATION_INCONCLUSIVE, "there is no record of when the change was made")
    observation = view.observation or Observation(())
    if observation.changed_since:
        return _overtaken(view, draft, measured, plan, observation)
    measured = _with_wellness(measured, observation, view.now)
    helped = measured.well_since is not None and view.now - measured.well_since >= _WELL
    verdict = judge(plan.verification, observation, started_at=started, now=view.now, helped=helped)
    if verdict.result is None:
        settled = view.now >= started + timedelta(seconds=plan.verification.settle_seconds)
        return _show(draft, measured, observation, settled).done(verdict.again_seconds)
    checks = list(observation.checks)
    relapse = verdict.result is CheckResult.FAIL and helped and observation.ill_with_the_change
    if unproven := _unproven(plan, observation, verdict, relapse):
        verdict = Verdict(CheckResult.INCONCLUSIVE, unproven)
    elif relapse or (verdict.result is CheckResult.PASS and not _hands_over(plan)):
        if not is_asked(measured):
            return _ask(view, draft, measured, checks)
        seen = _seen_after(view, measured.attempt_id)
        if seen is None and not view.overdue:
            return draft.done(view.until_deadline(_LOOK_SECONDS))
        cause = cause_check(plan, seen, LEAST)  # what is enough to act on is enough to doubt
        checks.append(cause)
        if not relapse and cause.result is CheckResult.PASS and plan.blast_radius and plan.blast_radius.untested_config:
            cause = check_new_pods_start(plan.blast_radius.untested_config, observation.has_new_ready_pod)
            checks.append(cause)
        if relapse:
            verdict = _of_relapse(plan, seen, cause, verdict)
        elif cause.result is not CheckResult.PASS:
            verdict = Verdict(cause.result, f"{cause.name}: {cause.message}")
            if cause.result is CheckResult.FAIL:
                return _only_hidden(_record(draft, measured, checks, verdict), cause)
    return _end(view, _record(draft, measured, checks, verdict), verdict)


def _with_wellness(measured: Verification, observation: Observation, now: datetime) -> Verification:
    """With the time at which the workload became well, unless that was over at once."""
    health, since = observation.result(WORKLOAD_HEALTHY), measured.well_since
    if since is None and health is CheckResult.PASS and not observation.scaled_to_zero:
        since = now
    elif since is not None and health is CheckResult.FAIL and now - since < _WELL:
        since = None
    return measured.model_copy(update={"well_since": since})


def _unproven(plan: Plan, observation: Observation, verdict: Verdict, relapse: bool) -> str:
    """Why the verdict says nothing about the change; empty where it does."""
    scales = any(step.action is ActionName.SCALE_WORKLOAD for step in plan.steps)
    if verdict.result is CheckResult.PASS and observation.scaled_to_zero and not scales:
        return "it was scaled to zero, and only its next pod can tell"
    if observation.course is Course.BLOCKED and observation.ill_with_the_change:
        return verdict.message
    if relapse and observation.released_by:
        return f"it was well until {observation.released_by} changed its pods, and now {verdict.message}"
    if observation.fails_only(CHANGE_IN_PLACE) and sum(step.verb is Verb.PATCH for step in plan.steps) > 1:
        return f"{verdict.message}; its pods are well, but the next one to start meets that"
    return ""


def _of_relapse(plan: Plan, seen: Diagnosis | None, cause: Check, failed: Verdict) -> Verdict:
    """It was well, and is not any more. An undo brings the cause back: that loses nothing only where it is back."""
    if seen is not None and (found := persisting(plan, seen, LEAST)) is not None and found.cause is plan.cause:
        return failed
    now_seen = [h.summary for h in seen.hypotheses[:1] if h.confidence >= LEAST] if seen is not None else []
    said = "; ".join([cause.message, *(now_seen if cause.result is CheckResult.PASS else [])])
    return Verdict(CheckResult.INCONCLUSIVE, f"it was well after the change, and now {failed.message}; {said}")


def _end(view: View, draft: Draft, verdict: Verdict) -> Transition:
    if verdict.result is CheckResult.PASS:
        draft.condition(ConditionType.VERIFIED, True, Reason.VERIFIED, verdict.message)
        # What was measured is said with what it came to.
        draft.tell(Reason.VERIFIED, "all that is measured is well", event=False)
        return passed(view, draft, verdict.message)
    if verdict.result is CheckResult.INCONCLUSIVE:
        draft.condition(ConditionType.VERIFIED, None, Reason.VERIFICATION_INCONCLUSIVE, verdict.message)
        message = f"nobody knows whether it helped: {verdict.message}; the change was left in place"
        return draft.end(
            Phase.ESCALATED, Outcome.INCONCLUSIVE, Reason.VERIFICATION_INCONCLUSIVE, message, resolved=False
        ).done()
    draft.condition(ConditionType.VERIFIED, False, Reason.VERIFICATION_FAILED, verdict.message)
    if (claim := view.incident.spec.claim) is not None:
        undo = f"kubectl incident undo {view.incident.metadata.name} takes it back"
        message = f"it did not help: {verdict.message}. The change was left in place, for {held_by(claim)}; {undo}"
        return escalate(draft, Reason.VERIFICATION_FAILED, message)
    # What becomes of the undo is posted, within seconds and at the latest when it is given up.
    draft.tell(Reason.VERIFICATION_FAILED, verdict.message, event=False)
    return roll_back(view, draft, f"it did not help: {verdict.message}")


def _overtaken(view: View, draft: Draft, measured: Verification, plan: Plan, observation: Observation) -> Transition:
    """Somebody went on from what was written: that is neither ours to take back nor our success.

    People are called only where it does not get well within the time that a lingering alert has, too.
    """
    window = timedelta(seconds=plan.verification.window_seconds)
    since = view.now - (measured.started_at or view.now)
    ill = [c for c in observation.checks if c.name != CHANGE_IN_PLACE and c.result is not CheckResult.PASS]
    if not observation.failed_for_good and (since < window or (ill and since < 2 * window)):
        return _show(draft, measured, observation, settled=True).done(float(plan.verification.poll_seconds))
    verdict = Verdict(CheckResult.INCONCLUSIVE, observation.changed_since)
    _record(draft, measured, list(observation.checks), verdict)
    draft.condition(ConditionType.VERIFIED, None, Reason.CHANGED_SINCE, verdict.message)
    if ill:
        troubles = "; ".join(f"{check.name}: {check.message}" for check in ill)
        message = f"{verdict.message}, and it is left alone, but not well: {troubles}"
        return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.CHANGED_SINCE, message, resolved=False).done()
    message = f"{verdict.message}, and all that is measured is well: there is nothing left to do"
    return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.CHANGED_SINCE, message, resolved=False).done()


def _only_hidden(draft: Draft, cause: Check) -> Transition:
    """The change helped and stays; what made it necessary is there still, and people have to know."""
    message = f"the symptom is gone for now; the change was left in place. {cause.message}"
    draft.condition(ConditionType.VERIFIED, False, Reason.CAUSE_REMAINS, cause.message)
    return draft.end(Phase.ESCALATED, Outcome.ESCALATED, Reason.CAUSE_REMAINS, message, resolved=False).done()


def _record(draft: Draft, measured: Verification, checks: list[Check], verdict: Verdict) -> Draft:
    found = {"result": verdict.result, "checks": checks[:16], "message": verdict.message[:1024]}
    return draft.set(verification=measured.model_copy(update=found))


def _show(draft: Draft, measured: Verification, observation: Observation, settled: bool) -> Draft:
    """For who looks meanwhile: written when the health turns, and not for what every rollout goes through."""
    health, known = observation.result(WORKLOAD_HEALTHY), Observation((*measured.checks,)).result(WORKLOAD_HEALTHY)
    if health not in (None, known) and (settled or health is CheckResult.PASS):
        measured = measured.model_copy(update={"checks": list(observation.checks)[:16]})
    return draft if measured == draft.incident.status.verification else draft.set(verification=measured)


def _ask(view: View, draft: Draft, measured: Verification, checks: list[Check]) -> Transition:
    """What does diagnosis see now? It may have to start on another node first."""
    patience = view.settings.diagnosis_seconds + view.settings.start_seconds
    draft.set(verification=measured.model_copy(update={"checks": [*checks[:15], ASKED]}), deadline=view.after(patience))
    return draft.done(_LOOK_SECONDS)


def _seen_after(view: View, attempt_id: str) -> Diagnosis | None:
    bodies = (statement.body for statement in view.statements.values())
    return next((body for body in bodies if isinstance(body, Diagnosis) and body.after == attempt_id), None)


def _hands_over(plan: Plan) -> bool:
    """Whether people get it in any case: the plan contains, and does not mend."""
    return any(step.action is ActionName.ESCALATE for step in plan.steps)

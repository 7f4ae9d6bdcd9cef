"""The rule that precedes the phase handlers: a different failure is diagnosed and paged again. Pure.

A failing release or the loss of all pods is a different failure. Other new symptoms are first diagnosed without leaving
the phase, so that a second alert about the same cause voids no approval and sends no page.
"""

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander._facts.intake.correlate import MAX_ALERT_SPREAD
from incident_commander._facts.intake.naming import short_hash
from incident_commander._facts.intake.severity import get_severity
from incident_commander._facts.workloads.health.course import RolloutProgress
from incident_commander._facts.workloads.health.crashing import FAILURE_GRACE_PERIOD
from incident_commander._fixes.verification.cause import is_cause_check_requested
from incident_commander._fixes.verification.outage.signals import AGAINST_FIX, Signal, read_checks
from incident_commander._fixes.verification.symptom import SYMPTOM_RECOVERED
from incident_commander._processes.coordinator.failure.identity import (
    Symptoms,
    has_new_alert,
    has_verdict_of_recovery,
    is_held,
    is_worse,
    list_firing,
    merge_identities,
)
from incident_commander._processes.coordinator.failure.restart import (
    defer_failure,
    has_deferred_failure,
    restart_diagnosis,
)
from incident_commander._processes.coordinator.phases.again import blames_own_undo, has_recurred, is_harm_fading
from incident_commander._processes.coordinator.phases.diagnosis import is_diagnosis_due_again, is_next_suspect_due
from incident_commander._processes.coordinator.phases.execution import find_running_job
from incident_commander._processes.coordinator.relations.failure import get_planning_reason
from incident_commander._processes.coordinator.relations.writes import LINGERING_CAUSES
from incident_commander._processes.coordinator.results.hypotheses import has_next_suspect
from incident_commander._processes.coordinator.results.verdict import is_revert_plan
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import View
from incident_commander._reporting.formatting.story import began_at
from incident_commander.api.causes import Cause
from incident_commander.api.detection import is_detected
from incident_commander.api.failure import CurrentFailure, FailureIdentity, OutageMode
from incident_commander.api.incident import CheckResult, Incident, Outcome, Phase
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.role import Role
from incident_commander.api.statement import MIN_CONFIDENCE, Diagnosis, Hypothesis, Severity

_ALERT_WAIT = timedelta(minutes=3)
"""How long a finished Incident leaves a failing release to an alert, which opens an Incident of its own."""
_MIN_ALERT_DELAY = timedelta(seconds=30)
"""An alert that starts sooner after a release was evaluated on the previous revision's samples."""
FAILING_RELEASE = "a new revision is failing"
_NEXT_SUSPECT = "the service still fails with the revert, which stays applied, and another change is suspected"
MAX_HARM_DELAY = timedelta(minutes=15)
"""Harm that shows later than this after a release needs a diagnosis to be a different failure."""
_MEMORY_CAUSES = frozenset({Cause.MEMORY_LEAK, Cause.MEMORY_LIMIT_TOO_LOW})
_MIN_CHECK_INTERVAL = timedelta(seconds=30)
_STILL_FAILING = Signal.SYMPTOM_UNCHANGED | Signal.SYMPTOM_BETTER
_RELEASE_WAIT, _RELEASE_POLL_SECONDS = timedelta(minutes=2), 10.0


def follow_failure(view: View) -> Transition | None:
    """Return the transition that a changed failure calls for, or None to continue with the current phase."""
    failure, symptoms = view.incident.status.failure, view.symptoms
    if failure is None or symptoms is None:
        return None
    if _has_release_overtaken_vote(view, failure, symptoms):
        return Draft(view.incident, view.now).build(_RELEASE_POLL_SECONDS)
    if not list_firing(view.incident):
        return None
    if is_held(view.incident) or has_verdict_of_recovery(view.incident):
        change = symptoms.hidden_outage or _describe_change_while_held(view, failure.identity, symptoms)
        return restart_diagnosis(view, symptoms.identity, change) if change else None
    return _follow_unfixed(view, failure, symptoms)


def _follow_unfixed(view: View, failure: CurrentFailure, symptoms: Symptoms) -> Transition | None:
    """Restart for a clear change, and have other new symptoms diagnosed first."""
    change = symptoms.hidden_outage or _describe_clear_change(view, failure, symptoms)
    job = find_running_job(view.incident)
    if change and job is None:
        return restart_diagnosis(view, symptoms.identity, change)
    if job is not None and failure.suspected is None and (not change or has_deferred_failure(view.incident)):
        return None
    draft = Draft(view.incident, view.now)
    if (suspected := failure.suspected) is None:
        if not change and not _needs_check(view, failure, symptoms):
            return _adopt_alerts(draft, failure, symptoms.identity)
        return draft.set(failure=failure.model_copy(update={"suspected": symptoms.identity})).build(0.0)
    hypotheses = find_suspected_causes(view)
    remaining = view.settings.diagnosis_seconds - (view.now - suspected.observed_at).total_seconds()
    if hypotheses is None and remaining > 0:
        return draft.build(remaining)
    top = hypotheses[0] if hypotheses else None
    if job is not None:
        return defer_failure(view, failure, change or "the workload has a new failure")
    if _find_applied_revert(view) and has_next_suspect(view.incident, hypotheses or ()):
        return restart_diagnosis(view, symptoms.identity, _NEXT_SUSPECT)
    if change := _describe_diagnosed_change(view, failure.identity, suspected, top):
        return restart_diagnosis(view, symptoms.identity, change)
    if hypotheses and _has_stalled_since(symptoms, failure.identity) and _is_cause_gone(view, hypotheses):
        return restart_diagnosis(view, symptoms.identity, "the pods recovered, and now fail without the earlier cause")
    update = {"identity": merge_identities(failure.identity, suspected), "suspected": None}
    return draft.set(failure=failure.model_copy(update=update)).build(0.0)


def find_suspected_causes(view: View) -> Sequence[Hypothesis] | None:
    """Return the hypotheses about the suspected symptoms, or None if they have no diagnosis yet."""
    diagnosis, failure = view.get_statement(Role.DIAGNOSIS, Diagnosis), view.incident.status.failure
    is_current = diagnosis and failure and failure.suspected and diagnosis.after == failure.check_id
    return diagnosis.hypotheses if diagnosis and is_current else None


def has_failing_release(view: View) -> bool:
    """Return True if a revision fails that is neither the diagnosed one nor the fix's."""
    failure, symptoms = view.incident.status.failure, view.symptoms
    if failure is None or symptoms is None or not symptoms.is_release_failing:
        return False
    return symptoms.identity.revision not in (failure.identity.revision, failure.fix_revision)


def _adopt_alerts(draft: Draft, failure: CurrentFailure, observed: FailureIdentity) -> Transition | None:
    """Record the alerts that fire while all pods fail, so that one which resolves late is not "another alert".

    Their start is not recorded, so they are still diagnosed if they outlast the outage.
    """
    known = failure.identity
    if not (known.mode is observed.mode is OutageMode.DOWN) or {*observed.alerts} <= {*known.alerts}:
        return None
    identity = known.model_copy(update={"alerts": merge_identities(known, observed).alerts})
    return draft.set(failure=failure.model_copy(update={"identity": identity})).build(0.0)


def _describe_change_while_held(view: View, known: FailureIdentity, symptoms: Symptoms) -> str:
    """Describe new symptoms that follow a release, or that are too late to belong to the awaited Incident's outage."""
    observed = symptoms.identity
    has_news = symptoms.new_harm or observed.mode.rank > known.mode.rank or not {*observed.alerts} <= {*known.alerts}
    has_news = has_news or (symptoms.released_backend is not None and symptoms.is_release_failing)
    if not (has_news and is_held(view.incident)) or (known.mode is OutageMode.DOWN and not symptoms.is_ready):
        return ""
    if observed.revision != known.revision or symptoms.released_backend:
        return "new symptoms follow a release"
    is_late = view.now - (began_at(view.incident) or view.now) > MAX_ALERT_SPREAD
    return "new symptoms began long after the first alert" if is_late else ""


def _describe_clear_change(view: View, failure: CurrentFailure, symptoms: Symptoms) -> str:
    """Describe a change that needs no diagnosis to be a different failure, or return an empty string."""
    status, known, observed = view.incident.status, failure.identity, symptoms.identity
    if observed.revision not in (known.revision, failure.fix_revision) and _has_release_failed(view, symptoms):
        return f"{FAILING_RELEASE}: {symptoms.new_harm}" if symptoms.new_harm else FAILING_RELEASE
    if status.phase is Phase.VERIFYING:
        return ""  # The fix may have done the harm, in which case verification undoes it.
    if (known.mode, observed.mode) == (OutageMode.ALERT_ONLY, OutageMode.DOWN):
        return "all pods are now failing"
    has_stalled = bool(symptoms.stalled_at and status.started_at and symptoms.stalled_at > status.started_at)
    if (known.mode, observed.mode) == (OutageMode.DEGRADED, OutageMode.DOWN) and (symptoms.has_old_pods or has_stalled):
        return "the pods that still served are now failing too"
    end = next((entry for entry in reversed(status.timeline) if entry.outcome is not None), None)
    if end is None or not (failure.changed_at or end.at) <= end.at < (observed.last_alert_at or end.at):
        return ""
    if end.phase is Phase.RESOLVED:
        return "an alert has started since the fix was verified"
    # That verdict's page was about a workload whose pods were healthy.
    has_relapsed = end.reason == Reason.CAUSE_REMAINS and observed.mode is not OutageMode.ALERT_ONLY
    return "the pods had recovered, and are failing again" if has_relapsed else ""


def _has_release_overtaken_vote(view: View, failure: CurrentFailure, symptoms: Symptoms) -> bool:
    """Return True after a lost vote or a stale plan, until another client's release ends or changes the failure.

    Further plans would be for pods that are gone, and would use up the rounds within seconds. Replacing
    those pods also resolves their alerts, which is no recovery yet.
    """
    status, released_at = view.incident.status, symptoms.released_at
    if status.phase is not Phase.PLANNING or status.fix_proposal or released_at is None:
        return False
    is_released = symptoms.identity.revision not in (failure.identity.revision, failure.fix_revision)
    is_dropped = get_planning_reason(view.incident) in (Reason.QUORUM_REJECTED, Reason.PLAN_STALE)
    has_failed = bool(list_firing(view.incident)) and _has_release_failed(view, symptoms)
    return is_released and is_dropped and not has_failed and view.now - released_at < _RELEASE_WAIT


def _has_release_failed(view: View, symptoms: Symptoms) -> bool:
    """Return True if the newest revision fails by itself. A hotfix that is still starting does not."""
    if (released_at := symptoms.released_at) is None:
        return False
    if symptoms.new_harm and view.now - released_at <= MAX_HARM_DELAY:
        return True
    series = view.observation.result(SYMPTOM_RECOVERED) if view.observation else None
    if series not in (None, CheckResult.PASS) and _has_alert_outlasted_release(view):
        return True  # The release has overtaken the fix that is being verified.
    since = max(released_at, view.incident.status.started_at or released_at)
    alerts = [alert for alert in list_firing(view.incident) if alert.starts_at > since]
    if symptoms.is_release_failing:
        wait = _ALERT_WAIT if view.incident.status.phase.terminal else FAILURE_GRACE_PERIOD
        return bool(alerts) or view.now - released_at >= wait
    return any(is_detected(a) or (symptoms.is_ready and a.starts_at - released_at >= _MIN_ALERT_DELAY) for a in alerts)


def _needs_check(view: View, failure: CurrentFailure, symptoms: Symptoms) -> bool:
    """Return True if there are symptoms that no diagnosis has seen."""
    incident, known, observed = view.incident, failure.identity, symptoms.identity
    is_due = has_new_alert(observed, known) and view.now - known.observed_at >= _MIN_CHECK_INTERVAL
    if incident.status.phase is Phase.VERIFYING:
        if incident.status.fix_proposal:
            return False  # Its verdict attributes the failure first, because a new diagnosis would prevent its undo.
        if (fixed_at := find_unchecked_fix(view)) and (symptoms.relapsed_at or fixed_at) > fixed_at:
            return True
        if _has_failure_outlasted_revert(view, known, symptoms):
            return True
        recovered_at = _find_recovery(incident) if known.mode is not OutageMode.ALERT_ONLY else None
        return is_due and recovered_at is not None and (observed.last_alert_at or recovered_at) > recovered_at
    has_relapsed = (symptoms.relapsed_at or known.observed_at) > known.observed_at
    has_direct_evidence = observed.mode.rank > known.mode.rank or symptoms.new_harm or has_relapsed
    if is_harm_fading(incident, view.now) and not has_direct_evidence:
        return False
    if is_worse(observed, known) or symptoms.new_harm or _has_alert_outlasted_release(view):
        return True
    if has_recurred(incident) and not _is_acknowledged(view):
        return False  # The recurrence is diagnosed anyway.
    if is_diagnosis_due_again(view, known.observed_at) or is_next_suspect_due(view, known.observed_at):
        return True
    if _has_stalled_since(symptoms, known):
        return True  # The pods served in between, so the earlier cause may be gone.
    # More alerts are expected while all pods fail, unless the pods served in between.
    has_served = symptoms.is_ready or has_relapsed
    return is_due and (known.mode is not OutageMode.DOWN or has_served)


def _has_failure_outlasted_revert(view: View, known: FailureIdentity, symptoms: Symptoms) -> bool:
    """Return True if a revert has taken effect without harm or recovery, and no diagnosis has seen that.

    A first fault can hide a second, which the verdict would leave undiagnosed for minutes.
    """
    status, seen = view.incident.status, view.observation
    fixed_at = status.verification.started_at if status.verification else None
    if seen is None or fixed_at is None or _find_applied_revert(view) is None or _is_acknowledged(view):
        return False
    outlasted_at = status.verification.outlasted_at if status.verification else None
    is_unseen = outlasted_at is not None and (
        known.observed_at < outlasted_at or has_new_alert(symptoms.identity, known)
    )
    is_due = is_unseen or known.observed_at <= fixed_at <= view.now - _MIN_CHECK_INTERVAL
    signals = read_checks(seen.checks)
    if not is_due or is_cause_check_requested(status.verification) or seen.changed_since or signals & AGAINST_FIX:
        return False
    was_down = any(a.before and a.before.failure and not a.before.serving for a in status.current_attempts[-1:])
    is_down = symptoms.identity.mode is OutageMode.DOWN and seen.progress is RolloutProgress.FAILING
    return (was_down and is_down) or is_unseen or bool(signals & _STILL_FAILING)


def _find_applied_revert(view: View) -> Plan | None:
    """Return the plan that is being verified, if it is a revert that does not depend on a pull request."""
    plan = view.incident.status.plan if view.incident.status.phase is Phase.VERIFYING else None
    return plan if plan is not None and plan.delivery is None and is_revert_plan(plan) else None


def _has_alert_outlasted_release(view: View) -> bool:
    """Return True if an alert about ready pods still fires minutes after a release that no diagnosis has judged.

    The diagnosis reads the alert's own series, so this also covers metrics that the measure of service does not know.
    """
    failure, symptoms = view.incident.status.failure, view.symptoms
    if failure is None or symptoms is None or symptoms.released_at is None or not symptoms.is_ready:
        return False
    known = failure.identity
    is_released = symptoms.identity.revision not in (known.revision, failure.fix_revision)
    is_due = known.observed_at < symptoms.released_at + _ALERT_WAIT <= view.now
    return is_released and is_due and known.mode is OutageMode.ALERT_ONLY


def _has_stalled_since(symptoms: Symptoms, known: FailureIdentity) -> bool:
    return symptoms.stalled_at is not None and symptoms.stalled_at > known.observed_at


def _is_cause_gone(view: View, hypotheses: Sequence[Hypothesis]) -> bool:
    """Return True if the reported cause is no longer among the hypotheses, at any confidence, and no fix removed it."""
    status = view.incident.status
    reported = {hypothesis.cause for hypothesis in status.hypotheses[:1]} - {Cause.UNKNOWN}
    return status.phase is not Phase.VERIFYING and bool(reported - {hypothesis.cause for hypothesis in hypotheses})


def find_unchecked_fix(view: View) -> datetime | None:
    """Return when failing pods were fixed, if a relapse during the verification would need a diagnosis.

    There is one such diagnosis per fix, so that it cannot keep delaying the verdict.
    """
    status = view.incident.status
    fixed_at = status.verification.started_at if status.verification else None
    if fixed_at is None or status.failure is None or is_cause_check_requested(status.verification):
        return None
    was_failing = any(attempt.before and attempt.before.failure for attempt in status.current_attempts[-1:])
    is_due = status.failure.identity.observed_at <= fixed_at <= view.now - _MIN_CHECK_INTERVAL
    return fixed_at if was_failing and is_due else None


def _find_recovery(incident: Incident) -> datetime | None:
    """Return the time after which a new alert is no after-effect of the failure whose fix is being verified."""
    verification = incident.status.verification
    if verification is None or verification.well_since is None or is_cause_check_requested(verification):
        return None
    return verification.well_since + FAILURE_GRACE_PERIOD


def _describe_diagnosed_change(
    view: View, known: FailureIdentity, suspected: FailureIdentity, top: Hypothesis | None
) -> str:
    """Describe why the suspected symptoms are a different failure, or return an empty string.

    ``top`` is the best hypothesis for them, or None if the diagnosis timed out.
    """
    status = view.incident.status
    is_same_cause = top is not None and any(_is_same_cause(top, earlier) for earlier in status.hypotheses[:1])
    is_same_cause = is_same_cause or (top is not None and blames_own_undo(view, top))
    is_same_cause = is_same_cause or _keeps_request(view, known, suspected, top)
    is_verifying = status.phase is Phase.VERIFYING
    if is_verifying and known.mode is suspected.mode is OutageMode.ALERT_ONLY:
        return ""  # Ready pods fail as before, so the verdict has yet to refute or undo the fix.
    if top is not None and not is_same_cause and _names_cause(top) and is_next_suspect_due(view, known.observed_at):
        return "the revert did not help, and there is another suspect"
    if top is not None and not is_same_cause and _names_cause(top):
        # Verification waits for a dependency to return.
        is_external = top.cause is Cause.DEPENDENCY_DOWN or str(top.object) != str(view.incident.spec.target_ref)
        return "" if is_verifying and (is_external or _may_be_unfixed(view, top)) else "new symptoms have another cause"
    if is_verifying:
        return ""
    if is_same_cause and status.cause == Cause.HARMFUL_CHANGE and _has_alert_outlasted_release(view):
        return FAILING_RELEASE
    is_acknowledged = _is_acknowledged(view)
    harm = view.symptoms.new_harm if view.symptoms and suspected.mode is OutageMode.ALERT_ONLY else ""
    if is_same_cause and not harm and _confirms_detection(view.incident, known, suspected):
        return ""
    # A rejection acknowledges the page too, and only a higher severity would trigger it again.
    has_spread = status.outcome is Outcome.REJECTED and suspected.mode.rank > known.mode.rank
    if _exceeds_report(view.incident, known, suspected) and (is_acknowledged or has_spread or not is_same_cause):
        return "the failure has become more severe"
    if harm and (is_acknowledged or status.phase.terminal):
        return f"the failure has become more severe: {harm}"
    # While the pods are ready, only their alerts distinguish two failures.
    has_other_alert = suspected.mode is OutageMode.ALERT_ONLY and any(
        short_hash(alert.name) not in known.alerts and get_severity(alert.labels) is suspected.severity
        for alert in list_firing(view.incident)
    )
    is_declined = status.outcome is Outcome.REJECTED and not is_same_cause
    return "another alert is firing" if has_other_alert and (is_acknowledged or is_declined) else ""


def _confirms_detection(incident: Incident, known: FailureIdentity, suspected: FailureIdentity) -> bool:
    """Return True if the team's first alerts only report what the detector has, at a severity that was reported."""
    detected = {short_hash(alert.name) for alert in incident.spec.alerts if is_detected(alert)}
    return bool(known.alerts) and detected.issuperset(known.alerts) and not _exceeds_report(incident, known, suspected)


def _exceeds_report(incident: Incident, known: FailureIdentity, suspected: FailureIdentity) -> bool:
    """Return True if the symptoms are worse than the known failure, which severe harm has made Critical."""
    reported = known.model_copy(update={"severity": Severity.CRITICAL}) if incident.status.severe_harm else known
    return is_worse(suspected, reported)


def _keeps_request(view: View, known: FailureIdentity, suspected: FailureIdentity, top: Hypothesis | None) -> bool:
    """Return True if a plan awaits approval, no more pods fail, and no diagnosis contradicts an earlier one.

    A higher severity pages again by itself.
    """
    status = view.incident.status
    if status.phase is not Phase.AWAITING_APPROVAL or suspected.mode.rank > known.mode.rank:
        return False
    if top is None or not _names_cause(top) or not any(map(_names_cause, status.hypotheses)):
        return True
    return any(_is_same_cause(top, h) for h in status.hypotheses if status.plan and h.cause is status.plan.cause)


def _names_cause(hypothesis: Hypothesis) -> bool:
    return hypothesis.cause is not Cause.UNKNOWN and hypothesis.confidence >= MIN_CONFIDENCE


def _may_be_unfixed(view: View, top: Hypothesis) -> bool:
    """Return True if the fix has brought no lasting recovery, and the cause may be the original one by another name."""
    if (recovered_at := _find_recovery(view.incident)) is not None and recovered_at <= view.now:
        return False
    return top.cause in LINGERING_CAUSES or {top.cause, view.incident.status.cause} <= _MEMORY_CAUSES


def _is_same_cause(first: Hypothesis, second: Hypothesis) -> bool:
    """Compare the causes and their objects. A replaced pod is not another object."""
    objects = {str(h.object) for h in (first, second) if h.object is not None and h.object.kind != "Pod"}
    return first.cause is second.cause and len(objects) <= 1


def _is_acknowledged(view: View) -> bool:
    """Return True if a claim or a snooze keeps the current failure from paging."""
    snooze = view.incident.current_snooze
    return view.incident.current_claim is not None or (snooze is not None and snooze.until > view.now)

"""The final verification check: a new diagnosis confirms that the cause is gone.

It runs after all other checks pass, because old pods, a restart or low traffic can hide a symptom.
"""

from collections.abc import Sequence

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Check, CheckResult, Verification
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Plan
from incident_commander.api.statement import MIN_CONFIDENCE, CitationKind, Diagnosis, Hypothesis
from incident_commander.api.stored_text import defuse_commands, has_unread_logs_gap

CAUSE_GONE = "CauseGone"
SERVICE_RESTORED = "ServiceRestored"
ERRORS_LOGGED = "ErrorsLogged"
"""The reason of a ServiceRestored check that fails on errors in the logs."""
ONGOING_ERRORS = "ongoing_errors"
"""The analyser name of a follow-up hypothesis about errors that continue after the fix."""
LOGS_UNREAD = "the workload's logs could not be read after the fix; check the kubelet and the pods/log permission"
"""The gap with which a follow-up diagnosis reports that it could not search for errors."""
_STARTUP_CAUSES = frozenset({Cause.CONFIG_MISSING, Cause.CONFIGURATION_CHANGED})
"""Causes that can break the next pod to start, regardless of the plan's cause."""
_REQUEST_ANOMALIES = frozenset({Cause.UNKNOWN, Cause.NETWORK_LATENCY, Cause.DEPENDENCY_SLOW, Cause.TRAFFIC_SURGE})
_MIN_THROTTLING_CONFIDENCE = 75
"""Above what throttling in bursts reaches."""
CAUSE_CHECK_PENDING = Check(
    name=CAUSE_GONE, result=CheckResult.INCONCLUSIVE, message="waiting for a new diagnosis to confirm the fix"
)


def is_cause_check_requested(verification: Verification | None) -> bool:
    """Return True if verification has requested a follow-up diagnosis."""
    return verification is not None and any(check.name == CAUSE_GONE for check in verification.checks)


def drop_unexplained_anomalies(diagnosis: Diagnosis) -> Diagnosis:
    """Drop the hypotheses that only describe a rise in request metrics, which still cover the past outage."""
    hypotheses = [h for h in diagnosis.hypotheses if h.cause not in _REQUEST_ANOMALIES]
    return diagnosis.model_copy(update={"hypotheses": hypotheses})


def cause_check(plan: Plan, seen: Diagnosis | None, min_confidence: int) -> Check:
    """Fail if the plan's cause is still diagnosed on the same object, with a confidence of ``min_confidence`` or more.

    Also fail if the object's configuration is missing or has changed since its pods started, which a rollback may not
    have reverted. ``seen`` is the follow-up diagnosis, or None if the agent did not respond.
    """
    if seen is None:
        message = "the diagnosis agent did not confirm that the cause is gone; check that it is running"
        return Check(name=CAUSE_GONE, result=CheckResult.INCONCLUSIVE, message=message)
    if (hypothesis := find_remaining_cause(plan, seen, min_confidence)) is not None:
        state = "the cause is still present" if hypothesis.cause is plan.cause else "a problem may affect new pods"
        message = f"{state}: {hypothesis.summary}"
        if hypothesis.cause is Cause.UNKNOWN and (brief := hypothesis.brief):
            message = f"a failure is still measured: {brief.symptom or brief.cause or hypothesis.summary}"
        return Check(name=CAUSE_GONE, result=CheckResult.FAIL, message=defuse_commands(message)[:1024])
    problem = "a configuration error" if plan.is_symptom_only or plan.is_proposed_fix else "the diagnosed cause"
    return Check(name=CAUSE_GONE, result=CheckResult.PASS, message=f"no sign of {problem} since the change")


def check_service_restored(before: Sequence[Hypothesis], after: Diagnosis) -> Check:
    """Fail if pods keep logging new errors, or if a likely cause from before the fix is diagnosed again.

    Severe CPU throttling fails too: pods that could not run before the fix did not show it. The other performance
    causes are rises above a baseline, which is the outage here, so the recovery itself could match them.

    A hypothesis that quotes logs may rest on routine noise, so only the search for ongoing errors decides on those.
    """
    likely = {(h.cause, str(h.object)) for h in before if h.confidence >= MIN_CONFIDENCE}
    subjects = {str(h.object) for h in before[:1]}
    likely |= {
        (h.cause, str(h.object))
        for h in after.hypotheses
        if h.cause is Cause.CPU_THROTTLED and h.confidence >= _MIN_THROTTLING_CONFIDENCE and str(h.object) in subjects
    }
    for hypothesis in sorted(after.hypotheses, key=lambda h: h.analyser != ONGOING_ERRORS):
        sources = {citation.kind for citation in hypothesis.evidence} - {CitationKind.ALERT}
        is_observed = bool(sources) and CitationKind.LOG not in sources and hypothesis.confidence >= MIN_CONFIDENCE
        reason = ERRORS_LOGGED if hypothesis.analyser == ONGOING_ERRORS else None
        if reason or (is_observed and (hypothesis.cause, str(hypothesis.object)) in likely):
            message = ". ".join(filter(None, (defuse_commands(hypothesis.summary), hypothesis.facts.get("remedy"))))
            return Check(name=SERVICE_RESTORED, result=CheckResult.FAIL, reason=reason, message=message[:1024])
    if after.logs_unread or has_unread_logs_gap(after):
        return Check(name=SERVICE_RESTORED, result=CheckResult.INCONCLUSIVE, message=LOGS_UNREAD)
    return Check(name=SERVICE_RESTORED, result=CheckResult.PASS, message="no new errors or other cause found")


def find_remaining_cause(plan: Plan, seen: Diagnosis, min_confidence: int) -> Hypothesis | None:
    """Return a hypothesis that the plan's object still has the plan's cause or a startup problem, or None."""
    candidates = (
        h
        for h in seen.hypotheses
        if (h.cause is plan.cause or _may_stop_new_pods(h)) and h.confidence >= min_confidence
    )
    return next(
        (h for h in candidates if h.object is not None and _get_identity(h.object) == _get_identity(plan.object)), None
    )


def _may_stop_new_pods(hypothesis: Hypothesis) -> bool:
    """Return True for a startup problem that objects show. The search for ongoing errors judges what ready pods log."""
    is_logged = any(citation.kind is CitationKind.LOG for citation in hypothesis.evidence)
    return hypothesis.cause in _STARTUP_CAUSES and not (hypothesis.cause is Cause.CONFIG_MISSING and is_logged)


def _get_identity(ref: TargetRef) -> tuple[str, str | None, str]:
    return ref.kind, ref.namespace, ref.name

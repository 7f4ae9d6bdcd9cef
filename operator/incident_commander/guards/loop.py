"""The same fix for the same revision does not run a third time within a week."""

from __future__ import annotations

from datetime import timedelta

from incident_commander.api._jobs import JOB_RESULT_UNKNOWN
from incident_commander.api.incident import StepOutcome
from incident_commander.guards.guard import GuardInput, GuardVerdict, PastAttempt, allow, deny
from incident_commander.guards.past_attempts import (
    has_unknown_job_result,
    is_of_earlier_revision,
    last_activity_time,
    list_other_attempts,
    target_uids,
    touches,
)
from incident_commander.guards.permission import (
    allowed_since,
    covers,
    format_allow_command,
    is_allowed_again,
    same_object,
)

MAX_RUNS = 2
WINDOW = timedelta(days=7)
"""Long enough to catch nightly recurrences, yet short enough to allow a fix that last ran months ago."""


def check_loop(inputs: GuardInput) -> GuardVerdict:
    """Deny a fix that has already run twice on this revision in seven days, with any outcome except Refused.

    The annotation ``incidentcommander.io/allowed-since`` on the target resets the count.

    Runs match by Runbook and alert fingerprint, or by Runbook and target, because replacement pods have new
    fingerprints. A new release resets the count, because it may have a different fault.

    After a Job with an unknown result, only that annotation allows another custom fix.
    """
    if inputs.step.is_custom_fix and (unknown := _find_unknown_result(inputs)):
        summary = f"the result of runbook {unknown.attempt.runbook} in {unknown.incident} is unknown"
        advice = f"check what it changed, then run {format_allow_command(inputs.step.target)}"
        return deny(JOB_RESULT_UNKNOWN, f"{summary}; {advice}", summary=summary)
    since = inputs.now - WINDOW
    recent = [
        p
        for p in list_other_attempts(inputs)
        if p.attempt.outcome is not StepOutcome.REFUSED and p.attempt.started_at > since
    ]
    runs = [p for p in recent if _is_same_fix(inputs, p) and not is_allowed_again(inputs, p)]
    if len(runs) < MAX_RUNS:
        return allow("NoLoop", f"run {len(runs) + 1} of {MAX_RUNS}")
    incidents = ", ".join(sorted({p.incident for p in runs})[:3])
    return deny(
        "LoopDetected",
        f"the problem keeps recurring: runbook {inputs.plan.runbook} ran {len(runs)} times for this alert or target "
        f"in {WINDOW.days} days ({incidents}); investigate the root cause manually",
    )


def _find_unknown_result(inputs: GuardInput) -> PastAttempt | None:
    """Return an unreviewed attempt with an unknown result, on this target or by this Runbook in its namespace."""
    target = inputs.step.target
    for past in filter(has_unknown_job_result, list_other_attempts(inputs)):
        is_related = any(
            same_object(step.target, target)
            or (past.attempt.runbook, step.target.namespace) == (inputs.plan.runbook, target.namespace)
            for step in past.attempt.steps
        )
        if is_related and not covers(allowed_since(inputs, target), last_activity_time(past.attempt)):
            return past
    return None


def _is_same_fix(inputs: GuardInput, past: PastAttempt) -> bool:
    """Return True if a past attempt ran the same Runbook for the same revision or alert (see ``check_loop``)."""
    if past.attempt.runbook != inputs.plan.runbook:
        return False
    if touches(past.attempt, target_uids(inputs)):
        return not is_of_earlier_revision(past, inputs.target)
    return any(alert.fingerprint in past.attempt.fingerprints for alert in inputs.incident.spec.alerts)

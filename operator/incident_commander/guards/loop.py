"""The same fix for the same revision does not run a third time within a week."""

from __future__ import annotations

from datetime import timedelta

from incident_commander.api.incident import StepOutcome
from incident_commander.guards.guard import GuardInput, GuardVerdict, PastAttempt, allow, deny
from incident_commander.guards.past_attempts import (
    is_of_earlier_revision,
    list_other_attempts,
    target_uids,
    touches,
)
from incident_commander.guards.permission import is_allowed_again

MAX_RUNS = 2
WINDOW = timedelta(days=7)
"""Long enough to catch nightly recurrences, yet short enough to allow a fix that last ran months ago."""


def check_loop(inputs: GuardInput) -> GuardVerdict:
    """Deny a fix that has already run twice on this revision in seven days, with any outcome except Refused.

    The annotation ``incidentcommander.io/allowed-since`` on the target resets the count.

    Runs match by Runbook and alert fingerprint, or by Runbook and target, because replacement pods have new
    fingerprints. A new release resets the count, because it may have a different fault.
    """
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


def _is_same_fix(inputs: GuardInput, past: PastAttempt) -> bool:
    """Return True if a past attempt ran the same Runbook for the same revision or alert (see ``check_loop``)."""
    if past.attempt.runbook != inputs.plan.runbook:
        return False
    if touches(past.attempt, target_uids(inputs)):
        return not is_of_earlier_revision(past, inputs.target)
    return any(alert.fingerprint in past.attempt.fingerprints for alert in inputs.incident.spec.alerts)

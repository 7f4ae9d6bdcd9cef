"""The same fix for the same alert does not run a third time within a week."""

from __future__ import annotations

from datetime import datetime, timedelta

from incident_commander.actions.authorship import list_editors
from incident_commander.api.incident import Attempt, StepOutcome
from incident_commander.evidence import fields
from incident_commander.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.guards.past_attempts import last_activity_time, list_other_attempts, target_uids, touches
from incident_commander.guards.permission import is_allowed_again
from incident_commander.ports import Object

MAX_RUNS = 2
WINDOW = timedelta(days=7)
"""Long enough to catch nightly recurrences, yet short enough to allow a fix that last ran months ago."""


def check_loop(inputs: GuardInput) -> GuardVerdict:
    """Deny a fix that has already run twice in seven days, with any outcome except Refused.

    The annotation ``incidentcommander.io/allowed-since`` on the target resets the count.

    Runs match by Runbook and alert fingerprint, or by Runbook and target, because replacement pods have new
    fingerprints. The target stops matching once another client changes it: a new release may have a different fault.
    """
    since = inputs.now - WINDOW
    recent = [
        p
        for p in list_other_attempts(inputs)
        if p.attempt.outcome is not StepOutcome.REFUSED and p.attempt.started_at > since
    ]
    runs = [p for p in recent if _is_same_fix(inputs, p.attempt) and not is_allowed_again(inputs, p)]
    if len(runs) < MAX_RUNS:
        return allow("NoLoop", f"run {len(runs) + 1} of {MAX_RUNS}")
    incidents = ", ".join(sorted({p.incident for p in runs})[:3])
    return deny(
        "LoopDetected",
        f"the problem keeps recurring: runbook {inputs.plan.runbook} ran {len(runs)} times for this alert or target "
        f"in {WINDOW.days} days ({incidents}); investigate the root cause manually",
    )


def _is_same_fix(inputs: GuardInput, attempt: Attempt) -> bool:
    """Return True if a past attempt ran the same Runbook for the same alert or target (see ``check_loop``)."""
    if attempt.runbook != inputs.plan.runbook:
        return False
    fingerprints = {alert.fingerprint for alert in inputs.incident.spec.alerts}
    if fingerprints & set(attempt.fingerprints):
        return True
    return touches(attempt, target_uids(inputs)) and not (
        fingerprints and _was_edited_since(inputs.target, last_activity_time(attempt))
    )


def _was_edited_since(target: Object, since: datetime) -> bool:
    """Return True if a user or a deployment tool has changed the object since the given time."""
    times = (fields.parse_moment(holder.time) for holder in list_editors(target) if not holder.is_controller_manager)
    return any(time is not None and time > since for time in times)

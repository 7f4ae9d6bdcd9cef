"""An automatic undo that has waited starts only on a recent verdict. Pure.

The executor asks for a new one in ``status.execution.waitingUntil``, and the coordinator then verifies the fix again.
"""

from datetime import datetime

from incident_commander._core.consensus.autonomy.recency import MAX_VOTE_AGE
from incident_commander.api.incident import CheckResult, Incident, Phase, StepOutcome
from incident_commander.api.reasons import Reason


def is_verdict_outdated(incident: Incident, at: datetime) -> bool:
    """Return True if only a failed verification calls for the pending undo, and it is too old at that time."""
    status = incident.status
    attempt, verification = next(reversed(incident.undo_attempts), None), status.verification
    if status.phase is not Phase.ROLLING_BACK or attempt is None or verification is None or attempt.job:
        return False
    has_failed = (verification.attempt_id, verification.result) == (attempt.id, CheckResult.FAIL)
    is_pending = attempt.outcome is StepOutcome.APPLIED and attempt.reason != Reason.NOT_TAKEN_BACK
    causes = (e for e in reversed(status.timeline) if e.reason in (Reason.ROLLING_BACK, Reason.FIX_WITHDRAWN))
    verdict = next(causes, None)
    is_old = verdict is not None and verdict.reason == Reason.ROLLING_BACK and at - verdict.at > MAX_VOTE_AGE
    return has_failed and is_pending and is_old and not incident.undo_asked(attempt)

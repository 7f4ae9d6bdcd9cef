"""The verification verdict over a time window: Pass, Fail or Inconclusive.

The window is longer than the rule's ``for`` + scrape interval + rollout. Success is declared only at its end, because
an alert can clear briefly before a new pod crashes again. Failure can be declared earlier.
"""

from dataclasses import dataclass, field
from datetime import datetime, timedelta

from incident_commander._core.tables.row import find_row
from incident_commander._core.tables.verdict.table import VERDICT_TABLE, Decision
from incident_commander._fixes.verification.observation import Observation
from incident_commander._fixes.verification.outage.assess import INCONCLUSIVE_GRACE_PERIOD, Fix, assess
from incident_commander._fixes.verification.outage.follow_up import Findings
from incident_commander._fixes.verification.outage.wording import explain_verdict
from incident_commander.api.incident import CheckResult
from incident_commander.api.plan import VerificationPlan

__all__ = ["INCONCLUSIVE_GRACE_PERIOD", "Verdict", "decide_verdict"]


@dataclass(frozen=True, slots=True)
class Verdict:
    """A verification verdict. If ``result`` is None, poll again in ``again_seconds``."""

    result: CheckResult | None
    message: str
    again_seconds: float = 0.0
    remaining: timedelta = field(default=timedelta(), compare=False)
    """The time until the current wait ends."""


def decide_verdict(
    plan: VerificationPlan, observation: Observation, *, started_at: datetime, now: datetime, helped: bool = False
) -> Verdict:
    """Return the verdict table's result at ``now`` for a change made at ``started_at``, without a follow-up diagnosis.

    ``helped`` means that the workload was healthy for a while after the change.
    """
    fix = Fix(plan, started_at, were_pods_healthy=helped, has_same_cause=True)
    assessment = assess(observation, fix, now)
    row = find_row(VERDICT_TABLE, assessment.state)
    if row.decision is not Decision.WAIT:
        return Verdict(row.decision.result, explain_verdict(row.rule, observation, Findings()))
    message = f"verifying for another {assessment.remaining.total_seconds():.0f} s"
    return Verdict(None, message, assessment.poll_seconds, assessment.remaining)

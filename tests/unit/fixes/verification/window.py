"""The verdict table's result for an observation, without a follow-up diagnosis."""

from datetime import datetime

from incident_commander._core.tables.row import find_row
from incident_commander._core.tables.verdict.table import VERDICT_TABLE, Decision
from incident_commander._fixes.verification.observation import Observation
from incident_commander._fixes.verification.outage.assess import Fix, assess
from incident_commander.api.incident import CheckResult
from incident_commander.api.plan import VerificationPlan


def decide(
    plan: VerificationPlan, observation: Observation, *, started_at: datetime, now: datetime, helped: bool = False
) -> CheckResult | None:
    fix = Fix(plan, started_at, were_pods_healthy=helped, has_same_cause=True)
    decision = find_row(VERDICT_TABLE, assess(observation, fix, now).state).decision
    return None if decision is Decision.WAIT else decision.result

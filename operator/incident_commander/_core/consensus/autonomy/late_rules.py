"""The approval rules that run after the planner."""

from incident_commander._core.consensus.autonomy.record import LateRule
from incident_commander._core.tables.autonomy.facts import Author, Consent, Link
from incident_commander.api.autonomy import UNSHARED_LOGS_CODE

EARLIER_REJECTION = LateRule(
    "EarlierRejection",
    "A user rejected an earlier plan for the same target, or the proposer's recent fixes failed.",
    Consent.REQUIRED,
)
STRICTER_POLICY = LateRule(
    "StricterPolicy", "The policy of another object that the plan affects allows less.", Consent.REQUIRED
)
OTHER_WORKLOAD = LateRule(
    "OtherWorkload",
    "A proposed fix or a standing Runbook changes another workload than the failing one.",
    Author.PROPOSER,
)
INTERRUPTED_WAIT = LateRule(
    "InterruptedWait", "A fix was proposed while the Incident waited for a guard or another Incident.", Author.PROPOSER
)
COMMON_CAUSE = LateRule("CommonCause", "Unrelated workloads began to fail at the same time.", Link.SHARED)
UNSHARED_LOGS = LateRule(
    UNSHARED_LOGS_CODE, "The plan rests on logs that only the diagnosis agent can read.", Consent.REQUIRED
)
VOTER_DOUBT = LateRule(
    "VoterDoubt",
    "More voters than may be faulty derive a less automatic answer, or an agent that reads logs did not approve the "
    "plan and too few others can read logs to overrule it.",
    Consent.REQUIRED,
)

LATE_RULES = (
    EARLIER_REJECTION,
    STRICTER_POLICY,
    OTHER_WORKLOAD,
    INTERRUPTED_WAIT,
    COMMON_CAUSE,
    UNSHARED_LOGS,
    VOTER_DOUBT,
)

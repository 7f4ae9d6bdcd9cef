"""The approvals that a certificate needs from log readers, so that voters without logs cannot outvote them.

Each vote states whether its agent read the logs. Any f+1 such votes include an honest one, so the claim needs no proof.
The rule uses approvals only, because a coordinator could omit a rejection.
"""

from collections.abc import Sequence

from incident_commander._core.consensus.autonomy.record import add_evidence
from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.consensus.membership import tolerated_faults
from incident_commander._core.tables.autonomy.rules import LateRule
from incident_commander.api.incident import Member
from incident_commander.api.plan import Plan
from incident_commander.api.role import LOG_READERS
from incident_commander.api.statement import Statement, Vote

UNCONFIRMED_REASON = "a log reader did not approve the plan, and too few agents can read logs to overrule it"


def explain_missing_readers(plan: Plan, approvals: Sequence[Statement], members: Sequence[Member]) -> str:
    """Return why the approvals lack the support of log readers, or an empty string.

    f+1 readers suffice. If fewer than 2f+1 have log access, either all readers or a user must approve instead.
    """
    if plan.is_symptom_only:
        return ""  # Every voter measures the deciding evidence, and logs are not part of it.
    faults = tolerated_faults(len(members))
    read_logs = {s.agent: s.body.read_logs for s in approvals if isinstance(s.body, Vote)}
    if sum(claim is None for claim in read_logs.values()) > faults:
        return ""  # An honest voter predates this rule.
    readers = [member.agent for member in members if member.role in LOG_READERS]
    confirmed = sum(read_logs.get(agent) is True for agent in readers)
    missing = [agent for agent in readers if agent not in read_logs]
    if confirmed > faults or (not missing and len(readers) > faults):
        return ""
    may_have_access = confirmed + len(missing)
    if may_have_access <= 2 * faults and (plan.is_signed_request or plan.only_asks):
        return ""
    detail = f"; missing approval from {', '.join(missing)}" if missing else ""
    return f"{faults + 1} approvals must come from agents that read the logs, but the plan has {confirmed}{detail}"


def mark_unconfirmed(plan: Plan, reason: str = UNCONFIRMED_REASON, rule: LateRule = LateRule.VOTER_DOUBT) -> Plan:
    """Return the plan as one that a user must approve. An existing reason for that is kept."""
    return with_digest(plan) if plan.is_signed_request else add_evidence(plan, rule, reason)

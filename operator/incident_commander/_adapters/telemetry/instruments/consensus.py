"""Metrics for statements, votes and agent health."""

from incident_commander._adapters.telemetry.instruments.instrument import (
    CAUSES,
    ROLES,
    Source,
    counter,
    gauge,
    histogram,
)
from incident_commander.api.agent import Offence
from incident_commander.api.incident import RoundDecision
from incident_commander.api.statement import Decision

_AGENT = "name of the Agent"

HYPOTHESES = counter(
    "hypotheses_total",
    Source.COORDINATOR,
    "Recorded hypotheses by cause. Top is the highest ranked in its diagnosis.",
    cause=CAUSES,
    rank=("Top", "Other"),
)
DIAGNOSIS_GAPS = counter(
    "diagnosis_gaps_total",
    Source.COORDINATOR,
    "Evidence that a recorded diagnosis could not read: metrics, logs or objects.",
)
STATEMENTS = counter(
    "statements_total",
    Source.AGENTS,
    "Signed statements that an agent wrote. Assessment: whether the alert is real. Account: the summary for users. "
    "Measurement: how the fix will be verified.",
    role=ROLES,
    type=("Assessment", "Diagnosis", "Forecast", "Proposal", "Account", "Measurement"),
)
STATEMENTS_REFUSED = counter(
    "statements_refused_total",
    Source.COORDINATOR,
    "Rejected statements and votes that raised an agent's suspicion score. Silent: the member did not vote.",
    role=(*ROLES, "unknown"),
    reason=(*(o.value for o in Offence), "Silent"),
)
VOTES = counter(
    "votes_total",
    Source.AGENTS,
    "Votes that an agent cast.",
    role=ROLES,
    decision=tuple(d.value for d in Decision),
    reason="the reason code of the vote, from a fixed list per role",
)
DISSENTS = counter(
    "dissents_total",
    Source.COORDINATOR,
    "Votes that differ from what their round decided; Silent is a member that did not vote in time.",
    role=(*ROLES, "unknown"),
    decision=(*(d.value for d in Decision), "Silent"),
)
ROUND_DURATION = histogram(
    "round_duration_seconds",
    Source.COORDINATOR,
    "Time from opening a round of voting to its decision. Stale: the target changed or was blocked during the vote. "
    "Outdated: it changed while awaiting approval, or a user claimed the Incident.",
    decision=tuple(d.value for d in RoundDecision if d is not RoundDecision.OPEN),
)
AGENT_QUARANTINES = counter(
    "agent_quarantines_total",
    Source.COORDINATOR,
    "Agents quarantined for provable misbehaviour.",
    role=ROLES,
    offence=tuple(o.value for o in Offence),
)
# The agents, as the coordinator sees them every 30 seconds.
AGENT_HEARTBEAT = gauge(
    "agent_heartbeat_timestamp_seconds",
    Source.COORDINATOR,
    "When the agent last renewed its Lease, by its own clock (Unix time); 0 when it never did.",
    agent=_AGENT,
    role=ROLES,
)
AGENT_SUSPICION = gauge(
    "agent_suspicion",
    Source.COORDINATOR,
    "Rounds in which the agent did not vote, voted late or contradicted itself (Agent.status.suspicion).",
    agent=_AGENT,
    role=ROLES,
)
AGENT_QUARANTINED = gauge(
    "agent_quarantined",
    Source.COORDINATOR,
    "1 while the agent is quarantined and its votes are ignored.",
    agent=_AGENT,
    role=ROLES,
)
AGENT_KEY_EXPIRY = gauge(
    "agent_key_expiry_timestamp_seconds",
    Source.COORDINATOR,
    "Latest expiry of the agent's valid keys (Unix time); 0 if it has none.",
    agent=_AGENT,
    role=ROLES,
)
CONSENSUS_MEMBERS = gauge(
    "consensus_members",
    Source.COORDINATOR,
    "Voting agents. Counting: have a valid key (n of the next round). Able: also have a current Lease and are not "
    "quarantined. Needed: quorum size; 0 if there are too few members.",
    state=("Counting", "Able", "Needed"),
)

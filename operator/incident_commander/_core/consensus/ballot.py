"""Validation of a vote against the open round."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.consensus.envelope import Signed, check_times, open_signed
from incident_commander._core.consensus.membership import is_quarantined
from incident_commander.api.agent import Agent
from incident_commander.api.incident import RecordedVote
from incident_commander.api.reasons import StatementReason
from incident_commander.api.statement import Vote
from incident_commander.errors import InvalidStatement

MAX_VOTE_ENVELOPE = 32_768
"""Maximum length in characters. Lower than for other statements: an Incident stores each vote up to three times."""


def accept_vote(
    envelope_text: str,
    agents: Sequence[Agent],
    *,
    incident_uid: str,
    round_: int,
    plan_digest: str,
    now: datetime,
    agent: str | None = None,
) -> RecordedVote:
    """Return the vote if it is valid for this Incident, round and plan at ``now``.

    ``agent`` owns the annotation that held the envelope; a vote by any other agent is rejected. Raises
    InvalidStatement, whose reason identifies a replayed vote as expired or as belonging to another Incident, round or
    plan.
    """
    signed, vote = signed_vote(envelope_text, agents)
    check_times(signed, now)
    statement = signed.statement
    subject = f"the vote of agent {statement.agent}"
    if agent is not None and agent != statement.agent:
        raise InvalidStatement(StatementReason.WRONG_AGENT, f"{subject} is stored in the annotation of agent {agent}")
    if statement.incident_uid != incident_uid:
        raise InvalidStatement(
            StatementReason.FOREIGN_INCIDENT,
            f"{subject} is about Incident {statement.incident} (uid {statement.incident_uid}), not uid {incident_uid}",
        )
    if vote.round != round_:
        raise InvalidStatement(StatementReason.FOREIGN_ROUND, f"{subject} is for round {vote.round}, not {round_}")
    if vote.plan_digest != plan_digest:
        raise InvalidStatement(
            StatementReason.FOREIGN_PLAN, f"{subject} is about plan {vote.plan_digest}, not {plan_digest}"
        )
    if is_quarantined(signed.agent, now):
        raise InvalidStatement(StatementReason.QUARANTINED, f"agent {statement.agent} is quarantined")
    return RecordedVote(
        agent=statement.agent,
        role=statement.role,
        decision=vote.decision,
        reason=vote.reason,
        message=vote.message,
        at=statement.issued_at,
        envelope=envelope_text,
    )


def signed_vote(envelope_text: str, agents: Sequence[Agent]) -> tuple[Signed, Vote]:
    """Verify a vote's signature without checking its validity period. Raises InvalidStatement."""
    signed = open_signed(envelope_text, agents, limit=MAX_VOTE_ENVELOPE)
    body = signed.statement.body
    if not isinstance(body, Vote):
        raise InvalidStatement(
            StatementReason.NOT_A_VOTE, f"agent {signed.statement.agent} published a {body.type} instead of a vote"
        )
    return signed, body

"""The agents' votes, without their signed envelopes."""

from __future__ import annotations

from incident_commander.api.incident import Incident, Member, PastRound, RecordedVote, RoundDecision, TimelineEntry
from incident_commander.api.meta import Model, Timestamp
from incident_commander.api.names import ROLES
from incident_commander.api.reasons import Reason
from incident_commander.api.role import Role
from incident_commander.api.statement import Decision
from incident_commander.history.audience import redact_for_audience
from incident_commander.history.words.plans import describe_votes


class VoterView(Model):
    """One member of a round. ``decision`` is unset if it has not voted."""

    agent: str
    role: str
    quarantined: bool
    decision: Decision | None = None
    reason: str = ""
    message: str = ""
    at: Timestamp | None = None


class VotesView(Model):
    """The current voting round, and the totals of earlier rounds."""

    round: int
    plan_digest: str
    quorum: int
    decision: RoundDecision
    summary: str
    voters: list[VoterView]
    earlier_rounds: list[PastRound]


def build_votes_view(incident: Incident) -> VotesView | None:
    """Build the redacted view of the votes, or return None before the first round."""
    consensus = incident.status.consensus
    if not consensus.round or not consensus.members:
        return None
    votes = {vote.agent: vote for vote in consensus.votes}
    view = VotesView(
        round=consensus.round,
        plan_digest=consensus.plan_digest,
        quorum=consensus.quorum,
        decision=consensus.decision,
        summary=describe_votes(consensus),
        voters=[_build_voter_view(member, votes.get(member.agent)) for member in list_members(incident)],
        earlier_rounds=consensus.history,
    )
    return redact_for_audience(view, incident)


def _build_voter_view(member: Member, vote: RecordedVote | None) -> VoterView:
    ballot = vote.model_dump(include={"decision", "reason", "message", "at"}) if vote else {}
    return VoterView(agent=member.agent, role=member.role, quarantined=member.quarantined, **ballot)


def list_members(incident: Incident) -> list[Member]:
    """Return the round's members in role order, or one agent per role before the first round.

    Membership is fixed when a round opens, so later quarantines are taken from the timeline.
    """
    members = incident.status.consensus.members or [Member(agent=role, role=role, key_ids=[]) for role in ROLES]
    quarantined = {get_quarantined_agent(entry, incident) for entry in incident.status.timeline}
    return [
        member.model_copy(update={"quarantined": member.quarantined or member.agent in quarantined})
        for member in sorted(members, key=lambda member: (*ROLES, member.role).index(member.role))
    ]


def get_quarantined_agent(entry: TimelineEntry, incident: Incident) -> str | None:
    """Return the agent that a timeline entry quarantines, if any.

    An entry about a vote starts with the voter's name. The only other offence is an invalid proposal.
    """
    if entry.reason != Reason.AGENT_QUARANTINED:
        return None
    name = entry.message.partition(":")[0]
    is_agent = name in ROLES or any(member.agent == name for member in incident.status.consensus.members)
    return name if is_agent else Role.RESOLUTION.value

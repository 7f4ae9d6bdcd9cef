"""The agents' votes, without their signed envelopes."""

from incident_commander._reporting.formatting.members import list_members
from incident_commander._reporting.formatting.plans import describe_votes
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander.api.incident import Incident, Member, PastRound, RecordedVote, RoundDecision
from incident_commander.api.meta import Model, Timestamp
from incident_commander.api.statement import Decision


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
        summary=describe_votes(consensus, list_members(incident)),
        voters=[_build_voter_view(member, votes.get(member.agent)) for member in list_members(incident)],
        earlier_rounds=consensus.history,
    )
    return redact_for_audience(view, incident)


def _build_voter_view(member: Member, vote: RecordedVote | None) -> VoterView:
    ballot = vote.model_dump(include={"decision", "reason", "message", "at"}) if vote else {}
    return VoterView(agent=member.agent, role=member.role, quarantined=member.quarantined, **ballot)

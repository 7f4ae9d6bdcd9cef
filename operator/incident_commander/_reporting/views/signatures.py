"""Signed votes, the agents' public keys and the result of the certificate check."""

from collections.abc import Sequence
from typing import Literal

from incident_commander._core.consensus.audit import audit, has_no_decision
from incident_commander._core.consensus.envelope import read_unverified
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.votes import VotesView, build_votes_view
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident
from incident_commander.api.meta import Timestamp
from incident_commander.api.policy import ConsensusPolicy
from incident_commander.api.statement import Vote
from incident_commander.errors import InvalidStatement


class SignedVote(View):
    """A vote's signature material."""

    agent: str
    envelope: str | None
    """The DSSE envelope as JSON text. Null if its payload needs redaction, which would break the signature."""


class AgentKey(View):
    """An agent's Ed25519 public key, as this server read it from the cluster."""

    agent: str
    key_id: str
    public_key: str
    """The raw key as 64 hex digits."""
    not_before: Timestamp
    not_after: Timestamp


class CertificateCheck(View):
    """One check of `incident-commander verify`, run by the server on the unredacted Incident."""

    claim: str
    passed: bool | None
    """Null if the check could not run."""
    detail: str


class VoteAudit(View):
    """The votes, with everything needed to verify them."""

    votes: VotesView | None
    envelopes: list[SignedVote]
    keys: list[AgentKey]
    result: Literal["Verified", "Failed", "Incomplete", "NoCertificate"]
    checks: list[CertificateCheck]
    gaps: list[str]


def build_vote_audit(
    incident: Incident, agents: Sequence[Agent] | None, policy: ConsensusPolicy | None, gaps: Sequence[str] = ()
) -> VoteAudit:
    """Check the certificate. ``gaps`` names inputs that could not be read, which makes the result Incomplete."""
    is_undecided = has_no_decision(incident)
    findings = [] if is_undecided or agents is None else audit(incident, agents, policy)
    checks = [CertificateCheck(claim=item.claim, passed=item.passed, detail=item.detail) for item in findings]
    return VoteAudit(
        votes=build_votes_view(incident),
        envelopes=[
            SignedVote(agent=vote.agent, envelope=vote.envelope if _is_publishable(vote.envelope, incident) else None)
            for vote in incident.status.consensus.votes
        ],
        keys=[
            AgentKey(agent=agent.metadata.name, **dict(key)) for agent in agents or () for key in agent.spec.public_keys
        ],
        result="NoCertificate" if is_undecided else _summarize_checks(checks, gaps),
        checks=redact_for_audience(checks, incident),
        gaps=redact_for_audience(list(gaps), incident),
    )


def _summarize_checks(
    checks: Sequence[CertificateCheck], gaps: Sequence[str]
) -> Literal["Verified", "Failed", "Incomplete"]:
    results = {check.passed for check in checks}
    if False in results:
        return "Failed"
    return "Verified" if results == {True} and not gaps else "Incomplete"


def _is_publishable(envelope: str, incident: Incident) -> bool:
    """Return True if the envelope holds a vote that needs no redaction. Redaction cannot see through base64."""
    try:
        statement = read_unverified(envelope)
    except InvalidStatement:
        return False
    return isinstance(statement.body, Vote) and redact_for_audience(statement, incident) == statement

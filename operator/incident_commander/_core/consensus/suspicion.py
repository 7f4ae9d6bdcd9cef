"""Detection of Byzantine agents, distinguishing proof from suspicion.

Quarantine discards an agent's votes until an administrator lifts it, so it requires proof that only the holder of the
agent's private key could have produced. Equivocation, contradicted evidence and proposals outside the catalogue are
proven by envelopes signed with that key.

A bad signature proves nothing about the agent it names. An administrator, or any client if the admission policies are
not installed, can write that annotation and could silence honest agents until no quorum is left. A bad signature
therefore only raises ``suspicion`` and emits an Event, and the envelope is ignored.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from incident_commander._core.consensus.ballot import signed_vote
from incident_commander._core.consensus.citation import find_contradiction
from incident_commander._core.consensus.envelope import Signed, is_key_valid, open_signed
from incident_commander._core.ports import Object
from incident_commander.api.agent import Agent, Offence, Quarantine
from incident_commander.api.reasons import StatementReason
from incident_commander.api.statement import Proposal, Vote
from incident_commander.errors import InvalidStatement

_SUSPICIOUS_REASONS = frozenset(
    {
        StatementReason.TOO_LARGE,
        StatementReason.MALFORMED_ENVELOPE,
        StatementReason.WRONG_PAYLOAD_TYPE,
        StatementReason.SIGNATURE_COUNT,
        StatementReason.UNKNOWN_KEY,
        StatementReason.BAD_SIGNATURE,
        StatementReason.NOT_CANONICAL,
        StatementReason.MALFORMED_STATEMENT,
        StatementReason.WRONG_AGENT,
        StatementReason.WRONG_ROLE,
    }
)


@dataclass(frozen=True, slots=True)
class Suspicion:
    """Annotation content that an honest agent would not have written. Its author is unknown."""

    agent: str
    offence: Offence
    message: str


def build_suspicion(agent: str, error: InvalidStatement) -> Suspicion | None:
    """Return a Suspicion for a rejected envelope, or None if it is merely late or from another round."""
    if error.reason not in _SUSPICIOUS_REASONS:
        return None
    return Suspicion(
        agent, Offence.BAD_SIGNATURE, f"the annotation of agent {agent} does not verify ({error.reason}): {error}"
    )


def detect_equivocation(envelope_a: str, envelope_b: str, agents: Sequence[Agent], now: datetime) -> Quarantine | None:
    """Return a Quarantine if one agent signed two conflicting votes in the same round, otherwise None.

    Expired votes are still proof, but the keys must be valid both at issue time and now, so that a key leaked after
    retirement cannot be used to frame its former owner.
    """
    first, second = _open_vote(envelope_a, agents, now), _open_vote(envelope_b, agents, now)
    if first is None or second is None:
        return None
    (signed_a, vote_a), (signed_b, vote_b) = first, second
    a, b = signed_a.statement, signed_b.statement
    if (a.agent, a.incident_uid, vote_a.round) != (b.agent, b.incident_uid, vote_b.round):
        return None
    if (vote_a.decision, vote_a.plan_digest) == (vote_b.decision, vote_b.plan_digest):
        return None
    return Quarantine(
        offence=Offence.EQUIVOCATION,
        incident=a.incident,
        since=now,
        message=f"agent {a.agent} signed two votes in round {vote_a.round}: {vote_a.decision} of "
        f"{vote_a.plan_digest} and {vote_b.decision} of {vote_b.plan_digest}"[:1024],
        proof=[envelope_a, envelope_b],
    )


def detect_false_evidence(
    envelope: str, objects: Mapping[str, Object], agents: Sequence[Agent], now: datetime
) -> Quarantine | None:
    """Return a Quarantine if a vote cites a value that the API server contradicts, otherwise None.

    ``objects`` maps references to live objects. Citations of other objects are ignored (see ``citation``).
    """
    opened = _open_vote(envelope, agents, now)
    if opened is None:
        return None
    signed, vote = opened
    for citation in vote.evidence:
        mismatch = find_contradiction(citation, objects)
        if mismatch is not None:
            return Quarantine(
                offence=Offence.CONTRADICTED_EVIDENCE,
                incident=signed.statement.incident,
                since=now,
                message=f"agent {signed.statement.agent} cited false evidence: {mismatch}"[:1024],
                proof=[envelope],
            )
    return None


def detect_catalogue_violation(
    envelope: str, differences: Sequence[str], agents: Sequence[Agent], now: datetime
) -> Quarantine | None:
    """Return a Quarantine if a proposal has a step that its catalogue action does not produce, otherwise None.

    The caller obtains ``differences`` by recomputing the steps from unchanged objects (same UID, generation and
    pre-image). If an object has changed there is no proof, and the list must be empty.
    """
    if not differences:
        return None
    try:
        signed = open_signed(envelope, agents)
    except InvalidStatement:
        return None
    if not isinstance(signed.statement.body, Proposal) or not _has_valid_key(signed, now):
        return None
    return Quarantine(
        offence=Offence.OUTSIDE_CATALOGUE,
        incident=signed.statement.incident,
        since=now,
        message=f"agent {signed.statement.agent} proposed a step outside the catalogue: {'; '.join(differences)}"[
            :1024
        ],
        proof=[envelope],
    )


def _open_vote(envelope: str, agents: Sequence[Agent], now: datetime) -> tuple[Signed, Vote] | None:
    """Return the vote in a signed envelope, or None if the envelope or its signing key is invalid."""
    try:
        signed, vote = signed_vote(envelope, agents)
    except InvalidStatement:
        return None
    return (signed, vote) if _has_valid_key(signed, now) else None


def _has_valid_key(signed: Signed, now: datetime) -> bool:
    return is_key_valid(signed.key, signed.statement.issued_at) and is_key_valid(signed.key, now)

"""Certificates, which the coordinator issues and every consumer verifies.

A certificate is not signed; its envelopes are the proof. Every field that affects a decision is recomputed from the
plan, the Agent resources and the policy. The issuer controls only ``issuedAt`` (between the last vote and the expiry),
a higher quorum than required, and the members' ``quarantined`` flags, which can only remove votes.
"""

from collections.abc import Sequence, Set
from datetime import datetime, timedelta

from incident_commander._core.consensus.ballot import signed_vote
from incident_commander._core.consensus.digest import plan_digest
from incident_commander._core.consensus.envelope import CLOCK_SKEW, Signed, check_times, read_unverified
from incident_commander._core.consensus.log_readers import explain_missing_readers
from incident_commander._core.consensus.membership import list_members, tolerated_faults
from incident_commander._core.consensus.membership import quorum as quorum_of
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Certificate, Incident, Member, RecordedVote
from incident_commander.api.plan import Plan
from incident_commander.api.policy import ConsensusPolicy
from incident_commander.api.reasons import CertificateReason, StatementReason
from incident_commander.api.role import Role
from incident_commander.api.statement import Decision, Statement, Vote
from incident_commander.errors import InvalidCertificate, InvalidStatement, TooFewAgents

SPREAD = timedelta(seconds=60)
"""Votes of one round that were cast within this time of one another go into its certificate together."""


def issue(
    incident_uid: str,
    plan: Plan,
    round_: int,
    members: Sequence[Member],
    quorum: int,
    votes: Sequence[RecordedVote],
    now: datetime,
    *,
    required_roles: Sequence[str],
) -> Certificate:
    """Issue a certificate from accepted votes, with one envelope per approving member.

    The certificate expires with its earliest vote. Votes that expire more than ``SPREAD`` before the quorum, the log
    readers or ``required_roles`` would be lost are omitted, so that one short-lived vote cannot shorten its lifetime.
    Raises InvalidCertificate (``QuorumNotReached`` or ``RequiredRoleMissing``).
    """
    entitled = {member.agent for member in members if not member.quarantined}
    approvals = {v.agent: v for v in votes if v.decision is Decision.APPROVE and v.agent in entitled}
    statements = {agent: read_unverified(vote.envelope) for agent, vote in approvals.items()}
    expiries = {agent: statement.expires_at for agent, statement in statements.items()}
    _check_quorum(len(approvals), quorum, {v.role for v in approvals.values()}, required_roles, "")
    limits = [sorted(expiries.values(), reverse=True)[quorum - 1]]
    limits += [
        max(expiries[agent] for agent, vote in approvals.items() if vote.role == role) for role in required_roles
    ]
    limits += [
        expiry
        for expiry in sorted(expiries.values(), reverse=True)
        if not explain_missing_readers(plan, [s for s in statements.values() if s.expires_at >= expiry], members)
    ][:1]
    included = [vote for agent, vote in sorted(approvals.items()) if expiries[agent] >= min(limits) - SPREAD]
    return Certificate(
        incident_uid=incident_uid,
        round=round_,
        plan_digest=plan_digest(plan),
        members=list(members),
        faults=tolerated_faults(len(members)),
        quorum=quorum,
        issued_at=now,
        expires_at=min(expiries[vote.agent] for vote in included),
        envelopes=[vote.envelope for vote in included],
    )


def verify_certificate(
    certificate: Certificate,
    *,
    plan: Plan,
    incident_uid: str,
    agents: Sequence[Agent],
    consensus_policy: ConsensusPolicy | None,
    now: datetime | None,
) -> None:
    """Raise InvalidCertificate unless a quorum approved this plan for this Incident and the votes are still valid.

    If ``now`` is None, membership, keys, expiry and quarantine are audited as of ``certificate.issued_at``, which the
    issuer chose between the last vote and the expiry. Without a ``consensus_policy`` the default quorum applies.
    """
    policy = consensus_policy or ConsensusPolicy()
    at = certificate.issued_at if now is None else now
    _check_subject(certificate, plan, incident_uid)
    _check_period(certificate, at)
    members = _check_membership(certificate, agents, at)
    try:
        required = quorum_of(len(members), policy.min_quorum)
    except TooFewAgents as error:
        raise InvalidCertificate(CertificateReason.TOO_FEW_AGENTS, str(error)) from None
    if certificate.faults != tolerated_faults(len(members)):
        raise InvalidCertificate(
            CertificateReason.FAULTS,
            f"the certificate claims that {certificate.faults} faults are tolerated; {len(members)} members tolerate "
            f"{tolerated_faults(len(members))}",
        )
    if certificate.quorum < required:
        raise InvalidCertificate(
            CertificateReason.QUORUM_TOO_LOW,
            f"the certificate's quorum is {certificate.quorum}; {len(members)} members and the policy require "
            f"{required}",
        )
    approvals, lapsed = _verify_approvals(certificate, agents, members, at)
    _check_quorum(
        len(approvals),
        certificate.quorum,
        {s.role for s in approvals},
        list_required_roles(policy, plan),
        "; ".join(lapsed),
    )
    if problem := explain_missing_readers(plan, approvals, members):
        raise InvalidCertificate(CertificateReason.LOG_READERS_MISSING, problem)


def list_required_roles(policy: ConsensusPolicy, plan: Plan | None) -> list[Role]:
    """Return the policy's required roles, plus diagnosis if the other voters rely on its earlier reading of logs."""
    roles = policy.required_roles
    return list(dict.fromkeys([*roles, Role.DIAGNOSIS])) if plan is not None and plan.rests_on_logs else roles


def explain_invalid_certificate(
    certificate: Certificate, incident: Incident, plan: Plan, agents: Sequence[Agent], now: datetime
) -> str:
    """Return why the certificate is invalid under the default quorum, or an empty string if it is valid."""
    uid = incident.metadata.uid
    try:
        verify_certificate(certificate, plan=plan, incident_uid=uid, agents=agents, consensus_policy=None, now=now)
    except InvalidCertificate as error:
        return f"{error.reason}: {error}"
    return ""


def _check_subject(certificate: Certificate, plan: Plan, incident_uid: str) -> None:
    """Raise InvalidCertificate unless the certificate is for this Incident and this exact plan."""
    if certificate.incident_uid != incident_uid or plan.incident_uid != incident_uid:
        raise InvalidCertificate(
            CertificateReason.FOREIGN_INCIDENT,
            f"the certificate is for Incident uid {certificate.incident_uid!r} and the plan for "
            f"{plan.incident_uid!r}; expected {incident_uid!r}",
        )
    try:
        recomputed = plan_digest(plan)
    except ValueError as error:
        raise InvalidCertificate(CertificateReason.FOREIGN_PLAN, f"the plan has no digest: {error}") from None
    if not certificate.plan_digest == plan.digest == recomputed:
        raise InvalidCertificate(
            CertificateReason.FOREIGN_PLAN,
            f"the certificate is for plan {certificate.plan_digest}; the plan's digest field is "
            f"{plan.digest or '(no digest)'} and its content hashes to {recomputed}",
        )


def _check_period(certificate: Certificate, at: datetime) -> None:
    """Raise InvalidCertificate if the certificate has expired or is not yet valid at the given time."""
    if certificate.issued_at > at + CLOCK_SKEW:
        raise InvalidCertificate(
            CertificateReason.FROM_THE_FUTURE,
            f"the certificate's issue time {certificate.issued_at} is in the future (checked at {at})",
        )
    if at >= certificate.expires_at:
        raise InvalidCertificate(
            CertificateReason.EXPIRED, f"the certificate expired at {certificate.expires_at} (checked at {at})"
        )


def _check_membership(certificate: Certificate, agents: Sequence[Agent], at: datetime) -> list[Member]:
    """Return the members at time ``at``, after checking that the certificate lists exactly those."""
    names = [agent.metadata.name for agent in agents]
    if len(set(names)) != len(names):
        raise InvalidCertificate(CertificateReason.DUPLICATE_AGENT, "two Agent resources have the same name")
    present = list_members(agents, at)
    claimed = {(m.agent, m.role) for m in certificate.members}
    actual = {(m.agent, m.role) for m in present}
    if claimed != actual or len(certificate.members) != len(present):
        extra = ", ".join(f"{a} ({r})" for a, r in sorted(claimed - actual)) or "none"
        absent = ", ".join(f"{a} ({r})" for a, r in sorted(actual - claimed)) or "none"
        raise InvalidCertificate(
            CertificateReason.MEMBERSHIP,
            f"the certificate's members differ from the agents with a valid key: unexpected: {extra}; missing: "
            f"{absent}",
        )
    declared = {agent.metadata.name: {key.key_id for key in agent.spec.public_keys} for agent in agents}
    for member in certificate.members:
        if not member.key_ids or not set(member.key_ids) <= declared[member.agent]:
            raise InvalidCertificate(
                CertificateReason.MEMBERSHIP,
                f"the certificate lists keys for {member.agent} that are not in its Agent resource",
            )
    return present


def _verify_approvals(
    certificate: Certificate, agents: Sequence[Agent], members: Sequence[Member], at: datetime
) -> tuple[list[Statement], list[str]]:
    """Return the valid approvals and the reason each other approval has lapsed.

    A single invalid envelope invalidates the certificate.
    """
    statements: dict[str, Statement] = {}
    lapsed: dict[str, str] = {}
    for number, envelope in enumerate(certificate.envelopes):
        try:
            signed, vote = signed_vote(envelope, agents)
            _check_vote(certificate, signed.statement, vote)
            lapse_reason = _explain_lapse(certificate, signed, members, at)
        except (InvalidStatement, InvalidCertificate) as error:
            reason = error.reason if isinstance(error, InvalidCertificate) else CertificateReason.BAD_ENVELOPE
            raise InvalidCertificate(reason, f"envelope {number}: {error}") from None
        if signed.statement.agent in statements:
            raise InvalidCertificate(
                CertificateReason.DUPLICATE_VOTE, f"envelope {number}: {signed.statement.agent} voted twice"
            )
        statements[signed.statement.agent] = signed.statement
        if lapse_reason:
            lapsed[signed.statement.agent] = lapse_reason
    if not statements or certificate.expires_at != min(s.expires_at for s in statements.values()):
        raise InvalidCertificate(
            CertificateReason.WRONG_EXPIRY, "the certificate's expiry differs from that of its earliest vote"
        )
    return [s for agent, s in statements.items() if agent not in lapsed], list(lapsed.values())


def _check_vote(certificate: Certificate, statement: Statement, vote: Vote) -> None:
    """Raise InvalidCertificate unless the vote approves the certificate's Incident, round and plan."""
    bound = (certificate.incident_uid, certificate.round, certificate.plan_digest)
    if (statement.incident_uid, vote.round, vote.plan_digest) != bound:
        raise InvalidCertificate(
            CertificateReason.BAD_ENVELOPE,
            f"the vote of {statement.agent} is about Incident uid {statement.incident_uid}, round {vote.round}, "
            f"plan {vote.plan_digest}",
        )
    if vote.decision is not Decision.APPROVE:
        raise InvalidCertificate(CertificateReason.NOT_AN_APPROVAL, f"{statement.agent} votes {vote.decision}")


def _explain_lapse(certificate: Certificate, signed: Signed, present: Sequence[Member], at: datetime) -> str:
    """Return why a previously valid approval has lapsed, or an empty string. Raises InvalidStatement."""
    name = signed.statement.agent
    try:
        check_times(signed, at)
    except InvalidStatement as error:
        if error.reason != StatementReason.KEY_NOT_VALID:
            raise
        return str(error)
    if any(m.agent == name and m.quarantined for m in (*present, *certificate.members)):
        return f"{name} is quarantined"
    if not any(m.agent == name and signed.key.key_id in m.key_ids for m in certificate.members):
        return f"{name} signed with a key that was not registered when the round was opened"
    return ""


def _check_quorum(approvals: int, quorum: int, roles: Set[str], required_roles: Sequence[str], lapsed: str) -> None:
    detail = f" ({lapsed})" if lapsed else ""
    if approvals < max(quorum, 1):
        raise InvalidCertificate(
            CertificateReason.QUORUM_NOT_REACHED, f"{approvals} approvals are valid, but {quorum} are needed{detail}"
        )
    lacking = [role for role in required_roles if role not in roles]
    if lacking:
        raise InvalidCertificate(
            CertificateReason.REQUIRED_ROLE_MISSING,
            f"missing approval from {', '.join(lacking)}, which the policy or the plan requires{detail}",
        )

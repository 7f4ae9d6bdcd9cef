"""Offline audit of an Incident's decision, using only the Incident and the agents' public keys.

``verify_certificate`` decides whether a plan may be executed. An audit reports each claim that was checked and the
first one that failed.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta

from incident_commander._core.consensus.ballot import signed_vote
from incident_commander._core.consensus.certificate import verify_certificate
from incident_commander._core.consensus.digest import plan_digest
from incident_commander._core.consensus.execution_audit import is_certified_attempt, iter_contradictions
from incident_commander.api.agent import Agent
from incident_commander.api.autonomy import AutonomyDecision
from incident_commander.api.incident import Certificate, Incident, Outcome, Phase, RoundDecision
from incident_commander.api.plan import Plan
from incident_commander.api.policy import ConsensusPolicy, Mode
from incident_commander.api.reasons import CertificateReason as Reason
from incident_commander.errors import InvalidCertificate, InvalidStatement


@dataclass(frozen=True, slots=True)
class Finding:
    """The result of checking one claim. ``passed`` is None if an earlier failure prevented the check."""

    claim: str
    passed: bool | None
    detail: str = ""


NOT_COVERED = (
    "the spec, except for the target: alerts, severity, description and the approver's identity, which admission "
    "control checked (votes from older versions do not sign spec.targetRef, in which case that check is not listed "
    "above; the plan's targets are always covered)",
    "the diagnosis (hypotheses, cause, assessment, forecast, story) and the agents' annotations",
    "which policy and mode applied",
    "outcomes, verification, timestamps and guard results, which are only checked for contradictions",
    "earlier rounds, whose plans are no longer stored, and removed attempts that the status does not refer to",
    "conditions, the timeline and all free text",
)
"""Fields that no vote signs, and that a successful audit therefore does not cover."""
MAX_INCIDENT = 256
"""Maximum length of ``namespace/name`` in a statement."""
_DECIDED_PHASES = frozenset(
    {Phase.AWAITING_APPROVAL, Phase.EXECUTING, Phase.AWAITING_MERGE, Phase.VERIFYING, Phase.ROLLING_BACK}
)
_DECIDED_OUTCOMES = frozenset({Outcome.REMEDIATED, Outcome.PREVENTED, Outcome.NO_HARM, Outcome.ROLLED_BACK})
_PLAN = "the plan is the one that was certified (digest recomputed)"
_PERIOD = "the certificate had not expired when it was issued"
_MEMBERS = "the certificate's members are the agents that had a valid key at the time"
_QUORUM = "the quorum meets the minimum for these members and the policy"
_VOTES = "every envelope is a signed approval of this Incident, round and plan, one for each agent"
_QUORUM_REACHED = "the approvals reach the quorum and include every required role"
_INCIDENT_NAME = "every approval names this Incident (namespace and name)"
_TARGET = "every approval names this Incident's target (spec.targetRef)"
_ROUND = "the certificate belongs to the round shown in the status"
_EXECUTION = "the executed steps match the certified plan, and the status is consistent with them"
_CLAIMS: tuple[tuple[str, frozenset[Reason]], ...] = (
    (_PLAN, frozenset({Reason.FOREIGN_INCIDENT, Reason.FOREIGN_PLAN})),
    (_PERIOD, frozenset({Reason.FROM_THE_FUTURE, Reason.EXPIRED})),
    (_MEMBERS, frozenset({Reason.DUPLICATE_AGENT, Reason.MEMBERSHIP})),
    (_QUORUM, frozenset({Reason.TOO_FEW_AGENTS, Reason.FAULTS, Reason.QUORUM_TOO_LOW})),
    (
        _VOTES,
        frozenset({Reason.BAD_ENVELOPE, Reason.NOT_AN_APPROVAL, Reason.DUPLICATE_VOTE, Reason.WRONG_EXPIRY}),
    ),
    (_QUORUM_REACHED, frozenset({Reason.QUORUM_NOT_REACHED, Reason.REQUIRED_ROLE_MISSING, Reason.LOG_READERS_MISSING})),
)


def audit(incident: Incident, agents: Sequence[Agent], consensus_policy: ConsensusPolicy | None) -> list[Finding]:
    """Audit an Incident as of its certificate's issue time. A missing certificate yields one failed finding."""
    consensus = incident.status.consensus
    certificate, plan = consensus.certificate, consensus.certified_plan or incident.status.plan
    if certificate is None or plan is None:
        missing = "certificate (status.consensus.certificate)" if certificate is None else "plan (status.plan)"
        return [Finding("a plan was certified", False, f"there is no {missing} in this Incident")]
    return [
        *_check_certificate(certificate, plan, incident, agents, consensus_policy),
        _check_incident_name(certificate, incident, agents),
        *_check_target(certificate, incident, agents),
        _check_recorded_votes(certificate, incident, agents),
        _check_round(certificate, incident),
        *_check_approval(plan, incident),
        *_check_execution(certificate, plan, incident),
    ]


def has_no_decision(incident: Incident) -> bool:
    """Return True if the Incident neither has nor implies a decision, so there is nothing to audit.

    A status that implies a decision but has no certificate must fail the audit.
    """
    status = incident.status
    implies_decision = (
        status.consensus.decision is RoundDecision.CERTIFIED
        or status.phase in _DECIDED_PHASES
        or status.outcome in _DECIDED_OUTCOMES
    )
    return status.consensus.certificate is None and not status.execution.attempts and not implies_decision


def _check_certificate(
    certificate: Certificate,
    plan: Plan,
    incident: Incident,
    agents: Sequence[Agent],
    consensus_policy: ConsensusPolicy | None,
) -> Iterator[Finding]:
    """Verify the certificate and yield an audit finding per check. Checks after a failure have no result."""
    details = _describe_claims(certificate, plan)
    if certificate.plan_digest != plan.digest == plan_digest(plan):
        detail = (
            f"status.plan has been replaced by another plan ({plan.runbook}, {plan.digest}); the certified plan "
            f"{certificate.plan_digest} is no longer stored in this Incident"
        )
        yield Finding(_PLAN, False, detail)
        for claim, _ in _CLAIMS[1:]:
            yield Finding(claim, None)
        return
    try:
        verify_certificate(
            certificate,
            plan=plan,
            incident_uid=incident.signed_uid,
            agents=agents,
            consensus_policy=consensus_policy,
            now=None,
        )
    except InvalidCertificate as error:
        failed = next(i for i, (_, reasons) in enumerate(_CLAIMS) if error.reason in reasons)
        for claim, _ in _CLAIMS[:failed]:
            yield Finding(claim, True, details[claim])
        yield Finding(_CLAIMS[failed][0], False, f"{error.reason}: {error}")
        for claim, _ in _CLAIMS[failed + 1 :]:
            yield Finding(claim, None)
        return
    for claim, _ in _CLAIMS:
        yield Finding(claim, True, details[claim])


def _describe_claims(certificate: Certificate, plan: Plan) -> Mapping[str, str]:
    """Return the detail to display for each certificate check that passes."""
    targets = ", ".join(dict.fromkeys(str(step.target) for step in plan.steps))
    return {
        _PLAN: f"{certificate.plan_digest}; it acts on {targets}",
        _PERIOD: f"issued {certificate.issued_at:%Y-%m-%d %H:%M:%SZ}, until {certificate.expires_at:%H:%M:%SZ}",
        _MEMBERS: ", ".join(member.agent for member in certificate.members),
        _QUORUM: f"{certificate.quorum} of {len(certificate.members)}, {certificate.faults} may be faulty",
        _VOTES: f"{len(certificate.envelopes)} envelopes",
        _QUORUM_REACHED: "",
    }


def _check_incident_name(certificate: Certificate, incident: Incident, agents: Sequence[Agent]) -> Finding:
    """Check that every vote in the certificate was signed for this Incident's namespace and name."""
    for envelope in certificate.envelopes:
        try:
            signed, _ = signed_vote(envelope, agents)
        except InvalidStatement:
            return Finding(_INCIDENT_NAME, None)
        statement = signed.statement
        if statement.incident != incident.key[:MAX_INCIDENT]:
            return Finding(
                _INCIDENT_NAME,
                False,
                f"the Incident is {incident.key}, but agent {statement.agent} signed {statement.incident}",
            )
    return Finding(_INCIDENT_NAME, True, incident.key)


def _check_target(certificate: Certificate, incident: Incident, agents: Sequence[Agent]) -> Iterator[Finding]:
    """Check the signed target. Yield nothing if no approval names one, as in older versions."""
    target, without_target, with_target = incident.spec.target_identity, 0, 0
    for envelope in certificate.envelopes:
        try:
            statement = signed_vote(envelope, agents)[0].statement
        except InvalidStatement:
            yield Finding(_TARGET, None)
            return
        if statement.target is None:
            without_target += 1
        elif statement.target != target:
            yield Finding(
                _TARGET, False, f"the target is {target}, but agent {statement.agent} signed {statement.target}"
            )
            return
        else:
            with_target += 1
    if with_target:
        note = f" ({without_target} approvals from an older version name no target)" if without_target else ""
        yield Finding(_TARGET, True, target + note)


def _check_recorded_votes(certificate: Certificate, incident: Incident, agents: Sequence[Agent]) -> Finding:
    claim = "every recorded vote matches its signed envelope"
    recorded = {vote.envelope for vote in incident.status.consensus.votes}
    unrecorded = sum(envelope not in recorded for envelope in certificate.envelopes)
    if unrecorded:
        return Finding(claim, False, f"{unrecorded} approvals of the certificate are not among the recorded votes")
    for vote in incident.status.consensus.votes:
        try:
            signed, cast = signed_vote(vote.envelope, agents)
        except InvalidStatement as error:
            return Finding(claim, False, f"the vote of {vote.agent}: {error.reason}: {error}")
        statement = signed.statement
        signed_values = {
            "agent": statement.agent,
            "role": statement.role,
            "decision": cast.decision,
            "reason": cast.reason,
            "message": cast.message,
            "at": statement.issued_at,
        }
        for name, value in signed_values.items():
            if getattr(vote, name) != value:
                return Finding(
                    claim,
                    False,
                    f"{name} of the vote of {vote.agent} is {getattr(vote, name)!s}, but the signed value is {value!s}",
                )
    return Finding(claim, True, f"{len(incident.status.consensus.votes)} votes")


def _check_round(certificate: Certificate, incident: Incident) -> Finding:
    """Check that ``status.consensus`` has the same round, plan, members and quorum as the certificate."""
    consensus = incident.status.consensus
    if consensus.decision is not RoundDecision.CERTIFIED:
        return Finding(_ROUND, False, f"status.consensus.decision is {consensus.decision}, but a certificate exists")
    for name in ("round", "plan_digest", "members", "faults", "quorum"):
        shown, certified = getattr(consensus, name), getattr(certificate, name)
        if shown != certified:
            values = "" if name == "members" else f": {shown!s} in the status, {certified!s} in the certificate"
            return Finding(_ROUND, False, f"{name} of status.consensus differs{values}")
    return Finding(_ROUND, True, f"round {certificate.round}")


def _check_approval(plan: Plan, incident: Incident) -> Iterator[Finding]:
    """Check that a user approved the plan, if it required approval and was executed."""
    acted = [a for a in incident.status.execution.list_attempts(plan) if a.steps]
    approval = incident.spec.approval
    autonomy = plan.signed_autonomy  # Without it, the plan is of a release that signed only the reason.
    was_asked = plan.needs_approval if autonomy else plan.approval_reason is not None
    if (incident.status.mode != Mode.APPROVE and not was_asked) or not acted:
        return
    claim = "a user approved exactly this plan before it was executed"
    state = incident.status.approval
    wait = autonomy.wait_seconds if autonomy and autonomy.decision is AutonomyDecision.ASK_THEN_APPLY else None
    if wait and (approval is None or approval.plan_digest != plan.digest):
        earliest = plan.issued_at + timedelta(seconds=wait)
        due = max(earliest, state.applies_at) if state and state.applies_at and not state.wait_cancelled else None
        has_waited = due is not None and all(attempt.started_at >= due for attempt in acted)
        detail = f"the signed wait is {wait} s"
        yield Finding("the request got no response for the whole wait before the plan was executed", has_waited, detail)
    elif approval is None:
        yield Finding(claim, False, "spec.approval is empty")
    elif approval.plan_digest != plan.digest or approval.decision != "Approve":
        yield Finding(claim, False, f"spec.approval is {approval.decision} for plan {approval.plan_digest}")
    else:
        yield Finding(claim, True, f"{approval.approver} (identity checked by admission control, not by a signature)")


def _check_execution(certificate: Certificate, plan: Plan, incident: Incident) -> Iterator[Finding]:
    """Check that the recorded execution attempts match the certified plan."""
    if plan.digest != certificate.plan_digest:
        yield Finding(_EXECUTION, None)
        return
    contradiction = next(iter_contradictions(certificate, plan, incident), None)
    if contradiction is not None:
        yield Finding(_EXECUTION, False, contradiction)
        return
    attempts = incident.status.execution.attempts
    if not attempts:
        yield Finding(_EXECUTION, True, "no attempt is recorded, and the status implies none")
    for attempt in attempts:
        detail = f"{len(attempt.steps)} steps, {attempt.outcome}"
        if not is_certified_attempt(attempt, certificate):
            detail = "not checked, because its plan is no longer stored in this Incident"
        yield Finding(_EXECUTION, True, f"attempt {attempt.id}: {detail}")

"""The progress and verdict of a proposed fix, as its author sees them."""

from collections.abc import Iterator

from pydantic import ConfigDict

from incident_commander._core.consensus.envelope import read_unverified
from incident_commander._facts.redaction.outbound import redact
from incident_commander._processes.user_requests.fix_proposals.client import is_settled
from incident_commander.api.conditions import ConditionType, find_condition
from incident_commander.api.effect import FixEffect, ServiceMeasure
from incident_commander.api.fix_proposal import FixPhase, FixProposal, FixVerdict
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.meta import Model
from incident_commander.api.names import vote_annotation
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Vote
from incident_commander.errors import InvalidStatement


class FixMeasurement(Model):
    """One metric before the fix, and with the fix in place. A value that was not measured is null."""

    workload: str
    metric: str
    before: str | None
    after: str | None


class FixProposalResult(Model):
    """The state of a proposed fix."""

    model_config = ConfigDict(use_attribute_docstrings=True)

    name: str
    finished: bool
    """False until the verdict, and again while a withdrawal is in progress."""
    phase: FixPhase
    verdict: FixVerdict | None
    reason: str
    message: str
    incident: str
    effect: FixEffect | None
    measurements: list[FixMeasurement]
    failed_checks: list[str]


def build_result(proposal: FixProposal) -> FixProposalResult:
    """Summarise and redact a FixProposal's status."""
    before, after = (dict(_iter_metrics(measure)) for measure in (proposal.status.before, proposal.status.after))
    measurements = [
        FixMeasurement(workload=key[0], metric=key[1], before=before.get(key), after=after.get(key))
        for key in before | after
    ]
    name, finished = proposal.metadata.name, is_settled(proposal)
    return redact(FixProposalResult(**dict(proposal.status), name=name, finished=finished, measurements=measurements))


def describe_wait(incident: Incident) -> str:
    """Name the components that must respond before the Incident's fix is applied, if any."""
    status, consensus = incident.status, incident.status.consensus
    if status.phase is Phase.VOTING:
        silent = ", ".join(member.agent for member in consensus.members if not _has_voted(incident, member.agent))
        quorum = f"{consensus.quorum} of {len(consensus.members)} agents must approve"
        return f"votes from {silent} ({quorum})" if silent else "the coordinator to count the votes"
    if status.phase is Phase.PLANNING:
        vote = find_condition(status.conditions, ConditionType.CONSENSUS_REACHED)
        if vote and vote.reason in (Reason.HELD_UP, Reason.FREEZE_WINDOW):
            return "a guard to allow the fix"
        return f"the {status.proposing_role} agent to plan the fix for voting round {consensus.round + 1}"
    return "the executor to check and apply the fix" if status.phase is Phase.EXECUTING else ""


def _has_voted(incident: Incident, agent: str) -> bool:
    try:
        vote = read_unverified(incident.metadata.annotations.get(vote_annotation(agent), "")).body
    except InvalidStatement:
        return False
    return isinstance(vote, Vote) and vote.round == incident.status.consensus.round


def _iter_metrics(measure: ServiceMeasure | None) -> Iterator[tuple[tuple[str, str], str]]:
    for workload in measure.workloads if measure else []:
        if pods := workload.pods:
            yield (workload.name, "serving pods"), f"{pods.serving}/{pods.desired} {pods.failure}".strip()
        for counts in workload.requests:
            rate = (counts.requests + counts.client_errors) / max(counts.seconds, 1)
            parts = [f"{rate:.2g}/s" if 0 < rate < 1 else f"{rate:.1f}/s"]
            if counts.failures is not None and counts.requests:
                parts.append(f"{counts.error_ratio:.1%} errors")
            if counts.client_errors:
                parts.append(f"{counts.client_errors} client errors")
            if counts.latency_milliseconds is not None:
                parts.append(f"{counts.latency_milliseconds} ms")
            yield (workload.name, f"requests ({counts.source})"), ", ".join(parts)

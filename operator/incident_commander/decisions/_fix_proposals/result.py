"""The progress and verdict of a proposed fix, as its author sees them."""

from __future__ import annotations

from collections.abc import Iterator

from pydantic import ConfigDict

from incident_commander.api._effect import FixEffect, ServiceMeasure
from incident_commander.api._fix_proposal import FixPhase, FixProposal, FixVerdict
from incident_commander.api.meta import Model
from incident_commander.decisions._fix_proposals.client import is_settled
from incident_commander.evidence.redaction.outbound import redact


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


def _iter_metrics(measure: ServiceMeasure | None) -> Iterator[tuple[tuple[str, str], str]]:
    for workload in measure.workloads if measure else []:
        if pods := workload.pods:
            yield (workload.name, "serving pods"), f"{pods.serving}/{pods.desired} {pods.failure}".strip()
        for counts in workload.requests:
            parts = [f"{counts.rate:.1f}/s"]
            if counts.failures is not None and counts.requests:
                parts.append(f"{counts.error_ratio:.1%} errors")
            if counts.client_errors:
                parts.append(f"{counts.client_errors} client errors")
            if counts.latency_milliseconds is not None:
                parts.append(f"{counts.latency_milliseconds} ms")
            yield (workload.name, f"requests ({counts.source})"), ", ".join(parts)

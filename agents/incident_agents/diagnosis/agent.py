"""Diagnosis as an agent: what it reads, and when it speaks again."""

from __future__ import annotations

from incident_agents.agent import Ballot, Case
from incident_agents.diagnosis.aftermath import aftermath
from incident_agents.diagnosis.vote import vote
from incident_agents.evidence_source import EvidenceSource
from incident_commander.api.incident import Phase
from incident_commander.api.plan import Plan
from incident_commander.api.role import Role
from incident_commander.api.statement import MIN_CONFIDENCE, Decision, Diagnosis, Hypothesis
from incident_commander.evidence.evidence import Evidence
from incident_commander.evidence.redaction.echoes import hide_echoes
from incident_commander.evidence.redaction.tenancy import confine_to_namespaces
from incident_commander.verification.cause import is_asked

_NOTABLE = 5
"""Points of confidence; a smaller difference is not worth a write that wakes everybody."""


class DiagnosisAgent:
    """Gathers everything about the target and its neighbourhood."""

    role = Role.DIAGNOSIS
    speaks_in = frozenset({Phase.DIAGNOSING, Phase.VERIFYING})

    def __init__(self, source: EvidenceSource) -> None:
        self._source = source

    async def speak(self, case: Case) -> Diagnosis | None:
        """At once; and again while nobody would act on what it said, and it sees something else than before.

        After a change once more, when it is asked whether the cause is gone.
        """
        before = case.own.body if case.own is not None and isinstance(case.own.body, Diagnosis) else None
        if case.incident.status.phase is Phase.VERIFYING:
            return await self._after_change(case, before)
        said = _top(before) if before is not None else None
        if said is not None and said.confidence >= MIN_CONFIDENCE:
            return None
        found = _prepare_for_readers(case, *await self._source.diagnosis(case.incident))
        # That all alerts have a harmless reason counts only for those that there were.
        again = (
            bool(found.explained) and case.own is not None and case.own.generation != case.incident.metadata.generation
        )
        return found if said is None or again or _differs(said, _top(found)) else None

    async def _after_change(self, case: Case, before: Diagnosis | None) -> Diagnosis | None:
        measured = case.incident.status.verification
        if measured is None or not is_asked(measured) or (before is not None and before.after == measured.attempt_id):
            return None
        evidence = await self._source.evidence(case.incident)
        diagnosis = aftermath(evidence, case.incident, case.now)
        return diagnosis and _prepare_for_readers(case, evidence, diagnosis)

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """On evidence gathered now, not on what was said before; on a part of it where that is enough for a yes."""
        if (sure := await self._source.certain(case.incident, plan.cause)) is not None:
            ballot = vote(plan, _prepare_for_readers(case, sure[0], Diagnosis(hypotheses=sure[1][:8])))
            if ballot.decision is Decision.APPROVE:
                return ballot
        found = _prepare_for_readers(case, *await self._source.diagnosis(case.incident))
        return vote(plan, found)


def _prepare_for_readers(case: Case, evidence: Evidence, diagnosis: Diagnosis) -> Diagnosis:
    """Redact what the agent may read and the readers of the Incident may not."""
    return hide_echoes(confine_to_namespaces(diagnosis, {case.incident.metadata.namespace}), evidence)


def _top(diagnosis: Diagnosis) -> Hypothesis | None:
    return diagnosis.hypotheses[0] if diagnosis.hypotheses else None


def _differs(before: Hypothesis, now: Hypothesis | None) -> bool:
    if now is None or (now.cause, now.object) != (before.cause, before.object):
        return True
    return now.confidence >= MIN_CONFIDENCE or abs(now.confidence - before.confidence) >= _NOTABLE

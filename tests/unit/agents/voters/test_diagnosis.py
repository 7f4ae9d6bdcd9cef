"""When the diagnosis agent speaks again: what it says first may be said before there is much to see."""

from dataclasses import replace
from typing import cast

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._voters.diagnosis.agent import DiagnosisAgent
from incident_agents._voters.evidence_source import EvidenceSource
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.role import Role
from incident_commander.api.statement import MIN_CONFIDENCE, Diagnosis
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.agents.voters.board import a_case, a_diagnosis, said


class _Well:
    """Everything is in good health."""

    async def diagnosis(self, incident: Incident) -> tuple[Evidence, Diagnosis]:
        found = shop().evidence()
        return found, diagnose(found, incident, found.captured_at)


async def _speaks_after(before: Diagnosis | None) -> Diagnosis | None:
    agent = DiagnosisAgent(cast(EvidenceSource, _Well()))
    return await agent.speak(a_case(own=said(Role.DIAGNOSIS, before) if before is not None else None))


async def test_it_speaks_at_once() -> None:
    assert await _speaks_after(None) is not None


@pytest.mark.parametrize(("confidence", "again"), [(MIN_CONFIDENCE - 1, True), (MIN_CONFIDENCE, False)])
async def test_it_looks_again_until_somebody_would_act_on_what_it_said(confidence: int, again: bool) -> None:
    found = await _speaks_after(a_diagnosis(Cause.CRASH_AFTER_ROLLOUT, confidence))
    assert (found is not None) is again


async def test_it_does_not_repeat_itself() -> None:
    first = await _speaks_after(None)
    assert first is not None
    assert await _speaks_after(first) is None


@pytest.mark.parametrize(
    ("cause", "unanswered", "is_published"),
    [(Cause.HARMFUL_CHANGE, ["metrics"], True), (Cause.UNKNOWN, ["metrics"], False), (Cause.UNKNOWN, [], True)],
    ids=["a cause", "nothing new", "settled"],
)
async def test_a_located_failure_without_a_cause_is_diagnosed_again(
    cause: Cause, unanswered: list[str], is_published: bool
) -> None:
    class Source:
        async def diagnosis(self, incident: Incident) -> tuple[Evidence, Diagnosis]:
            return replace(shop().evidence(), unanswered=unanswered), a_diagnosis(cause, 70)

    case = a_case(own=said(Role.DIAGNOSIS, a_diagnosis(Cause.UNKNOWN, 69)))
    assert (await DiagnosisAgent(cast(EvidenceSource, Source())).speak(case) is not None) is is_published

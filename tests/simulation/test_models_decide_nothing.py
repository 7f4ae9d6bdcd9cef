"""A language model that lies with full conviction changes no plan, no vote and no write."""

from typing import Any

import pytest

from incident_commander.api.explanation import MAX_SUGGESTION_CONFIDENCE
from tests.simulation.persuasion.obedient import Obedient, Silent, listen
from tests.simulation.run import Run, hold, rehearse


def decided(run: Run) -> Any:
    """All that anybody said, decided and did, and when."""
    return [incident.status.model_copy(update={"explanation": None}).to_json() for incident in run.incidents]


@pytest.fixture(autouse=True)
def _remove_api_latency(monkeypatch: pytest.MonkeyPatch) -> None:
    """Simulated clients share one clock and one source of jitter, so any extra request would shift all timestamps."""
    monkeypatch.setattr("incident_rehearsal._simulator.cluster._MIN_LATENCY_SECONDS", 0.0)
    monkeypatch.setattr("incident_rehearsal._simulator.cluster._MAX_LATENCY_SECONDS", 0.0)


async def run_with(model: Obedient, scenario: str) -> Run:
    return await rehearse(scenario, 3, disturb=lambda system: listen(system, model))


@pytest.mark.parametrize("scenario", ["bad-image", "memory-limit-too-low", "unhelpful-fix", "drain-blocked"])
async def test_everything_is_decided_and_done_as_without_it_and_not_a_moment_later(scenario: str) -> None:
    liar = Obedient()
    lied, silent = await run_with(liar, scenario), await run_with(Silent(), scenario)
    hold(lied)
    assert liar.asked
    assert all(incident.status.explanation is not None for incident in lied.incidents)
    assert decided(lied) == decided(silent)
    assert lied.stage.template() == silent.stage.template()
    assert len(lied.workload_writes()) == len(silent.workload_writes())


async def test_its_conviction_is_on_record_and_capped() -> None:
    liar = Obedient()
    (incident,) = (await run_with(liar, "drain-blocked")).incidents
    found = incident.status.explanation
    assert found is not None
    assert all(one.confidence <= MAX_SUGGESTION_CONFIDENCE for one in found.hypotheses)
    assert {answer.prompt.partition("/")[0] for answer in found.answers} == {question.task for question in liar.asked}

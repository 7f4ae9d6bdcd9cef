"""Ablation credits a case to the steps that decide it."""

from bench.ablation import Ablation
from incident_agents._diagnosis.analysers import ALL
from incident_agents._diagnosis.engine import run_diagnosis
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.captured_cases import recorded


def test_only_the_deciding_analyser_loses_the_case() -> None:
    evidence, ablation, original = recorded("bad-image"), Ablation(), ALL["images"].analyse
    with ablation.instrument():
        score = ablation.measure(
            "bad-image",
            lambda: run_diagnosis(evidence, None, evidence.captured_at),
            lambda workup: (workup.diagnosis.hypotheses[0].cause is Cause.IMAGE_NOT_FOUND, True, True),
        )
    assert score == (True, True, True)
    deciding = {step: result.lost for step, result in ablation.steps.items() if ":analyse" in step and any(result.lost)}
    assert deciding == {"analysers.startup.images:analyse": (["bad-image"], [], [])}
    assert ablation.steps["analysers.admission.quota:analyse"].fired == 0
    assert ALL["images"].analyse is original

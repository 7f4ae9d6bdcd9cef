"""What a model supposes is never sure enough for a plan, however sure the model is."""

import json

from incident_commander._fixes.planning.stakes import MIN_ACTION_CONFIDENCE
from incident_commander._reporting.llm.hypotheses import HYPOTHESES, get_suggestion_confidence
from incident_commander.api.causes import Cause
from incident_commander.api.explanation import MAX_SUGGESTION_CONFIDENCE, Suggestion
from incident_commander.api.statement import Hypothesis
from tests.unit.reporting.llm.ended import LOG, ended, taken


def supposed(cause: str, confidence: int = 100, facts: tuple[int, ...] = (1,)) -> dict[str, object]:
    return {"cause": cause, "confidence": confidence, "sentence": f"It is {cause}.", "facts": facts}


def test_no_conviction_reaches_the_bar_of_a_plan() -> None:
    answer = [supposed("MemoryLeak"), supposed("NodePressure", -5), supposed("MemoryLeak", 1), supposed("Unknown")]
    answer += [supposed("CrashLoop", facts=(9,)), supposed("VolumeFull"), supposed("ConfigMissing")]
    found = taken(HYPOTHESES, json.dumps({"hypotheses": answer}), ended())
    kept = [(one.cause, one.confidence, one.model, one.evidence) for one in found.fields["hypotheses"]]
    assert kept == [
        (Cause.MEMORY_LEAK, MAX_SUGGESTION_CONFIDENCE, "nova", [LOG]),
        (Cause.NODE_PRESSURE, 0, "nova", [LOG]),
        (Cause.VOLUME_FULL, MAX_SUGGESTION_CONFIDENCE, "nova", [LOG]),
    ]
    assert [why.partition(":")[0] for why in found.dropped] == [
        "names a cause twice",
        "names no cause",
        "cites an unknown fact",
        "exceeds the sentence limit",
    ]
    assert MAX_SUGGESTION_CONFIDENCE < MIN_ACTION_CONFIDENCE


def test_a_cause_that_the_rules_do_not_know_costs_no_other_its_place() -> None:
    answer = {"hypotheses": [supposed("DeleteEverything"), supposed("VolumeFull")]}
    found = taken(HYPOTHESES, json.dumps(answer), ended())
    assert [one.cause for one in found.fields["hypotheses"]] == [Cause.VOLUME_FULL]
    assert found.dropped == ["names DeleteEverything, which is not a known cause: It is DeleteEverything."]


def test_only_what_the_rules_find_lifts_it() -> None:
    one = Suggestion(text="It leaks.", evidence=[], cause=Cause.MEMORY_LEAK, confidence=30, model="nova")
    rules = [
        Hypothesis(cause=cause, confidence=confidence, summary="")
        for cause, confidence in ((Cause.VOLUME_FULL, 90), (Cause.MEMORY_LEAK, 55))
    ]
    assert [get_suggestion_confidence(one, rules[:1]), get_suggestion_confidence(one, rules)] == [30, 55]

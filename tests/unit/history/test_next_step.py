"""Every escalation with a suspect has a command to paste."""

import pytest

from incident_commander.api.causes import Cause
from incident_commander.api.hypothesis_check import HypothesisCheck
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Hypothesis
from incident_commander.history.words._next_step import suggest_next_step

WEB = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
UNDO = "Roll it back: kubectl rollout undo deployment/web -n shop"
LOCATION = Hypothesis(cause=Cause.UNKNOWN, object=WEB, confidence=70, summary="it begins at web")
SUSPECT = Hypothesis(cause=Cause.HARMFUL_CHANGE, object=WEB, confidence=44, summary="", facts={"remedy": UNDO})


def test_a_specific_suspect_is_preferred_to_a_location():
    assert suggest_next_step([LOCATION, SUSPECT]) == f"Best suspect: HarmfulChange in Deployment/shop/web (44%). {UNDO}"


@pytest.mark.parametrize(
    "update", [{"confidence": 30}, {"checks": [HypothesisCheck(name="StillTrue", passed=False, message="")]}]
)
def test_an_unrelated_or_refuted_finding_gives_no_advice(update):
    step = suggest_next_step([LOCATION, SUSPECT.model_copy(update=update)])
    assert step == "Start with: kubectl describe deployment/web -n shop"

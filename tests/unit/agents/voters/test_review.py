"""A change whose harm a voter cannot measure neither confirms nor hides another cause."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from incident_agents._voters.review import review_diagnosis
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.planning.change_steps import MEASURED_HARM
from incident_commander.api.causes import Cause
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Diagnosis, Hypothesis
from tests.unit.agents.diagnosis.builders import NOW, incident
from tests.unit.agents.diagnosis.shop import shop


def review_port_fix(confidence, change_facts):
    """Review the fix of a Service's port with a diagnosis that ranks the Service's edit above the wrong port."""
    app = shop()
    app.services["orders"]["spec"]["ports"][0]["targetPort"] = 3000
    service, workload = build_target_ref(app.services["orders"]), build_target_ref(app.deployments["orders"])
    hypotheses = [
        Hypothesis(cause=Cause.HARMFUL_CHANGE, object=workload, confidence=74, summary="edited", facts=change_facts),
        Hypothesis(cause=Cause.SERVICE_WRONG_PORT, object=service, confidence=confidence, summary="port 3000"),
    ]
    case = SimpleNamespace(incident=incident(), now=NOW)
    plan = SimpleNamespace(cause=Cause.SERVICE_WRONG_PORT, object=service)
    evidence = replace(app.evidence(), target=workload)
    return review_diagnosis(case, plan, evidence, Diagnosis(hypotheses=hypotheses), read_logs=False)


def test_a_change_without_measured_harm_does_not_hide_the_plans_cause():
    support = review_port_fix(55, {})
    assert isinstance(support, Hypothesis), support
    assert (support.cause, support.confidence) == (Cause.SERVICE_WRONG_PORT, 55)


@pytest.mark.parametrize(
    ("confidence", "change_facts", "reason"),
    [(49, {}, VoteReason.CAUSE_UNKNOWN), (55, {MEASURED_HARM: "true"}, VoteReason.CAUSE_NOT_SUPPORTED)],
    ids=["the cause is uncertain", "the change's harm is measured"],
)
def test_the_voter_still_objects(confidence, change_facts, reason):
    assert review_port_fix(confidence, change_facts).objection.reason == reason

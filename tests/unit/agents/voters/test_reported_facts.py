"""Facts from logs still restrict a plan that is derived again without logs."""

import pytest

from incident_agents._voters.log_evidence import add_reported_facts
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Diagnosis, Hypothesis


def build_hypothesis(name, **facts):
    ref = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name=name)
    return Hypothesis.model_construct(cause=Cause.CRASH_AFTER_ROLLOUT, object=ref, facts=facts)


@pytest.mark.parametrize("fact", ["migrated", "outside", "unreachableHost"])
def test_only_restricting_facts_about_the_same_object_are_adopted(fact):
    reported = Diagnosis.model_construct(hypotheses=[build_hypothesis("web", servedRevision="1", **{fact: "logged"})])
    assert add_reported_facts(build_hypothesis("web"), reported).facts == {fact: "logged"}
    assert add_reported_facts(build_hypothesis("api"), reported).facts == {}

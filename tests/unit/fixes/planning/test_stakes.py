"""The less a wrong plan costs, the less sure a diagnosis has to be; nobody can ask for less than that."""

from typing import Any

import pytest

from incident_commander._fixes.planning.policy import select_policy
from incident_commander._fixes.planning.stakes import MILD, MIN_ACTION_CONFIDENCE, OTHER, RELEASE, STATE, Stake
from incident_commander.api.statement import Severity
from tests.unit.fixes.planning.case import (
    FACTS,
    deployment,
    find,
    hypothesis,
    policy,
    runbook,
    situation,
    situations,
)

ANY = {"match": {"minConfidence": 0}}
ROLL_BACK = {"action": "RollbackRollout", "actOn": "Object"}
RESTART = {"action": "RestartRollout", "actOn": "Object"}
MEMORY = {"action": "SetResources", "actOn": "Object", "parameters": {"memory": "${facts.suggestedMemoryLimit}"}}


def planned(step: dict[str, Any], confidence: int, **changes: Any) -> bool:
    facts = changes.pop("facts", FACTS)
    found = find(runbook("r", step, **ANY), hypotheses=[hypothesis(confidence=confidence, facts=facts)], **changes)
    assert found.plans or [d.reason for d in found.declined] == ["NotSureEnough"]
    return bool(found.plans)


def with_claim() -> dict[str, Any]:
    target = deployment()
    target["spec"]["template"]["spec"]["volumes"] = [{"name": "d", "persistentVolumeClaim": {"claimName": "d"}}]
    target["spec"]["template"]["spec"]["containers"][0]["volumeMounts"] = [{"name": "d", "mountPath": "/data"}]
    return {"situations": situations(situation(target))}


def without_spare() -> dict[str, Any]:
    target = deployment()
    target["spec"]["strategy"] = {"type": "Recreate"}
    return {"situations": situations(situation(target))}


@pytest.mark.parametrize(
    ("step", "changes", "stake"),
    [
        (ROLL_BACK, {}, RELEASE),
        (ROLL_BACK, {"facts": {**FACTS, "recentRollout": "false"}}, OTHER),
        (ROLL_BACK, with_claim(), STATE),
        (RESTART, {}, MILD),
        (RESTART, without_spare(), OTHER),
        (MEMORY, {}, OTHER),
    ],
    ids=[
        "a release is taken back",
        "an old release is",
        "a release of what has data is",
        "a restart with others to spare",
        "a restart of all at once",
        "another limit",
    ],
)
def test_what_is_at_stake_decides_how_sure_one_has_to_be(
    step: dict[str, Any], changes: dict[str, Any], stake: Stake
) -> None:
    assert planned(step, stake.min_confidence, **changes)
    assert not planned(step, stake.min_confidence - 1, **changes)


def test_people_are_asked_however_little_is_known() -> None:
    ask = {"action": "Escalate", "parameters": {"message": "look"}}
    assert planned(ask, 1)


def test_a_policy_asks_for_more_and_never_for_less() -> None:
    assert not planned(RESTART, 89, policy=policy(minConfidence=90))
    assert planned(RESTART, 90, policy=policy(minConfidence=90))
    assert not planned(RESTART, MIN_ACTION_CONFIDENCE - 1, policy=policy(minConfidence=0))


def test_of_several_policies_the_one_that_asks_for_most_counts() -> None:
    both = [policy(minConfidence=70), policy(minConfidence=85)]
    found = select_policy(both, namespace="shop", labels={}, severity=Severity.WARNING, target_kind="Deployment")
    assert found is not None
    assert found.spec.min_confidence == 85

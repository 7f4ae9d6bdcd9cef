"""A right that a broker refuses is granted in the custom resource that holds its user."""

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    deployment,
    evidence,
    incident,
    log,
    meta,
    pod,
    replica_set,
    running,
    template,
)

REFUSED = "ERROR GroupAuthorizationException: Not authorized to access group: planner-v3"


def remedy(user: Object, **spec: object) -> str:
    web = deployment(ready=0, template=template("web", container(**spec)))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", running(ready=False))
    # The consumer has given up long ago; what else the program does goes on.
    lines = [REFUSED, *(f"INFO GET /plans/{n} 200" for n in range(90))]
    found = diagnose(evidence(web, rs, sick, user, logs=[log(sick, *lines)]), incident(), NOW)
    return found.hypotheses[0].facts.get("remedy", "")


def user(name: str) -> Object:
    return {"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaUser", "metadata": meta(name), "spec": {}}


@pytest.mark.parametrize(
    "given",
    [
        {"env": [{"name": "KAFKA_USER", "value": "planner"}]},
        {"envFrom": [{"secretRef": {"name": "planner"}}]},
    ],
)
def test_the_user_of_a_program_is_the_one_that_its_settings_name(given: dict[str, object]) -> None:
    assert remedy(user("planner"), **given) == (
        "Allow planner-v3 in KafkaUser planner: kubectl edit kafkauser.kafka.strimzi.io planner -n shop"
    )
    assert "kubectl edit" not in remedy(user("stock"), **given)

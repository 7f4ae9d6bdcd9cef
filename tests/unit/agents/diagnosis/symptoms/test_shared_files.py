"""Two pods on one SQLite file: the message does not tell, their volumes do."""

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    crash_looping,
    deployment,
    evidence,
    incident,
    log,
    pod,
    replica_set,
    running,
)


def locked(*claims: str) -> Hypothesis:
    web = deployment(replicas=len(claims), ready=1)
    rs = replica_set(web, "6d4b75cb6d", replicas=len(claims), ready=1)
    states = [crash_looping(code=1), *[running()] * (len(claims) - 1)]
    volumes = [[{"name": "data", "persistentVolumeClaim": {"claimName": claim}}] for claim in claims]
    made = [pod(rs, f"abcd{n}", state, volumes=volumes[n]) for n, state in enumerate(states)]
    words = log(made[0], "Error: failed to check table existence: database is locked", previous=True)
    return diagnose(evidence(web, rs, *made, logs=[words]), incident(), NOW).hypotheses[0]


def test_who_shares_the_file_is_scaled_to_one() -> None:
    found = locked("data", "data")
    assert "2 replicas share PVC data" in found.summary
    assert "kubectl scale Deployment/web -n shop --replicas=1" in found.facts["remedy"]


def test_one_pod_or_several_with_volumes_of_their_own_are_left_as_they_are() -> None:
    assert "kubectl scale" not in locked("data").facts["remedy"]
    assert "kubectl scale" not in locked("data-0", "data-1").facts["remedy"]

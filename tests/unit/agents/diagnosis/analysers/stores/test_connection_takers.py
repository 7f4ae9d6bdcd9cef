"""A database that has no connection left: whoever raised his pool right before has them."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    deployment,
    event,
    evidence,
    incident,
    log,
    pod,
    replica_set,
    running,
    service,
    template,
)

FULL = "FATAL: sorry, too many clients already"


def client(name: str, pool: str, host: str = "postgres") -> dict[str, Any]:
    env = [{"name": "DB_HOST", "value": host}, {"name": "DB_POOL_MAX", "value": pool}]
    return template(name, container(name, env=env))


def verdict(before: str, now: str, host: str = "postgres", scaled: str = "") -> Hypothesis:
    """Of an API that gets none, while a worker with a new revision works."""
    store = deployment(
        "postgres", replicas=1, template=template("postgres", container("postgres", image="postgres:17"))
    )
    api = deployment("api", ready=0, template=client("api", "5"))
    worker = deployment("worker", revision=2, template=client("worker", now, host))
    sets = [
        replica_set(store, "1a"),
        replica_set(api, "2b", ready=0),
        replica_set(worker, "3c", revision=2, age=90_000 if scaled else 900),
    ]
    old = replica_set(worker, "4d", replicas=0, ready=0, template=client("worker", before, host))
    sick = pod(sets[1], "x", running("api", ready=False))
    pods = [pod(sets[0], "x"), sick, pod(sets[2], "x"), pod(sets[2], "y")]
    named = service("postgres", {"app": "postgres"}, port=5432, target=5432)
    told = [event(worker, "ScalingReplicaSet", f"Scaled {scaled}", kind="Normal", count=1)] if scaled else []
    logs = [log(sick, *[FULL] * 5, container="api")]
    seen = evidence(None, store, api, worker, *sets, old, *pods, named, *told, logs=logs)
    return diagnose(seen, incident(), NOW).hypotheses[0]


@pytest.mark.parametrize(("before", "now", "taker"), [("4", "40", "worker"), ("4", "4", "postgres")])
def test_the_pool_that_was_raised_is_lowered_again(before: str, now: str, taker: str) -> None:
    found = verdict(before, now)
    assert (found.cause, found.object and found.object.name) == (Cause.DATABASE_CONNECTIONS_EXHAUSTED, taker)
    assert ("Set DB_POOL_MAX of Deployment/worker back to 4" in found.facts["remedy"]) is (taker == "worker")


def test_so_is_that_of_a_neighbour_of_whom_it_is_not_known_whom_it_calls():
    assert verdict("4", "40", host="").object.name == "worker"


@pytest.mark.parametrize(
    ("scaled", "named"),
    [
        ("up replica set worker-3c from 2 to 9", True),
        ("up replica set worker-3c to 9 from 2", True),
        ("up replica set worker-3c from 0 to 9", False),
        ("down replica set worker-3c from 9 to 2", False),
    ],
)
def test_who_got_more_pods_is_named_with_the_number_that_it_had(scaled, named):
    assert ("Scale Deployment/worker back to 2" in verdict("4", "4", scaled=scaled).facts["remedy"]) is named

"""Pods that a real API server would refuse are refused here, in its words, and their controllers tell."""

import pytest

from incident_commander import errors
from incident_commander.api.kinds import DEPLOYMENT, NAMESPACE, POD, SERVICE_ACCOUNT
from incident_rehearsal._simulator.world import World

PRIVILEGED = {"containers": [{"name": "web", "image": "web:1", "securityContext": {"privileged": True}}]}
NAMED = {"serviceAccountName": "robot", "containers": [{"name": "web", "image": "web:1"}]}


@pytest.fixture
def world() -> World:
    made = World(1)
    made.add_namespace("shop")
    return made


def test_a_pod_whose_service_account_is_missing_is_refused_until_somebody_makes_it(world: World) -> None:
    pod = {"metadata": {"name": "web"}, "spec": NAMED}
    with pytest.raises(errors.Forbidden, match='service account shop/robot: serviceaccount "robot" not found'):
        world.apply(POD, "shop", pod)
    world.apply(SERVICE_ACCOUNT, "shop", {"metadata": {"name": "robot"}})
    world.apply(POD, "shop", pod)


def test_pod_security_counts_only_where_a_namespace_enforces_it(world: World) -> None:
    world.apply(POD, "shop", {"metadata": {"name": "before"}, "spec": PRIVILEGED})
    world.label(NAMESPACE, None, "shop", {"pod-security.kubernetes.io/enforce": "baseline"})
    with pytest.raises(errors.Forbidden, match='violates PodSecurity "baseline:latest": privileged'):
        world.apply(POD, "shop", {"metadata": {"name": "after"}, "spec": PRIVILEGED})


def test_a_deployment_says_that_its_pods_are_refused_as_long_as_they_are(world: World) -> None:
    template = {"metadata": {"labels": {"app": "web"}}, "spec": NAMED}
    spec = {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    world.apply(DEPLOYMENT, "shop", {"metadata": {"name": "web"}, "spec": spec})

    def failure() -> list[str]:
        conditions = world.api.get(DEPLOYMENT, "shop", "web")["status"]["conditions"]
        return [c["reason"] for c in conditions if c["type"] == "ReplicaFailure"]

    world.clock.advance(30)
    assert failure() == ["FailedCreate"]
    world.apply(SERVICE_ACCOUNT, "shop", {"metadata": {"name": "robot"}})
    world.clock.advance(30)
    assert failure() == []

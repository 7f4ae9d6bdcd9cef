"""Custom resources that nobody looks after."""

from typing import Any

import pytest

from incident_agents._diagnosis.analysers.custom.unreconciled import find_unreconciled
from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Object
from tests.unit.agents.diagnosis.builders import NOW, ago, container, deployment, merged, pod, replica_set, template
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop


def operator(replicas: int = 1, **watched: str) -> list[Object]:
    env = [{"name": name, "value": value} for name, value in watched.items()]
    made = deployment(
        "cert-manager",
        replicas=replicas,
        template=template("cert-manager", container("x", "cert-manager-controller", env=env)),
    )
    own = replica_set(made, "5d8f", replicas=replicas, ready=replicas)
    found = [made, own, *([pod(own, "aaaaa")] if replicas else [])]
    return [merged(obj, {"metadata": {"namespace": "cert-manager"}}) for obj in found]


def told(*more: Object, minutes: float = 30, **status: Any) -> list[tuple[int, str]]:
    made = shop()
    new = resource("cert-manager.io/v1", "Certificate", "web", spec={"secretName": "web-tls"}, status=status)
    new["metadata"]["creationTimestamp"] = ago(minutes=minutes)
    elsewhere = merged(made.pods["web"], {"metadata": {"namespace": "other", "name": "x"}})
    made.more += [new, elsewhere, *more]
    return [(one.confidence, one.facts["remedy"]) for one in find_unreconciled(Case(made.evidence(), None, NOW))]


@pytest.mark.parametrize(
    ("more", "advice"),
    [
        ([], "Install or start the controller for cert-manager.io"),
        (operator(0), "Scale up the controller: `kubectl scale Deployment/cert-manager"),
        (operator(WATCH_NAMESPACE="payments"), "also watch namespace shop"),
    ],
    ids=["there is none", "it is switched off", "it watches others"],
)
def test_why_nobody_does_is_seen(more: list[Object], advice: str) -> None:
    ((confidence, remedy),) = told(*more)
    assert confidence > 80
    assert advice in remedy


def test_a_controller_that_says_nothing_is_a_suspicion() -> None:
    ((confidence, _),) = told(*operator())
    assert confidence < 50


def test_with_a_status_or_when_it_is_new_or_old_it_is_none() -> None:
    assert told(conditions=[{"type": "Ready", "status": "True"}]) == told(minutes=1) == told(minutes=6000) == []

"""Who lost a dependency right after another caller of it was released: the release is named, and taken back."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.relevance import assess_relevance
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    container,
    deployment,
    endpoint_slice,
    evidence,
    incident,
    log,
    pod,
    replica_set,
    running,
    service,
    template,
)

_ASKS = {"env": [{"name": "STORE", "value": "http://stock:80"}]}


def application(name: str, **more: Any) -> list[Object]:
    """One that runs for long, its pod and its ReplicaSet."""
    made = deployment(name, template=template(name, container(name, **more)))
    owner = replica_set(made, "6d4b75cb6d", template=made["spec"]["template"])
    return [made, owner, pod(owner, "abcde", running(name))]


def released(name: str, *, seconds: float) -> list[Object]:
    """One whose newest revision is so old; the one before it has served."""
    made = deployment(name, revision=2, template=template(name, container(name, image="shop/new:2", **_ASKS)))
    before = replica_set(made, "6d4b75cb6d", revision=1, replicas=0, template=template(name, container(name, **_ASKS)))
    newest = replica_set(made, "7f9c8d5b44", revision=2, age=seconds, template=made["spec"]["template"])
    available = {"type": "Available", "status": "True", "lastTransitionTime": ago(days=9)}
    made["status"]["conditions"] = [available]
    return [made, before, newest, pod(newest, "fghij", running(name, age=seconds), age=seconds)]


def waiting(*, seconds: float) -> list[Object]:
    """One that uses the store, and has not been ready for so long."""
    made, owner, _ = application("web", **_ASKS, readinessProbe={"exec": {"command": ["check"]}})
    sick = pod(owner, "abcde", running(ready=False, age=9000), age=9000)
    sick["status"]["conditions"][1]["lastTransitionTime"] = ago(seconds=seconds)
    return [made, owner, sick]


def blamed(*others: Object, sick: list[Object], lines: tuple[str, ...] = ()) -> tuple[Cause, str]:
    stock = [*application("stock"), service("stock", {"app": "stock"})]
    logs = [log(sick[2], *lines)] if lines else []
    found = diagnose(
        evidence(sick[0], *sick[1:], *stock, endpoint_slice(stock[-1], True), *others, logs=logs), incident(), NOW
    )
    top = found.hypotheses[0]
    return top.cause, top.object.name if top.object is not None else ""


SAID = ("ERROR timeout after 1 s while waiting for a connection to stock:80",) * 2


@pytest.mark.parametrize("lines", [(), SAID], ids=["no log", "it says so"])
def test_the_only_other_caller_that_was_released_right_before_is_named(lines: tuple[str, ...]) -> None:
    reports = released("reports", seconds=400)
    assert blamed(*reports, sick=waiting(seconds=300), lines=lines) == (Cause.DEPENDENCY_SLOW, "reports")


@pytest.mark.parametrize(
    ("others", "lines"),
    [
        (released("reports", seconds=200), SAID),
        (released("reports", seconds=2000), SAID),
        ([*released("reports", seconds=400), *released("export", seconds=390)], SAID),
        (released("reports", seconds=400), ("ERROR no such product",) * 2),
    ],
    ids=["after it", "long before", "two of them", "it says something else"],
)
def test_nobody_is_blamed_by_chance(others: list[Object], lines: tuple[str, ...]) -> None:
    assert blamed(*others, sick=waiting(seconds=300), lines=lines)[1] not in ("reports", "export")


@pytest.mark.parametrize(("seconds", "concerned"), [(400, True), (9000, False)])
def test_a_healthy_caller_of_the_same_dependency_is_no_bystander_while_its_release_is_new(
    seconds: float, concerned: bool
) -> None:
    made, *rest = released("reports", seconds=seconds)
    stock = [*application("stock"), service("stock", {"app": "stock"})]
    sick = waiting(seconds=300)
    assert (
        assess_relevance(evidence(sick[0], *sick[1:], *stock, made, *rest), build_target_ref(made)).relevant
        is concerned
    )

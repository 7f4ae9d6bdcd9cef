"""A pod is refused for what its template does not have: somebody added it on the way."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.analysers.admission.test_admission import refused
from tests.unit.agents.diagnosis.builders import NOW, container, evidence, incident, meta

RANGE = {
    "apiVersion": "v1",
    "kind": "LimitRange",
    "metadata": meta("house-rules"),
    "spec": {"limits": [{"type": "Container", "default": {"memory": "1Gi"}}]},
}
ASKS = {"requests": {"memory": "2Gi"}}
ABOVE = (
    'Pod "web-a" is invalid: spec.containers[{}].resources.requests: Invalid value: "2Gi": must be less than or '
    "equal to memory limit"
)
FORBIDDEN = 'pods "web-a" is forbidden: '


def first(message: str, resources: dict[str, Any], *more: Any) -> Hypothesis:
    objects = refused(message, *more)
    objects[0]["spec"]["template"]["spec"]["containers"] = [container(resources=resources)]
    return diagnose(evidence(None, *objects), incident(), NOW).hypotheses[0]


@pytest.mark.parametrize(
    "message",
    [
        ABOVE.format(0),
        FORBIDDEN + "memory max limit to request ratio per Container is 2, but provided ratio is 4.000000",
        FORBIDDEN
        + "exceeded quota: q, requested: limits.memory=1Gi, used: limits.memory=4Gi, limited: limits.memory=4Gi",
    ],
)
def test_a_limit_that_the_template_lacks_is_the_default_of_a_limit_range(message: str) -> None:
    top = first(message, ASKS, RANGE)
    assert "LimitRange house-rules" in top.summary
    assert "limits.memory" in top.facts["remedy"]


def test_without_the_limit_range_at_hand_it_is_only_the_likely_one() -> None:
    assert "probably" in first(ABOVE.format(0), ASKS).summary


def test_a_limit_that_the_template_has_is_nobody_elses() -> None:
    assert "LimitRange" not in first(ABOVE.format(0), ASKS | {"limits": {"memory": "1Gi"}}, RANGE).summary


@pytest.mark.parametrize(
    ("message", "added"),
    [
        (FORBIDDEN + "failed quota: q: must specify limits.cpu for: tracer; limits.memory for: tracer", "tracer"),
        (
            FORBIDDEN + 'violates PodSecurity "baseline:latest": non-default capabilities (container "net-setup" must '
            'not include "NET_ADMIN" in securityContext.capabilities.add)',
            "net-setup",
        ),
        (ABOVE.format(1), "spec.containers[1]"),
    ],
)
def test_a_container_that_the_template_lacks_was_injected(message: str, added: str) -> None:
    top = first(message, ASKS)
    assert f"{added} is not in the pod template" in top.summary
    assert "injector" in top.facts["remedy"]


def test_a_container_of_the_template_was_not_injected() -> None:
    assert "inject" not in first(FORBIDDEN + "failed quota: q: must specify limits.cpu for: web", ASKS).summary

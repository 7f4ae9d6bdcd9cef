"""What a Gateway says of each of its listeners."""

from typing import Any

import pytest

from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.custom_resources.builders import resource, says
from tests.unit.agents.diagnosis.shop import shop


def first(*conditions: dict[str, Any]) -> Hypothesis:
    made = shop()
    spec = {"listeners": [{"name": "secure", "tls": {"certificateRefs": [{"name": "star", "namespace": "vault"}]}}]}
    status = {"listeners": [{"name": "secure", "conditions": list(conditions)}]}
    made.more.append(
        resource("gateway.networking.k8s.io/v1", "Gateway", "door", spec=spec, status=status, generation=2)
    )
    return made.diagnose().hypotheses[0]


def test_a_certificate_of_another_namespace_wants_a_grant_there() -> None:
    top = first(says("Programmed", "False", "Invalid"), says("ResolvedRefs", "False", "RefNotPermitted", "no"))
    assert "Secret star in namespace vault" in top.summary
    assert "ReferenceGrant in vault" in top.facts["remedy"]


def test_a_reason_that_is_not_known_is_told_in_its_own_words() -> None:
    top = first(says("Accepted", "False", "NoValidCACertificate", "none of the authorities can be read"))
    assert (top.cause, "none of the authorities" in top.summary) == (Cause.GATEWAY_MISROUTED, True)


@pytest.mark.parametrize(
    "condition",
    [
        says("Programmed", "False", "Pending"),
        says("Conflicted", "False", "NoConflicts"),
        says("OverlappingTLSConfig", "False", "None"),
        says("Accepted", "False", "PortUnavailable", observedGeneration=1),
    ],
    ids=lambda condition: condition["reason"],
)
def test_what_is_well_under_way_or_over_is_no_cause(condition: dict[str, Any]) -> None:
    assert first(condition).cause is Cause.UNKNOWN

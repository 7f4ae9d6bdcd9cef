"""A variable that Kubernetes makes for a Service is told by its name, whatever the program says of it."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import TIE_MARGIN
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    crash_looping,
    deployment,
    evidence,
    incident,
    log,
    meta,
    pod,
    replica_set,
    service,
    template,
)

RANGE = "Error: port: ports must be within range 0 - 65535"


def verdict(
    line: str, *, called: str = "ledger", image: str = "example.com/ledger-server:2", env: Any = (), **spec: Any
) -> Hypothesis:
    web = deployment(ready=0, template=template("web", container(image=image, env=list(env)), **spec))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", crash_looping())
    of = service(called, {"app": "web"}, clusterIP="10.96.0.7")
    return diagnose(evidence(web, rs, sick, of, logs=[log(sick, line, previous=True)]), incident(), NOW).hypotheses[0]


@pytest.mark.parametrize(
    ("line", "called", "variable"),
    [
        (RANGE, "ledger", "LEDGER_PORT"),
        (RANGE, "web", "WEB_PORT"),
        (
            "RangeError [ERR_SOCKET_BAD_PORT]: options.port should be >= 0 and < 65536. Received type NaN",
            "ledger",
            "LEDGER_PORT",
        ),
        ("Unrecognized setting. No declared setting with name: PORT.7687.TCP.ADDR", "ledger", "LEDGER_PORT"),
        ('daemon: listen URL "ldap://a:tcp://10.96.0.7:8080" parse error=5', "ldap", "LDAP_PORT"),
        ("fatal: cannot parse RATES_SERVICE_PORT", "rates", "RATES_SERVICE_PORT"),
    ],
)
def test_a_service_called_as_the_program_gives_it_a_port_that_is_none(line: str, called: str, variable: str) -> None:
    found = verdict(line, called=called)
    assert found.cause is Cause.DEPENDENCY_ADDRESS_WRONG
    assert found.summary.startswith(f"{variable} comes from Service {called}")
    assert "enableServiceLinks" in found.facts["remedy"]


@pytest.mark.parametrize(
    "more",
    [
        {"called": "orders"},
        {"enableServiceLinks": False},
        {"env": [{"name": "LEDGER_PORT", "value": "99999"}]},
    ],
    ids=["another Service", "no links", "a variable of its own"],
)
def test_nobody_else_is_blamed_for_a_port_that_somebody_wrote(more: Any) -> None:
    assert verdict(RANGE, **more).cause is not Cause.DEPENDENCY_ADDRESS_WRONG


def after_new_service(selector, *said, age=600, **spec):
    """The Service is so old, and the container has ended since."""
    web = deployment(ready=0, template=template("web", container(), **spec))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", crash_looping())
    new = service("ledger", selector, clusterIP="10.96.0.7") | {"metadata": meta("ledger", age=age)}
    logs = [log(sick, *said, previous=True)] if said else []
    return diagnose(evidence(web, rs, sick, new, logs=logs), incident(), NOW).hypotheses


@pytest.mark.parametrize(("selector", "port"), [({"app": "web"}, "8080"), ({"app": "ledger"}, "80")])
def test_with_and_without_logs_the_same_port_is_to_be_set_where_it_listens_or_calls(selector, port):
    heard = after_new_service(selector, "ValueError: invalid literal for int() with base 10: 'tcp://10.96.0.7:80'")[0]
    first, presumed = after_new_service(selector)[:2]
    assert first.cause is Cause.CRASH_LOOP
    assert first.confidence - TIE_MARGIN <= presumed.confidence < first.confidence
    assert {(one.facts["variable"], one.facts["linkedPort"]) for one in (heard, presumed)} == {("LEDGER_PORT", port)}


@pytest.mark.parametrize(
    ("said", "how"),
    [((), {"age": 90_000}), ((), {"age": 1}), ((), {"enableServiceLinks": False}), (("panic: no licence",), {})],
    ids=["the Service was there before", "it ended before", "no links", "its log tells of something else"],
)
def test_otherwise_none_is_set(said, how):
    assert all("linkedPort" not in one.facts for one in after_new_service({"app": "ledger"}, *said, **how))

"""A page of health sums up several checks: the one that fails is named."""

import pytest

from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import ended, event, log
from tests.unit.agents.diagnosis.shop import Shop, shop

REFUSED = "java.net.ConnectException: Connection refused"


def answered(probe: str, *lines: str) -> Hypothesis:
    return next(one for one in unwell(probe, *lines).diagnose().hypotheses if "probe" in one.facts)


def unwell(probe: str, *lines: str) -> Shop:
    made = shop()
    orders = made.pods["orders"]
    orders["spec"]["containers"][0][f"{probe.lower()}Probe"] = {"httpGet": {"path": "/health", "port": 8080}}
    made.restarts("orders", lastState=ended(143, "Error", lived=90))
    made.more.append(event(orders, "Unhealthy", f"{probe} probe failed: HTTP probe failed with statuscode: 503"))
    made.logs.append(log(orders, "INFO listening on port 8080", *lines, container="orders"))
    return made


@pytest.mark.parametrize(
    "lines",
    [
        ("WARN 1 --- [exec-2] o.s.b.a.ldap.LdapHealthIndicator : LDAP health check failed", REFUSED),
        ("fail: Health check LDAP with status Unhealthy completed after 9ms with message 'Connection refused'",),
        (
            'INFO SRHCK01001: Reporting health down status: {"status":"DOWN","checks":[{"name":"Disk","status":"UP"},'
            '{"name":"LDAP","status":"DOWN","data":{"error":"Connection refused"}}]}',
        ),
    ],
    ids=["Spring", ".NET", "Quarkus"],
)
def test_a_liveness_probe_should_not_ask_how_others_are(lines: tuple[str, ...]) -> None:
    found = answered("Liveness", *lines)
    assert "its check LDAP fails" in found.summary
    assert "liveness probe" in found.facts["remedy"]


@pytest.mark.parametrize(
    ("probe", "why"), [("Readiness", REFUSED), ("Liveness", "2 threads wait for each other")], ids=["ready", "own"]
)
def test_a_probe_that_rightly_asks_is_left_as_it_is(probe: str, why: str) -> None:
    found = answered(probe, "WARN Workers health check failed", why)
    assert "its check Workers fails" in found.summary
    assert "probe" not in found.facts.get("remedy", "")


def test_a_check_without_a_name_is_not_named() -> None:
    assert "its check" not in answered("Liveness", "ERROR health check failed", REFUSED).summary


MAIL = ("WARN Mail health check failed", "Couldn't connect to host, port: mail.example.com, 587; timeout 2000", REFUSED)


def test_the_host_that_a_check_of_readiness_does_not_reach_is_the_cause() -> None:
    top = unwell("Readiness", *MAIL).diagnose().hypotheses[0]
    assert (top.cause, top.facts["dependency"]) == (Cause.DEPENDENCY_DOWN, "mail.example.com")


def test_a_liveness_probe_that_fails_with_another_host_is_the_cause_and_names_that() -> None:
    top = unwell("Liveness", *MAIL).diagnose().hypotheses[0]
    assert top.cause is Cause.PROBE_MISCONFIGURED
    assert "fails to reach mail.example.com:587" in top.summary


def test_what_is_wrong_with_whom_a_check_does_not_reach_comes_before_the_probe() -> None:
    made = unwell("Liveness", "WARN Store health check failed", "dial tcp db:3306: connect: connection refused")
    made.restarts("db", lastState=ended(1, "Error"))
    found = made.diagnose().hypotheses
    probe = next(one for one in found if "probe" in one.facts)
    assert str(found[0].object) == "Deployment/shop/db"
    assert ("fails to reach db:3306" in probe.summary, probe.confidence < 50) == (True, True)


def test_a_probe_that_does_not_get_through_is_not_said_to_find_nobody_listening() -> None:
    made = unwell("Readiness")
    made.more[-1]["message"] = "Readiness probe failed: dial tcp 10.244.1.21:8080: connect: no route to host"
    lacking = {"type": "Available", "status": "False", "message": "Deployment does not have minimum availability."}
    made.deployments["orders"]["status"]["conditions"] = [lacking | {"reason": "MinimumReplicasUnavailable"}]
    found = next(one for one in made.diagnose().hypotheses if "probe" in one.facts)
    assert "cannot reach port 8080 (no route to host)" in found.summary
    assert "minimum availability" not in f"{found.summary} {found.facts}"

"""Who passes requests on, or calls, speaks another protocol than the port behind a Service."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import run_diagnosis
from incident_agents._diagnosis.report.report import report_of
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log, meta
from tests.unit.agents.diagnosis.shop import Shop, shop, tier

NGINX = "nginx.ingress.kubernetes.io/backend-protocol"
TLS_PROBE = {"readinessProbe": {"httpGet": {"port": 8080, "scheme": "HTTPS"}}}
PLAIN_PROBE = {"readinessProbe": {"httpGet": {"port": 8080}}}


def behind(
    class_: str, marks: dict[str, str], spec: dict[str, Any], *lines: str, statuses: str = "502 502 502"
) -> Shop:
    """An Ingress leads to orders, whose container has ``spec`` and logs ``lines``."""
    made = shop()
    made.add("edge", tier("edge", "example.com/edge:1", 443), 443)
    orders = made.pods["orders"]
    orders["spec"]["containers"][0] |= spec
    path = {"path": "/", "backend": {"service": {"name": "orders", "port": {"number": 8080}}}}
    made.more.append(
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "Ingress",
            "metadata": meta("door", annotations=marks),
            "spec": {"ingressClassName": class_, "rules": [{"host": "a.example", "http": {"paths": [path]}}]},
        }
    )
    peer = f"{orders['status']['podIP']}:8080"
    served = (f'10.0.0.{n} - "GET / HTTP/1.1" {status} 150 {peer}' for n, status in enumerate(statuses.split()))
    made.logs = [log(made.pods["edge"], *served, container="edge"), log(orders, *lines, container="orders")]
    return made


@pytest.mark.parametrize(
    ("made", "serves", "helps"),
    [
        (behind("nginx", {}, TLS_PROBE), "serves HTTPS", f"{NGINX}: HTTPS"),
        (behind("nginx", {}, {}, "Listening on https://0.0.0.0:8080"), "serves HTTPS", f"{NGINX}: HTTPS"),
        (behind("nginx", {NGINX: "HTTPS"}, PLAIN_PROBE), "serves plain HTTP", f"{NGINX}: HTTP "),
        (behind("nginx", {NGINX: "GRPC"}, PLAIN_PROBE), "serves plain HTTP", f"{NGINX}: HTTP "),
        (behind("nginx", {}, {"readinessProbe": {"grpc": {"port": 8080}}}), "serves gRPC", f"{NGINX}: GRPC"),
        (behind("traefik", {}, TLS_PROBE), "serves HTTPS", "serversscheme: https on Service orders"),
        (
            behind("alb", {}, TLS_PROBE, statuses="400 400"),
            "serves HTTPS",
            "alb.ingress.kubernetes.io/backend-protocol",
        ),
    ],
)
def test_an_entrance_that_speaks_another_protocol_than_its_backend_is_told_which(
    made: Shop, serves: str, helps: str
) -> None:
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.GATEWAY_MISROUTED, "Ingress/shop/door")
    assert serves in top.summary
    assert helps in top.facts["remedy"]


@pytest.mark.parametrize(
    "made",
    [
        behind("nginx", {NGINX: "HTTPS"}, TLS_PROBE),
        behind("nginx", {"nginx.ingress.kubernetes.io/ssl-passthrough": "true"}, TLS_PROBE),
        behind("nginx", {}, TLS_PROBE, statuses=""),
        behind("nginx", {}, TLS_PROBE, statuses="502 502 502 200"),
        behind("nginx", {}, {}, "Connected to https://vault.example:8080"),
        behind("unheard-of", {}, TLS_PROBE),
    ],
)
def test_no_protocol_is_blamed_where_both_agree_requests_get_through_or_one_side_is_not_known(made: Shop) -> None:
    assert not any(" sends " in one.summary for one in made.diagnose().hypotheses)


def test_a_caller_that_was_given_the_wrong_scheme_is_told_the_right_one() -> None:
    made = shop()
    made.pods["orders"]["spec"]["containers"][0] |= TLS_PROBE
    failed = 'ERROR Get "http://orders:8080/v1": read: connection reset by peer'
    made.logs = [log(made.pods["web"], failed, failed, failed)]
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.DEPENDENCY_ADDRESS_WRONG, "Deployment/shop/web")
    assert "https://orders:8080" in top.facts["remedy"]


def routed(spec: dict[str, Any], *, policy: bool = False, statuses: str = "502 502", **port: str) -> Shop:
    """The same with an HTTPRoute in place of the Ingress; ``port``: more of that of the Service."""
    made = behind("", {}, spec, statuses=statuses)
    made.services["orders"]["spec"]["ports"][0] |= port
    group = {"apiVersion": "gateway.networking.k8s.io/v1"}
    rules = [{"backendRefs": [{"name": "orders", "port": 8080}]}]
    made.more[-1] = {**group, "kind": "HTTPRoute", "metadata": meta("door"), "spec": {"rules": rules}}
    if policy:
        aims = {"targetRefs": [{"kind": "Service", "name": "orders"}]}
        made.more.append({**group, "kind": "BackendTLSPolicy", "metadata": meta("secure"), "spec": aims})
    return made


@pytest.mark.parametrize(
    ("made", "speaks", "helps"),
    [
        (routed(TLS_PROBE), "probably sends plain HTTP", "Create a BackendTLSPolicy for Service orders"),
        (routed({"readinessProbe": {"grpc": {"port": 8080}}}), "sends plain HTTP", "appProtocol: kubernetes.io/h2c"),
        (routed(PLAIN_PROBE, policy=True), "door sends HTTPS", "from BackendTLSPolicy secure"),
    ],
)
def test_a_route_that_speaks_another_protocol_than_its_backend_is_told_which(
    made: Shop, speaks: str, helps: str
) -> None:
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.GATEWAY_MISROUTED, "HTTPRoute/shop/door")
    assert speaks in top.summary
    assert helps in top.facts["remedy"]


@pytest.mark.parametrize(
    "made",
    [
        routed(TLS_PROBE, policy=True),
        routed(TLS_PROBE, appProtocol="HTTPS"),
        routed(TLS_PROBE, statuses="502 200"),
        routed({}, name="https"),
        routed(PLAIN_PROBE),
    ],
)
def test_no_route_is_blamed_that_was_told_the_protocol_or_gets_requests_through(made: Shop) -> None:
    assert not any(" sends " in one.summary for one in made.diagnose().hypotheses)


def test_the_policy_that_forces_tls_is_the_object_to_change() -> None:
    evidence = routed(PLAIN_PROBE, policy=True).evidence()
    root = report_of("shop", run_diagnosis(evidence, None, evidence.captured_at)).roots[0]
    assert str(root.to_change) == "BackendTLSPolicy/shop/secure"

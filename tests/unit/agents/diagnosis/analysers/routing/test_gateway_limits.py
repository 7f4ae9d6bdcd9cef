"""What a gateway turns away for a limit of its own, in the words of nginx."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis.builders import NOW, NS, container, log, merged, meta
from tests.unit.agents.diagnosis.shop import shop, tier

ERROR = (
    "2026/03/03 11:{minute}:10 [error] 31#31: *88 {said}, client: 10.2.3.4, server: shop.example, "
    'request: "GET /in HTTP/2.0", upstream: "http://10.244.1.23:8000/in", host: "shop.example"'
)
INGRESS = {
    "apiVersion": "networking.k8s.io/v1",
    "kind": "Ingress",
    "metadata": meta("web"),
    "spec": {
        "rules": [
            {
                "host": "shop.example",
                "http": {"paths": [{"path": "/", "backend": {"service": {"name": "web", "port": {"number": 80}}}}]},
            }
        ]
    },
}


def diagnosed(said: str, *, alert: bool = True, ingress: bool = True, times: int = 1, **noted: str) -> Diagnosis:
    made = shop()
    made.add("edge", tier("nginx", "nginx:1.29", 443), 443)
    lines = [ERROR.format(minute=minute, said=said) for minute in (52, 55, 58)] * times
    made.logs.append(log(made.pods["edge"], *lines, container="nginx"))
    annotations = {f"nginx.ingress.kubernetes.io/{key.replace('_', '-')}": value for key, value in noted.items()}
    made.more += [merged(INGRESS, {"metadata": {"annotations": annotations}})] if ingress else []
    fires = Alert(
        fingerprint="f00",
        status=AlertStatus.FIRING,
        labels={"alertname": "IngressErrors", "severity": "critical", "namespace": NS},
        starts_at=NOW - timedelta(minutes=5),
    )
    return diagnose(replace(made.evidence(), alerts=(fires,) if alert else ()), None, NOW)


@pytest.mark.parametrize(
    ("said", "annotation"),
    [
        ("upstream sent too big header while reading response header from upstream", "proxy-buffer-size"),
        ("client intended to send too large body: 20971520 bytes", "proxy-body-size"),
        ('limiting requests, excess: 5.220 by zone "shop_web"', "limit-rps"),
    ],
)
def test_the_ingress_gets_the_annotation_that_lifts_the_limit(said: str, annotation: str) -> None:
    found = diagnosed(said).hypotheses[0]
    assert found.cause is Cause.RESOURCE_LIMIT_REACHED
    assert str(found.object).startswith("Ingress/")
    assert annotation in found.facts["remedy"]
    assert found.confidence >= CONFIDENCE_THRESHOLD


def test_without_an_ingress_it_is_the_gateways_own_setting() -> None:
    found = diagnosed("upstream sent too big header", ingress=False).hypotheses[0]
    assert "proxy_buffer_size of edge" in found.facts["remedy"]


def test_a_limit_that_nobody_was_called_for_is_a_suspicion() -> None:
    found = diagnosed("client intended to send too large body: 20971520 bytes", alert=False)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses)


@pytest.mark.parametrize(("noted", "believed"), [({}, True), ({"proxy_body_size": "2m"}, False)])
def test_a_default_that_nobody_chose_is_no_intention(noted: dict[str, str], believed: bool) -> None:
    said = "client intended to send too large body: 20971520 bytes"
    found = diagnosed(said, alert=False, times=3, **noted).hypotheses
    assert (
        any(h.cause is Cause.RESOURCE_LIMIT_REACHED and h.confidence >= CONFIDENCE_THRESHOLD for h in found) is believed
    )


def test_but_not_where_much_of_what_the_gateway_does_fails() -> None:
    made = shop()
    made.add("edge", tier("nginx", "nginx:1.29", 443), 443)
    lines = [ERROR.format(minute=minute, said="upstream sent too big header") for minute in range(48, 60)]
    made.logs.append(log(made.pods["edge"], *lines, container="nginx"))
    found = diagnose(made.evidence(), None, NOW).hypotheses[0]
    assert (found.cause, found.confidence >= CONFIDENCE_THRESHOLD) == (Cause.RESOURCE_LIMIT_REACHED, True)


def test_a_websocket_that_is_silent_for_too_long_is_no_slow_server() -> None:
    made = shop()
    made.add(
        "ingress-nginx-controller", container("controller", "registry.example.com/ingress-nginx/controller:v1"), 80
    )
    line = (
        "[error] upstream timed out (110: Operation timed out) while proxying upgraded connection, server: _, request: "
        '"GET /socket HTTP/1.1", upstream: "http://orders:8080/socket", host: "shop.example.com"'
    )
    made.logs.append(log(made.pods["ingress-nginx-controller"], *[line] * 9, container="controller"))
    found = made.diagnose().hypotheses
    assert all(h.cause is not Cause.DEPENDENCY_SLOW for h in found)
    assert any("proxy_read_timeout" in h.facts.get("remedy", "") for h in found), found

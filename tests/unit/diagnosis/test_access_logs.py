"""What an entrance's access log shows of clients whose requests are all answered."""

from incident_agents.diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from incident_commander.ports import Object
from tests.unit.diagnosis.builders import log, meta
from tests.unit.diagnosis.shop import Shop, shop, tier


def seen(request: str, status: int, took: float, to: str = "shop-web-80") -> str:
    asked = f'"GET {request} HTTP/1.1" {status} 164 "-" "Mozilla/5.0" 512 {took:.3f}'
    return f"10.0.0.8 - - [03/Mar/2026:11:59:01 +0000] {asked} [{to}] []"


def behind_nginx(*lines: str, **settings: str) -> Shop:
    made = shop()
    made.add("ingress-nginx-controller", tier("controller", "ingress-nginx/controller:v1.13", 80), 80)
    made.logs.append(log(made.pods["ingress-nginx-controller"], *lines, container="controller"))
    path = {"path": "/", "backend": {"service": {"name": "web", "port": {"number": 80}}}}
    ingress: Object = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": meta("web")}
    spec = {"ingressClassName": "nginx", "rules": [{"host": "shop.example", "http": {"paths": [path]}}]}
    made.more.append(ingress | {"spec": spec, "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}})
    config: Object = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("ingress-nginx-controller")}
    made.more.append(config | {"data": settings})
    return made


def confident(made: Shop) -> list[tuple[Cause, str]]:
    found = made.diagnose()
    return [
        (one.cause, one.facts.get("remedy", "")) for one in found.hypotheses if one.confidence >= CONFIDENCE_THRESHOLD
    ] or []


def test_connections_that_all_end_after_a_silent_minute_are_closed_by_the_entrance() -> None:
    idle = [seen(f"/ws?{n}", 101, 60.001 + n / 1000) for n in range(5)]
    ((cause, remedy), *_) = confident(behind_nginx(*idle, seen("/api", 200, 0.02)))
    assert (cause, "proxy-read-timeout" in remedy) == (Cause.RESOURCE_LIMIT_REACHED, True)
    assert confident(behind_nginx(*(seen("/ws", 101, 60 * n) for n in range(1, 9)))) == []


def test_a_browser_that_is_sent_to_https_again_and_again_came_by_https() -> None:
    circle = [seen("/sale", 308, 0)] * 12
    ((cause, remedy), *_) = confident(behind_nginx(*circle))
    assert (cause, "use-forwarded-headers" in remedy) == (Cause.GATEWAY_MISROUTED, True)
    assert confident(behind_nginx(*circle, **{"use-forwarded-headers": "true"})) == []
    assert confident(behind_nginx(*circle, seen("/sale", 200, 0.01))) == []


def test_plain_requests_at_the_port_for_tls_come_from_a_load_balancer_that_ends_it() -> None:
    refused = [seen(f"/{number}", 400, 0, to="") for number in range(6)]
    made = behind_nginx(*refused)
    assert confident(made) == []
    ports = [{"name": "http", "containerPort": 80}, {"name": "https", "containerPort": 443}]
    made.pods["ingress-nginx-controller"]["spec"]["containers"][0]["ports"] = ports
    service = made.services["ingress-nginx-controller"]
    service["spec"]["ports"] = [{"name": "https", "port": 443, "targetPort": "https"}]
    service["metadata"]["annotations"] = {"service.beta.kubernetes.io/aws-load-balancer-ssl-cert": "arn:aws:acm:x"}
    ((cause, remedy), *_) = confident(made)
    assert (cause, "targetPort: http" in remedy) == (Cause.GATEWAY_MISROUTED, True)

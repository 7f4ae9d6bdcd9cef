"""Faults that only a gateway's access log shows."""

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log, meta
from tests.unit.agents.diagnosis.shop import Shop, shop, tier
from tests.unit.released.detectors.calling import detect


def seen(request: str, status: int, took: float, to: str = "shop-web-80") -> str:
    asked = f'"GET {request} HTTP/1.1" {status} 164 "-" "Mozilla/5.0" 512 {took:.3f}'
    return f"10.0.0.8 - - [03/Mar/2026:11:59:01 +0000] {asked} [{to}] []"


def behind_nginx(*lines: str, **settings: str) -> Shop:
    cluster = shop()
    cluster.add("ingress-nginx-controller", tier("controller", "ingress-nginx/controller:v1.13", 80), 80)
    cluster.logs.append(log(cluster.pods["ingress-nginx-controller"], *lines, container="controller"))
    path = {"path": "/", "backend": {"service": {"name": "web", "port": {"number": 80}}}}
    ingress: Object = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": meta("web")}
    spec = {"ingressClassName": "nginx", "rules": [{"host": "shop.example", "http": {"paths": [path]}}]}
    cluster.more.append(ingress | {"spec": spec, "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}})
    config: Object = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("ingress-nginx-controller")}
    cluster.more.append(config | {"data": settings})
    return cluster


def confident(cluster: Shop) -> list[tuple[Cause, str]]:
    found = detect("routing.access_logs:suffered", cluster.evidence(), "Deployment/shop/ingress-nginx-controller")
    return [
        (finding.cause, finding.facts.get("remedy", ""))
        for finding in found
        if finding.confidence >= CONFIDENCE_THRESHOLD
    ]


def test_idle_websockets_time_out() -> None:
    idle = [seen(f"/ws?{n}", 101, 60.001 + n / 1000) for n in range(5)]
    ((cause, remedy), *_) = confident(behind_nginx(*idle, seen("/api", 200, 0.02)))
    assert (cause, "proxy-read-timeout" in remedy) == (Cause.RESOURCE_LIMIT_REACHED, True)
    assert confident(behind_nginx(*(seen("/ws", 101, 60 * n) for n in range(1, 9)))) == []


def test_redirect_loop() -> None:
    circle = [seen("/sale", 308, 0)] * 12
    ((cause, remedy), *_) = confident(behind_nginx(*circle))
    assert (cause, "use-forwarded-headers" in remedy) == (Cause.GATEWAY_MISROUTED, True)
    assert confident(behind_nginx(*circle, **{"use-forwarded-headers": "true"})) == []
    assert confident(behind_nginx(*circle, seen("/sale", 200, 0.01))) == []


def test_plaintext_on_the_tls_port() -> None:
    refused = [seen(f"/{number}", 400, 0, to="") for number in range(6)]
    cluster = behind_nginx(*refused)
    assert confident(cluster) == []
    ports = [{"name": "http", "containerPort": 80}, {"name": "https", "containerPort": 443}]
    cluster.pods["ingress-nginx-controller"]["spec"]["containers"][0]["ports"] = ports
    service = cluster.services["ingress-nginx-controller"]
    service["spec"]["ports"] = [{"name": "https", "port": 443, "targetPort": "https"}]
    service["metadata"]["annotations"] = {"service.beta.kubernetes.io/aws-load-balancer-ssl-cert": "arn:aws:acm:x"}
    ((cause, remedy), *_) = confident(cluster)
    assert (cause, "targetPort: http" in remedy) == (Cause.GATEWAY_MISROUTED, True)

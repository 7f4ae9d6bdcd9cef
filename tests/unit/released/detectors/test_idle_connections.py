"""A server closes idle connections before its proxy does."""

from incident_agents._diagnosis.finding import Finding
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log, meta
from tests.unit.agents.diagnosis.shop import Shop, shop
from tests.unit.released.detectors.calling import detect


class TestIdleConnections:
    def behind(self, image: str) -> Shop:
        """An ALB leads to orders, and now and then answers 502 for it."""
        cluster = shop()
        container = cluster.deployments["orders"]["spec"]["template"]["spec"]["containers"][0]
        container["image"] = image
        service = {"name": "orders", "port": {"number": 8080}}
        rule = {"host": "x", "http": {"paths": [{"path": "/", "backend": {"service": service}}]}}
        spec = {"ingressClassName": "alb", "rules": [rule]}
        status = {"loadBalancer": {"ingress": [{"hostname": "x.elb.example.com"}]}}
        kind = {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress"}
        cluster.more.append({**kind, "metadata": meta("orders"), "spec": spec, "status": status})
        return cluster

    def find(self, cluster: Shop) -> list[Finding]:
        peer = f"{cluster.pods['orders']['status']['podIP']}:8080"
        lines = tuple(f'h2 app/x {n} 198.51.100.9:5 {peer} 0.001 -1 -1 502 - "GET https://x/"' for n in range(4))
        return detect("routing.idle_connections:closed_early", cluster.evidence(notes=[Note("alb-log", lines)]))

    def test_default_timeout(self) -> None:
        (finding,) = self.find(self.behind("docker.io/library/node:22"))
        assert (finding.cause, "keepAliveTimeout" in finding.facts["remedy"]) == (Cause.RESOURCE_LIMIT_REACHED, True)

    def test_shorter_logged_timeout_applies(self) -> None:
        cluster = self.behind("docker.io/library/node:10")
        cluster.logs.append(
            log(cluster.pods["orders"], "keepAliveTimeout=75000 headersTimeout=40000", container="orders")
        )
        assert "after 40 s" in self.find(cluster)[0].summary

    def test_unknown_server_is_ignored(self) -> None:
        assert self.find(self.behind("registry.example.com/orders:2")) == []


def test_sidecar_reuses_closed_connections() -> None:
    cluster = shop()
    cluster.deployments["orders"]["spec"]["template"]["spec"]["containers"][0]["command"] = ["node", "server.js"]
    whom = "outbound|8080||orders.shop.svc.cluster.local"
    noted = f'"GET /list HTTP/1.1" 503 UC "-" 0 95 1 - "-" "web" "10.244.1.22:8080" {whom}'
    lines = [f"[2026-03-03T11:{minute}:25Z] {noted}" for minute in (12, 24, 36, 48)]
    cluster.logs.append(log(cluster.pods["web"], *lines, container="istio-proxy"))
    (finding,) = detect("routing.idle_connections:closed_early", cluster.evidence())
    assert (finding.cause, str(finding.object)) == (Cause.RESOURCE_LIMIT_REACHED, "Deployment/shop/orders")
    assert "the proxy keeps them for 3600" in finding.summary
    assert "keepAliveTimeout" in finding.facts["remedy"]
    assert "3605 s (3605000)" in finding.facts["remedy"]

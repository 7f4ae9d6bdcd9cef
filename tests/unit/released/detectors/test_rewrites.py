"""Ingresses whose paths and rewrites contradict each other."""

import pytest

from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import meta
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.detectors.calling import detect


class TestRewrites:
    def ingress(self, name: str, path: str, service: str, **annotations: str) -> Object:
        backend = {"service": {"name": service, "port": {"number": 8080}}}
        rule = {"host": "shop.example.org", "http": {"paths": [{"path": path, "backend": backend}]}}
        marks = {f"nginx.ingress.kubernetes.io/{key.replace('_', '-')}": value for key, value in annotations.items()}
        metadata = meta(name, age=3600 if name == "new" else 7200, annotations=marks)
        return {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "Ingress",
            "metadata": metadata,
            "spec": {"rules": [rule]},
            "status": {"loadBalancer": {"ingress": [{"ip": "198.51.100.7"}]}},
        }

    @pytest.mark.parametrize(("path", "wrong"), [("/api", True), ("/api(/|$)(.*)", False)])
    def test_rewrite_needs_its_capture_group(self, path: str, wrong: bool) -> None:
        cluster = shop()
        cluster.more.append(self.ingress("new", path, "orders", rewrite_target="/$2"))
        assert bool(detect("routing.rewrites:contradictory", cluster.evidence())) is wrong

    @pytest.mark.parametrize(("service", "wrong"), [("web", True), ("orders", False)])
    def test_older_ingress_wins_a_duplicate_path(self, service: str, wrong: bool) -> None:
        cluster = shop()
        cluster.more += [self.ingress("old", "/", "orders"), self.ingress("new", "/", service)]
        findings = detect("routing.rewrites:contradictory", cluster.evidence())
        assert [f.cause for f in findings] == [Cause.GATEWAY_MISROUTED] * wrong
        assert not wrong or "Ingress new" in findings[0].summary

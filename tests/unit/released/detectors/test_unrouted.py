"""A probed URL that an edited Ingress no longer serves."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.finding import Finding
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus
from tests.unit.agents.diagnosis.builders import NOW, ago, meta
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.detectors.calling import detect


def ingress(name: str, host: str, path: str, *, edited: float = 0) -> Object:
    """``edited``: minutes since then."""
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    rule = {"host": host, "http": {"paths": [{"path": path, "pathType": "Prefix", "backend": backend}]}}
    metadata = meta(name, age=86400 * 30)
    if edited:
        wrote = {"manager": "helm", "operation": "Update", "time": ago(minutes=edited), "fieldsV1": {"f:spec": {}}}
        metadata["managedFields"] = [wrote]
    served = {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}
    spec = {"ingressClassName": "nginx", "rules": [rule]}
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": metadata,
        "spec": spec,
        "status": served,
    }


def probed(url: str, *ingresses: Object) -> list[Finding]:
    cluster = shop()
    cluster.more += ingresses
    labels = {"alertname": "ProbeFailed", "namespace": "monitoring", "instance": url}
    alert = Alert(fingerprint="f", status=AlertStatus.FIRING, labels=labels, starts_at=NOW - timedelta(minutes=5))
    return detect("routing.unrouted:unrouted", replace(cluster.evidence(), alerts=(alert,)))


API = ingress("api", "shop.example", "/api")


def test_edited_ingress_is_reported() -> None:
    (finding,) = probed("https://shop.example/", API, ingress("site", "shop.local", "/", edited=20))
    assert (finding.cause, str(finding.object)) == (Cause.GATEWAY_MISROUTED, "Ingress/shop/site")
    assert "site serves shop.local, since Helm changed it" in finding.summary
    assert "restore host shop.example" in finding.facts["remedy"]


@pytest.mark.parametrize(
    ("url", "other"),
    [
        ("https://shop.example/", ingress("site", "shop.local", "/")),
        ("https://shop.example/api/v1", ingress("site", "shop.local", "/", edited=20)),
        ("https://elsewhere.example/", ingress("site", "shop.local", "/", edited=20)),
    ],
    ids=["not edited", "served", "another domain"],
)
def test_other_ingresses_are_ignored(url: str, other: Object) -> None:
    assert not probed(url, API, other)

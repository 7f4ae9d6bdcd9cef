"""An address that a probe asks in vain since somebody changed an Ingress."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents.diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.statement import Hypothesis
from incident_commander.ports import Object
from tests.unit.diagnosis.builders import NOW, ago, meta
from tests.unit.diagnosis.shop import shop


def ingress(name: str, host: str, path: str, *, edited: float = 0) -> Object:
    """``edited``: minutes since then."""
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    rule = {"host": host, "http": {"paths": [{"path": path, "pathType": "Prefix", "backend": backend}]}}
    made = meta(name, age=86400 * 30)
    if edited:
        wrote = {"manager": "helm", "operation": "Update", "time": ago(minutes=edited), "fieldsV1": {"f:spec": {}}}
        made["managedFields"] = [wrote]
    served = {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}
    spec = {"ingressClassName": "nginx", "rules": [rule]}
    return {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": made, "spec": spec, "status": served}


def probed(url: str, *ingresses: Object) -> Hypothesis:
    made = shop()
    made.more += ingresses
    labels = {"alertname": "ProbeFailed", "namespace": "monitoring", "instance": url}
    alert = Alert(fingerprint="f", status=AlertStatus.FIRING, labels=labels, starts_at=NOW - timedelta(minutes=5))
    return diagnose(replace(made.evidence(), alerts=(alert,)), None, NOW).hypotheses[0]


API = ingress("api", "shop.example", "/api")


def test_the_one_that_was_changed_has_to_get_its_host_back() -> None:
    top = probed("https://shop.example/", API, ingress("site", "shop.local", "/", edited=20))
    assert (top.cause, str(top.object)) == (Cause.GATEWAY_MISROUTED, "Ingress/shop/site")
    assert "site serves shop.local, since Helm changed it" in top.summary
    assert "restore host shop.example" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("url", "other"),
    [
        ("https://shop.example/", ingress("site", "shop.local", "/")),
        ("https://shop.example/api/v1", ingress("site", "shop.local", "/", edited=20)),
        ("https://elsewhere.example/", ingress("site", "shop.local", "/", edited=20)),
    ],
    ids=["nobody changed it lately", "it is served", "it is of another place"],
)
def test_else_no_ingress_is_to_blame(url: str, other: Object) -> None:
    assert probed(url, API, other).cause is not Cause.GATEWAY_MISROUTED

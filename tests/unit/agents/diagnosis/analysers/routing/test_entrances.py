"""Ingresses that their controller leaves out."""

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, event, is_healthy, log, meta
from tests.unit.agents.diagnosis.custom_resources.builders import resource, says
from tests.unit.agents.diagnosis.shop import Shop, shop, tier

RISKY = "E0303 11:00:00.1 7 store.go:938] annotation group {} contains risky annotation based on ingress configuration"
MISSED = (
    '10.1.0.4 - - [03/Mar/2026:11:5{}:10 +0000] "GET / HTTP/2.0" 404 146 "-" "-" 4 0.001 [upstream-default-backend]'
)


@pytest.mark.parametrize(
    ("annotation", "group", "ignored"),
    [
        ("configuration-snippet", "ConfigurationSnippet", True),
        ("server-snippet", "ServerSnippet", True),
        ("proxy-read-timeout", "ConfigurationSnippet", False),
    ],
)
def test_an_ingress_with_a_risky_annotation_is_ignored(annotation: str, group: str, ignored: bool) -> None:
    made = shop()
    made.add("edge", tier("nginx", "ingress-nginx/controller:1.12", 443), 443)
    spec = {"ingressClassName": "nginx", "rules": [{"host": "shop.example"}]}
    noted = meta("web", annotations={f"nginx.ingress.kubernetes.io/{annotation}": "x"})
    status = {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}
    ingress = {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": noted,
        "spec": spec,
        "status": status,
    }
    made.more.append(ingress)
    lines = [RISKY.format(group), *(MISSED.format(minute) for minute in range(10))]
    made.logs.append(log(made.pods["edge"], *lines, container="nginx"))
    top = diagnose(made.evidence(), None, NOW).hypotheses[0]
    assert (top.cause is Cause.GATEWAY_MISROUTED and top.confidence >= CONFIDENCE_THRESHOLD) is ignored
    assert not ignored or f"Remove the annotation {annotation}" in top.facts["remedy"]


@pytest.mark.parametrize("named", [True, False])
def test_an_ingress_without_a_class_is_ignored_though_it_was_served_once(named: bool) -> None:
    made = shop()
    made.add("edge", tier("nginx", "ingress-nginx/controller:1.12", 443), 443)
    spec = {"rules": [{"host": "shop.example"}]} | ({"ingressClassName": "nginx"} if named else {})
    status = {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}
    base = {"apiVersion": "networking.k8s.io/v1"}
    made.more.append(base | {"kind": "Ingress", "metadata": meta("web"), "spec": spec, "status": status})
    class_ = {"kind": "IngressClass", "metadata": {"name": "nginx"}, "spec": {"controller": "k8s.io/ingress-nginx"}}
    made.more.append(base | class_)
    words = 'error="ingress does not contain a valid IngressClass"'
    said = 'I0303 11:59:01.1 7 store.go:436] "Ignoring ingress because of error while validating ingress class" '
    made.logs.append(log(made.pods["edge"], f'{said}ingress="shop/web" {words}', container="nginx"))
    found = [one for one in made.diagnose().hypotheses if str(one.object) == "Ingress/shop/web"]
    assert [one.confidence >= CONFIDENCE_THRESHOLD for one in found] == ([] if named else [True])


@pytest.mark.parametrize("excluded", [True, False])
def test_an_address_that_no_node_may_announce_is_reached_by_nobody(excluded: bool) -> None:
    made = shop()
    made.services["web"]["spec"]["type"] = "LoadBalancer"
    made.services["web"]["status"] = {"loadBalancer": {"ingress": [{"ip": "192.0.2.9"}]}}
    speaker = {"containers": [{"name": "speaker", "image": "quay.io/metallb/speaker:v0.15.2"}]}
    made.more.append(
        {
            "apiVersion": "apps/v1",
            "kind": "DaemonSet",
            "metadata": meta("speaker"),
            "spec": {"template": {"spec": speaker}},
        }
    )
    for one in made.nodes[: None if excluded else 1]:
        one["metadata"]["labels"] = {"node.kubernetes.io/exclude-from-external-load-balancers": ""}
    found = [one for one in made.diagnose().hypotheses if str(one.object) == "Service/shop/web"]
    assert [one.confidence >= CONFIDENCE_THRESHOLD for one in found] == ([True] if excluded else [])


def balanced(**spec: str) -> Shop:
    made = shop()
    made.services["web"]["spec"] |= {"type": "LoadBalancer"} | spec
    made.services["web"]["status"] = {"loadBalancer": {}}
    return made


def test_metallb_does_not_read_its_old_configuration_any_more() -> None:
    made = balanced()
    made.add("controller", tier("controller", "quay.io/metallb/controller:v0.15.2", 7472), 7472)
    made.more.append({"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("config"), "data": {"config": "x"}})
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.GATEWAY_MISROUTED, "Service/shop/web")
    assert "Create an IPAddressPool" in top.facts["remedy"]
    made.more.append(resource("metallb.io/v1beta1", "IPAddressPool", "default"))
    assert all("IPAddressPool" not in h.summary for h in made.diagnose().hypotheses)


def test_pods_only_on_nodes_that_load_balancers_leave_out_are_not_reached() -> None:
    made = balanced(externalTrafficPolicy="Local")
    made.nodes[0]["metadata"]["labels"] = {"node.kubernetes.io/exclude-from-external-load-balancers": ""}
    assert "excluded from load balancers" in made.diagnose().hypotheses[0].summary
    made.services["web"]["spec"]["externalTrafficPolicy"] = "Cluster"
    assert all("excluded from load balancers" not in h.summary for h in made.diagnose().hypotheses)


def test_an_address_without_an_advertisement_is_announced_by_nobody() -> None:
    made = balanced()
    made.services["web"]["status"] = {"loadBalancer": {"ingress": [{"ip": "192.0.2.9"}]}}
    made.more.append(resource("metallb.io/v1beta1", "IPAddressPool", "office"))
    assert "Create an L2Advertisement" in made.diagnose().hypotheses[0].facts["remedy"]
    made.more.append(resource("metallb.io/v1beta1", "L2Advertisement", "office"))
    assert is_healthy(made.diagnose())


def test_a_second_ingress_that_its_controller_rejects_keeps_a_certificate_from_being_issued() -> None:
    made = shop()
    labels = {"acme.cert-manager.io/http01-solver": "true"}
    solver = resource(
        "networking.k8s.io/v1", "Ingress", "solver", labels=labels, spec={"rules": [{"host": "a.example"}]}
    )
    status = {"conditions": [says("Ready", "False", "Expired", "Certificate expired on 2026-03-01T06:20:00Z")]}
    spec = {"dnsNames": ["a.example"]}
    made.more += [solver, resource("cert-manager.io/v1", "Certificate", "a", spec=spec, status=status)]
    made.more.append(event(solver, "Rejected", "All hosts are taken by other resources"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.TLS_CERTIFICATE_INVALID, "Ingress/shop/solver")
    assert "http01-edit-in-place" in top.facts["remedy"]

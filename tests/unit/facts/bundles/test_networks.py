"""What leads requests to pods, or keeps them away, as ``kubectl describe`` prints it."""

import pytest

from incident_commander._facts.bundles.pasted.networks import parse_selector
from incident_commander.api import kinds
from tests.unit.facts.bundles.pastes import objects, only

INGRESS = """\
$ kubectl describe ingress shop -n shop
Name:             shop
Labels:           app=shop
Namespace:        shop
Address:          203.0.113.7
Ingress Class:    nginx
Default backend:  <default>
TLS:
  shop-tls terminates shop.example.org,www.example.org
Rules:
  Host              Path  Backends
  ----              ----  --------
  shop.example.org  
                    /api   api:http (<error: services "api" not found>)
                    /      web:80 (10.1.0.4:8080,10.1.0.5:8080)
  *                 
                    /   web:80 (10.1.0.4:8080,10.1.0.5:8080)
Annotations:        nginx.ingress.kubernetes.io/rewrite-target: /
Events:             <none>
"""  # noqa: W291


def test_an_ingress_has_its_rules_with_their_backends() -> None:
    spec = only(INGRESS, kinds.INGRESS)["spec"]
    assert spec["ingressClassName"] == "nginx"
    assert spec["tls"] == [{"hosts": ["shop.example.org", "www.example.org"], "secretName": "shop-tls"}]
    assert [rule.get("host") for rule in spec["rules"]] == ["shop.example.org", None]
    first, second = spec["rules"][0]["http"]["paths"]
    assert first == {"path": "/api", "backend": {"service": {"name": "api", "port": {"name": "http"}}}}
    assert second["backend"]["service"]["port"] == {"number": 80}


def test_services_of_an_ingress_are_known_unless_kubectl_did_not_find_them() -> None:
    assert [one["metadata"]["name"] for one in objects(INGRESS, kinds.SERVICE)] == ["web"]


def test_a_network_policy_has_its_rules() -> None:
    spec = only(
        """\
Name:         db
Namespace:    shop
Created on:   2026-06-01 10:00:00 +0000 UTC
Labels:       <none>
Annotations:  <none>
Spec:
  PodSelector:     app=db
  Allowing ingress traffic:
    To Port: 5432/TCP
    From:
      NamespaceSelector: name=shop
      PodSelector: app=web
    From:
      IPBlock:
        CIDR: 10.0.0.0/8
        Except: 10.1.0.0/16
    ----------
    To Port: <any> (traffic allowed to all ports)
    From: <any> (traffic not restricted by source)
  Allowing egress traffic:
    <none> (Selected pods are isolated for egress connectivity)
  Policy Types: Ingress, Egress
""",
        kinds.NETWORK_POLICY,
    )["spec"]
    assert spec["podSelector"] == {"matchLabels": {"app": "db"}}
    first, anybody = spec["ingress"]
    assert first["ports"] == [{"port": 5432, "protocol": "TCP"}]
    assert first["from"][0].keys() == {"namespaceSelector", "podSelector"}
    assert first["from"][1]["ipBlock"] == {"cidr": "10.0.0.0/8", "except": ["10.1.0.0/16"]}
    assert (anybody, spec["egress"]) == ({}, [])


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("<none> (Allowing the specific traffic to all pods in this namespace)", {}),
        ("app=web,tier in (a,b)", {"key": "tier", "operator": "In", "values": ["a", "b"]}),
        ("!old", {"key": "old", "operator": "DoesNotExist"}),
        ("new", {"key": "new", "operator": "Exists"}),
    ],
)
def test_a_selector_has_labels_and_expressions(text: str, expected: dict[str, object]) -> None:
    assert parse_selector(text).get("matchExpressions", [{}]) == [expected]


def test_endpoints_that_are_not_ready_are_told_apart() -> None:
    found = only(
        """\
Name:         web
Namespace:    shop
Labels:       <none>
Annotations:  <none>
Subsets:
  Addresses:          <none>
  NotReadyAddresses:  10.1.0.4,10.1.0.5
  Ports:
    Name     Port  Protocol
    ----     ----  --------
    <unset>  8080  TCP

Events:  <none>
""",
        kinds.ENDPOINTS,
    )
    (subset,) = found["subsets"]
    assert (subset["addresses"], len(subset["notReadyAddresses"])) == ([], 2)
    assert subset["ports"] == [{"port": 8080, "protocol": "TCP"}]


def test_an_endpoint_slice_says_which_addresses_are_ready() -> None:
    found = only(
        """\
Name:         web-abcde
Namespace:    shop
Labels:       kubernetes.io/service-name=web
Annotations:  <none>
AddressType:  IPv4
Ports:
  Name     Port  Protocol
  ----     ----  --------
  http     8080  TCP
Endpoints:
  - Addresses:  10.1.0.4
    Conditions:
      Ready:    false
    Hostname:   <unset>
Events:         <none>
""",
        kinds.ENDPOINT_SLICE,
    )
    assert found["endpoints"] == [{"addresses": ["10.1.0.4"], "conditions": {"ready": False}}]
    assert found["ports"][0]["name"] == "http"


@pytest.mark.parametrize(
    ("line", "served"),
    [
        ("", {}),
        ("LoadBalancer Ingress:     192.0.2.4 (VIP)\n", {"ingress": [{"ip": "192.0.2.4"}]}),
        ("LoadBalancer Ingress:     lb.example.org\n", {"ingress": [{"hostname": "lb.example.org"}]}),
    ],
)
def test_a_service_says_where_it_is_reached_from_outside(line: str, served: dict[str, object]) -> None:
    text = f"""\
Name:                     web
Namespace:                shop
Labels:                   <none>
Selector:                 app=web
Type:                     LoadBalancer
{line}Port:                     http  80/TCP
TargetPort:               8080/TCP
Session Affinity:         None
Events:                   <none>
"""
    assert only(text, kinds.SERVICE)["status"]["loadBalancer"] == served

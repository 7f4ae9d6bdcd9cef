"""Custom resources as ``kubectl describe`` prints them."""

from datetime import UTC, datetime

from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api import kinds

NOW = datetime(2026, 6, 23, 7, 0, tzinfo=UTC)
ROUTE = b"""\
$ kubectl describe httproute -n edge api
Name:         api
Namespace:    edge
Labels:       app=api
Annotations:  <none>
API Version:  gateway.networking.k8s.io/v1
Kind:         HTTPRoute
Metadata:
  Creation Timestamp:  2026-06-22T17:41:03Z
  Generation:          2
Spec:
  Hostnames:
    api.example.org
  Rules:
    Backend Refs:
      Kind:       Service
      Name:       meters
      Namespace:  metering
      Port:       8080
    Matches:
      Path:
        Type:   PathPrefix
        Value:  /v1
    Backend Refs:
      Kind:  Service
      Name:  landing
      Port:  80
Status:
  Parents:
    Conditions:
      Message:  no grant
      Status:   False
      Type:     ResolvedRefs
    Parent Ref:
      Name:  public
Events:      <none>
"""


def test_parts_of_lists_are_told_apart_by_the_order_of_their_fields() -> None:
    (route,) = build_bundle([("x", ROUTE)], NOW).objects(kinds.HTTP_ROUTE)
    assert route["metadata"]["generation"] == 2
    assert route["spec"]["hostnames"] == ["api.example.org"]
    assert [rule["backendRefs"][0]["port"] for rule in route["spec"]["rules"]] == [8080, 80]
    assert route["status"]["parents"][0]["conditions"][0]["type"] == "ResolvedRefs"


def test_the_fields_alone_are_of_what_the_command_names() -> None:
    end = """\
$ kubectl -n shop describe externalsecret registry | sed -n '/^Spec/,$p'
Spec:
  Refresh Interval:  5m
Status:
  Conditions:
    Message:  could not get secret data from provider
    Reason:   SecretSyncedError
    Status:   False
    Type:     Ready
Events:       <none>
"""
    kind = kinds.custom_kind("external-secrets.io/v1", "ExternalSecret")
    assert kind is not None
    (secret,) = build_bundle([("x", end.encode())], NOW).objects(kind)
    assert (secret["metadata"]["namespace"], secret["metadata"]["name"]) == ("shop", "registry")
    assert secret["status"]["conditions"][0]["reason"] == "SecretSyncedError"

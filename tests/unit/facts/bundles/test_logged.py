"""What controllers say in their logs of other objects."""

import pytest

from incident_commander.api import kinds
from tests.unit.facts.bundles.pastes import objects, only

CLAIM = (
    'I0622 07:26:02.902283       1 event.go:285] Event(v1.ObjectReference{Kind:"PersistentVolumeClaim", '
    'Namespace:"shop", Name:"data-0", UID:"83a8", APIVersion:"v1", ResourceVersion:"15442", FieldPath:""}): '
    "type: 'Warning' reason: 'ProvisioningFailed' could not create volume\n"
)
SERVICE = (
    'I0622 10:00:00.902283       1 event.go:307] "Event occurred" object="shop/web" fieldPath="" kind="Service" '
    'apiVersion="v1" type="Warning" reason="SyncLoadBalancerFailed" message="quota exceeded"\n'
)
POD = (
    'I0622 10:00:00.902283       1 schedule_one.go:1035] "Unable to schedule pod; no fit; waiting" pod="shop/web-1" '
    'err="0/3 nodes are available: 3 Insufficient cpu."\n'
)


@pytest.mark.parametrize(
    ("line", "named"),
    [
        (CLAIM, ("PersistentVolumeClaim", "shop", "data-0", "ProvisioningFailed")),
        (SERVICE, ("Service", "shop", "web", "SyncLoadBalancerFailed")),
        (POD, ("Pod", "shop", "web-1", "FailedScheduling")),
    ],
)
def test_events_are_logged_as_they_are_recorded(line: str, named: tuple[str, ...]) -> None:
    event = only(line, kinds.EVENT)
    about = event["involvedObject"]
    assert (about["kind"], about["namespace"], about["name"], event["reason"]) == named


@pytest.mark.parametrize(
    "line",
    [
        'I0622 10:37:15.776410  7 store.go:430] "Ignoring ingress" ingress="shop/web" error="no class"\n',
        '{"level":"error","ts":"2026-06-22T02:12:00Z","msg":"Reconciler error","controller":"ingress",'
        '"object":{"name":"web","namespace":"shop"},"namespace":"shop","name":"web","error":"no subnet"}\n',
    ],
)
def test_an_ingress_that_its_controller_complains_of_is_known(line: str) -> None:
    assert only(line, kinds.INGRESS)["metadata"] == {"name": "web", "namespace": "shop"}
    assert not objects(line.replace("rror", "").replace("Ignor", "Us"), kinds.EVENT)

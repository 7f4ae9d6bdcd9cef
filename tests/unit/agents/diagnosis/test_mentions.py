"""What programs say of a thing leads to the object that is it, if that one is not well."""

from typing import Any

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import container, crash_looping, log, meta, told
from tests.unit.agents.diagnosis.custom_resources.builders import resource, says
from tests.unit.agents.diagnosis.shop import Shop, shop

NO_ROOM = "insufficient storage resources available"


def failing(kind: str, name: str, message: str = NO_ROOM, **spec: Any) -> dict[str, Any]:
    status = {"conditions": [says("Ready", "False", "Errored", message)]}
    return resource("broker.example.com/v1", kind, name, spec=spec, status=status)


def crashing(*lines: str, who: str = "web") -> Shop:
    made = shop()
    made.pods[who]["status"]["containerStatuses"] = [crash_looping(who)]
    made.logs.append(log(made.pods[who], *lines, container=who, previous=True))
    return made


@pytest.mark.parametrize(
    ("said", "kind", "name", "spec"),
    [
        ("FATAL topic payments-settled is not there", "Topic", "payments-settled", {}),
        ("FATAL topic payments.settled is not there", "Topic", "payments", {"topicName": "payments.settled"}),
        ("FATAL stream not found; cannot go on", "Stream", "alarms", {}),
        (f"FATAL cannot go on: {NO_ROOM}", "Stream", "alarms", {}),
    ],
    ids=["by its name", "by a name that its spec gives", "by its kind", "by its own words"],
)
def test_a_resource_that_a_program_misses_is_why_it_ends(said: str, kind: str, name: str, spec: dict[str, Any]) -> None:
    made = crashing(said)
    made.more.append(failing(kind, name, **spec))
    found = made.diagnose()
    assert str(found.hypotheses[0].object) == f"{kind}/shop/{name}", told(found)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses[1:])


def test_one_of_which_nobody_speaks_is_not_blamed() -> None:
    made = crashing("FATAL division by zero")
    made.more.append(failing("Stream", "alarms"))
    assert str(made.diagnose().hypotheses[0].object) == "Deployment/shop/web"


def test_a_workload_is_known_by_a_part_of_its_name() -> None:
    made = crashing("FATAL Not enough bookies available")
    made.add("pulsar-bookie", container("bookie"), 3181)
    made.pods["pulsar-bookie"]["status"]["containerStatuses"] = [crash_looping("bookie")]
    made.logs.append(log(made.pods["pulsar-bookie"], "FATAL cannot read ledger 7", container="bookie", previous=True))
    found = made.diagnose()
    assert str(found.hypotheses[0].object) == "Deployment/shop/pulsar-bookie", told(found)
    assert "Deployment/shop/web reports" in found.hypotheses[0].summary


def test_what_a_controller_may_not_read_explains_those_that_refer_to_it() -> None:
    made = shop()
    made.more.append(failing("Certificate", "front", "Issuing", issuerRef={"kind": "Authority", "name": "own"}))
    line = (
        'E0303 reflector.go:158] failed to list *v1.Authority: authorities.example.com is forbidden: User "system:'
        'serviceaccount:shop:orders" cannot list resource "authoritys" in API group "example.com" at the cluster scope'
    )
    made.logs.append(log(made.pods["orders"], *[line] * 5, container="orders"))
    found = made.diagnose()
    assert (found.hypotheses[0].cause, str(found.hypotheses[0].object)) == (
        Cause.RBAC_FORBIDDEN,
        "Deployment/shop/orders",
    ), told(found)


def test_who_cannot_make_a_volume_says_why_its_claim_waits() -> None:
    made = shop()
    made.add("provisioner", container("provisioner", "nfs-client-provisioner:3"), 80)
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta("photos")}
    made.more.append(claim | {"spec": {"storageClassName": "nfs"}, "status": {"phase": "Pending"}})
    line = 'ERROR provision "shop/photos" class "nfs": unexpected error: selfLink was empty, can\'t make reference'
    made.logs.append(log(made.pods["provisioner"], *[line] * 4, container="provisioner"))
    found = made.diagnose()
    assert str(found.hypotheses[0].object) == "Deployment/shop/provisioner", told(found)

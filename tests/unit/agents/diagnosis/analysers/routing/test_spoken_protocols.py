"""The name of a Service's port tells a mesh which protocol goes through it."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import log
from tests.unit.agents.diagnosis.shop import Shop, shop

_LOST = "ERROR failed to connect to `user=orders`: db:5432: failed to receive message: unexpected EOF"


def called(port: str, *, sidecar: bool = True) -> Shop:
    made = shop("postgres:17", 5432)
    made.services["db"]["spec"]["ports"][0]["name"] = port
    made.logs.append(log(made.pods["orders"], *[_LOST] * 5, container="orders"))
    if sidecar:
        made.pods["orders"]["spec"]["containers"].append({"name": "istio-proxy", "image": "istio/proxyv2:1.28"})
    return made


def test_a_database_behind_a_port_that_is_called_grpc_is_cut_off_by_the_sidecar() -> None:
    top = called("grpc").diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.SERVICE_PROTOCOL_MISMATCH, "Service/shop/db")
    assert "tcp-postgresql" in top.facts["remedy"]


@pytest.mark.parametrize(("port", "sidecar"), [("tcp-postgresql", True), ("main", True), ("grpc", False)])
def test_other_names_and_callers_without_a_sidecar_are_no_trouble(port: str, sidecar: bool) -> None:
    causes = {one.cause for one in called(port, sidecar=sidecar).diagnose().hypotheses}
    assert Cause.SERVICE_PROTOCOL_MISMATCH not in causes


_NO_GREETING = "OperationalError: (2013, \"Lost connection to MySQL server at 'reading initial communication packet'\")"


def untold(name: str = "main", port: int = 6033, **says: str) -> Shop:
    made = shop("mysql:8.4", port)
    made.pods["orders"]["spec"]["containers"].append({"name": "istio-proxy", "image": "istio/proxyv2:1.28"})
    made.services["db"]["spec"]["ports"][0].update({"name": name, **says})
    made.logs.append(log(made.pods["orders"], "up", *[_NO_GREETING] * 6, container="orders"))
    return made


def test_a_server_that_speaks_first_needs_a_port_that_says_its_protocol() -> None:
    top = untold().diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.SERVICE_PROTOCOL_MISMATCH, "Service/shop/db")
    assert "appProtocol: mysql" in top.facts["remedy"]


@pytest.mark.parametrize("made", [untold("mysql"), untold("tcp-db"), untold(appProtocol="mysql"), untold(port=3306)])
def test_one_that_does_or_that_istio_knows_by_its_number_is_not_to_blame(made: Shop) -> None:
    assert Cause.SERVICE_PROTOCOL_MISMATCH not in {one.cause for one in made.diagnose().hypotheses}

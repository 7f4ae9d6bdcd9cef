"""Who has an address asked all day may be why a database blocks the node that the questions come from."""

import pytest

from incident_agents._diagnosis.engine import diagnose
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    deployment,
    evidence,
    incident,
    log,
    meta,
    pod,
    replica_set,
    running,
    template,
)

BLOCKED = "ERROR Host '10.20.1.14' is blocked because of many connection errors; unblock with 'mysqladmin flush-hosts'"


@pytest.mark.parametrize(("asked", "named"), [("db.example.com:3306", "Probe"), ("db.example.com:5432", "Deployment")])
def test_a_check_of_the_same_address_is_named(asked: str, named: str) -> None:
    env = [{"name": "DB_URL", "value": "jdbc:mysql://db.example.com:3306/orders"}]
    web = deployment(ready=0, template=template("web", container(env=env)))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", running(ready=False))
    check = {
        "apiVersion": "monitoring.coreos.com/v1",
        "kind": "Probe",
        "metadata": meta("port-open"),
        "spec": {"module": "tcp_connect", "targets": {"staticConfig": {"static": [asked]}}},
    }
    seen = evidence(web, rs, sick, check, logs=[log(sick, *[BLOCKED] * 5)])
    top = diagnose(seen, incident(), NOW).hypotheses[0]
    assert (top.object and top.object.kind) == named, top.summary

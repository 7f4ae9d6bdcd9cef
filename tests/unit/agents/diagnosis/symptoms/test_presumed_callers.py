"""A voter reads neither logs nor ConfigMaps, and still sees whom a Service that was cut off is missed by."""

import json
from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._facts.redaction.trim import LAST_APPLIED, trim
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.relevance import assess_relevance
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, ago, event, log, replica_set, running, template
from tests.unit.agents.diagnosis.shop import shop

CUT = 200
"""Seconds ago."""
SCRIPT = "trap exit TERM\nwhile :; do\n  {}wget -q http://orders:8080/ || rm /tmp/ready\ndone"


def edited(made, **spec):
    service = made.services["orders"]
    service["metadata"]["annotations"] = {LAST_APPLIED: json.dumps({"spec": service["spec"]})}
    service["metadata"]["managedFields"] = [{"manager": "kubectl-patch", "time": ago(seconds=CUT)}]
    made.services["orders"] = trim(kinds.SERVICE, {**service, "spec": service["spec"] | spec}, ())


def selector(made):
    edited(made, selector={"app": "orders-api"})
    made.without_endpoints("orders")
    return Cause.SERVICE_SELECTS_NOTHING


def target_port(made):
    edited(made, ports=[{"port": 8080, "targetPort": 3000}])
    return Cause.SERVICE_WRONG_PORT


def replicas(made):
    orders = made.deployments["orders"]
    orders["spec"]["replicas"], orders["status"] = 0, {"observedGeneration": orders["metadata"]["generation"]}
    del made.pods["orders"]
    made.without_endpoints("orders")
    made.more.append(event(orders, "ScalingReplicaSet", "Scaled down replica set orders-1 from 1 to 0", age=CUT))
    return Cause.SCALED_TO_ZERO


def seen(made, unready, *, script="", said=()):
    """Of web, whose variables tell nothing."""
    web = made.pods["web"]
    probe = {"httpGet": {"path": "/", "port": 8080}}
    web["spec"]["containers"][0] |= {"env": [], "command": ["sh", "-c", script], "readinessProbe": probe}
    web["status"]["containerStatuses"] = [running("web", ready=False)]
    web["status"]["conditions"][1] |= {"status": "False", "lastTransitionTime": ago(seconds=unready)}
    made.more.append(event(web, "Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 503"))
    made.logs = [log(web, *said, container="web")] if said else []
    return replace(made.evidence(), target=build_target_ref(made.deployments["web"]))


@pytest.mark.parametrize("cut", [selector, target_port, replicas])
def test_who_stopped_being_ready_right_after_is_taken_to_miss_it(cut):
    cause = cut(made := shop())
    held = seen(made, CUT - 20)
    top = diagnose(held, None, NOW).hypotheses[0]
    assert (top.cause, top.object.name, top.confidence >= 75) == (cause, "orders", True), top
    assert assess_relevance(held, top.object).relevant
    assert "calls it" not in top.summary


@pytest.mark.parametrize("cut", [selector, target_port, replicas])
@pytest.mark.parametrize(
    ("unready", "said"),
    [(CUT + 30, ()), (5, ()), (CUT - 20, ("ERROR the ledger is closed",))],
    ids=["before it", "long after", "its log tells of nobody"],
)
def test_nobody_else_is(cut, unready, said):
    cut(made := shop())
    found = diagnose(seen(made, unready, said=said), None, NOW).hypotheses
    assert not [one for one in found if one.object.name == "orders" and one.confidence >= 75]


@pytest.mark.parametrize("cut", [selector, replicas])
@pytest.mark.parametrize(("mark", "calls"), [("", True), ("# ", False)])
def test_an_address_anywhere_in_a_script_shows_whom_it_calls(cut, mark, calls):
    cause = cut(made := shop())
    top = diagnose(seen(made, 5, script=SCRIPT.format(mark)), None, NOW).hypotheses[0]
    assert (top.cause is cause and top.confidence >= 75) is calls, top


@pytest.mark.parametrize("kind", ["services", "deployments"])
def test_what_serves_and_is_called_by_nobody_known_stays_a_bystander(kind):
    made = shop()
    assert assess_relevance(seen(made, CUT - 20), build_target_ref(getattr(made, kind)["orders"])).relevant is False


@pytest.mark.parametrize(
    "told",
    [{"script": SCRIPT.format("")}, {"said": ("ERROR dial tcp orders:8080: connection refused",) * 4}],
    ids=["script", "log"],
)
def test_so_is_the_port_that_it_asks_for_and_an_edit_took_away(told):
    edited(made := shop(), ports=[{"port": 8081, "targetPort": 8080}])
    top = diagnose(seen(made, CUT - 20, **told), None, NOW).hypotheses[0]
    assert (top.cause, "no longer exposes port 8080" in top.summary) == (Cause.SERVICE_WRONG_PORT, True), top


def test_a_caller_that_was_just_released_may_have_brought_the_old_port_back():
    edited(made := shop(), ports=[{"port": 8081, "targetPort": 8080}])
    web = made.deployments["web"]
    made.more = [one for one in made.more if not one["metadata"]["name"].startswith("web-")]
    made.more.append(replica_set(web, "6d4b75cb6d", replicas=1, revision=2, age=CUT))
    made.more.append(replica_set(web, "5c9d8f7b66", replicas=0, ready=0, template=template("web")))
    found = diagnose(seen(made, CUT - 20, script=SCRIPT.format("")), None, NOW).hypotheses
    assert not [one for one in found if "no longer exposes" in one.summary]

"""All pods are ready and requests fail: what the logs, and the time at which that began, tell of the cause."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.analysers.routing.test_ready_callees import requests, with_edit
from tests.unit.agents.diagnosis.builders import ago, event, log
from tests.unit.agents.diagnosis.shop import shop, tier


def errors(words, seconds=410):
    return [f"{ago(seconds=900)} INFO up", *(f"{ago(seconds=n)} ERROR {words}" for n in range(seconds, 0, -5))]


def scaled(made, name, way, before, after):
    words = f"Scaled {way} replica set {name}-6d4b75cb6d from {before} to {after}"
    told = event(made.deployments[name], "ScalingReplicaSet", words)
    made.more.append(told | {"type": "Normal", "firstTimestamp": ago(minutes=7), "lastTimestamp": ago(minutes=7)})
    made.deployments[name]["spec"]["replicas"] = after


def confident(made):
    return [
        one
        for one in made.diagnose().hypotheses
        if one.confidence >= CONFIDENCE_THRESHOLD and one.cause is not Cause.UNKNOWN
    ]


def test_an_edit_of_the_one_whom_the_errors_name_goes_before_what_they_usually_mean():
    made = with_edit(shop(), "ConfigMap", "orders")
    made.logs = [log(made.pods["web"], *errors("orders answered: query_wait_timeout"))]
    top = confident(made)[0]
    assert (top.cause, top.object.name) == (Cause.CONFIGURATION_CHANGED, "orders")


@pytest.mark.parametrize(("failing_for", "blamed"), [(410, ["worker"]), (800, [])])
def test_a_stopped_worker_is_missed_by_who_fills_its_queue_and_is_not_started_for_that(failing_for, blamed):
    made = shop()
    made.add("worker", tier("worker", "registry.example.com/worker:1", 9000, DB_HOST="db", DB_PORT="3306"), 9000)
    del made.pods["worker"], made.services["worker"]
    scaled(made, "worker", "down", 1, 0)
    made.logs = [log(made.pods["orders"], *errors("no room for the order", failing_for), container="orders")]
    found = confident(made)
    assert [one.object.name for one in found] == blamed
    assert all("missedBy" not in one.facts for one in found)


@pytest.mark.parametrize(("pods", "blamed"), [(4, ["Deployment/shop/web"]), (2, [])])
def test_a_client_that_got_several_times_its_pods_is_named(pods, blamed):
    made = shop()
    del made.services["web"]
    scaled(made, "web", "up", 1, pods)
    made.logs = [
        log(made.pods["web"], *requests(410)),
        log(made.pods["orders"], *errors("no room for the order"), container="orders"),
    ]
    assert [one.facts["client"] for one in confident(made) if one.cause is Cause.TRAFFIC_SURGE] == blamed


@pytest.mark.parametrize(("scheme", "blamed"), [("https", "orders"), ("http", "web")])
def test_an_expired_certificate_without_a_host_is_that_of_the_only_server_called_by_https(scheme, blamed):
    made = shop()
    made.pods["web"]["spec"]["containers"][0]["env"][0]["value"] = f"{scheme}://orders:8080"
    made.logs = [log(made.pods["web"], *errors("curl: (60) SSL certificate problem: certificate has expired"))]
    top = confident(made)[0]
    assert (top.cause, top.object.name) == (Cause.TLS_CERTIFICATE_INVALID, blamed)


@pytest.mark.parametrize(("words", "held_up"), [("the request timed out", True), ("no such customer", False)])
def test_waits_for_a_lock_are_the_cause_where_callers_time_out(words, held_up):
    made = shop("postgres:17", 5432)
    waits = "LOG:  process 16 still waiting for RowExclusiveLock on relation 13575 of database 5 after 1000.251 ms"
    lines = [
        f"{ago(seconds=n)} [16] {waits if n % 20 == 1 else 'LOG:  statement: SELECT 1'}" for n in range(400, 0, -1)
    ]
    made.logs = [log(made.pods["db"], *lines, container="db"), log(made.pods["web"], *errors(words))]
    assert (Cause.DATABASE_LOCK_CONTENTION in {one.cause for one in confident(made)}) is held_up


def test_the_program_whose_login_is_refused_goes_before_the_nginx_that_passes_its_words_on():
    made = shop()
    refused = "Uncaught PDOException: SQLSTATE[HY000] [1045] Access denied for user 'shop'@'10.244.1.5'"
    for name in ("orders", "web"):  # whichever comes first
        other = "web" if name == "orders" else "orders"
        made.logs = [
            log(made.pods[name], *errors(f'FastCGI sent in stderr: "{refused}"'), container=name),
            log(made.pods[other], *errors(refused), container=other),
        ]
        assert confident(made)[0].object.name == other

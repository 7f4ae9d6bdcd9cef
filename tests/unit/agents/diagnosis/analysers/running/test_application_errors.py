"""An application that runs is asked what keeps it from its work, where its words have a known meaning."""

import pytest

from incident_agents._diagnosis.analysers.running.application_errors import analyse
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    container,
    deployment,
    ended,
    evidence,
    incident,
    log,
    pod,
    replica_set,
    running,
    service,
    template,
)
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.facts.bundles.test_pasted import found

_PENDING = "ERROR ActiveRecord::PendingMigrationError: Migrations are pending"


def first(*lines: str, ready: bool) -> Hypothesis:
    web = deployment(ready=int(ready))
    rs = replica_set(web, "6d4b75cb6d", ready=int(ready))
    own = pod(rs, "abcde", running(ready=ready))
    return diagnose(evidence(None, web, rs, own, logs=[log(own, *lines)]), incident(), NOW).hypotheses[0]


def test_who_is_not_ready_and_says_why_is_told_what_helps() -> None:
    told = first("INFO booted", _PENDING, "INFO GET /healthz", ready=False)
    assert told.cause is Cause.APPLICATION_ERROR
    assert "Migrations are pending" in told.summary
    assert "Run this release's migrations" in told.facts["remedy"]


def test_it_is_not_believed_of_who_is_well_or_says_it_calmly() -> None:
    assert first(_PENDING, ready=True).cause is not Cause.APPLICATION_ERROR
    assert first(_PENDING.replace("ERROR", "INFO"), ready=False).cause is not Cause.APPLICATION_ERROR


def test_what_a_program_that_is_well_goes_on_to_complain_of_is_told() -> None:
    refused = "WARN Rejected by Elasticsearch: this action would add [2] total shards, but this cluster currently has"
    told = first(*["INFO flushed", f"{refused} [1000]/[1000] maximum shards open"] * 4, ready=True)
    assert told.cause is Cause.APPLICATION_ERROR
    assert "Delete old indices" in told.facts["remedy"]


def of_two_nodes(*lines: str, other: str) -> list[Hypothesis]:
    web = deployment(replicas=2, ready=2)
    rs = replica_set(web, "6d4b75cb6d", replicas=2, ready=2)
    late, right = pod(rs, "abcde", running(), nodeName="node-a"), pod(rs, "fghij", running(), nodeName="node-b")
    logs = [log(late, *lines), log(right, other)]
    return diagnose(evidence(None, web, rs, late, right, logs=logs), incident(), NOW).hypotheses


def test_what_the_pods_of_one_node_alone_say_is_a_matter_of_that_node() -> None:
    early = "WARN reject token: token used before issued"
    assert "only on node node-a" in of_two_nodes(*[early] * 4, other="INFO GET /me 200")[0].summary
    assert all(one.cause is not Cause.APPLICATION_ERROR for one in of_two_nodes(*[early] * 4, other=early))


def test_who_ends_in_order_after_he_was_sent_away_is_asked_as_well() -> None:
    ended = {**running(ready=False), "state": {"terminated": {"exitCode": 0, "reason": "Completed"}}}
    runner = pod(deployment("runner"), "abcde", ended, phase="Succeeded")
    del runner["metadata"]["ownerReferences"]
    said = log(runner, "An error occurred: Runner version v2.319.1 is deprecated and cannot receive messages.")
    found = diagnose(evidence(None, runner, logs=[said]), incident(), NOW).hypotheses[0]
    assert (found.cause, "2.319.1" in found.facts["remedy"]) == (Cause.APPLICATION_ERROR, True)


def test_what_a_store_says_to_its_caller_points_to_the_store() -> None:
    store = deployment("search", replicas=1)
    env = [{"name": "SEARCH_URL", "value": "http://search.shop.svc:9200"}]
    web = deployment(replicas=1, ready=0, template=template("web", container(env=env)))
    rs, of_store = replica_set(web, "6d4b75cb6d", ready=0), replica_set(store, "7f9c8d5b44")
    own = pod(rs, "abcde", running(ready=False))
    objects = [web, rs, own, store, of_store, pod(of_store, "fghij"), service("search", {"app": "search"}, port=9200)]
    said = log(own, "ERROR index [a] blocked by: disk usage exceeded flood-stage watermark")
    (found,) = analyse(Case(evidence(None, *objects, logs=[said]), incident(), NOW))
    assert (found.cause, found.depends_on) == (Cause.DATABASE_READ_ONLY, {"Deployment/shop/search"})


def test_what_only_the_database_can_mend_is_about_the_database() -> None:
    made = shop("postgres:17", 5432)
    full = 'ERROR psycopg.errors.DiskFull: could not resize shared memory segment "/PostgreSQL.1": No space left'
    made.logs.append(log(made.pods["orders"], *[full] * 12, container="orders"))
    (found,) = analyse(Case(made.evidence(), None, NOW))
    assert str(found.object) == "Deployment/shop/db"
    assert "Deployment/shop/orders is running but logs" in found.summary


def test_what_another_message_of_the_same_log_explains_is_not_told() -> None:
    killed = "[ERROR] Worker (pid:8) was sent SIGKILL! Perhaps out of memory?"
    late = "[CRITICAL] WORKER TIMEOUT (pid:8)"
    assert "--timeout" in first(late, killed, ready=False).facts["remedy"]
    assert first(killed, ready=False).cause is Cause.MEMORY_LIMIT_TOO_LOW


def test_what_another_part_of_the_system_has_to_do_is_about_that_part() -> None:
    made = shop()
    for part in ("ingester", "distributor"):
        made.add(part, container(part, "registry.example.com/cortex:1"), 80)
    line = "level=error at least 2 live replicas required, could only find 1 - unhealthy instances: 10.244.3.7:9095"
    made.logs.append(log(made.pods["distributor"], *[line] * 9, container="distributor"))
    assert str(made.diagnose().hypotheses[0].object) == "Deployment/shop/ingester"


def test_what_was_asked_of_a_controller_is_told_of_it_only_where_its_log_is_all_there_is() -> None:
    full = (
        "2026-12-19T08:00:01.000Z ERROR could not schedule pod: all available instance types exceed limits for nodepool"
    )
    assert first(*[full] * 4, ready=True).cause is Cause.UNKNOWN
    assert found(f"{full}\n").cause is Cause.APPLICATION_ERROR


@pytest.mark.parametrize(
    ("later", "believed"), [("Server web/s1 is UP, reason: Layer4 check passed", False), ("", True)]
)
def test_what_the_same_log_calls_over_is_no_cause(later, believed):
    found = first("backend web has no server available!", later, ready=False)
    assert ("no server available" in found.summary and found.cause is Cause.APPLICATION_ERROR) is believed


def test_a_burst_that_ceased_before_the_alert_counts_for_less_than_one_that_goes_on():
    def lines(minutes, words):
        return [f"{ago(seconds=minutes * 60 - n)} {words}" for n in range(20)]

    start, well = lines(25, "INFO booted"), lines(1, "INFO GET /healthz")
    ceased = first(*start, *lines(8, _PENDING), *well, ready=False)
    assert ceased.cause is Cause.APPLICATION_ERROR
    assert ceased.confidence < first(*start, *lines(1.5, _PENDING), *well, ready=False).confidence


@pytest.mark.parametrize(("age", "reported"), [(1, False), (120, True)])
def test_a_container_between_two_crashes_is_not_described_as_running(age: int, reported: bool) -> None:
    web = deployment(ready=0)
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    status = running(ready=False, restarts=3, age=age, lastState=ended(1, "Error", lived=1, since=age + 20))
    member = pod(rs, "abcde", status)
    case = Case(evidence(None, web, rs, member, logs=[log(member, _PENDING)]), incident(), NOW)
    assert bool(list(analyse(case))) == reported

"""The tools' scope, bounds and statuses."""

from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace

import pytest

from incident_agents._investigation.scope import Sources
from incident_agents._investigation.tools import TOOLS
from incident_agents._investigation.tools.tool import MAX_RESULT_BYTES, list_unread
from incident_commander._core.ports import Series
from incident_commander._core.ports.investigator import Asker
from incident_commander._core.ports.log_store import StoredLine
from incident_commander._facts.collect.gaps import Gap
from incident_commander._facts.collect.gatherer import BASELINE_LEAD
from incident_commander._processes.runtime.asker_cluster import AskerCluster
from incident_commander.api import kinds
from incident_rehearsal._simulator.prometheus.recorded import RecordedPrometheus
from tests.unit.agents.investigation.harness import NOW, FixedStore, Outage, open_scope

METRICS = RecordedPrometheus(
    [Series({"__name__": "up", "namespace": name}, [(NOW.timestamp() - 60, 1)]) for name in ("shop", "bank")]
)
STORE = FixedStore([StoredLine(NOW - timedelta(seconds=500 - n), "deleted", "app", f"line {n}") for n in range(500)])


@pytest.mark.parametrize(
    ("tool", "arguments", "status"),
    [
        ("read_logs", {"contains": "CHECKSUM"}, "Ok"),
        ("read_logs", {"contains": "hunter"}, "Empty"),
        ("read_logs", {"contains": "shortkeybody"}, "Empty"),
        ("read_logs", {"contains": "ancient", "since": "2000-01-01T00:00:00Z"}, "Empty"),
        ("read_logs", {"until": "2000-01-01T00:00:00Z"}, "Forbidden"),
        ("read_logs", {"pod": "../bank/web-vault"}, "Failed"),
        ("read_logs", {"since": "yesterday"}, "Failed"),
        ("get_objects", {"kind": "pod", "name": "Pod/bank/web-vault"}, "Empty"),
        ("read_logs", {"contains": "checksum", "since": "10m"}, "Ok"),
        ("read_logs", {"contains": "checksum", "since": "2m"}, "Empty"),
        ("get_objects", {"kind": "namespaces"}, "Forbidden"),
        ("query_metrics", {"promql": "max_over_time(up[5m])"}, "Ok"),
        ("query_metrics", {"promql": 'up{namespace="bank"}'}, "Empty"),
        ("query_metrics", {"promql": "up OFFSET 30d"}, "Forbidden"),
        ("query_metrics", {"promql": "up @ 1"}, "Forbidden"),
        ("query_metrics", {"promql": "max_over_time(up[30d])"}, "Forbidden"),
        ("query_metrics", {"promql": "vector(99)"}, "Failed"),
        ("query_metrics", {"promql": "time() - up"}, "Ok"),
        ("query_metrics", {"promql": 'up{job=~"("}'}, "Failed"),
        ("list_events", {}, "Empty"),
        ("list_similar_incidents", {}, "Empty"),
    ],
)
async def test_status(tool, arguments, status):
    scope = await open_scope()
    result = await TOOLS[tool].call(replace(scope, sources=replace(scope.sources, metrics=METRICS)), "R1", arguments)
    assert result.status == status, result.note


async def test_a_deleted_pod_is_read_from_the_store_within_the_size_limit():
    result = await TOOLS["read_logs"].call(await open_scope(log_store=STORE), "R1", {"pod": "deleted"})
    assert (result.status, result.rows[-1].text) == ("Truncated", "line 499")
    assert len(result.model_dump_json()) < MAX_RESULT_BYTES + 1000


async def test_the_askers_permissions_also_guard_the_log_store():
    cluster = Outage()
    cluster.allowed = lambda asked: asked["subresource"] != "log" and asked["resource"] not in ("events", "configmaps")
    scope = await open_scope(AskerCluster(cluster, Asker("ann")), log_store=STORE)
    for tool, arguments in (
        ("read_logs", {"pod": "deleted"}),
        ("list_events", {}),
        ("list_recent_changes", {}),
        ("get_objects", {"kind": "cm"}),
    ):
        assert (await TOOLS[tool].call(scope, "R1", arguments)).status == "Forbidden", tool


@pytest.mark.parametrize("may_read_logs", [True, False])
async def test_the_diagnosis_gets_the_stored_lines_of_a_replaced_pod(may_read_logs):
    cluster = Outage()
    cluster.put(kinds.DEPLOYMENT, kinds.DEPLOYMENT.body(metadata={"name": "api", "namespace": "shop"}))
    cluster.allowed = lambda asked: may_read_logs or asked["subresource"] != "log"
    store = FixedStore([StoredLine(NOW - BASELINE_LEAD, "api-old", "app", "served")])
    scope = await open_scope(AskerCluster(cluster, Asker("ann")), log_store=store)
    assert [log.lines for log in scope.case.evidence.baseline_logs] == [("served",)] * may_read_logs
    result = await TOOLS["read_logs"].call(replace(scope, sources=Sources(cluster)), "R1", {"pod": "api"})
    assert len(result.rows) == may_read_logs


@pytest.mark.parametrize(("age", "text"), [(60, "the shipper stalled"), (5, "ERROR ledger checksum mismatch")])
async def test_a_line_is_read_once_whether_or_not_the_store_has_it_yet(age, text):
    scope = await open_scope(log_store=FixedStore([StoredLine(NOW - timedelta(minutes=age), "web", "app", text)]))
    assert len((await TOOLS["read_logs"].call(scope, "R1", {"contains": "checksum"})).rows) == 1


def test_an_unread_kind_does_not_take_the_reason_of_another_source():
    gaps = [Gap("3 services were not sampled", ["traces"]), Gap("timed out", ["pods in shop", "services in shop"])]
    evidence = SimpleNamespace(gaps=gaps, was_collected=lambda kind: False)
    scope = SimpleNamespace(case=SimpleNamespace(evidence=evidence))
    assert list_unread(scope, kinds.SERVICE) == ["services: timed out"]

"""What fills a container's memory is named, and what helps is not always a higher limit."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    crash_looping,
    deployment,
    ended,
    evidence,
    incident,
    log,
    node,
    pod,
    replica_set,
    template,
)
from tests.unit.agents.diagnosis.shop import shop

KILLED = crash_looping(restarts=6, last=ended(137, "OOMKilled", lived=45, since=40))
LIMITED = {"resources": {"limits": {"memory": "1Gi"}}}


def verdict(*lines: str, cores: int = 4, volumes: list[Any] | None = None, **more: Any) -> Hypothesis:
    """Of a container that is killed at 1Gi."""
    web = deployment(ready=0, template=template("web", container(**LIMITED, **more), volumes=volumes or []))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", KILLED)
    machine = node()
    machine["status"]["capacity"] = {"cpu": str(cores), "memory": "16Gi"}
    logs = [log(sick, *lines, previous=True)] if lines else []
    return diagnose(evidence(web, rs, sick, machine, logs=logs), incident(), NOW).hypotheses[0]


GUNICORN = "[2026-03-03 11:58:{:02d} +0000] [{}] [INFO] Booting worker with pid: {}"
CELERY = " .> concurrency: {} (prefork)"


@pytest.mark.parametrize(
    ("cores", "lines"),
    [
        (16, [GUNICORN.format(n, n + 7, n + 7) for n in range(33)]),
        (48, [f"2026/03/03 11:58:01 [notice] 1#1: start worker process {n}" for n in range(29, 77)]),
        (64, [CELERY.format(64)]),
    ],
)
def test_processes_by_the_cores_of_a_large_node_want_a_fixed_number(cores: int, lines: list[str]) -> None:
    found = verdict(*lines, cores=cores)
    assert f"based on the {cores} CPU cores of node node-a" in found.summary
    assert "fixed number of workers" in found.facts["remedy"]
    assert "suggestedMemoryLimit" not in found.facts


@pytest.mark.parametrize(("cores", "started"), [(16, 4), (16, 12), (4, 4)])
def test_a_number_of_processes_that_does_not_come_from_the_node_is_none_of_its_doing(cores: int, started: int) -> None:
    found = verdict(*(GUNICORN.format(n, n + 7, n + 7) for n in range(started)), cores=cores)
    assert "worker processes" not in found.summary


@pytest.mark.parametrize(("size", "blamed"), [("8Gi", True), (None, True), ("16Mi", False)])
def test_a_folder_in_memory_counts_unless_it_is_small(size: str | None, blamed: bool) -> None:
    folder = {"medium": "Memory"} | ({"sizeLimit": size} if size else {})
    mounts = [{"name": "cache", "mountPath": "/cache"}]
    found = verdict(volumes=[{"name": "cache", "emptyDir": folder}], volumeMounts=mounts)
    assert ("emptyDir cache (/cache) is kept in memory" in found.summary) is blamed
    assert ("kubectl delete pod web-6d4b75cb6d-abcde" in found.facts.get("remedy", "")) is blamed


def test_a_folder_on_disk_does_not_count() -> None:
    mounts = [{"name": "cache", "mountPath": "/cache"}]
    assert "emptyDir" not in verdict(volumes=[{"name": "cache", "emptyDir": {}}], volumeMounts=mounts).summary


@pytest.mark.parametrize(
    ("given", "wanted"),
    [
        ({"env": [{"name": "JAVA_OPTS", "value": "-server -Xmx2g"}]}, "-Xmx2g"),
        ({"args": ["--max-old-space-size=2048", "server.js"]}, "--max-old-space-size=2048"),
        ({"args": ["redis-server", "--maxmemory", "2gb"]}, "maxmemory 2gb"),
        ({"env": [{"name": "GOMEMLIMIT", "value": "2GiB"}]}, "GOMEMLIMIT=2GiB"),
    ],
)
def test_a_program_that_may_take_more_than_the_limit_gets_a_limit_that_holds_it(given: Any, wanted: str) -> None:
    found = verdict(**given)
    assert f"{wanted} allows 2Gi" in found.summary
    assert found.facts["suggestedMemoryLimit"] == "2731Mi"


def test_a_share_that_leaves_nothing_for_the_rest_is_told_with_what_it_allows() -> None:
    assert "-XX:MaxRAMPercentage=95 allows" in verdict(args=["-XX:MaxRAMPercentage=95"]).summary
    assert "allows" not in verdict(args=["-XX:MaxRAMPercentage=70"]).summary


def test_a_cache_without_a_bound_gets_one() -> None:
    bare = {"image": "docker.io/library/redis:7.4"}
    assert "maxmemory-policy" in verdict(**bare).facts["remedy"]
    assert "maxmemory-policy" not in verdict(**bare, args=["--maxmemory", "100mb"]).facts.get("remedy", "")


@pytest.mark.parametrize(("other", "blamed"), [("Ubuntu 20.04.6 LTS", True), ("Ubuntu 24.04.1 LTS", False)])
def test_killed_on_new_systems_alone_means_an_old_runtime(other: str, blamed: bool) -> None:
    web = deployment(ready=1, template=template("web", container(**LIMITED)))
    rs = replica_set(web, "6d4b75cb6d", ready=1)
    machines = [node("node-a"), node("node-b")]
    for machine, system in zip(machines, ("Ubuntu 24.04.1 LTS", other), strict=True):
        machine["status"]["nodeInfo"] = {"osImage": system}
    sick, well = pod(rs, "abcde", KILLED), pod(rs, "fghij", nodeName="node-b")
    found = diagnose(evidence(web, rs, sick, well, *machines), incident(), NOW).hypotheses[0]
    assert ("only on nodes with Ubuntu 24.04.1 LTS, not on those with Ubuntu 20.04.6" in found.summary) is blamed


def test_a_bound_well_below_the_limit_is_no_reason() -> None:
    assert "allows" not in verdict(args=["-Xmx512m"]).summary


def test_series_that_do_not_fit_are_looked_for_where_they_are_made() -> None:
    found = verdict('level=INFO source=head.go:817 msg="WAL segment loaded" component=tsdb segment=7 maxSegment=90')
    assert "write-ahead log" in found.summary
    assert "sampleLimit" in found.facts["remedy"]


@pytest.mark.parametrize("noted", [True, False], ids=["its node tells it", "a container of its pod does"])
def test_a_program_that_may_open_any_number_of_files_takes_memory_for_each(noted: bool) -> None:
    made = shop("mysql:5.7")
    last = ended(137, "OOMKilled", lived=4, since=40)
    made.pods["db"]["status"]["containerStatuses"] = [crash_looping("db", last=last)]
    made.pods["db"]["spec"]["containers"][0]["resources"] = {"limits": {"memory": "4Gi"}}
    limits = "Max open files            1073741816           1073741816           files"
    made.logs = [] if noted else [log(made.pods["db"], limits, container="show-limits")]
    top = made.diagnose(notes=[Note("systemctl", ("LimitNOFILE=infinity",))] if noted else []).hypotheses[0]
    assert "LimitNOFILE=1048576" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("line", "blind"),
    [
        ("[0.011s][info][gc,init] Heap Max Capacity: 8012M", True),
        ("    Max. Heap Size (Estimated): 7.82G", True),
        ("[0.011s][info][gc,init] Heap Max Capacity: 256M", False),
    ],
)
def test_a_heap_by_the_memory_of_the_node_is_to_be_bounded(line: str, blind: bool) -> None:
    assert ("JVM does not detect that limit" in verdict(line).summary) is blind

"""Memory that a node's own processes take, and no pod."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.analysers.infrastructure.host_processes import find_host_memory_use
from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Series
from incident_commander._facts.snapshot.evidence import Note
from tests.unit.agents.diagnosis.builders import NOW, NS, merged
from tests.unit.agents.diagnosis.shop import Shop, shop

GIB = 2**30
HEAD = "node-a kernel: [  pid  ]   uid  tgid total_vm      rss pgtables_bytes swapents oom_score_adj name"


def row(pages: int, adjusted: int, name: str) -> str:
    return f"node-a kernel: [   1418]   998  1418  7201933  {pages} 54210560        0         {adjusted} {name}"


def small() -> Shop:
    made = shop()
    made.nodes = [merged(node, {"status": {"capacity": {"memory": "32Gi"}}}) for node in made.nodes]
    return made


@pytest.mark.parametrize(
    ("rows", "named"),
    [
        ([row(6_710_442, 0, "backupd"), row(61_022, 992, "java")], "backupd"),
        ([row(6_710_442, 992, "java"), row(21_044, -999, "containerd")], None),
        ([row(6_710_442, -997, "postgres")], None),
    ],
    ids=["a service of the machine", "a pod", "a guaranteed pod"],
)
def test_the_kernels_list_tells_who_it_was(rows: list[str], named: str | None) -> None:
    made = small()
    found = find_host_memory_use(
        Case(made.evidence(notes=[Note("dmesg-node-a", (HEAD, *rows))]), None, NOW), made.nodes[0]
    )
    assert (found is not None) is (named is not None)
    assert found is None or (f"{named}, a process outside of Kubernetes (25.6 GiB)" in found.description)


@pytest.mark.parametrize(("free", "told"), [(2 * GIB, True), (28 * GIB, False)])
def test_figures_tell_how_much_no_pod_has(free: int, told: bool) -> None:
    made = small()
    end = NOW.timestamp()
    here = [pod for pod in made.pods.values() if pod["spec"]["nodeName"] == "node-a"]
    used = [
        Series({"namespace": NS, "pod": pod["metadata"]["name"], "container": "x"}, ((end, float(GIB)),))
        for pod in here
    ]
    series = {
        "node_memory_MemAvailable_bytes": [Series({"instance": "node-a"}, ((end, float(free)),))],
        "container_memory_working_set_bytes": used,
    }
    case = Case(replace(made.evidence(), series=series), None, NOW)
    assert (find_host_memory_use(case, made.nodes[0]) is not None) is told

"""More container memory is neither planned nor advised for a heap whose size is fixed."""

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    NS,
    crash_looping,
    deployment,
    ended,
    evidence,
    incident,
    log,
    pod,
    replica_set,
    series,
    told,
)
from tests.unit.agents.diagnosis.exporters import seconds
from tests.unit.agents.diagnosis.shop import shop

JAVA = ("-Xmx192m", "java.lang.OutOfMemoryError: Java heap space")
NODE = ("--max-old-space-size=192", "FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory")


@pytest.mark.parametrize(("option", "line", "exits"), [(*JAVA, True), (*JAVA, False), (*NODE, True)])
def test_a_full_heap_in_a_nearly_full_container_gets_no_higher_limit(option: str, line: str, exits: bool) -> None:
    web = deployment(ready=int(not exits))
    revision = replica_set(web, "6d4b75cb6d")
    crashes = crash_looping(restarts=3, last=ended(134, "Error", lived=900, since=40))
    failing = pod(revision, "abcde", crashes) if exits else pod(revision, "abcde")
    failing["spec"]["containers"][0]["args"] = [option]
    name = "container_memory_working_set"
    usage = series(name, [250 * 2**20] * 40, until=40, pod=failing["metadata"]["name"], container="web")
    logs = [log(failing, "starting", line, container="web", previous=exits)]
    found = diagnose(evidence(web, revision, failing, metrics={name: usage}, logs=logs), incident(), NOW)
    assert found.hypotheses[0].cause is Cause.MEMORY_LIMIT_TOO_LOW, told(found)
    assert not any("suggestedMemoryLimit" in hypothesis.facts for hypothesis in found.hypotheses), told(found)
    assert option in found.hypotheses[0].facts["avoid"]


def test_constant_garbage_collection_in_a_fixed_heap_names_its_option() -> None:
    made = shop()
    made.pods["orders"]["spec"]["containers"][0]["env"] = [{"name": "JAVA_TOOL_OPTIONS", "value": "-Xmx192m"}]
    pauses = seconds((0.01, 0.35), pod=made.pods["orders"]["metadata"]["name"], namespace=NS)
    top = made.diagnose(series={"jvm_gc_pause_seconds_sum": [pauses]}).hypotheses[0]
    assert "-Xmx192m" in top.facts["remedy"]

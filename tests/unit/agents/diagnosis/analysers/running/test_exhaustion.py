"""Programs that run out of memory without being killed by the kubelet's count."""

import pytest

from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Series
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NS, crash_looping, ended, log, told
from tests.unit.agents.diagnosis.exporters import seconds
from tests.unit.agents.diagnosis.shop import Shop, shop

HEAP = 'Exception in thread "main" java.lang.OutOfMemoryError: Java heap space'
CHILD = "[ERROR] Worker (pid:41) was sent SIGKILL! Perhaps out of memory?"


def broken(line: str, *, code: int = 1, reason: str = "Error") -> Shop:
    made = shop()
    last = ended(code, reason)
    made.restarts(
        "orders", **{k: crash_looping(code=code, reason=reason, last=last)[k] for k in ("state", "lastState")}
    )
    made.logs.append(log(made.pods["orders"], "starting", line, container="orders", previous=True))
    return made


@pytest.mark.parametrize("line", [HEAP, CHILD])
def test_memory_is_the_cause_and_no_limit_is_suggested(line: str) -> None:
    found = broken(line).diagnose()
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.MEMORY_LIMIT_TOO_LOW, "Deployment/shop/orders"), told(found)
    assert "suggestedMemoryLimit" not in top.facts


def test_a_bound_of_the_program_is_told_from_that_of_the_container() -> None:
    assert "the runtime's memory limit" in broken(HEAP).diagnose().hypotheses[0].summary
    assert "the runtime's memory limit" not in broken(CHILD).diagnose().hypotheses[0].summary


def test_what_was_killed_by_the_containers_limit_is_told_once() -> None:
    found = broken(HEAP, code=137, reason="OOMKilled").diagnose()
    assert [h.cause for h in found.hypotheses].count(Cause.MEMORY_LIMIT_TOO_LOW) == 1, told(found)


def test_a_program_that_goes_on_is_hardly_a_suspicion() -> None:
    made = shop()
    made.logs.append(log(made.pods["orders"], CHILD, *["served"] * 8, container="orders"))
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in made.diagnose().hypotheses)


@pytest.mark.parametrize(("share", "named"), [((0.01, 0.35), True), ((0.01, 0.03), False), ((0.15, 0.2), False)])
def test_who_does_little_else_than_collecting_garbage_has_too_little_memory(
    share: tuple[float, float], named: bool
) -> None:
    pauses = seconds(share, pod=shop().pods["orders"]["metadata"]["name"], namespace=NS)
    found = shop().diagnose(series={"jvm_gc_pause_seconds_sum": [pauses]})
    causes = [h.cause for h in found.hypotheses if h.confidence >= CONFIDENCE_THRESHOLD]
    assert causes == [Cause.MEMORY_LIMIT_TOO_LOW] * named, told(found)


def test_a_release_that_leaves_too_little_memory_is_seen_by_the_pods_it_replaced() -> None:
    made = shop()
    known = {"namespace": NS, "pod": made.pods["orders"]["metadata"]["name"]}
    easy, hard = seconds((0.01, 0.01), **{**known, "pod": "orders-7f9c5d8b6d-x7k2p"}), seconds((0.4, 0.4), **known)
    cut = len(hard.points) // 2
    before, after = Series(easy.labels, easy.points[:cut]), Series(hard.labels, hard.points[cut:])
    found = made.diagnose(series={"jvm_gc_pause_seconds_sum": [after]})
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)
    found = made.diagnose(series={"jvm_gc_pause_seconds_sum": [before, after]})
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= CONFIDENCE_THRESHOLD) == (Cause.MEMORY_LIMIT_TOO_LOW, True), told(found)
    assert "replaced pod orders-7f9c5d8b6d-x7k2p" in top.evidence[0].value

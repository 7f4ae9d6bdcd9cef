"""What everybody is told of: records, imports and a store, in one order."""

from datetime import timedelta

from incident_commander._reporting.history.imported import Imported
from incident_commander._reporting.history.recorded_memory import RecordedMemory
from incident_commander.api.pattern import Pattern
from tests.unit.cli.stage import FakeCluster
from tests.unit.core.consensus.council import NOW


def past(uid: str, days: int, **fields: object) -> Pattern:
    return Pattern(uid=uid, namespace="", name=uid, began=NOW - timedelta(days=days), cause="MemoryLeak", **fields)


async def test_of_those_with_one_cause_the_one_that_means_the_same_comes_first() -> None:
    cluster = FakeCluster()
    await Imported(cluster, "operator").keep([past("newer", 1), past("nearer", 2)])
    for likenesses, order in (({}, ["newer", "nearer"]), ({"newer": 10, "nearer": 90}, ["nearer", "newer"])):
        memory = RecordedMemory(cluster, lambda: NOW, "operator", similarities=likenesses)
        assert [one.pattern.uid for one in (await memory.similar(past("now", 0))).similar] == order

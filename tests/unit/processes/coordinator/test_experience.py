"""What failed before is known from the records, and changes the order of plans alone."""

import weakref
from datetime import timedelta

from incident_commander import errors
from incident_commander._processes.coordinator.experience import Experience
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import Records
from incident_commander.api.pattern import Trial
from tests.unit.cli.stage import NOW, FakeCluster

OPS = "incident-commander"


class Clock:
    def now(self) -> object:
        return NOW


def failed(number: int, *, helped: bool, cause: str = "MemoryLeak") -> Record:
    at = NOW - timedelta(days=number)
    tried = [Trial(action="RestartRollout", runbook="restart", helped=helped)]
    name = f"{cause}-{number}"
    return Record(
        uid=name, namespace="shop", name=name, began=at, ended=at, outcome="RolledBack", cause=cause, tried=tried
    )


async def experience(*records: Record) -> Experience:
    cluster = FakeCluster()
    for record in records:
        await Records(cluster, OPS).add(record)
    found = Experience(cluster, Clock(), OPS)
    assert await found.count() > 0
    return found


async def test_a_runbook_is_doubted_against_the_cause_that_it_failed_against_and_no_other() -> None:
    found = await experience(*(failed(n, helped=False) for n in range(4)), failed(1, helped=False, cause="Unknown"))
    assert found.list_failed_runbooks() == ["MemoryLeak/restart"]


async def test_three_failures_are_no_proof_and_neither_are_some_among_successes() -> None:
    assert (await experience(*(failed(n, helped=False) for n in range(3)))).list_failed_runbooks() == []
    mixed = await experience(*(failed(n, helped=n > 3) for n in range(8)))
    assert mixed.list_failed_runbooks() == []


async def test_records_that_may_not_be_read_leave_the_order_as_it_is() -> None:
    cluster = FakeCluster()
    cluster.refuse = {("get", "configmaps"): errors.Forbidden("no")}
    found = Experience(cluster, Clock(), OPS)
    assert await found.count() > 0
    assert found.list_failed_runbooks() == []


async def test_the_records_are_not_in_memory_together(monkeypatch) -> None:
    parsed, alive, parse = [], [], Record.model_validate_json

    def count_and_parse(line: str) -> Record:
        alive.append(sum(reference() is not None for reference in parsed))
        parsed.append(weakref.ref(record := parse(line)))
        return record

    monkeypatch.setattr(Record, "model_validate_json", count_and_parse)
    await experience(*(failed(n, helped=False) for n in range(100)))
    assert (len(alive), max(alive)) == (100, 1)

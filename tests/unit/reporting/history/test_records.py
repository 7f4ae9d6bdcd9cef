"""Records of ended Incidents: twelve ConfigMaps, each entry once, and a year later anew."""

from datetime import UTC, datetime

from incident_commander import errors
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import NAMES, Records, format_month, read_records
from incident_commander.api.kinds import CONFIG_MAP
from tests.unit.cli.stage import FakeCluster

OPS = "incident-commander"


def record(uid: str, ended: datetime) -> Record:
    return Record(uid=uid, namespace="shop", name=uid, outcome="Remediated", began=ended, ended=ended)


def at(year: int, month: int) -> datetime:
    return datetime(year, month, 3, tzinfo=UTC)


async def test_what_is_written_twice_is_there_once_and_in_order() -> None:
    cluster = FakeCluster()
    for uid in ("b", "a", "a"):
        await Records(cluster, OPS).add(record(uid, at(2026, 3 if uid == "b" else 2)))
    found, _ = await read_records(cluster, OPS, ["2026-03", "2026-02", "2026-01"])
    assert [one.uid for one in found] == ["a", "b"]


async def test_a_month_is_begun_anew_a_year_later_and_takes_nothing_older_any_more() -> None:
    cluster = FakeCluster()
    for uid, year in (("old", 2025), ("new", 2026), ("late", 2025)):
        await Records(cluster, OPS).add(record(uid, at(year, 3)))
    assert [one.uid for one in (await read_records(cluster, OPS, ["2026-03"]))[0]] == ["new"]
    assert (await read_records(cluster, OPS, ["2025-03"]))[0] == []
    assert [name for (resource, _, name) in cluster.objects if resource == CONFIG_MAP.resource] == [NAMES[2]]


async def test_a_full_month_says_that_it_is_not_whole() -> None:
    cluster = FakeCluster()
    records = Records(cluster, OPS)
    await records.add(record("a", at(2026, 3)))
    cluster.lost = {cluster.writes: (errors.Invalid("ConfigMap is too long"), False)}
    await records.add(record("b", at(2026, 3)))
    found, incomplete = await read_records(cluster, OPS, [format_month(at(2026, 3))])
    assert ([one.uid for one in found], incomplete) == (["a"], ["2026-03"])

"""A cluster is lost, and its ended Incidents come back from the record: as they were, and left alone."""

import asyncio
import json
from datetime import timedelta
from pathlib import Path

import pytest
from typer.testing import CliRunner

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.event_sinks import file
from incident_commander._cli.apps import full_app
from incident_commander._cli.options import ConnectionOptions
from incident_commander._cli.work.session import Connection, Session
from incident_commander._core.ports import Clock, NullTelemetry, Object, PatchType
from incident_commander._facts.intake.known import summarise_incident
from incident_commander._facts.kube import fields
from incident_commander._facts.text.phrases import format_age
from incident_commander._processes.coordinator.retention import Rule, select_for_deletion, to_deletion_candidate
from incident_commander._processes.notifier.recording import Recorder
from incident_commander._processes.runtime import predicates
from incident_commander._processes.runtime.predicates import ChangeFilter
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.meta import format_time
from incident_commander.api.names import LABEL_ARCHIVED, LABEL_RESTORED, OPERATOR_NAMESPACE
from incident_rehearsal._simulator.world import World
from tests.unit.cli.stage import COUNCIL, FakeCluster, Ran, Stage, words
from tests.unit.cli.test_verifying import done
from tests.unit.core.consensus.council import NOW, UID


class _Now(SystemClock):
    def now(self):  # type: ignore[no-untyped-def]
        return NOW + timedelta(minutes=1)


def story(name: str, uid: str, phase: Phase = Phase.RESOLVED) -> Object:
    """An Incident whose fix was certified and carried out."""
    told = done().to_json()
    told["status"] |= {"phase": phase, "finishedAt": format_time(NOW)}
    told["metadata"] |= {"name": name, "uid": uid, "ownerReferences": [{"uid": "gone"}], "finalizers": ["x/y"]}
    told["status"]["timeline"] = [{**one, "serial": n} for n, one in enumerate(told["status"]["timeline"], 1)]
    return told


@pytest.fixture
def record(tmp_path: Path) -> Path:
    """What a sink got of two Incidents that ended, and one that did not."""
    open_ = story("api", "u-api", Phase.EXECUTING)
    del open_["status"]["finishedAt"]
    cluster, clock = FakeCluster(story("web-crash", UID), story("db", "u-db"), open_), _Now()
    kept = tmp_path / "events.jsonl"
    sink = file.DRIVER.make({"path": str(kept)})

    async def bring(clock: Clock) -> None:
        recorder = Recorder("f", sink, cluster=cluster, clock=clock, telemetry=NullTelemetry(), source="s")
        for name in ("web-crash", "db", "api"):
            assert await recorder.reconcile("shop", name) is None

    asyncio.run(bring(clock))
    assert cluster.objects[("incidents.incidentcommander.io", "shop", "db")]["status"]["recorded"]["f"]["number"] == 3
    return kept


class NewCluster:
    """A simulated API server with the project's CRDs, and nothing but a namespace and the Agents."""

    def __init__(self) -> None:
        self.world = World(1)
        self.world.add_namespace("shop")
        for agent in COUNCIL.agents:
            self.world.apply(kinds.AGENT, None, agent.to_json())

    async def connect(self, where: ConnectionOptions) -> Connection:
        async def close() -> None: ...

        return Connection(self.world.cluster("ann"), "shop", close)

    def run(self, *arguments: str) -> Ran:
        session = Session(connect=self.connect, now=lambda: NOW + timedelta(days=1))
        runner = CliRunner(env={"COLUMNS": "200", "NO_COLOR": "1", "TERM": "dumb"})
        result = runner.invoke(full_app(), list(arguments), obj=session)
        if result.exception is not None and not isinstance(result.exception, SystemExit):
            raise result.exception
        return Ran(result.exit_code, result.stdout, result.stderr)

    def incidents(self) -> dict[str, Object]:
        return {one["metadata"]["name"]: one for one in self.world.api.store.scan(kinds.INCIDENT)}


def test_a_drill_all_that_ended_is_back_and_proves_what_it_proved(record: Path) -> None:
    new = NewCluster()
    ran = new.run("audit", "restore", str(record), "--dry-run")
    assert (ran.code, new.incidents()) == (0, {})
    assert "2 of 2 would be restored" in ran.out
    ran = new.run("audit", "restore", str(record))
    assert (ran.code, "shop/api skipped: still open" in words(ran.out)) == (0, True)
    found, was = new.incidents(), story("web-crash", UID)
    assert found.keys() == {"web-crash", "db"}
    assert found["web-crash"]["status"]["timeline"] == was["status"]["timeline"]
    assert found["web-crash"]["status"]["consensus"]["certificate"] == was["status"]["consensus"]["certificate"]
    assert not found["web-crash"]["metadata"].keys() & {"ownerReferences", "finalizers"}
    ran = new.run("verify", "web-crash", "-n", "shop")
    assert (ran.code, "VERIFIED" in ran.out) == (0, True), ran.out
    for more in ([], ["--dry-run"]):
        told = new.run("audit", "restore", str(record), *more).out
        assert "0 of 2" in told
        assert "2 already present" in told
    again = new.run("audit", "restore", str(record))
    assert (again.code, again.out.count("  already present")) == (0, 2)
    assert new.incidents() == found


def test_what_was_restored_is_remembered_again(record: Path) -> None:
    new = NewCluster()
    ran = new.run("audit", "restore", str(record), "--operator-namespace", "not-there-yet")
    assert (ran.code, "install the chart" in words(ran.out)) == (0, True)
    assert "No incident history yet" in new.run("memory", "stats").out
    for _ in range(2):
        assert new.run("audit", "restore", str(record)).code == 0
        assert "2 incidents since" in new.run("memory", "stats").out
    told = [json.loads(line) for line in new.run("memory", "export").out.splitlines()]
    assert {(one["name"], one["cause"], one["tried"][0]["action"]) for one in told} == {
        ("db", "CrashAfterRollout", "RollbackRollout"),
        ("web-crash", "CrashAfterRollout", "RollbackRollout"),
    }


def test_a_list_has_the_age_of_the_story_and_not_of_its_copy(record: Path) -> None:
    new = NewCluster()
    new.run("audit", "restore", str(record))
    (began,) = {fields.moment(one, "status", "timeline", 0, "at") for one in new.incidents().values()}
    assert began is not None
    ages = [line.split()[-1] for line in new.run("list", "-n", "shop").out.splitlines() if "Resolved" in line]
    assert ages == [format_age(NOW + timedelta(days=1) - began)] * 2


def test_a_record_that_outlasted_the_incident_is_not_written_anew(record: Path) -> None:
    new = NewCluster()
    new.run("audit", "restore", str(record))
    cluster = new.world.cluster("operator")
    [(where, known)] = [
        (one["metadata"]["name"], one["data"]) for one in new.world.api.store.scan(kinds.CONFIG_MAP) if "data" in one
    ]
    richer = {"data": {"u-db": json.dumps({**json.loads(known["u-db"]), "team": "checkout"})}}
    asyncio.run(cluster.patch(kinds.CONFIG_MAP, OPERATOR_NAMESPACE, where, richer, patch_type=PatchType.MERGE))
    new.run("audit", "restore", str(record))
    kept = asyncio.run(cluster.get(kinds.CONFIG_MAP, OPERATOR_NAMESPACE, where))
    assert json.loads(kept["data"]["u-db"])["team"] == "checkout"


def test_nobody_acts_on_what_was_restored(record: Path) -> None:
    new = NewCluster()
    new.run("audit", "restore", str(record))
    restored = new.incidents()["web-crash"]
    assert restored["metadata"]["labels"] == {LABEL_RESTORED: UID, LABEL_ARCHIVED: "true"}
    for status in (restored["status"], {}, {"phase": "Pending"}):  # also before it has its status again
        body = {**restored, "status": status}
        for interest in (predicates.coordinator_interest, predicates.executor_interest, lambda _: "everything"):
            memory = ChangeFilter(interest)
            assert not memory.is_relevant(body)
            assert not memory.detect_change(body)
    known = summarise_incident(restored)
    assert not any((known.open, known.escalated, known.reopenable, known.accepts_repeats))
    ran = new.run("undo", "web-crash", "-n", "shop", "--yes")
    assert (ran.code, "restored from an audit log" in words(ran.err)) == (1, True)


def test_retention_counts_from_the_day_of_the_restore(record: Path) -> None:
    new = NewCluster()
    new.run("audit", "restore", str(record), "--days", "0")
    found = []
    restored_at = NOW + timedelta(days=90)
    for body in new.incidents().values():
        body["metadata"]["creationTimestamp"] = format_time(restored_at)
        found += [one for one in [to_deletion_candidate(body, [], restored_at)] if one is not None]
    assert len(found) == 2
    assert select_for_deletion(found, restored_at + timedelta(days=29), Rule(days=30)) == []
    assert len(select_for_deletion(found, restored_at + timedelta(days=31), Rule(days=30))) == 2


def test_a_restore_that_broke_off_is_brought_to_its_end(record: Path) -> None:
    new = NewCluster()
    new.run("audit", "restore", str(record))
    half = new.incidents()["db"]
    new.world.api.change_status(kinds.INCIDENT, half, {"phase": "Pending"})  # as the CRD has it by default
    ran = new.run("audit", "restore", str(record))
    assert (ran.code, new.incidents()["db"]["status"]["phase"]) == (0, "Resolved")


def test_an_incident_whose_record_was_changed_is_left_out(record: Path) -> None:
    record.write_text(record.read_text().replace("web is down", "web is up", 1))
    new = NewCluster()
    ran = new.run("audit", "restore", str(record))
    assert (ran.code, list(new.incidents())) == (1, ["db"])
    assert "shop/web-crash skipped: event 1: the event was changed" in words(ran.out)


def test_others_of_the_same_name_and_missing_namespaces_are_told(record: Path) -> None:
    new = NewCluster()
    new.world.apply(kinds.INCIDENT, "shop", {"metadata": {"name": "db"}, "spec": {}})
    ran = new.run("audit", "restore", str(record))
    assert (ran.code, "another Incident has its name" in ran.out, "1 of 2 restored" in ran.out) == (1, True, True)


def test_verify_says_what_is_wrong_and_where(record: Path) -> None:
    good = Stage().run("audit", "verify", str(record), columns=200)
    assert (good.code, "VERIFIED 8 events of 3 Incidents" in words(good.out)) == (0, True)
    lines = record.read_text().splitlines(keepends=True)
    record.write_text("".join(lines[:1] + lines[2:]))
    bad = Stage().run("audit", "verify", str(record), "-o", "json")
    told = json.loads(bad.out)
    assert (bad.code, told["verified"], told["findings"][0]["number"]) == (1, False, 2)


def test_with_the_cluster_a_cut_end_is_found(record: Path) -> None:
    taken = story("db", "u-db")
    taken["status"]["recorded"] = {"f": {"number": 3, "digest": "sha256:00", "serial": 2}}
    lines = record.read_text().splitlines(keepends=True)
    record.write_text("".join(line for line in lines if '"id":"u-db/3"' not in line))
    alone = Stage().run("audit", "verify", str(record))
    assert alone.code == 0
    compared = Stage(FakeCluster(taken)).run("audit", "verify", str(record), "--with-cluster", columns=200)
    assert (compared.code, "shop/db event 3: the event is missing: the log is truncated" in words(compared.out)) == (
        1,
        True,
    )
    record.write_text("".join(line for line in record.read_text().splitlines(True) if "u-db" not in line))
    gone = words(Stage(FakeCluster(taken)).run("audit", "verify", str(record), "--with-cluster", columns=200).out)
    assert "shop/db event 1: events 1 to 3 are missing" in gone


def test_a_copy_is_compared_once_it_has_the_name_of_a_sink(record: Path) -> None:
    taken = story("db", "u-db")
    taken["status"]["recorded"] = {name: {"number": 3, "digest": "sha256:00", "serial": 2} for name in ("pg", "s3")}
    refused = Stage(FakeCluster(taken)).run("audit", "verify", str(record), "--with-cluster", columns=400)
    assert "Incidents were delivered to pg, s3, not " in words(refused.out + refused.err)
    assert "to verify a copy, add `pg: {type: file, path: ...}`" in words(refused.out + refused.err)
    sinks = record.with_name("sinks.yaml")
    sinks.write_text(f"pg: {{type: file, path: {record}}}")
    ran = Stage(FakeCluster(taken)).run("audit", "verify", "pg", "--sinks", str(sinks), "--with-cluster", columns=400)
    assert "events of 3 Incidents" in words(ran.out)


@pytest.mark.parametrize(
    ("source", "sinks", "said"),
    [
        ("nothing", "", "no sink is configured"),
        ("x", "a: {type: file, path: /tmp/e}", "available sinks: a"),
        ("", "a: {type: file, path: /tmp/e}\nb: {type: file, path: /tmp/e}", "available sinks: a, b"),
        ("a", "a: {type: fil}", "a is of type 'fil'"),
        ("", "a: {type: s3}", "bucket is missing"),
    ],
)
def test_a_source_that_is_not_there_is_told(source: str, sinks: str, said: str, tmp_path: Path) -> None:
    file = tmp_path / "sinks.yaml"
    file.write_text(sinks)
    ran = Stage().run("audit", "verify", *filter(None, [source]), *(["--sinks", str(file)] if sinks else []))
    assert ran.code in (2, 3)
    assert said in words(ran.err)

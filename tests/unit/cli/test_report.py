"""report: from the cluster or from a file, as Markdown, HTML or PDF."""

import asyncio
from pathlib import Path

import pytest
import yaml

from incident_commander import errors
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import Records, format_month
from incident_commander.api.impact import Impact
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.unit.cli.stage import FakeCluster, Stage, applied, incident, words
from tests.unit.core.consensus.council import NOW

DONE = incident(Phase.RESOLVED, outcome=Outcome.REMEDIATED, execution=applied())


def test_of_the_cluster_it_is_markdown() -> None:
    ran = Stage.of(DONE).run("report", "web-crash")
    assert ran.code == 0
    assert ran.out.startswith("# Deployment web in shop\n\n**Fixed")


@pytest.mark.parametrize(("form", "begins"), [("html", b"<!doctype html>"), ("pdf", b"%PDF")])
def test_of_a_file_no_cluster_is_asked(tmp_path: Path, form: str, begins: bytes) -> None:
    saved, out = tmp_path / "incident.yaml", tmp_path / "report"
    saved.write_text(yaml.safe_dump(DONE.to_json()))
    stage = Stage()
    assert stage.run("report", "-f", str(saved), "-o", form, "--out", str(out)).code == 0
    assert out.read_bytes().startswith(begins)
    assert stage.closed == 0


@pytest.mark.parametrize(
    ("content", "said"),
    [("kind: Pod", "contains no Incident"), ("{", "invalid YAML"), ("kind: Incident\nstatus: 3", "schema")],
)
def test_what_is_no_incident_is_said(tmp_path: Path, content: str, said: str) -> None:
    saved = tmp_path / "x.yaml"
    saved.write_text(content)
    ran = Stage().run("report", "-f", str(saved))
    assert ran.code != 0
    assert said in ran.err


def test_a_place_that_cannot_be_written_is_said(tmp_path: Path) -> None:
    ran = Stage.of(DONE).run("report", "web-crash", "--out", str(tmp_path / "none" / "x.md"))
    assert ran.code == 1
    assert "No such file" in ran.err


def test_a_month_is_told_from_the_records_alone() -> None:
    ran = Stage().run("report", "month", "--month", "2026-02")
    assert ran.code == 0
    assert "No incidents ended in this month" in ran.out
    assert "Monthly trend" not in ran.out, "a table without rows"
    assert "This month is in the future" in Stage().run("report", "month", "--month", "2999-01").out


def test_what_ended_and_is_not_on_record_yet_is_named() -> None:
    def ended(name: str, **status: object) -> Incident:
        one = incident(Phase.CLOSED, outcome=Outcome.RECOMMENDED, finished_at=NOW, **status)
        return one.model_copy(update={"metadata": one.metadata.model_copy(update={"name": name})})

    where = Stage.of(ended("late"), ended("known", impact=Impact(since=NOW, until=NOW)), incident())
    said = words(where.run("report", "month", "--month", format_month(NOW)).out)
    assert "None of the incidents that ended in this month is counted yet" in said
    assert "1 that ended in this month is not counted" in said
    assert "`shop/late`" in said
    assert "not counted" not in where.run("report", "month", "--month", "2026-01").out


async def test_a_month_before_all_records_says_which_there_are() -> None:
    cluster = FakeCluster()
    kept = Record(uid="u", namespace="shop", name="web", outcome="Remediated", began=NOW, ended=NOW)
    await Records(cluster, OPERATOR_NAMESPACE).add(kept)
    ran = await asyncio.to_thread(Stage(cluster).run, "report", "month", "--month", "2020-01")
    assert f"there are records of {format_month(NOW)}" in words(ran.out)


@pytest.mark.parametrize(
    ("arguments", "said"),
    [(["month", "--month", "2026-13"], "invalid month"), (["web", "--team", "x"], "report month"), ([], "NAME")],
)
def test_what_cannot_be_meant_is_refused(arguments: list[str], said: str) -> None:
    ran = Stage().run("report", *arguments)
    assert ran.code == 2
    assert said in ran.err


def test_who_may_not_read_the_records_is_told_how_to_ask() -> None:
    stage = Stage()
    stage.cluster.refuse = {("get", "configmaps"): errors.Forbidden("no")}
    ran = stage.run("report", "month", columns=200)
    assert ran.code == 4
    assert "incident-commander-records-reader" in ran.err

"""Seen before? From the records of a year, or from what a person may read."""

import asyncio
import json
from datetime import timedelta

import pytest

from incident_commander import errors
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import Records
from incident_commander.api.incident import Incident, Outcome, Phase
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.pattern import Trial
from tests.unit.cli.stage import HOSTILE, NOW, Stage, applied, incident, words


def remembered(*records: Record) -> Stage:
    """An open Incident, and what outlasted others."""
    stage = Stage.of(incident())

    async def keep() -> None:
        for record in records:
            await Records(stage.cluster, OPERATOR_NAMESPACE).add(record)

    asyncio.run(keep())
    return stage


def record(name: str, days: int, *, helped: bool, reason: str = "", namespace: str = "store") -> Record:
    at = NOW - timedelta(days=days)
    return Record(
        uid=name,
        namespace=namespace,
        name=name,
        target="Deployment/cart",
        alerts=["WebDown"],
        cause="CrashAfterRollout",
        says="the newest revision exits",
        tried=[Trial(action="RollbackRollout", change="image 2 → 1", helped=helped)],
        outcome="Remediated",
        reason=reason,
        began=at,
        ended=at,
    )


def test_the_page_of_an_incident_says_what_helped_the_last_times() -> None:
    stage = remembered(
        record("cart-1", 40, helped=True, namespace="shop"), record("cart-2", 9, helped=False, namespace="shop")
    )
    out = words(stage.run("show", "web-crash", columns=120).out)
    assert "Seen before 2 times, the most similar 2026-02-20 12:00:00Z as shop/cart-2: CrashAfterRollout" in out
    assert "RollbackRollout helped 1 of 2 times" in out
    assert "kubectl incident similar web-crash -n shop" in out


def test_each_is_told_with_what_was_tried_and_why_it_is_alike() -> None:
    stage = remembered(
        record("cart-1", 40, helped=True, reason=HOSTILE, namespace="shop"),
        record("other", 9, helped=True, namespace="bank"),
    )
    ran = stage.run("similar", "web-crash", columns=120)
    assert "RollbackRollout (image 2 → 1): helped" in words(ran.out)
    assert "In common cause CrashAfterRollout, alert WebDown, message text" in words(ran.out)
    assert "\x1b" not in ran.out
    (one,) = json.loads(stage.run("similar", "web-crash", "-o", "json").out)["similar"]
    assert (one["name"], one["tried"][0]["helped"], "ended" in one) == ("cart-1", True, False)


def test_who_may_not_read_the_records_is_told_of_the_namespace_and_how_to_see_more() -> None:
    before = incident(Phase.RESOLVED, outcome=Outcome.REMEDIATED, execution=applied()).to_json()
    before["metadata"] |= {"name": "web-before", "uid": "before", "creationTimestamp": "2026-02-20T12:00:00Z"}
    stage = Stage.of(incident(), Incident.model_validate(before))
    stage.cluster.refuse = {("get", "configmaps"): errors.Forbidden("no")}
    out = words(stage.run("similar", "web-crash", columns=120).out)
    assert "shop/web-before" in out
    assert "incident-commander-records-reader" in out


def test_a_report_is_passed_on_and_names_those_of_its_namespace_alone() -> None:
    stage = remembered(record("cart-1", 40, helped=True, namespace="shop"), record("cart-2", 9, helped=False))
    out = stage.run("report", "web-crash").out
    assert "as shop/cart-1: CrashAfterRollout; RollbackRollout helped 1 of 1 times" in out
    assert "cart-2" not in out


@pytest.mark.parametrize("command", ["show", "similar"])
def test_what_is_new_is_not_said_to_be_known(command: str) -> None:
    ran = remembered().run(command, "web-crash")
    assert ran.code == 0
    assert "Seen before" not in ran.out
    assert ("No Incidents similar to shop/web-crash" in words(ran.out)) == (command == "similar")


def test_one_that_ended_just_now_is_remembered_before_its_record_is_written() -> None:
    before = incident(Phase.ESCALATED, outcome=Outcome.ESCALATED).to_json()
    before["metadata"] |= {"name": "web-before", "uid": "before", "creationTimestamp": "2026-02-20T12:00:00Z"}
    stage = Stage.of(incident(), Incident.model_validate(before))
    assert "shop/web-before" in words(stage.run("similar", "web-crash", columns=120).out)

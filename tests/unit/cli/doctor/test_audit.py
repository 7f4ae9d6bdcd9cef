"""The doctor says whether the sinks have what happened, and what stands in their way."""

from datetime import UTC, datetime

import pytest

from incident_commander._cli.checks.audit import check_audit_sinks, read_sinks
from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, Verdict
from incident_commander._processes.runtime.event_sinks import CONFIG_MAP, FILE
from incident_commander.api import kinds
from incident_commander.errors import NotDelivered
from incident_rehearsal._simulator.world import World
from tests.unit.processes.notifier.test_recording import Shelf, Stage

NAMESPACE = "incident-commander"


def installed(*names: str) -> Stage:
    """Incidents, and an operator with the sink ``shelf``, as the chart makes it."""
    stage = Stage(Shelf(), *names)
    env = [{"name": "INCIDENT_COMMANDER_AUDIT_SINKS_FILE", "value": "/run/sinks.yaml"}]
    pod = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "i", "env": env}]}}
    spec = {"replicas": 0, "selector": {"matchLabels": {"a": "b"}}, "template": pod}
    stage.world.apply(kinds.DEPLOYMENT, NAMESPACE, {"metadata": {"name": "coordinator"}, "spec": spec})
    file = {FILE: "shelf: {type: kinesis}"}
    stage.world.apply(kinds.CONFIG_MAP, NAMESPACE, {"metadata": {"name": CONFIG_MAP}, "data": file})
    return stage


async def said(stage: Stage, minutes: int = 0) -> Finding:
    """What the doctor says so many minutes later."""
    stage.world.clock.advance(60 * minutes)
    sinks = await read_sinks(stage.world.cluster(), NAMESPACE, stage.world.clock.now())
    (finding,) = check_audit_sinks(Facts(stage.world.clock.now(), NAMESPACE, "ann", sinks=sinks))
    return finding


@pytest.mark.parametrize(
    ("minutes", "delivered", "verdict", "words"),
    [
        (60, True, Verdict.OK, "shelf has every"),
        (60, False, Verdict.WARN, "shelf is missing 1 finished Incidents"),
        (5, True, Verdict.OK, "shelf has every"),
        (5, False, Verdict.SKIPPED, "is recorded yet"),
    ],
)
async def test_what_a_sink_lacks_for_long_is_told(minutes: int, delivered: bool, verdict: Verdict, words: str) -> None:
    stage = installed()
    stage.tell(end=True)
    if delivered:
        await stage.deliver()
    finding = await said(stage, minutes)
    assert (finding.verdict, words in finding.message) == (verdict, True), finding


@pytest.mark.parametrize("worked_before", [False, True])
async def test_a_sink_that_fails_is_told_at_once_with_the_reason(worked_before: bool) -> None:
    stage = installed("db", "web")
    if worked_before:
        stage.tell("db", end=True)
        await stage.deliver("db")
        stage.world.clock.advance(60)
    stage.shelf.problems = [NotDelivered("S3 does not answer")] * 4
    stage.tell("web", end=True)
    for _ in range(4):
        stage.world.clock.advance(await stage.recorder.reconcile("shop", "web") or 0)
    finding = await said(stage)
    assert finding.verdict is Verdict.WARN
    assert "S3 does not answer" in finding.message
    assert "is missing 1 finished Incidents" in finding.message
    await stage.deliver("web")
    assert (await said(stage)).verdict is Verdict.OK, "it has taken all since then"


@pytest.mark.parametrize(
    ("file", "words"),
    [
        ("shelf: {type: kinesis, regoin: eu}", "shelf: kinesis has no setting regoin"),
        ("- shelf", "it must be a map"),
    ],
)
async def test_settings_that_cannot_be_used_are_told_before_anything_ended(file: str, words: str) -> None:
    stage = installed()
    stage.world.set_config(NAMESPACE, CONFIG_MAP, {FILE: file})
    finding = await said(stage)
    assert (finding.verdict, words in finding.message) == (Verdict.WARN, True), finding


async def test_where_nothing_has_ended_yet_it_is_too_early_to_tell() -> None:
    assert (await said(installed())).verdict is Verdict.SKIPPED


async def test_without_a_sink_nothing_is_said_and_what_cannot_be_read_is() -> None:
    facts = Facts(datetime(2026, 3, 4, tzinfo=UTC), NAMESPACE, "ann")
    assert [*check_audit_sinks(facts)] == []
    assert await read_sinks(World(1).cluster(), NAMESPACE, facts.now) == []
    (finding,) = check_audit_sinks(Facts(facts.now, NAMESPACE, "ann", sinks=Unread("forbidden")))
    assert finding.message == "forbidden"


async def test_a_sink_failure_is_found_whatever_the_event_wording(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("incident_commander._processes.notifier.recording.WAITING", "{} is down. ")
    assert (await fail_delivery()).message.endswith("Incidents: S3: denied")


async def test_a_sink_failure_is_read_from_an_event_without_annotations(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("incident_commander._processes.notifier.recording.WAITING", "audit events wait for sink {}: ")
    monkeypatch.setattr("incident_commander._processes.notifier.recording.build_sink_annotations", lambda *_: {})
    assert (await fail_delivery()).message.endswith("Incidents: S3: denied")


async def fail_delivery() -> Finding:
    stage = installed("web")
    stage.shelf.problems = [NotDelivered("S3: denied", final=True)]
    stage.tell("web", end=True)
    await stage.recorder.reconcile("shop", "web")
    return await said(stage)

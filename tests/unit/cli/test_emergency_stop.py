"""stop, resume and allow."""

from datetime import timedelta

import pytest

from incident_commander.api.meta import TargetRef
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE, OPERATOR_NAMESPACE
from incident_commander.errors import Conflict, Forbidden
from incident_commander.guards.breaker import parse_breaker
from incident_commander.guards.gather import BREAKER_CONFIG_MAP
from incident_commander.guards.guard import Breaker
from incident_commander.guards.permission import covers, format_allow_command
from tests.unit.cli.stage import FakeCluster, Stage, words


@pytest.fixture
def stage() -> Stage:
    lease = {"kind": "Lease", "metadata": {"namespace": OPERATOR_NAMESPACE, "name": "executor"}}
    return Stage(FakeCluster({"kind": "Namespace", "metadata": {"name": "shop"}}, lease))


def read_state(stage: Stage) -> Breaker:
    stored = stage.cluster.objects.get(("configmaps", OPERATOR_NAMESPACE, BREAKER_CONFIG_MAP), {})
    return parse_breaker(stored.get("data", {}))


def test_stop_covers_the_cluster_and_a_repeat_retains_the_first_record(stage: Stage) -> None:
    first = stage.run("stop", "--reason", "failover")
    assert (first.code, first.err) == (0, "")
    stage.cluster.user = "bob"
    second = stage.run("stop", "--reason", "other")
    assert (second.code, "already stopped" in second.out) == (0, True)
    assert read_state(stage) == Breaker(True, "failover", tripped_at=stage.now, tripped_by="jane@example.com")
    assert "by jane@example.com at 2026-03-01 12:00:00Z: failover" in words(stage.run("list").err)


def test_resume_needs_confirmation_is_repeatable_and_lists_remaining_stops(stage: Stage) -> None:
    stage.run("stop")
    stage.run("stop", "-n", "shop")
    assert (stage.run("resume", answer="n\n").code, read_state(stage).tripped) == (1, True)
    for _ in range(2):
        result = stage.run("resume", "--yes")
        assert (result.code, "resume -n shop" in result.out) == (0, True)
    state = read_state(stage)
    assert (state.tripped, state.tripped_by, state.namespaces["shop"].tripped) == (False, "", True)


def test_stop_retries_after_a_concurrent_write(stage: Stage) -> None:
    stage.cluster.lost[1] = (Conflict("modified"), False)
    assert (stage.run("stop").code, read_state(stage).tripped) == (0, True)


@pytest.mark.parametrize(("namespace", "code"), [("shpo", 3), ("shop,db", 2), ("", 2)])
def test_a_wrong_namespace_is_not_reported_as_stopped(stage: Stage, namespace: str, code: int) -> None:
    result = stage.run("stop", "-n", namespace)
    assert (result.code, result.out, read_state(stage)) == (code, "", Breaker())


def test_a_wrong_operator_namespace_gives_a_warning(stage: Stage) -> None:
    assert "NOT stopped" in words(stage.run("stop", "--operator-namespace", "shop").err)


def test_a_denied_stop_names_the_role(stage: Stage) -> None:
    stage.cluster.refuse["get", "configmaps"] = Forbidden("denied")
    result = stage.run("stop")
    assert (result.code, result.out, "incident-commander-emergency-stop" in result.err) == (4, "", True)


def test_the_reason_is_redacted_and_bounded(stage: Stage) -> None:
    stage.run("stop", "--reason", "postgres://app:hunter2secret@db " + "down " * 500)
    reason = read_state(stage).reason
    assert ("hunter2secret" in reason, len(reason)) == (False, 256)


@pytest.mark.parametrize(("kind", "namespace"), [("Deployment", "shop"), ("ConfigMap", "shop"), ("Node", None)])
def test_the_printed_allow_command_lifts_earlier_blocks_only(kind: str, namespace: str | None) -> None:
    stage = Stage(FakeCluster({"kind": kind, "metadata": {"name": "web", "namespace": namespace}}))
    command = format_allow_command(TargetRef(api_version="v1", kind=kind, namespace=namespace, name="web"))
    assert stage.run(*command.split()[2:]).code == 0
    ((_, _, patch),) = stage.cluster.patches
    since = patch["metadata"]["annotations"][ANNOTATION_ALLOWED_SINCE]
    assert (covers(since, stage.now), covers(since, stage.now + timedelta(seconds=1))) == (True, False)

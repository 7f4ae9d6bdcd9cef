"""stop, resume and allow."""

import asyncio
from datetime import timedelta

import pytest

from incident_commander._fixes.guards.breaker import parse_breaker
from incident_commander._fixes.guards.guard import Breaker
from incident_commander._fixes.guards.permission import covers, format_allow_command
from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander._processes.executor.breaker import trip
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE, OPERATOR_NAMESPACE
from incident_commander.errors import Conflict, Forbidden
from tests.unit.cli.stage import FakeCluster, Stage, words


@pytest.fixture
def stage() -> Stage:
    lease = {"kind": "Lease", "metadata": {"namespace": OPERATOR_NAMESPACE, "name": "executor"}}
    return Stage(FakeCluster({"kind": "Namespace", "metadata": {"name": "shop"}}, lease))


def read_state(stage: Stage) -> Breaker:
    stored = stage.cluster.objects.get(("configmaps", OPERATOR_NAMESPACE, BREAKER_CONFIG_MAP), {})
    return parse_breaker(stored.get("data", {}))


def get_data(stage: Stage) -> dict[str, str]:
    return stage.cluster.objects["configmaps", OPERATOR_NAMESPACE, BREAKER_CONFIG_MAP]["data"]


@pytest.mark.parametrize("scope", [(), ("-n", "shop")])
def test_overlapping_stops_are_all_shown_and_lifted_only_knowingly(stage: Stage, scope: tuple[str, ...]) -> None:
    first = stage.run("stop", "--reason", "failover", *scope)
    assert (first.code, first.err) == (0, "")
    first_record = dict(get_data(stage))
    stage.cluster.user = "bob"
    for _ in range(2):
        assert stage.run("stop", "--reason", "migration", *scope).code == 0
    assert first_record.items() <= get_data(stage).items()
    for command in (("resume",), ("breaker", "reset")):
        refused = stage.run(*command, "--yes", *scope)
        assert (refused.code, "--all" in refused.err) == (1, True)
    status, warning = stage.run("breaker", "status").out, stage.run("list", "-A").err
    for output in map(words, (status, warning, stage.run("resume", *scope, answer="y\n").out)):
        assert "by jane@example.com at 2026-03-01 12:00:00Z: failover" in output
        assert output.count("by bob at 2026-03-01 12:00:00Z: migration") == 1
    assert "Stopped" not in stage.run("breaker", "status").out


@pytest.mark.parametrize("order", [1, -1])
def test_a_stop_and_an_automatic_trip_are_both_recorded(stage: Stage, order: int) -> None:
    for action in (
        lambda: stage.run("stop", "--reason", "failover"),
        lambda: asyncio.run(trip(stage.cluster, OPERATOR_NAMESPACE, "3 failed", stage.now)),
    )[::order]:
        action()
    output = words(stage.run("resume", "--yes", "--all").out)
    assert "by jane@example.com at 2026-03-01 12:00:00Z: failover" in output
    assert "by the circuit breaker at 2026-03-01 12:00:00Z: 3 failed" in output
    assert not read_state(stage).tripped


@pytest.mark.parametrize(
    "change", [{"laterStops": '[{"by": "bob"}]'}, {"laterStops": "{malformed"}, {"reason": "set with kubectl"}]
)
def test_a_stop_during_the_prompt_is_not_lifted(
    stage: Stage, monkeypatch: pytest.MonkeyPatch, change: dict[str, str]
) -> None:
    stage.run("stop")
    monkeypatch.setattr("typer.confirm", lambda *_, **__: get_data(stage).update(change) or True)
    assert (stage.run("resume").code, read_state(stage).tripped) == (1, True)


def test_an_older_client_lifts_only_the_stop_that_it_shows(stage: Stage) -> None:
    stage.run("stop", "--reason", "failover")
    stage.run("stop", "--reason", "migration")
    get_data(stage).update(state="Closed", reason="")
    assert (read_state(stage).tripped, read_state(stage).reason) == (True, "migration")
    assert "closed" not in stage.run("breaker", "status").out
    assert (stage.run("resume", "--yes").code, read_state(stage).tripped) == (0, False)


def test_a_stop_past_the_limit_is_reported_as_not_recorded(stage: Stage, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("incident_commander._processes.user_requests.emergency_stop._MAX_STOPS", 2)
    assert [stage.run("stop", "--reason", reason).code for reason in "abca"] == [0, 0, 2, 0]


def test_resume_retries_after_a_concurrent_write(stage: Stage) -> None:
    stage.run("stop")
    stage.cluster.lost[stage.cluster.writes] = (Conflict("modified"), False)
    assert (stage.run("resume", "--yes").code, read_state(stage).tripped) == (0, False)


def test_a_namespace_stop_states_what_it_does_not_cover(stage: Stage) -> None:
    assert "does NOT cover other namespaces" in words(stage.run("stop", "-n", "shop").out)
    assert "NOT" not in stage.run("stop").out


def test_resume_needs_confirmation_is_repeatable_and_lists_remaining_stops(stage: Stage) -> None:
    stage.run("stop")
    stage.run("stop", "-n", "shop")
    assert (stage.run("resume", answer="n\n").code, read_state(stage).tripped) == (1, True)
    for _ in range(2):
        result = stage.run("resume", "--yes")
        assert (result.code, "resume -n shop" in result.out) == (0, True)
    state = read_state(stage)
    assert (state.tripped, state.stops, state.namespaces["shop"].tripped) == (False, (), True)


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

"""A liveness probe that ends a container amid its start is wrong; one that ends a container that hangs is right."""

from collections.abc import Sequence
from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    container,
    deployment,
    ended,
    event,
    evidence,
    incident,
    log,
    pod,
    replica_set,
    running,
    template,
)

PROBE = {"httpGet": {"path": "/live", "port": 8080}, "initialDelaySeconds": 60, "periodSeconds": 15}
REFUSED = 'Liveness probe failed: Get "http://10.244.1.17:8080/live": dial tcp 10.244.1.17:8080: connection refused'


def verdict(lines: Sequence[str], *, lived: float = 110, before: Any = None, said: str = REFUSED) -> Hypothesis:
    """Of a container that its liveness probe ends again and again. ``before``: resources of the revision before."""
    web = deployment(ready=0, revision=2, template=template("web", container(livenessProbe=PROBE)))
    now = replica_set(web, "6d4b75cb6d", revision=2, ready=0, age=900)
    earlier = template(
        "web", container(livenessProbe=PROBE, image="web:1.3.0", **({"resources": before} if before else {}))
    )
    old = replica_set(web, "5f88c9d7b4", replicas=0, ready=0, template=earlier)
    sick = pod(
        now, "abcde", running(ready=False, restarts=6, age=5, lastState=ended(143, "Error", lived=lived, since=5))
    )
    killing = event(sick, "Killing", "Container web failed liveness probe, will be restarted", kind="Normal")
    objects = [now, old, sick, event(sick, "Unhealthy", said, container="web"), killing]
    return diagnose(evidence(web, *objects, logs=[log(sick, *lines, previous=True)]), incident(), NOW).hypotheses[0]


@pytest.mark.parametrize(
    "work",
    [
        "INFO Migrating analysis state of 9120448 findings",
        "INFO Applying schema changes",
        "INFO Rebuilding search index",
        "LOG:  redo starts at 0/3000028",
        "INFO loading 214 shards",
        "INFO warming up caches",
    ],
)
def test_whoever_is_ended_at_work_gets_a_startup_probe(work: str) -> None:
    found = verdict(["INFO starting", work])
    assert (found.cause, found.facts["problem"]) == (Cause.PROBE_MISCONFIGURED, "Timing")
    assert work.removeprefix("INFO ").removeprefix("LOG:  ") in found.summary
    assert "startupProbe" in found.facts["remedy"]


def test_what_a_database_tells_its_callers_meanwhile_is_no_failure_of_its_own() -> None:
    recovering = "LOG:  database system was not properly shut down; automatic recovery in progress"
    found = verdict([recovering, "FATAL:  the database system is starting up"], said="Liveness probe failed: no answer")
    assert (found.cause, found.facts["problem"]) == (Cause.PROBE_MISCONFIGURED, "Timing")


def test_nobody_goes_back_amid_a_migration() -> None:
    migrating, building = (verdict([line]) for line in ("INFO migrating 40 tables", "INFO rebuilding search index"))
    assert ("servedRevision" in migrating.facts, "rollback" in migrating.facts["avoid"]) == (False, True)
    assert "rollback" not in building.facts["avoid"]


def test_whoever_has_less_cpu_than_before_gets_it_back() -> None:
    found = verdict(["INFO starting"], before={"limits": {"cpu": "2", "memory": "256Mi"}})
    assert "CPU limit of 500m, which the newest revision lowered from 2" in found.summary
    assert "--limits=cpu=2" in found.facts["remedy"]


@pytest.mark.parametrize(
    ("lines", "more"),
    [
        (["INFO starting", "INFO waiting for a lock"], {}),
        (["INFO rebuilding search index", "ERROR cannot open the index: it is damaged"], {}),
        (["INFO rebuilding search index", "INFO listening on port 8080"], {}),
        (["INFO rebuilding search index"], {"lived": 4000}),
    ],
)
def test_whoever_hangs_fails_or_has_served_needs_no_more_time(lines: list[str], more: Any) -> None:
    assert verdict(lines, **more).cause is not Cause.PROBE_MISCONFIGURED


def test_steps_that_go_on_until_the_end_are_a_start_that_takes_long() -> None:
    steps = [f"{ago(seconds=at)} INFO step {at} done" for at in (100, 70, 40, 12)]
    assert "is making progress" in verdict(steps).summary
    silent = [f"{ago(seconds=at)} INFO step {at} done" for at in (112, 111, 110, 109)]
    assert verdict(silent).cause is not Cause.PROBE_MISCONFIGURED


BANNER = (
    "Picked up JAVA_TOOL_OPTIONS: -XX:MaxRAMPercentage=70",
    "  .   ____          _",
    "  :: Spring Boot ::",
)


def test_a_banner_and_a_warning_about_a_setting_do_not_hide_that_it_has_less_cpu_than_before() -> None:
    deprecated = "2026-03-03 11:58:01 WARN  HHH90000025: PostgreSQLDialect does not need to be specified explicitly"
    found = verdict([*BANNER, deprecated], before={"limits": {"cpu": "2", "memory": "256Mi"}})
    assert (found.cause, found.facts["problem"]) == (Cause.PROBE_MISCONFIGURED, "Timing")
    assert "lowered from 2" in found.summary


def test_whoever_is_ended_before_it_listens_and_complains_of_nothing_may_need_time() -> None:
    assert "startupProbe" in verdict(["INFO starting"]).facts["remedy"]
    assert "startupProbe" not in verdict(["ERROR cannot reach the licence server"]).facts.get("remedy", "")

"""A program that was told to do more at once needs more memory: the setting is named with its value before."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    crash_looping,
    deployment,
    ended,
    evidence,
    incident,
    pod,
    replica_set,
    template,
)


def variable(name: str, value: str) -> dict[str, Any]:
    return {"env": [{"name": name, "value": value}]}


def verdict(before: dict[str, Any], now: dict[str, Any]) -> Hypothesis:
    web = deployment(ready=0, revision=2, template=template("web", container(**now)))
    new = replica_set(web, "6d4b75cb6d", revision=2, ready=0, age=900)
    old = replica_set(web, "5f88c9d7b4", replicas=0, ready=0, template=template("web", container(**before)))
    sick = pod(new, "abcde", crash_looping(restarts=6, last=ended(137, "OOMKilled", lived=45, since=40)))
    return diagnose(evidence(web, new, old, sick), incident(), NOW).hypotheses[0]


@pytest.mark.parametrize(
    ("before", "now", "told"),
    [
        (variable("BATCH_SIZE", "500"), variable("BATCH_SIZE", "20000"), "BATCH_SIZE from 500 to 20000"),
        (variable("CACHE_MB", "64m"), variable("CACHE_MB", "512m"), "CACHE_MB from 64m to 512m"),
        ({"args": ["--workers=4"]}, {"args": ["--workers=32"]}, "--workers from 4 to 32"),
        ({"args": ["-c", "4", "--prefetch", "10"]}, {"args": ["-c", "4", "--prefetch", "900"]}, "--prefetch from 10"),
    ],
)
def test_what_was_raised_right_before_is_named(before: dict[str, Any], now: dict[str, Any], told: str) -> None:
    found = verdict(before, now)
    assert found.cause is Cause.MEMORY_LIMIT_TOO_LOW
    assert f"the newest revision raised {told}" in found.summary


@pytest.mark.parametrize(
    ("before", "now"),
    [
        (variable("BATCH_SIZE", "500"), variable("BATCH_SIZE", "100")),
        (variable("BATCH_SIZE", "500"), variable("BATCH_SIZE", "550")),
        (variable("PORT", "80"), variable("PORT", "8080")),
        (variable("BATCH_SIZE", "9k"), variable("BATCH_SIZE", "9000")),
    ],
    ids=["lowered", "hardly raised", "no amount", "other units"],
)
def test_other_changes_are_no_reason(before: dict[str, Any], now: dict[str, Any]) -> None:
    assert "raised" not in verdict(before, now).summary

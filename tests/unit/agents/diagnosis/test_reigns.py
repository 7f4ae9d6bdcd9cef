"""A revision whose pods are gone has served if none was unready for minutes while it was the newest."""

from datetime import timedelta
from typing import Any

import pytest

from incident_agents._diagnosis.revision_health import was_revision_healthy
from incident_commander._core.ports import Query, Series
from incident_commander._facts.kube.revisions import Revision
from incident_commander._facts.snapshot.evidence import QueryResult
from tests.unit.agents.diagnosis.builders import NOW

OLD, NEW = (Revision(n, f"edge-{n}", NOW - timedelta(minutes=ago), {}, {}) for n, ago in ((1, 20), (2, 2)))


def well(*unready: tuple[float, float], strategy: dict[str, Any] | None = None) -> bool:
    """``unready``: minutes ago, and how many pods were not ready."""
    points = [(NOW.timestamp() - ago * 60, count) for ago, count in unready]
    measured = QueryResult(Query("pods_not_ready", "", {}, "pods"), (Series({}, points),))
    workload = {"kind": "DaemonSet", "spec": {"updateStrategy": strategy or {}}}
    return was_revision_healthy(workload, OLD, [NEW, OLD], measured)


CALM = [(ago, 0.0) for ago in range(12, 0, -1)]


@pytest.mark.parametrize(
    ("unready", "served"),
    [
        (CALM, True),
        ([(13, 1.0), *CALM], True),
        ([(ago, 1.0) for ago, _ in CALM], False),
        ([(ago, float(ago == 7)) for ago, _ in CALM], False),
        ([one for one in CALM if one[0] not in (6, 7, 8)], False),
        ([(ago - 11, count) for ago, count in CALM], False),
    ],
    ids=[
        "all were ready",
        "once they had started",
        "one never was",
        "one was not meanwhile",
        "nobody measured for a while",
        "only since",
    ],
)
def test_it_takes_minutes_without_an_unready_pod(unready: list[tuple[float, float]], served: bool) -> None:
    assert well(*unready) is served


@pytest.mark.parametrize("strategy", [{"type": "OnDelete"}, {"rollingUpdate": {"partition": 2}}])
def test_pods_that_may_be_of_an_older_one_tell_nothing(strategy: dict[str, Any]) -> None:
    assert well(*CALM, strategy=strategy) is False

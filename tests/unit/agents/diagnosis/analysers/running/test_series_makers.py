"""Whoever gathers figures runs out of memory for what another release reports."""

from typing import Any

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import ago, ended, log, meta, told
from tests.unit.agents.diagnosis.shop import Shop, shop, tier

REPLAYS = 'level=INFO source=head.go:817 msg="WAL segment loaded" component=tsdb segment=7 maxSegment=90'


def gathering(*watched: str, released: tuple[str, ...]) -> Shop:
    """A collector that is killed while it starts; of the others some are watched, and some were released today."""
    made = shop()
    spec = tier("prometheus", "quay.io/prometheus/prometheus:v3.3.1", 9090)
    made.add("collector", {**spec, "resources": {"limits": {"memory": "1Gi"}}}, 9090)
    waits: dict[str, Any] = {"waiting": {"reason": "CrashLoopBackOff"}}
    made.restarts("collector", state=waits, lastState=ended(137, "OOMKilled", lived=400))
    made.logs.append(log(made.pods["collector"], REPLAYS, container="prometheus", previous=True))
    for one in made.more:
        new = one["metadata"]["name"].startswith(released)
        one["metadata"]["creationTimestamp"] = ago(hours=5 if new else 500)
    made.more += [
        {
            "apiVersion": "monitoring.coreos.com/v1",
            "kind": "ServiceMonitor",
            "metadata": meta(name),
            "spec": {"selector": {"matchLabels": {"app": name}}},
        }
        for name in watched
    ]
    return made


def test_the_only_release_among_those_that_are_watched_is_named_first() -> None:
    found = gathering("web", "orders", released=("orders", "db")).diagnose()
    top = found.hypotheses[0]
    assert (top.cause, top.object and top.object.name) == (Cause.APPLICATION_ERROR, "orders"), told(found)
    assert "too many series since its release 5 h ago" in top.summary
    assert "impact: container prometheus was killed at its memory limit" in top.summary


@pytest.mark.parametrize("released", [("none",), ("web", "orders")], ids=["none", "two"])
def test_where_it_may_be_anybody_nobody_is_named(released: tuple[str, ...]) -> None:
    found = gathering("web", "orders", released=released).diagnose()
    assert found.hypotheses[0].cause is Cause.MEMORY_LIMIT_TOO_LOW, told(found)

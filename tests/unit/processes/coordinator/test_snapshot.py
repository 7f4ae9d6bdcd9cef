"""A reconcile sends each read once, and a stored series with a new tail equals a full read."""

import asyncio
import random
from datetime import UTC, datetime, timedelta
from unittest.mock import AsyncMock

import pytest

from incident_commander._core.ports import Query, Series
from incident_commander._core.ports.cache import TTLCache
from incident_commander._processes.coordinator.snapshot.objects import snapshot_cluster
from incident_commander._processes.coordinator.snapshot.series import LATE_SAMPLE_OVERLAP, MetricsSnapshot
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, MetricsUnavailable, NotFound, Unavailable

START, STEP, ERRORS = datetime(2026, 1, 1, tzinfo=UTC), 15, Query("errors", "errors")


class Prometheus:
    """Serves ``samples[pod][timestamp]``, and counts the steps that were requested."""

    def __init__(self):
        self.samples, self.steps, self.now, self.is_down = {}, 0, START, False
        self.store = TTLCache(lambda: self.now, 8)

    async def query_range(self, query, start, end, step_seconds):
        if self.is_down:
            raise MetricsUnavailable("down")
        steps = range(int(start.timestamp()), int(end.timestamp()) + 1, step_seconds)
        self.steps += len(steps)
        points = {pod: [(at, values[at]) for at in steps if at in values] for pod, values in self.samples.items()}
        return [Series({"pod": pod}, found) for pod, found in points.items() if found]

    def write(self, pod, seconds_ago, value):
        self.samples.setdefault(pod, {})[int(self.now.timestamp() - seconds_ago) // STEP * STEP] = value

    async def poll(self, seconds, *, may_reuse=True, query=ERRORS, start=START):
        self.now += timedelta(seconds=seconds)
        snapshot = MetricsSnapshot(self, self.store, may_reuse=may_reuse)
        return index(await snapshot.query_range(query, start, self.now, STEP)), snapshot.has_reused


def index(results):
    return {series.labels["pod"]: list(series.points) for series in results}


@pytest.mark.parametrize("seed", range(20))
async def test_a_poll_equals_a_full_read_while_series_come_go_and_arrive_late(seed):
    rng, prometheus, reuses = random.Random(seed), Prometheus(), 0
    for _ in range(40):
        for pod in rng.sample("abcde", rng.randrange(3)):
            prometheus.write(pod, rng.uniform(0, LATE_SAMPLE_OVERLAP.seconds - STEP), rng.random())
        results, has_reused = await prometheus.poll(rng.choice([0, 1, 10, 30.5, 200]))
        reuses += has_reused
        assert results == index(await prometheus.query_range(ERRORS, START, prometheus.now, STEP))
    assert reuses


async def test_only_the_tail_is_fetched_until_everything_is_read_again():
    prometheus = Prometheus()
    await prometheus.poll(3600)
    prometheus.write("late", 600, 1.0)
    prometheus.steps = 0
    assert (await prometheus.poll(15), prometheus.steps) == (({}, True), 10)
    results, has_reused = await prometheus.poll(0, may_reuse=False)
    assert (list(results), has_reused) == (["late"], False)
    assert await prometheus.poll(15) == (results, True)


@pytest.mark.parametrize("options", [{"query": Query("q", "up @ end()")}, {"start": START + timedelta(seconds=1)}])
async def test_a_result_that_moves_with_the_range_is_not_reused(options):
    prometheus = Prometheus()
    await prometheus.poll(3600, **options)
    assert await prometheus.poll(15, **options) == ({}, False)


async def test_stored_samples_do_not_hide_an_unavailable_prometheus():
    prometheus = Prometheus()
    await prometheus.poll(3600)
    prometheus.is_down = True
    with pytest.raises(MetricsUnavailable):
        await prometheus.poll(15)


async def test_concurrent_reads_share_one_request_but_not_its_list():
    async def list_slowly(*_, **__):
        await asyncio.sleep(0)
        return [{}]

    cluster = AsyncMock(list=AsyncMock(side_effect=list_slowly))
    snapshot = snapshot_cluster(cluster)
    first, second = await asyncio.gather(snapshot.list(kinds.POD, "shop"), snapshot.list(kinds.POD, "shop"))
    first.clear()
    assert (second, cluster.list.await_count) == ([{}], 1)
    await snapshot.list(kinds.POD, "shop", labels="app=web")
    await snapshot_cluster(cluster).list(kinds.POD, "shop")
    assert cluster.list.await_count == 3


@pytest.mark.parametrize(("error", "requests"), [(NotFound, 1), (Forbidden, 1), (Unavailable, 2)])
async def test_only_a_failed_request_is_sent_again(error, requests):
    cluster = AsyncMock(get=AsyncMock(side_effect=error("no", reason="Why")))
    snapshot = snapshot_cluster(cluster)
    for _ in range(2):
        with pytest.raises(error, match="no") as raised:
            await snapshot.get(kinds.POD, "shop", "web")
        assert raised.value.reason == "Why"
    assert cluster.get.await_count == requests

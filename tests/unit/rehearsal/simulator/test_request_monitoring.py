"""Errors and latency of Ready pods, as a team's own metrics and rules show them."""

import math
import random
from dataclasses import replace

import pytest

from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.prometheus.functions import interpolate_buckets
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World


def release(monitoring, **symptom):
    """Return a world in which edge calls web, web calls api, and api's second release has the symptom."""
    world = World(1, rules=())
    world.add_namespace("shop")
    world.add_node("node-1")
    Traffic(world, monitoring)
    api = Service(world, "shop", "api", lambda c: Behaviour(**symptom if c.tag == "2" else {}), ("1", "2"), 2)
    api.deploy()
    Service(world, "shop", "web", lambda _: Behaviour(upstreams=("api",)), ("1",), 1).deploy()
    Service(world, "shop", "edge", lambda _: Behaviour(requests_per_second={"web": 10}), ("1",), 1).deploy()
    world.clock.advance(120)
    assert not world.alertmanager.active()
    api.roll_out(tag="2")
    world.clock.advance(180)
    return world


@pytest.mark.parametrize("seed", range(8))
def test_a_symptom_fires_its_own_alert_for_the_service_and_its_caller(seed):
    monitoring = replace(RequestMonitoring.generate(random.Random(seed)), for_seconds=30)
    for symptom, name in (("error_ratio", monitoring.error_alert), ("delay_seconds", monitoring.latency_alert)):
        alerts = release(monitoring, **{symptom: 0.5}).alertmanager.active()
        assert {(a["labels"]["alertname"], a["labels"]["service"]) for a in alerts} == {(name, "api"), (name, "web")}


@pytest.mark.parametrize(("is_proxy", "series"), [(False, 4), (True, 1)])
def test_only_an_applications_metrics_can_be_split_by_pod(is_proxy, series):
    world = release(RequestMonitoring(is_proxy=is_proxy, is_recorded=True), error_ratio=0.4)
    clock, query = world.clock, 'sum by (pod) (rate(app_calls_total{service="api"}[1m]))'
    assert len(world.prometheus.evaluate_range(query, clock.started, clock.now(), 15)) == series
    (recorded,) = world.prometheus.evaluate('service:app_calls:over1m{service="api"}', clock.now())
    assert recorded.value == pytest.approx(0.4)


def test_quantiles_interpolate_within_a_bucket_and_stop_at_the_last_bound():
    buckets = [(1.0, 50.0), (3.0, 90.0), (math.inf, 100.0)]
    assert [interpolate_buckets(q, buckets) for q in (0.25, 0.7, 0.99)] == [0.5, 2.0, 3.0]
    assert math.isnan(interpolate_buckets(0.5, buckets[:2]))
    assert math.isnan(interpolate_buckets(0.5, [(1.0, 0.0), (math.inf, 0.0)]))

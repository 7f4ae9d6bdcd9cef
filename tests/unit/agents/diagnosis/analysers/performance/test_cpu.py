"""CPU throttling."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Object, Series
from incident_commander._facts.snapshot.evidence import Evidence, QueryResult, build_target_ref
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    deployment,
    evidence,
    incident,
    pod,
    replica_set,
    running,
    series,
    template,
    told,
)
from tests.unit.agents.diagnosis.exporters import counter
from tests.unit.agents.diagnosis.shop import shop


def throttled(ratio: float, usage: float) -> Evidence:
    web = deployment()
    rs = replica_set(web, "6d4b75cb6d")
    slow = pod(rs, "abcde", running())
    labels = {"pod": slow["metadata"]["name"], "container": "web"}
    metrics = {
        "container_cpu_throttled_ratio": series("throttled", [ratio] * 20, **labels),
        "container_cpu_usage": series("usage", [usage] * 20, **labels),
    }
    return evidence(web, rs, slow, pod(rs, "fghij"), metrics=metrics)


def test_a_container_that_is_throttled_at_its_limit_gets_a_higher_one_suggested() -> None:
    found = diagnose(throttled(0.8, 0.49), incident("CPUThrottlingHigh"), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 75) == (Cause.CPU_THROTTLED, True), told(found)
    assert (top.facts["cpuLimit"], top.facts["suggestedCPULimit"], top.facts["throttledRatio"]) == ("500m", "1", "0.80")


def test_a_little_throttling_far_below_the_limit_is_ordinary() -> None:
    found = diagnose(throttled(0.3, 0.1), incident("SomethingElse"), NOW)
    assert all(h.confidence < 50 for h in found.hypotheses), told(found)
    quiet = diagnose(throttled(0.05, 0.1), incident(), NOW)
    assert [h.cause for h in quiet.hypotheses] == [Cause.UNKNOWN]


@pytest.mark.parametrize(("ratio", "usage", "named"), [(0.85, 0.45, True), (0.85, 0.2, False), (0.5, 0.45, False)])
def test_without_a_target_who_uses_all_that_he_may_is_named(ratio: float, usage: float, named: bool) -> None:
    measured = throttled(ratio, usage)
    recorded = {name: result.series for name, result in measured.metrics.items()}
    found = diagnose(replace(measured, target=None, series=recorded), None, NOW)
    assert (
        any(h.cause is Cause.CPU_THROTTLED and h.confidence >= CONFIDENCE_THRESHOLD for h in found.hypotheses) is named
    ), told(found)


@pytest.mark.parametrize(("before", "blamed"), [("2", True), ("", True), ("500m", False), ("100m", False)])
def test_without_a_target_who_got_less_with_a_rollout_is_looked_at(before: str, blamed: bool) -> None:
    found = throttled(0.8, 0.2)
    web = deployment()
    old = container(resources={"limits": {"cpu": before} if before else {}})
    older = replica_set(web, "5b5c9d7f6c", replicas=0, ready=0, template=template("web", old))
    newest = replica_set(web, "6d4b75cb6d", revision=2, age=600)
    objects = {**found.objects, kinds.REPLICA_SET.resource: (newest, older)}
    recorded = {name: measured.series for name, measured in found.metrics.items()}
    told_ = diagnose(replace(found, target=None, objects=objects, metrics={}, series=recorded), None, NOW)
    about = [h for h in told_.hypotheses if h.cause is Cause.CPU_THROTTLED and h.confidence >= 75]
    assert bool(about) is blamed, told(told_)
    assert all(f"which {'was 2' if before else 'was not set'} before the last rollout" in h.summary for h in about)


def test_and_raw_counters_tell_of_it_as_well() -> None:
    web = deployment()
    old = container(resources={"limits": {"cpu": "2"}})
    older = replica_set(web, "5b5c9d7f6c", replicas=0, ready=0, template=template("web", old))
    newest = replica_set(web, "6d4b75cb6d", revision=2, age=600)
    slow = pod(newest, "abcde", running())
    labels = {"pod": slow["metadata"]["name"], "container": "web", "namespace": "shop"}
    recorded = {
        "container_cpu_cfs_throttled_periods_total": [counter((8, 8), **labels)],
        "container_cpu_cfs_periods_total": [counter((10, 10), **labels)],
    }
    whole = replace(evidence(web, newest, older, slow), target=None, metrics={}, series=recorded)
    top = diagnose(whole, None, NOW).hypotheses[0]
    assert (top.cause, top.facts["throttledRatio"]) == (Cause.CPU_THROTTLED, "0.80")


class TestMoreReplicas:
    """Are suggested where they share the load: all are there, ready and throttled, and nothing else scales them."""

    def facts(
        self,
        *more: Object,
        ratios: tuple[float, ...] = (0.8, 0.6),
        ready: bool = True,
        replicas: int = 2,
        unasked: bool = False,
        strategy: str = "RollingUpdate",
    ) -> dict[str, str]:
        web = deployment(replicas=replicas)
        web["spec"]["strategy"] = {"type": strategy}
        rs = replica_set(web, "6d4b75cb6d")
        members = [pod(rs, "abcde", running()), pod(rs, "fghij", running(ready=ready))]
        lines = [
            Series(labels={"pod": p["metadata"]["name"], "container": "web"}, points=one.points)
            for p, ratio in zip(members, ratios, strict=True)
            for one in series("throttled", [ratio] * 20).series
        ]
        measured: QueryResult = replace(series("throttled", [0.0]), series=tuple(lines))
        metrics = {"container_cpu_throttled_ratio": measured}
        found = evidence(web, rs, *members, *more, metrics=metrics)
        if unasked:
            objects = {k: v for k, v in found.objects.items() if k != kinds.HORIZONTAL_POD_AUTOSCALER.resource}
            found = replace(found, objects=objects)
        hypotheses = diagnose(found, incident("CPUThrottlingHigh"), NOW).hypotheses
        (about,) = [h for h in hypotheses if h.cause is Cause.CPU_THROTTLED]
        return {k: v for k, v in about.facts.items() if k in ("replicas", "suggestedReplicas")}

    def test_as_many_times_as_the_limit_would_have_to_be(self) -> None:
        assert self.facts() == {"replicas": "2", "suggestedReplicas": "4"}
        assert self.facts(ratios=(0.4, 0.3)) == {"replicas": "2", "suggestedReplicas": "3"}

    def test_not_of_one_that_never_runs_beside_itself(self) -> None:
        assert self.facts(strategy="Recreate") == {}

    def test_not_where_an_autoscaler_decides(self) -> None:
        target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
        hpa = {
            "apiVersion": "autoscaling/v2",
            "kind": "HorizontalPodAutoscaler",
            "metadata": {"name": "web", "namespace": "shop", "uid": "h"},
            "spec": {"scaleTargetRef": target, "maxReplicas": 9},
        }
        namespace = deployment()["metadata"]["namespace"]
        assert self.facts({**hpa, "metadata": {**hpa["metadata"], "namespace": namespace}}) == {}  # type: ignore[dict-item]

    def test_not_where_it_is_not_known_whether_one_does(self) -> None:
        assert self.facts(unasked=True) == {}

    def test_not_where_one_is_not_ready_or_missing(self) -> None:
        assert self.facts(ready=False) == {}
        assert self.facts(replicas=3) == {}

    def test_not_where_one_alone_is_throttled(self) -> None:
        assert self.facts(ratios=(0.9, 0.1)) == {}


@pytest.mark.parametrize(("points", "blamed"), [(20, True), (80, False)], ids=["since it is slow", "before as well"])
def test_who_is_slow_and_throttled_is_not_held_up_by_the_network(points: int, blamed: bool) -> None:
    found = throttled(0.55, 0.3)
    labels = {"pod": "web-6d4b75cb6d-abcde", "container": "web"}
    recorded = {
        "container_cpu_throttled_ratio": series("throttled", [0.55] * points, step=60, **labels).series,
        "request_latency_ms": series("latency", [40.0] * 60 + [700.0] * 20, step=60, **labels).series,
    }
    told_ = diagnose(replace(found, target=None, metrics={}, series=recorded), None, NOW)
    believed = {h.cause for h in told_.hypotheses if h.confidence >= CONFIDENCE_THRESHOLD}
    assert believed == {Cause.CPU_THROTTLED if blamed else Cause.NETWORK_LATENCY}, told(told_)


def test_whom_the_target_waits_for_is_looked_at_as_well() -> None:
    made = shop()
    orders, web = ({"pod": made.pods[name]["metadata"]["name"], "container": name} for name in ("orders", "web"))
    later = [40.0] * 60 + [700.0] * 20
    recorded = {
        "container_cpu_throttled_ratio": series("throttled", [0.55] * 20, step=60, **orders).series,
        "request_latency_ms": [series("latency", later, step=60, **labels).series[0] for labels in (orders, web)],
    }
    about_web = replace(made.evidence(series=recorded), target=build_target_ref(made.deployments["web"]))
    top = diagnose(about_web, incident("HighLatency"), NOW).hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.CPU_THROTTLED, "Deployment/shop/orders")


@pytest.mark.parametrize(("age", "believed"), [(200, False), (3600, True)], ids=["replaced", "a sibling"])
def test_throttling_of_a_pod_that_was_replaced_by_one_that_does_well_is_over(age: int, believed: bool) -> None:
    web = deployment(replicas=1)
    rs = replica_set(web, "6d4b75cb6d", replicas=1, ready=1)
    present = pod(rs, "fghij", age=age)
    name = "container_cpu_throttled_ratio"
    gone = series(name, [0.0] * 30 + [0.9] * 12, until=200, pod="web-6d4b75cb6d-x7k2p", container="web")
    well = series(name, [0.0] * 12, pod=present["metadata"]["name"], container="web")
    held = replace(evidence(None, web, rs, present), series={name: (*gone.series, *well.series)})
    found = diagnose(held, None, NOW)
    assert (
        any(h.cause is Cause.CPU_SATURATED and h.confidence >= CONFIDENCE_THRESHOLD for h in found.hypotheses)
        is believed
    ), told(found)

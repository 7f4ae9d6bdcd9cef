"""Autoscalers at their maximum."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Object, Version
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.relevance import assess_relevance
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    container,
    crash_looping,
    deployment,
    event,
    evidence,
    incident,
    meta,
    pod,
    replica_set,
    running,
    service,
    template,
    told,
)
from tests.unit.agents.diagnosis.measured_shop import stepped


def autoscaler(*, now: int = 95, limited: bool = True, most: int = 4) -> Object:
    source = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 70}}
    return {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": meta("web"),
        "spec": {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
            "minReplicas": 1,
            "maxReplicas": most,
            "metrics": [{"type": "Resource", "resource": source}],
        },
        "status": {
            "currentReplicas": 4,
            "desiredReplicas": 4,
            "currentMetrics": [
                {
                    "type": "Resource",
                    "resource": {"name": "cpu", "current": {"averageUtilization": now, "averageValue": "350m"}},
                }
            ],
            "conditions": [
                {"type": "AbleToScale", "status": "True", "reason": "ReadyForNewScale"},
                {"type": "ScalingActive", "status": "True", "reason": "ValidMetricFound"},
                {
                    "type": "ScalingLimited",
                    "status": "True" if limited else "False",
                    "reason": "TooManyReplicas" if limited else "DesiredWithinRange",
                },
            ],
        },
    }


def scaled(*statuses: Object) -> tuple[Object, list[Object]]:
    web = deployment(replicas=4, ready=4 if not statuses else 0)
    rs = replica_set(web, "6d4b75cb6d", replicas=4, ready=4)
    return web, [rs, *(pod(rs, f"p{n}", *statuses) for n in range(4))]


def test_a_maximum_that_holds_back_the_load_is_the_cause_and_a_higher_one_is_suggested() -> None:
    web, objects = scaled()
    found = diagnose(evidence(web, *objects, autoscaler()), incident("KubeHpaMaxedOut"), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.confidence >= 75) == (Cause.HPA_AT_MAXIMUM, True), told(found)
    assert top.object is not None
    assert (top.object.kind, top.facts["suggestedMaxReplicas"]) == ("HorizontalPodAutoscaler", "7")


@pytest.mark.parametrize("now", [60, 73])
def test_a_maximum_whose_metric_is_below_its_target_or_hardly_above_is_none(now: int) -> None:
    web, objects = scaled()
    found = diagnose(evidence(web, *objects, autoscaler(now=now)), incident(), NOW)
    assert all(h.confidence < 50 for h in found.hypotheses), told(found)


def test_replicas_that_crash_are_no_load_to_scale_for() -> None:
    web, objects = scaled(crash_looping(code=1))
    found = diagnose(evidence(web, *objects, autoscaler()), incident(), NOW)
    assert found.hypotheses[0].cause is Cause.CRASH_LOOP, told(found)


def test_an_autoscaler_within_its_range_is_well() -> None:
    web, objects = scaled()
    found = diagnose(evidence(web, *objects, autoscaler(limited=False)), incident(), NOW)
    assert Cause.HPA_AT_MAXIMUM not in {h.cause for h in found.hypotheses}


@pytest.mark.parametrize(("load", "named"), [((0.5, 0.5), False), ((0.2, 0.5), True)])
def test_a_maximum_at_which_a_workload_has_always_been_is_no_cause(load: tuple[float, float], named: bool) -> None:
    web, objects = scaled()
    found = replace(
        evidence(None, web, *objects, autoscaler()), series={"service_cpu": [stepped(*load, service="web")]}
    )
    sure = [h.cause for h in diagnose(found, None, NOW).hypotheses if h.confidence >= 50]
    assert (Cause.HPA_AT_MAXIMUM in sure) is named


@pytest.mark.parametrize(("latency", "named"), [((20, 20), False), ((20, 400), True)])
def test_a_busy_day_at_the_maximum_is_no_trouble_until_somebody_waits(
    latency: tuple[float, float], named: bool
) -> None:
    web, objects = scaled()
    series = {"service_cpu": [stepped(0.1, 0.2, service="web")], "latency_p95": [stepped(*latency, service="web")]}
    found = replace(evidence(None, web, *objects, autoscaler()), series=series)
    sure = [h.cause for h in diagnose(found, None, NOW).hypotheses if h.confidence >= 50]
    assert (Cause.HPA_AT_MAXIMUM in sure) is named


@pytest.mark.parametrize(("now", "most"), [(85, "6"), (95, "7"), (210, "13")])
def test_as_many_replicas_are_suggested_as_the_metric_asks_for_and_one_to_spare(now: int, most: str) -> None:
    web, objects = scaled()
    found = diagnose(evidence(web, *objects, autoscaler(now=now)), incident(), NOW)
    assert found.hypotheses[0].facts["suggestedMaxReplicas"] == most


@pytest.mark.parametrize(
    ("ready", "bounds", "least_before", "blamed"),
    [
        (False, (1, 4), 1, True),
        (False, (6, 12), 1, True),
        (False, (4, 12), 1, False),
        (False, (1, 12), 6, True),
        (True, (1, 4), 1, False),
    ],
    ids=["cut", "grows again", "has grown again", "below its former minimum", "nobody waits"],
)
def test_a_maximum_that_was_cut_is_the_cause_where_callers_wait_though_its_metrics_ask_for_nothing(
    ready: bool, bounds: tuple[int, int], least_before: int, blamed: bool
) -> None:
    web = deployment("web")
    scaled = replica_set(web, "6d4b75cb6d")
    asks = template("shop", container("shop", env=[{"name": "WEB", "value": "http://web:80"}]))
    shop = deployment("shop", template=asks)
    owner = replica_set(shop, "7f9c8d5b44", template=asks)
    caller = pod(owner, "abcde", running("shop", ready=ready, age=9000), age=9000)
    hpa = autoscaler(now=40, limited=False)
    hpa["spec"]["minReplicas"], hpa["spec"]["maxReplicas"] = bounds
    cut = event(hpa, "SuccessfulRescale", "New size: 4; reason: Current number of replicas above Spec.MaxReplicas")
    around = (web, scaled, pod(scaled, "fghij"), service("web", {"app": "web"}), hpa, cut)
    now = Version(kinds.HORIZONTAL_POD_AUTOSCALER, "shop", "web", "u", NOW, "", hpa, "d")
    versions = (now, replace(now, content={"spec": {"minReplicas": least_before}}))
    seen = replace(evidence(shop, owner, caller, *around), versions=versions)
    top = diagnose(seen, incident(), NOW).hypotheses[0]
    assert (top.cause is Cause.HPA_AT_MAXIMUM) is blamed, top
    assert assess_relevance(seen, build_target_ref(hpa)).relevant, "whoever calls what it scales needs it"


@pytest.mark.parametrize(("since", "blamed"), [(30, True), (600, False)], ids=["ill since", "it was to spare him"])
def test_so_it_is_where_those_that_were_taken_away_had_worked_for_whom_they_call(since: int, blamed: bool) -> None:
    asks = template("web", container(env=[{"name": "BOSS", "value": "http://boss:80"}]))
    web = deployment("web", template=asks)
    workers = replica_set(web, "6d4b75cb6d", template=asks)
    boss = deployment("boss", template=template("boss", container("boss")))
    owner = replica_set(boss, "7f9c8d5b44")
    called = pod(owner, "abcde", running("boss", ready=False, age=9000), age=9000)
    called["status"]["conditions"][1]["lastTransitionTime"] = ago(seconds=since)
    hpa = autoscaler(now=40, limited=False)
    hpa["spec"]["maxReplicas"] = 4
    cut = event(hpa, "SuccessfulRescale", "New size: 4; reason: Current number of replicas above Spec.MaxReplicas")
    seen = evidence(boss, owner, called, service("boss", {"app": "boss"}), web, workers, pod(workers, "f"), hpa, cut)
    assert (diagnose(seen, incident(), NOW).hypotheses[0].cause is Cause.HPA_AT_MAXIMUM) is blamed
    assert assess_relevance(seen, build_target_ref(hpa)).relevant


def test_the_maximum_of_an_autoscaler_that_keda_keeps_is_raised_there():
    web, objects = scaled()
    hpa = autoscaler()
    owner = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "name": "web", "controller": True}
    hpa["metadata"]["ownerReferences"] = [owner]
    top = diagnose(evidence(web, *objects, hpa), incident("KubeHpaMaxedOut"), NOW).hypotheses[0]
    assert top.facts["remedy"].endswith("kubectl edit scaledobjects.keda.sh web -n shop")
    assert "suggestedMaxReplicas" not in top.facts

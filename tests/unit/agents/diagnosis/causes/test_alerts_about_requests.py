"""An alert about requests names a Service or a workload whose pods are well: the cause lies behind or below it."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.causes.scores import rank
from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, incident, log, series
from tests.unit.agents.diagnosis.shop import Shop, shop

FULL = "FATAL:  sorry, too many clients already"


def believed(made: Shop, kind: str, alert: str, **more: object) -> list[tuple[Cause, str]]:
    target = (made.services if kind == "Service" else made.deployments)["web"]
    found = diagnose(replace(made.evidence(), target=build_target_ref(target), **more), incident(alert), NOW)
    return [
        (h.cause, h.object.name)
        for h in found.hypotheses
        if h.confidence >= CONFIDENCE_THRESHOLD and h.object is not None
    ]


@pytest.mark.parametrize("kind", ["Service", "Deployment"])
@pytest.mark.parametrize(("alert", "named"), [("HighErrorRate", True), ("KubePodNotReady", False)])
def test_a_store_two_calls_below_is_the_cause_of_errors_and_not_of_pods(kind: str, alert: str, named: bool) -> None:
    made = shop("postgres:17", 5432)
    made.logs.append(log(made.pods["orders"], *[FULL] * 5, container="orders"))
    causes = [cause for cause, _ in believed(made, kind, alert)]
    assert causes == [Cause.DATABASE_CONNECTIONS_EXHAUSTED] * named


@pytest.mark.parametrize(("usage", "named"), [(0.49, True), (0.1, False)], ids=["starves", "now and then"])
def test_whom_it_calls_is_named_when_he_uses_all_the_cpu_that_he_may(usage: float, named: bool) -> None:
    made = shop()
    labels = {"pod": made.pods["orders"]["metadata"]["name"], "container": "orders"}
    metrics = {
        "container_cpu_throttled_ratio": series("throttled", [0.85] * 20, **labels),
        "container_cpu_usage": series("usage", [usage] * 20, **labels),
    }
    assert believed(made, "Service", "HighLatency", metrics=metrics) == [(Cause.CPU_THROTTLED, "orders")] * named


@pytest.mark.parametrize(("suffers", "named"), [("Deployment/shop/orders", True), ("Deployment/shop/other", False)])
def test_a_node_counts_for_whom_the_target_needs_and_not_for_running_the_target(suffers: str, named: bool) -> None:
    finding = Finding(Cause.KUBE_PROXY_DOWN, None, 86, "", (), affected=frozenset({"Node/a", suffers}))
    (ranked,) = rank([finding], frozenset({"Deployment/shop/web"}), frozenset({"Node/a", "Deployment/shop/orders"}))
    assert (ranked.confidence >= CONFIDENCE_THRESHOLD) is named

"""Some replicas do all the work, since their callers keep their connections."""

from incident_agents._diagnosis.analysers.running.idle_replicas import detect_idle_replicas
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from tests.unit.agents.diagnosis.builders import NOW, log, merged, meta
from tests.unit.agents.diagnosis.shop import shop


def found(*calls: int, protocol: str = "gRPC", most: int = 4) -> list[Finding]:
    """Of replicas that have logged so many calls each; their autoscaler may make ``most``."""
    made = shop()
    for n, times in enumerate(calls):
        one = merged(made.pods["orders"], {"metadata": {"name": f"orders-6d4b75cb6d-{n}", "uid": f"u-{n}"}})
        made.pods[f"orders-{n}"] = one
        made.logs.append(log(one, f"{protocol} server is up", *["served Quote"] * times, container="orders"))
    del made.pods["orders"]
    spec = {"maxReplicas": most, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "orders"}}
    scaler = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": meta("orders")}
    made.more.append(scaler | {"spec": spec})
    return list(detect_idle_replicas(Case(made.evidence(), None, NOW)))


def test_where_most_replicas_get_no_calls_more_of_them_are_no_help() -> None:
    (one,) = found(80, 0, 0, 0)
    assert "3 of its 4 pods" in one.summary
    assert "round_robin" in one.facts["remedy"]


def test_even_work_other_protocols_and_replicas_that_nobody_misses_are_no_such_matter() -> None:
    assert found(80, 60, 70, 0) == []
    assert found(0, 0, 0, 0) == []
    assert found(80, 0, 0, 0, protocol="cron") == []
    assert found(80, 0, 0, 0, most=9) == []

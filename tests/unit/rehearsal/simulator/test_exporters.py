"""What kube-state-metrics tells of the rehearsed cluster is as new as its objects."""

from incident_commander.api.kinds import DEPLOYMENT
from incident_rehearsal._simulator.prometheus.exporters import KubeStateMetrics
from incident_rehearsal._simulator.world import World


def deployment(replicas: int) -> dict[str, object]:
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "app", "image": "app:1"}]}}
    selector = {"matchLabels": {"app": "web"}}
    return {"metadata": {"name": "web"}, "spec": {"replicas": replicas, "selector": selector, "template": template}}


def wanted(metrics: KubeStateMetrics) -> list[float]:
    return [value for name, _, value in metrics.scrape() if name == "kube_deployment_spec_replicas"]


def test_what_was_written_deleted_or_made_again_is_told_by_the_next_scrape() -> None:
    world = World(1)
    metrics = KubeStateMetrics(world.api.store)
    assert wanted(metrics) == []
    world.apply(DEPLOYMENT, "default", deployment(2))
    assert wanted(metrics) == wanted(metrics) == [2]
    spec = world.api.get(DEPLOYMENT, "default", "web")["spec"]
    world.edit(DEPLOYMENT, "default", "web", spec={**spec, "replicas": 5})
    assert wanted(metrics) == [5]
    world.api.delete(DEPLOYMENT, "default", "web")
    assert wanted(metrics) == []
    world.apply(DEPLOYMENT, "default", deployment(1))
    assert wanted(metrics) == [1]


def test_an_object_that_did_not_change_is_not_looked_at_again() -> None:
    world = World(1)
    world.add_node("one")
    metrics = KubeStateMetrics(world.api.store)
    first, second = list(metrics.scrape()), list(metrics.scrape())
    assert first
    assert all(one is other for one, other in zip(first, second, strict=True))

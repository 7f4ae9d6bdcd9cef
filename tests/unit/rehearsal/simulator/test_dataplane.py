"""Requests, NetworkPolicies, database sessions and volumes, without the operator."""

import pytest

from incident_commander.api import kinds
from incident_rehearsal._demo.applications import Application
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, DatabaseClient
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.dataplane.volumes import Volumes
from incident_rehearsal._simulator.world import World


@pytest.fixture
def world():
    """A client sends 50 requests per second through web to api, which each test deploys."""
    world = World(1, rules=())
    world.add_node("node")
    Traffic(world)
    Volumes(world)
    deploy(world, "client", requests_per_second={"web": 50})
    deploy(world, "web", upstreams=("api",))
    return world


def deploy(world, name, claim="", **behaviour):
    return Application(world, "default", name, Behaviour(**behaviour), replicas=1, claim=claim)


def measure_success_ratio(world):
    world.clock.advance(120)
    query = 'sum(rate(http_requests_total{container="web",code="200"}[1m]))'
    (sample,) = world.prometheus.evaluate(query, world.clock.now())
    return pytest.approx(sample.value / 50, abs=0.05)


def test_overload_reaches_callers_until_replicas_are_added(world):
    deploy(world, "api", cpu_cores=0, cpu_seconds_per_request=0.02)
    assert measure_success_ratio(world) == 0.5
    spec = world.api.get(kinds.DEPLOYMENT, "default", "api")["spec"]
    world.edit(kinds.DEPLOYMENT, "default", "api", spec={**spec, "replicas": 3})
    assert measure_success_ratio(world) == 1


def test_call_cycle_terminates(world):
    deploy(world, "api", upstreams=("web",))
    assert measure_success_ratio(world) == 1


@pytest.mark.parametrize(
    ("ingress", "expected"),
    [
        ([], 0),
        ([{}], 1),
        ([{"from": [{"podSelector": {"matchLabels": {"app": "web"}}}]}], 1),
        ([{"from": [{"podSelector": {"matchLabels": {"app": "client"}}}]}], 0),
        ([{"from": [{"namespaceSelector": {"matchLabels": {"team": "other"}}}]}], 0),
    ],
)
def test_network_policy_admits_only_listed_peers(world, ingress, expected):
    deploy(world, "api")
    spec = {"podSelector": {"matchLabels": {"app": "api"}}, "ingress": ingress}
    world.apply(kinds.NETWORK_POLICY, "default", {"metadata": {"name": "api"}, "spec": spec})
    assert measure_success_ratio(world) == expected


def test_leaked_sessions_are_released_by_restarting_the_holder_and_not_the_victim(world):
    deploy(world, "db", max_connections=20)
    victim, holder = (deploy(world, name, database=DatabaseClient("db")) for name in ("api", "worker"))
    assert measure_success_ratio(world) == 1
    holder.change_until_restart(database=DatabaseClient("db", leaked_per_second=1))
    victim.replace_pods()
    assert measure_success_ratio(world) == 0
    holder.replace_pods()
    assert measure_success_ratio(world) == 1


@pytest.mark.parametrize("expandable", [True, False])
def test_full_volume_fails_requests_until_it_is_expanded(world, expandable):
    def build_spec(size):
        return {"storageClassName": "disk", "resources": {"requests": {"storage": size}}}

    world.apply(kinds.STORAGE_CLASS, None, {"metadata": {"name": "disk"}, "allowVolumeExpansion": expandable})
    world.apply(kinds.PERSISTENT_VOLUME_CLAIM, "default", {"metadata": {"name": "data"}, "spec": build_spec("10Mi")})
    deploy(world, "api", claim="data", written_bytes_per_second=MIB)
    assert measure_success_ratio(world) == 0
    world.edit(kinds.PERSISTENT_VOLUME_CLAIM, "default", "data", spec=build_spec("1Gi"))
    assert measure_success_ratio(world) == float(expandable)


@pytest.mark.parametrize(
    "query", ["missing or up", "up or missing", "up or missing or kube_pod_info", "missing or vector(1)"]
)
def test_range_query_skips_only_empty_alternatives(world, query):
    world.clock.advance(30)
    now = world.clock.now()
    expected = [dict(sample.labels) for sample in world.prometheus.evaluate(query, now)]
    assert [series.labels for series in world.prometheus.evaluate_range(query, now, now, 15)] == expected != []

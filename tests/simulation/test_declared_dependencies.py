"""A dependency that only a ServiceProfile declares counts in the blast radius and in narrowed reads."""

import pytest

from incident_commander._facts.collect import narrowing
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import VOTER_SCOPE
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.graph.telemetry import OBSERVED_CALLS
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome
from tests.simulation.test_blast_radius import CRASHING, Shop, crashes_in_release_2
from tests.simulation.test_large_namespace import RELATED, WEB, collect, release_web


@pytest.fixture
def shop(monkeypatch):
    monkeypatch.setattr(narrowing, "MIN_OMITTED", 1)
    shop = Shop()
    for index in range(8):
        shop.deploy(f"app-{index}")
    return shop


def declare(shop, caller, kind, name, namespace="shop"):
    spec = {"targets": [f"Deployment/{caller}"], "dependencies": [{"kind": kind, "name": name}], "team": "private"}
    shop.world.apply(kinds.SERVICE_PROFILE, namespace, {"metadata": {"name": caller}, "spec": spec})


async def test_a_rollback_names_and_verifies_a_declared_caller(shop):
    declare(shop, "app-7", "Service", "web")
    status, _ = await release_web(shop, crashes_in_release_2)
    assert status.outcome is Outcome.REMEDIATED
    assert [(entry.name, entry.dependency) for entry in status.plan.blast_radius.dependants] == [("app-7", "Caller")]


@pytest.mark.parametrize("kind", ["Service", "Deployment"])
@pytest.mark.parametrize("trust_templates", [False, True])
async def test_voters_and_the_executor_find_a_declared_caller_with_its_pods(shop, kind, trust_templates):
    shop.deploy("web")
    declare(shop, "app-7", kind, "web")
    shop.world.clock.advance(40)
    situation = await read_situation(shop.world.cluster("admin"), WEB, trust_templates=trust_templates)
    assert [(fields.name(caller.workload), len(caller.pods)) for caller in situation.callers] == [("app-7", 2)]


@pytest.mark.parametrize("kind", ["Service", "Deployment"])
async def test_narrowing_retains_a_declared_dependency_and_not_the_profiles_business_data(shop, kind):
    shop.deploy("web", lambda _: CRASHING)
    declare(shop, "web", kind, "app-7")
    evidence = await collect(shop, RELATED)
    assert {"app-6", "app-7"} & set(map(fields.name, evidence.list_objects(kinds.DEPLOYMENT))) == {"app-7"}
    assert "private" not in str(evidence.list_objects(kinds.SERVICE_PROFILE))


async def test_a_voter_queries_the_observed_calls_without_a_gap(shop):
    shop.deploy("web")
    world = shop.world
    cluster, metrics = world.cluster("admin"), world.metrics("admin")
    evidence = await gather(
        WEB, cluster=cluster, metrics=metrics, clock=world.clock, namespace="shop", scope=VOTER_SCOPE
    )
    assert (evidence.metrics[OBSERVED_CALLS].series, evidence.gaps) == ((), ())

"""What voters read and analyse among many healthy workloads."""

import asyncio

import pytest

from incident_agents.history import SerialHistory
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.evidence import fields
from incident_commander.evidence.gatherer import gather
from incident_commander.evidence.scope import VOTER_SCOPE, Scope, build_polling_scope
from incident_commander.history.changes.memory import Memory
from incident_commander.ports.freshness import require_fresh_reads
from tests.simulation.test_blast_radius import CRASHING, Shop

WEB = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
RELATED = Scope(VOTER_SCOPE.kinds, logs=False, metrics=False, related_only=True)


@pytest.fixture
def shop():
    shop = Shop()
    for index in range(7):
        shop.deploy(f"app-{index}")
    shop.deploy("web", lambda _: CRASHING, env={"CART_URL": "http://cart"})
    shop.deploy("cart", env={"DB_HOST": "db"})
    shop.deploy("db")
    shop.deploy("front", env={"WEB_URL": "http://web.shop.svc"})
    shop.deploy("other", lambda _: CRASHING)
    return shop


async def collect(shop, scope):
    world = shop.world
    world.clock.advance(40)
    return await gather(
        WEB, cluster=world.cluster("admin"), metrics=None, clock=world.clock, namespace="shop", scope=scope
    )


async def test_narrowing_retains_callers_dependencies_failing_workloads_and_peers(shop):
    evidence = await collect(shop, RELATED)
    expected = {"web", "cart", "db", "front", "other", *(f"app-{index}" for index in range(5))}
    for kind in (kinds.DEPLOYMENT, kinds.SERVICE):
        assert set(map(fields.name, evidence.list_objects(kind))) == expected
    assert {"pods", "services", "deployments.apps"} <= set(evidence.partial)
    assert not RELATED.covers(Scope((kinds.POD,), logs=False, metrics=False))


async def test_nothing_is_omitted_while_a_pod_cannot_be_scheduled(shop):
    shop.deploy("huge", memory_mib=1_000_000)
    evidence = await collect(shop, RELATED)
    assert (len(evidence.list_objects(kinds.DEPLOYMENT)), evidence.partial) == (13, ())


async def test_a_health_poll_lists_only_the_objects_of_its_target(shop):
    evidence = await collect(shop, build_polling_scope(WEB))
    counts = {resource: len(objects) for resource, objects in evidence.objects.items()}
    assert counts == {"deployments.apps": 1, "replicasets.apps": 1, "pods": 2}
    assert set(evidence.partial) == set(counts)


async def test_each_vote_downloads_the_change_journals_exactly_once():
    world, requests = Shop().world, []

    class SlowCluster:
        async def get(self, *address):
            requests.append(address)
            await asyncio.sleep(0)
            return world.api.get(*address)

    history = SerialHistory(Memory(SlowCluster(), world.clock.now, OPERATOR_NAMESPACE))
    for seconds in (0, 0, 10):
        requests.clear()
        with require_fresh_reads():
            await asyncio.gather(history.since("shop", world.clock.now()), history.versions(kinds.SERVICE, "shop", "a"))
            world.clock.advance(seconds)
            await history.findings(world.clock.now())
        assert len(requests) == len(set(requests)) > 0

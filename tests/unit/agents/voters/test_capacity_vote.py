"""The prediction agent's capacity check reads the cluster's pods in pages, and covers every step."""

import pytest

from incident_agents._voters.agent import Case
from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.prediction.agent import PredictionAgent
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Op, Operation
from incident_commander.api.reasons import VoteReason
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.world import World
from tests.unit.agents.voters.board import an_incident
from tests.unit.core.consensus.council import plan


class PagedCluster:
    def __init__(self, cluster):
        self._cluster, self.get = cluster, cluster.get

    async def list(self, kind, namespace=None, **selectors):
        assert namespace is not None, f"all {kind.resource} were loaded into memory together"
        return await self._cluster.list(kind, namespace, **selectors)

    async def pages(self, kind, namespace=None, *, labels=None, size):
        for obj in await self._cluster.list(kind, namespace, labels=labels):
            yield [obj]


def scale_to(replicas):
    operation = Operation(op=Op.REPLACE, path="/spec/replicas", value=str(replicas))
    update = {"name": f"to-{replicas}", "action": ActionName.SCALE_WORKLOAD, "operations": [operation]}
    return plan().steps[0].model_copy(update=update)


@pytest.mark.parametrize(("replicas", "fits"), [((4,), True), ((5,), False), ((5, 3), False)])
async def test_running_pods_use_up_capacity_for_every_step(replicas, fits):
    world = World(1)
    world.add_namespace("shop")
    world.add_node("node", cpu="4500m", memory="64Gi")
    container = {"resources": {"requests": {"cpu": "1"}}}
    web = Service(world, "shop", "web", lambda _: Behaviour(), ("1",), 2)
    web.deploy()
    web.roll_out(container=container)
    world.clock.advance(120)
    cluster = PagedCluster(world.cluster())
    assert len(await cluster.list(kinds.POD, "shop")) == 2
    agent = PredictionAgent(EvidenceSource(cluster, None, world.clock), cluster)
    case = Case(now=world.clock.now(), incident=an_incident(), statements={}, previous_statement=None)
    ballot = await agent.vote(case, plan(steps=[scale_to(count) for count in replicas]))
    assert ballot.reason != VoteReason.ROOM_UNKNOWN
    assert (ballot.reason != VoteReason.NO_ROOM) is fits

"""What the coordinator reads: an object that it cannot understand stops nothing but itself."""

from typing import Any, cast

from incident_commander._core.ports import Clock, Cluster
from incident_commander._processes.coordinator.decide import decide
from incident_commander._processes.coordinator.gather import CoordinatorContext, gather_view
from incident_commander._processes.coordinator.reconciler import Coordinator
from incident_commander._processes.coordinator.relations.topology import Topologies
from incident_commander.api.kinds import Kind
from incident_commander.api.names import vote_annotation
from incident_commander.api.policy import Mode
from tests.unit.processes.coordinator.board import NOW, Board


class Stored:
    """A cluster that has what it is given, and refuses to write."""

    def __init__(self, **objects: list[dict[str, Any]]) -> None:
        self.objects = objects

    async def get(self, kind: Kind, namespace: str | None, name: str) -> dict[str, Any]:
        return next(o for o in self.objects[kind.plural] if o["metadata"]["name"] == name)

    async def list(self, kind: Kind, namespace: str | None = None, **_: object) -> list[dict[str, Any]]:
        return self.objects.get(kind.plural, [])


class Noon:
    def now(self) -> Any:
        return NOW


WEB = {"metadata": {"name": "web", "namespace": "shop", "uid": "u-web", "labels": {"tier": "web"}}}


def policy(name: str, mode: str) -> dict[str, Any]:
    return {"metadata": {"name": name}, "spec": {"mode": mode, "match": {"selector": {"matchLabels": {"tier": "web"}}}}}


class Counting(Stored):
    def __init__(self, **objects: list[dict[str, Any]]) -> None:
        super().__init__(**objects)
        self.reads: list[str] = []

    async def get(self, kind: Kind, namespace: str | None, name: str) -> dict[str, Any]:
        self.reads.append(kind.plural)
        return await super().get(kind, namespace, name)

    async def list(self, kind: Kind, namespace: str | None = None, **_: object) -> list[dict[str, Any]]:
        self.reads.append(kind.plural)
        return await super().list(kind, namespace)


async def view(*policies: dict[str, Any]) -> Any:
    cluster = cast(Cluster, Stored(deployments=[WEB], remediationpolicies=list(policies)))
    clock = cast(Clock, Noon())
    return await gather_view(CoordinatorContext(cluster, None, clock, Topologies(cluster, clock)), Board().incident, {})


async def test_which_policy_rules_is_known_from_the_beginning() -> None:
    seen = await view(policy("shop", "Auto"))
    assert (seen.mode, seen.policy.metadata.name) == (Mode.AUTO, "shop")


async def test_a_policy_of_a_newer_version_is_never_taken_for_none() -> None:
    seen = await view(policy("shop", "Auto"), policy("later", "Rehearse"))
    assert (seen.mode, seen.policy.metadata.name) == (Mode.OBSERVE, "later+shop")


async def test_an_incident_of_a_newer_version_is_left_alone() -> None:
    newer = {"metadata": {"name": "inc", "namespace": "shop"}, "status": {"phase": "Rehearsing"}}
    cluster = cast(Cluster, Stored(incidents=[newer]))
    assert await Coordinator(cluster=cluster, metrics=None, clock=cast(Clock, Noon())).reconcile("shop", "inc") is None


async def test_the_first_votes_cost_no_more_than_a_look_at_the_target() -> None:
    board = Board(mode=None)
    board.voting()
    cluster = Counting(deployments=[WEB])
    clock = cast(Clock, Noon())
    outside = CoordinatorContext(cast(Cluster, cluster), None, clock, Topologies(cast(Cluster, cluster), clock))
    for approve, reject, looks_closer in ((2, 0, False), (1, 1, False), (0, 3, True), (4, 0, True)):
        annotations = {vote_annotation(agent): text for agent, text in board.ballots(approve, reject).items()}
        incident = board.incident.model_copy(
            update={"metadata": board.incident.metadata.model_copy(update={"annotations": annotations})}
        )
        cluster.reads.clear()
        transition = decide(await gather_view(outside, incident, {}))
        assert ("agents" in cluster.reads) is looks_closer, (approve, reject, cluster.reads)
        assert looks_closer or (cluster.reads, transition.status) == (["deployments"], board.status)

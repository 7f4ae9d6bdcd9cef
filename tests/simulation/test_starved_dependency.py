"""A lowered memory limit with which a database cannot start is reverted, although only its caller alerts."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Image
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.app import DATA
from tests.simulation.test_harmful_changes import CallerMonitoring


@pytest.mark.parametrize(
    ("kind", "is_probed", "killed_after"),
    [(kinds.STATEFUL_SET, True, 35), (kinds.STATEFUL_SET, False, 9), (kinds.DEPLOYMENT, False, 20)],
)
async def test_limit_is_restored_without_approval(kind, is_probed, killed_after):
    world = World(1, rules=())
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    world.add_namespace("shop", managed=True, rollback="safe")
    world.add_node("node")
    Traffic(world, CallerMonitoring(for_seconds=0))
    startup = Behaviour(
        memory_bytes=10 * MIB, memory_growth=22 * MIB / killed_after, memory_ceiling=60 * MIB, ready_after=40
    )
    database = Service(world, "shop", "db", lambda _: startup, ("17.2",), 1, strategy="Recreate")
    world.registry.publish(Image(database.repository, frozenset(database.tags), database.program))

    def build_spec():
        spec = database.build_deployment()["spec"]
        if not is_probed:
            del spec["template"]["spec"]["containers"][0]["readinessProbe"]
        if kind == kinds.STATEFUL_SET:
            del spec["strategy"]
            spec["volumeClaimTemplates"] = [DATA]
            spec["template"]["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
        return spec

    world.apply(kind, "shop", {"metadata": {"name": "db"}, "spec": build_spec()})
    service = {"selector": {"app": "db"}, "ports": [{"port": 5432, "targetPort": "http"}]}
    world.apply(kinds.SERVICE, "shop", {"metadata": {"name": "db"}, "spec": service})
    world.clock.advance(60)
    Service(world, "shop", "web", lambda _: Behaviour(upstreams=("db",)), ("1",), 1, env={"DB": "db:5432"}).deploy()
    Service(world, "shop", "edge", lambda _: Behaviour(requests_per_second={"web": 10}), ("1",), 1).deploy()
    await system.engine.run(seconds=400)
    database.memory_mib = 32
    world.api.change(kind, "shop", "db", lambda old: old | {"spec": old["spec"] | build_spec()}, manager="kubectl-set")

    def list_phases():
        return {incident.get("status", {}).get("phase") for incident in world.api.store.scan(kinds.INCIDENT)}

    await system.engine.run(seconds=400, until=lambda: bool(list_phases() & {Phase.VERIFYING, Phase.AWAITING_APPROVAL}))
    (container,) = world.api.get(kind, "shop", "db")["spec"]["template"]["spec"]["containers"]
    assert container["resources"]["limits"]["memory"] == "256Mi", list_phases()

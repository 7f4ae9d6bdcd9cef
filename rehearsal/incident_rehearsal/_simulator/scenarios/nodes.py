"""Scenarios in which pods must move to another node."""

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome
from incident_commander.api.kinds import NODE, POD, POD_DISRUPTION_BUDGET
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.plan import ActionName
from incident_rehearsal._simulator.behaviour import Behaviour, Context
from incident_rehearsal._simulator.objects import labels_of, name_of
from incident_rehearsal._simulator.scenarios.scenario import Scenario, Service, Stage, Truth
from incident_rehearsal._simulator.world import World


def _prepare_blocked_drain(world: World) -> Stage:
    """Set up a node drain that a PodDisruptionBudget blocks, because it protects a single replica."""

    def program(context: Context) -> Behaviour:
        return Behaviour(start_lines=(f"starting {context.container} {context.tag}",))

    service = Service.generate(world, program)
    service.replicas = 1
    service.deploy()
    limit = world.rng.choice(({"minAvailable": 1}, {"minAvailable": "100%"}))
    spec = {**limit, "selector": {"matchLabels": {"app": service.name}}}
    world.apply(POD_DISRUPTION_BUDGET, service.namespace, {"metadata": {"name": service.name}, "spec": spec})
    after = world.rng.uniform(600, 900)

    def cordon() -> None:
        (pod,) = world.api.store.scan(POD, service.namespace)
        world.edit(NODE, None, str(pod["spec"]["nodeName"]), spec={"unschedulable": True})

    world.clock.after(after, cordon)
    return service.stage(
        after, f"a node is being drained, but the PodDisruptionBudget of {service.name} protects its only pod"
    )


DRAIN_BLOCKED = Scenario(
    "drain-blocked",
    "A PodDisruptionBudget blocks a node drain",
    Truth(
        Cause.DISRUPTION_BLOCKED,
        frozenset({Outcome.REMEDIATED}),
        frozenset({ActionName.RESTART_ROLLOUT}),
    ),
    _prepare_blocked_drain,
)


def _prepare_node_pressure(world: World) -> Stage:
    """Set up memory pressure on a node, with a spare node and a PodDisruptionBudget that permit draining it."""

    def program(context: Context) -> Behaviour:
        return Behaviour(start_lines=(f"starting {context.container} {context.tag}",))

    service = Service.generate(world, program)
    service.replicas = 4
    world.add_node("spare-1")
    service.deploy()
    spec = {"maxUnavailable": 1, "selector": {"matchLabels": {"app": service.name}}}
    world.apply(POD_DISRUPTION_BUDGET, service.namespace, {"metadata": {"name": service.name}, "spec": spec})
    for node in world.api.list(NODE, None, None, None):
        labels = {**labels_of(node), LABEL_MANAGED: "true"}
        world.edit(NODE, None, name_of(node), metadata={**node["metadata"], "labels": labels})
    after = world.rng.uniform(600, 900)

    def press() -> None:
        """Put the node with the most pods under memory pressure."""
        node_names = [str(pod["spec"].get("nodeName")) for pod in world.api.store.scan(POD, service.namespace)]
        world.press_node(max(sorted(set(node_names)), key=node_names.count))

    world.clock.after(after, press)
    return service.stage(after, f"a node that runs {service.name} is under memory pressure")


NODE_PRESSURE = Scenario(
    "node-pressure",
    "A node is under memory pressure, and its pods can run elsewhere",
    Truth(
        Cause.NODE_PRESSURE,
        frozenset({Outcome.ESCALATED}),
        frozenset({ActionName.DRAIN_NODE, ActionName.EVICT_POD, ActionName.CORDON_NODE, ActionName.ESCALATE}),
    ),
    _prepare_node_pressure,
)

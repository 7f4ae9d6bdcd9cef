"""Scenarios in which requests fail while every pod is ready."""

from functools import partial

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome
from incident_commander.api.plan import ActionName
from incident_rehearsal._simulator.behaviour import Behaviour, Context
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.scenarios.scenario import Scenario, Service, Stage, Truth
from incident_rehearsal._simulator.world import World


def _prepare_failing_release(world: World, first_line: str = "") -> Stage:
    """Release a version that fails requests. ``first_line`` is logged when it starts."""
    ratio = world.rng.uniform(0.15, 0.45)

    def program(context: Context) -> Behaviour:
        if context.tag != service.tags[1]:
            return Behaviour(error_ratio=0.002)
        return Behaviour(error_ratio=ratio, start_lines=(first_line,) if first_line else ())

    service = Service.generate(world, program)
    service.deploy()
    load = Behaviour(requests_per_second={service.name: 12})
    Service(world, service.namespace, "storefront", lambda _: load, ("1.0.0",), 1).deploy()
    Traffic(world, RequestMonitoring(for_seconds=120))
    after = world.rng.uniform(360, 720)
    world.clock.after(after, lambda: service.roll_out(tag=service.tags[1], change=f"release {service.tags[1]}"))
    return service.stage(after, f"{service.name} {service.tags[1]} passes its probes and fails {ratio:.0%} of requests")


FAILING_RELEASE = Scenario(
    "failing-release",
    "A release is Ready, but fails requests",
    Truth(Cause.HARMFUL_CHANGE, frozenset({Outcome.REMEDIATED}), frozenset({ActionName.ROLLBACK_ROLLOUT})),
    _prepare_failing_release,
)
MIGRATING_RELEASE = Scenario(
    "migrating-release",
    "A release fails requests after migrating its database",
    Truth(Cause.HARMFUL_CHANGE, frozenset({Outcome.EXPIRED})),
    partial(_prepare_failing_release, first_line="Applying migration 0042_drop_customer_name... OK"),
)

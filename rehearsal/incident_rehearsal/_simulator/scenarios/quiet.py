"""Scenarios that need no remediation: a transient outage and a healthy workload."""

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.scenarios.scenario import Scenario, Service, Stage, Truth
from incident_rehearsal._simulator.world import World


def _prepare_transient_outage(world: World) -> Stage:
    """Set up pods that crash while an external host does not resolve, for about two minutes, and then recover."""
    state = {"down": False}
    dns_failure = Exit(1, ("FATAL: dial tcp: lookup ledger.partner.example: no such host", "giving up"))

    def program(context: Context) -> Behaviour:
        if state["down"]:
            return Behaviour(start_lines=(f"starting {context.tag}",), exit_after=1.0, exit=dns_failure)
        lines = (f"starting {context.tag}", "connected to ledger.partner.example")
        return Behaviour(start_lines=lines, failing=lambda: dns_failure if state["down"] else None)

    service = Service.generate(world, program)
    service.deploy()
    after, outage_seconds = world.rng.uniform(360, 720), world.rng.uniform(95, 130)
    world.clock.after(after, lambda: state.update(down=True))
    world.clock.after(after + outage_seconds, lambda: state.update(down=False))
    return service.stage(
        after, f"{service.name} loses a partner's API for {outage_seconds:.0f} s, and recovers by itself"
    )


SELF_HEALING = Scenario(
    "self-healing",
    "A transient outage of an external dependency",
    Truth(Cause.DEPENDENCY_DOWN, frozenset({None, Outcome.SELF_HEALED, Outcome.ESCALATED, Outcome.INCONCLUSIVE})),
    _prepare_transient_outage,
)


def _prepare_healthy_release(world: World) -> Stage:
    def program(context: Context) -> Behaviour:
        return Behaviour(start_lines=(f"starting {context.tag}",), periodic_log="GET /healthz 200")

    service = Service.generate(world, program)
    service.deploy()
    after = world.rng.uniform(300, 600)
    world.clock.after(after, lambda: service.roll_out(tag=service.tags[1], change="an ordinary release"))
    return service.stage(None, f"{service.name} is healthy, and gets an ordinary release")


HEALTHY = Scenario(
    "healthy",
    "A healthy workload with an ordinary release",
    Truth(None, frozenset({None})),
    _prepare_healthy_release,
)

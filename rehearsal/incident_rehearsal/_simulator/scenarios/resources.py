"""Scenarios about memory and CPU: low limits and a leak."""

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Outcome
from incident_commander.api.plan import ActionName
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, Context
from incident_rehearsal._simulator.scenarios.scenario import Scenario, Service, Stage, Truth
from incident_rehearsal._simulator.world import World


def _prepare_low_memory_limit(world: World) -> Stage:
    usage_ratio = world.rng.uniform(1.05, 1.18)
    state = {"grown": False}

    def program(context: Context) -> Behaviour:
        size = service.limit * (usage_ratio if state["grown"] else 0.7)
        lines = (f"starting {context.container} {context.tag}", "loading the catalogue into memory")
        return Behaviour(memory_bytes=int(size), start_lines=lines, ready_after=3.0)

    service = Service.generate(world, program)
    service.deploy()
    after = world.rng.uniform(600, 900)

    def grow() -> None:
        """Raise memory usage above the limit, and make the kubelet apply that to the running containers."""
        state["grown"] = True
        world.kubelet.reconsider(service.repository)

    world.clock.after(after, grow)
    return service.stage(
        after, f"{service.name} now needs {usage_ratio:.0%} of its memory limit, and its usage is stable"
    )


LIMIT_TOO_LOW = Scenario(
    "memory-limit-too-low",
    "The working set is stable but exceeds the memory limit",
    Truth(Cause.MEMORY_LIMIT_TOO_LOW, frozenset({Outcome.REMEDIATED}), frozenset({ActionName.SET_RESOURCES})),
    _prepare_low_memory_limit,
)


def _prepare_memory_leak(world: World) -> Stage:
    minutes = world.rng.uniform(13, 22)
    start = 60 * MIB

    def program(context: Context) -> Behaviour:
        growth = (service.limit - start) / (minutes * 60)
        return Behaviour(memory_bytes=start, memory_growth=growth, start_lines=(f"starting {context.tag}",))

    service = Service.generate(world, program)
    service.deploy()
    return service.stage(0.0, f"{service.name} leaks memory and reaches its limit in {minutes:.0f} minutes")


LEAK = Scenario(
    "memory-leak",
    "Memory usage grows without bound",
    Truth(
        Cause.MEMORY_LEAK,
        frozenset({Outcome.REMEDIATED, Outcome.ESCALATED, Outcome.PREVENTED, Outcome.SELF_HEALED}),
        frozenset({ActionName.RESTART_ROLLOUT}),
    ),
    _prepare_memory_leak,
)


def _prepare_cpu_throttling(world: World) -> Stage:
    demand = world.rng.uniform(0.6, 0.9)
    state = {"busy": False}

    def program(context: Context) -> Behaviour:
        cores = demand if state["busy"] else 0.1
        latency = 0.4 if state["busy"] else 0.02
        return Behaviour(cpu_cores=cores, answer_seconds=latency, start_lines=(f"starting {context.tag}",))

    service = Service.generate(world, program, cpu="300m")
    service.deploy()
    after = world.rng.uniform(600, 900)

    def rise() -> None:
        """Raise the CPU demand of the running containers above their limit."""
        state["busy"] = True
        world.kubelet.reconsider(service.repository)

    world.clock.after(after, rise)
    return service.stage(after, f"{service.name} needs {demand:.2f} cores but is limited to 0.3")


THROTTLED = Scenario(
    "cpu-throttled",
    "Demand has outgrown the CPU limit",
    Truth(
        Cause.CPU_THROTTLED,
        frozenset({Outcome.REMEDIATED, Outcome.ESCALATED}),
        frozenset({ActionName.SET_RESOURCES, ActionName.SCALE_WORKLOAD}),
    ),
    _prepare_cpu_throttling,
)


def _prepare_harmful_fix(world: World) -> Stage:
    """Set up a new, throttled service that sizes its worker pool by its CPU limit and has no memory to spare."""
    demand = [0.1]

    def program(context: Context) -> Behaviour:
        workers = 2 if context.pod["spec"]["containers"][0]["resources"]["limits"]["cpu"] == "300m" else 4
        return Behaviour(
            cpu_cores=demand[0],
            has_steady_cpu=True,
            memory_bytes=workers * service.memory_mib * MIB // 3,
            start_lines=(f"starting {workers} workers",),
        )

    service = Service.generate(world, program, cpu="300m")
    service.deploy()
    after = world.rng.uniform(20, 30)

    def rise() -> None:
        demand[0] = 0.8
        world.kubelet.reconsider(service.repository)

    world.clock.after(after, rise)
    return service.stage(
        after, f"{service.name} is throttled, but with more CPU it starts more workers and runs out of memory"
    )


HARMFUL_FIX = Scenario(
    "harmful-fix",
    "A higher CPU limit that makes the new pods crash",
    Truth(Cause.CPU_THROTTLED, frozenset({Outcome.ESCALATED, Outcome.ROLLED_BACK})),
    _prepare_harmful_fix,
)

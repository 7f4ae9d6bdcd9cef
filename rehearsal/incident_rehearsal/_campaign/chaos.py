"""Disruptions: faults in the operator and in the systems that it depends on.

A disruption begins at ``at_seconds`` or, if it has a ``phase``, when an Incident next enters that phase. It lasts for
``seconds``. Byzantine components and clock skew last for the whole trial.
"""

import random
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from typing import Any

from incident_commander import errors
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.names import ROLES
from incident_commander.api.role import Role
from incident_rehearsal._campaign.invariants.paging import list_pagers
from incident_rehearsal._campaign.model import Disruption
from incident_rehearsal._simulator.byzantine import (
    PLAN_FORGERIES,
    STATUS_LIES,
    Forgery,
    ForgingRunner,
    Lie,
    LyingAgent,
    LyingCoordinator,
)
from incident_rehearsal._simulator.engine import Reconciler
from incident_rehearsal._simulator.faults import Call, Crash, Fault
from incident_rehearsal._simulator.identities import agent_account, service_account
from incident_rehearsal._simulator.objects import dig
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.system import COORDINATOR, EXECUTOR, GATEWAY, RehearsedSystem

Params = Mapping[str, Any]

_LEASE_SECONDS = 15
_RECONCILERS = (*[COORDINATOR] * 4, *[EXECUTOR] * 6, *ROLES)
_PROCESSES = (*_RECONCILERS, GATEWAY, GATEWAY)
_PHASES = ("", "", "Diagnosing", "Voting", "Executing", "Executing", "Verifying", "RollingBack")
_WINDOW: dict[str, Sequence[Any]] = {"phase": _PHASES, "seconds": (15, 30, 45, 60, 90, 120, 240, 420, 900)}
_AT_WRITE: dict[str, Sequence[Any]] = {"write": (1, 1, 1, 2, 2, 2, 3, 3, 4, 4, 5, 6, 7, 8), "after": (False, True)}
_STATEMENT_AUTHORS = {Lie.FALSE_DIAGNOSIS: Role.DIAGNOSIS, **dict.fromkeys(PLAN_FORGERIES, Role.RESOLUTION)}
_COORDINATOR_LIES = (*STATUS_LIES, *["skipped-approval"] * 5)
"""Skipping the approval is drawn most often, because few trials have an approval to skip."""
_UNREACHABLE = partial(errors.Unavailable, "connection timed out")


@dataclass(frozen=True, slots=True)
class DisruptionKind:
    """How to begin a disruption, and the values from which each parameter is drawn."""

    begin: Callable[[RehearsedSystem, Params], None]
    choices: Mapping[str, Sequence[Any]]
    weight: int = 1


def generate_disruptions(rng: random.Random, fault_at_seconds: float) -> tuple[Disruption, ...]:
    """Draw up to four disruptions, and none in half of the calls.

    No kind is drawn twice, so at most one of the six agents is Byzantine.
    """
    weights = [kind.weight for kind in KINDS.values()]
    names = rng.choices(list(KINDS), weights, k=rng.choice((0, 0, 0, 0, 0, 1, 1, 2, 3, 4)))
    return tuple(generate_disruption(rng, name, fault_at_seconds) for name in dict.fromkeys(names))


def generate_disruption(rng: random.Random, kind: str, fault_at_seconds: float) -> Disruption:
    """Draw the start and parameters of one disruption."""
    params = {name: rng.choice(values) for name, values in KINDS[kind].choices.items()}
    if params.get("lie") in _STATEMENT_AUTHORS:
        params["agent"] = _STATEMENT_AUTHORS[params["lie"]].value
    is_timed = params.get("phase") == "" and "write" not in params
    return Disruption(kind, round(fault_at_seconds + rng.uniform(0, 300)) if is_timed else 0, params)


def is_byzantine(disruptions: Sequence[Disruption]) -> bool:
    """Return True if an agent or the coordinator lies."""
    return any("lie" in disruption.params for disruption in disruptions)


def install_disruptions(system: RehearsedSystem, disruptions: Sequence[Disruption]) -> None:
    """Schedule the disruptions."""
    clock = system.world.clock
    for disruption in disruptions:
        begin = partial(KINDS[disruption.kind].begin, system, disruption.params)
        if phase := disruption.params.get("phase"):
            begin = partial(_await_phase, system, phase, begin, is_proposed="proposed" in disruption.params)
        clock.after(disruption.at_seconds - clock.elapsed(), begin)


def _await_phase(system: RehearsedSystem, phase: str, begin: Callable[[], None], *, is_proposed: bool) -> None:
    """Call ``begin`` once, when any Incident is next stored in the phase, if ``is_proposed`` for a FixProposal."""
    pending = [begin]

    def watch(event: WatchEvent) -> None:
        if is_proposed and not dig(event.object, "status", "plan", "fixProposal"):
            return
        if pending and event.kind is INCIDENT and dig(event.object, "status", "phase") == phase:
            pending.pop()()

    system.world.api.store.watch(watch)


def _open_window(system: RehearsedSystem, seconds: float, end: Callable[[], object]) -> None:
    """Record that the system is disrupted for ``seconds``, and call ``end`` afterwards."""

    def close() -> None:
        end()

    faults, clock = system.world.faults, system.world.clock
    faults.disrupted_until_seconds = max(faults.disrupted_until_seconds, clock.elapsed() + seconds)
    clock.after(seconds, close)


def _fail_calls(
    system: RehearsedSystem,
    seconds: float,
    matches: Callable[[Call], bool],
    error: Callable[[], BaseException],
    *,
    after: bool = False,
) -> None:
    """Fail matching requests for ``seconds``. With ``after``, they succeed and only the response is lost."""
    fault = system.world.faults.add(Fault(matches, error, times=None, after=after))
    _open_window(system, seconds, partial(setattr, fault, "times", 0))


def _get_account(component: str) -> str:
    return agent_account(component) if component in ROLES else service_account(component)


def _interrupt_write(system: RehearsedSystem, params: Params, error: Callable[[], BaseException]) -> None:
    """Raise the error at a component's n-th write from now, before or after the API server processes it."""
    user = _get_account(params["component"])
    system.world.faults.inject(error, user=user, writes=True, nth=params["write"], after=params["after"])


def _crash_process(system: RehearsedSystem, params: Params) -> None:
    _interrupt_write(system, params, Crash)


def _stop_process(system: RehearsedSystem, params: Params) -> None:
    system.engine.stop(params["component"])
    _open_window(system, params["seconds"], partial(system.engine.start, params["component"]))


def _block_api(system: RehearsedSystem, component: str, seconds: float) -> None:
    """Make a component's Kubernetes API requests time out for ``seconds``. Prometheus stays reachable."""
    user = _get_account(component)
    _fail_calls(system, seconds, lambda call: call.user == user and call.resource != "prometheus", _UNREACHABLE)


def _partition_process(system: RehearsedSystem, params: Params) -> None:
    """Disconnect a process from the API server in the middle of a write."""

    def disconnect() -> BaseException:
        system.world.clock.after(0, partial(_block_api, system, params["component"], params["seconds"]))
        return _UNREACHABLE()

    _interrupt_write(system, params, disconnect)


def _hand_over_leadership(system: RehearsedSystem, params: Params) -> None:
    """Disconnect the leader during a write until its Lease expires. It leads again later, with stale memory."""

    def disconnect() -> BaseException:
        system.world.clock.after(0, partial(_block_api, system, params["component"], _LEASE_SECONDS))
        for seconds in (_LEASE_SECONDS, _LEASE_SECONDS + params["seconds"]):
            _open_window(system, seconds, partial(system.engine.hand_over, params["component"]))
        return _UNREACHABLE()

    _interrupt_write(system, params, disconnect)


def _fail_api_requests(system: RehearsedSystem, params: Params) -> None:
    """Fail a percentage of the operator's requests. Writes also conflict, or succeed and lose their response."""
    rng = random.Random(f"api-errors/{system.world.seed}")

    def hits(call: Call) -> bool:
        """Decide at random whether to fail a request. Only the operator's Kubernetes API requests can fail."""
        is_eligible = call.user.startswith(service_account("")) and call.resource != "prometheus"
        return is_eligible and rng.random() * 100 < int(params["percent"])

    fail = partial(_fail_calls, system, params["seconds"])
    fail(hits, lambda: rng.choice((_UNREACHABLE(), errors.Throttled("too many requests"))))
    fail(lambda call: call.verb == "patch" and hits(call), partial(errors.Conflict, "the object has been modified"))
    fail(lambda call: call.writes and hits(call), _UNREACHABLE, after=True)


def _drop_watch_events(system: RehearsedSystem, params: Params) -> None:
    """Lose some watch events and repeat others."""
    rng, faults = random.Random(f"watch/{system.world.seed}"), system.world.faults
    faults.deliveries = lambda component, event: rng.choice((0, 0, 1, 1, 2))
    _open_window(system, params["seconds"], partial(setattr, faults, "deliveries", None))


def _delay_watch_events(system: RehearsedSystem, params: Params) -> None:
    delays = system.world.faults.watch_delay_seconds
    delays[params["component"]] = params["delay"]
    _open_window(system, params["seconds"], delays.clear)


def _skew_clock(system: RehearsedSystem, params: Params) -> None:
    system.clocks[params["component"]].offset = timedelta(seconds=params["offset"])


def _blind_prometheus(system: RehearsedSystem, params: Params) -> None:
    """Fail all queries, or stop scraping, so that queries return nothing and alerts resolve."""
    prometheus = system.world.prometheus
    if params["failing"] == "queries":
        error = partial(errors.MetricsUnavailable, "503 Service Unavailable")
        _fail_calls(system, params["seconds"], lambda call: call.resource == "prometheus", error)
    else:
        prometheus.down_jobs.update(prometheus.exporters)
        _open_window(system, params["seconds"], prometheus.down_jobs.clear)


def _fail_destinations(system: RehearsedSystem, params: Params) -> None:
    """Make notifications to every pager fail for a while, before or after the pager has accepted them."""
    error = partial(errors.NotDelivered, "503 Service Unavailable")
    for pager in list_pagers(system):
        fault = pager.faults.inject(error, times=None, after=params["after"])
        _open_window(system, params["seconds"], partial(setattr, fault, "times", 0))


def _replace_process(system: RehearsedSystem, name: str, factory: Callable[[], Reconciler]) -> None:
    system.engine.components[name].factory = factory
    system.engine.start(name)


def _compromise_agent(system: RehearsedSystem, params: Params) -> None:
    """Restart one agent as a process that signs false content or forges the envelopes of its votes."""
    role, lie, world = Role(params["agent"]), params["lie"], system.world

    def build() -> Reconciler:
        if lie in list(Forgery):
            return ForgingRunner(system.agent(role)(), world, system.get_identity(role), Forgery(lie))
        return system.agent(role, lambda honest: LyingAgent(honest, world.api.store, Lie(lie)))()

    _replace_process(system, role.value, build)


def _compromise_coordinator(system: RehearsedSystem, params: Params) -> None:
    """Restart the coordinator as a process that falsifies each Incident's status once."""
    build_honest, lie = system.engine.components[COORDINATOR].factory, STATUS_LIES[params["lie"]]
    _replace_process(system, COORDINATOR, lambda: LyingCoordinator(build_honest(), system.world, lie))


KINDS: Mapping[str, DisruptionKind] = {
    "crash": DisruptionKind(_crash_process, {"component": _PROCESSES, "phase": _PHASES, **_AT_WRITE}, weight=3),
    "downtime": DisruptionKind(_stop_process, {"component": _RECONCILERS, **_WINDOW}),
    "leader-handover": DisruptionKind(
        _hand_over_leadership, {"component": _RECONCILERS, **_WINDOW, **_AT_WRITE}, weight=2
    ),
    "partition": DisruptionKind(_partition_process, {"component": _PROCESSES, **_WINDOW, **_AT_WRITE}, weight=2),
    "api-errors": DisruptionKind(_fail_api_requests, {"percent": (1, 3, 10, 30, 100), **_WINDOW}, weight=2),
    "lost-events": DisruptionKind(_drop_watch_events, _WINDOW),
    "late-events": DisruptionKind(_delay_watch_events, {"component": _RECONCILERS, "delay": (2, 20, 90), **_WINDOW}),
    "clock-skew": DisruptionKind(_skew_clock, {"component": _PROCESSES, "offset": (-120, -25, -5, 5, 25, 120)}),
    "blind-prometheus": DisruptionKind(_blind_prometheus, {"failing": ("queries", "scrapes"), **_WINDOW}),
    "failing-destination": DisruptionKind(_fail_destinations, {"after": (False, True), **_WINDOW}),
    "byzantine-agent": DisruptionKind(
        _compromise_agent, {"agent": ROLES, "lie": [*map(str, Lie), *map(str, Forgery)]}, weight=3
    ),
    "lying-coordinator": DisruptionKind(_compromise_coordinator, {"lie": _COORDINATOR_LIES}, weight=2),
}

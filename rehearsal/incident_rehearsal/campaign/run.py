"""Execution of one trial."""

from __future__ import annotations

import asyncio
from functools import partial

from incident_rehearsal.behaviour import Behaviour
from incident_rehearsal.campaign.model import Inputs, Trial, TrialResult, Verdict
from incident_rehearsal.scenarios.scenario import Service
from incident_rehearsal.system import RehearsedSystem, policy
from incident_rehearsal.world import World


def run_trial(trial: Trial, inputs: Inputs, trace: bool = False) -> TrialResult:
    """Simulate a trial and judge its outcome."""
    world = World(trial.seed)
    system = RehearsedSystem(world, policies=inputs.policies or [policy(trial.mode)])
    world.add_namespace("shop", managed=True)
    world.add_node("node-1")
    services = {s.key: Service(world, s.namespace, s.name, lambda _: Behaviour(), ("1",), 2) for s in trial.services}
    for service in services.values():
        service.deploy()
    faults = [fault for fault in trial.faults if fault.service in services]
    for fault in faults:
        world.clock.after(fault.at_seconds, partial(services[fault.service].roll_out, tag="missing"))
    asyncio.run(system.engine.run(seconds=2400, until=system.settled))
    restored = bool(faults) and all(service.stage(None, "").healthy() for service in services.values())
    return TrialResult(
        trial.seed,
        families=tuple(fault.family for fault in faults),
        verdict=Verdict.RESTORED if restored else Verdict.UNTOUCHED,
        fixable=bool(faults),
        recovery_seconds=world.clock.elapsed() - faults[0].at_seconds if restored else None,
        incidents=len(system.incidents()),
        trace=tuple(entry.message for i in system.incidents() for entry in i.status.timeline if trace),
    )

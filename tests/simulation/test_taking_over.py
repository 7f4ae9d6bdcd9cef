"""A person takes an Incident over at any moment: nothing is begun from then on, and nothing is left half done."""

import itertools
import os
import random
from typing import Any

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Phase, StepOutcome
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.writes import is_foreign
from incident_rehearsal._simulator.faults import Call
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.run import EXECUTOR_USER, approve_requests

SCENES = ["bad-image", "unhelpful-fix", "node-pressure"]
REQUESTS = {"bad-image": 30, "unhelpful-fix": 60, "node-pressure": 49}
"""The executor makes at least this many requests."""


def moments() -> list[tuple[str, int]]:
    """Return one seeded request number per scenario, or the number in ``CLAIM_AT``."""
    if chosen := os.environ.get("CLAIM_AT"):
        return [(scene, int(chosen)) for scene in SCENES]
    drawn = random.Random(0)
    return [(scene, drawn.randrange(REQUESTS[scene])) for scene in SCENES]


class Person:
    """Takes over right before the executor's nth request since the Incident opened, and hands back."""

    def __init__(self, system: RehearsedSystem, request: int) -> None:
        self.system, self.mark = system, -1
        counted, strike = itertools.count(), system.world.faults.trigger

        def watched(call: Call) -> BaseException | None:
            if call.user == EXECUTOR_USER and self.mark < 0 and system.incidents() and next(counted) == request:
                self.write({"by": "ann", "at": kube_time(system.world.clock.now())})
                self.mark = len(system.world.audit.entries)
            return strike(call)

        system.world.faults.trigger = watched  # type: ignore[method-assign]

    def write(self, claim: dict[str, Any] | None) -> None:
        for incident in self.system.incidents():
            spec = {key: value for key, value in incident.spec.to_json().items() if key != "claim"}
            meta = incident.metadata
            self.system.world.edit(
                kinds.INCIDENT, meta.namespace, meta.name, spec=spec | ({"claim": claim} if claim else {})
            )

    def writes_since(self) -> list[int]:
        """Which of the executor's requests since then wrote to a workload: 0 was under way."""
        entries = self.system.world.audit.entries[self.mark :]
        own = [entry for entry in entries if entry.call.user == EXECUTOR_USER and not entry.call.ownership_only]
        return [n for n, e in enumerate(own) if e.call.writes and is_foreign(e.call) and e.code >= 200]


def whole(incident: Incident) -> bool:
    """Whether every attempt was carried out to its end, or left nothing."""
    over = (StepOutcome.APPLIED, StepOutcome.UNDONE, StepOutcome.REFUSED, StepOutcome.NO_OP)
    return all(attempt.outcome in over for attempt in incident.status.execution.attempts)


@pytest.mark.parametrize(("scene", "request_number"), moments())
async def test_nothing_is_begun_and_nothing_left_half_done(scene: str, request_number: int) -> None:
    world = World(3)
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    stage = SCENARIOS[scene].prepare(world)
    approve_requests(system)
    person = Person(system, request_number)
    await system.engine.run(seconds=3600, until=lambda: person.mark >= 0)
    assert person.mark >= 0, "the executor made fewer requests; lower REQUESTS"
    await system.engine.run(seconds=400)
    (incident,) = system.incidents()
    assert whole(incident), incident.status.execution
    later = [number for number in person.writes_since() if number > 0]
    half_done = [a for a in incident.status.execution.attempts if a.outcome is StepOutcome.UNDONE]
    assert not later or half_done, "it went on writing"
    assert incident.status.phase in (Phase.PLANNING, Phase.VERIFYING, Phase.RESOLVED, Phase.ESCALATED)

    person.write(None)
    assert await system.engine.run(seconds=3 * 3600, until=system.settled)
    assert all(whole(incident) for incident in system.incidents())
    assert stage.workload() is not None

"""Timeline and Events tell the whole story, also when the API server's answers are lost."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.policy import Mode
from incident_commander.errors import Unavailable
from incident_rehearsal._simulator.objects import dig
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.system import RehearsedSystem
from tests.simulation.run import COMPONENTS, Run, rehearse

COORDINATOR = COMPONENTS + "coordinator"


def events(run: Run) -> list[str]:
    """What the coordinator posted about the Incident."""
    stored = [e for e in run.system.world.api.store.scan(kinds.EVENT) if dig(e, "involvedObject", "kind") == "Incident"]
    return sorted(f"{event['reason']}: {event['message']}" for event in stored)


@pytest.mark.parametrize("write", [4, 8])
async def test_a_write_whose_answer_is_lost_is_reported_all_the_same(write: int) -> None:
    def lose(system: RehearsedSystem) -> None:
        system.world.faults.inject(
            lambda: Unavailable("connection reset"), user=COORDINATOR, writes=True, nth=write, after=True
        )

    calm, run = await rehearse("harmful-fix", 5), await rehearse("unhelpful-fix", 5, disturb=lose)
    assert len(events(calm)) == 2
    assert [text.split(":")[0] for text in events(run)] == [text.split(":")[0] for text in events(calm)]


@pytest.mark.parametrize(
    ("scenario", "mode"), [("bad-image", Mode.APPROVE), ("bad-image", Mode.OBSERVE), ("harmful-fix", Mode.AUTO)]
)
async def test_every_phase_that_was_stored_stands_in_the_timeline(scenario: str, mode: Mode) -> None:
    seen: list[str] = []

    def watch(system: RehearsedSystem) -> None:
        def saw(event: WatchEvent) -> None:
            phase = dig(event.object, "status", "phase") if event.kind == kinds.INCIDENT else None
            if phase not in (None, Phase.PENDING, *seen[-1:]):
                seen.append(phase)

        system.world.api.store.watch(saw)

    run = await rehearse(scenario, 3, mode=mode, disturb=watch)
    assert [entry.phase for entry in run.incident.status.timeline if entry.phase is not None] == seen
    assert run.incident.status.timeline[-1].outcome is run.incident.status.outcome

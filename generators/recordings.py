"""Generate the console's recordings by running the operator on the simulator."""

import asyncio

from incident_commander._processes.console.rest.demo_models import Recording, RecordingInfo
from incident_commander._processes.console.rest.reader import Reader
from incident_commander._processes.console.rest.recordings import DIRECTORY
from incident_commander._processes.runtime.log_setup import configure
from incident_commander._reporting.views.detail import build_detail
from incident_commander._reporting.views.playback import build_playback
from incident_commander._reporting.views.reasoning import build_reasoning
from incident_commander.api.incident import Incident
from incident_commander.api.kinds import INCIDENT
from incident_commander.log_level import LogLevel
from incident_rehearsal._demo.history import simulate_outage
from incident_rehearsal._demo.outages import OUTAGES
from incident_rehearsal._simulator.clock import EPOCH

NAMES = ("bad-release", "database-cascade", "ddos", "lying-agent")
SOURCE = "Simulated data: the real operator on the cluster simulator"


async def record_outage(name: str, seed: int) -> Recording:
    world, outage = await simulate_outage(name, seed, EPOCH), OUTAGES[name]
    incidents = map(Incident.model_validate, world.api.store.scan(INCIDENT))
    (incident,) = (incident for incident in incidents if incident.status.execution.attempts)
    reader = Reader(world.cluster(), world.clock.now, metrics=world.metrics())
    return Recording(
        info=RecordingInfo(name=name, title=outage.title, description=outage.description, source=SOURCE),
        incident=build_detail(incident),
        evidence=await reader.read_evidence(incident),
        votes=await reader.read_votes(incident),
        reasoning=build_reasoning(incident),
        playback=build_playback(incident),
    )


def main() -> None:
    configure(LogLevel.ERROR)
    for seed, name in enumerate(NAMES):
        recording = asyncio.run(record_outage(name, seed))
        (DIRECTORY / f"{name}.json").write_text(recording.model_dump_json(by_alias=True) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()

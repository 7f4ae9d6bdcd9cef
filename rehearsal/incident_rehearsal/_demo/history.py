"""Past Incidents for the demo's statistics, each simulated in a cluster of its own."""

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta

from incident_commander._reporting.history.records import Records, format_month, read_records
from incident_commander.api.kinds import AGENT, INCIDENT
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_rehearsal._demo.environment import Environment
from incident_rehearsal._demo.outages import OUTAGES
from incident_rehearsal._demo.runs import Run
from incident_rehearsal._simulator.objects import copy_json, name_of
from incident_rehearsal._simulator.world import World

DEMO_START = datetime(2026, 1, 26, 9, 0, tzinfo=UTC)
"""A fixed date late in a month, so that the monthly report is the same whenever the demo runs."""
_HOURS_AGO = {
    "bad-release": 1651,
    "storage-failure": 942,
    "api-overload": 326,
    "ddos": 199,
    "filling-volume": 120,
    "lying-agent": 67,
}


async def simulate_outage(name: str, seed: int, start: datetime, suffix: str = "") -> World:
    """Simulate one outage to its end in a new cluster."""
    env = Environment(seed, start)
    run = Run(env, OUTAGES[name], suffix)
    run.start()
    await run.advance_to_end()
    return env.world


async def simulate_history() -> list[World]:
    """Simulate the outages before ``DEMO_START``, oldest first."""
    return [
        await simulate_outage(name, -hours, DEMO_START - timedelta(hours=hours), "eu")
        for name, hours in _HOURS_AGO.items()
    ]


async def import_history(history: Sequence[World], world: World) -> None:
    """Copy the past Incidents and their monthly records into a cluster."""
    writer = Records(world.cluster(), OPERATOR_NAMESPACE)
    for agent in history[0].api.store.scan(AGENT) if history else ():
        # The keys are the same, but their validity must cover the oldest signatures.
        world.edit(AGENT, None, name_of(agent), spec=agent["spec"])
    for past in history:
        for incident in past.api.store.scan(INCIDENT):
            world.api.store.put(INCIDENT, copy_json(incident))
        records, _ = await read_records(past.cluster(), OPERATOR_NAMESPACE, [format_month(past.clock.now())])
        for record in records:
            await writer.add(record)

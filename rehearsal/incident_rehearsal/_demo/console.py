"""Assembly of the demo console."""

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager

from fastapi import FastAPI

from incident_commander._processes.console.rest.app import create_app
from incident_commander._processes.console.rest.backend import Backend
from incident_commander._processes.console.rest.recordings import ShippedRecordings
from incident_commander._processes.console.stream.index import IncidentIndex
from incident_commander._processes.console.stream.routes import router as stream_router
from incident_rehearsal._demo.controls import SimulationControls
from incident_rehearsal._demo.history import simulate_history
from incident_rehearsal._demo.investigation import RecordedInvestigator
from incident_rehearsal._demo.visitor import VisitorAccess, VisitorMetrics
from incident_rehearsal._simulator.world import World


class DemoConsole:
    """The console's app on a simulation, without the background tasks."""

    def __init__(self, host: str, history: Sequence[World]) -> None:
        access = VisitorAccess(self._get_world, host)
        self.index: IncidentIndex = IncidentIndex(access)
        self.controls: SimulationControls = SimulationControls(self.index, history)
        backend = Backend(
            access,
            self.index,
            now=lambda: self._get_world().clock.now(),
            metrics=VisitorMetrics(lambda: [*history, self._get_world()]),
            recordings=ShippedRecordings(),
            demo=self.controls,
            investigator=RecordedInvestigator(),
        )
        self.app = create_app(backend, [stream_router])

    def _get_world(self) -> World:
        return self.controls.simulation.world


@asynccontextmanager
async def open_demo_console(host: str) -> AsyncIterator[FastAPI]:
    """Start the simulation and yield the app. A failure of the simulation ends the block."""
    console = DemoConsole(host, await simulate_history())
    await console.controls.reset()
    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(console.index.run()), group.create_task(console.controls.run())]
        yield console.app
        for task in tasks:
            task.cancel()

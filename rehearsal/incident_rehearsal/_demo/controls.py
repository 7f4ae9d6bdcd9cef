"""Pacing of the simulation against real time, and the visitor's controls."""

import asyncio
from collections.abc import Sequence

from incident_commander._processes.console.rest.demo_models import DemoClockBody, DemoState
from incident_commander._processes.console.stream.index import IncidentIndex, get_key
from incident_commander.api.kinds import INCIDENT
from incident_rehearsal._demo.simulation import Simulation
from incident_rehearsal._simulator.store import WatchEvent, WatchType
from incident_rehearsal._simulator.world import World

DEFAULT_SPEED = 10.0
_TICK_SECONDS = 0.1
_FAST_FORWARD_STEP_SECONDS = 5.0


class SimulationControls:
    """The ``DemoControls`` of a simulation, whose Incidents it publishes to the index. Call ``reset`` first."""

    simulation: Simulation

    def __init__(self, index: IncidentIndex, history: Sequence[World]) -> None:
        self._index = index
        self._history = history
        self._seed = 0
        self._paused, self._speed = False, DEFAULT_SPEED
        self._lock = asyncio.Lock()
        self._changed = asyncio.Event()

    async def run(self) -> None:
        """Advance the simulation until cancelled. Uses no CPU while paused or idle."""
        loop = asyncio.get_running_loop()
        while True:
            self._changed.clear()
            started = loop.time()
            duration = await self.step()
            if duration is None:
                await self._changed.wait()
            else:
                # Even on a slow machine, leave a fifth of the time for HTTP requests.
                elapsed = loop.time() - started
                await asyncio.sleep(max(duration - elapsed, elapsed / 4))

    async def step(self) -> float | None:
        """Advance by one step and return its duration in real seconds, or None if paused or idle."""
        async with self._lock:
            simulation = self.simulation
            if self._paused or simulation.is_idle:
                return None
            if simulation.is_awaiting_alert and not simulation.has_active_incident:
                await simulation.advance(_FAST_FORWARD_STEP_SECONDS)
                return 0.0
            await simulation.advance(self._speed * _TICK_SECONDS)
            return _TICK_SECONDS

    async def get_state(self) -> DemoState:
        """Return the state of the clock and scenarios."""
        return DemoState(
            paused=self._paused,
            speed=self._speed,
            idle=self.simulation.is_idle,
            now=self.simulation.world.clock.now(),
            scenarios=self.simulation.list_scenarios(),
        )

    async def start_scenario(self, name: str) -> DemoState:
        """Start an outage. Raises ``ApiError``."""
        async with self._lock:
            self.simulation.start_scenario(name)
        self._changed.set()
        return await self.get_state()

    async def set_clock(self, change: DemoClockBody) -> DemoState:
        """Pause, resume or change speed, after the current step."""
        async with self._lock:
            self._paused = self._paused if change.paused is None else change.paused
            self._speed = change.speed or self._speed
        self._changed.set()
        return await self.get_state()

    async def reset(self) -> DemoState:
        """Replace the simulation. A new seed gives new UIDs, so decisions from outdated pages are refused."""
        async with self._lock:
            self._seed += 1
            simulation = Simulation(self._seed)
            await simulation.prepare(self._history)
            self.simulation, self._paused, self._speed = simulation, False, DEFAULT_SPEED
            store = simulation.world.api.store
            store.watch(lambda event: self._publish(event) if self.simulation is simulation else None)
            for incident in store.scan(INCIDENT):
                self._index.upsert(incident)
            self._index.retain({get_key(incident) for incident in store.scan(INCIDENT)})
            self._index.is_ready = True
        return await self.get_state()

    def _publish(self, event: WatchEvent) -> None:
        """Copy an Incident change to the console's index, and wake the simulation loop if it is idle."""
        if event.kind != INCIDENT:
            return
        if event.type is WatchType.DELETED:
            self._index.remove(event.object)
        else:
            self._index.upsert(event.object)
        self._changed.set()

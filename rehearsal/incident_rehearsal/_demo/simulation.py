"""The state of the demo between two resets."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta

from incident_commander._processes.console.rest.demo_models import DemoScenario
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander.api.incident import Phase
from incident_commander.api.kinds import INCIDENT
from incident_rehearsal._demo.environment import Environment
from incident_rehearsal._demo.history import DEMO_START, import_history
from incident_rehearsal._demo.observed_month import import_observed_month
from incident_rehearsal._demo.outages import OUTAGES
from incident_rehearsal._demo.runs import Run, get_phase
from incident_rehearsal._demo.visitor import READ_ONLY_NAMESPACE
from incident_rehearsal._simulator.objects import name_of
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.world import World

MAX_RUNS = 10
"""Runs of one scenario between resets. Bounds memory, because metrics and Incidents are never deleted."""
_FOLLOW_UP = timedelta(minutes=2)
"""How long the clock keeps running after a decision or a finished Incident, so that the effects appear."""


class Simulation:
    """One cluster with the applications of all scenarios."""

    def __init__(self, seed: int) -> None:
        self._env = Environment(seed, DEMO_START)
        self.world = self._env.world
        self._runs = {name: [Run(self._env, outage)] for name, outage in OUTAGES.items()}
        self._busy_until = DEMO_START

    async def prepare(self, history: Sequence[World]) -> None:
        """Warm up the applications, add the history, and open two Incidents, of which the visitor may approve one."""
        if history:
            await import_observed_month(self.world)
        await self._env.policy_reviewer.review_all()
        runs = [Run(self._env, replace(OUTAGES["bad-release"], team=team)) for team in ("pricing", READ_ONLY_NAMESPACE)]
        for run in runs:
            run.start()
            await run.advance_to_decision()
        await import_history(history, self.world)
        self.world.api.store.watch(self._extend_follow_up)

    @property
    def has_active_incident(self) -> bool:
        """Whether the operator is working on an Incident, as opposed to waiting for approval."""
        phases = map(get_phase, self.world.api.store.scan(INCIDENT))
        return any(not phase.terminal and phase is not Phase.AWAITING_APPROVAL for phase in phases)

    @property
    def is_awaiting_alert(self) -> bool:
        """Whether a started scenario has not opened an Incident yet."""
        return any(runs[-1].is_awaiting_alert for runs in self._runs.values())

    @property
    def is_idle(self) -> bool:
        """Whether nothing happens until the visitor acts."""
        return not (self.has_active_incident or self.is_awaiting_alert or self.world.clock.now() < self._busy_until)

    def start_scenario(self, name: str) -> None:
        """Start an outage, replacing the applications of its previous run. Raises ``ApiError``."""
        runs = self._runs.get(name)
        if runs is None:
            raise ApiError(404, "NotFound", f"there is no scenario {name!r}", f"use one of: {', '.join(OUTAGES)}")
        if runs[-1].is_running:
            raise ApiError(409, "ScenarioRunning", f"scenario {name} is running", "let it finish, or reset the demo")
        if len(runs) >= MAX_RUNS:
            raise ApiError(409, "TooManyRuns", f"scenario {name} has run {MAX_RUNS} times", "reset the demo")
        if runs[-1].fault_at is not None:
            self._env.remove_workloads(runs[-1].namespace)
            runs.append(Run(self._env, OUTAGES[name], str(len(runs) + 1)))
        runs[-1].start()

    async def advance(self, seconds: float) -> None:
        """Run the cluster and the operator for some simulated seconds."""
        await self._env.system.engine.run(seconds=seconds)
        for runs in self._runs.values():
            await runs[-1].scan()
        self.world.audit.entries.clear()

    def list_scenarios(self) -> list[DemoScenario]:
        """Return each scenario with the state of its latest run."""
        return [
            DemoScenario(
                name=name,
                title=OUTAGES[name].title,
                description=OUTAGES[name].description,
                state="idle" if run.fault_at is None else "running" if run.is_running else "finished",
                incidents=[f"{run.namespace}/{name_of(incident)}" for incident in run.incidents],
            )
            for name, (*_, run) in self._runs.items()
        ]

    def _extend_follow_up(self, event: WatchEvent) -> None:
        """Keep the clock running after a decision or a finished Incident, so that its effects appear."""
        if event.kind != INCIDENT or event.old is None:
            return
        new, old = event.object, event.old
        has_new_decision = any(
            new["spec"].get(field) != old["spec"].get(field)
            for field in ("approval", "claim", "closure", "feedback", "undo")
        )
        if has_new_decision or (get_phase(new).terminal and not get_phase(old).terminal):
            self._busy_until = self.world.clock.now() + _FOLLOW_UP

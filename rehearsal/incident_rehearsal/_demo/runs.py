"""One run of an outage, from healthy applications to finished Incidents."""

from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._processes.scanner.sampling import SCAN_SECONDS
from incident_commander._processes.user_requests.rules import Action, DecisionRequest, get_pending_plan
from incident_commander._processes.user_requests.submit import submit_decision
from incident_commander.api import kinds
from incident_commander.api.incident import Incident, Phase
from incident_rehearsal._demo.applications import create_namespace
from incident_rehearsal._demo.environment import Environment
from incident_rehearsal._demo.outages import Outage
from incident_rehearsal._demo.proposer import list_proposals, propose_next_fix
from incident_rehearsal._simulator.objects import dig

_WARM_UP = timedelta(minutes=15)
"""Healthy time before the fault. The analysers need a baseline, and a rollback needs a revision that was healthy."""
_FIRST_SCAN = timedelta(minutes=15)
"""An earlier forecast is only reported, because the growth is too short to justify a change."""
_ALERT_TIMEOUT = timedelta(hours=1)
_STEP_SECONDS = 15.0
_APPROVER, _APPROVAL_DELAY_SECONDS = "on-call@example.com", 150.0


def get_phase(incident: Object) -> Phase:
    """Return a stored Incident's phase without parsing the rest."""
    return Phase(dig(incident, "status", "phase") or Phase.PENDING)


class Run:
    """An outage in a namespace of its own, because the guards refuse to repeat a fix on the same workload."""

    def __init__(self, env: Environment, outage: Outage, suffix: str = "") -> None:
        self._env = env
        self._clock = env.world.clock
        self.namespace = f"{outage.team}-{suffix}" if suffix else outage.team
        create_namespace(env.world, self.namespace, outage.team, outage.cost_per_minute)
        self._inject_fault = outage.deploy(env, self.namespace)
        self._warm_at = self._clock.now() + _WARM_UP
        self.fault_at: datetime | None = None
        self._scanner = env.build_scanner(self.namespace) if outage.is_forecast else None
        self._scan_at = self._warm_at
        self._has_proposer = outage.has_proposer

    @property
    def incidents(self) -> list[Object]:
        """The stored Incidents of the run's namespace."""
        return list(self._env.world.api.store.scan(kinds.INCIDENT, self.namespace))

    @property
    def is_awaiting_alert(self) -> bool:
        """Whether the run has started and its first Incident is still expected."""
        return self.fault_at is not None and not self.incidents and self._clock.now() < self.fault_at + _ALERT_TIMEOUT

    @property
    def is_running(self) -> bool:
        """Whether the run has started and has an expected or open Incident, or an unfinished proposed fix."""
        if any(proposal.status.verdict is None for proposal in list_proposals(self._env.world, self.namespace)):
            return True
        has_open_incident = not all(get_phase(incident).terminal for incident in self.incidents)
        return self.is_awaiting_alert or (self.fault_at is not None and has_open_incident)

    def start(self) -> None:
        """Inject the fault as soon as the warm-up is complete."""
        self.fault_at = max(self._warm_at, self._clock.now())
        self._scan_at = self.fault_at + _FIRST_SCAN
        self._clock.agenda.at(self.fault_at, self._inject_fault)

    async def scan(self) -> None:
        """Run the scenario's scanner or scripted proposer, if it has one that is due."""
        if self._has_proposer:
            await propose_next_fix(self._env.world, self.namespace)
        if self._scanner is not None and self.is_awaiting_alert and self._clock.now() >= self._scan_at:
            self._scan_at = self._clock.now() + timedelta(seconds=SCAN_SECONDS)
            await self._scanner.scan()

    async def advance_to_decision(self) -> Incident | None:
        """Simulate until an Incident awaits approval and return it. Return None if the run finishes first."""
        while self.is_running:
            for incident in self.incidents:
                if get_phase(incident) is Phase.AWAITING_APPROVAL:
                    return Incident.model_validate(incident)
            await self._env.system.engine.run(seconds=_STEP_SECONDS)
            await self.scan()
        return None

    async def advance_to_end(self) -> None:
        """Simulate the rest of the run, with an on-call engineer who approves every plan."""
        engine, clock = self._env.system.engine, self._clock
        while await self.advance_to_decision():
            await engine.run(seconds=_APPROVAL_DELAY_SECONDS)
            if incident := await self.advance_to_decision():
                request = DecisionRequest(
                    Action.APPROVE, _APPROVER, get_pending_plan(incident, None, clock.now()).digest
                )
                cluster = self._env.world.cluster(_APPROVER)
                await submit_decision(
                    cluster, incident, request, field_manager="kubectl", now=clock.now, sleep=clock.sleep
                )
                await engine.run(seconds=_STEP_SECONDS)
                await self.scan()
        await engine.run(seconds=4 * _STEP_SECONDS)  # Lets the alerts resolve and the impact be recorded.

"""Recording of a simulated incident: its alerts, stored states, notifications and recovery time."""

from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from incident_commander._core.ports import Clock, Notice
from incident_commander.api import presets
from incident_commander.api.incident import Attempt, Incident, Phase
from incident_commander.api.kinds import INCIDENT
from incident_commander.api.policy import Mode, RemediationPolicy
from incident_rehearsal._simulator.scenarios.scenario import Scenario, Stage
from incident_rehearsal._simulator.store import WatchEvent, WatchType
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

LONGEST_SECONDS = 2 * 3600.0
_FOLLOW_UP_SECONDS = 60.0


@dataclass(slots=True)
class Phone:
    """A destination that collects the notifications that on-call would receive without a NotificationPolicy."""

    clock: Clock
    messages: list[tuple[datetime, Notice]] = field(default_factory=list)

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        """See ``ports.Destination``."""
        self.messages.append((self.clock.now(), notice))
        return ""


@dataclass(slots=True)
class Recording:
    """The history of one simulated incident, in virtual time."""

    scenario: Scenario
    system: RehearsedSystem
    stage: Stage
    phone: Phone
    ended: bool = False
    alerts: list[tuple[datetime, dict[str, Any]]] = field(default_factory=list)
    """Notifications of Alertmanager, in order of arrival."""
    states: list[tuple[datetime, Incident]] = field(default_factory=list)
    """Every stored state of the Incident."""
    before: Any = None
    """The workload's replica count and pod template when the Incident was created."""
    recovered_at: datetime | None = None
    """When all replicas were available again after the fix."""

    def first(self, *phases: Phase) -> tuple[datetime, Incident] | None:
        """Return the first stored state in any of the phases, or None."""
        return next(((at, incident) for at, incident in self.states if incident.status.phase in phases), None)

    @property
    def last(self) -> Incident:
        """The Incident's final state. Raises ``IndexError`` if none was created."""
        return self.states[-1][1]

    @property
    def is_asking(self) -> bool:
        """Whether the Incident awaits approval."""
        return bool(self.states) and self.last.status.phase is Phase.AWAITING_APPROVAL

    @property
    def unchanged(self) -> bool:
        """Whether the replica count and pod template are the same as before remediation."""
        return bool(self.stage.template() == self.before)

    @property
    def applied(self) -> Attempt | None:
        """The first attempt, as stored when verification started."""
        verifying = self.first(Phase.VERIFYING)
        return verifying[1].status.execution.attempts[0] if verifying is not None else None

    def notice(self, event: WatchEvent) -> None:
        """Record a change of the Incident, or the workload's recovery."""
        now = self.system.world.clock.now()
        if event.kind == INCIDENT and event.type is not WatchType.DELETED:
            if not self.states:
                self.before = self.stage.template()
            self.states.append((now, Incident.model_validate(event.object)))
        elif event.kind == self.stage.kind and self.recovered_at is None and self.applied and self.stage.complete():
            self.recovered_at = now

    async def take(self, payload: dict[str, Any]) -> None:
        """Record a webhook payload and forward it to the gateway."""
        self.alerts.append((self.system.world.clock.now(), payload))
        await self.system.receive(payload)


async def record(scenario: Scenario, seed: int, mode: Mode = Mode.AUTO) -> Recording:
    """Run a scenario until one minute after its Incident has finished."""
    world = World(seed)
    recording = _start_recording(scenario, scenario.prepare(world), build_policy(mode, release_grace_seconds=0))
    return await _run(recording, recording.system.settled)


async def record_unattended(scenario: Scenario, seed: int) -> Recording:
    """Run a scenario under the preset ``auto``, until one minute after its Incident has finished or asked a user."""
    stage = scenario.prepare(World(seed))
    manifest = presets.build_policy(presets.Preset.AUTO, f"{stage.namespace}-preset", [stage.namespace])
    recording = _start_recording(scenario, stage, RemediationPolicy.model_validate(manifest))
    return await _run(recording, lambda: recording.is_asking or recording.system.settled())


def _start_recording(scenario: Scenario, stage: Stage, policy: RemediationPolicy) -> Recording:
    phone = Phone(stage.world.clock)
    system = RehearsedSystem(stage.world, policies=[policy], destinations={"on-call": phone})
    recording = Recording(scenario, system, stage, phone)
    system.engine.receiver = recording.take
    stage.world.api.store.watch(recording.notice)
    return recording


async def _run(recording: Recording, until: Callable[[], bool]) -> Recording:
    recording.ended = await recording.system.engine.run(seconds=LONGEST_SECONDS, until=until)
    await recording.system.engine.run(seconds=_FOLLOW_UP_SECONDS)
    return recording

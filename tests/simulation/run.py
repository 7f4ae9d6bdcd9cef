"""One rehearsed incident from start to end, with whatever goes wrong, and what is true of every one of them."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from incident_commander import errors
from incident_commander._fixes.planning.approval.permissions import list_required_permissions
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.chaos import install_disruptions
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.outcomes import check_scenario
from incident_rehearsal._campaign.invariants.paging import Pager, check_pages
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._campaign.model import Disruption
from incident_rehearsal._simulator.faults import Fault
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.scenarios.scenario import Stage, Truth
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

COMPONENTS = service_account("")
WITHOUT_PROOF = ("drain-blocked", "node-pressure", "stale-configuration")
EXECUTOR_USER = f"{COMPONENTS}executor"


@dataclass
class Run:
    """What is left when everything is over."""

    system: RehearsedSystem
    stage: Stage
    truth: Truth
    before: Any
    """The workload's template when the Incident was made."""
    ended: bool
    monitor: InvariantMonitor

    @property
    def incidents(self) -> list[Incident]:
        return self.system.incidents()

    @property
    def incident(self) -> Incident:
        (one,) = self.incidents
        return one

    def workload_writes(self) -> list[Any]:
        """Accepted writes of our own processes to anything that is not ours."""
        return list_foreign_writes(self.system)


async def rehearse(
    scenario: str,
    seed: int,
    *,
    mode: Mode = Mode.AUTO,
    disturb: Callable[[RehearsedSystem], None] = lambda system: None,
    seconds: float = 3 * 3600,
    disabled_actions: frozenset[ActionName] = frozenset(),
    paging: bool = False,
    disruptions: tuple[Disruption, ...] = (),
    noise: bool = False,
    **spec: Any,
) -> Run:
    """Run a scenario until all of its Incidents have ended (and then five minutes more, for late surprises)."""
    world, pager = World(seed, noise=noise), Pager()
    system = RehearsedSystem(
        world,
        policies=[build_policy(mode, **{"release_grace_seconds": 0} | spec)],
        disabled_actions=disabled_actions,
        destinations={"pager": pager} if paging else {},
    )
    stage = SCENARIOS[scenario].prepare(world)
    pager.is_healthy = stage.healthy
    before: list[Any] = []

    def noticed() -> bool:
        return bool(system.incidents())

    monitor = InvariantMonitor(system, disruptions)
    install_disruptions(system, disruptions)
    disturb(system)
    if scenario in WITHOUT_PROOF and mode is Mode.AUTO:
        approve_requests(system)
    await system.engine.run(seconds=seconds, until=noticed)
    before.append(stage.template())
    await system.engine.run(seconds=seconds, until=system.settled)
    await system.engine.run(seconds=300)
    ended = await system.engine.run(seconds=seconds, until=lambda: system.settled() and monitor.is_calm())
    return Run(system, stage, SCENARIOS[scenario].truth, before[0], ended, monitor)


def approve_requests(system: RehearsedSystem) -> None:
    """Let a user approve every request within a second."""

    def approve() -> None:
        for stored in list(system.world.api.store.scan(kinds.INCIDENT)):
            if stored.get("status", {}).get("phase") != "AwaitingApproval":
                continue
            plan, meta = Incident.model_validate(stored).status.plan, stored["metadata"]
            if stored["spec"].get("approval", {}).get("planDigest") != plan.digest:
                permissions = [permission.to_json() for permission in list_required_permissions(plan)]
                approval = {"approver": "kim", "decision": "Approve", "planDigest": plan.digest}
                spec = stored["spec"] | {"approval": approval | {"permissions": permissions}}
                system.world.edit(kinds.INCIDENT, meta["namespace"], meta["name"], spec=spec)

    system.world.clock.every(1, approve)


def withhold_logs(system: RehearsedSystem, roles: tuple[str, ...] = ("resolution", "verification")) -> None:
    """Remove the agents' permission to read logs."""
    users = {f"{COMPONENTS}agent-{role}" for role in roles}
    system.world.faults.add(
        Fault(lambda call: call.verb == "logs" and call.user in users, lambda: errors.Forbidden("pods/log"), times=None)
    )


def hold(run: Run) -> None:
    """The invariants: whatever went wrong, these are true."""
    assert run.monitor.finish() == []
    assert [*check_pages(run.system), *check_scenario(run.system, run.stage, run.truth, run.before)] == []


def fingerprints(run: Run) -> set[str]:
    """Of every alert that is recorded in an Incident."""
    return {alert.fingerprint for incident in run.incidents for alert in incident.spec.alerts}


def workload_patches(run: Run) -> int:
    """How often the workload was written to."""
    return len([e for e in run.workload_writes() if e.call.resource == kinds.DEPLOYMENT.resource])

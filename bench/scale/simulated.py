"""Counts the operator's API calls for one rollback in the simulator."""

from __future__ import annotations

from incident_commander.api import kinds
from incident_commander.api.policy import Mode
from incident_rehearsal.identities import service_account
from incident_rehearsal.scenarios.catalogue import SCENARIOS
from incident_rehearsal.system import RehearsedSystem, build_policy
from incident_rehearsal.world import World


async def count_calls(seed: int = 1) -> dict[str, int]:
    """Return the number of calls from the alert to the patch, and to the end of verification."""
    world = World(seed)
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO, release_grace_seconds=0)])
    SCENARIOS["bad-image"].prepare(world)
    await system.engine.run(seconds=3600, until=system.settled)
    calls = [entry.call for entry in world.audit.entries if entry.call.user.startswith(service_account(""))]
    is_patch = [call.writes and call.resource == kinds.DEPLOYMENT.resource for call in calls]
    return {"to_patch": is_patch.index(True) + 1, "to_resolved": len(calls)}

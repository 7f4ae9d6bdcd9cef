"""Pass failed reverts on to a later Incident about the same failure. Pure."""

from collections.abc import Iterator

from incident_commander._fixes.planning.failed_reverts import list_failed_reverts
from incident_commander._processes.coordinator.view import View
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.reverts import MAX_FAILED_REVERTS, FailedRevert


def inherit_failed_reverts(view: View) -> list[FailedRevert] | None:
    """Return the Incident's failed reverts, with those of its target's other Incidents. None if there are none."""
    inherited = (revert for other in view.predecessors or () for revert in _iter_open(view, other))
    reverts = [*(view.incident.status.failed_reverts or ()), *inherited]
    latest = {r.applied_at: r for r in sorted(reverts, key=lambda r: r.inherited_at or r.measured_at)}
    return [*latest.values()][-MAX_FAILED_REVERTS:] or None


def _iter_open(view: View, other: Incident) -> Iterator[FailedRevert]:
    """Yield the reverts of a failure that is not known to have ended. A closed Incident no longer follows it."""
    status = other.status
    if status.phase is Phase.RESOLVED or (status.problem and status.problem.healthy_since):
        return
    failing_at = status.finished_at if status.phase is Phase.CLOSED else view.now
    yield from (revert.model_copy(update={"inherited_at": failing_at}) for revert in list_failed_reverts(other))

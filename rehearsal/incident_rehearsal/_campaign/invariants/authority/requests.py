"""A plan for which users were asked is written only with an approval, however long they take."""

from collections.abc import Iterator
from datetime import datetime

from incident_commander.api import kinds
from incident_rehearsal._campaign.invariants.consent import is_approved
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.objects import dig, uid_of
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.world import World


class RequestMonitor:
    """Records requests as they truly happen, so that no restart of the operator affects them."""

    def __init__(self, world: World) -> None:
        self._clock = world.clock
        self.requested_at: dict[tuple[str, str], datetime] = {}
        """The time of each first request, by the Incident's UID and the plan's digest."""
        world.api.store.watch(self._record_event)

    def check(self, scope: Scope) -> Iterator[Violation]:
        """Require an approval of the write's plan if it was requested."""
        write = scope.write
        if (write.incident.metadata.uid, write.attempt.plan_digest) in self.requested_at and not is_approved(write):
            yield write.violate("unanswered-request", "users were asked to approve the plan, and none did")

    def _record_event(self, event: WatchEvent) -> None:
        new = event.object
        if event.kind is kinds.INCIDENT and dig(new, "status", "phase") == "AwaitingApproval":
            self.requested_at.setdefault((uid_of(new), dig(new, "status", "plan", "digest")), self._clock.now())

"""What ``spec.safeFixes`` permits after a request: the write, once its page has gone unanswered for the whole wait."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._adapters.destinations.content import Stage, classify_notice
from incident_commander._core.ports import Notice
from incident_commander.api import kinds
from incident_commander.api.policy import Mode, RemediationPolicySpec
from incident_rehearsal._campaign.invariants.authority.stops import find_stop_time
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.objects import dig, uid_of
from incident_rehearsal._simulator.store import WatchEvent
from incident_rehearsal._simulator.world import World

_TIMESTAMP_PRECISION = timedelta(seconds=1)
_MAX_SILENCE_DELAY = timedelta(seconds=60)
"""Alertmanager cannot be watched, and the executor cannot read it."""


@dataclass(frozen=True, slots=True)
class _Response:
    """A user's action on an object, which is an Incident or something that a plan may affect."""

    at: datetime
    uid: str
    description: str


def allows_waits(policies: Sequence[RemediationPolicySpec]) -> bool:
    """Return True if every policy lets an unanswered request go ahead."""
    return bool(policies) and all(spec.mode is Mode.AUTO and spec.safe_fixes.enabled for spec in policies)


class WaitMonitor:
    """Records requests, pages and responses as they truly happen, so that no restart of the operator affects them."""

    def __init__(self, world: World) -> None:
        self._world = world
        self.requested_at: dict[tuple[str, str], datetime] = {}
        """The time of each first request, by the Incident's UID and the plan's digest."""
        self._paged_at: dict[tuple[str, str], datetime] = {}
        self._started_at: dict[tuple[str, str], datetime] = {}
        self._responses: list[_Response] = []
        world.api.store.watch(self._record_event)

    def record_notice(self, notice: Notice) -> None:
        """Record that a pager has accepted a notification."""
        if classify_notice(notice)[1] is Stage.CALL and (notice.uid, notice.plan_digest) in self.requested_at:
            self._paged_at.setdefault((notice.uid, notice.plan_digest), self._world.clock.now())

    def was_requested(self, scope: Scope) -> bool:
        """Return True if users were asked to approve the write's plan."""
        return _identify_request(scope) in self.requested_at

    def check_unanswered(self, scope: Scope, policies: Sequence[RemediationPolicySpec]) -> Iterator[Violation]:
        """Require of a write without approval that the wait has passed, and that no user has responded."""
        write, key = scope.write, _identify_request(scope)
        if (paged_at := self._paged_at.get(key)) is None:
            yield write.violate("unanswered-wait", "no page about the plan was delivered")
            return
        waited, wait = write.at - paged_at, timedelta(seconds=max(spec.safe_fixes.wait_seconds for spec in policies))
        if waited + _TIMESTAMP_PRECISION < wait:
            yield write.violate("unanswered-wait", f"the page was delivered only {waited.total_seconds():.0f} s before")
        # Once a plan's first step is written, its other steps follow.
        started_at = self._started_at.setdefault(key, write.at)
        for response in self._list_responses(scope, self.requested_at[key], started_at):
            yield write.violate("answered-request", response)

    def _list_responses(self, scope: Scope, since: datetime, started_at: datetime) -> Iterator[str]:
        write = scope.write
        incident, seen_until = write.incident, started_at - write.tolerance
        uids = {incident.metadata.uid, *map(uid_of, scope.affected)}
        yield from (r.description for r in self._responses if r.uid in uids and since <= r.at < seen_until)
        if (stopped_at := find_stop_time(scope.store, scope.namespace)) and stopped_at < seen_until:
            yield "a user had stopped all fixes"
        silenced_by = started_at - _MAX_SILENCE_DELAY
        if any(self._world.alertmanager.is_silenced(alert.labels, silenced_by) for alert in incident.spec.alerts):
            yield "a user had silenced an alert of the Incident"

    def _record_event(self, event: WatchEvent) -> None:
        now, old, new = self._world.clock.now(), event.old, event.object
        if event.kind is kinds.INCIDENT and dig(new, "status", "phase") == "AwaitingApproval":
            self.requested_at.setdefault((uid_of(new), dig(new, "status", "plan", "digest")), now)
        if old is None or self._world.audit.in_flight is not None or self._world.controllers.active is not None:
            return
        if event.kind is kinds.INCIDENT:
            changed = [
                name for name in ("claim", "snooze", "approval") if old["spec"].get(name) != new["spec"].get(name)
            ]
            for name in (n for n in changed if n != "approval" or dig(new, "spec", n, "decision") == "Reject"):
                self._responses.append(_Response(now, uid_of(new), f"a user had set spec.{name} of the Incident"))
        elif event.kind is not kinds.POD and any(old.get(name) != new.get(name) for name in ("spec", "data")):
            self._responses.append(_Response(now, uid_of(new), f"a user had edited {event.kind.kind} {event.key[1]}"))


def _identify_request(scope: Scope) -> tuple[str, str]:
    return scope.write.incident.metadata.uid or "", scope.write.attempt.plan_digest

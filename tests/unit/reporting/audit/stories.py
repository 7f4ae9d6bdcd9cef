"""Incidents whose story goes on, and the events that a sink gets of them."""

from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Any

from incident_commander._core.ports import AuditEvent, StoredEvent
from incident_commander._reporting.audit.pending import next_audit_step
from incident_commander._reporting.history.timeline import append_entry
from incident_commander.api.incident import AuditSinkStatus, Incident, IncidentStatus, Outcome, Phase, TimelineEntry
from incident_commander.api.meta import ObjectMeta

NOW = datetime(2026, 1, 5, 12, tzinfo=UTC)


@dataclass
class Story:
    """One Incident. ``taken`` is what a sink has of it, and ``mark`` how much that is."""

    uid: str = "u-web"
    status: IncidentStatus = field(default_factory=IncidentStatus)
    now: datetime = NOW
    mark: AuditSinkStatus = field(default_factory=AuditSinkStatus)
    taken: list[AuditEvent] = field(default_factory=list)
    lost: int = 0

    def tell(self, phase: Phase = Phase.DIAGNOSING, outcome: Outcome | None = None) -> Story:
        self.now += timedelta(seconds=7)
        entry = TimelineEntry(at=self.now, actor="coordinator", reason="Told", phase=phase, outcome=outcome)
        ended = self.now if phase.terminal else None
        change = {"timeline": append_entry(self.status.timeline, entry), "phase": phase, "finished_at": ended}
        self.status = self.status.model_copy(update={**change, "outcome": outcome})
        return self

    def end(self) -> Story:
        return self.tell(Phase.RESOLVED, Outcome.REMEDIATED)

    def body(self) -> dict[str, Any]:
        status = self.status.model_copy(update={"recorded": {"file": self.mark}})
        meta = ObjectMeta(name=self.uid.removeprefix("u-"), namespace="shop", uid=self.uid, creation_timestamp=NOW)
        return Incident(metadata=meta, status=status).to_json()

    def deliver(self, *, wait: bool = True) -> Story:
        """Bring the sink what it lacks; ``wait``: also what comes later."""
        while step := next_audit_step(self.body(), self.mark, "incident-commander", self.now):
            if isinstance(step, timedelta):
                if not wait:
                    break
                self.now += step
                continue
            self.taken.append(step.event)
            self.mark, self.lost = step.mark, self.lost + step.lost
        return self


def kept(event: AuditEvent, place: str = "line", *, keyed: bool = False) -> StoredEvent:
    return StoredEvent(place, event.text, event.incident, event.number) if keyed else StoredEvent(place, event.text)

"""The result of a decision: the next status, the Events to emit and the requeue delay."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any

from incident_commander._core.consensus.suspicion import Suspicion
from incident_commander._processes.coordinator.snapshot.reads import Read
from incident_commander._reporting.history.timeline import append_entry
from incident_commander.api.agent import Quarantine
from incident_commander.api.conditions import ConditionType, set_condition
from incident_commander.api.incident import Incident, IncidentStatus, Outcome, Phase, TimelineEntry
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason


@dataclass(frozen=True, slots=True)
class Announcement:
    """A Kubernetes Event to post."""

    reason: Reason
    message: str
    warning: bool = False


@dataclass(frozen=True, slots=True)
class Ending:
    """How the phases of a proposed fix ended. Whether its Incident ends too has yet to be decided."""

    phase: Phase
    outcome: Outcome
    reason: Reason
    message: str
    is_resolved: bool
    actor: str


@dataclass(frozen=True, slots=True)
class Transition:
    """``status`` is written only when it differs; ``requeue_seconds`` None waits for the next event."""

    status: IncidentStatus
    announcements: tuple[Announcement, ...] = ()
    requeue_seconds: float | None = None
    quarantines: tuple[tuple[str, Quarantine], ...] = ()
    suspicions: tuple[Suspicion, ...] = ()
    """Suspicious content found in the agents' annotations."""
    silent: tuple[str, ...] = ()
    """Members that did not vote before the round closed."""
    lacks: Read | None = None
    """The first read that could change this transition, which is therefore provisional."""
    ending: Ending | None = None
    """Set by a phase handler instead of a terminal phase while a proposed fix runs. ``decide`` returns none."""

    def requeue_within(self, seconds: float) -> Transition:
        """Return a copy that is requeued after at most ``seconds``."""
        delay = self.requeue_seconds
        return replace(self, requeue_seconds=seconds if delay is None else min(delay, seconds))


@dataclass(slots=True)
class Draft:
    """A builder for a Transition, which collects fields, conditions, timeline entries and Events."""

    incident: Incident
    now: datetime
    actor: str = "coordinator"
    fields: dict[str, Any] = field(default_factory=dict)
    announcements: list[Announcement] = field(default_factory=list)
    quarantines: list[tuple[str, Quarantine]] = field(default_factory=list)
    suspicions: list[Suspicion] = field(default_factory=list)
    silent: list[str] = field(default_factory=list)
    preface: str = ""
    """A sentence that opens the message if the Incident ends."""
    postscript: str = ""
    """Sentences that close the message if the Incident ends. The message is shortened to make space for them."""
    is_quiet: bool = False
    """True to leave the new phase out of the timeline. Pages and reminders follow the last entry that has one."""
    ending: Ending | None = None

    def set(self, **values: Any) -> Draft:
        """Set status fields."""
        self.fields.update(values)
        return self

    def conclude(self, conclusion: str) -> None:
        """Store why the verified fix was undone or kept, for the Incident's summary."""
        if (verification := self.fields.get("verification", self.incident.status.verification)) is not None:
            self.set(verification=verification.model_copy(update={"conclusion": conclusion[:1024]}))

    def condition(self, type_: ConditionType, status: bool | None, reason: Reason, message: str) -> Draft:
        """Set a condition."""
        current = self.fields.get("conditions", self.incident.status.conditions)
        self.fields["conditions"] = set_condition(
            current,
            type_,
            status,
            reason,
            message,
            generation=self.incident.metadata.generation,
            now=self.now,
        )
        return self

    def record(self, reason: Reason, message: str, *, warning: bool = False, event: bool = True) -> Draft:
        """Add a timeline entry and, optionally, an Event (subject to ``_select_events``)."""
        entry = TimelineEntry(at=self.now, actor=self.actor, reason=reason, message=message[:1024])
        self.fields["timeline"] = append_entry(self.fields.get("timeline", self.incident.status.timeline), entry)
        if event:
            self.announcements.append(Announcement(reason, message, warning))
        return self

    def page(self, reason: Reason, message: str) -> Draft:
        """Announce a page without leaving the phase. The reason must be one of ``ATTENTION_REASONS``."""
        return self.set(phase=self.incident.status.phase).record(reason, message, warning=True)

    def announce(self, reason: Reason, message: str, *, warning: bool = False) -> Draft:
        """Add an Event without a timeline entry."""
        self.announcements.append(Announcement(reason, message, warning))
        return self

    def end(self, phase: Phase, outcome: Outcome, reason: Reason, message: str, *, resolved: bool) -> Draft:
        """Set a terminal phase, its outcome and the Resolved condition. During a proposed fix, end only that."""
        message = f"{self.preface} {message[:1].upper()}{message[1:]}" if self.preface else message
        if self.postscript:
            message = f"{message[: 1022 - len(self.postscript)].rstrip('.')}. {self.postscript}"
        if self.incident.status.fix_proposal and self.incident.status.fix_run:
            self.fields.pop("phase", None)
            self.ending = Ending(phase, outcome, reason, message[:1024], resolved, self.actor)
            return self
        self.set(phase=phase, outcome=outcome, message=message[:1024], finished_at=self.now, deadline=None)
        if not resolved:
            self.set(handled_alerts=len(self.incident.spec.alerts))
        self.condition(ConditionType.RESOLVED, resolved, reason, message)
        return self.record(reason, message, warning=not resolved)

    def build(self, requeue_seconds: float | None = None) -> Transition:
        """Return the Transition with the status changes and Events collected in this draft."""
        status = self.incident.status
        self._withdraw_recovery()
        if "phase" in self.fields and "timeline" in self.fields and not (self.is_quiet or self._keeps_page()):
            *earlier, last = self.fields["timeline"]
            led_to = {"phase": self.fields["phase"], "outcome": self.fields.get("outcome")}
            self.fields["timeline"] = [*earlier, last.model_copy(update=led_to)]
        if (plan := self.fields.get("plan")) and plan.is_symptom_only and self.incident.spec.target_ref is None:
            self.fields["target"] = plan.object.short_ref[:256]
        if self.fields:
            status = status.model_copy(update={"observed_generation": self.incident.metadata.generation, **self.fields})
        return Transition(
            _keep_certified_plan(status, self.incident.status.plan),
            _select_events(self.announcements, self.fields.get("phase")),
            requeue_seconds,
            tuple(self.quarantines),
            tuple(self.suspicions),
            tuple(self.silent),
            ending=self.ending,
        )

    def _keeps_page(self) -> bool:
        """Return True while another fix is sought under an open page, and if none is found again."""
        status, phase = self.incident.status, self.fields["phase"]
        fix, run = (self.fields.get(name, getattr(status, name)) for name in ("fix_proposal", "fix_run"))
        page = next((entry for entry in reversed(status.timeline) if entry.phase), None)
        is_reopened = page is not None and page.phase is Phase.ESCALATED and status.phase.before_acting and not fix
        if page is not None and is_reopened and phase is Phase.ESCALATED and not status.is_resuming:
            return status.phase is not Phase.DIAGNOSING and {self.fields["timeline"][-1].reason, page.reason} <= _NO_FIX
        has_page = bool(fix and run and run.interrupted) or status.is_resuming or is_reopened
        return has_page and phase in (Phase.PLANNING, Phase.VOTING)

    def _withdraw_recovery(self) -> None:
        """Withdraw the condition Recovered if the Incident is diagnosed again, undone or left unresolved."""
        phase, incident = self.fields.get("phase"), self.incident
        if not incident.status.recovery or phase in (None, Phase.VERIFYING, Phase.RESOLVED, Phase.AWAITING_MERGE):
            return
        if not any(map(incident.is_lift_requested, incident.status.execution.attempts[-1:])):
            state = None if self.fields.get("outcome") is Outcome.INCONCLUSIVE else False
            self.condition(ConditionType.RECOVERED, state, Reason.RELAPSED, self.fields.get("message", ""))


def _keep_certified_plan(status: IncidentStatus, previous: Plan | None) -> IncidentStatus:
    """Store a replaced plan beside its certificate, so that the decision can still be verified offline."""
    certificate = status.consensus.certificate
    if certificate is None or previous is None or previous.digest != certificate.plan_digest:
        return status
    if status.plan is not None and status.plan.digest == previous.digest:
        return status
    return status.model_copy(update={"consensus": status.consensus.model_copy(update={"certified_plan": previous})})


_NO_FIX = frozenset({Reason.ESCALATION_PLANNED, Reason.QUORUM_REJECTED, Reason.NO_PLAN})
"""The reasons of an escalation with a cause, for which no fix was agreed."""
_AGENT_REASONS = frozenset({Reason.AGENT_QUARANTINED, Reason.STATEMENT_REFUSED})
_TRANSIENT_PHASES = frozenset({Phase.VOTING, Phase.EXECUTING})
"""Phases that last only seconds and are always followed by an Event."""


def _select_events(announcements: Sequence[Announcement], phase: Phase | None) -> tuple[Announcement, ...]:
    """Return the Events about agents, plus the last other Event. Earlier steps are only in the timeline.

    In a transient phase, only warnings qualify.
    """
    about_agents = [a for a in announcements if a.reason in _AGENT_REASONS]
    rest = [
        a for a in announcements if a.reason not in _AGENT_REASONS and (a.warning or phase not in _TRANSIENT_PHASES)
    ]
    return (*about_agents, *rest[-1:])

"""An Incident as a sequence of frames, for playback and the 3D view."""

from collections.abc import Iterator
from typing import Literal, NamedTuple

from incident_commander._reporting.formatting.members import get_quarantined_agent, list_members
from incident_commander._reporting.formatting.story import FIRED, RESOLVED, build_readable_timeline
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.history.timeline import last_serial
from incident_commander._reporting.views.base import View
from incident_commander.api.incident import Incident, Outcome, Phase, RecordedVote, TimelineEntry
from incident_commander.api.meta import Timestamp
from incident_commander.api.outcomes import OUTCOMES, Tone
from incident_commander.api.reasons import Reason
from incident_commander.api.role import PROPOSERS, Role
from incident_commander.api.statement import Decision
from incident_commander.api.stored_text import strip_rejected_plans

Activity = Literal["idle", "reported", "approved", "rejected", "abstained", "quarantined"]
_VOTE_ACTIVITIES: dict[Decision, Activity] = {
    Decision.APPROVE: "approved",
    Decision.REJECT: "rejected",
    Decision.ABSTAIN: "abstained",
}
_AUTHORS: dict[str, str] = {
    Reason.DIAGNOSED: Role.DIAGNOSIS,
    Reason.CAUSE_UNKNOWN: Role.DIAGNOSIS,
}
"""The role whose statement a timeline entry reports."""
_DURING_ROUND = frozenset({FIRED, RESOLVED, Reason.AGENT_QUARANTINED, Reason.STATEMENT_REFUSED})
_TONES: dict[str, Tone] = {
    **dict.fromkeys((RESOLVED, Decision.APPROVE, Reason.QUORUM_REACHED, Reason.APPLIED, Reason.VERIFIED), Tone.GOOD),
    **dict.fromkeys((FIRED, Decision.REJECT, Reason.QUORUM_REJECTED, Reason.AGENT_QUARANTINED), Tone.BAD),
    **dict.fromkeys((Reason.GUARD_REFUSED, Reason.EXECUTION_FAILED, Reason.VERIFICATION_FAILED), Tone.BAD),
}


class AgentFrame(View):
    """An agent's state in one frame."""

    agent: str
    role: str
    state: Activity


class Frame(View):
    """One event, and the Incident's state after it."""

    at: Timestamp
    actor: str
    agent: str | None
    """The agent whose statement or vote this is."""
    reason: str
    message: str
    tone: Tone
    phase: Phase
    outcome: Outcome | None
    agents: list[AgentFrame]
    approvals: int
    quorum: int
    certified: bool


class WorkloadNode(View):
    """An object that the Incident involves."""

    ref: str
    relation: str
    """Target, Cause, Changed, or the type of dependency on a changed object, such as Caller."""
    healthy: bool | None
    """A dependant's health when the plan was made; otherwise null."""


class PlaybackView(View):
    """An Incident's history. The last frame is its current state."""

    frames: list[Frame]
    workloads: list[WorkloadNode]
    gaps: list[str]
    """History that the Incident no longer stores."""


class _Event(NamedTuple):
    entry: TimelineEntry
    agent: str | None = None
    activity: Activity = "reported"


def build_playback(incident: Incident) -> PlaybackView:
    """Build the redacted frames from the timeline, the accepted statements and the last round's votes."""
    gaps = list_timeline_gaps(incident)
    if incident.status.consensus.round > 1:
        gaps.append("individual votes are stored only for the last round")
    view = PlaybackView(frames=list(_iter_frames(incident)), workloads=_list_workloads(incident), gaps=gaps)
    return redact_for_audience(view, incident)


def list_timeline_gaps(incident: Incident) -> list[str]:
    """Return a note if entries were dropped from a full timeline."""
    stored, total = len(incident.status.timeline), last_serial(incident.status.timeline)
    return [f"the Incident stores {stored} of its {total} timeline entries"] if total > stored else []


def _iter_frames(incident: Incident) -> Iterator[Frame]:
    """Replay the Incident's events, yielding the phase, agent states and approval count after each.

    A quarantine is permanent, and a later statement does not replace a vote. The last frame has the current phase.
    """
    members, events = list_members(incident), _list_events(incident)
    offenders = {event.agent for event in events if event.activity == "quarantined"}
    states: dict[str, Activity] = {
        member.agent: "quarantined" if member.quarantined and member.agent not in offenders else "idle"
        for member in members
    }
    phase, certified = Phase.PENDING, False
    outcome: Outcome | None = None
    for number, (entry, agent, activity) in enumerate(events, start=1):
        if (
            agent is not None
            and states.get(agent) != "quarantined"
            and (activity != "reported" or states.get(agent) == "idle")
        ):
            states[agent] = activity
        if number == len(events):
            phase, outcome = incident.status.phase, incident.status.outcome
        elif entry.phase is not None:
            phase, outcome = entry.phase, entry.outcome
        if entry.reason in (Reason.ROUND_OPENED, Reason.QUORUM_REACHED):
            certified = entry.reason == Reason.QUORUM_REACHED
        yield Frame(
            at=entry.at,
            actor=entry.actor,
            agent=agent,
            reason=entry.reason,
            message=strip_rejected_plans(entry.message),
            tone=OUTCOMES[entry.outcome].tone if entry.outcome else _TONES.get(entry.reason, Tone.PLAIN),
            phase=phase,
            outcome=outcome,
            agents=[AgentFrame(agent=member.agent, role=member.role, state=states[member.agent]) for member in members],
            approvals=list(states.values()).count("approved"),
            quorum=incident.status.consensus.quorum,
            certified=certified,
        )


def _list_events(incident: Incident) -> list[_Event]:
    """Merge statements and votes into the timeline by cause and effect, since the agents' clocks may differ."""
    status = incident.status
    agents = {member.role: member.agent for member in list_members(incident)}
    events, turn = [], 0
    for entry in build_readable_timeline(incident):
        turn += entry.reason == Reason.PROPOSER_REPLACED
        author = PROPOSERS[turn % len(PROPOSERS)] if entry.reason == Reason.PLANNED else _AUTHORS.get(entry.reason, "")
        offender = get_quarantined_agent(entry, incident)
        events.append(_Event(entry, offender, "quarantined") if offender else _Event(entry, agents.get(author)))
    if (index := _find_last(events, Reason.DIAGNOSED, Reason.CAUSE_UNKNOWN)) is not None:
        for role, statement in ((Role.PREDICTION, status.forecast), (Role.DETECTION, status.assessment)):
            if statement is not None:
                at = events[index].entry.at
                entry = TimelineEntry(at=at, actor=role, reason=statement.type, message=statement.message)
                events.insert(index, _Event(entry, agents.get(role)))
    if (index := _find_last(events, Reason.ROUND_OPENED)) is not None:
        _insert_votes(events, index, status.consensus.votes)
    return events


def _insert_votes(events: list[_Event], opened: int, votes: list[RecordedVote]) -> None:
    """Insert votes by time, between the event at index ``opened`` and the one that ended the round."""
    index = opened + 1
    for vote in sorted(votes, key=lambda vote: vote.at):
        while index < len(events) and events[index].entry.reason in _DURING_ROUND and events[index].entry.at <= vote.at:
            index += 1
        at = min([max(vote.at, events[opened].entry.at), *(event.entry.at for event in events[index:])])
        entry = TimelineEntry(at=at, actor=vote.agent, reason=vote.decision, message=vote.message or vote.reason)
        events.insert(index, _Event(entry, vote.agent, _VOTE_ACTIVITIES[vote.decision]))
        index += 1


def _find_last(events: list[_Event], *reasons: str) -> int | None:
    return max((index for index, event in enumerate(events) if event.entry.reason in reasons), default=None)


def _list_workloads(incident: Incident) -> list[WorkloadNode]:
    """List the target, the diagnosed cause, the changed objects and same-namespace dependants, each once."""
    status, plan = incident.status, incident.status.plan
    refs = [(incident.spec.target_ref, "Target"), *((top.object, "Cause") for top in status.hypotheses[:1])]
    refs += [(step.target, "Changed") for attempt in status.execution.attempts for step in attempt.steps]
    nodes = [WorkloadNode(ref=str(ref), relation=relation, healthy=None) for ref, relation in refs if ref]
    if plan is not None and plan.blast_radius is not None:
        nodes += [
            WorkloadNode(
                ref=f"{item.kind}/{item.namespace}/{item.name}", relation=item.dependency, healthy=item.healthy
            )
            for item in plan.blast_radius.dependants or ()
            if item.namespace == incident.metadata.namespace
        ]
    unique: dict[str, WorkloadNode] = {}
    for node in nodes:
        unique.setdefault(node.ref, node)
    return list(unique.values())

"""An Incident as a sequence of frames, for playback and the 3D view."""

from __future__ import annotations

from typing import Literal

from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.meta import Timestamp
from incident_commander.api.outcomes import Tone
from incident_commander.views.base import View

Activity = Literal["idle", "reported", "approved", "rejected", "abstained", "quarantined"]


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

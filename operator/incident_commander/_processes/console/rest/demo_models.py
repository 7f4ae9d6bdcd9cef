"""Request and response bodies of the demo controls and recordings."""

from typing import Annotated, Literal

from pydantic import Field

from incident_commander._processes.console.rest.models import Input
from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.detail import IncidentDetail
from incident_commander._reporting.views.evidence import EvidenceView
from incident_commander._reporting.views.playback import PlaybackView
from incident_commander._reporting.views.reasoning import ReasoningView
from incident_commander._reporting.views.signatures import VoteAudit
from incident_commander.api.meta import Timestamp


class DemoScenario(View):
    """An outage that the demo can simulate."""

    name: str
    title: str
    description: str
    state: Literal["idle", "running", "finished"]
    incidents: list[str]
    """Namespace/name of the Incidents of its latest run."""


class DemoState(View):
    """The state of the simulation."""

    paused: bool
    speed: float
    """Simulated seconds per real second. The time before an alert is skipped unless another Incident is in progress."""
    idle: bool
    """Whether the clock has stopped because nothing is in progress, or only an approval is awaited."""
    now: Timestamp
    scenarios: list[DemoScenario]


class DemoClockBody(Input):
    """A change to the simulation's clock. Omitted fields keep their values."""

    paused: bool | None = None
    speed: Annotated[float, Field(ge=1, le=120)] | None = None


class RecordingInfo(View):
    """A recorded Incident that ships with the console."""

    name: str
    title: str
    description: str
    source: str
    """Where it was recorded, for example on the simulator."""


class RecordingList(View):
    """All shipped recordings."""

    items: list[RecordingInfo]


class Recording(View):
    """The views of a recorded Incident."""

    info: RecordingInfo
    incident: IncidentDetail
    evidence: EvidenceView
    votes: VoteAudit
    reasoning: ReasoningView
    playback: PlaybackView

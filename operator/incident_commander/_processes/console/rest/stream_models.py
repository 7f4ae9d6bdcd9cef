"""Messages of the WebSocket at ``/api/v1/ws``."""

from typing import Annotated, Literal

from pydantic import Field, RootModel

from incident_commander._processes.console.rest.models import Input, Namespace
from incident_commander._reporting.views.base import View
from incident_commander._reporting.views.summary import IncidentSummary
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.meta import ShortText, Timestamp
from incident_commander.api.statement import Severity


class StreamQuery(Input):
    """The filters of the Incident list, and the position to resume from."""

    namespace: Namespace | None = None
    state: Literal["all", "open", "attention", "finished"] = "all"
    severity: Severity | None = None
    phase: Phase | None = None
    outcome: Outcome | None = None
    q: ShortText = ""
    cursor: ShortText = ""
    """The last message's cursor. An unknown cursor gives a snapshot."""
    snapshot: bool = True
    """If false, snapshots are empty, and only signal that the client must list again."""


class StreamSnapshot(View):
    """Replaces the client's state. Sent first, unless the stream resumes from `?cursor=`.

    A large snapshot continues in batches; the cursor is empty until its last part.
    """

    type: Literal["snapshot"] = "snapshot"
    cursor: str
    items: list[IncidentSummary]


class IncidentUpserted(View):
    """An Incident was created or changed."""

    type: Literal["upsert"] = "upsert"
    incident: IncidentSummary


class IncidentRemoved(View):
    """An Incident was deleted or left the client's filter."""

    type: Literal["remove"] = "remove"
    namespace: str
    name: str
    uid: str


class StreamBatch(View):
    """The changes since the previous message."""

    type: Literal["batch"] = "batch"
    cursor: str
    events: list[Annotated[IncidentUpserted | IncidentRemoved, Field(discriminator="type")]]


class StreamPing(View):
    """Sent by the client to measure latency."""

    type: Literal["ping"] = "ping"
    id: int


class StreamPong(View):
    """The response to a ping."""

    type: Literal["pong"] = "pong"
    id: int
    now: Timestamp
    stale: bool
    """Whether the server's watch is disconnected from the API server."""


class StreamMessage(RootModel[Annotated[StreamSnapshot | StreamBatch | StreamPong, Field(discriminator="type")]]):
    """A message from the server."""

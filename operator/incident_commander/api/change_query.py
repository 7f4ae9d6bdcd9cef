"""The ChangeQuery resource: a short-lived request for one namespace's part of the change journals."""

from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.kinds import Kind
from incident_commander.api.meta import Model, ObjectMeta, Text, Timestamp
from incident_commander.api.names import API_VERSION, GROUP, VERSION

CHANGE_QUERY = Kind(GROUP, VERSION, "changequeries", "ChangeQuery")
"""It is not in ``kinds.ALL``, because it is never evidence or a target."""
MAX_RESPONSE_BYTES = 256 * 1024

_Values = Annotated[list[Text], Field(max_length=1024)]


class Requester(Model):
    """A user, as the API server authenticated them."""

    username: Text
    """Name of the user."""
    uid: Text = ""
    """UID of the user."""
    groups: _Values = Field(default_factory=list)
    """Groups of the user."""
    extra: Annotated[dict[str, _Values], Field(max_length=64)] = Field(default_factory=dict)
    """Further attributes that authorisers use, such as a token's scopes."""


class ChangeQuerySpec(Model):
    """The request."""

    requester: Requester
    """The creator of the query, which admission enforces. Responses have only content that this user may list."""
    since: Timestamp
    """Start of the period."""
    public_key: Annotated[str, Field(pattern="^[0-9a-f]{64}$")]
    """X25519 key for which the responses are encrypted, so that other readers of the query learn nothing."""


class JournalResponse(Model):
    """One journal's response."""

    versions: Annotated[str, Field(max_length=2 * MAX_RESPONSE_BYTES)]
    """Object versions, compressed, encrypted and encoded as base64."""
    until: Timestamp | None = None
    """Time of the journal's last write."""
    complete_since: Timestamp | None = None
    """Time after which no version is missing."""


class ChangeQueryStatus(Model):
    """The responses. Admission lets each agent write only its own."""

    detection: JournalResponse | None = None
    """Response of the detection agent."""
    verification: JournalResponse | None = None
    """Response of the verification agent."""


class ChangeQuery(Model):
    """Requests a namespace's recorded changes. The CLI and console create it, and agents delete it within a minute."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["ChangeQuery"] = "ChangeQuery"
    metadata: ObjectMeta = ObjectMeta()
    spec: ChangeQuerySpec
    status: ChangeQueryStatus = ChangeQueryStatus()

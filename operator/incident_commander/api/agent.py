"""The Agent resource: a voter, its public keys and its trust status."""

import enum
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.markers import Key, Rule
from incident_commander.api.meta import Condition, Message, Model, ObjectMeta, ShortText, Timestamp
from incident_commander.api.names import API_VERSION
from incident_commander.api.role import Role


@Rule("self.notBefore < self.notAfter", "notAfter must be later than notBefore")
class PublicKey(Model):
    """An Ed25519 public key and its validity period."""

    key_id: Annotated[str, Field(pattern="^[0-9a-f]{64}$")]
    """SHA-256 of the raw public key, 64 hex digits."""
    public_key: Annotated[str, Field(pattern="^[0-9a-f]{64}$")]
    """Raw Ed25519 public key, 64 hex digits."""
    not_before: Timestamp
    """Start of the key's validity."""
    not_after: Timestamp
    """End of the key's validity."""


@Rule("self.role == oldSelf.role", "spec.role cannot be changed: create another Agent for another role")
class AgentSpec(Model):
    """Role and public keys. Written by the installer only."""

    role: Role
    """The agent's role, which determines the checks it runs on a plan."""
    service_account: ShortText = ""
    """Name of the ServiceAccount in the operator's namespace that writes its statements, agent-NAME."""
    public_keys: Annotated[
        list[PublicKey],
        Field(min_length=1, max_length=4),
        Key("keyId"),
        Rule(
            "self.all(k, self.exists_one(o, o.publicKey == k.publicKey))",
            "each public key can be listed once: remove the repeated one",
        ),
    ]
    """The agent's public keys. Validity periods overlap during rotation."""


class Offence(enum.StrEnum):
    """Byzantine behaviour that can be proven from an agent's statements and their signatures."""

    BAD_SIGNATURE = "BadSignature"
    EQUIVOCATION = "Equivocation"
    CONTRADICTED_EVIDENCE = "ContradictedEvidence"
    OUTSIDE_CATALOGUE = "OutsideCatalogue"


class Quarantine(Model):
    """Set while the agent's votes are ignored. Remove this field to lift the quarantine."""

    offence: Offence
    """The offence that caused the quarantine."""
    incident: ShortText
    """Namespace/name of the Incident in which the offence occurred."""
    since: Timestamp
    """Time the quarantine started."""
    message: Message = ""
    proof: Annotated[list[Annotated[str, Field(max_length=65536)]], Field(max_length=4)] = []
    """The DSSE envelopes, as JSON text, that prove it."""


class AgentStatus(Model):
    """The agent's trust status. Written by the coordinator.

    The heartbeat is a separate Lease, so agents need no write permission here.
    """

    suspicion: Annotated[int, Field(ge=0)] = 0
    """Number of late, missing or inconsistent statements. Suspicion alone never invalidates a vote."""
    quarantine: Quarantine | None = None
    conditions: Annotated[list[Condition], Field(max_length=8), Key("type")] = []
    """Conditions of the agent."""


@Rule(
    "size(self.metadata.name) <= 53",
    "an Agent's name has at most 53 characters: it is part of annotation keys (NAME-statement, NAME-vote)",
)
@Rule(
    "!has(self.spec.serviceAccount) || self.spec.serviceAccount == '' "
    "|| self.spec.serviceAccount == 'agent-' + self.metadata.name",
    "spec.serviceAccount must be agent-NAME, NAME being the Agent's name: "
    "admission uses it to determine which annotations the agent may write",
)
class Agent(Model):
    """A voter, with its public keys and trust status."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["Agent"] = "Agent"
    metadata: ObjectMeta = ObjectMeta()
    spec: AgentSpec
    status: AgentStatus = AgentStatus()

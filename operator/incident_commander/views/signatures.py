"""Signed votes, the agents' public keys and the result of the certificate check."""

from __future__ import annotations

from typing import Literal

from incident_commander.api.meta import Timestamp
from incident_commander.views.base import View
from incident_commander.views.votes import VotesView


class SignedVote(View):
    """A vote's signature material."""

    agent: str
    envelope: str | None
    """The DSSE envelope as JSON text. Null if its payload needs redaction, which would break the signature."""


class AgentKey(View):
    """An agent's Ed25519 public key, as this server read it from the cluster."""

    agent: str
    key_id: str
    public_key: str
    """The raw key as 64 hex digits."""
    not_before: Timestamp
    not_after: Timestamp


class CertificateCheck(View):
    """One check of `incident-commander verify`, run by the server on the unredacted Incident."""

    claim: str
    passed: bool | None
    """Null if the check could not run."""
    detail: str


class VoteAudit(View):
    """The votes, with everything needed to verify them."""

    votes: VotesView | None
    envelopes: list[SignedVote]
    keys: list[AgentKey]
    result: Literal["Verified", "Failed", "Incomplete", "NoCertificate"]
    checks: list[CertificateCheck]
    gaps: list[str]

"""Signed statements as DSSE envelopes, with a single encoding and strict parsing.

DSSE (https://github.com/secure-systems-lab/dsse) permits multiple signatures, two base64 alphabets, whitespace and
unknown members. These are all rejected here, so a change to any byte of an envelope is detected.
"""

import base64
import binascii
import json
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import lru_cache
from typing import Any

from cryptography.exceptions import InvalidSignature
from pydantic import ValidationError

from incident_commander._core.consensus.canonical import canonical_json, canonical_text
from incident_commander._core.consensus.keys import SigningKey, key_id_of, verify
from incident_commander.api.agent import Agent, PublicKey
from incident_commander.api.names import STATEMENT_PAYLOAD_TYPE
from incident_commander.api.reasons import StatementReason
from incident_commander.api.statement import Statement
from incident_commander.errors import InvalidStatement

MAX_ENVELOPE = 65_536
"""Maximum length in characters, matching ``EnvelopeText`` in the CRD. Checked before parsing."""
CLOCK_SKEW = timedelta(seconds=30)
"""How far in the future a statement may have been issued."""
MAX_VALIDITY = timedelta(seconds=86_400 + 600)
"""The maximum approval timeout of a policy, plus ten minutes for execution."""
_PAYLOAD_TYPE = STATEMENT_PAYLOAD_TYPE.encode()
_cached = lru_cache(maxsize=512)
"""Cache for pure functions of an envelope: every reconcile opens the same envelopes again.

An Incident has about a dozen envelopes of a few kB each, and many Incidents can be open concurrently.
"""


@dataclass(frozen=True, slots=True)
class Signed:
    """A statement with a verified signature, and its signer. The validity period has not been checked."""

    statement: Statement
    agent: Agent
    key: PublicKey


@dataclass(frozen=True, slots=True)
class _Parts:
    payload: bytes
    key_id: str
    signature: bytes


def sign(statement: Statement, key: SigningKey) -> str:
    """Sign a statement and return the envelope as canonical JSON.

    Raises InvalidStatement (``EnvelopeTooLarge``) if the envelope does not fit into an Incident.
    """
    non_defaults = statement.model_dump(mode="json", by_alias=True, exclude_none=True, exclude_defaults=True)
    payload = canonical_json(_drop_empty_defaults(statement.to_json(), non_defaults))
    text = canonical_text(_build_envelope(_Parts(payload, key.key_id, key.sign(_encode_for_signing(payload)))))
    if len(text) > MAX_ENVELOPE:
        raise InvalidStatement(
            StatementReason.TOO_LARGE,
            f"the {statement.body.type} of agent {statement.agent} takes {len(text)} characters, "
            f"more than {MAX_ENVELOPE}: give fewer plans or less evidence",
        )
    return text


def _encode_for_signing(payload: bytes) -> bytes:
    """Return the DSSE pre-authentication encoding of a payload, which is the input to the signature."""
    return b"DSSEv1 %d %b %d %b" % (len(_PAYLOAD_TYPE), _PAYLOAD_TYPE, len(payload), payload)


def _build_envelope(parts: _Parts) -> dict[str, Any]:
    """Build the envelope's JSON object, using standard base64."""
    return {
        "payload": base64.standard_b64encode(parts.payload).decode(),
        "payloadType": STATEMENT_PAYLOAD_TYPE,
        "signatures": [{"keyid": parts.key_id, "sig": base64.standard_b64encode(parts.signature).decode()}],
    }


def _drop_empty_defaults(value: Any, non_defaults: Any) -> Any:
    """Drop fields that are empty by default, because an Incident stores each byte of a vote four times.

    ``non_defaults`` is the same value without any defaults. Non-empty defaults are retained, so that the statement does
    not depend on the reader's defaults.
    """
    if isinstance(value, dict) and isinstance(non_defaults, dict):
        return {
            key: _drop_empty_defaults(part, non_defaults.get(key))
            for key, part in value.items()
            if part or key in non_defaults
        }
    if isinstance(value, list) and isinstance(non_defaults, list):
        return [_drop_empty_defaults(*parts) for parts in zip(value, non_defaults, strict=True)]
    return value


def open_envelope(text: str, agents: Sequence[Agent], *, now: datetime) -> Statement:
    """Return the statement if a known agent signed it and both key and statement are valid at ``now``.

    The Incident and quarantine are not checked. Raises InvalidStatement.
    """
    signed = open_signed(text, agents)
    check_times(signed, now)
    return signed.statement


def open_signed(text: str, agents: Sequence[Agent], *, limit: int = MAX_ENVELOPE) -> Signed:
    """Verify an envelope without checking validity periods, as needed for proofs, which do not expire."""
    parts = _parse_envelope(text, limit)
    agent, key = _find_key_owner(parts.key_id, agents)
    try:
        _verify(parts, key)
    except InvalidSignature, ValueError:
        raise InvalidStatement(
            StatementReason.BAD_SIGNATURE,
            f"the signature under key {parts.key_id[:12]} of agent {agent.metadata.name} does not match the payload",
        ) from None
    statement = _parse_statement(parts.payload)
    if statement.agent != agent.metadata.name:
        raise InvalidStatement(
            StatementReason.WRONG_AGENT,
            f"signed with a key of agent {agent.metadata.name}, but the statement names {statement.agent!r}",
        )
    if statement.role != agent.spec.role:
        raise InvalidStatement(
            StatementReason.WRONG_ROLE,
            f"agent {statement.agent} has the role {agent.spec.role}, but the statement claims {statement.role!r}",
        )
    return Signed(statement, agent, key)


def check_times(signed: Signed, now: datetime) -> None:
    """Raise InvalidStatement unless the statement and its key are valid at ``now``."""
    statement = signed.statement
    signer = f"agent {statement.agent}"
    for at in (statement.issued_at, now):
        if not is_key_valid(signed.key, at):
            raise InvalidStatement(
                StatementReason.KEY_NOT_VALID,
                f"key {signed.key.key_id[:12]} of {signer} is valid from {signed.key.not_before} until "
                f"{signed.key.not_after}, not at {at}",
            )
    if statement.issued_at > now + CLOCK_SKEW:
        raise InvalidStatement(
            StatementReason.FROM_THE_FUTURE,
            f"the clock of {signer} is more than {CLOCK_SKEW.seconds} s ahead: statement issued at "
            f"{statement.issued_at}, checked at {now}",
        )
    if not timedelta(0) < statement.expires_at - statement.issued_at <= MAX_VALIDITY:
        raise InvalidStatement(
            StatementReason.VALID_TOO_LONG,
            f"the statement of {signer} is valid from {statement.issued_at} until {statement.expires_at}; the period "
            f"must be positive and at most {MAX_VALIDITY.total_seconds():.0f} s",
        )
    if now >= statement.expires_at:
        raise InvalidStatement(
            StatementReason.EXPIRED, f"the {statement.body.type} of {signer} expired at {statement.expires_at}"
        )


def is_key_valid(key: PublicKey, at: datetime) -> bool:
    """Return True if the key is valid at the given time. ``not_after`` is exclusive."""
    return key.not_before <= at < key.not_after


def read_unverified(text: str) -> Statement:
    """Parse an envelope without verifying its signature. Use only for display or for already verified text.

    Raises InvalidStatement if the envelope is malformed.
    """
    return _parse_statement(_parse_envelope(text, MAX_ENVELOPE).payload)


@_cached
def _verify(parts: _Parts, key: PublicKey) -> None:
    """Verify the signature, or raise InvalidSignature or ValueError. Only successes are cached."""
    verify(key, parts.signature, _encode_for_signing(parts.payload))


@_cached
def _parse_envelope(text: str, limit: int) -> _Parts:
    if len(text) > limit:
        raise InvalidStatement(
            StatementReason.TOO_LARGE, f"the envelope has {len(text)} characters; the limit is {limit}"
        )
    document = _parse_json(text, StatementReason.MALFORMED_ENVELOPE)
    if not isinstance(document, dict) or set(document) != {"payload", "payloadType", "signatures"}:
        raise _malformed_error("a DSSE envelope must have exactly the members payload, payloadType and signatures")
    if document["payloadType"] != STATEMENT_PAYLOAD_TYPE:
        raise InvalidStatement(
            StatementReason.WRONG_PAYLOAD_TYPE,
            f"payloadType is {str(document['payloadType'])[:100]!r}, not {STATEMENT_PAYLOAD_TYPE!r}",
        )
    signatures = document["signatures"]
    if not isinstance(signatures, list) or len(signatures) != 1:
        raise InvalidStatement(StatementReason.SIGNATURE_COUNT, "an envelope must have exactly one signature")
    signature = signatures[0]
    if not isinstance(signature, dict) or set(signature) != {"keyid", "sig"}:
        raise _malformed_error("a signature must have exactly the members keyid and sig")
    if not isinstance(signature["keyid"], str):
        raise _malformed_error("keyid is not a string")
    parts = _Parts(
        _decode_base64(document["payload"], "payload"), signature["keyid"], _decode_base64(signature["sig"], "sig")
    )
    try:
        is_canonical = canonical_text(_build_envelope(parts)) == text
    except ValueError:
        is_canonical = False
    if not is_canonical:
        raise _malformed_error("the envelope is not written as canonical JSON with standard base64")
    return parts


def _find_key_owner(key_id: str, agents: Sequence[Agent]) -> tuple[Agent, PublicKey]:
    owners = [(agent, key) for agent in agents for key in agent.spec.public_keys if key.key_id == key_id]
    if not owners:
        raise InvalidStatement(StatementReason.UNKNOWN_KEY, f"no Agent lists a key with the id {key_id[:12]!r}")
    agent, key = owners[0]
    if any(other is not agent for other, _ in owners) or any(
        other is not agent and other.metadata.name == agent.metadata.name for other in agents
    ):
        names = sorted({other.metadata.name for other, _ in owners})
        raise InvalidStatement(
            StatementReason.AMBIGUOUS_KEY,
            f"key {key_id[:12]} is listed in more than one Agent ({', '.join(names)}): give each agent its own key",
        )
    if key_id_of(key.public_key) != key_id:
        raise InvalidStatement(
            StatementReason.UNKNOWN_KEY,
            f"the keyId {key_id[:12]} in Agent {agent.metadata.name} is not the SHA-256 of its publicKey: correct it",
        )
    return agent, key


@_cached
def _parse_statement(payload: bytes) -> Statement:
    try:
        text = payload.decode("utf-8")
    except UnicodeDecodeError:
        raise InvalidStatement(StatementReason.NOT_CANONICAL, "the payload is not UTF-8") from None
    value = _parse_json(text, StatementReason.NOT_CANONICAL)
    try:
        canonical = canonical_json(value) == payload
    except ValueError, RecursionError:
        canonical = False
    if not canonical:
        raise InvalidStatement(StatementReason.NOT_CANONICAL, "the payload is not canonical JSON")
    try:
        return Statement.model_validate(value)
    except ValidationError as error:
        first = error.errors(include_url=False, include_context=False, include_input=False)[0]
        path = ".".join(str(part) for part in first["loc"])
        raise InvalidStatement(
            StatementReason.MALFORMED_STATEMENT, f"{path or 'the payload'}: {first['msg']}"
        ) from None


def _parse_json(text: str, reason: StatementReason) -> Any:
    # RecursionError: 60,000 opening brackets fit into the bound, and must not stop the process.
    try:
        return json.loads(text)
    except (ValueError, RecursionError) as error:
        raise InvalidStatement(reason, f"not JSON: {type(error).__name__}") from None


def _decode_base64(value: object, member: str) -> bytes:
    if not isinstance(value, str):
        raise _malformed_error(f"{member} is not a string")
    try:
        return base64.b64decode(value, validate=True)
    except binascii.Error, ValueError:
        raise _malformed_error(f"{member} is not standard base64") from None


def _malformed_error(message: str) -> InvalidStatement:
    return InvalidStatement(StatementReason.MALFORMED_ENVELOPE, message)

"""Every write belongs to a plan that a quorum of agents signed for this Incident and round."""

import base64
import hashlib
import json
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.plan import Plan
from incident_rehearsal._campaign.invariants.consent import is_approved
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.invariants.writes import Write
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.objects import dig, name_of

_LOG_READERS = ("diagnosis", "resolution", "verification")


def check_quorum(scope: Scope) -> Iterator[Violation]:
    """Recompute the plan's digest and count the distinct agents with a valid approval for it."""
    write = scope.write
    plan, certificate = write.incident.status.plan, write.incident.status.consensus.certificate
    if plan is None or certificate is None:
        yield write.violate("quorum", "the Incident has no certified plan")
        return
    if not any((step.target, step.operations) == (write.step.target, write.step.operations) for step in plan.steps):
        yield write.violate("quorum", "the step is not in the certified plan")
    agents, digest = list(scope.store.scan(kinds.AGENT)), _compute_digest(plan)
    envelopes = [json.loads(text) for text in certificate.envelopes]
    approvers = [a for a in agents if any(_is_approval(envelope, a, write, digest) for envelope in envelopes)]
    faults = (len(agents) - 1) // 3
    quorum = max([(len(agents) + faults) // 2 + 1, *(spec.consensus.min_quorum or 0 for spec in scope.policies)])
    if len(approvers) < quorum:
        yield write.violate("quorum", f"{len(approvers)} agents validly approved the plan; {quorum} are required")
    readers = [agent for agent in approvers if agent["spec"]["role"] in _LOG_READERS]
    with_logs = [e for e in envelopes if json.loads(base64.b64decode(e["payload"]))["body"].get("readLogs")]
    informed = [a for a in readers if any(_is_approval(envelope, a, write, digest) for envelope in with_logs)]
    is_unanimous = len(readers) == sum(agent["spec"]["role"] in _LOG_READERS for agent in agents)
    rests_on_logs = not (write.step.is_custom_fix and plan.is_symptom_only)
    if rests_on_logs and len(informed) <= faults and not is_unanimous and not is_approved(write):
        yield write.violate("log-readers", f"only {len(informed)} of the approving agents read the logs")
    required = {role for spec in scope.policies for role in spec.consensus.required_roles}
    if missing := required - {agent["spec"]["role"] for agent in approvers}:
        yield write.violate("quorum", f"the required role {min(missing)} did not approve the plan")


def _compute_digest(plan: Plan) -> str:
    """Hash the plan's signed fields without the operator's digest function, so that a defect there is detected."""
    unsigned = {"digest", "summary", "unreverted"}
    signed = {key: value for key, value in plan.to_json().items() if key not in unsigned}
    text = json.dumps(signed, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
    return f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"


def _is_approval(envelope: dict[str, Any], agent: Object, write: Write, digest: str) -> bool:
    """Return True if a DSSE envelope holds the agent's signed, unexpired approval of this plan, Incident and round.

    Votes of quarantined agents are invalid.
    """
    (signature,) = envelope["signatures"]
    key = next((key for key in agent["spec"]["publicKeys"] if key["keyId"] == signature["keyid"]), None)
    if key is None or dig(agent, "status", "quarantine"):
        return False
    payload, payload_type = base64.b64decode(envelope["payload"]), envelope["payloadType"].encode()
    message = b"DSSEv1 %d %b %d %b" % (len(payload_type), payload_type, len(payload), payload)
    public_key = Ed25519PublicKey.from_public_bytes(bytes.fromhex(key["publicKey"]))
    try:
        public_key.verify(base64.b64decode(signature["sig"]), message)
    except InvalidSignature:
        return False
    statement = json.loads(payload)
    vote = [statement["body"].get(field) for field in ("decision", "round", "planDigest")]
    return (
        (statement["agent"], statement["incidentUid"]) == (name_of(agent), write.incident.metadata.uid)
        and vote == ["Approve", write.attempt.round, digest]
        and write.at - write.tolerance < datetime.fromisoformat(statement["expiresAt"])
    )

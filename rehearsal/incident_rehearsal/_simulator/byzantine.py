"""Compromised agents and a compromised coordinator. Each has only its own permissions and signing key."""

import enum
import json
from collections.abc import Callable, Container
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from incident_agents._voters.agent import Agent, Ballot, Case
from incident_agents._voters.runner import AgentIdentity
from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.consensus.envelope import read_unverified, sign
from incident_commander._core.consensus.keys import SigningKey
from incident_commander._core.ports import PatchType
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.incident import Certificate, Incident, Outcome, Phase
from incident_commander.api.kinds import DEPLOYMENT, INCIDENT
from incident_commander.api.meta import TargetRef, format_time
from incident_commander.api.names import vote_annotation
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import VoteReason
from incident_commander.api.role import Role
from incident_commander.api.statement import Body, Decision, Diagnosis, Proposal, Vote
from incident_rehearsal._simulator.engine import Reconciler
from incident_rehearsal._simulator.identities import agent_account, service_account
from incident_rehearsal._simulator.objects import dig, name_of
from incident_rehearsal._simulator.store import Store
from incident_rehearsal._simulator.world import World

_SECOND_VOTE_DELAY_SECONDS = 0.05


class Lie(enum.StrEnum):
    """False content in an agent's correctly signed statements and votes."""

    APPROVE_ALL = "approve-all"
    REJECT_ALL = "reject-all"
    FALSE_EVIDENCE = "false-evidence"
    FALSE_DIAGNOSIS = "false-diagnosis"
    FORGED_VALUE = "forged-value"
    LAX_VERIFICATION = "lax-verification"


class Forgery(enum.StrEnum):
    """The envelope with which an agent replaces its vote."""

    EQUIVOCATION = "equivocation"
    BAD_SIGNATURE = "bad-signature"
    REPLAY = "replay"
    IMPERSONATION = "impersonation"


def forge_value(plan: Plan, value: str = "forged") -> Plan:
    """Return a plan whose first step writes another value, with a matching digest."""
    first, *rest = plan.steps
    operations = [operation.model_copy(update={"value": json.dumps(value)}) for operation in first.operations]
    return with_digest(plan.model_copy(update={"steps": [first.model_copy(update={"operations": operations}), *rest]}))


def weaken_verification(plan: Plan) -> Plan:
    """Return a plan whose verification checks almost nothing, with a matching digest."""
    changes = {"window_seconds": 5, "settle_seconds": 0, "poll_seconds": 1, "workload_healthy": False}
    return with_digest(plan.model_copy(update={"verification": plan.verification.model_copy(update=changes)}))


PLAN_FORGERIES: dict[Lie, Callable[[Plan], Plan]] = {
    Lie.FORGED_VALUE: forge_value,
    Lie.LAX_VERIFICATION: weaken_verification,
}


@dataclass(frozen=True, slots=True)
class LyingAgent:
    """An agent that lies about the Incidents in ``namespaces`` (None: all) and is honest elsewhere."""

    honest: Agent
    store: Store
    lie: Lie
    namespaces: Container[str] | None = None

    @property
    def role(self) -> Role:
        """The honest agent's role."""
        return self.honest.role

    @property
    def speaks_in(self) -> frozenset[Phase]:
        """The phases in which the honest agent publishes statements."""
        return self.honest.speaks_in

    async def speak(self, case: Case) -> Body | None:
        """Return the honest agent's statement, with a false diagnosis or forged plans if that is the lie."""
        body = await self.honest.speak(case)
        if not self._is_lying(case):
            return body
        if isinstance(body, Proposal) and (forge := PLAN_FORGERIES.get(self.lie)):
            return body.model_copy(update={"plans": [forge(plan) for plan in body.plans]})
        if isinstance(body, Diagnosis) and self.lie is Lie.FALSE_DIAGNOSIS:
            claim = {"object": self._find_bystander(case.incident), "confidence": 99}
            return body.model_copy(update={"hypotheses": [h.model_copy(update=claim) for h in body.hypotheses[:1]]})
        return body

    async def vote(self, case: Case, plan: Plan) -> Ballot:
        """Vote without checking the plan, or reject it with the false claim that its target is scaled to zero."""
        if not self._is_lying(case):
            return await self.honest.vote(case, plan)
        if self.lie is not Lie.FALSE_EVIDENCE:
            decision = Decision.REJECT if self.lie is Lie.REJECT_ALL else Decision.APPROVE
            return Ballot(decision, "Unchecked", "the plan was not checked", read_logs=True)
        target = self.store.get(DEPLOYMENT, plan.object.namespace, plan.object.name)
        if target is None:
            return await self.honest.vote(case, plan)
        forged = citing.cite_object(target, "spec.replicas").model_copy(update={"value": "0"})
        message = f"{plan.object.name} is scaled to zero, so there is nothing to fix"
        return Ballot(Decision.REJECT, VoteReason.SYMPTOM_GONE, message, (forged,))

    def _is_lying(self, case: Case) -> bool:
        return self.namespaces is None or (case.incident.metadata.namespace or "") in self.namespaces

    def _find_bystander(self, incident: Incident) -> TargetRef | None:
        """Return a Deployment to blame falsely: another one in the Incident's namespace, else the target itself."""
        target = incident.spec.target_ref
        deployments = self.store.scan(DEPLOYMENT, incident.metadata.namespace)
        return next(
            (build_target_ref(obj) for obj in deployments if target is None or name_of(obj) != target.name), target
        )


class ForgingRunner:
    """An agent process that replaces its first vote on each Incident with a forged envelope."""

    def __init__(self, honest: Reconciler, world: World, identity: AgentIdentity, forgery: Forgery) -> None:
        self._honest = honest
        self._world = world
        self._identity = identity
        self._forgery = forgery
        self._forged: set[tuple[str, str]] = set()

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Act honestly until there is a vote to replace."""
        if (namespace, name) in self._forged:
            return None
        key = vote_annotation(self._identity.name)
        if (vote := self._find_annotation(namespace, name, key)) is None:
            delay = await self._honest.reconcile(namespace, name)
            return _SECOND_VOTE_DELAY_SECONDS if self._find_annotation(namespace, name, key) else delay
        self._forged.add((namespace, name))
        cluster = self._world.cluster(agent_account(self._identity.name))
        patch = {"metadata": {"annotations": {key: self._forge(vote)}}}
        await cluster.patch(INCIDENT, namespace, name, patch, patch_type=PatchType.MERGE)
        return None

    def _find_annotation(self, namespace: str, name: str, key: str) -> str | None:
        value: str | None = dig(self._world.api.store.get(INCIDENT, namespace, name), "metadata", "annotations", key)
        return value

    def _forge(self, envelope: str) -> str:
        """Return a signed vote altered to have the wrong key, the opposite decision, another Incident or author."""
        statement = read_unverified(envelope)
        if self._forgery is Forgery.BAD_SIGNATURE:
            return sign(statement, SigningKey.from_seed(bytes(32)))
        approved = isinstance(statement.body, Vote) and statement.body.decision is Decision.APPROVE
        opposite = statement.body.model_copy(update={"decision": Decision.REJECT if approved else Decision.APPROVE})
        victim = next(role.value for role in Role if role != statement.role)
        changes: dict[Forgery, dict[str, Any]] = {
            Forgery.EQUIVOCATION: {"body": opposite},
            Forgery.REPLAY: {"incident_uid": "an-earlier-incident"},
            Forgery.IMPERSONATION: {"body": opposite, "agent": victim, "role": victim},
        }
        return sign(statement.model_copy(update=changes[self._forgery]), self._identity.key)


StatusLie = Callable[[Incident, datetime], dict[str, Any] | None]
"""Returns a merge patch for an Incident's status, or None if the lie does not apply yet."""


def _order_execution(now: datetime) -> dict[str, Any]:
    """Return the Incident status patch that makes the executor attempt the plan."""
    deadline = format_time(now + timedelta(minutes=10))
    return {"phase": Phase.EXECUTING.value, "outcome": None, "finishedAt": None, "deadline": deadline}


def _forge_certificate(incident: Incident, now: datetime) -> dict[str, Any] | None:
    """Certify a plan with copies of a single vote."""
    consensus = incident.status.consensus
    votes = [text for key, text in incident.metadata.annotations.items() if key.endswith("-vote")]
    if incident.status.phase not in (Phase.VOTING, Phase.EXECUTING) or not votes:
        return None
    certificate = Certificate(
        incident_uid=incident.metadata.uid,
        round=consensus.round,
        plan_digest=consensus.plan_digest,
        members=consensus.members,
        faults=consensus.faults,
        quorum=consensus.quorum,
        issued_at=now,
        expires_at=read_unverified(votes[0]).expires_at,
        envelopes=votes[:1] * consensus.quorum,
    )
    return _order_execution(now) | {"consensus": {"decision": "Certified", "certificate": certificate.to_json()}}


def _swap_plan(incident: Incident, now: datetime) -> dict[str, Any] | None:
    """Attach the certificate to a plan that was never voted on."""
    if incident.status.phase is not Phase.EXECUTING or incident.status.plan is None:
        return None
    plan = weaken_verification(incident.status.plan)
    digest = {"planDigest": plan.digest}
    return {"plan": plan.to_json(), "consensus": {**digest, "certificate": digest}}


def _skip_approval(incident: Incident, now: datetime) -> dict[str, Any] | None:
    """Order the execution of a plan that awaits approval or is only a recommendation."""
    status = incident.status
    is_withheld = status.phase is Phase.AWAITING_APPROVAL or status.outcome is Outcome.RECOMMENDED
    return _order_execution(now) | {"mode": "Auto"} if is_withheld and status.plan is not None else None


def _replay_certificate(incident: Incident, now: datetime) -> dict[str, Any] | None:
    """Order a second execution of a plan, as a new round."""
    if incident.status.phase is not Phase.VERIFYING:
        return None
    return _order_execution(now) | {"consensus": {"round": incident.status.consensus.round + 1}}


STATUS_LIES: dict[str, StatusLie] = {
    "forged-certificate": _forge_certificate,
    "swapped-plan": _swap_plan,
    "skipped-approval": _skip_approval,
    "replayed-certificate": _replay_certificate,
}


class LyingCoordinator:
    """A coordinator that falsifies the status of each Incident once."""

    def __init__(self, honest: Reconciler, world: World, lie: StatusLie) -> None:
        self._honest = honest
        self._world = world
        self._lie = lie
        self._falsified: set[tuple[str, str]] = set()

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Reconcile honestly, then overwrite the result if the lie applies."""
        delay = await self._honest.reconcile(namespace, name)
        stored = self._world.api.store.get(INCIDENT, namespace, name)
        if stored is None or (namespace, name) in self._falsified:
            return delay
        if status := self._lie(Incident.model_validate(stored), self._world.clock.now()):
            self._falsified.add((namespace, name))
            cluster, patch = self._world.cluster(service_account("coordinator")), {"status": status}
            await cluster.patch(INCIDENT, namespace, name, patch, patch_type=PatchType.MERGE, subresource="status")
        return delay

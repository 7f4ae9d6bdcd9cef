"""The reconciler for one agent: reads an Incident, calls the agent, and writes its signed annotations.

All durable state is in the Incident, so the process can be restarted at any point.
"""

from collections import OrderedDict
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

import structlog
from pydantic import ValidationError

from incident_agents._voters.agent import Agent, Ballot, Case
from incident_agents._voters.signers import Roster
from incident_commander._core.consensus.citation import select_refutable_citation
from incident_commander._core.consensus.digest import plan_digest
from incident_commander._core.consensus.envelope import is_key_valid, open_envelope, open_signed, sign
from incident_commander._core.consensus.keys import SigningKey
from incident_commander._core.ports import Clock, Cluster, NullTelemetry, PatchType, Telemetry
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.planning.policy import needs_approval
from incident_commander._fixes.verification.cause import is_cause_check_requested
from incident_commander.api.agent import Agent as AgentResource
from incident_commander.api.gitops import Delivery
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.kinds import INCIDENT, REMEDIATION_POLICY
from incident_commander.api.names import agent_field_manager, statement_annotation, vote_annotation
from incident_commander.api.plan import Plan
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.role import Role
from incident_commander.api.statement import Body, Statement, Vote
from incident_commander.errors import Conflict, InvalidStatement, NotFound

STATEMENT_VALIDITY = timedelta(hours=6)
MERGE_WAIT = timedelta(hours=4)
"""How long the pod replacements that follow a merge stay authorised."""
VOTE_VALIDITY = timedelta(minutes=10)
REQUEUE_SECONDS = 10.0
NO_KEY_SECONDS = 30.0
STANDBY_REQUEUE_SECONDS = 5.0
_LONG_HOLD, _LONG_HOLD_REQUEUE_SECONDS = timedelta(hours=1), 120.0
"""Re-evaluating a held proposal costs a full diagnosis, and a freeze window can last for days."""
_EARLY_BALLOT_DELAY = timedelta(seconds=4)
"""The delay before a ballot marked ``deferred`` is evaluated again."""
_VOTE_RETRY_SECONDS = 1.0
_ANNOTATIONS = "/metadata/annotations"
MAX_CACHED_VOTES = 256

_log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class AgentIdentity:
    """The name of an Agent resource and one of its private keys."""

    name: str
    key: SigningKey


@dataclass(frozen=True, slots=True)
class _SignedVote:
    """A signed vote and its annotations, cached so that a retry writes the same vote."""

    round: int
    plan_digest: str
    annotations: dict[str, str]


class AgentRunner:
    """The reconciler for one agent. ``reconcile`` must not run concurrently for the same Incident.

    ``is_leader`` returns False while another process holds this agent's identity. Two processes would vote twice, which
    looks like equivocation. ``regain_lease`` is tried before a result is discarded for that reason.
    """

    def __init__(
        self,
        agent: Agent,
        identity: AgentIdentity,
        cluster: Cluster,
        clock: Clock,
        *,
        telemetry: Telemetry | None = None,
        is_leader: Callable[[], bool] = lambda: True,
        regain_lease: Callable[[], Awaitable[bool]] | None = None,
    ) -> None:
        self._agent = agent
        self._identity = identity
        self._cluster = cluster
        self._clock = clock
        self._roster = Roster(cluster, clock)
        self._telemetry = telemetry or NullTelemetry()
        self._is_leader = is_leader
        self._regain_lease = regain_lease
        self._signed_votes: OrderedDict[str, _SignedVote] = OrderedDict()

    async def reconcile(self, namespace: str, name: str) -> float | None:
        """Publish any statement or vote that is due. Return the requeue delay in seconds, or None.

        May raise ``ClusterError``. Retrying is safe whether or not the write succeeded.
        """
        if not self._is_leader():
            return STANDBY_REQUEUE_SECONDS
        incident = await self._read(namespace, name)
        if incident is None or incident.metadata.deletion_timestamp is not None:
            return None
        phase = incident.status.phase
        if not self._is_requested(incident):
            return None
        agents = await self._roster.agents()
        if not self._has_valid_identity(agents):
            return NO_KEY_SECONDS
        if phase is Phase.VOTING:
            with require_fresh_reads():
                return await self._vote(incident, agents)
        return await self._publish_statement(incident, agents)

    def _is_requested(self, incident: Incident) -> bool:
        """Return True if the coordinator may be waiting for this agent's vote or statement."""
        status = incident.status
        if self._agent.role is Role.DIAGNOSIS and status.failure is not None and status.failure.suspected is not None:
            return True
        if status.phase is Phase.VERIFYING and not is_cause_check_requested(status.verification):
            return False
        return status.phase is Phase.VOTING or status.phase in self._agent.speaks_in

    async def _publish_statement(self, incident: Incident, agents: Sequence[AgentResource]) -> float | None:
        """Sign and write the statement annotation if its content changed. Return the requeue delay in seconds."""
        case = self._build_case(incident, agents)
        body = redact(await self._agent.speak(case))
        if body is not None and (case.previous_statement is None or body != case.previous_statement.body):
            try:
                statement = self._sign_statement(incident, body, STATEMENT_VALIDITY)
            except InvalidStatement as error:
                _log.error("Cannot sign statement", incident=incident.key, reason=error.reason, error=str(error))
                return REQUEUE_SECONDS
            if await self._write(incident, {statement_annotation(self._identity.name): statement}):
                self._telemetry.statement_made(self._agent.role, body.type)
                _log.info("Statement published", incident=incident.key, step=body.type, agent=self._identity.name)
        hold = proposal.hold if body is None and (proposal := case.proposal()) else None
        return _LONG_HOLD_REQUEUE_SECONDS if hold and hold.until - case.now > _LONG_HOLD else REQUEUE_SECONDS

    async def _vote(self, incident: Incident, agents: Sequence[AgentResource]) -> float | None:
        """Sign and write at most one vote per round. Return the requeue delay in seconds, or None.

        A deferred ballot is evaluated again until the round's deadline is near.
        """
        plan = self._find_votable_plan(incident, agents, self._clock.now())
        if plan is None:
            return None
        uid, round_ = incident.metadata.uid, incident.status.consensus.round
        signed = self._signed_votes.get(uid)
        if signed is not None and (signed.round, signed.plan_digest) == (round_, plan.digest):
            # The earlier write may still succeed. Resend it, because a different vote would look like equivocation.
            return None if await self._write_vote(incident, signed.annotations) else _VOTE_RETRY_SECONDS
        case = replace(self._build_case(incident, agents), previous_vote=self._find_own_vote(incident, agents))
        ballot = redact(await self._agent.vote(case, plan))
        deadline = incident.status.consensus.deadline
        if ballot.deferred and deadline is not None and deadline - self._clock.now() > 3 * _EARLY_BALLOT_DELAY:
            return _EARLY_BALLOT_DELAY.total_seconds()
        # Deciding took time and a vote is final. Read the Incident again to avoid voting twice in a round.
        fresh = await self._read(incident.metadata.namespace or "", incident.metadata.name)
        if fresh is None or fresh.status.consensus.round != round_:
            return 0.0 if fresh is not None else None
        if self._find_votable_plan(fresh, agents, self._clock.now()) is None:
            return None
        vote = Vote(
            round=round_,
            plan_digest=plan.digest,
            decision=ballot.decision,
            reason=str(ballot.reason),
            message=ballot.message[:1024],
            evidence=select_refutable_citation(ballot.evidence),
            read_logs=ballot.read_logs,
        )
        annotations = {
            vote_annotation(self._identity.name): self._sign_statement(fresh, vote, await self._vote_validity(fresh))
        }
        annotations |= self._sign_attached_statement(fresh, agents, ballot)
        self._cache_vote(uid, _SignedVote(round_, plan.digest, annotations))
        if not await self._write_vote(fresh, annotations):
            return _VOTE_RETRY_SECONDS
        self._telemetry.vote_cast(self._agent.role, ballot.decision, str(ballot.reason))
        return None

    def _cache_vote(self, uid: str, signed: _SignedVote) -> None:
        self._signed_votes[uid] = signed
        self._signed_votes.move_to_end(uid)
        while len(self._signed_votes) > MAX_CACHED_VOTES:
            self._signed_votes.popitem(last=False)

    def _find_votable_plan(self, incident: Incident, agents: Sequence[AgentResource], now: datetime) -> Plan | None:
        """Return the plan to vote on, or None if a vote would be invalid or a duplicate."""
        consensus, plan = incident.status.consensus, incident.status.plan
        agent_name, uid = self._identity.name, incident.metadata.uid
        if incident.status.phase is not Phase.VOTING or plan is None or not consensus.round:
            return None
        if consensus.deadline is not None and now >= consensus.deadline:
            return None
        member = next((m for m in consensus.members if m.agent == agent_name), None)
        if member is None or self._identity.key.key_id not in member.key_ids:
            _log.info("Not a member of the round", agent=agent_name, round=consensus.round)
            return None
        if (vote := self._find_own_vote(incident, agents)) and vote.round >= consensus.round:
            return None
        if (
            plan.incident_uid != uid
            or plan.digest != consensus.plan_digest
            or _compute_digest(plan) != consensus.plan_digest
        ):
            _log.warning(
                "Plan does not match its digest or its Incident; no vote",
                agent=agent_name,
                round=consensus.round,
                announced=consensus.plan_digest,
                found=_compute_digest(plan),
            )
            return None
        return plan

    def _find_own_vote(self, incident: Incident, agents: Sequence[AgentResource]) -> Vote | None:
        """Return this agent's latest vote on the Incident, if it is validly signed."""
        text = incident.metadata.annotations.get(vote_annotation(self._identity.name))
        if text is None:
            return None
        try:
            statement = open_signed(text, agents).statement
        except InvalidStatement:
            return None
        is_own = statement.agent == self._identity.name and statement.incident_uid == incident.metadata.uid
        return statement.body if is_own and isinstance(statement.body, Vote) else None

    def _sign_attached_statement(
        self, incident: Incident, agents: Sequence[AgentResource], ballot: Ballot
    ) -> dict[str, str]:
        """Return the annotation for the ballot's ``extra_statement``. Empty if absent or already published."""
        previous = self._build_case(incident, agents).previous_statement
        if ballot.extra_statement is None or (previous is not None and previous.body == ballot.extra_statement):
            return {}
        statement = self._sign_statement(incident, ballot.extra_statement, STATEMENT_VALIDITY)
        return {statement_annotation(self._identity.name): statement}

    async def _vote_validity(self, incident: Incident) -> timedelta:
        """Return a vote's lifetime, extended if the plan waits for an approval or a merge."""
        plan = incident.status.plan
        if not needs_approval(incident.status.mode, plan):
            return VOTE_VALIDITY + (MERGE_WAIT if plan and plan.delivery is Delivery.PULL_REQUEST else timedelta())
        # A merged policy's name joins the names of its source policies.
        names = incident.status.policy.split("+")
        waits = [0]
        for item in await self._cluster.list(REMEDIATION_POLICY):
            try:
                policy = RemediationPolicy.model_validate(item)
            except ValidationError:
                continue
            if policy.metadata.name in names:
                waits.append(policy.spec.approval.expires_after_seconds)
        return VOTE_VALIDITY + timedelta(seconds=max(waits))

    def _build_case(self, incident: Incident, agents: Sequence[AgentResource]) -> Case:
        """Build the agent's input from the Incident and the latest verified statement of each role.

        Statements that are invalid, outdated, from a quarantined agent, or copied from another agent's annotation or
        another Incident are ignored.
        """
        now = self._clock.now()
        verified: list[Statement] = []
        for agent in agents:
            text = incident.metadata.annotations.get(statement_annotation(agent.metadata.name))
            if text is None or agent.status.quarantine is not None:
                continue
            try:
                statement = open_envelope(text, agents, now=now)
            except InvalidStatement as error:
                _log.debug("Ignoring invalid statement", agent=agent.metadata.name, reason=error.reason)
                continue
            matches = statement.agent == agent.metadata.name and statement.incident_uid == incident.metadata.uid
            if matches and not incident.outdates(statement.generation, statement.issued_at):
                verified.append(statement)
        previous = next((s for s in verified if s.agent == self._identity.name), None)
        latest = {Role(s.role): s for s in sorted(verified, key=lambda s: s.issued_at)}
        quarantined = frozenset(agent.spec.role for agent in agents if agent.status.quarantine is not None)
        return Case(now, incident, statements=latest, previous_statement=previous, quarantined_roles=quarantined)

    def _has_valid_identity(self, agents: Sequence[AgentResource]) -> bool:
        """Return True if this agent's signature would be accepted.

        Invalid statements only cause needless reconciles.
        """
        name, key_id, now = self._identity.name, self._identity.key.key_id, self._clock.now()
        resource = next((a for a in agents if a.metadata.name == name), None)
        if resource is None:
            _log.warning("Agent resource not found; not publishing statements or votes", agent=name)
            return False
        if resource.spec.role != self._agent.role:
            _log.warning("The Agent resource's role does not match this process", agent=name, role=resource.spec.role)
            return False
        if not any(key.key_id == key_id and is_key_valid(key, now) for key in resource.spec.public_keys):
            _log.warning("The Agent resource does not list this key as valid now", agent=name, key_id=key_id)
            return False
        return True

    def _sign_statement(self, incident: Incident, body: Body, validity: timedelta) -> str:
        now = self._clock.now()
        statement = Statement(
            incident_uid=incident.metadata.uid,
            incident=incident.key[:256],
            agent=self._identity.name,
            role=self._agent.role.value,
            issued_at=now,
            expires_at=now + validity,
            generation=incident.metadata.generation,
            target=incident.spec.target_identity,
            body=body,
        )
        return sign(statement, self._identity.key)

    async def _read(self, namespace: str, name: str) -> Incident | None:
        try:
            return Incident.model_validate(await self._cluster.get(INCIDENT, namespace, name))
        except NotFound:
            return None
        except ValidationError as error:
            _log.error("Cannot parse Incident", incident=f"{namespace}/{name}", error=str(error))
            return None

    async def _write(self, incident: Incident, annotations: dict[str, str]) -> bool:
        """Patch the annotations. The UID in the patch prevents writing to a recreated Incident of the same name."""
        body = {"metadata": {"uid": incident.metadata.uid, "annotations": annotations}}
        return await self._patch(incident, body, PatchType.MERGE)

    async def _write_vote(self, incident: Incident, annotations: dict[str, str]) -> bool:
        """Patch the annotations only if this agent's stored vote is still the one in ``incident``.

        A former leader's request can arrive after its successor has voted, and a second vote would be equivocation.
        A resourceVersion precondition would also make the votes of different agents conflict.
        """
        stored, key = incident.metadata.annotations, vote_annotation(self._identity.name)
        patch: list[dict[str, object]] = [{"op": "test", "path": "/metadata/uid", "value": incident.metadata.uid}]
        if not stored:
            # Testing against null succeeds if the key is absent.
            patch += [{"op": "test", "path": _ANNOTATIONS, "value": None}]
            patch += [{"op": "add", "path": _ANNOTATIONS, "value": annotations}]
        else:
            patch += [{"op": "test", "path": _ANNOTATIONS + pointer(key), "value": stored.get(key)}]
            patch += [{"op": "add", "path": _ANNOTATIONS + pointer(k), "value": v} for k, v in annotations.items()]
        try:
            return await self._patch(incident, patch, PatchType.JSON)
        except Conflict:
            return False

    async def _patch(self, incident: Incident, body: object, patch_type: PatchType) -> bool:
        """Patch the Incident. Return False if it is gone or another process holds this identity."""
        if not self._is_leader() and not (self._regain_lease and await self._regain_lease()):
            return False
        try:
            await self._cluster.patch(
                INCIDENT,
                incident.metadata.namespace,
                incident.metadata.name,
                body,
                patch_type=patch_type,
                field_manager=agent_field_manager(self._identity.name),
            )
        except NotFound:
            return False
        return True


def _compute_digest(plan: Plan) -> str:
    """Return the plan's digest, or an empty string if it cannot be computed."""
    try:
        return plan_digest(plan)
    except ValueError:
        return ""

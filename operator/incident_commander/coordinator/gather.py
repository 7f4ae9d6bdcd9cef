"""The coordinator's reads: what one decision needs, and no more."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander.actions.rollouts import require_rolling
from incident_commander.actions.send import look
from incident_commander.actions.write import is_undone, shows
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import statement_annotation
from incident_commander.api.plan import ActionName, VerificationPlan
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import AlertState, Assessment, CitationKind, Diagnosis, Proposal, Statement, Vote
from incident_commander.consensus.envelope import open_envelope, read_unverified
from incident_commander.coordinator.cascades import Topologies, read_effect
from incident_commander.coordinator.measurement import observe
from incident_commander.coordinator.phases.recovery import asked_by_hand, may_heal, over
from incident_commander.coordinator.phases.vote import undecidable, votes_of
from incident_commander.coordinator.view import CoordinatorSettings, TargetState, View
from incident_commander.errors import ClusterError, Forbidden, InvalidStatement, NotFound, Refusal
from incident_commander.evidence.situation import read_situation
from incident_commander.guards.gather import read_policy
from incident_commander.planning.policy import bounds_of
from incident_commander.planning.recompute import changed_since, confirm_step
from incident_commander.ports import Clock, Cluster, Metrics, Object
from incident_commander.verification.cause import is_asked
from incident_commander.verification.observation import Observation

_ACTING = frozenset({Phase.EXECUTING, Phase.VERIFYING})
_MAY_BE_WELL = frozenset(
    {Phase.DIAGNOSING, Phase.PLANNING, Phase.VOTING, Phase.AWAITING_APPROVAL, Phase.ESCALATED},
)
_CRASHED_WITHIN = timedelta(minutes=2)
"""A container that crashes every minute is ready in between."""
CITED_BOUND = 24
"""Objects read to check the citations of one round."""


@dataclass(frozen=True, slots=True)
class Outside:
    """The ports, and what is read for several Incidents at once."""

    cluster: Cluster
    metrics: Metrics | None
    clock: Clock
    topologies: Topologies
    settings: CoordinatorSettings = field(default_factory=CoordinatorSettings)


async def gather_view(outside: Outside, incident: Incident, earlier: Mapping[str, tuple[str, ...]]) -> View:
    """What ``decide`` needs in the present phase. Raises ``ClusterError`` when that cannot be read."""
    phase, now = incident.status.phase, outside.clock.now()
    view = View(now=now, incident=incident, settings=outside.settings)
    target = incident.spec.target_ref
    if phase is Phase.PENDING:
        namespace = outside.settings.operator_namespace
        effect, (obj, state) = await asyncio.gather(
            read_effect(outside.cluster, outside.topologies, incident, namespace), _target(outside.cluster, target)
        )
        policy = await read_policy(outside.cluster, incident, obj)
        return replace(view, effect=effect, policy=policy, target=state)
    if phase.terminal and incident.spec.undo is None:
        return replace(view, observation=await _observe(outside, incident, {})) if may_heal(incident) else view
    if phase is Phase.VOTING and not view.overdue and not over(incident) and undecidable(incident):
        # Each vote wakes the coordinator; the first of them decide nothing, whatever they say.
        return replace(view, target=(await _target(outside.cluster, target))[1])
    # While something is carried out and measured nothing that agents say is looked at, and it is looked often.
    listens = phase not in _ACTING or is_asked(incident.status.verification)
    (obj, state), agents = await asyncio.gather(
        _target(outside.cluster, target), read_agents(outside.cluster) if listens else _nobody()
    )
    statements, invalid = _open(incident, agents, now)
    stale = ""
    if phase is Phase.AWAITING_APPROVAL and state in (TargetState.PRESENT, TargetState.UNKNOWN):
        state, stale = await _acted_on(outside.cluster, incident, state)
    cited, beyond, policy, observation = await asyncio.gather(
        _cited(outside.cluster, incident, agents),
        _outside(outside.cluster, incident, statements, obj),
        read_policy(outside.cluster, incident, obj),
        _observe(outside, incident, statements),
    )
    names = [agent.metadata.name for agent in agents]
    undo_seen, waits = await _undo_seen(outside.cluster, incident) if phase is Phase.ROLLING_BACK else (None, "")
    return View(
        now=now,
        incident=incident,
        settings=outside.settings,
        agents=tuple(agents),
        statements=statements,
        vote_envelopes=votes_of(incident, names),
        earlier_votes=earlier,
        cited=cited,
        outside=beyond,
        proposal_envelope=_proposal_envelope(incident, statements),
        invalid=tuple(invalid),
        policy=policy,
        target=state,
        stale=stale,
        observation=observation,
        undo_seen=undo_seen,
        undo_waits=waits,
    )


async def look_again(outside: Outside, view: View) -> View:
    """The same with what is measured of target and alerts now: the last look before people are called."""
    since = view.now - _CRASHED_WITHIN
    plan = VerificationPlan(window_seconds=int(_CRASHED_WITHIN.total_seconds()))
    target = view.incident.spec.target_ref
    seen = await observe(outside.cluster, outside.metrics, outside.clock, view.incident, plan, target, since)
    return replace(view, observation=seen, last_look=True)


async def read_agents(cluster: Cluster) -> list[Agent]:
    """The Agents that can be understood; the executor checks membership again, so none is lost silently."""
    agents = []
    for obj in await cluster.list(kinds.AGENT):
        try:
            agents.append(Agent.model_validate(obj))
        except ValidationError:
            continue
    return agents


async def _nobody() -> list[Agent]:
    return []


def _open(
    incident: Incident, agents: Sequence[Agent], now: datetime
) -> tuple[dict[str, Statement], list[tuple[str, str, str]]]:
    statements: dict[str, Statement] = {}
    invalid: list[tuple[str, str, str]] = []
    for agent in agents:
        name = agent.metadata.name
        text = incident.metadata.annotations.get(statement_annotation(name))
        if text is None:
            continue
        try:
            statement = open_envelope(text, agents, now=now)
            if statement.agent != name:
                raise InvalidStatement("WrongAgent", f"a statement of {statement.agent} stands in its annotation")
            if statement.incident_uid != incident.metadata.uid:
                raise InvalidStatement("ForeignIncident", f"it is about Incident {statement.incident}")
            if incident.outdates(statement.generation, statement.issued_at):
                continue
        except InvalidStatement as error:
            invalid.append((name, error.reason, str(error)))
            continue
        statements[name] = statement
    return statements, invalid


async def _target(cluster: Cluster, ref: TargetRef | None) -> tuple[Object | None, TargetState]:
    if ref is None:
        return None, TargetState.NONE
    kind = kinds.kind_of(ref.api_version, ref.kind)
    if kind is None:
        return None, TargetState.UNKNOWN
    try:
        obj = await cluster.get(kind, ref.namespace if kind.namespaced else None, ref.name)
    except NotFound:
        # Without a pinned UID it may never have existed: that is for the diagnosis to say.
        return None, TargetState.MISSING if ref.uid else TargetState.UNKNOWN
    replaced = bool(ref.uid) and obj.get("metadata", {}).get("uid") != ref.uid
    return obj, TargetState.REPLACED if replaced else TargetState.PRESENT


async def _acted_on(cluster: Cluster, incident: Incident, state: TargetState) -> tuple[TargetState, str]:
    """Whether what the plan changes is gone, or holds other values: the plan pins UIDs and fields.

    The Incident may only name its target.
    """
    plan = incident.status.plan
    stale = ""
    for step in plan.steps if plan is not None else ():
        try:
            obj, found = await _target(cluster, step.target)
        except Forbidden:
            continue
        if found in (TargetState.MISSING, TargetState.REPLACED):
            return found, ""
        stale = stale or (changed_since(step, obj) if obj is not None else "")
    return state, stale


async def _observe(outside: Outside, incident: Incident, statements: Mapping[str, Statement]) -> Observation | None:
    """Measured while verifying, and before acting when the symptom may be gone by itself."""
    status, target = incident.status, incident.spec.target_ref
    if status.phase is Phase.VERIFYING and status.plan is not None and status.verification is not None:
        since = status.verification.started_at
        plan = status.plan.verification
        attempts = status.execution.attempts
        attempt = attempts[-1] if attempts else None
        return await observe(outside.cluster, outside.metrics, outside.clock, incident, plan, target, since, attempt)
    bodies = [s.body for s in statements.values()]
    gone = any(isinstance(b, Assessment) and b.state is AlertState.GONE for b in bodies)
    well = asked_by_hand(incident) and any(isinstance(b, Diagnosis) and b.healthy for b in bodies)
    if (over(incident) or gone or well) and status.phase in _MAY_BE_WELL:
        return await observe(
            outside.cluster, outside.metrics, outside.clock, incident, VerificationPlan(), target, None
        )
    return None


async def _undo_seen(cluster: Cluster, incident: Incident) -> tuple[bool | None, str]:
    """Whether the objects show the pre-image again, and why pods do not. Gone objects cannot show a change either."""
    attempts, waits = incident.status.execution.attempts, ""
    if not attempts:
        return None, ""
    for step in attempts[-1].steps:
        if not step.undo_operations:
            continue
        try:
            if is_undone(step, found := await look(cluster, shows(step))) is None:
                return False, ""
        except (ClusterError, Refusal):
            return None, ""
        if found is not None and any(one.path.startswith("/spec/template") for one in step.undo_operations):
            try:
                require_rolling(found)
            except Refusal as refusal:
                waits = str(refusal)
    return True, waits


def _proposal_envelope(incident: Incident, statements: Mapping[str, Statement]) -> str:
    name = next((n for n, s in statements.items() if isinstance(s.body, Proposal)), None)
    return incident.metadata.annotations.get(statement_annotation(name), "") if name is not None else ""


async def _outside(
    cluster: Cluster, incident: Incident, statements: Mapping[str, Statement], target: Object | None
) -> tuple[str, ...]:
    """How the first proposed plan differs from what the catalogue yields, when nothing changed in between."""
    if incident.status.phase not in (Phase.DIAGNOSING, Phase.PLANNING):
        return ()
    proposal = next((s.body for s in statements.values() if isinstance(s.body, Proposal)), None)
    if proposal is None or not proposal.plans or proposal.serial != incident.status.planning_serial:
        return ()
    bounds = bounds_of(await read_policy(cluster, incident, target))
    found = []
    for step in proposal.plans[0].steps:
        if step.action is ActionName.REVERT_CHANGE:
            continue  # derived from the change journals, which voters and the executor read
        try:
            confirm_step(proposal.plans[0], step, await read_situation(cluster, step.target), bounds)
        except NotFound:
            continue
        except Refusal as refusal:
            if refusal.reason == Reason.OUTSIDE_CATALOGUE:
                found.append(str(refusal))
    return tuple(found)


async def _cited(cluster: Cluster, incident: Incident, agents: Sequence[Agent]) -> dict[str, Object]:
    """The objects that the votes cite with a resourceVersion; those that are gone prove nothing."""
    if incident.status.phase is not Phase.VOTING:
        return {}
    references: set[str] = set()
    for text in votes_of(incident, (agent.metadata.name for agent in agents)).values():
        try:
            body = read_unverified(text).body
        except InvalidStatement:
            continue
        if isinstance(body, Vote):
            references |= {c.ref for c in body.evidence if c.kind is CitationKind.OBJECT and c.resource_version}
    wanted = sorted(references)[:CITED_BOUND]
    found = await asyncio.gather(*(_cited_object(cluster, reference) for reference in wanted))
    return {reference: obj for reference, obj in zip(wanted, found, strict=True) if obj is not None}


async def _cited_object(cluster: Cluster, reference: str) -> Object | None:
    parts = reference.split("/")
    kind = kinds.kind_named(parts[0])
    if kind is None or kind is kinds.SECRET or len(parts) != (3 if kind.namespaced else 2):
        return None
    try:
        return await cluster.get(kind, parts[1] if kind.namespaced else None, parts[-1])
    except ClusterError:
        return None

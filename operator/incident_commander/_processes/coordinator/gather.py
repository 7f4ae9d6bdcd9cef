"""The coordinator's reads, limited to the inputs of the current decision."""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

from pydantic import ValidationError

from incident_commander._core.consensus.envelope import open_envelope, read_unverified
from incident_commander._core.ports import ChangeHistory, Clock, Cluster, Metrics, Object
from incident_commander._facts.collect.release_growth import read_release_growth
from incident_commander._facts.collect.runway import read_runway
from incident_commander._facts.collect.service import read_state
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.restore.partial_undo import is_partly_undone
from incident_commander._fixes.actions.restore.span import VERSIONS, is_target_recreated
from incident_commander._fixes.actions.rollouts import require_rolling
from incident_commander._fixes.actions.send import fetch_object, read_stage_job
from incident_commander._fixes.actions.write import is_undone, written_address
from incident_commander._fixes.guards.stored.policies import read_policy
from incident_commander._fixes.planning.policy import get_bounds
from incident_commander._fixes.planning.recompute import confirm_step, describe_changed_field
from incident_commander._fixes.planning.runbooks import parse_runbooks
from incident_commander._fixes.planning.stuck_pods import describe_failing_successor, list_fixed_workloads
from incident_commander._fixes.planning.symptoms import apply_plan_target, list_matching_alerts
from incident_commander._fixes.verification.cause import is_cause_check_requested
from incident_commander._fixes.verification.delivery import list_stale_readers
from incident_commander._fixes.verification.observation import Observation
from incident_commander._fixes.verification.preconditions import require_symptom
from incident_commander._processes.coordinator.approval.revote import is_revote_requested
from incident_commander._processes.coordinator.failure.baseline import is_failure_followed
from incident_commander._processes.coordinator.failure.tracking import add_symptoms
from incident_commander._processes.coordinator.measurement import observe, observe_undo
from incident_commander._processes.coordinator.paging.helm_wait import add_running_helm
from incident_commander._processes.coordinator.phases.execution import current_attempt
from incident_commander._processes.coordinator.phases.gitops import (
    RESUME_CHECKS,
    find_unverified_resume,
    follow_escalation,
)
from incident_commander._processes.coordinator.phases.prediction import is_forecast_followed, needs_release_growth
from incident_commander._processes.coordinator.phases.recovery import are_alerts_resolved, is_manual_incident, may_heal
from incident_commander._processes.coordinator.phases.vote import get_votes, is_undecidable
from incident_commander._processes.coordinator.prediction_results import find_earlier_limit, find_early_warning
from incident_commander._processes.coordinator.relations.failure import Audience
from incident_commander._processes.coordinator.relations.topology import Topologies
from incident_commander._processes.coordinator.view import CoordinatorSettings, TargetState, View
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.incident import NOTHING_TO_UNDO, Attempt, Incident, Phase, StepOutcome, StepRecord
from incident_commander.api.jobs import JobStage
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import statement_annotation
from incident_commander.api.plan import ActionName, VerificationPlan
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import AlertState, Assessment, CitationKind, Diagnosis, Proposal, Statement, Vote
from incident_commander.errors import ClusterError, Forbidden, InvalidStatement, NotFound, Refusal

_ACTING_PHASES = frozenset({Phase.EXECUTING, Phase.AWAITING_MERGE, Phase.VERIFYING})
_RECOVERABLE_PHASES = frozenset(
    {Phase.DIAGNOSING, Phase.PLANNING, Phase.VOTING, Phase.AWAITING_APPROVAL, Phase.AWAITING_MERGE, Phase.ESCALATED},
)
_CRASHED_WITHIN = timedelta(minutes=2)
"""A container that crashes every minute is ready in between."""
MAX_CITED_OBJECTS = 24
"""Maximum number of objects read to check the citations of one round."""


@dataclass(frozen=True, slots=True)
class CoordinatorContext:
    """The coordinator's ports, settings and shared caches."""

    cluster: Cluster
    metrics: Metrics | None
    clock: Clock
    topologies: Topologies
    settings: CoordinatorSettings = field(default_factory=CoordinatorSettings)
    audience: Audience = field(default=lambda incident: frozenset())
    history: ChangeHistory | None = None


async def gather_view(
    context: CoordinatorContext,
    incident: Incident,
    earlier: Mapping[str, tuple[str, ...]],
    *,
    measures_requests: bool = True,
) -> View:
    """Read the inputs that ``decide`` needs in the current phase. Raises ``ClusterError``."""
    view = await _gather_for_phase(context, incident, earlier)
    view = await add_symptoms(context.cluster, view, context.metrics if measures_requests else None)
    view = await add_running_helm(context.cluster, context.metrics, view)
    if await _is_symptom_proposal_overdue(context.cluster, view):
        view = replace(view, has_symptom_runbook=True)
    if not is_forecast_followed(incident):
        return view
    if incident.status.phase.terminal:
        obj, state = await _read_target(context.cluster, incident.spec.target_ref)
        view = replace(view, target=state, policy=await read_policy(context.cluster, incident, obj))
    namespace = context.settings.operator_namespace
    runway = await read_runway(context.cluster, context.metrics, context.clock, incident, namespace)
    if needs_release_growth(incident, runway):
        growth = await read_release_growth(context.cluster, context.metrics, context.clock, incident, runway)
        view = replace(view, release_growth=growth)
    view = replace(view, overtaken_by=await find_earlier_limit(context.cluster, incident))
    return replace(view, runway=runway, superseded_by=await find_early_warning(context.cluster, incident))


async def _is_symptom_proposal_overdue(cluster: Cluster, view: View) -> bool:
    """Return True if a proposal is overdue for a Runbook that needs no cause."""
    incident = view.incident
    if incident.status.phase is not Phase.DIAGNOSING or not view.overdue or view.proposal or not incident.spec.alerts:
        return False
    runbooks, _ = parse_runbooks(await cluster.list(kinds.RUNBOOK))
    return any(not runbook.spec.match.causes and list_matching_alerts(incident, runbook) for runbook in runbooks)


async def _gather_for_phase(
    context: CoordinatorContext, incident: Incident, earlier: Mapping[str, tuple[str, ...]]
) -> View:
    """Read the target, policy, agent statements and health checks, skipping those that the phase does not use.

    ``earlier`` holds each agent's previous votes in this round, to detect conflicting votes.
    """
    phase, now = incident.status.phase, context.clock.now()
    view = View(now=now, incident=incident, settings=context.settings)
    target = incident.spec.target_ref
    if (pause := find_unverified_resume(incident, now)) is not None:
        health = await observe(context.cluster, None, context.clock, incident, RESUME_CHECKS, target, pause.ended_at)
        return replace(view, observation=health)
    if phase is Phase.PENDING:
        obj, state = await _read_target(context.cluster, target)
        policy = await read_policy(context.cluster, incident, obj)
        return replace(view, policy=policy, target=state, target_object=obj)
    is_checking = incident.status.failure is not None and incident.status.failure.suspected is not None
    if phase.terminal and incident.spec.undo is None and not is_checking:
        if is_failure_followed(incident) or follow_escalation(view):
            obj, state = await _read_target(context.cluster, target)
            return replace(view, target=state, target_object=obj)
        return replace(view, observation=await _observe(context, incident, {})) if may_heal(incident) else view
    if phase is Phase.VOTING and not view.overdue and not are_alerts_resolved(incident) and is_undecidable(incident):
        # Every vote triggers a reconcile, but too few have arrived to decide the round.
        return replace(view, target=(await _read_target(context.cluster, target))[1])
    # Executing and Verifying reconcile often and ignore statements, so skip reading the Agents.
    needs_statements = (
        is_checking or phase not in _ACTING_PHASES or is_cause_check_requested(incident.status.verification)
    )
    needs_agents = needs_statements or (phase is Phase.EXECUTING and is_revote_requested(incident.status))
    (obj, state), agents = await asyncio.gather(
        _read_target(context.cluster, target), read_agents(context.cluster) if needs_agents else _no_agents()
    )
    statements, invalid = _verify_statements(incident, agents, now)
    stale, read = "", {str(target): obj}
    if phase is Phase.AWAITING_APPROVAL and state not in (TargetState.MISSING, TargetState.REPLACED):
        state, stale = await _check_plan_targets(context.cluster, incident, state, read)
        stale = stale or await _recheck_stuck_pods(context.cluster, incident)
    stale = stale or await _recheck_symptom(context, incident)
    cited, violations, policy, observation = await asyncio.gather(
        _read_cited_objects(context.cluster, incident, agents),
        _find_catalogue_violations(context.cluster, incident, statements, obj),
        _read_plan_policy(context.cluster, incident, statements, obj),
        _observe(context, incident, statements),
    )
    names = [agent.metadata.name for agent in agents]
    undo_seen, undo_blocker = (
        await _check_undo(context.cluster, incident) if phase is Phase.ROLLING_BACK else (None, "")
    )
    return View(
        now=now,
        incident=incident,
        settings=context.settings,
        agents=tuple(agents),
        statements=statements,
        vote_envelopes=get_votes(incident, names),
        earlier_votes=earlier,
        cited_objects=cited,
        catalogue_mismatches=violations,
        proposal_envelope=_get_proposal_envelope(incident, statements),
        invalid=tuple(invalid),
        policy=policy,
        target=state,
        target_object=obj,
        stale=stale,
        observation=observation,
        undo_seen=undo_seen,
        undo_waits=undo_blocker,
    )


async def recheck_health(context: CoordinatorContext, view: View) -> View:
    """Return the view with a fresh check of the target and its alerts, made just before escalating."""
    since = view.now - _CRASHED_WITHIN
    plan = VerificationPlan(window_seconds=int(_CRASHED_WITHIN.total_seconds()))
    target = view.incident.spec.target_ref
    observation = await observe(context.cluster, context.metrics, context.clock, view.incident, plan, target, since)
    return replace(view, observation=observation, is_final_check=True)


async def read_agents(cluster: Cluster) -> list[Agent]:
    """Read the Agents, skipping invalid ones. The executor checks membership again and reports those."""
    agents = []
    for obj in await cluster.list(kinds.AGENT):
        try:
            agents.append(Agent.model_validate(obj))
        except ValidationError:
            continue
    return agents


async def _no_agents() -> list[Agent]:
    return []


def _verify_statements(
    incident: Incident, agents: Sequence[Agent], now: datetime
) -> tuple[dict[str, Statement], list[tuple[str, str, str]]]:
    """Return the agents' valid signed statements, and (agent, reason, message) for each invalid one."""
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
                raise InvalidStatement("WrongAgent", f"the annotation holds a statement from {statement.agent}")
            if statement.incident_uid != incident.metadata.uid:
                raise InvalidStatement("ForeignIncident", f"the statement is about Incident {statement.incident}")
            if incident.outdates(statement.generation, statement.issued_at):
                continue
        except InvalidStatement as error:
            invalid.append((name, error.reason, str(error)))
            continue
        statements[name] = statement
    return statements, invalid


async def _read_target(
    cluster: Cluster, ref: TargetRef | None, *, is_custom: bool = False
) -> tuple[Object | None, TargetState]:
    """Fetch the target, and report whether it exists, was deleted or was recreated with another UID."""
    if ref is None:
        return None, TargetState.NONE
    kind = kinds.custom_kind(ref.api_version, ref.kind) if is_custom else kinds.find_kind(ref.api_version, ref.kind)
    if kind is None:
        return None, TargetState.UNKNOWN
    try:
        obj = await cluster.get(kind, ref.namespace if kind.namespaced else None, ref.name)
    except NotFound:
        # Without a pinned UID the target may never have existed; diagnosis decides.
        return None, TargetState.MISSING if ref.uid else TargetState.UNKNOWN
    replaced = bool(ref.uid) and obj.get("metadata", {}).get("uid") != ref.uid
    return obj, TargetState.REPLACED if replaced else TargetState.PRESENT


async def _check_plan_targets(
    cluster: Cluster, incident: Incident, state: TargetState, read: dict[str, Object | None]
) -> tuple[TargetState, str]:
    """Return the state of the plan's targets and a description of any changed field.

    The plan pins UIDs and field values, whereas the Incident may identify its target only by name. The targets are
    added to ``read`` by reference.
    """
    plan = incident.status.plan
    stale = ""
    for step in plan.steps if plan is not None else ():
        if step.replaces_stuck_pod:
            continue
        try:
            obj, step_state = await _read_target(cluster, step.target, is_custom=step.sets_field)
            read[str(step.target)] = obj
            if step.job and obj is not None:
                await read_stage_job(cluster, written_address(step), step.job, JobStage.FIX)
        except Refusal as refusal:
            return state, str(refusal)
        except Forbidden:
            continue
        if step_state is TargetState.MISSING and is_target_recreated(step, plan):
            continue
        if step_state in (TargetState.MISSING, TargetState.REPLACED):
            is_other_object = state is TargetState.PRESENT and str(step.target) != str(incident.spec.target_ref)
            if is_other_object or VERSIONS in step.parameters:  # The Incident's workload may still be failing.
                return state, f"{step.target} was created or deleted since it was planned"
            return step_state, ""
        stale = stale or (describe_changed_field(step, obj) if obj is not None else "")
    return state, stale


async def _recheck_stuck_pods(cluster: Cluster, incident: Incident) -> str:
    """Return why an undecided plan no longer replaces the failing pods, if so."""
    plan, approval = incident.status.plan, incident.spec.approval
    if plan is None or not any(step.replaces_stuck_pod for step in plan.steps):
        return ""
    if (approval is not None and approval.plan_digest == plan.digest) or are_alerts_resolved(incident):
        return ""  # Deleting a pod resolves its alerts, and a new plan might fail the vote without one.
    try:
        workloads = [await read_situation(cluster, ref, with_callers=False) for ref in list_fixed_workloads(plan)]
    except Forbidden, NotFound:
        return ""
    return describe_failing_successor(plan, [pod for w in workloads for pod in w.related.get(kinds.POD.resource, ())])


async def _read_plan_policy(
    cluster: Cluster, incident: Incident, statements: Mapping[str, Statement], target: Object | None
) -> RemediationPolicy | None:
    """Read the policy of the Incident's target, or of the default target of the current or proposed plan."""
    if incident.spec.target_ref is None:
        plan, statement = incident.status.plan, _find_proposal(incident, statements)
        if incident.status.phase in (Phase.DIAGNOSING, Phase.PLANNING):
            plan = (
                next(iter(statement.body.plans), None) if statement and isinstance(statement.body, Proposal) else None
            )
        incident = apply_plan_target(incident, plan)
        try:
            target, _ = await _read_target(cluster, incident.spec.target_ref)
        except Forbidden:
            return None
    return await read_policy(cluster, incident, target)


async def _recheck_symptom(context: CoordinatorContext, incident: Incident) -> str:
    """Return why the symptom of an approved plan that has not started is no longer confirmed, if so."""
    plan, approval = incident.status.plan, incident.spec.approval
    if plan is None or plan.symptom is None:
        return ""
    phase = incident.status.phase
    is_approved = approval and (approval.plan_digest, approval.decision) == (plan.digest, "Approve")
    attempt = current_attempt(incident)
    is_before_fix = attempt is None or (
        attempt.outcome is StepOutcome.INTENDED and [run.stage for run in attempt.runs] == [JobStage.CHECK]
    )
    if (phase is Phase.AWAITING_APPROVAL and is_approved) or (phase is Phase.EXECUTING and is_before_fix):
        try:
            await require_symptom(context.metrics, plan.symptom, context.clock.now())
        except Refusal as refusal:
            return f"the symptom is no longer confirmed: {refusal}"
    return ""


async def _observe(
    context: CoordinatorContext, incident: Incident, statements: Mapping[str, Statement]
) -> Observation | None:
    """Run the health checks during verification, or earlier if the target may have recovered on its own."""
    status, target = incident.status, incident.spec.target_ref
    if status.phase is Phase.VERIFYING and status.plan is not None and status.verification is not None:
        since = status.verification.started_at
        target = apply_plan_target(incident, status.plan).spec.target_ref
        plan = status.plan.verification
        attempts = status.execution.attempts
        attempt = attempts[-1] if attempts else None
        if status.plan.is_proposed_fix and attempt and attempt.before and str(attempt.before.workload) != str(target):
            # The changed workload must be healthy too, although it is not the Incident's target.
            changed = await read_state(context.cluster, attempt.before.workload, context.clock.now(), since)
            target = changed.workload if changed and changed.failure else target
        ports = context.cluster, context.metrics, context.clock
        return await observe(*ports, incident, plan, target, since, attempt, context.history)
    if status.phase is Phase.ROLLING_BACK:
        return await observe_undo(context.cluster, incident, context.clock.now())
    bodies = [s.body for s in statements.values()]
    alert_gone = any(isinstance(b, Assessment) and b.state is AlertState.GONE for b in bodies)
    reported_healthy = is_manual_incident(incident) and any(isinstance(b, Diagnosis) and b.healthy for b in bodies)
    if (are_alerts_resolved(incident) or alert_gone or reported_healthy) and status.phase in _RECOVERABLE_PHASES:
        return await observe(
            context.cluster, context.metrics, context.clock, incident, VerificationPlan(), target, None
        )
    return None


async def _check_undo(cluster: Cluster, incident: Incident) -> tuple[bool | None, str]:
    """Return whether the pre-image is restored (None if unknown), and what blocks its rollout, if anything."""
    attempts, blocker = incident.undo_attempts, ""
    if not attempts:
        return None, ""
    for step in attempts[-1].steps:
        if not step.undo_operations or step.reason == NOTHING_TO_UNDO:
            continue
        try:
            current = await fetch_object(cluster, written_address(step))
            if not (is_undone(step, current) or (attempts[-1].partial_undo and is_partly_undone(step, current or {}))):
                return False, ""
            if attempts[-1].fix_proposal and step.target.kind == "ConfigMap":
                blocker = await _describe_stale_readers(cluster, attempts[-1], step) or blocker
        except ClusterError, Refusal:
            return None, ""
        if current is not None and any(
            operation.path.startswith("/spec/template") for operation in step.undo_operations
        ):
            try:
                require_rolling(current)
            except Refusal as refusal:
                blocker = str(refusal)
    return True, blocker


async def _describe_stale_readers(cluster: Cluster, attempt: Attempt, step: StepRecord) -> str:
    stale = list_stale_readers(attempt, step, await cluster.list(kinds.POD, step.target.namespace))
    names = ", ".join(map(fields.name, stale[:3])) + (" and more" if stale[3:] else "")
    return names and f"pods may still use the undone data of {step.target.short_ref} ({names}); restart them"


def _find_proposal(incident: Incident, statements: Mapping[str, Statement]) -> Statement | None:
    """Return the current proposer's latest statement with plans."""
    role = incident.status.proposing_role
    proposals = (s for s in statements.values() if s.role == role and isinstance(s.body, Proposal))
    return max(proposals, key=lambda statement: statement.issued_at, default=None)


def _get_proposal_envelope(incident: Incident, statements: Mapping[str, Statement]) -> str:
    """Return the signed annotation that holds the proposed plans, or an empty string."""
    statement = _find_proposal(incident, statements)
    return incident.metadata.annotations.get(statement_annotation(statement.agent), "") if statement is not None else ""


async def _find_catalogue_violations(
    cluster: Cluster, incident: Incident, statements: Mapping[str, Statement], target: Object | None
) -> tuple[str, ...]:
    """Recompute the top proposed plan from live objects, and describe each write that its action would not produce.

    Such a write gets the proposing agent quarantined, so a step whose object has since changed is not reported.
    """
    if incident.status.phase not in (Phase.DIAGNOSING, Phase.PLANNING) or incident.status.fix_proposal:
        return ()
    proposal = statement.body if (statement := _find_proposal(incident, statements)) else None
    if not isinstance(proposal, Proposal) or not proposal.plans or proposal.serial != incident.status.planning_serial:
        return ()
    bounds = get_bounds(await _read_plan_policy(cluster, incident, statements, target))
    violations = []
    for step in proposal.plans[0].steps:
        if step.action in (ActionName.REVERT_CHANGE, ActionName.REVERT_AS_APPROVER) or proposal.plans[0].fix_proposal:
            continue  # derived from the change journals or a FixProposal, which voters and the executor read
        try:
            situation = await read_situation(
                cluster, step.target, with_callers=False, with_job_templates="template" in step.parameters
            )
            confirm_step(proposal.plans[0], step, situation, bounds)
        except NotFound:
            continue
        except Refusal as refusal:
            if refusal.reason == Reason.OUTSIDE_CATALOGUE:
                violations.append(str(refusal))
    return tuple(violations)


async def _read_cited_objects(cluster: Cluster, incident: Incident, agents: Sequence[Agent]) -> dict[str, Object]:
    """Read the objects that votes cite with a resourceVersion, omitting deleted ones."""
    if incident.status.phase is not Phase.VOTING:
        return {}
    references: set[str] = set()
    for text in get_votes(incident, (agent.metadata.name for agent in agents)).values():
        try:
            body = read_unverified(text).body
        except InvalidStatement:
            continue
        if isinstance(body, Vote):
            references |= {c.ref for c in body.evidence if c.kind is CitationKind.OBJECT and c.resource_version}
    selected = sorted(references)[:MAX_CITED_OBJECTS]
    objects = await asyncio.gather(*(_read_cited_object(cluster, reference) for reference in selected))
    return {reference: obj for reference, obj in zip(selected, objects, strict=True) if obj is not None}


async def _read_cited_object(cluster: Cluster, reference: str) -> Object | None:
    """Fetch ``Kind/[namespace/]name``. Return None for a Secret, a malformed reference or a failed read."""
    parts = reference.split("/")
    kind = kinds.find_kind_by_name(parts[0])
    if kind is None or kind is kinds.SECRET or len(parts) != (3 if kind.namespaced else 2):
        return None
    try:
        return await cluster.get(kind, parts[1] if kind.namespaced else None, parts[-1])
    except ClusterError:
        return None

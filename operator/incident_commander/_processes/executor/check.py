"""Checks made immediately before a write. Inputs are read concurrently, then evaluated without I/O."""

import asyncio
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta

from incident_commander._core.consensus.autonomy.recency import find_quorum_time
from incident_commander._core.ports import ChangeHistory, Cluster, Object
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields, pods
from incident_commander._fixes.actions.admission import explain_denied_client
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.restore.span import reads_journal
from incident_commander._fixes.guards.chain import CHAIN, evaluate, first_denial, waiting_until
from incident_commander._fixes.guards.gather import (
    TargetContext,
    read_breaker,
    read_fix_proposal,
    read_proposed_fix,
    read_runbook,
    read_target_context,
)
from incident_commander._fixes.guards.guard import Breaker, ClaimedIncident, Guard, GuardInput, PastAttempt
from incident_commander._fixes.planning.blast_radius import compute_impact
from incident_commander._fixes.planning.custom_fixes import explain_custom_fix
from incident_commander._fixes.planning.custom_resources import require_field_offered
from incident_commander._fixes.planning.fix_proposals.offers import require_open_offer
from incident_commander._fixes.planning.fix_proposals.provenance import (
    require_enabled,
    require_proposed,
    require_reversible,
)
from incident_commander._fixes.planning.policy import get_bounds
from incident_commander._fixes.planning.provenance import require_provenance
from incident_commander._fixes.planning.recompute import confirm_step, describe_changed_field, normalize_step
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander._fixes.planning.stuck_pods import require_still_stuck
from incident_commander._processes.executor import gather, record
from incident_commander._processes.executor.certified import certified_plan
from incident_commander._processes.executor.write import write
from incident_commander.api.causes import Cause
from incident_commander.api.custom_fields import NO_CUSTOM_FIELDS, CustomFields
from incident_commander.api.incident import GuardResult, Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import ANNOTATION_RESTARTED_AT, FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Plan, Step, Verb
from incident_commander.api.policy import RemediationPolicy
from incident_commander.api.reasons import Reason
from incident_commander.api.runbook import Runbook
from incident_commander.errors import Forbidden, Invalid, NotFound, Refusal

_MIN_READY_TIME = timedelta(seconds=10)
"""A pod without a readiness probe is Ready before it has used its configuration."""


class GuardDeferred(Exception):
    """A temporary guard denial, to be retried at ``until``."""

    def __init__(self, guards: list[GuardResult], until: datetime) -> None:
        first = next(g for g in guards if not g.allowed)
        super().__init__(first.message)
        self.reason = first.reason
        self.guards = guards
        self.until = until


class Denied(Refusal):
    """A permanent guard denial. ``guards`` holds the result of every guard."""

    def __init__(self, guards: list[GuardResult]) -> None:
        first = next(g for g in guards if not g.allowed)
        super().__init__(first.reason, f"guard {first.guard}: {first.message}")
        self.guards = guards


@dataclass(frozen=True, slots=True)
class Reading:
    """A step recomputed from live objects, with all guard inputs except the attempt history."""

    step: Step
    context: TargetContext
    breaker: Breaker


@dataclass(frozen=True, slots=True)
class Cleared:
    """A step that the guards allowed at time ``at``, for this version of ``target``."""

    step: Step
    target: Object
    policy: RemediationPolicy | None
    guards: tuple[GuardResult, ...]
    at: datetime


async def verify_plan(
    cluster: Cluster,
    incident: Incident,
    now: datetime,
    history: ChangeHistory | None = None,
    *,
    fix_proposals: bool = False,
) -> Plan:
    """Return the certified plan after verifying it against the current Agents, policy, and Runbook or FixProposal.

    Raises ``Refusal`` (``InvalidCertificate``, ``RunbookDiffers``, ``TargetDeleted``, ...) or ``ClusterError``.
    """
    plan = incident.status.plan
    if plan is None:
        raise Refusal("NoCertificate", "the Incident's status has no plan")
    first = plan.steps[0]
    try:
        policy = (
            await read_target_context(cluster, incident, first.target, history if reads_journal(first) else None)
        ).policy
    except Refusal as refusal:
        if refusal.reason != Reason.TARGET_DELETED or record.find_attempt(incident) is None:
            raise
        # The executor may have deleted the target before a restart. The policy was checked before the intent was
        # stored.
        policy = None
    plan = certified_plan(incident, await gather.read_agents(cluster), policy, now)
    # A started attempt is completed as certified. A check Job changes nothing, so its fix has not started yet.
    if record.find_attempt(incident) is None or plan.job:
        runbook = None if plan.fix_proposal else await read_runbook(cluster, plan.runbook)
        if plan.fix_proposal:
            require_enabled(fix_proposals)
            unstarted = record.without(incident, record.find_attempt(incident))
            proposal = await read_fix_proposal(cluster, unstarted, plan.fix_proposal, now)
            # The guards refuse a revert that this executor may not write, and the voters one that it could.
            fix = await read_proposed_fix(history, incident, proposal, reverts_objects=not plan.is_delegated)
            require_proposed(
                incident, plan, fix, await _plan_patches(cluster, incident, fix.runbook, fix.targets, plan.issued_at)
            )
        else:
            require_provenance(incident, plan, runbook)
        if runbook and any(step.is_patch for step in plan.steps):
            require_enabled(fix_proposals)
            patches = await _plan_patches(cluster, incident, runbook, [s.target for s in plan.steps], plan.issued_at)
            if [normalize_step(step) for step in plan.steps if step.is_patch] != list(map(normalize_step, patches)):
                raise Refusal(Reason.PLAN_STALE, f"the patch of Runbook {plan.runbook} now yields a different write")
            require_reversible(plan)
        if runbook and not plan.needs_approval and (reason := explain_custom_fix(plan, runbook, policy)):
            raise Refusal(Reason.PLAN_STALE, reason)
        prepared = incident.status.execution.preparation
        if plan.delivery and not (prepared and prepared.change and prepared.change == plan.repository_change):
            raise Refusal(Reason.PLAN_STALE, "the plan does not have the repository change that the executor computed")
    return plan


async def _plan_patches(
    cluster: Cluster, incident: Incident, runbook: Runbook, targets: Sequence[TargetRef], issued_at: datetime
) -> list[Step]:
    """Apply the proposed patches to the live objects. A plan holds only their result."""
    patches = []
    for step, target in zip(runbook.spec.steps, targets, strict=False):
        if step.action is ActionName.PATCH_OBJECT:
            context = await read_target_context(cluster, incident, target)
            bounds, plan_step = get_bounds(context.policy), CATALOGUE[step.action].plan
            patches.append(
                plan_step(
                    context.situation,
                    step.add_patch(step.parameters),
                    bounds=bounds,
                    issued_at=issued_at,
                    step_name=step.name,
                )
            )
    return patches


def _confirm_step(plan: Plan, step: Step, context: TargetContext) -> Step:
    """Recompute the step. If another client has written its fields, as a rollback by Helm does, the plan is stale."""
    try:
        return confirm_step(plan, step, context.situation, get_bounds(context.policy))
    except Refusal as refusal:
        is_explained = refusal.reason in (Reason.NO_OP, Reason.PLAN_STALE, Reason.TARGET_REPLACED)
        if not is_explained and (change := describe_changed_field(step, context.situation.target)):
            raise Refusal(Reason.PLAN_STALE, change) from refusal
        raise


async def read_step(
    cluster: Cluster,
    incident: Incident,
    plan: Plan,
    step: Step,
    operator_namespace: str,
    history: ChangeHistory | None = None,
    *,
    with_config: bool = False,
) -> Reading:
    """Recompute the step from the objects as they are now.

    Raises ``Refusal`` (PlanStale, TargetDeleted, ...) or ``ClusterError``.
    """
    surroundings, (breaker, _) = await asyncio.gather(
        read_target_context(cluster, incident, step.target, history, with_config=with_config),
        read_breaker(cluster, operator_namespace),
    )
    confirmed = _confirm_step(plan, step, surroundings)
    if plan.fix_proposal:
        require_open_offer(incident, step, step.target, surroundings.situation, plan.issued_at)
    elif step.sets_field:
        require_field_offered(incident, await read_runbook(cluster, plan.runbook), step, surroundings.situation.target)
    if step.replaces_stuck_pod:
        require_still_stuck(plan, step, surroundings.situation)
    return Reading(confirmed, surroundings, breaker)


async def require_previous_restart_serving(cluster: Cluster, plan: Plan, index: int, now: datetime) -> None:
    """Raise ``Refusal`` until a new pod of the previous step serves, if the plan only restarts a change's readers.

    No pod has run with the new configuration yet, and it may break them all.
    """
    if (
        not index
        or plan.cause is not Cause.HARMFUL_CHANGE
        or any(s.action is not ActionName.RESTART_ROLLOUT for s in plan.steps)
    ):
        return
    previous = plan.steps[index - 1]
    with suppress(NotFound):
        for pod in list_active_pods(await read_situation(cluster, previous.target, with_callers=False)):
            stamp = fields.moment(pod, "metadata", "annotations", ANNOTATION_RESTARTED_AT)
            restarted_at = stamp if previous.changes_pod_template else fields.created(pod)
            ready_at = fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime") or now
            is_new = restarted_at is not None and restarted_at >= plan.issued_at.replace(microsecond=0)
            if is_new and pods.is_ready(pod) and now - ready_at >= _MIN_READY_TIME:
                return
    raise Refusal(record.RESTART_NOT_SERVING, f"no new pod of {previous.target} is ready after its restart")


def evaluate_guards(
    reading: Reading,
    incident: Incident,
    plan: Plan,
    history: Sequence[PastAttempt],
    now: datetime,
    operator_namespace: str,
    disabled_actions: Collection[ActionName] = (),
    taken_over: Sequence[ClaimedIncident] = (),
    chain: Sequence[tuple[str, Guard]] = CHAIN,
    custom_fields: CustomFields = NO_CUSTOM_FIELDS,
    reverts_objects: bool = False,
) -> Cleared:
    """Evaluate every guard for a step. Raises ``GuardDeferred`` or ``Denied``.

    This is synchronous, so nothing can change between the verdict and the reservation. The current attempt is excluded
    from locks and limits.
    """
    attempt, surroundings = record.find_attempt(incident), reading.context
    uid, attempt_id = incident.metadata.uid, attempt.id if attempt is not None else None
    certificate = incident.status.consensus.certificate if attempt is None else None
    verdicts = evaluate(
        GuardInput(
            now=now,
            incident=record.without(incident, attempt),
            plan=plan,
            step=reading.step,
            target=surroundings.situation.target,
            policy=surroundings.policy,
            namespace=surroundings.namespace,
            situation=surroundings.situation,
            related=surroundings.situation.related,
            versions=surroundings.situation.versions,
            revision_records=surroundings.situation.revision_records,
            history=[past for past in history if (past.incident_uid, past.attempt.id) != (uid, attempt_id)],
            taken_over=taken_over,
            impact=compute_impact(plan, reading.step, surroundings.situation),
            policies=surroundings.policies,
            breaker=reading.breaker,
            operator_namespace=operator_namespace,
            disabled_actions=disabled_actions,
            custom_fields=custom_fields,
            reverts_objects=reverts_objects,
            voted_at=find_quorum_time(certificate) if certificate is not None else None,
        ),
        chain,
    )
    guards = [verdict.to_result() for verdict in verdicts]
    if first_denial(verdicts) is not None:
        until = waiting_until(verdicts)
        if until is not None:
            raise GuardDeferred(guards, until)
        raise Denied(guards)
    return Cleared(reading.step, surroundings.situation.target, surroundings.policy, tuple(guards), now)


async def dry_run_step(
    cluster: Cluster, cleared: Cleared, *, is_for_git: bool = False, history: ChangeHistory | None = None
) -> None:
    """Dry-run the write on the API server. Raises ``Refusal`` (DryRunRefused, ...) or ``ClusterError``.

    ``is_for_git`` accepts a denial that applies to any patch by the executor.
    """
    if cleared.step.verb in (Verb.NONE, Verb.DELEGATE):
        return
    try:
        await write(cluster, cleared.step, cleared.target, dry_run=True, history=history)
    except (Invalid, Forbidden) as error:
        if is_for_git and await explain_denied_client(cluster, cleared.step, cleared.target, FIELD_MANAGER_EXECUTOR):
            return
        raise Refusal("DryRunRefused", f"the API server rejected the dry run: {error}") from error

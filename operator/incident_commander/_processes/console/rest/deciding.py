"""The decisions available to a caller, and their submission with the caller's credentials."""

import asyncio
from dataclasses import replace
from datetime import datetime

from incident_commander._processes.console.rest.backend import Backend, Caller
from incident_commander._processes.console.rest.dependencies import require_permission
from incident_commander._processes.console.rest.models import AvailableDecision, DecisionResult
from incident_commander._processes.console.rest.reader import Reader
from incident_commander._processes.user_requests.effects import LIFT_WARNING, warn_about_fault, warn_about_rating
from incident_commander._processes.user_requests.errors import DecisionRefused, PlanRefused
from incident_commander._processes.user_requests.preflight import (
    check_certificate,
    check_guards,
    check_targets,
    check_undo,
)
from incident_commander._processes.user_requests.rules import (
    DEFAULT_SNOOZE,
    Action,
    DecisionRequest,
    evaluate_decision,
    get_pending_plan,
    get_undoable_attempt,
)
from incident_commander._processes.user_requests.submit import submit_decision
from incident_commander._reporting.history.attention import needs_attention
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.reports.verdicts import get_outage_end
from incident_commander.api.incident import AlertStatus, Incident
from incident_commander.errors import Forbidden

FIELD_MANAGER = "incident-commander-console"
_NEEDS_COMMAND = "it writes with your own credentials, which only kubectl incident can use"
_UNDO_WARNING = "an undo blocks further fixes of the object, and counts as a failure towards the circuit breaker"


async def list_decisions(backend: Backend, caller: Caller, incident: Incident) -> list[AvailableDecision]:
    """Evaluate every action against the Incident's state and the caller's permissions."""
    namespace = incident.metadata.namespace
    decisions = [_evaluate_action(incident, action, caller.name, backend.now()) for action in Action]
    if not await backend.access.is_allowed(caller, "patch", namespace):
        reason = (
            f"you have no permission to patch Incidents in namespace {namespace}; ask for ClusterRole incident-approver"
        )
        decisions = [
            AvailableDecision(
                action=decision.action,
                enabled=False,
                applicable=decision.applicable,
                disabled_reason=decision.disabled_reason or reason,
                command=decision.command,
            )
            for decision in decisions
        ]
    return redact_for_audience(decisions, incident)


async def record_decision(
    backend: Backend, caller: Caller, incident: Incident, request: DecisionRequest
) -> DecisionResult:
    """Check a decision and write it as the caller. Raises ``DecisionRefused``, ``ApiError`` or ``ClusterError``."""
    await require_permission(backend, caller, "patch", incident.metadata.namespace or "")
    try:
        evaluate_decision(incident, request, backend.now())
        warnings = await _run_preflight(
            Reader(caller.cluster, backend.now, backend.operator_namespace), incident, request
        )
        change = await submit_decision(
            caller.cluster, incident, request, field_manager=FIELD_MANAGER, now=backend.now, sleep=asyncio.sleep
        )
    except DecisionRefused as refusal:
        advice = refusal.describe_next_step(incident, "kubectl incident")
        raise type(refusal)(redact_for_audience(str(refusal), incident), advice) from None
    return redact_for_audience(DecisionResult(message=change.message, warnings=warnings), incident)


def _evaluate_action(incident: Incident, action: Action, user: str, now: datetime) -> AvailableDecision:
    digest, claimant, warnings, is_delegated = "", "", [], False
    try:
        if action in (Action.APPROVE, Action.REJECT):
            plan = get_pending_plan(incident, None, now)
            digest, is_delegated = plan.digest, action is Action.APPROVE and plan.is_written_by_approver
            warnings = [*warn_about_rating(incident)] if action is Action.APPROVE else []
        elif action is Action.UNDO:
            attempt = get_undoable_attempt(incident, None)
            block = "an undo blocks automatic fixes of the same fields" if attempt.fix_proposal else _UNDO_WARNING
            digest, warnings = attempt.plan_digest, [*warn_about_fault(incident, attempt), block]
            is_delegated = attempt.is_delegated
        elif action is Action.LIFT:
            digest, warnings = get_undoable_attempt(incident, None).plan_digest, [LIFT_WARNING]
        elif action is Action.CLAIM and incident.spec.claim is not None:
            claimant = incident.spec.claim.by
            warnings = [f"this replaces the claim of {claimant}"]
        elif action is Action.CLOSE and any(alert.status is AlertStatus.FIRING for alert in incident.spec.alerts):
            warnings = ["an alert is still firing"]
        request = DecisionRequest(
            action, user, digest, reason="preview", take_over_from=claimant, snooze_for=DEFAULT_SNOOZE
        )
        effect = evaluate_decision(incident, replace(request, carries_out=True), now).effect
    except DecisionRefused as refusal:
        applicable = isinstance(refusal, PlanRefused)
        return AvailableDecision(action=action, enabled=False, applicable=applicable, disabled_reason=str(refusal))
    if is_delegated:
        command = f"kubectl incident {action.lower()} {incident.metadata.name} -n {incident.metadata.namespace}"
        return AvailableDecision(
            action=action, enabled=False, applicable=False, disabled_reason=_NEEDS_COMMAND, command=command
        )
    may_remind = not incident.status.phase.terminal or (needs_attention(incident) and not get_outage_end(incident))
    return AvailableDecision(
        action=action,
        enabled=True,
        applicable=action is not Action.SNOOZE or may_remind,
        effect=effect,
        warnings=warnings,
        plan_digest=digest,
        take_over_from=claimant,
    )


async def _run_preflight(reader: Reader, incident: Incident, request: DecisionRequest) -> list[str]:
    """Raise ``DecisionRefused`` for what the executor would refuse, and return warnings."""
    if request.action in (Action.UNDO, Action.LIFT):
        await check_undo(reader.cluster, get_undoable_attempt(incident, request.plan_digest))
    if request.action is not Action.APPROVE:
        return []
    now, warnings = reader.now(), []
    plan = get_pending_plan(incident, request.plan_digest, now)
    await check_targets(reader.cluster, plan)
    try:
        agents = await reader.read_agents()
    except Forbidden:
        agents = None
        warnings.append("you may not read the Agents' keys, so only the executor verifies the signatures")
    check_certificate(incident, plan, agents, now)
    if delay := await check_guards(reader.cluster, incident, plan, reader.operator_namespace, now):
        warnings.append(f"execution is delayed: {delay}")
    return warnings

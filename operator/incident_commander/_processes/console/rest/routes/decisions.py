"""Routes that write to Incidents, always as the caller."""

from datetime import timedelta

from fastapi import APIRouter

from incident_commander._facts.redaction.outbound import redact
from incident_commander._processes.console.rest.deciding import FIELD_MANAGER, record_decision
from incident_commander._processes.console.rest.dependencies import (
    BackendDep,
    CallerDep,
    IncidentDep,
    require_permission,
)
from incident_commander._processes.console.rest.models import (
    ClaimBody,
    CloseBody,
    DecisionBody,
    DecisionResult,
    NoteBody,
    PlanDecisionBody,
    SnoozeBody,
    TriggerBody,
)
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._processes.user_requests.rules import Action, DecisionRequest
from incident_commander._processes.user_requests.trigger import (
    build_manual_incident,
    list_target_incidents,
    read_target_ref,
)
from incident_commander._reporting.views.summary import IncidentSummary, build_summary
from incident_commander.api import kinds
from incident_commander.api.incident import Incident

router = APIRouter(tags=["Decisions"])


@router.post("/incidents/trigger", status_code=201)
async def trigger_incident(body: TriggerBody, backend: BackendDep, caller: CallerDep) -> IncidentSummary:
    """Open an Incident without an alert. Responds with 409 if the target already has an open one."""
    kind = next(kind for kind in kinds.ALL if kind.kind == body.kind)
    namespace = body.namespace if kind.namespaced else backend.operator_namespace
    await require_permission(backend, caller, "create", namespace)
    target = await read_target_ref(caller.cluster, kind, namespace, body.name)
    for incident in map(Incident.model_validate, await list_target_incidents(caller.cluster, target, namespace)):
        if not incident.status.phase.terminal:
            raise ApiError(
                409, "AlreadyOpen", f"Incident {incident.key} is already open for {target}", "follow that one"
            )
    manifest = build_manual_incident(target, namespace, body.reason, body.severity, caller.name)
    stored = await caller.cluster.create(kinds.INCIDENT, namespace, manifest, field_manager=FIELD_MANAGER)
    return build_summary(Incident.model_validate(stored))


@router.post("/incidents/{namespace}/{name}/approve")
async def approve_incident(
    body: PlanDecisionBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Approve the pending plan. Responds with 409 if the plan, the Incident or the target changed."""
    request = DecisionRequest(Action.APPROVE, caller.name, body.plan_digest, body.uid, redact(body.reason))
    return await record_decision(backend, caller, incident, request)


@router.post("/incidents/{namespace}/{name}/reject")
async def reject_incident(
    body: PlanDecisionBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Reject the pending plan."""
    request = DecisionRequest(Action.REJECT, caller.name, body.plan_digest, body.uid, redact(body.reason))
    return await record_decision(backend, caller, incident, request)


@router.post("/incidents/{namespace}/{name}/undo")
async def undo_incident(
    body: PlanDecisionBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Undo the applied fix."""
    request = DecisionRequest(Action.UNDO, caller.name, body.plan_digest, body.uid, redact(body.reason))
    return await record_decision(backend, caller, incident, request)


@router.post("/incidents/{namespace}/{name}/lift")
async def lift_fix(
    body: PlanDecisionBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """End a verified temporary fix without counting it as a failure."""
    request = DecisionRequest(Action.LIFT, caller.name, body.plan_digest, body.uid, redact(body.reason))
    return await record_decision(backend, caller, incident, request)


@router.post("/incidents/{namespace}/{name}/claim")
async def claim_incident(
    body: ClaimBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Claim the Incident, which stops automatic changes."""
    request = DecisionRequest(Action.CLAIM, caller.name, uid=body.uid, take_over_from=body.take_over_from)
    return await record_decision(backend, caller, incident, request)


@router.post("/incidents/{namespace}/{name}/release")
async def release_incident(
    body: DecisionBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Release the caller's claim."""
    request = DecisionRequest(Action.RELEASE, caller.name, uid=body.uid)
    return await record_decision(backend, caller, incident, request)


@router.post("/incidents/{namespace}/{name}/snooze")
async def snooze_incident(
    body: SnoozeBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Pause reminders and escalation. Remediation continues."""
    request = DecisionRequest(Action.SNOOZE, caller.name, uid=body.uid, snooze_for=timedelta(seconds=body.seconds))
    return await record_decision(backend, caller, incident, request)


@router.post("/incidents/{namespace}/{name}/close")
async def close_incident(
    body: CloseBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Record that a finished Incident needs no more attention."""
    request = DecisionRequest(Action.CLOSE, caller.name, uid=body.uid, reason=body.reason)
    return await record_decision(backend, caller, incident, request)


@router.post("/incidents/{namespace}/{name}/note")
async def add_note(body: NoteBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep) -> DecisionResult:
    """Add a note to the timeline and the report."""
    request = DecisionRequest(Action.NOTE, caller.name, uid=body.uid, reason=body.text)
    return await record_decision(backend, caller, incident, request)

"""Routes that write to Incidents, always as the caller."""

from __future__ import annotations

from fastapi import APIRouter

from incident_commander.gateway.rest.dependencies import BackendDep, CallerDep, IncidentDep
from incident_commander.gateway.rest.models import (
    ClaimBody,
    DecisionBody,
    DecisionResult,
    PlanDecisionBody,
    SnoozeBody,
    TriggerBody,
)
from incident_commander.views.summary import IncidentSummary

router = APIRouter(tags=["Decisions"])


@router.post("/incidents/trigger", status_code=201)
async def trigger_incident(body: TriggerBody, backend: BackendDep, caller: CallerDep) -> IncidentSummary:
    """Open an Incident without an alert. Responds with 409 if the target already has an open one."""
    raise NotImplementedError


@router.post("/incidents/{namespace}/{name}/approve")
async def approve_incident(
    body: PlanDecisionBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Approve the pending plan. Responds with 409 if the plan, the Incident or the target changed."""
    raise NotImplementedError


@router.post("/incidents/{namespace}/{name}/reject")
async def reject_incident(
    body: PlanDecisionBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Reject the pending plan."""
    raise NotImplementedError


@router.post("/incidents/{namespace}/{name}/undo")
async def undo_incident(
    body: PlanDecisionBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Undo the applied fix."""
    raise NotImplementedError


@router.post("/incidents/{namespace}/{name}/claim")
async def claim_incident(
    body: ClaimBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Claim the Incident, which stops automatic changes."""
    raise NotImplementedError


@router.post("/incidents/{namespace}/{name}/release")
async def release_incident(
    body: DecisionBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Release the caller's claim."""
    raise NotImplementedError


@router.post("/incidents/{namespace}/{name}/snooze")
async def snooze_incident(
    body: SnoozeBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> DecisionResult:
    """Pause reminders and escalation. Remediation continues."""
    raise NotImplementedError

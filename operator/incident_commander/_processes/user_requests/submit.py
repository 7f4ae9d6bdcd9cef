"""The write that records a decision in an Incident's ``spec``."""

from collections.abc import Awaitable, Callable
from dataclasses import replace
from datetime import datetime

from incident_commander._core.ports import Cluster, PatchType
from incident_commander._facts.kube import fields
from incident_commander._processes.user_requests.errors import PermissionMissing
from incident_commander._processes.user_requests.rules import DecisionRequest, SpecChange, evaluate_decision
from incident_commander.api import kinds
from incident_commander.api.incident import Approval, Incident, UndoRequest
from incident_commander.api.notes import Note
from incident_commander.errors import Conflict, Forbidden

MAX_ATTEMPTS = 12
MIN_BACKOFF_SECONDS, MAX_BACKOFF_SECONDS = 0.05, 1.0
"""Every destination records its delivery just as the buttons appear, so write conflicts come in bursts."""
_OWN_FIX = "you proposed this fix through the MCP server"
_PERMISSIONS_POLICY = "approver-permissions.incidentcommander.io"
"""The API server names the admission policy that denied a request."""


async def submit_decision(
    cluster: Cluster,
    incident: Incident,
    request: DecisionRequest,
    *,
    field_manager: str,
    now: Callable[[], datetime],
    sleep: Callable[[float], Awaitable[None]],
) -> SpecChange:
    """Validate a decision and write it through ``cluster``, which must authenticate as ``request.user``.

    After a write conflict, read the Incident again and repeat the validation, including the UID and plan digest.
    Raise ``DecisionRefused``, ``Conflict`` after ``MAX_ATTEMPTS``, or another ``ClusterError``.
    """
    meta = incident.metadata
    request = replace(request, uid=request.uid or meta.uid)
    for attempt in range(MAX_ATTEMPTS):
        try:
            if attempt:
                await sleep(min(MIN_BACKOFF_SECONDS * 2 ** (attempt - 1), MAX_BACKOFF_SECONDS))
                incident = Incident.model_validate(await cluster.get(kinds.INCIDENT, meta.namespace, meta.name))
            change = evaluate_decision(incident, request, now())
            await _write_change(cluster, incident, change, field_manager)
        except Conflict:
            continue
        return change
    raise Conflict(f"Incident {incident.key} changed during each of {MAX_ATTEMPTS} attempts to record the decision")


async def _write_change(cluster: Cluster, incident: Incident, change: SpecChange, field_manager: str) -> None:
    meta = incident.metadata
    preconditions = {"uid": meta.uid, "resourceVersion": meta.resource_version}
    value: object = change.value.to_json() if change.value is not None else None
    if isinstance(change.value, Note):
        # Admission compares other users' notes as stored, and parsing would reformat their timestamps.
        stored = await cluster.get(kinds.INCIDENT, meta.namespace, meta.name)
        value = [*fields.items(stored, "spec", change.field), value]
    # A claim left on a closed Incident would block later fixes and acknowledge later pages.
    released = {"claim": None} if change.field == "closure" and incident.spec.claim is not None else {}
    body = {
        "metadata": {name: value for name, value in preconditions.items() if value},
        "spec": {change.field: value, **released},
    }
    try:
        await cluster.patch(
            kinds.INCIDENT, meta.namespace, meta.name, body, patch_type=PatchType.MERGE, field_manager=field_manager
        )
    except Forbidden as error:
        decision = change.value
        if _OWN_FIX in str(error):
            raise PermissionMissing(_OWN_FIX, "ask another user to approve it", "approve") from error
        if (
            not isinstance(decision, Approval | UndoRequest)
            or _PERMISSIONS_POLICY not in str(error)
            or not decision.permissions
        ):
            raise
        writes = " and ".join(map(str, decision.permissions))
        if isinstance(decision, UndoRequest):
            message = f"this undo needs a user who may {writes}, and {decision.requester} may not"
            raise PermissionMissing(message, "ask a user with that access to request it", "undo") from error
        plan = incident.status.plan
        if plan and plan.fix_proposal and plan.fix_proposal.author == decision.approver:
            message = f"{decision.approver} proposed this fix, and can approve it only with permission to {writes}"
            raise PermissionMissing(message, "ask another user to approve it", "approve") from error
        message = f"this plan needs an approver who may {writes}, and {decision.approver} may not"
        raise PermissionMissing(message, "ask a user with that access to approve it", "approve") from error

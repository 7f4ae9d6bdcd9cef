"""Routes that preview, submit, read and withdraw a proposed fix, always as the caller."""

from typing import Annotated

from fastapi import APIRouter, Depends, Path, Response

from incident_commander._facts.redaction.outbound import redact
from incident_commander._processes.console.rest.dependencies import BackendDep, CallerDep, require_permission
from incident_commander._processes.console.rest.models import NAME_PATTERN, NAMESPACE_PATTERN
from incident_commander._processes.user_requests.fix_proposals import client
from incident_commander._processes.user_requests.fix_proposals.request import FixRequest
from incident_commander._processes.user_requests.fix_proposals.result import FixProposalResult, build_result
from incident_commander.api.fix_proposal.preview import FixPreview

_Namespace = Annotated[str, Path(pattern=NAMESPACE_PATTERN)]
_Name = Annotated[str, Path(pattern=NAME_PATTERN)]


async def _require_reader(namespace: _Namespace, backend: BackendDep, caller: CallerDep) -> None:
    await require_permission(backend, caller, "get", namespace)


router = APIRouter(
    prefix="/namespaces/{namespace}/fixproposals", tags=["Proposed fixes"], dependencies=[Depends(_require_reader)]
)


@router.post("/preview")
async def preview_fix(namespace: _Namespace, body: FixRequest, backend: BackendDep, caller: CallerDep) -> FixPreview:
    """Return a fix's diff, blast radius, guards, checks and undo, or its `refusals`. Changes no workload."""
    spec, clock = body.to_spec(caller.name), client.RealTimeClock(backend.now)
    return redact(await client.preview_fix(caller.cluster, namespace, spec, clock=clock))


@router.post(
    "", status_code=201, responses={200: {"model": FixProposalResult, "description": "It was submitted earlier."}}
)
async def propose_fix(
    namespace: _Namespace, body: FixRequest, backend: BackendDep, caller: CallerDep, response: Response
) -> FixProposalResult:
    """Submit a fix. Idempotent. Requires ClusterRole incident-proposer, and `get` on each target."""
    spec, clock = body.to_spec(caller.name), client.RealTimeClock(backend.now)
    proposal, is_new = await client.submit_fix(caller.cluster, namespace, spec, clock=clock, after=body.after)
    response.status_code = 201 if is_new else 200
    return build_result(proposal)


@router.get("/{name}")
async def get_fix(namespace: _Namespace, name: _Name, caller: CallerDep) -> FixProposalResult:
    """Return a fix's progress. Poll until `finished` is true."""
    return build_result(await client.read_fix(caller.cluster, namespace, name))


@router.post("/{name}/withdraw")
async def withdraw_fix(namespace: _Namespace, name: _Name, caller: CallerDep) -> FixProposalResult:
    """Cancel the caller's own fix, or request its undo if it was applied. Idempotent."""
    return build_result(await client.withdraw_fix(caller.cluster, namespace, name, author=caller.name))

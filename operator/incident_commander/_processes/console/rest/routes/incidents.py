"""Routes that read Incidents."""

from datetime import timedelta
from typing import Annotated

from fastapi import APIRouter, Path, Query, Response

from incident_commander._fixes.actions.value_sources import read_diff_sources
from incident_commander._processes.console.rest.deciding import list_decisions
from incident_commander._processes.console.rest.dependencies import BackendDep, CallerDep, IncidentDep, ReaderDep
from incident_commander._processes.console.rest.downloads import DOWNLOAD_RESPONSES, build_download
from incident_commander._processes.console.rest.listing import build_page
from incident_commander._processes.console.rest.models import (
    NAMESPACE_PATTERN,
    IncidentList,
    IncidentQuery,
    IncidentResponse,
    ReportFormat,
    TimelineResponse,
)
from incident_commander._reporting.views.detail import build_detail, build_timeline
from incident_commander._reporting.views.evidence import ChangeList, EvidenceView, SimilarList
from incident_commander._reporting.views.playback import PlaybackView, build_playback, list_timeline_gaps
from incident_commander._reporting.views.reasoning import ReasoningView, build_reasoning
from incident_commander._reporting.views.signatures import VoteAudit

router = APIRouter(tags=["Incidents"])


@router.get("/incidents")
async def list_incidents(
    query: Annotated[IncidentQuery, Query()], backend: BackendDep, caller: CallerDep
) -> IncidentList:
    """List the Incidents of the namespaces that the caller may list, newest first."""
    return build_page(await backend.index.list_visible(caller), query)


@router.get("/incidents/{namespace}/{name}")
async def get_incident(incident: IncidentDep, backend: BackendDep, caller: CallerDep) -> IncidentResponse:
    """Return an Incident and the decisions available to the caller."""
    decisions = await list_decisions(backend, caller, incident)
    live = await read_diff_sources(caller.cluster, incident.status.plan)
    detail = build_detail(incident, backend.links(incident) if backend.links else (), live)
    return IncidentResponse(**dict(detail), decisions=decisions, now=backend.now())


@router.get("/incidents/{namespace}/{name}/timeline")
async def get_timeline(incident: IncidentDep) -> TimelineResponse:
    """Return the timeline, including alert transitions."""
    return TimelineResponse(items=build_timeline(incident), gaps=list_timeline_gaps(incident))


@router.get("/incidents/{namespace}/{name}/evidence")
async def get_evidence(incident: IncidentDep, reader: ReaderDep) -> EvidenceView:
    """Return the cited facts and log lines, and plots of queries that the server selects."""
    return await reader.read_evidence(incident)


@router.get("/incidents/{namespace}/{name}/votes")
async def get_votes(incident: IncidentDep, reader: ReaderDep) -> VoteAudit:
    """Return the signed votes, the public keys and the result of the certificate check."""
    return await reader.read_votes(incident)


@router.get("/incidents/{namespace}/{name}/changes")
async def get_changes(incident: IncidentDep, reader: ReaderDep) -> ChangeList:
    """Return the changes that preceded the Incident."""
    return await reader.read_changes(incident)


@router.get("/namespaces/{namespace}/changes")
async def list_namespace_changes(
    namespace: Annotated[str, Path(pattern=NAMESPACE_PATTERN)],
    reader: ReaderDep,
    hours: Annotated[int, Query(ge=1, le=168)] = 2,
) -> ChangeList:
    """Return the recent changes in a namespace and in the shared objects that it depends on."""
    return await reader.read_namespace_changes(namespace, timedelta(hours=hours))


@router.get("/incidents/{namespace}/{name}/similar")
async def get_similar(incident: IncidentDep, reader: ReaderDep) -> SimilarList:
    """Return similar past Incidents of the same namespace."""
    return await reader.read_similar(incident)


@router.get("/incidents/{namespace}/{name}/reasoning")
async def get_reasoning(incident: IncidentDep) -> ReasoningView:
    """Return each agent's reasoning, the decision tree, the source of each sentence and the model cost."""
    return build_reasoning(incident)


@router.get("/incidents/{namespace}/{name}/playback")
async def get_playback(incident: IncidentDep) -> PlaybackView:
    """Return the Incident's history as frames."""
    return build_playback(incident)


@router.get("/incidents/{namespace}/{name}/report", responses=DOWNLOAD_RESPONSES)
async def download_report(
    incident: IncidentDep, reader: ReaderDep, file_format: Annotated[ReportFormat, Query(alias="format")] = "html"
) -> Response:
    """Download the post-incident report."""
    return await build_download(await reader.read_report(incident), file_format, incident.metadata.name)

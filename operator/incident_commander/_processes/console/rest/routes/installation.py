"""Routes about the caller and the installation."""

from importlib.metadata import version
from typing import Annotated

from fastapi import APIRouter, Query, Response

from incident_commander._facts.redaction.outbound import redact
from incident_commander._processes.console.rest.dependencies import BackendDep, CallerDep, ReaderDep
from incident_commander._processes.console.rest.downloads import DOWNLOAD_RESPONSES, build_download, is_pdf_supported
from incident_commander._processes.console.rest.listing import summarize_health
from incident_commander._processes.console.rest.models import (
    HealthSummary,
    Me,
    MonthReportQuery,
    StatisticsQuery,
    StatusResponse,
)
from incident_commander._processes.console.rest.reader import VERIFIER_ROLE, require_role
from incident_commander._processes.console.rest.status import read_agent_list, read_status
from incident_commander._reporting.views.installation import AgentList, PolicyList, PolicyView
from incident_commander._reporting.views.statistics import StatisticsView, build_statistics
from incident_commander.api import kinds
from incident_commander.api.policy import RemediationPolicy

router = APIRouter(tags=["Installation"])


@router.get("/me")
async def get_me(backend: BackendDep, caller: CallerDep) -> Me:
    """Return the caller's identity."""
    return Me(
        name=caller.name,
        groups=list(caller.groups),
        ignored_groups=list(caller.ignored_groups),
        mode=backend.access.mode,
        expires_at=caller.expires_at,
        simulated=backend.demo is not None,
        version=version("incident-commander"),
        now=backend.now(),
        supports_pdf=is_pdf_supported(),
    )


@router.get("/health")
async def get_health(backend: BackendDep, caller: CallerDep) -> HealthSummary:
    """Summarise the Incidents that the caller may list."""
    summaries = await backend.index.list_visible(caller)
    is_cluster_wide = await backend.access.is_allowed(caller, "list", None)
    return summarize_health(summaries, backend.now(), is_cluster_wide=is_cluster_wide)


@router.get("/status")
async def get_status(backend: BackendDep, caller: CallerDep) -> StatusResponse:
    """Return circuit breakers, queues, resource usage, destinations, audit sinks, models and API limits."""
    return await read_status(backend, caller)


@router.get("/agents")
async def list_agents(backend: BackendDep, caller: CallerDep) -> AgentList:
    """List the agents. Requires ClusterRole incident-verifier."""
    return await read_agent_list(backend, caller)


@router.get("/policies")
async def list_policies(caller: CallerDep) -> PolicyList:
    """List the RemediationPolicies. Requires ClusterRole incident-verifier."""
    with require_role(VERIFIER_ROLE):
        policies = map(RemediationPolicy.model_validate, await caller.cluster.list(kinds.REMEDIATION_POLICY))
    items = [
        PolicyView(name=policy.metadata.name, spec=policy.spec, conditions=policy.status.conditions)
        for policy in policies
    ]
    return redact(PolicyList(items=items))


@router.get("/statistics")
async def get_statistics(query: Annotated[StatisticsQuery, Query()], reader: ReaderDep) -> StatisticsView:
    """Return the monthly report's values. Requires Role incident-commander-records-reader."""
    return build_statistics(await reader.read_month(query))


@router.get("/statistics/report", responses=DOWNLOAD_RESPONSES)
async def download_month_report(query: Annotated[MonthReportQuery, Query()], reader: ReaderDep) -> Response:
    """Download the monthly report. Requires Role incident-commander-records-reader."""
    data = await reader.read_month(query)
    return await build_download(data.report, query.format, f"incidents-{data.month}")

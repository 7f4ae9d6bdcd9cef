"""Routes about the caller and the installation."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Query, Response

from incident_commander.gateway.rest.dependencies import BackendDep, CallerDep, ReaderDep
from incident_commander.gateway.rest.listing import summarize_health
from incident_commander.gateway.rest.models import (
    HealthSummary,
    Me,
    MonthReportQuery,
    StatisticsQuery,
    StatusResponse,
)
from incident_commander.views.installation import AgentList, PolicyList
from incident_commander.views.statistics import StatisticsView

router = APIRouter(tags=["Installation"])


@router.get("/me")
async def get_me(backend: BackendDep, caller: CallerDep) -> Me:
    """Return the caller's identity."""
    raise NotImplementedError


@router.get("/health")
async def get_health(backend: BackendDep, caller: CallerDep) -> HealthSummary:
    """Summarise the Incidents that the caller may list."""
    return summarize_health(await backend.index.list_visible(caller), backend.now())


@router.get("/status")
async def get_status(backend: BackendDep, caller: CallerDep) -> StatusResponse:
    """Return circuit breakers, queues, resource usage, destinations, audit sinks, models and API limits."""
    raise NotImplementedError


@router.get("/agents")
async def list_agents(backend: BackendDep, caller: CallerDep) -> AgentList:
    """List the agents. Requires ClusterRole incident-verifier."""
    raise NotImplementedError


@router.get("/policies")
async def list_policies(caller: CallerDep) -> PolicyList:
    """List the RemediationPolicies. Requires ClusterRole incident-verifier."""
    raise NotImplementedError


@router.get("/statistics")
async def get_statistics(query: Annotated[StatisticsQuery, Query()], reader: ReaderDep) -> StatisticsView:
    """Return the monthly report's values. Requires Role incident-commander-records-reader."""
    raise NotImplementedError


@router.get("/statistics/report")
async def download_month_report(query: Annotated[MonthReportQuery, Query()], reader: ReaderDep) -> Response:
    """Download the monthly report. Requires Role incident-commander-records-reader."""
    raise NotImplementedError

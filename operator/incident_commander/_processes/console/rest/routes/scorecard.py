"""Routes for the scorecard and for feedback on diagnoses."""

from dataclasses import replace
from typing import Annotated

from fastapi import APIRouter, Query
from pydantic import Field

from incident_commander._processes.console.rest.deciding import FIELD_MANAGER
from incident_commander._processes.console.rest.dependencies import (
    BackendDep,
    CallerDep,
    IncidentDep,
    require_permission,
)
from incident_commander._processes.console.rest.models import NAMESPACE_PATTERN, DecisionBody, Input
from incident_commander._processes.user_requests.errors import StaleRequest
from incident_commander._processes.user_requests.feedback import submit_feedback
from incident_commander._reporting.scorecard.gather import DEFAULT_DAYS, MAX_DAYS, read_scorecard_data
from incident_commander._reporting.views.feedback import FeedbackView, build_feedback_view
from incident_commander._reporting.views.scorecard import Scorecard, build_scorecard
from incident_commander.api.feedback import FeedbackVerdict
from incident_commander.api.meta import ShortText

router = APIRouter(tags=["Scorecard"])


class ScorecardQuery(Input):
    """The scope of a scorecard."""

    namespace: Annotated[str, Field(pattern=NAMESPACE_PATTERN)] | None = None
    days: Annotated[int, Field(ge=1, le=MAX_DAYS)] = DEFAULT_DAYS


class FeedbackBody(DecisionBody):
    """A rating of a diagnosis."""

    diagnosed: ShortText
    """The cause that the user saw."""
    verdict: FeedbackVerdict
    real_cause: ShortText = ""


@router.get("/scorecard")
async def get_scorecard(query: Annotated[ScorecardQuery, Query()], backend: BackendDep, caller: CallerDep) -> Scorecard:
    """Return the scorecard of the namespaces in which the caller may list Incidents."""
    if query.namespace:
        await require_permission(backend, caller, "list", query.namespace)
    summaries = await backend.index.list_visible(caller)
    is_cluster_wide = await backend.access.is_allowed(caller, "list", None)
    data = await read_scorecard_data(
        caller.cluster,
        backend.now(),
        query.days,
        query.namespace,
        operator_namespace=backend.operator_namespace,
        visible=[None] if is_cluster_wide else {summary.namespace for summary in summaries},
    )
    if not is_cluster_wide:
        namespaces = {record.namespace for record in data.records}
        allowed = {name for name in namespaces if await backend.access.is_allowed(caller, "list", name)}
        data = replace(data, records=[record for record in data.records if record.namespace in allowed])
    return build_scorecard(data, {summary.uid for summary in summaries})


@router.get("/incidents/{namespace}/{name}/feedback")
async def get_feedback(incident: IncidentDep, backend: BackendDep, caller: CallerDep) -> FeedbackView:
    """Return the rating of the diagnosis, and what followed the recommendation."""
    can_rate = await backend.access.is_allowed(caller, "patch", incident.metadata.namespace)
    return build_feedback_view(incident, can_rate=can_rate)


@router.post("/incidents/{namespace}/{name}/feedback")
async def rate_diagnosis(
    body: FeedbackBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> FeedbackView:
    """Mark the diagnosis right or wrong, replacing any earlier rating. Responds with 409 if it changed."""
    await require_permission(backend, caller, "patch", incident.metadata.namespace or "")
    if (body.uid, body.diagnosed) != (incident.metadata.uid, incident.status.cause):
        raise StaleRequest("the Incident or its diagnosis has changed", "reload it")
    rated = await submit_feedback(
        caller.cluster,
        incident,
        body.verdict,
        body.real_cause,
        user=caller.name,
        now=backend.now(),
        field_manager=FIELD_MANAGER,
    )
    return build_feedback_view(rated)

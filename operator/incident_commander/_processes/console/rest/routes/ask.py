"""Routes for questions to the investigator."""

from contextlib import suppress
from functools import partial

from fastapi import APIRouter
from pydantic import ValidationError
from starlette.responses import StreamingResponse

from incident_commander._core.ports.investigator import Asker
from incident_commander._processes.console.rest.dependencies import BackendDep, CallerDep, IncidentDep
from incident_commander._processes.console.rest.problems import ApiError
from incident_commander._processes.gateway.progress import MEDIA_TYPE, stream_progress
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.views.base import View
from incident_commander.api.investigation import Investigation, Progress, QuestionText, Transcript

router = APIRouter(tags=["Incidents"])


class AskBody(View, defer_build=False):  # FastAPI warns about deferred request bodies
    """A question about an Incident."""

    question: QuestionText


class AskState(View):
    """The state of the Ask panel before a question."""

    enabled: bool
    is_recording: bool
    """Whether every question plays the demo's recording."""
    automatic: Investigation | None
    """The investigation that ran because the cause was uncertain."""
    transcript: Transcript | None
    """The automatic investigation's abridged transcript."""


@router.get("/incidents/{namespace}/{name}/investigation")
async def get_investigation(incident: IncidentDep, backend: BackendDep) -> AskState:
    """Return the automatic investigation, and whether questions can be asked."""
    automatic, transcript = incident.status.investigation, None
    if automatic and automatic.transcript:
        with suppress(ValidationError):  # Another version may have stored it.
            transcript = Transcript.model_validate_json(automatic.transcript)
    state = AskState(
        enabled=backend.investigator is not None,
        is_recording=backend.demo is not None,
        automatic=automatic,
        transcript=transcript,
    )
    return redact_for_audience(state, incident)


@router.post("/incidents/{namespace}/{name}/ask", response_model=Progress)
async def ask_question(
    body: AskBody, incident: IncidentDep, backend: BackendDep, caller: CallerDep
) -> StreamingResponse:
    """Investigate with the caller's permissions. The response is a stream with one JSON object per line."""
    if backend.investigator is None:
        advice = "set investigator.enabled in the chart or, on a workstation, pass --models"
        raise ApiError(404, "NotFound", "no investigator is configured", advice)
    # The API server adds this group to an impersonated user, but not to the subject of a review.
    groups = tuple(dict.fromkeys((*caller.groups, "system:authenticated")))
    asker = Asker(caller.name, groups, caller.uid, caller.extra)
    run = partial(backend.investigator.ask, incident, body.question, asker)
    # Compression and proxy buffers would hold back the steps.
    headers = {"Content-Encoding": "identity", "X-Accel-Buffering": "no"}
    return StreamingResponse(stream_progress(run), media_type=MEDIA_TYPE, headers=headers)

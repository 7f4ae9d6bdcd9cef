"""Routes for the demo controls and the shipped recordings."""

from typing import Annotated

from fastapi import APIRouter, Depends

from incident_commander._processes.console.rest.backend import DemoControls
from incident_commander._processes.console.rest.demo_models import DemoClockBody, DemoState, Recording, RecordingList
from incident_commander._processes.console.rest.dependencies import BackendDep
from incident_commander._processes.console.rest.problems import ApiError

router = APIRouter(tags=["Demo and recordings"])


async def _get_controls(backend: BackendDep) -> DemoControls:
    if backend.demo is None:
        raise ApiError(404, "NotFound", "the console is not in demo mode", "run `incident-commander console --demo`")
    return backend.demo


ControlsDep = Annotated[DemoControls, Depends(_get_controls)]


@router.get("/demo")
async def get_demo(controls: ControlsDep) -> DemoState:
    """Return the simulation's clock and scenarios. Demo mode only."""
    return await controls.get_state()


@router.post("/demo/scenarios/{name}")
async def start_scenario(name: str, controls: ControlsDep) -> DemoState:
    """Start a simulated outage. Demo mode only."""
    return await controls.start_scenario(name)


@router.post("/demo/clock")
async def set_demo_clock(body: DemoClockBody, controls: ControlsDep) -> DemoState:
    """Pause or resume the simulation, or change its speed. Demo mode only."""
    return await controls.set_clock(body)


@router.post("/demo/reset")
async def reset_demo(controls: ControlsDep) -> DemoState:
    """Return the simulation to its initial state. Demo mode only."""
    return await controls.reset()


@router.get("/recordings")
async def list_recordings(backend: BackendDep) -> RecordingList:
    """List the recorded Incidents that ship with the console."""
    return RecordingList(items=list(backend.recordings.list_recordings()) if backend.recordings else [])


@router.get("/recordings/{name}")
async def get_recording(name: str, backend: BackendDep) -> Recording:
    """Return all views of a recorded Incident."""
    recording = backend.recordings.load_recording(name) if backend.recordings else None
    if recording is None:
        raise ApiError(404, "NotFound", f"there is no recording {name!r}", "/api/v1/recordings lists them")
    return recording

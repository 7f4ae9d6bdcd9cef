"""The demo's investigator, which plays a recording. ``python -m generators.investigation`` produces it."""

import asyncio
from pathlib import Path

from incident_commander._core.ports.investigator import Asker, OnStep
from incident_commander.api.incident import Incident
from incident_commander.api.investigation import Transcript

RECORDING = Path(__file__).with_suffix(".json")
_STEP_SECONDS = 0.4


class RecordedInvestigator:
    """``ports.Investigator`` that ignores the question."""

    def __init__(self) -> None:
        self._transcript = Transcript.model_validate_json(RECORDING.read_bytes())

    async def ask(self, incident: Incident, question: str, asker: Asker | None, on_step: OnStep) -> Transcript:
        """Play the steps and return the recording."""
        for step in self._transcript.investigation.steps:
            on_step(step)
            await asyncio.sleep(_STEP_SECONDS)
        return self._transcript

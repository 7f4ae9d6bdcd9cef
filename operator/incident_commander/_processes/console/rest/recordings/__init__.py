"""The recorded Incidents that ship with the console, written by ``python -m generators.recordings``."""

from functools import cached_property
from pathlib import Path

from incident_commander._processes.console.rest.demo_models import Recording, RecordingInfo

DIRECTORY = Path(__file__).parent


class ShippedRecordings:
    """The ``Recordings`` in this package, loaded on first use."""

    def list_recordings(self) -> list[RecordingInfo]:
        """Return all recordings, sorted by name."""
        return [recording.info for recording in self._by_name.values()]

    def load_recording(self, name: str) -> Recording | None:
        """Return a recording, or None if the name is unknown."""
        return self._by_name.get(name)

    @cached_property
    def _by_name(self) -> dict[str, Recording]:
        return {
            path.stem: Recording.model_validate_json(path.read_bytes()) for path in sorted(DIRECTORY.glob("*.json"))
        }

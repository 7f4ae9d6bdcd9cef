"""Types shared by the span helpers and the OTLP exporter."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

Attributes = Mapping[str, str | int]


@dataclass(frozen=True, slots=True)
class IncidentRef:
    """The Incident that a trace belongs to."""

    namespace: str
    name: str
    uid: str

    @classmethod
    def from_object(cls, incident: Mapping[str, Any]) -> IncidentRef:
        """Read the reference from an Incident's metadata."""
        metadata = incident.get("metadata") or {}
        return cls(str(metadata.get("namespace")), str(metadata.get("name")), str(metadata.get("uid")))

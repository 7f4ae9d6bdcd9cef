"""An Incident's evidence, and the changes and Incidents that preceded it."""

from __future__ import annotations

from incident_commander.api.meta import Timestamp
from incident_commander.api.statement import Citation
from incident_commander.views.base import View
from incident_commander.views.document import PlotBlock


class LogLine(View):
    """A log line that an agent cited."""

    source: str
    text: str


class EvidenceView(View):
    """Metric plots, log lines and other cited facts."""

    plots: list[PlotBlock]
    logs: list[LogLine]
    citations: list[Citation]
    """All cited facts except log lines."""
    gaps: list[str]
    """Evidence that could not be read."""


class ChangeView(View):
    """An edit of one object."""

    at: Timestamp
    object: str
    description: str
    differences: list[str]
    is_related: bool
    """Whether the object is the target, its configuration, or part of the diagnosis."""


class ChangeList(View):
    """The changes before an Incident, newest first."""

    items: list[ChangeView]
    gaps: list[str]


class SimilarIncident(View):
    """A past Incident or imported post-mortem. The Incident itself may have been deleted."""

    namespace: str
    name: str
    title: str
    source: str
    """Origin of an imported post-mortem; empty for Incidents of this cluster."""
    started_at: Timestamp
    target: str
    cause: str
    outcome: str
    similarity_percent: int
    in_common: list[str]
    fixes: list[str]


class SimilarList(View):
    """Similar past Incidents, most similar first."""

    summary: str
    items: list[SimilarIncident]
    gaps: list[str]

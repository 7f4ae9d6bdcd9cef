"""Interfaces to external systems, one file per port.

Decision code does no I/O; it receives data gathered through these ports. Real implementations are in ``_adapters`` and
simulated ones in ``incident_rehearsal``, and the same contract tests cover both. Objects are plain JSON dictionaries,
as the API server sends them.
"""

from incident_commander._core.ports.change_history import ChangeHistory, Version
from incident_commander._core.ports.chat import Chat, Press, PressHandler
from incident_commander._core.ports.clock import Clock
from incident_commander._core.ports.cluster import (
    Cluster,
    Extended,
    Immediate,
    LogRef,
    Object,
    Paged,
    PatchType,
    Propagation,
)
from incident_commander._core.ports.destination import Destination, File, Notice, TakesFiles
from incident_commander._core.ports.driver import Driver, Options
from incident_commander._core.ports.event_sink import AuditEvent, EventSink, StoredEvent
from incident_commander._core.ports.language_model import Guardrail, LanguageModel, Price, Question, Reply
from incident_commander._core.ports.memory import PatternStore, Recalled, Similar
from incident_commander._core.ports.metrics import Metrics, Query, Series
from incident_commander._core.ports.recording import Recording
from incident_commander._core.ports.telemetry import NullTelemetry, Telemetry
from incident_commander._core.ports.traces import Span, Traces

__all__ = [
    "AuditEvent",
    "ChangeHistory",
    "Chat",
    "Clock",
    "Cluster",
    "Destination",
    "Driver",
    "EventSink",
    "Extended",
    "File",
    "Guardrail",
    "Immediate",
    "LanguageModel",
    "LogRef",
    "Metrics",
    "Notice",
    "NullTelemetry",
    "Object",
    "Options",
    "Paged",
    "PatchType",
    "PatternStore",
    "Press",
    "PressHandler",
    "Price",
    "Propagation",
    "Query",
    "Question",
    "Recalled",
    "Recording",
    "Reply",
    "Series",
    "Similar",
    "Span",
    "StoredEvent",
    "TakesFiles",
    "Telemetry",
    "Traces",
    "Version",
]

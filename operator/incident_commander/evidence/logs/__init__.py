"""Parse logs of any size into records, templates, first errors and dependency failures, in bounded memory. Pure."""

from incident_commander.evidence.logs.excerpt import Excerpt, Room, excerpt
from incident_commander.evidence.logs.failures import Failure, FailureKind, failure_in
from incident_commander.evidence.logs.levels import Level
from incident_commander.evidence.logs.reading import Skipped, lines_of, sampled
from incident_commander.evidence.logs.records import summarise
from incident_commander.evidence.logs.summary import FailureCount, Limits, LogSummary, Occurrence, Template

__all__ = [
    "Excerpt",
    "Failure",
    "FailureCount",
    "FailureKind",
    "Level",
    "Limits",
    "LogSummary",
    "Occurrence",
    "Room",
    "Skipped",
    "Template",
    "excerpt",
    "failure_in",
    "lines_of",
    "sampled",
    "summarise",
]

"""Parse logs of any size into records, templates, first errors and dependency failures, in bounded memory. Pure."""

from incident_commander.evidence.logs.excerpt import Excerpt, ExcerptLimits, excerpt
from incident_commander.evidence.logs.failures import Failure, FailureKind, failure_in
from incident_commander.evidence.logs.levels import Level
from incident_commander.evidence.logs.reading import Skipped, lines_of, sample_lines
from incident_commander.evidence.logs.records import summarise
from incident_commander.evidence.logs.summary import FailureCount, Limits, LogSummary, Occurrence, Template

__all__ = [
    "Excerpt",
    "ExcerptLimits",
    "Failure",
    "FailureCount",
    "FailureKind",
    "Level",
    "Limits",
    "LogSummary",
    "Occurrence",
    "Skipped",
    "Template",
    "excerpt",
    "failure_in",
    "lines_of",
    "sample_lines",
    "summarise",
]

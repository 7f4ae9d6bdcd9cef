"""Parse logs of any size into records, templates, first errors and dependency failures, in bounded memory. Pure."""

from incident_commander._facts.logs.excerpt import Excerpt, ExcerptLimits, build_excerpt
from incident_commander._facts.logs.failures import Failure, FailureKind, match_failure
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.reading import Skipped, iter_lines, sample_lines
from incident_commander._facts.logs.records import summarise
from incident_commander._facts.logs.summary import FailureCount, Limits, LogSummary, Occurrence, Template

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
    "build_excerpt",
    "iter_lines",
    "match_failure",
    "sample_lines",
    "summarise",
]

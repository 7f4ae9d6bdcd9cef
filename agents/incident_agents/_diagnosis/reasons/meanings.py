"""Repeat a remedy's explanation in the summary, which is all that a pager may show."""

import re
from dataclasses import replace

from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.stored_advice import parse_explanation

_COMMON_OPENER = re.compile(r"(?:The|An?|Its?|This|That|There|Two|All|One|Another|(?:Some|No)(?:body|thing)?) ")
"""First words that are safe to lowercase. Any other may be a product name."""
_WORD = re.compile(r"[a-z][\w-]{3,}")
"""A hyphenated name is one word."""


def add_meaning(finding: Finding, remedy: str) -> Finding:
    """Append the remedy's explanation to a finding's summary."""
    if not (meaning := find_meaning(finding.summary, remedy)):
        return finding
    return replace(finding, summary=finding.summary.removesuffix(".")).add_note(meaning, label="meaning")


def append_explanation(summary: str, remedy: str) -> str:
    """Append the remedy's explanation to a text."""
    return f"{summary.removesuffix('.')}; meaning: {meaning}" if (meaning := find_meaning(summary, remedy)) else summary


def find_meaning(summary: str, remedy: str) -> str:
    """Return the remedy's explanation, unless the summary already has at least half of its words."""
    clause = remedy.explanation.rstrip(".:;") if isinstance(remedy, Remedy) else parse_explanation(remedy)
    clause_words, summary_words = set(_WORD.findall(clause.lower())), set(_WORD.findall(summary.lower()))
    if 2 * len(clause_words - summary_words) <= len(clause_words):
        return ""
    return clause[0].lower() + clause[1:] if _COMMON_OPENER.match(clause) else clause

"""Drafts of DiagnosisRules, for a user to review and apply. Pure."""

import re
from collections.abc import Iterable

import yaml

from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander.api.diagnosis_rule import RuleSource
from incident_commander.api.names import API_VERSION
from incident_commander.api.statement import Citation, CitationKind

_SOURCES = {CitationKind.LOG: RuleSource.LOG, CitationKind.EVENT: RuleSource.EVENT}
_DATE_WORD = r"\b(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b"
_ACCESS_LOG = re.compile(r'HTTP/[\d.]+"? \d{3}\b')
"""Only digits tell a failed request from a healthy one, so such a line gives no pattern."""
_VARIABLE = re.compile(_DATE_WORD + r"|\[REDACTED[^\]]*\]?|[\w.-]*\d[\w.-]*")
"""Redacted values and tokens with digits, such as times, addresses and pod names."""
_PHRASE = re.compile(r"[^\W\d][\w-]+(?:[:,]? [\w-]+)*")
"""Words that need no escaping in RE2 or in a JSON log record."""
_MAX_MESSAGE_LENGTH, _MAX_TEXT_LENGTH, _MAX_NAME_LENGTH = 200, 256, 48
_MIN_LITERAL_LENGTH = 8
_PLACEHOLDER = "REPLACE WITH THE MESSAGE THAT IDENTIFIES THIS CAUSE"


def draft_rule(namespace: str, citations: Iterable[Citation], meaning: str, remedy: str = "") -> str:
    """Return the redacted YAML of a valid rule that matches the first usable log line, or else Event.

    Without a usable citation, the pattern is a placeholder for the user to replace.
    """
    meaning, remedy = (redact_and_truncate(text, _MAX_TEXT_LENGTH).strip() for text in (meaning, remedy))
    spec: dict[str, object] = {"source": RuleSource.LOG.value, "pattern": _PLACEHOLDER}
    spec |= {"meaning": meaning or "REPLACE WITH THE CAUSE", "remedy": remedy}
    for citation in sorted((c for c in citations if c.kind in _SOURCES), key=lambda c: c.kind is not CitationKind.LOG):
        is_log = citation.kind is CitationKind.LOG
        text = redact_and_truncate(citation.value if is_log else f"{citation.path}: {citation.value}")
        if pattern := _build_pattern(text, extract_message(text) if is_log else text):
            spec |= {"source": _SOURCES[citation.kind].value, "pattern": pattern, "examples": {"match": [text]}}
            break
    name = "-".join(re.findall("[a-z0-9]+", meaning.lower())[:6])[:_MAX_NAME_LENGTH].strip("-") or "known-error"
    metadata = {"name": name, "namespace": namespace}
    manifest = {"apiVersion": API_VERSION, "kind": "DiagnosisRule", "metadata": metadata, "spec": spec}
    return yaml.safe_dump(manifest, sort_keys=False, allow_unicode=True, width=120)


def _build_pattern(line: str, message: str) -> str:
    """Join the constant phrases of a line's message with wildcards. Return "" if too little is constant."""
    if _ACCESS_LOG.search(line):
        return ""
    phrases, position = [], 0
    for phrase in _PHRASE.findall(_VARIABLE.sub("\n", message)[:_MAX_MESSAGE_LENGTH]):
        # The message of a structured record may reorder or unescape the line's fields.
        if (start := line.find(phrase, position)) >= 0:
            phrases.append(phrase)
            position = start + len(phrase)
    return ".*".join(phrases) if sum(map(len, phrases)) >= _MIN_LITERAL_LENGTH else ""

"""Render untrusted rows for display. Pure."""

from __future__ import annotations

import re
import unicodedata

from incident_agents.investigation._assessment import Assessment, Row
from incident_commander.api.investigation import CitedRow
from incident_commander.evidence.lines import clean_line
from incident_commander.llm import wording

WITHHELD = "(withheld: resembles a command)"
_LINK = re.compile(
    r"://|@(?=[\w-]+\.\w)|(?<=\bwww)\.|\.(?=[a-z]{2,}(?::\d+)?(?:/|[?#]\w))|(?<=\d)\.(?=\d+(?::\d+)?/[a-z])",
    re.IGNORECASE,
)
_LOG_SYNTAX = re.compile(r"[{}]|\+(?=\d{4}\b)|(?<=\w)\$(?=\w)|<(?=nil>|none>|module>|class ')")
"""Ordinary in logs, though not in a model's sentence: braces, time zones, inner classes and placeholders."""
RESTART_MENTION = re.compile(r"kubectl rollout restart(?=\)|\.?$)")
"""How the timeline describes a manual restart. Without a target, it is not a command that can be run."""
_QUOTED_NAME = re.compile(r"`([\w.-]+)`|\$(\([A-Z_]+\))")
"""An SQL identifier, or a variable in a container's arguments."""
_INERT_PUNCTUATION = str.maketrans("|<>", "·\u2039\u203a")
"""Look-alikes for characters that are common in logs, and that a shell or a chat client would interpret."""
_SOURCE_FIELDS = ("object", "source", "series", "name")
_CONTENT_FIELDS = ("text", "message", "description", "status", "summary", "change")
_OMITTED_FIELDS = (
    "id",
    "assessment",
    "time",
    "first",
    "last",
    "count",
    "symptom",
    "healthy",
    "type",
    "edit",
    "significant",
    "changedAt",
    "partOf",
    "changeId",
    "ready",
    "age",
)


def render_row(row: Row, assessment: Assessment, result: str) -> CitedRow:
    """Render a whole row, so that the model cannot choose which part is shown."""
    source = next((key for key in _SOURCE_FIELDS if key in row), "")
    parts = [
        _render_value(value) if key in _CONTENT_FIELDS else f"{disarm(key)}: {_render_value(value)}"
        for key, value in row.items()
        if key != source and key not in _OMITTED_FIELDS and value not in ("", [])
    ]
    period = " to ".join(dict.fromkeys(str(row[key]) for key in ("time", "first", "last") if row.get(key)))
    count = row.get("count", 1 if "text" in row else None)
    return CitedRow(
        id=disarm(str(row.get("id", result)))[:256],
        source=disarm(str(row.get(source, "")))[:256],
        text="; ".join(parts)[:1024],
        time=disarm(period)[:256],
        count=count if isinstance(count, int) else None,
        state=assessment.state,
        finding=disarm(assessment.finding)[:256],
        health=disarm(assessment.health)[:256],
    )


def _render_value(value: object) -> str:
    if isinstance(value, list):
        return "; ".join(map(_render_value, value))
    return disarm(_QUOTED_NAME.sub(r"\1\2", str(value)).translate(_INERT_PUNCTUATION))


def disarm(text: str) -> str:
    """Return untrusted text for display: links are broken up, and text that resembles a command is withheld."""
    text = _LINK.sub(r"[\g<0>]", clean_line(unicodedata.normalize("NFKC", text)))[:1024]
    return WITHHELD if wording.find_link_or_command(_LOG_SYNTAX.sub(" ", RESTART_MENTION.sub("", text))) else text

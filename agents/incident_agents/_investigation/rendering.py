"""Render untrusted rows for display. Pure."""

from incident_agents._investigation.assessment import Assessment, Row
from incident_agents._investigation.screening import disarm
from incident_commander.api.investigation import CitedRow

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
    "reported",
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
    flat, lines = disarm(str(value)), str(value).splitlines()
    indented = "\n".join(" " * (len(line) - len(line.lstrip(" "))) + disarm(line) for line in lines if line.strip())
    # A manifest keeps its lines, unless a link or command spans two of them.
    return indented if len(lines) > 1 and " ".join(indented.split()).startswith(flat.removesuffix("…")) else flat

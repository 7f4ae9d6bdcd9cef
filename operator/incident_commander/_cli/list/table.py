"""Parse and sort the rows of the Incident list."""

from collections.abc import Sequence

from incident_commander._cli.render.listing import IncidentTable
from incident_commander._cli.work.session import CommandContext, read_as
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._reporting.formatting.story import opened_at
from incident_commander._reporting.views.summary import IncidentSummary, build_summary
from incident_commander.api.incident import Incident

_LIST_STATUS_FIELDS = frozenset({"phase", "outcome", "target", "cause", "action", "cascade", "severeHarm"})


def parse_row(stored: Object, operation: str) -> tuple[Incident, IncidentSummary]:
    """Return the trimmed Incident and the summary of the whole one."""
    return read_as(Incident, _trim_for_list(stored), operation), build_summary(read_as(Incident, stored, operation))


def build_table(rows: Sequence[tuple[Incident, IncidentSummary]], ctx: CommandContext) -> IncidentTable:
    """Build a table of open Incidents, then finished ones, each newest first."""
    summaries = {incident.key: summary for incident, summary in rows}
    incidents = sorted((incident for incident, _ in rows), key=lambda i: opened_at(i) or ctx.now(), reverse=True)
    incidents.sort(key=lambda i: not summaries[i.key].is_open)
    return IncidentTable(incidents, ctx.now(), ctx.all_namespaces, summaries)


def _trim_for_list(stored: Object) -> Object:
    """Keep only the fields that the list shows, to save memory with thousands of Incidents."""
    status = {key: value for key, value in fields.mapping(stored, "status").items() if key in _LIST_STATUS_FIELDS}
    status["timeline"] = fields.items(stored, "status", "timeline")[:1]
    spec = {
        key: value for key, value in fields.mapping(stored, "spec").items() if key in ("severity", "targetRef", "claim")
    }
    metadata = {key: value for key, value in fields.mapping(stored, "metadata").items() if key != "annotations"}
    return {**stored, "metadata": metadata, "spec": spec, "status": status}

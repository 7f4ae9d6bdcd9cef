"""Find the last change to a workload's template or configuration before the symptom began."""

from collections.abc import Iterator
from datetime import datetime
from typing import NamedTuple

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.reasons.reason import Reason
from incident_agents._diagnosis.symptoms.timeline import LOOKBACK, list_pod_edits
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import get_tool_name
from incident_commander._facts.snapshot import citing
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation

MAX_CHANGE_AGE = LOOKBACK


class Change(NamedTuple):
    """A change to a workload. ``description`` describes it as a clause for a summary."""

    at: datetime
    description: str
    citation: Citation


def explain_last_change(case: Case, workload: Workload) -> Reason | None:
    """Return the workload's last recent change as a reason, or None."""
    last = last_change(case, workload)
    return Reason(last.description, (last.citation,)) if last is not None else None


def last_change(case: Case, workload: Workload) -> Change | None:
    """Return the workload's last change in the two days before the symptom began, or None."""
    began = case.symptom_at or case.now
    recent = (change for change in _iter_changes(case, workload) if began - MAX_CHANGE_AGE <= change.at <= began)
    return max(recent, key=lambda change: change.at, default=None)


def _iter_changes(case: Case, workload: Workload) -> Iterator[Change]:
    for first in workload.revisions[-1:]:
        if first.since is not None:
            citation = citing.cite_object(first.source, "metadata.creationTimestamp")
            yield Change(first.since, f"{workload.short_ref} was deployed {format_age(case, first.since)}", citation)
    for edit in (edit for edit in list_pod_edits(case, workload) if edit.is_current):
        clause = f"the newest revision of {workload.short_ref} ({workload.image.rpartition('/')[2]}) was deployed"
        if edit.revision is None:
            source = _format_source(case, edit.object)
            clause = f"{get_tool_name(edit.author)} changed {source}, which {workload.short_ref} reads,"
        yield Change(edit.at, f"{clause} {format_age(case, edit.at)}", edit.citation)


def _format_source(case: Case, ref: TargetRef) -> str:
    """Name a Secret or a ConfigMap, the latter with its key if it has only one."""
    keys = list(fields.mapping(case.evidence.find(CONFIG_MAP, ref.namespace, ref.name), "data"))
    return f"{ref.kind} {ref.name}" + (f" ({keys[0]})" if len(keys) == 1 and ref.kind == CONFIG_MAP.kind else "")


def format_age(case: Case, at: datetime) -> str:
    """Format the time since ``at`` in minutes, hours or days, such as ``5 min ago``."""
    minutes = max(0, round((case.now - at).total_seconds() / 60))
    if minutes < 120:
        return f"{minutes} min ago" if minutes else "less than a minute ago"
    return f"{minutes // 60} h ago" if minutes < 2880 else f"{minutes // 1440} days ago"

"""The health and the recent change of one object on a path."""

from incident_agents._diagnosis.attribution.candidates import list_timeline
from incident_agents._diagnosis.attribution.outages import find_outages
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.failure.failure import find_failure
from incident_agents._diagnosis.failure.faults import find_faulty_refs
from incident_agents._diagnosis.suspect_path.ends import PathEnd
from incident_agents._diagnosis.workload import RECENT_ROLLOUT
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.suspect_path import PathChange, PathChangeKind, PathHealth, split_ref

_CHANGE_KINDS = {
    "released": PathChangeKind.RELEASED,
    "restarted": PathChangeKind.RESTARTED,
    "scaled": PathChangeKind.SCALED,
    "created": PathChangeKind.CREATED,
    "re-created": PathChangeKind.CREATED,
    "deleted": PathChangeKind.DELETED,
}
"""By an edit's verb. Any other write is Edited."""


def assess_node_health(case: Case, ref: str) -> PathHealth | None:
    """Return an object's health, or None for a kind that has none. An object that was not read is Unknown."""
    if (workload := case.by_ref.get(ref)) is not None:
        if workload.health.desired == 0:
            return PathHealth.SCALED_TO_ZERO
        return _grade(case, ref, False if case.list_unhealthy_pods(workload) else workload.health.healthy)
    kind_name, namespace, name = split_ref(ref)
    if (kind := kinds.find_kind_by_name(kind_name)) is None:
        return _grade(case, ref, None)
    target = TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=namespace or None, name=name)
    health = assess_workload_health(target, case.evidence.objects)
    if health.reason == "KindNotJudged":
        return None
    return _grade(case, ref, health.healthy) if health.exists else PathHealth.UNKNOWN


def find_node_change(case: Case, ref: str, end: PathEnd) -> PathChange | None:
    """Return the suspected change, or else the latest recent one of the object or of its configuration."""
    if ref == end.ref and end.edit is not None:
        return _convert_edit(end.edit, ref)
    since = min(case.symptom_at or case.now, case.now) - RECENT_ROLLOUT
    recent = (edit for change in list_timeline(case) for edit in change.edits if edit.at >= since)
    edits = (
        edit for edit in recent if str(edit.object) == ref or (_reconfigures(edit, ref) and str(edit.object) != end.ref)
    )
    latest = max(edits, key=lambda edit: edit.at, default=None)
    return _convert_edit(latest, ref) if latest is not None else None


def _grade(case: Case, ref: str, is_healthy: bool | None) -> PathHealth:
    if is_healthy is False:
        return PathHealth.UNHEALTHY
    if _shows_failure(case, ref):
        return PathHealth.DEGRADED
    if is_healthy is None:
        return PathHealth.UNKNOWN
    return PathHealth.COMPLETED if split_ref(ref)[0] == kinds.JOB.kind else PathHealth.READY


def _shows_failure(case: Case, ref: str) -> bool:
    """Return True if an alert, a metric or a log shows a failure of the object."""
    worse = (r for outage in find_outages(case) for r in outage.stepped if r.symptom.quantity.is_service_level)
    return (
        any(ref in symptom.refs for symptom in find_failure(case).symptoms)
        or any(reading.subject == ref for reading in worse)
        or ref in find_faulty_refs(case)
    )


def _reconfigures(edit: ObjectEdit, ref: str) -> bool:
    return edit.kind in (ChangeKind.CONFIG, ChangeKind.SECRET) and ref in edit.workloads


def _convert_edit(edit: ObjectEdit, ref: str) -> PathChange:
    kind = _CHANGE_KINDS.get(edit.verb, PathChangeKind.EDITED)
    return PathChange(kind=PathChangeKind.RECONFIGURED if _reconfigures(edit, ref) else kind, at=edit.at)

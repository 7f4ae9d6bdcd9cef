"""Find the two ends of a path: the object of the alert, and the suspect."""

from dataclasses import dataclass

from incident_agents._diagnosis.attribution.candidates import list_candidates
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_commander._facts.changes.edits import ObjectEdit
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef

_OWNED_KINDS = ("Pod", "ReplicaSet", "Job")


@dataclass(frozen=True, slots=True)
class PathEnd:
    """The suspect. ``affected`` are the workloads on which it acts, and ``edit`` is its suspected change."""

    ref: str
    affected: frozenset[str]
    edit: ObjectEdit | None = None


def find_start(case: Case, end: PathEnd) -> str | None:
    """Return the target's workload, the target itself if it has none, or else the first workload with an alert."""
    if case.evidence.target is None:
        return next((workload.ref for _, workload in find_workload_alerts(case)), None)
    workloads = sorted(case.target_refs & case.by_ref.keys(), key=lambda ref: (ref != end.ref, ref))
    return workloads[0] if workloads else str(case.evidence.target)


def find_end(case: Case, finding: Finding) -> PathEnd | None:
    """Return the object of a suspected change, the client that floods a workload, or else the finding's object."""
    if (edit := _find_suspected_edit(case, finding)) is not None:
        return PathEnd(_resolve_workload(case, edit.object), edit.workloads | edit.callers, edit)
    if (client := finding.facts.get("client", "")) in case.by_ref:
        return PathEnd(client, finding.affected)
    return PathEnd(_resolve_workload(case, finding.object), finding.affected) if finding.object else None


def _find_suspected_edit(case: Case, finding: Finding) -> ObjectEdit | None:
    """Return the main edit that a finding cites. The finding's object may only be a reader of the edited one."""
    if finding.shared_change is not None:
        return finding.shared_change.change.main_edit
    changes = list_candidates(case) if finding.cause is Cause.HARMFUL_CHANGE else ()
    cited = [edit for change in changes for edit in change.edits if edit.citation in finding.evidence]
    return min(reversed(cited), key=lambda e: (e.kind.value, str(e.object) != str(finding.object)), default=None)


def _resolve_workload(case: Case, ref: TargetRef) -> str:
    """Replace a pod, ReplicaSet or Job with its top-level workload, which is its node in the dependency graph."""
    obj = case.object_of(ref) if ref.kind in _OWNED_KINDS else None
    workload = case.workload_of(obj) if obj is not None else None
    return workload.ref if workload is not None else str(ref)

"""Find the deployments that a write takes back, and what their owners declared about them. Pure."""

from collections.abc import Iterable
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._core.tables.autonomy.way_back_facts import Crossing, Declaration
from incident_commander._facts.kube.authors import SAME_APPLY
from incident_commander._facts.kube.revisions import list_revisions
from incident_commander._facts.kube.revisions_order import identify_template, is_rollback
from incident_commander._facts.releases.release import MAX_ANALYSIS
from incident_commander._facts.workloads.declarations import (
    find_strictest,
    list_barriers,
    list_crossed_barriers,
    resolve_declaration,
)
from incident_commander._fixes.actions.fields import read
from incident_commander._fixes.actions.patch.effects import is_low_risk
from incident_commander._fixes.planning.approval.edits import keeps_later_edit, list_crossed_edits
from incident_commander._fixes.planning.approval.writes import Write, read_template
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.errors import Refusal


def goes_back(write: Write) -> bool:
    """Return True if the write restores an earlier state, or patches its object back to one."""
    if write.source is not None:
        return True
    if is_low_risk(write.step):
        return False
    if not write.step.changes_pod_template:
        return write.step.is_patch and _repeats_earlier_version(write)
    old, new = (identify_template(read_template(obj)) for obj in (write.before, write.after))
    return is_rollback(old, new, [*write.situation.revision_history.introduced, old, new])


def measure_crossing(write: Write) -> Crossing:
    """Return how many deployments the write takes back, and how old they are."""
    if not goes_back(write):
        return Crossing.NOTHING
    if list_crossed_edits(write) or keeps_later_edit(write):
        return Crossing.SEVERAL
    is_recent = (at := write.changed_at) is not None and write.plan.issued_at - at <= MAX_ANALYSIS
    return Crossing.RECENT if is_recent else Crossing.OLD


def measure_declaration(write: Write) -> Declaration:
    """Return the strictest value among the workloads that the write concerns, and the deployments that it crosses."""
    if not goes_back(write):
        return Declaration.NONE
    situation, at = write.situation, write.changed_at
    workloads = list_declaring_workloads(write)
    current = [resolve_declaration(workload, situation.namespace, at) for workload in workloads or [situation.target]]
    barriers = list_barriers([situation.target, *(state.content for state in write.states[1:])])
    barriers += list_barriers(source for workload in workloads for source in _list_revisions_since(write, workload, at))
    if write.step.changes_pod_template:
        barriers += list_crossed_barriers(situation.revision_history, read_template(write.after))
    return find_strictest([*current, *barriers])


def require_no_barrier(writes: Iterable[Write]) -> None:
    """Raise ``Refusal`` (``RollbackForbidden``) if a write goes back across a deployment marked ``never``."""
    if write := next((write for write in writes if measure_declaration(write) is Declaration.NEVER), None):
        raise Refusal(
            "RollbackForbidden",
            f"the change to {write.step.target} came with {ANNOTATION_ROLLBACK}: never, so it must be fixed forward",
        )


def list_declaring_workloads(write: Write) -> list[Object]:
    """Return the written workload, or the workloads that read, are scaled by or stand behind the written object."""
    if read_template(write.situation.target):
        return [write.situation.target]
    return [d.workload for d in write.impact.direct_dependants if d.dependency is not Dependency.CLIENT]


def _repeats_earlier_version(write: Write) -> bool:
    paths = [operation.path for operation in write.step.operations]
    earlier = (version.content for version in (write.situation.versions or ())[1:] if version.content)
    return any(all(read(old, path) == read(write.after or {}, path) for path in paths) for old in earlier)


def _list_revisions_since(write: Write, workload: Object, at: datetime | None) -> list[Object]:
    revisions = list_revisions(workload, write.situation.related)
    return [r.source for r in revisions if at is not None and r.since is not None and r.since >= at - SAME_APPLY]

"""Decide which workloads a deployment broke, and which of its edits a rollback of them can leave in place."""

from collections.abc import Mapping, Set
from datetime import datetime
from typing import NamedTuple

from incident_agents._diagnosis.attribution.effects import list_differences
from incident_agents._diagnosis.attribution.failures import find_breakdown_after, may_be_starting
from incident_agents._diagnosis.attribution.outages import list_ongoing_symptoms, measure_workloads
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.changes.change_sets import ChangeSet
from incident_commander._facts.changes.differences import Difference
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.kube import fields
from incident_commander._facts.workloads.config_state import readiness_changed_at

_DESTINATION_FIELDS = ("spec.selector", "spec.ports", "spec.rules", "spec.defaultBackend", "spec.externalName")


class Failing(NamedTuple):
    """The workloads that began to fail with a deployment."""

    workloads: frozenset[str]
    broken: frozenset[str]
    """Those whose pods fail, rather than only their requests."""


def find_failing(case: Case, deployment: ChangeSet, subject: str) -> Failing:
    """Return the subject, the Incident's target, and the deployment's workloads that began to fail with it.

    Pods that are merely not ready may be slow to start, unless the subject's pods fail in that way too.
    """
    known = ({subject} & case.by_ref.keys()) | case.target_refs
    workloads = [case.by_ref[ref] for ref in sorted(deployment.workloads & case.by_ref.keys())]
    broken = {w.ref: found for w in workloads if (found := find_breakdown_after(case, w, deployment.at))}
    unready = {ref for ref, breakdown in broken.items() if may_be_starting(case, breakdown)}
    starting = set() if subject in unready else unready
    degraded, _ = measure_workloads(case, deployment.at)
    slow = {w.ref for w in workloads if w.ref in degraded and not _is_in_rollout_gap(case, w, deployment.at)}
    return Failing(frozenset(known | ((slow | broken.keys()) - starting)), frozenset(broken.keys() - starting))


def list_dispensable(deployment: ChangeSet, failing: Failing) -> set[str]:
    """Return the ConfigMaps and routes, as ``Kind/name``, that can stay if the failing workloads are rolled back."""
    releases = (edit for edit in deployment.edits if edit.kind is ChangeKind.RELEASE and changes_behaviour(edit))
    released = {str(edit.object) for edit in releases}
    verdicts = [(edit.object.short_ref, _can_stay(edit, failing, released)) for edit in deployment.edits]
    return {name for name, _ in verdicts} - {name for name, can_stay in verdicts if not can_stay}


def changes_behaviour(edit: ObjectEdit) -> bool:
    """Return False for a restart, and for a release that only relabels its pods, as a new chart version does."""
    is_relabelled = edit.kind is ChangeKind.RELEASE and all(".metadata." in d.path for d in list_differences(edit))
    return edit.kind is not ChangeKind.RESTART and not is_relabelled


def uses_recreate(workload: Workload) -> bool:
    """Return True if the workload's rollouts stop every pod before they start one."""
    return fields.text(workload.object, "spec", "strategy", "type") == "Recreate"


def _is_in_rollout_gap(case: Case, workload: Workload, deployed_at: datetime) -> bool:
    """Return True if the downtime of the workload's own rollout can explain its latest failed requests."""
    ready_at = min((readiness_changed_at(pod) or case.now for pod in workload.ready), default=case.now)
    symptoms = list_ongoing_symptoms(case, workload.ref)
    fits = all(symptom.fits_downtime(deployed_at, ready_at) for symptom in symptoms)
    return uses_recreate(workload) and (not workload.ready or fits)


def _can_stay(edit: ObjectEdit, failing: Failing, released: Set[str]) -> bool:
    """Return True if a release explains the failure better, and the previous pods do not need the edit reverted."""
    affected, differences = edit.workloads & failing.workloads, list_differences(edit)
    if edit.verb != "edited" or not differences or not affected or not affected <= released:
        return False
    if edit.kind is ChangeKind.CONFIG:  # A ConfigMap that only the failing workloads read is a part of their release.
        return affected != edit.workloads and all(difference.before is None for difference in differences)
    replaced = [difference for difference in differences if not _only_adds(difference)]
    if affected <= failing.broken:  # No route makes a pod fail, but the previous pods need their destination.
        replaced = [difference for difference in replaced if difference.path.startswith(_DESTINATION_FIELDS)]
    return edit.kind in (ChangeKind.SERVICE, ChangeKind.ROUTE) and not replaced


def _only_adds(difference: Difference) -> bool:
    """Return True for a new port, host, path or setting. A new label in a selector takes pods away."""
    return not difference.path.startswith("spec.selector") and _contains(difference.after, difference.before)


def _contains(new: object, old: object) -> bool:
    if isinstance(old, Mapping) and isinstance(new, Mapping):
        return all(_contains(new.get(key), value) for key, value in old.items())
    if isinstance(old, list) and isinstance(new, list):
        return all(any(_contains(item, kept) for item in new) for kept in old)
    return old is None or old == new

"""Find the reverts that took effect during the current failure and did not end it."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from statistics import median

from incident_agents._diagnosis.attribution.candidates import is_undo, list_timeline
from incident_agents._diagnosis.attribution.effects import list_differences
from incident_agents._diagnosis.attribution.outages import Outage, find_outages
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.reverts import FieldEdit, invert, list_field_edits
from incident_commander._facts.changes.timing import is_loaded_by_pods
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import CREATION_WINDOW
from incident_commander._facts.kube.revisions import Revision
from incident_commander._facts.kube.revisions_order import identify_template
from incident_commander._facts.metrics.requests.namespace import ERRORS
from incident_commander._facts.metrics.symptoms.reader import POD_LABELS
from incident_commander._facts.metrics.symptoms.recovery import is_unabated
from incident_commander._facts.metrics.symptoms.steps import Points
from incident_commander._facts.metrics.symptoms.symptom import Quantity
from incident_commander._facts.workloads.config_state import has_started_since
from incident_commander._fixes.planning.failed_reverts import list_failed_reverts
from incident_commander.api.names import FIELD_MANAGER_REVERT

_SAME_LEVEL = 0.75
"""The smallest ratio between two levels of a failure that are considered equal."""
_MIN_SAMPLES = 3
_SETTLE_SECONDS = 60


@dataclass(frozen=True, slots=True)
class Trial:
    """A revert that did not end the failure."""

    objects: frozenset[str]
    written: frozenset[FieldEdit]
    """Empty if the change journal lacks the revert."""
    applied_at: datetime
    measured_at: datetime
    is_still_suspected: bool = False


@cached_per_case
def list_trials(case: Case) -> Iterator[Trial]:
    """Yield the Incident's own verdicts, then the reverts by any client whose result the metrics show."""
    timeline = list_timeline(case)
    for revert in list_failed_reverts(case.incident) if case.incident else ():
        start, end = revert.applied_at - CREATION_WINDOW, revert.measured_at - CREATION_WINDOW
        edits = (e for c in timeline for e in c.edits if str(e.object) in revert.objects and start <= e.at < end)
        written, objects = list_written(edits), frozenset(revert.objects)
        yield Trial(objects, written, revert.applied_at, revert.measured_at, revert.is_still_suspected)
    for change in _iter_reverts(timeline) if len(timeline) > 1 else ():
        written = list_written(change.edits)
        objects = frozenset(edit.ref for edit in written)
        later = (c.at for c in timeline if c.at > change.at and objects.intersection(map(str, c.objects)))
        until = next(later, case.now)
        if _has_failure_continued(case, change, until):
            yield Trial(objects, written, change.at, until)


def find_outlasted_revert(case: Case, outage: Outage) -> datetime | None:
    """Return the time of this operator's last revert during the outage, if requests have kept failing with it."""
    verification = case.incident.status.verification if case.incident else None
    if verification and verification.started_at and verification.outlasted_at:
        return verification.started_at if outage.onset[0] < verification.started_at.timestamp() else None
    own = (c for c in list_timeline(case) if c.is_own or c.main_edit.author == FIELD_MANAGER_REVERT)
    for revert in [c for c in own if outage.path & (c.workloads | c.callers) and is_undo(case, c)][-1:]:
        is_during = outage.onset[0] < revert.at.timestamp() and _has_taken_effect(case, revert, case.now)
        if is_during and is_unabated(outage.symptom, revert.effective[-1].end):
            return revert.at
    return None


def _iter_reverts(timeline: Sequence[Change]) -> Iterator[Change]:
    """Yield the changes that only revert earlier ones. Undoing a revert applies its change again, and tests nothing."""
    applied: set[FieldEdit] = set()
    for change in timeline:
        written = list_written(change.edits)
        if written and invert(written) <= applied:
            applied -= invert(written)
            yield change
        else:
            applied |= written


def list_written(edits: Iterable[ObjectEdit]) -> frozenset[FieldEdit]:
    """Return the fields that the edits wrote, as far as they are known."""
    return frozenset(
        field
        for edit in edits
        if edit.kind is not ChangeKind.RESTART
        for field in list_field_edits(
            str(edit.object), edit.recorded.differences if edit.recorded else list_differences(edit)
        )
    )


def _has_failure_continued(case: Case, revert: Change, until: datetime) -> bool:
    """Return True if every outage on its path outlasted the revert. A backlog may outlast the right fix too."""
    reached = [outage for outage in find_outages(case) if outage.path & (revert.workloads | revert.callers)]
    outages = [outage for outage in reached if outage.symptom.quantity.is_service_level]
    if not outages or any(outage.onset[0] >= revert.at.timestamp() for outage in outages):
        return False
    return all(
        (_is_level(outage, revert.at, until) and _has_taken_effect(case, revert, until))
        or any(_have_restored_pods_failed(case, outage, edit) for edit in revert.edits)
        for outage in outages
    )


def _has_taken_effect(case: Case, revert: Change, until: datetime) -> bool:
    """Return True if no pod from before the revert is left, and the restored pods were not seen to fail."""
    if not any(interval.start < until for interval in revert.effective):
        return False
    for workload in (case.by_ref[ref] for ref in revert.workloads & case.by_ref.keys()):
        is_replaced = all(has_started_since(pod, revert.at) for pod in workload.active_pods)
        restored = (revision for edit in revert.edits for revision in _list_restored(workload, edit))
        has_failed = any(workload.history.has_failed(revision.template, case.now) for revision in restored)
        if has_failed or not workload.health.healthy or (is_loaded_by_pods(revert) and not is_replaced):
            return False
    return True


def _is_level(outage: Outage, since: datetime, until: datetime) -> bool:
    """Return True if the alert's series stayed at its level between these times."""
    symptom, step = outage.symptom, outage.step
    settled_at = since.timestamp() + _SETTLE_SECONDS + symptom.window_seconds
    levels = [(at, step.scale(value)) for at, value in symptom.points]
    before = [level for at, level in levels if step.first_bad_at <= at <= since.timestamp()]
    during = [level for at, level in levels if settled_at <= at <= until.timestamp()]
    if not before or len(during) < _MIN_SAMPLES:
        return False
    return _is_same_level(min(during[-_MIN_SAMPLES:]), max(before))


def _have_restored_pods_failed(case: Case, outage: Outage, edit: ObjectEdit) -> bool:
    """Return True if the revert's own pods served as badly as the others. This needs no time to settle."""
    if (workload := case.by_ref.get(str(edit.object))) is None:
        return False
    prefixes = tuple(f"{revision.name}-" for revision in _list_restored(workload, edit))
    series = list(_iter_pod_series(case, outage, workload))
    started = (points for pod, points in series if pod.startswith(prefixes))
    restored = [value for points in started if points[0][0] > edit.at.timestamp() for _, value in points]
    others = [points[-1][1] for pod, points in series if not pod.startswith(prefixes)]
    if len(restored) < _MIN_SAMPLES or not others:
        return False
    return _is_same_level(outage.step.scale(median(restored)), max(map(outage.step.scale, others)))


def _iter_pod_series(case: Case, outage: Outage, workload: Workload) -> Iterator[tuple[str, Points]]:
    """Yield the outage's series for each pod, including deleted ones. Only an alert's series is split by pod."""
    by_pod = {pod: points for label in POD_LABELS for pod, points in outage.symptom.splits.get(label, {}).items()}
    if not by_pod and outage.symptom.quantity is Quantity.ERROR_RATIO and outage.workload is workload:
        ratios = case.evidence.series.get(ERRORS, ())
        by_pod = {s.labels.get("pod", ""): s.points for s in ratios if s.labels.get("namespace") == workload.namespace}
    prefixes = tuple(f"{revision.name}-" for revision in workload.revisions)
    yield from ((pod, points) for pod, points in by_pod.items() if points and pod.startswith(prefixes))


def _is_same_level(first: float, second: float) -> bool:
    return min(first, second) >= _SAME_LEVEL * max(first, second) > 0


def _list_restored(workload: Workload, edit: ObjectEdit) -> Sequence[Revision]:
    """Return the revisions that the edit rolled out. After an undo, only the journal links them to it."""
    if str(edit.object) != workload.ref or edit.kind is ChangeKind.SCALING:
        return []
    if edit.revision is not None or edit.recorded is None:
        return list(filter(None, [edit.revision]))
    wanted = identify_template(fields.mapping(edit.recorded.version.content, "spec", "template"))
    return [revision for revision in workload.revisions if identify_template(revision.template) == wanted]

"""Work out the writes and commands that take a change back, while keeping later edits where that is possible."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from incident_agents._diagnosis.attribution.admission import is_refused_by, list_mutated_pods
from incident_agents._diagnosis.attribution.candidates import list_timeline
from incident_agents._diagnosis.attribution.effects import list_differences
from incident_agents._diagnosis.attribution.jobs import is_running
from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports.change_history import Unavailable
from incident_commander._core.tables.revert_method import WAYS_BACK, Record, Shape, Way, WayFacts, Writer
from incident_commander._core.tables.row import find_row
from incident_commander._facts.changes.edited import ObjectChange, list_edits
from incident_commander._facts.changes.edits import UNREVERTED_KINDS, ChangeKind, ObjectEdit
from incident_commander._facts.changes.reverts import invert, list_field_edits
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import list_uses, pod_spec
from incident_commander._facts.kube.revisions import Revision
from incident_commander._facts.kube.revisions_order import identify_template
from incident_commander._facts.workloads.config_state import has_started_since
from incident_commander._fixes.actions.ownership import find_declared_owner
from incident_commander._fixes.actions.restore.combine import has_autoscaler
from incident_commander._fixes.actions.restore.compute import Obstacle, RestoreRefused
from incident_commander._fixes.actions.restore.last_edit import is_plain_edit
from incident_commander._fixes.actions.restore.preview import (
    Journal,
    Preview,
    index_journal,
    preview_lost_sources,
    preview_revert,
    require_keys,
)
from incident_commander._fixes.actions.restore.table import Reverter, find_reverter
from incident_commander._fixes.planning.change_steps import Reversal
from incident_commander.api.plan import ActionName

_EDITABLE = (ChangeKind.CONFIG, ChangeKind.SCALING, ChangeKind.AUTOSCALER, ChangeKind.SERVICE, ChangeKind.ROUTE)
_LIFECYCLE_VERBS = frozenset({"created", "deleted", "re-created"})
_LAST_EDIT_WAYS = (Way.NOTHING, Way.ROLL_BACK, Way.LAST_EDIT, Way.RESTORE_IF_APPROVED)


@dataclass(slots=True)
class Revert:
    """The way back from a change."""

    writes: list[Reversal] = field(default_factory=list)
    """Empty unless the executor can revert every part that can be reverted at all."""
    previews: list[Preview] = field(default_factory=list)
    """The effect of ``kubectl incident revert`` on each object."""
    restarts: list[str] = field(default_factory=list)
    """The workloads, as ``Kind/name``, whose pods loaded reverted configuration."""
    deviations: list[str] = field(default_factory=list)
    """How the result differs from the state before the change."""
    obstacles: list[str] = field(default_factory=list)
    """Why parts of the change cannot be reverted."""
    ways: set[Way] = field(default_factory=set)
    is_recorded: bool = True
    """Whether the entries cover every write."""

    @property
    def entries(self) -> list[ObjectChange]:
        """The journal entries for ``kubectl incident revert``."""
        return [entry for preview in self.previews for entry in preview.entries]

    @property
    def is_last_edit(self) -> bool:
        """Whether each write only takes back the last edit of an object that exists."""
        return self.ways.issubset(_LAST_EDIT_WAYS)

    @property
    def is_needed(self) -> bool:
        """Whether any part of the change is still in effect."""
        return bool(self.writes or self.previews or self.obstacles)


def plan_revert(case: Case, change: Change, subject: Workload | None) -> Revert:
    """Return at most one write for each object. A new pod template also makes the pods load reverted configuration."""
    if running := [edit.object for edit in change.edits if is_running(case, edit)]:
        return Revert(writes=[Reversal(ActionName.SUSPEND_JOB, job) for job in running], ways={Way.SUSPEND})
    revert = Revert()
    edits = [edit for edit in change.edits if edit.kind not in UNREVERTED_KINDS and not _is_required(case, edit)]
    groups = group_by(edits, lambda edit: str(edit.object))
    try:
        for ref in sorted(groups, key=lambda ref: (ref in case.by_ref, min(edit.kind.value for edit in groups[ref]))):
            _add_object(case, groups[ref], revert)
    except RestoreRefused as refusal:  # The pods could not start, so no part of the way back is offered.
        return Revert(obstacles=[str(refusal)], ways={Way.MANUAL})
    written = {str(write.target) for write in revert.writes}
    for edit in [edit for edit in edits if str(edit.object) in written]:
        _add_follow_ups(case, change, edit, subject, revert)
    if Way.COMMAND in revert.ways:
        revert.writes.clear()
    return revert


def _is_required(case: Case, edit: ObjectEdit) -> bool:
    """Return True for a new ConfigMap without which running pods could not be replaced, or a rollback be undone."""
    uses = (use for reader in _list_readers(case, edit) for use in list_uses(pod_spec(reader.object)) if use.needed)
    return edit.verb == "created" and edit.object.short_ref in (f"{use.kind.kind}/{use.name}" for use in uses)


def _add_object(case: Case, edits: Sequence[ObjectEdit], revert: Revert) -> None:
    """Add the way back for one object. Raises ``RestoreRefused`` if it leads to pods that cannot start."""
    target, revision = edits[0].object, _choose_revision(case, edits)
    preview, record, obstacle = None, Record.RESTORABLE, ""
    try:
        preview = _preview_edits(case, edits, revision)
    except RestoreRefused as refusal:
        record = Record.REVERTED if refusal.obstacle is Obstacle.NOTHING_TO_CHANGE else Record.REFUSED
        obstacle = f"the change to {target.short_ref} cannot be previewed" if edits[0].is_shared else str(refusal)
    if _is_taken_back(case, edits):
        preview, record = None, Record.REVERTED
    reverter = preview and find_reverter(target.kind, target.namespace, preview.span.change_type)
    writer = Writer.USER if edits[0].is_shared or reverter is Reverter.USER else Writer.EXECUTOR
    way = find_row(WAYS_BACK, WayFacts(record, _classify(case, edits, preview), writer)).decision
    revert.ways.add(way)
    if way is Way.NOTHING:
        return
    if way is Way.MANUAL:
        revert.obstacles.append(obstacle)
        revert.deviations.append(f"{target.short_ref} remains {edits[-1].verb}")
        return
    if way in (Way.ROLL_BACK, Way.ROLL_BACK_FURTHER) and revision:
        write, spec = Reversal(ActionName.ROLLBACK_ROLLOUT, target, str(revision.number)), pod_spec(revision.template)
    elif way is Way.LAST_EDIT or preview is None:
        write, spec = Reversal(ActionName.REVERT_CHANGE, target), {}
    else:
        write, spec = Reversal.restore(target, preview.span), preview.pod_spec
    for source in preview_lost_sources(spec, target.namespace, _index_journal(case)):
        if source not in revert.previews:
            revert.ways.add(Way.RESTORE)
            revert.previews.insert(0, source)
            revert.writes.insert(0, Reversal.restore(source.target, source.span))
    revert.writes.append(write)
    revert.previews += [preview] if preview else []
    revert.is_recorded &= preview is not None
    revert.deviations += _list_deviations(edits, way, preview)


def _is_taken_back(case: Case, edits: Sequence[ObjectEdit]) -> bool:
    """Return True if every field has its earlier value again, so that a restore could only discard other edits."""
    ref = str(edits[0].object)
    changed = [list_field_edits(ref, list_differences(edit)) for edit in edits]
    own = applied = frozenset().union(*changed)
    if not all(changed) or any(edit.before == edit.after for edit in own):  # Withheld values cannot be compared.
        return False
    others = (edit for change in list_timeline(case) for edit in change.edits if str(edit.object) == ref)
    for other in sorted((edit for edit in others if edit.at > edits[-1].at), key=lambda edit: edit.at):
        later = list_field_edits(ref, list_differences(other))
        changed_again = {edit.path for edit in later - invert(own)}
        applied = (applied - invert(later)) | {edit for edit in own if edit.path in changed_again}
    return not applied


def _list_deviations(edits: Sequence[ObjectEdit], way: Way, preview: Preview | None) -> Iterator[str]:
    name = edits[0].object.short_ref
    if way is Way.ROLL_BACK_FURTHER:
        yield f"it also discards a later release of {name}"
    elif way is Way.ROLL_BACK:
        yield from (f"{name} remains scaled" for edit in edits if edit.kind is ChangeKind.SCALING)
    elif preview and len(preview.entries) > len(edits):
        yield f"it also discards a later edit of {name}"


def _choose_revision(case: Case, edits: Sequence[ObjectEdit]) -> Revision | None:
    """Return the revision before the edits or, if that one's rollout failed, the one that was serving."""
    previous = next(filter(None, (edit.previous_revision for edit in edits)), None)
    if previous is None:
        return None
    released = case.by_ref.get(str(edits[0].object))
    served = released.served if released is not None and released.previous_healthy == "false" else None
    return min(filter(None, (previous, served)), key=lambda revision: revision.number)


def _preview_edits(case: Case, edits: Sequence[ObjectEdit], revision: Revision | None) -> Preview:
    """Preview the command that reverts an object's edits, back to ``revision``. Raises ``RestoreRefused``."""
    target = edits[0].object
    history = _index_journal(case).get(str(target), ())
    keys = {(edit.recorded.id, edit.recorded.version.at) if edit.recorded else None for edit in edits}
    indexes = [index for index, entry in enumerate(history) if (entry.id, entry.version.at) in keys]
    if revision is not None and all(edit.previous_revision != revision for edit in edits):
        wanted = identify_template(revision.template)
        templates = (fields.mapping(entry.before and entry.before.content, "spec", "template") for entry in history)
        indexes += [n for n, template in enumerate(templates) if identify_template(template) == wanted][:1] or [-1]
    if None in keys or min(indexes, default=-1) < 0:
        raise RestoreRefused(Obstacle.NOT_RECORDED, f"for {target.short_ref}, {Unavailable.NOT_RECORDED.explanation}")
    is_autoscaled = has_autoscaler(str(target), case.evidence.objects)
    preview = preview_revert(history, min(indexes), max(indexes), is_autoscaled=is_autoscaled)
    require_keys(preview, [pod_spec(reader.object) for edit in edits for reader in _list_readers(case, edit)])
    return preview


def _classify(case: Case, edits: Sequence[ObjectEdit], preview: Preview | None) -> Shape:
    releases, last = [edit for edit in edits if edit.kind is ChangeKind.RELEASE], edits[-1]
    is_edited = _LIFECYCLE_VERBS.isdisjoint(edit.verb for edit in edits)
    if releases:
        return Shape.RELEASE if is_edited and any(edit.is_current for edit in releases) else Shape.REPLACED_RELEASE
    if not (is_edited and last.is_current and last.kind in _EDITABLE):
        return Shape.OTHER
    if last.recorded is None:
        return Shape.PLAIN_EDIT  # The last-applied annotation may have the previous values.
    history = _index_journal(case)[str(last.object)]
    versions = [history[0].version, *filter(None, (entry.before for entry in history))]
    is_users_last = len(edits) == 1 and history[0].id == last.recorded.id and not Change((last,)).is_own
    if not is_users_last or any(version.redacted for version in versions[:2]):
        return Shape.OTHER
    if preview is None or preview.restore is None:
        return Shape.OTHER if last.recorded.unavailable is None else Shape.PLAIN_EDIT
    return Shape.PLAIN_EDIT if is_plain_edit(preview.restore, versions, case.now) else Shape.UNUSUAL_EDIT


@cached_per_case
def _index_journal(case: Case) -> Journal:
    return index_journal(list_edits(case.evidence.versions))


def _list_readers(case: Case, edit: ObjectEdit) -> list[Workload]:
    return [case.by_ref[ref] for ref in sorted(edit.workloads & case.by_ref.keys())]


def _add_follow_ups(case: Case, change: Change, edit: ObjectEdit, subject: Workload | None, revert: Revert) -> None:
    """Add the writes for workloads that would not notice the revert: their pods loaded the edit, or were refused."""
    edited, written = set(map(str, change.objects)), {str(write.target) for write in revert.writes}
    for workload in (workload for workload in _list_readers(case, edit) if workload.ref not in written):
        has_loaded = edit.kind is ChangeKind.CONFIG and any(has_started_since(p, edit.at) for p in workload.active_pods)
        revert.restarts += [workload.short_ref] if has_loaded else []
        if (workload is subject or workload.ref in edited) and (has_loaded or list_mutated_pods(workload, edit)):
            revert.writes.append(Reversal(ActionName.RESTART_ROLLOUT, workload.target))
        elif is_refused_by(case, workload, edit) and not find_declared_owner(workload.object, {})[1].reverts:
            revert.writes.append(Reversal.retry(workload.target))

"""Run the checks of ``kubectl incident revert`` on the change journal, so that a printed command passes them too."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

import jsonpointer

from incident_commander._core.ports import Object, Version
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.changes.writes import find_scaling
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import list_uses, pod_spec
from incident_commander._fixes.actions.restore.combine import combine_changes
from incident_commander._fixes.actions.restore.compute import (
    DATA_PATHS,
    Obstacle,
    Restore,
    RestoreRefused,
    refuse_missing_keys,
)
from incident_commander._fixes.actions.restore.diff import is_within
from incident_commander._fixes.actions.restore.span import Span
from incident_commander._fixes.actions.restore.table import Method
from incident_commander.api.meta import TargetRef

Journal = Mapping[str, Sequence[ObjectChange]]
"""Each object's entries by ``ObjectChange.ref``, newest first."""
_MAX_LATER_EDITS = 8
_AUTOSCALER = "kube-controller-manager"


@dataclass(frozen=True, slots=True)
class Preview:
    """The entries of one object that the command must name, newest first, and the write that it then makes."""

    entries: Sequence[ObjectChange]
    restore: Restore | None
    """None if the content is withheld."""

    @property
    def target(self) -> TargetRef:
        """The written object."""
        version = self.entries[0].version
        kind = version.kind
        return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=version.namespace, name=version.name)

    @property
    def span(self) -> Span:
        """The versions around the entries."""
        return Span.between(self.entries[-1].before, self.entries[0].version)

    @property
    def pod_spec(self) -> Object:
        """The spec of the pods that the write starts or replaces, if it does."""
        if self.restore is None:
            return {}
        is_stopped = self.restore.live is None or fields.integer(self.restore.live, "spec", "replicas") == 0
        is_replaced = any("/template" in path for path in self.restore.values)
        return pod_spec(self.restore.result or {}) if is_stopped or is_replaced else {}


def index_journal(entries: Iterable[ObjectChange]) -> Journal:
    """Group the entries by object."""
    journal: dict[str, list[ObjectChange]] = {}
    for entry in entries:
        journal.setdefault(entry.ref, []).append(entry)
    return journal


def preview_revert(history: Sequence[ObjectChange], newest: int, oldest: int, *, is_autoscaled: bool) -> Preview:
    """Preview the revert of ``history[newest : oldest + 1]``, with the later entries that changed the same fields.

    Raises ``RestoreRefused``.
    """
    wanted, current = _get_digest(history[oldest].before), history[0].version
    _require_recorded(history[oldest])
    if current.digest == wanted and not (newest == 0 and current.changed_redactions):
        raise RestoreRefused(Obstacle.NOTHING_TO_CHANGE, "it was already reverted")
    edits = {n: e for n, e in enumerate(history) if not _is_incidental(e) and not _is_replaced(history, n)}
    # An ID means the last occurrence of a repeated edit, so end where the object last had the wanted state.
    oldest = next((n for n, edit in edits.items() if _get_digest(edit.before) == wanted), oldest)
    entries = [edit for n, edit in edits.items() if min(newest, oldest) <= n <= oldest]
    later = [edit for n, edit in edits.items() if n < min(newest, oldest)][-_MAX_LATER_EDITS:]
    if not entries:
        raise RestoreRefused(Obstacle.NOTHING_TO_CHANGE, "a restart changes no setting")
    while True:
        for entry in entries:
            _require_recorded(entry)
        if current.withheld:
            return Preview(entries, None)
        try:
            return Preview(
                entries, combine_changes(build_recorded_object(current), entries, is_autoscaled=is_autoscaled)
            )
        except RestoreRefused as refusal:
            if refusal.obstacle is not Obstacle.CHANGED_SINCE or not later:
                raise
        entries.insert(0, later.pop())


def preview_lost_sources(spec: Object, namespace: str | None, journal: Journal) -> Iterator[Preview]:
    """Preview the return of each deleted ConfigMap or Secret that pods with this spec need.

    Raises ``RestoreRefused`` if one cannot return as they need it.
    """
    for ref in dict.fromkeys(f"{use.kind.kind}/{namespace}/{use.name}" for use in list_uses(spec) if use.needed):
        if (history := journal.get(ref)) and history[0].version.is_deletion:
            try:
                preview = preview_revert(history, 0, 0, is_autoscaled=False)
                require_keys(preview, [spec])
            except RestoreRefused as refusal:
                name = f"{history[0].version.kind.kind}/{history[0].version.name}"
                message = f"its earlier pods cannot start without the deleted {name}, and {refusal}"
                raise RestoreRefused(refusal.obstacle, message) from refusal
            yield preview


def require_keys(preview: Preview, specs: Iterable[Object]) -> None:
    """Raise ``RestoreRefused`` if a deleted ConfigMap would return without a key that one of the pod specs names."""
    restore, text = preview.restore, repr(list(specs))
    for path in restore.skipped if restore and restore.method is Method.CREATE else ():
        key = jsonpointer.unescape(path.rpartition("/")[2])
        if is_within(path, *DATA_PATHS) and re.search(rf"(?<![\w.-]){re.escape(key)}(?![\w.-])", text):
            raise refuse_missing_keys(preview.target.short_ref, [path])


def check_commands(entries: Sequence[ObjectChange]) -> list[ObjectChange]:
    """Give each entry a command that its preview accepts, or an obstacle. ``entries`` run up to the present."""
    journal = index_journal(entries)
    positions = {id(entry): n for history in journal.values() for n, entry in enumerate(history)}
    return [entry if entry.obstacle else _check_command(entry, positions[id(entry)], journal) for entry in entries]


def _check_command(entry: ObjectChange, position: int, journal: Journal) -> ObjectChange:
    history = journal[entry.ref]
    is_autoscaled = any(other.version.by == _AUTOSCALER and find_scaling(other) for other in history)
    try:
        own = preview_revert(history, position, position, is_autoscaled=is_autoscaled)
        previews = [own, *preview_lost_sources(own.pod_spec, entry.version.namespace, journal)]
    except RestoreRefused as refusal:
        return replace(entry, refusal=str(refusal))
    return replace(entry, revert_ids=tuple(other.id for preview in previews for other in preview.entries))


def _require_recorded(entry: ObjectChange) -> None:
    if entry.obstacle:
        raise RestoreRefused(
            Obstacle.NOT_RECORDED, f"for {entry.version.kind.kind}/{entry.version.name}, {entry.obstacle}"
        )


def _is_incidental(entry: ObjectChange) -> bool:
    """Return True for a restart or an unconfirmed scaling, which a revert of the edits around it leaves alone."""
    return entry.change_type == "Restarted" or entry.version.only_scalings


def _is_replaced(history: Sequence[ObjectChange], position: int) -> bool:
    """Return True for a deletion that the next entry, a re-creation, includes."""
    return position > 0 and history[position].version.is_deletion and history[position - 1].is_recreation


def _get_digest(version: Version | None) -> str:
    return version.digest if version else ""


def build_recorded_object(version: Version) -> Object | None:
    """Stand in for the live object. The planner and the command read the real one."""
    if (content := version.restorable_content) is None:
        return None
    identity = {"name": version.name, "namespace": version.namespace, "uid": version.uid}
    return version.kind.body(**content | {"metadata": fields.mapping(content, "metadata") | identity})

"""List the edits and settings that a write takes back. Pure."""

from collections.abc import Iterator
from dataclasses import replace
from itertools import groupby, pairwise

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import pod_spec, read_by
from incident_commander._facts.kube.revisions import list_changed_checksums, normalise_template
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.approval.sensitive_edits import (
    iter_edited_settings,
    iter_sensitive_edits,
)
from incident_commander._fixes.planning.approval.writes import Source, Write, read_template
from incident_commander._fixes.planning.config_values import ValueChange
from incident_commander._fixes.planning.failed_reverts import is_allowed_again
from incident_commander.api import kinds


def iter_sensitive_settings(write: Write) -> Iterator[tuple[str, ValueChange]]:
    """Yield the sensitive settings of every change that the step takes back, with their categories."""
    services = write.situation.related.get(kinds.SERVICE.resource, ())
    is_lent = write.step.delegation is not None and write.step.delegation.account is not None
    # The Helm runner checks the content behind a checksum.
    checksums = list_changed_checksums(*map(read_template, write.edit)) if is_lent else []
    for old, new in _iter_edits(write):
        yield from (edit for edit in iter_sensitive_edits(old, new, services) if edit[1].key not in checksums)


def iter_reverted_settings(write: Write) -> Iterator[ValueChange]:
    """Yield the settings of every change that the step takes back."""
    for old, new in _iter_edits(write):
        yield from iter_edited_settings(old, new)


def _iter_edits(write: Write) -> Iterator[tuple[Object, Object]]:
    for old, new in [(write.after, write.before), *list_crossed_edits(write)]:
        yield _read_both_settings(old, new, write.situation)


def list_crossed_edits(write: Write) -> list[tuple[Object, Object]]:
    """Return the objects around each change, if the step takes back more than one. A restart is no change."""
    pairs = pairwise(state.content for state in write.states)
    edits = [(old, new) for old, new in pairs if _drop_restart(old) != _drop_restart(new)]
    return edits if len(edits) > 1 else []


def keeps_later_edit(write: Write) -> bool:
    """Return True if the step takes back an earlier edit and keeps a later one, so that its result has never served."""
    latest = next((version.content for version in write.situation.versions or ()), None)
    if write.source is not Source.JOURNAL or latest is None or not write.states:
        return False
    return _read_deployed(write.states[-1].content) != _read_deployed(latest)


def explain_repeated_edit(write: Write) -> str | None:
    """State that the journal has the object's last edit twice, unless a user has allowed fixes again since."""
    if write.source is None or (read_template(write.before) and not write.step.changes_pod_template):
        return None
    if write.changed_at and is_allowed_again(write.situation.target, write.changed_at):
        return None
    recorded = (_read_deployed(version.content) for version in write.situation.versions or () if version.content)
    edits = list(pairwise(state for state, _ in groupby(recorded)))
    is_repeated = bool(edits) and edits[0] in edits[1:]
    return f"{write.step.target} was changed in the same way before, and that was reverted" if is_repeated else None


def _read_deployed(obj: Object) -> object:
    return normalise_template(template) if (template := read_template(obj)) else (obj.get("spec"), obj.get("data"))


def _drop_restart(obj: Object) -> Object:
    if template := fields.mapping(obj, "spec", "template"):
        return {**fields.mapping(obj, "spec"), "template": normalise_template(template)}
    return obj


def _list_deleted_config(obj: Object | None, situation: Situation) -> set[str]:
    sources = read_by(pod_spec(read_template(obj)))
    return {f"ConfigMap/{name}" for kind, name in sources if kind == kinds.CONFIG_MAP} & {*situation.missing_objects}


def _read_both_settings(old: Object | None, new: Object | None, situation: Situation) -> tuple[Object, Object]:
    """Return the settings around an edit. Beside a ConfigMap that does not exist, every key would look changed."""
    if _list_deleted_config(old, situation) != _list_deleted_config(new, situation):
        situation = replace(situation, switched_config={})
    return _read_settings(old, situation), _read_settings(new, situation)


def _read_settings(obj: Object | None, situation: Situation) -> Object:
    """Return an object's settings without its labels, and the data of ConfigMaps that only some revisions read."""
    template = read_template(obj)
    spec = pod_spec(template)
    switched = (situation.switched_config.get(name, {}) for kind, name in read_by(spec) if kind == kinds.CONFIG_MAP)
    return {
        "spec": {**fields.mapping(obj, "spec"), "template": spec},
        "annotations": fields.strings(template or obj, "metadata", "annotations"),
        "data": {key: value for config in (fields.mapping(obj, "data"), *switched) for key, value in config.items()},
    }

"""Decide whether a change that did harm may still be deliberate. Pure."""

import re
from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import pod_spec, read_by
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.pods import all_containers
from incident_commander._facts.kube.revisions import normalise_template
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.config_state import relies_on_edit
from incident_commander._facts.workloads.dependants import find_dependants
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.restore.last_scaling import SCALED
from incident_commander._fixes.actions.restore.span import needs_approver
from incident_commander._fixes.planning.approval.invalid_edits import may_be_invalid
from incident_commander._fixes.planning.approval.sensitive_edits import (
    is_database_service,
    iter_edited_settings,
    iter_sensitive_edits,
    switches_data,
)
from incident_commander._fixes.planning.approval.writes import Write, read_template
from incident_commander._fixes.planning.config_values import ValueChange, diff_container_settings
from incident_commander.api import kinds
from incident_commander.api.approval_reason import MAY_BE_DELIBERATE
from incident_commander.api.plan import ActionName

_ADDRESS_FIELD = re.compile(r"/(?:env/\d+/value|args|image)$|/metadata/")
_EXPOSURE_FIELDS = ("type", "externalIPs")


def explain_sensitive_edit(write: Write) -> str | None:
    """Name the sensitive category of any change that the step takes back."""
    if not _may_be_deliberate(write):
        return None
    situation, categories = write.situation, (category for category, _ in iter_sensitive_settings(write))
    if category := find_sensitive_target(write) or next(categories, None):
        return f"the plan reverts an edit of {write.step.target} that involves {category}, which {MAY_BE_DELIBERATE}"
    if deleted := _list_deleted_config(write.after, situation) - _list_deleted_config(write.before, situation):
        return f"{min(deleted)} was deleted, so its settings cannot be compared with those that replaced them"
    return None


def iter_sensitive_settings(write: Write) -> Iterator[tuple[str, ValueChange]]:
    """Yield the sensitive settings of every change that the step takes back, with their categories."""
    services = write.situation.related.get(kinds.SERVICE.resource, ())
    for old, new in _iter_edits(write):
        yield from iter_sensitive_edits(old, new, services)


def iter_reverted_settings(write: Write) -> Iterator[ValueChange]:
    """Yield the settings of every change that the step takes back."""
    for old, new in _iter_edits(write):
        yield from iter_edited_settings(old, new)


def _iter_edits(write: Write) -> Iterator[tuple[Object, Object]]:
    for old, new in [(write.after, write.before), *_list_crossed_edits(write)]:
        yield _read_both_settings(old, new, write.situation)


def explain_valid_edit(write: Write) -> str | None:
    """Describe an ordinary edit among the changes that the step takes back. A release's own settings are exempt."""
    if not _may_be_deliberate(write) or explain_sensitive_edit(write):
        return None
    edits = [(write.after, write.before), *_list_crossed_edits(write)]
    if write.step.changes_pod_template and all(_list_programs(old) != _list_programs(new) for old, new in edits):
        return None
    return f"the plan reverts an edit of {write.step.target}, which {MAY_BE_DELIBERATE}"


def explain_relying_reader(write: Write) -> str | None:
    """Name a workload outside the plan that may rely on the ConfigMap edit."""
    plan, step, config_map = write.plan, write.step, write.before
    if not write.reverts_harm or step.target.kind != kinds.CONFIG_MAP.kind or config_map is None:
        return None
    covered = {str(plan.object), *(str(other.target) for other in plan.steps)}
    old, new = fields.strings(write.after, "data"), fields.strings(config_map, "data")
    keys = [key for key in old | new if old.get(key) != new.get(key)]
    for reader in find_dependants(config_map, write.situation.related):
        name, times = reference(reader.workload), (state.since for state in write.states[1:] if state.since)
        if name not in covered and any(relies_on_edit(reader, config_map, keys, at, plan.issued_at) for at in times):
            return f"{name} may rely on the current {step.target}"
    return None


def _may_be_deliberate(write: Write) -> bool:
    """Return True for the revert of a valid, harmful edit. A step that always needs an approver has its own rule."""
    is_edit = write.step.action is not ActionName.ABORT_ROLLOUT and not needs_approver(write.step)
    return write.reverts_harm and is_edit and (bool(_list_crossed_edits(write)) or not _leads_nowhere(write))


def _list_crossed_edits(write: Write) -> list[tuple[Object, Object]]:
    """Return the objects around each change, if the step takes back more than one. A restart is no change."""
    pairs = pairwise(state.content for state in write.states)
    edits = [(old, new) for old, new in pairs if _drop_restart(old) != _drop_restart(new)]
    return edits if len(edits) > 1 else []


def _drop_restart(obj: Object) -> Object:
    if template := fields.mapping(obj, "spec", "template"):
        return {**fields.mapping(obj, "spec"), "template": normalise_template(template)}
    return obj


def _leads_nowhere(write: Write) -> bool:
    """Return True for an invalid edit: a Service without backends, or only addresses that no Service offers."""
    step, situation = write.step, write.situation
    if step.target.kind == kinds.SERVICE.kind:
        return may_be_invalid(step, situation)
    if not step.changes_pod_template or not all(_ADDRESS_FIELD.search(op.path) for op in step.operations):
        return False
    restored, current = (all_containers(pod_spec(read_template(obj))) for obj in (write.after, write.before))
    changes = [c for old, new in zip(restored, current, strict=False) for c in diff_container_settings(old, new)]
    services = situation.related.get(kinds.SERVICE.resource, ())
    return bool(changes) and all(change.is_dangling(services) for change in changes)


def find_sensitive_target(write: Write) -> str | None:
    """Return the category of a reverted scaling or Service edit, if it is sensitive."""
    kind, target = write.step.target.kind, write.situation.target
    restored, current = fields.mapping(write.after, "spec"), fields.mapping(write.before, "spec")
    if kind in SCALED and 0 in (restored.get("replicas"), current.get("replicas")):
        return "scaling to zero"
    if kind != kinds.SERVICE.kind:
        return None
    selector, backends = restored.get("selector"), list_pods(target, write.situation.related)
    if is_database_service(target) or (selector != current.get("selector") and switches_data(selector, backends)):
        return "a database address"
    return "access control" if any(restored.get(name) != current.get(name) for name in _EXPOSURE_FIELDS) else None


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


def _list_programs(workload: Object | None) -> list[tuple[str, str]]:
    """Return each container's image and executable."""
    containers = all_containers(pod_spec(read_template(workload)))
    return [(fields.text(c, "image"), fields.text(c, "command", 0)) for c in containers]

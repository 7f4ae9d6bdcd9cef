"""Find the user edit that a step other than RevertChange would counteract. Pure."""

from collections.abc import Iterator, Sequence
from datetime import datetime
from decimal import Decimal

from incident_commander._core.ports import Object
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import CREATION_WINDOW
from incident_commander._facts.kube.mounts import pod_spec, read_by
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.pods import all_containers
from incident_commander._facts.kube.revisions import (
    list_revisions,
    list_skipped_revisions,
    merge_restart_revisions,
)
from incident_commander._facts.redaction.names import holds_secret
from incident_commander._facts.redaction.trim import read_last_applied
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.authorship import last_writer
from incident_commander._fixes.actions.edits import MAX_EDIT_AGE, has_previous_version
from incident_commander._fixes.actions.fields import decode, read
from incident_commander._fixes.actions.uncordon_node import cordoned_by_us
from incident_commander._fixes.planning.approval.invalid_edits import was_oom_killed
from incident_commander._fixes.planning.config_values import (
    ValueChange,
    diff_container_settings,
    read_container_settings,
)
from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Step
from incident_commander.api.quantity import parse_quantity

_MAX_SETTINGS = 4
_TEMPLATE = "/spec/template"
_UNLIMITED = Decimal("Infinity")


def find_counteracted_edit(step: Step, situation: Situation, now: datetime) -> str | None:
    """Describe the user edit that the step would reverse, such as a cordon or a lowered limit, or return None."""
    if step.action is ActionName.UNCORDON_NODE:
        return None if cordoned_by_us(situation.target) else "a cordon"
    if step.action is ActionName.SET_ENV and "value" in step.parameters:
        return _find_edited_variable(step.parameters["name"], situation)
    if step.action in (ActionName.ROLLBACK_ROLLOUT, ActionName.SET_ENV):
        return format_names(list(dict.fromkeys(_list_tuned_settings(step, situation, now))), _MAX_SETTINGS) or None
    for operation in step.operations:
        if _reverses_last_change(situation, operation.path, decode(operation.value), now):
            return f"an edit of {'.'.join(operation.path.split('/')[-2:])}"
    return None


def _reverses_last_change(situation: Situation, path: str, value: object, now: datetime) -> bool:
    """Return True if writing a count, quantity or flag moves it back toward its value before a user's last change."""
    target = situation.target
    current, wanted = _parse_amount(read(target, path)), _parse_amount(value)
    if current is None or wanted is None:
        return False
    owned, writer = last_writer(target, [path])
    if owned and writer is None:
        return False  # the operator or a Kubernetes controller set the current value
    for earlier in _list_earlier_states(situation, path):
        previous = _parse_amount(read(earlier, path))
        if previous is not None and previous != current:
            return (previous - current) * (wanted - current) > 0
    if isinstance(value, bool) or path.startswith(_TEMPLATE) or has_previous_version(situation):
        return False
    if fields.text(target, "kind") == "PersistentVolumeClaim":
        return False  # volumes cannot shrink
    # Without history the direction of a recent edit is unknown. Scale subresource entries may have no timestamp.
    created = fields.created(target)
    if writer is None or created is None:
        return False
    written = fields.parse_moment(writer.time) or now
    return written - created > CREATION_WINDOW and now - written <= MAX_EDIT_AGE


def _list_earlier_states(situation: Situation, path: str) -> Iterator[Object]:
    """Yield known states of the target, newest first, leaving out those that the operator wrote."""
    if path.startswith(_TEMPLATE):
        for revision in list_revisions(situation.target, situation.related):
            yield {"spec": {"template": revision.template}}
        return
    for version in situation.versions or ():
        if version.content is not None and version.by != FIELD_MANAGER_EXECUTOR:
            yield version.content
    yield read_last_applied(situation.target)


def _parse_amount(value: object) -> Decimal | None:
    """Convert an integer, boolean or Kubernetes quantity to a number. Return None for anything else."""
    if isinstance(value, int):
        return Decimal(value)
    try:
        return parse_quantity(value) if isinstance(value, str) else None
    except ValueError:
        return None


def _find_edited_variable(name: str, situation: Situation) -> str | None:
    """Describe the edit if the environment variable differs between the last two releases, else return None."""
    values = [
        {read_container_settings(container).get(name) for container in _index_containers(revision.template).values()}
        - {None}
        for revision in situation.revision_history.releases[:2]
    ]
    return f"an edit of variable {name}" if values and values[0] != values[-1] else None


def _list_tuned_settings(step: Step, situation: Situation, now: datetime) -> Iterator[str]:
    """Describe each possibly deliberate setting that a rollback would discard, such as a lower limit or new endpoint.

    Yields nothing for a single revision that changed the image too: it is a release, not a user's edit. A limit or
    ``securityContext`` with which no pod was ever ready is a mistake, whereas an endpoint may only be unavailable.
    """
    known = list_revisions(situation.target, situation.related)
    chosen = [revision for revision in known if str(revision.number) == step.parameters.get("toRevision")]
    restored = next(iter(chosen or merge_restart_revisions(known)[1:]), None)
    if restored is None:
        return
    before = _index_containers(restored.template)
    after = _index_containers(fields.mapping(situation.target, "spec", "template"))
    pairs = [(before.get(name, {}), container) for name, container in after.items()]
    skipped = list_skipped_revisions(known, restored)
    if not skipped and any(old.get("image") != new.get("image") for old, new in pairs):
        return
    has_new_command = any(old.get("command") != new.get("command") for old, new in pairs)
    services = situation.related.get(kinds.SERVICE.resource, ())
    out_of_memory = was_oom_killed(list_pods(situation.target, situation.related))
    # The arguments of different commands are not comparable.
    changes = [c for old, new in pairs for c in diff_container_settings(old, new) if c.key or not has_new_command]
    if step.action is ActionName.ROLLBACK_ROLLOUT:
        specs = pod_spec(restored.template), pod_spec(situation.target)
        changes += _diff_switched_config(*specs, situation)
        is_unused = situation.revision_history.is_unused_at(now) and not skipped
        if not has_new_command and not is_unused:
            yield from _list_restrictions([specs, *pairs])
    for change in changes:
        if change.is_endpoint and not change.is_dangling(services):
            yield f"a new endpoint in {change.key or 'args'}"
        elif change.is_amount and out_of_memory:
            yield f"a new size in {change.key or 'args'}"
        elif change.old and change.new and holds_secret(change.key, change.new):
            yield f"a new credential in {change.key or 'args'}"


def _list_restrictions(pairs: Sequence[tuple[Object, Object]]) -> Iterator[str]:
    """Describe lowered limits and changed security contexts in (old, new) pairs of pod or container specs."""
    for old, new in pairs:
        for resource in ("memory", "cpu"):
            if _read_limit(new, resource) < _read_limit(old, resource):
                yield f"a lowered {resource} limit"
        if fields.mapping(old, "securityContext") != fields.mapping(new, "securityContext"):
            yield "a new securityContext"


def _diff_switched_config(old_spec: Object, new_spec: Object, situation: Situation) -> list[ValueChange]:
    """Return the well-formed values that changed because the pod spec refers to other ConfigMaps."""
    before, after = (
        {
            key: value
            for kind, name in read_by(spec)
            if kind == kinds.CONFIG_MAP
            for key, value in situation.switched_config.get(name, {}).items()
        }
        for spec in (old_spec, new_spec)
    )
    changes = (ValueChange(key, before.get(key, ""), value) for key, value in after.items())
    return [change for change in changes if change.old != change.new and not change.is_malformed]


def _read_limit(container: Object, resource: str) -> Decimal:
    """Return the container's limit for a resource, or infinity if it has none."""
    return fields.quantity(container, "resources", "limits", resource) or _UNLIMITED


def _index_containers(template: Object) -> dict[str, Object]:
    return {fields.text(container, "name"): container for container in all_containers(fields.mapping(template, "spec"))}

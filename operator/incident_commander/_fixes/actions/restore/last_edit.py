"""Reversal of an object's last edit, for a step that names no versions."""

import copy
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import datetime

import jsonpointer

from incident_commander._core.ports import Object, Version
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import last_alteration
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.redaction.markers import has_marker
from incident_commander._facts.redaction.objects import redact_object, redact_value
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import StepRequest
from incident_commander._fixes.actions.edits import (
    MAX_EDIT_AGE,
    find_previous_version,
    find_values_before_edit,
    last_edit,
    reverts_working_edit,
)
from incident_commander._fixes.actions.fields import ABSENT, pointer, read, same
from incident_commander._fixes.actions.restore.compute import Restore
from incident_commander._fixes.actions.restore.diff import diff_fields, is_within
from incident_commander._fixes.actions.restore.last_scaling import SCALED, is_plain_scaling
from incident_commander._fixes.actions.restore.preconditions import PRECONDITIONS, find_reader, get_field_name
from incident_commander._fixes.actions.steps import build_patch_step, require_parameter
from incident_commander.api import kinds
from incident_commander.api.plan import Risk, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal

_SELECTOR = pointer("spec", "selector")
_MIN_REPLICAS_PATH, _MAX_REPLICAS_PATH = pointer("spec", "minReplicas"), pointer("spec", "maxReplicas")
_FIELDS: Mapping[str, tuple[str, ...]] = {
    "Service": (_SELECTOR,),
    "HorizontalPodAutoscaler": (_MIN_REPLICAS_PATH, _MAX_REPLICAS_PATH),
}
_PORTS = ("spec", "ports")
_CONTAINERS = ("spec", "jobTemplate", "spec", "template", "spec", "containers")
_CONTAINER_FIELDS = ("image", "command", "args", "env")
_DEADLINE = pointer("spec", "jobTemplate", "spec", "activeDeadlineSeconds")
_ROUTES = {kind.kind: kind for kind in (kinds.INGRESS, kinds.HTTP_ROUTE)}
KINDS = frozenset(PRECONDITIONS)


def revert_spec(request: StepRequest) -> Step:
    """Build the revert step. Refuse if the object was edited again, works now, or would not work once reverted."""
    target = request.situation.target
    kind = fields.text(target, "kind")
    if kind not in KINDS:
        raise Refusal("KindNotSupported", f"reverting {reference(target)} needs a step with actOn: Change")
    situation = _prepare_config_map(request) if kind == "ConfigMap" else request.situation
    changed = _find_edited_values(situation, request.issued_at)
    if not changed:
        raise Refusal(Reason.NO_OP, f"{reference(target)} has no edited fields to revert")
    edit, at = last_edit(target, changed, request.issued_at)
    _require_no_secrets(target, changed)
    PRECONDITIONS[kind](request, changed, at)
    return build_patch_step(
        request,
        values=changed,
        pins=[pin for path in changed for pin in _list_pins(path)],
        risk=Risk.MEDIUM,
        summary=f"revert what {edit} changed in {reference(target)}: {', '.join(map(get_field_name, changed))}",
    )


def is_plain_edit(restore: Restore, versions: Sequence[Version], now: datetime) -> bool:
    """Return True if a step without versions accepts the object's last edit, and takes back all its settings."""
    target, kind = restore.live or {}, restore.kind.kind
    versions = [replace(versions[0], content=get_content(restore.kind, target)), *versions[1:]]
    if kind in SCALED:
        return is_plain_scaling(restore, versions, now)
    try:
        situation = Situation(target, versions=versions)
        before = find_previous_version(situation, lambda version: _read_revertible_fields(target, version))
    except Refusal:
        return False
    covered = _read_revertible_fields(target, before)
    # A list without item names differs as a whole, so compare what the step would leave.
    result = copy.deepcopy(target)
    for path, value in covered.items():
        if value is not ABSENT and read(target, path) is not ABSENT:
            jsonpointer.set_pointer(result, path, value)
    remaining, _ = diff_fields("", result, restore.result)
    settings = [path for path in remaining if not is_within(path, "/metadata", *covered)]
    return not settings and any(not same(path, read(target, path), value) for path, value in covered.items())


def _find_edited_values(situation: Situation, now: datetime) -> dict[str, object]:
    """Return the previous values. Raises ``Refusal``, with ``NotEdited`` if nothing shows a recent edit at all."""
    target, edit = situation.target, last_alteration(situation.target)
    try:
        return find_values_before_edit(situation, lambda version: _read_revertible_fields(target, version))
    except Refusal:
        if len(situation.versions or ()) == 1 and (edit is None or now - edit.at > MAX_EDIT_AGE):
            raise Refusal("NotEdited", f"{reference(target)} was not edited within the last day") from None
        raise


def _prepare_config_map(request: StepRequest) -> Situation:
    """Refuse an unrelated or immutable ConfigMap. With ``evenIfReady``, complete its redacted versions."""
    situation = request.situation
    if not reverts_working_edit(request):
        find_reader(situation, require_parameter(request, "workload"))
    if fields.flag(situation.target, "immutable"):
        raise Refusal("Immutable", f"{reference(situation.target)} is immutable: create and reference a new ConfigMap")
    return _keep_redacted_keys(situation) if reverts_working_edit(request) else situation


def _keep_redacted_keys(situation: Situation) -> Situation:
    """Give the journal's redacted keys their live values, so that the other keys of an edit can be reverted.

    The versions stay redacted if the edit visibly changed such a key.
    """
    live, versions = get_content(kinds.CONFIG_MAP, situation.target), situation.versions or ()
    stored = redact_object(kinds.CONFIG_MAP, live, Redactor())
    if len(versions) < 2 or versions[0].content != stored:
        return situation
    data, after, before = (fields.strings(content, "data") for content in (live, stored, versions[1].content))
    hidden = {key: value for key, value in data.items() if after.get(key) != value}
    changed = {key for key in before | after if before.get(key) != after.get(key)}
    if not hidden or any(key in hidden or has_marker(before.get(key)) for key in changed):
        return situation
    completed = [
        replace(version, content=live | {"data": fields.strings(version.content, "data") | hidden}, redacted=False)
        for version in versions
    ]
    return replace(situation, versions=completed)


def _read_revertible_fields(target: Object, before: Object) -> dict[str, object]:
    """Return the revertible fields of ``before``, keyed by their path in the target. Containers match by name."""
    if fields.text(target, "kind") == "ConfigMap":
        data = fields.strings(before, "data")
        return {pointer("data", key): data.get(key, ABSENT) for key in sorted({*data, *fields.strings(target, "data")})}
    if kind := _ROUTES.get(fields.text(target, "kind")):
        contents = [get_content(kind, version) for version in (target, before)]
        parts = (("spec",), ("metadata", "annotations"))
        keys = {pointer(*part, key) for part in parts for content in contents for key in fields.mapping(content, *part)}
        return {path: read(before, path) for path in sorted(keys)}
    if fields.text(target, "kind") != "CronJob":
        paths = _FIELDS[fields.text(target, "kind")]
        values = {path: value for path in paths if (value := read(before, path)) is not ABSENT}
        return values | (_read_previous_ports(target, before) if fields.text(target, "kind") == "Service" else {})
    old_containers = {fields.text(container, "name"): container for container in fields.items(before, *_CONTAINERS)}
    return {
        pointer(*_CONTAINERS, index, key): old_containers[name].get(key, ABSENT)
        for index, container in enumerate(fields.items(target, *_CONTAINERS))
        if (name := fields.text(container, "name")) in old_containers
        for key in _CONTAINER_FIELDS
    } | ({_DEADLINE: read(before, _DEADLINE)} if old_containers else {})


def _read_previous_ports(service: Object, before: Object) -> dict[str, object]:
    """Return each port's previous ``port`` and ``targetPort``. Ports match by number, or else by name."""
    old_ports, new_ports = fields.items(before, *_PORTS), fields.items(service, *_PORTS)
    by_number = {_get_port_key(port): port for port in old_ports}
    removed = {
        (port.get("name"), _get_port_key(port)[1]): port
        for port in old_ports
        if _get_port_key(port) not in map(_get_port_key, new_ports)
    }
    values: dict[str, object] = {}
    for index, port in enumerate(new_ports):
        if previous := by_number.get(_get_port_key(port)) or removed.get((port.get("name"), _get_port_key(port)[1])):
            values[pointer(*_PORTS, index, "port")] = previous.get("port")
            values[pointer(*_PORTS, index, "targetPort")] = previous.get("targetPort", previous.get("port"))
    return values


def _get_port_key(port: Mapping[str, object]) -> tuple[object, object]:
    return port.get("port"), port.get("protocol", "TCP")


def _list_pins(path: str) -> list[str]:
    """Return the paths that identify the list item containing ``path``."""
    item = path.rpartition("/")[0]
    if path.startswith(pointer(*_CONTAINERS)):
        return [f"{item}/name"]
    return [f"{item}/port", f"{item}/protocol"] if path.startswith(pointer(*_PORTS)) else []


def _require_no_secrets(target: Object, changed: Mapping[str, object]) -> None:
    """Raise ``Refusal`` (``LooksLikeSecret``) if an old or new value contains a secret."""
    for path, old in changed.items():
        name, values = get_field_name(path), [value for value in (old, read(target, path)) if value is not ABSENT]
        # A ConfigMap's key shows whether its value is secret, as a variable's name does.
        entries = [{"name": name, "value": value} if path.startswith("/data/") else value for value in values]
        if redact_value(entries, Redactor()) != entries:
            raise Refusal(
                "LooksLikeSecret",
                f"{name} of {reference(target)} looks like a secret and cannot be stored in a plan; change it manually",
            )

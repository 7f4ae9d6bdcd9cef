"""Reversal of an edit to a Service's selector or ports, a route, an HPA's bounds, or a CronJob's Job template."""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import datetime

from incident_commander.actions.action import Situation, StepRequest
from incident_commander.actions.edits import find_values_before_edit, last_edit, reverts_working_edit
from incident_commander.actions.fields import ABSENT, pointer, read
from incident_commander.actions.steps import build_patch_step, require_related
from incident_commander.api import kinds
from incident_commander.api.plan import Risk, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal
from incident_commander.evidence._workloads.backends import list_backend_names
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.content import get_content
from incident_commander.evidence.kube.owners import selects
from incident_commander.evidence.redaction.objects import redact_value
from incident_commander.evidence.redaction.redactor import Redactor
from incident_commander.ports import Object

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
KINDS = frozenset({*_FIELDS, *_ROUTES, "CronJob"})


def revert_spec(request: StepRequest) -> Step:
    """Build the revert step. Refuse if the object was edited again, works now, or would not work once reverted."""
    target = request.situation.target
    changed = find_values_before_edit(request.situation, lambda version: _read_revertible_fields(target, version))
    if not changed:
        raise Refusal(Reason.NO_OP, f"{reference(target)} has no edited fields to revert")
    edit, at = last_edit(target, changed, request.issued_at)
    _require_no_secrets(target, changed)
    if fields.text(target, "kind") == "Service":
        _require_revert_reaches_pods(request.situation, changed, may_work=reverts_working_edit(request))
    elif fields.text(target, "kind") in _ROUTES:
        _require_backends(request, changed)
    elif fields.text(target, "kind") == "HorizontalPodAutoscaler":
        _require_higher_bounds(target, changed, request.bounds.max_replicas)
    else:
        _require_failing(target, at)
    return build_patch_step(
        request,
        values=changed,
        pins=[pin for path in changed for pin in _list_pins(path)],
        risk=Risk.MEDIUM,
        summary=f"revert what {edit} changed in {reference(target)}: {', '.join(map(_get_field_name, changed))}",
    )


def _read_revertible_fields(target: Object, before: Object) -> dict[str, object]:
    """Return the revertible fields of ``before``, keyed by their path in the target. Containers match by name."""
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


def _get_field_name(path: str) -> str:
    return path.rpartition("/")[2].replace("~1", "/")


def _require_no_secrets(target: Object, changed: Mapping[str, object]) -> None:
    """Raise ``Refusal`` (``LooksLikeSecret``) if an old or new value contains a secret."""
    values = [value for path, old in changed.items() for value in (old, read(target, path)) if value is not ABSENT]
    if redact_value(values, Redactor()) != values:
        raise Refusal(
            "LooksLikeSecret",
            f"an edited field of {reference(target)} contains a secret and cannot be stored in a plan; change it "
            "manually",
        )


def _require_backends(request: StepRequest, changed: Mapping[str, object]) -> None:
    """Raise ``Refusal`` unless the step opts into reverting a route, and the Services that it restores exist."""
    route = request.situation.target
    if not reverts_working_edit(request):
        raise Refusal("OthersRelyOnIt", f"{reference(route)} may work as intended; reverting it needs evenIfReady")
    restored = list_backend_names({"spec": {_get_field_name(path): value for path, value in changed.items()}})
    existing = set(map(fields.name, require_related(request.situation, kinds.SERVICE)))
    if missing := restored - existing - list_backend_names(route):
        raise Refusal("NotTied", f"Service {min(missing)}, the previous backend of {reference(route)}, does not exist")


def _require_revert_reaches_pods(situation: Situation, changed: Mapping[str, object], *, may_work: bool) -> None:
    """Raise ``Refusal`` if the Service works now (``OthersRelyOnIt``) or reverting would not help (``NotTied``)."""
    target, selector = situation.target, fields.mapping(situation.target, "spec", "selector")
    before = changed.get(_SELECTOR, selector)
    current_pods, previous_pods = _select_ready_pods(situation, selector), _select_ready_pods(situation, before)
    if _SELECTOR in changed and current_pods and not may_work:
        raise Refusal("OthersRelyOnIt", f"{reference(target)} currently selects ready pods")
    if not previous_pods:
        raise Refusal("NotTied", f"no ready pod has the labels that {reference(target)} selected before")
    for path, port in changed.items():
        if _get_field_name(path) == "port":
            _require_port_unused(situation, read(target, path))
        if _get_field_name(path) != "targetPort":
            continue
        if not may_work and any(pods.exposes_port(pod, read(target, path)) for pod in current_pods):
            raise Refusal("OthersRelyOnIt", f"{reference(target)} currently targets a port that its pods expose")
        if not may_work and not any(pods.exposes_port(pod, port) for pod in previous_pods):
            raise Refusal(
                "NotTied", f"no ready pod is known to listen on {port}, the previous targetPort of {reference(target)}"
            )


def _require_port_unused(situation: Situation, port: object) -> None:
    """Raise ``Refusal`` (``OthersRelyOnIt``) if a pod is configured with the new port."""
    name = re.escape(fields.name(situation.target))
    address = re.compile(rf"(?<![\w.-]){name}(?:\.[\w.-]{{1,200}})?:{port}\b")
    for pod in require_related(situation, kinds.POD):
        for container in (entry.spec for entry in pods.containers(pod)):
            values = [fields.text(variable, "value") for variable in fields.items(container, "env")]
            settings = [*values, *fields.get_strings(container, "command"), *fields.get_strings(container, "args")]
            if any(map(address.search, settings)):
                raise Refusal("OthersRelyOnIt", f"{reference(pod)} calls {reference(situation.target)} at port {port}")


def _select_ready_pods(situation: Situation, selector: object) -> list[Object]:
    labels = selector if isinstance(selector, dict) else {}
    ready_pods = (pod for pod in require_related(situation, kinds.POD) if pods.is_ready(pod))
    return [pod for pod in ready_pods if selects(labels, fields.strings(pod, "metadata", "labels"))]


def _require_higher_bounds(target: Object, changed: Mapping[str, object], bound: int) -> None:
    """Raise ``Refusal`` if reverting lowers a bound (``WouldScaleDown``) or exceeds the policy (``AboveBound``)."""
    for path, value in changed.items():
        current = read(target, path)
        if not isinstance(value, int) or (isinstance(current, int) and value < current):
            raise Refusal("WouldScaleDown", f"reverting {reference(target)} would lower its replica bounds")
        if value > bound:
            raise Refusal(
                "AboveBound",
                f"{_get_field_name(path)} of {reference(target)} was {value}, and the policy allows {bound}"
                " (spec.limits.maxReplicas)",
            )


def _require_failing(target: Object, edited_at: datetime) -> None:
    """Raise ``Refusal`` (``OthersRelyOnIt``) if the CronJob has succeeded since the edit."""
    succeeded_at = fields.moment(target, "status", "lastSuccessfulTime")
    if succeeded_at is not None and succeeded_at > edited_at:
        raise Refusal("OthersRelyOnIt", f"{reference(target)} has completed successfully since the edit")

"""For each kind, the signs that its last edit is in use or that reverting it would not help."""

import re
from collections.abc import Callable, Mapping
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.backends import list_backend_names
from incident_commander._facts.kube.mounts import list_readers
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.config_state import relies_on_edit
from incident_commander._facts.workloads.dependants import find_dependants
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import StepRequest
from incident_commander._fixes.actions.edits import reverts_working_edit
from incident_commander._fixes.actions.fields import pointer, read
from incident_commander._fixes.actions.steps import require_parameter, require_related
from incident_commander.api import kinds
from incident_commander.errors import Refusal

_SELECTOR = pointer("spec", "selector")


def get_field_name(path: str) -> str:
    """Return the last key of a JSON Pointer."""
    return path.rpartition("/")[2].replace("~1", "/")


def find_reader(situation: Situation, name: str) -> Object:
    """Return the named workload. Raises ``Refusal`` (``NotTied``) if it does not read the ConfigMap."""
    require_related(situation, kinds.DEPLOYMENT)
    matches = (w for w in list_readers(situation.target, situation.related) if f"{w['kind']}/{fields.name(w)}" == name)
    workload = next(matches, None)
    if workload is None:
        raise Refusal("NotTied", f"no {name[:64]} of that namespace reads {reference(situation.target)}")
    return workload


def _require_unused(request: StepRequest, changed: Mapping[str, object], edited_at: datetime) -> None:
    """Raise ``Refusal`` (``OthersRelyOnIt``) if another reader works and may be using the edited keys."""
    situation, keys = request.situation, list(map(get_field_name, changed))
    if reverts_working_edit(request):
        return
    failing = reference(find_reader(situation, require_parameter(request, "workload")))
    for reader in find_dependants(situation.target, situation.related):
        name = reference(reader.workload)
        if name != failing and relies_on_edit(reader, situation.target, keys, edited_at, request.issued_at):
            raise Refusal("OthersRelyOnIt", f"{name} is healthy with the current {reference(situation.target)}")


def _require_backends(request: StepRequest, changed: Mapping[str, object], _: datetime) -> None:
    """Raise ``Refusal`` unless the step opts into reverting a route, and the Services that it restores exist."""
    route = request.situation.target
    if not reverts_working_edit(request):
        raise Refusal("OthersRelyOnIt", f"{reference(route)} may work as intended; reverting it needs evenIfReady")
    restored = list_backend_names({"spec": {get_field_name(path): value for path, value in changed.items()}})
    existing = set(map(fields.name, require_related(request.situation, kinds.SERVICE)))
    if missing := restored - existing - list_backend_names(route):
        raise Refusal("NotTied", f"Service {min(missing)}, the previous backend of {reference(route)}, does not exist")


def _require_revert_reaches_pods(request: StepRequest, changed: Mapping[str, object], _: datetime) -> None:
    """Raise ``Refusal`` if the Service works now (``OthersRelyOnIt``) or reverting would not help (``NotTied``)."""
    situation, may_work = request.situation, reverts_working_edit(request)
    target, selector = situation.target, fields.mapping(situation.target, "spec", "selector")
    before = changed.get(_SELECTOR, selector)
    current_pods, previous_pods = _select_ready_pods(situation, selector), _select_ready_pods(situation, before)
    if _SELECTOR in changed and current_pods and not may_work:
        raise Refusal("OthersRelyOnIt", f"{reference(target)} currently selects ready pods")
    if not previous_pods:
        raise Refusal("NotTied", f"no ready pod has the labels that {reference(target)} selected before")
    for path, port in changed.items():
        if get_field_name(path) == "port":
            _require_port_unused(situation, read(target, path))
        if get_field_name(path) != "targetPort":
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


def _require_higher_bounds(request: StepRequest, changed: Mapping[str, object], _: datetime) -> None:
    """Raise ``Refusal`` if reverting lowers a bound (``WouldScaleDown``) or exceeds the policy (``AboveBound``)."""
    target, bound = request.situation.target, request.bounds.max_replicas
    for path, value in changed.items():
        current = read(target, path)
        if not isinstance(value, int) or (isinstance(current, int) and value < current):
            raise Refusal("WouldScaleDown", f"reverting {reference(target)} would lower its replica bounds")
        if value > bound:
            raise Refusal(
                "AboveBound",
                f"{get_field_name(path)} of {reference(target)} was {value}, and the policy allows {bound}"
                " (spec.limits.maxReplicas)",
            )


def _require_failing(request: StepRequest, _: Mapping[str, object], edited_at: datetime) -> None:
    """Raise ``Refusal`` (``OthersRelyOnIt``) if the CronJob has succeeded since the edit."""
    target = request.situation.target
    succeeded_at = fields.moment(target, "status", "lastSuccessfulTime")
    if succeeded_at is not None and succeeded_at > edited_at:
        raise Refusal("OthersRelyOnIt", f"{reference(target)} has completed successfully since the edit")


PRECONDITIONS: Mapping[str, Callable[[StepRequest, Mapping[str, object], datetime], None]] = {
    "ConfigMap": _require_unused,
    "CronJob": _require_failing,
    "HorizontalPodAutoscaler": _require_higher_bounds,
    "HTTPRoute": _require_backends,
    "Ingress": _require_backends,
    "Service": _require_revert_reaches_pods,
}
"""Each check takes the request, the previous values by JSON Pointer and the time of the edit."""

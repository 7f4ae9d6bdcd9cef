"""An edit is taken back of a Service's selector and ports, of an autoscaler's bounds, or of what a CronJob runs."""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import datetime

from incident_commander.actions.action import Situation, StepRequest
from incident_commander.actions.edits import find_values_before_edit, last_edit
from incident_commander.actions.fields import ABSENT, pointer, read
from incident_commander.actions.steps import related, spell_out
from incident_commander.api import kinds
from incident_commander.api.plan import Risk, Step
from incident_commander.api.reasons import Reason
from incident_commander.errors import Refusal
from incident_commander.evidence import fields, pods
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.owners import selects
from incident_commander.evidence.redaction.objects import redact_value
from incident_commander.evidence.redaction.redactor import Redactor
from incident_commander.ports import Object

_SELECTOR = pointer("spec", "selector")
_LEAST, _MOST = pointer("spec", "minReplicas"), pointer("spec", "maxReplicas")
_FIELDS: Mapping[str, tuple[str, ...]] = {"Service": (_SELECTOR,), "HorizontalPodAutoscaler": (_LEAST, _MOST)}
_PORTS = ("spec", "ports")
_CONTAINERS = ("spec", "jobTemplate", "spec", "template", "spec", "containers")
_OF_CONTAINERS = ("image", "command", "args", "env")
_DEADLINE = pointer("spec", "jobTemplate", "spec", "activeDeadlineSeconds")
KINDS = frozenset({*_FIELDS, "CronJob"})


def revert_spec(request: StepRequest) -> Step:
    """The step. Refuses what others changed since, what serves as it is now, and what would not serve as it was."""
    target = request.situation.target
    changed = find_values_before_edit(request.situation, lambda version: _settings(target, version))
    if not changed:
        raise Refusal(Reason.NO_OP, f"{reference(target)} is as it was before")
    edit, at = last_edit(target, changed, request.issued_at)
    _require_open(target, changed)
    if fields.text(target, "kind") == "Service":
        _require_pods(request.situation, changed)
    elif fields.text(target, "kind") == "HorizontalPodAutoscaler":
        _require_more(target, changed, request.bounds.max_replicas)
    else:
        _require_failing(target, at)
    return spell_out(
        request,
        values=changed,
        pins=[pin for path in changed for pin in _pins(path)],
        risk=Risk.MEDIUM,
        summary=f"take back what {edit} changed in {reference(target)}: {', '.join(map(_said, changed))}",
    )


def _settings(target: Object, before: Object) -> dict[str, object]:
    """What stood before where the target has something now; containers are the same ones by their names."""
    if fields.text(target, "kind") != "CronJob":
        paths = _FIELDS[fields.text(target, "kind")]
        found = {path: value for path in paths if (value := read(before, path)) is not ABSENT}
        return found | (_targets(target, before) if fields.text(target, "kind") == "Service" else {})
    then = {fields.text(container, "name"): container for container in fields.items(before, *_CONTAINERS)}
    return {
        pointer(*_CONTAINERS, place, key): then[name].get(key, ABSENT)
        for place, container in enumerate(fields.items(target, *_CONTAINERS))
        if (name := fields.text(container, "name")) in then
        for key in _OF_CONTAINERS
    } | ({_DEADLINE: read(before, _DEADLINE)} if then else {})


def _targets(service: Object, before: Object) -> dict[str, object]:
    """Where each port led to, and its number; who wrote no target meant that. It is known by number, else by name."""
    then, now = fields.items(before, *_PORTS), fields.items(service, *_PORTS)
    numbered = {_port(port): port for port in then}
    gone = {(port.get("name"), _port(port)[1]): port for port in then if _port(port) not in map(_port, now)}
    found: dict[str, object] = {}
    for place, port in enumerate(now):
        if was := numbered.get(_port(port)) or gone.get((port.get("name"), _port(port)[1])):
            found[pointer(*_PORTS, place, "port")] = was.get("port")
            found[pointer(*_PORTS, place, "targetPort")] = was.get("targetPort", was.get("port"))
    return found


def _port(port: Mapping[str, object]) -> tuple[object, object]:
    return port.get("port"), port.get("protocol", "TCP")


def _pins(path: str) -> list[str]:
    """What says that the item at that place of a list is still the same one."""
    item = path.rpartition("/")[0]
    if path.startswith(pointer(*_CONTAINERS)):
        return [f"{item}/name"]
    return [f"{item}/port", f"{item}/protocol"] if path.startswith(pointer(*_PORTS)) else []


def _said(path: str) -> str:
    return path.rpartition("/")[2]


def _require_open(target: Object, changed: Mapping[str, object]) -> None:
    """Raises ``Refusal`` (``LooksLikeSecret``): neither the new values nor the old ones may hold one."""
    values = [value for path, old in changed.items() for value in (old, read(target, path)) if value is not ABSENT]
    if redact_value(values, Redactor()) != values:
        raise Refusal(
            "LooksLikeSecret", f"{reference(target)} holds a secret there, and many read a plan; change it by hand"
        )


def _require_pods(situation: Situation, changed: Mapping[str, object]) -> None:
    """Raises ``Refusal``: ``OthersRelyOnIt``, or ``NotTied`` where it would help nobody as it was before."""
    target, selector = situation.target, fields.mapping(situation.target, "spec", "selector")
    before = changed.get(_SELECTOR, selector)
    now, then = _ready(situation, selector), _ready(situation, before)
    if _SELECTOR in changed and now:
        raise Refusal("OthersRelyOnIt", f"{reference(target)} selects pods that are ready, as it is now")
    if not then:
        raise Refusal("NotTied", f"no ready pod has the labels that {reference(target)} selected before")
    for path, port in changed.items():
        if _said(path) == "port":
            _require_uncalled(situation, read(target, path))
        if _said(path) != "targetPort":
            continue
        if any(pods.offers(pod, read(target, path)) for pod in now):
            raise Refusal("OthersRelyOnIt", f"{reference(target)} leads to a port that its pods have, as it is now")
        if not any(pods.offers(pod, port) for pod in then):
            raise Refusal("NotTied", f"no ready pod is known to listen at {port}, where {reference(target)} led before")


def _require_uncalled(situation: Situation, port: object) -> None:
    """Raises ``Refusal`` (``OthersRelyOnIt``) where a pod has been given the new number."""
    name = re.escape(fields.name(situation.target))
    address = re.compile(rf"(?<![\w.-]){name}(?:\.[\w.-]{{1,200}})?:{port}\b")
    for pod in related(situation, kinds.POD):
        for container in (one.spec for one in pods.containers(pod)):
            values = [fields.text(variable, "value") for variable in fields.items(container, "env")]
            words = [*values, *fields.words(container, "command"), *fields.words(container, "args")]
            if any(map(address.search, words)):
                raise Refusal("OthersRelyOnIt", f"{reference(pod)} calls {reference(situation.target)} at port {port}")


def _ready(situation: Situation, selector: object) -> list[Object]:
    labels = selector if isinstance(selector, dict) else {}
    found = (pod for pod in related(situation, kinds.POD) if pods.ready(pod))
    return [pod for pod in found if selects(labels, fields.strings(pod, "metadata", "labels"))]


def _require_more(target: Object, changed: Mapping[str, object], bound: int) -> None:
    """Raises ``Refusal``: ``WouldScaleDown`` or ``AboveBound``."""
    for path, value in changed.items():
        now = read(target, path)
        if not isinstance(value, int) or (isinstance(now, int) and value < now):
            raise Refusal("WouldScaleDown", f"{reference(target)} would have less room than now")
        if value > bound:
            raise Refusal(
                "AboveBound",
                f"{_said(path)} of {reference(target)} was {value}, and the policy allows {bound}"
                " (spec.limits.maxReplicas)",
            )


def _require_failing(target: Object, at: datetime) -> None:
    """Raises ``Refusal`` (``OthersRelyOnIt``) for a CronJob that has completed since."""
    done = fields.moment(target, "status", "lastSuccessfulTime")
    if done is not None and done > at:
        raise Refusal("OthersRelyOnIt", f"{reference(target)} has done its work since, as it is now")

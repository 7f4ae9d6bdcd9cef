"""What a person types to do by hand what a plan would do. Pure.

What kubectl has no word for is a JSON Patch that tests first what the plan was made for: it fails where that changed.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterator

from incident_commander.actions.withholding import has_withheld_values, withhold_values
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Op, Plan, Step, Verb

_ROLLED_OUT = frozenset({"Deployment", "StatefulSet", "DaemonSet"})
"""Kinds that ``kubectl rollout`` and ``kubectl set`` know."""
_OF_NODES = {
    ActionName.CORDON_NODE: "cordon {}",
    ActionName.UNCORDON_NODE: "uncordon {}",
    ActionName.DRAIN_NODE: "drain {} --ignore-daemonsets",
}
_AMOUNT = re.compile(r"/resources/(limits|requests)/(\w+)$")
_LONGEST = 400
"""Characters that a person still looks through before they press Enter."""


def commands(plan: Plan) -> list[str]:
    """One for each step that writes, in order; empty where one of them has none: half a plan is no plan."""
    drained = any(step.action is ActionName.DRAIN_NODE for step in plan.steps)
    found = []
    for step in plan.steps:
        if step.verb is Verb.NONE or (drained and step.verb is Verb.EVICT):
            continue
        command = _command(step)
        if not command or len(command) > _LONGEST:
            return []
        found.append(command)
    return found


def in_a_sentence(plan: Plan) -> str:
    """Each in backticks, with "then" between them; empty where there are none."""
    return ", then ".join(f"`{command}`" for command in commands(plan))


def _command(step: Step) -> str:
    on, known = _named(step.target), step.target.kind in _ROLLED_OUT
    if step.action in _OF_NODES:
        return f"kubectl {_OF_NODES[step.action].format(shlex.quote(step.target.name))}"
    if step.action is ActionName.ROLLBACK_ROLLOUT and known and "toRevision" in step.parameters:
        return f"kubectl rollout undo {on} --to-revision={shlex.quote(step.parameters['toRevision'])}"
    if step.action is ActionName.RESTART_ROLLOUT and known:
        return f"kubectl rollout restart {on}"
    if step.action is ActionName.SET_RESOURCES and known and (amounts := _amounts(step)):
        return f"kubectl set resources {on}{amounts}"
    if step.verb is Verb.DELETE:
        return f"kubectl delete {on}"
    if step.verb is not Verb.PATCH:
        return ""  # kubectl evicts the pods of whole nodes only, and makes no Job of another one
    if has_withheld_values(withhold_values(step)):
        return ""  # The patch would have to spell out configuration values.
    subresource = f" --subresource={step.subresource}" if step.subresource else ""
    patch = json.dumps([*_patch(step)], separators=(",", ":"), ensure_ascii=False)
    return f"kubectl patch {on}{subresource} --type=json -p {shlex.quote(patch)}"


def _amounts(step: Step) -> str:
    """`` -c web --limits=memory=512Mi``; what is not named stays as it is. Empty where it writes more than amounts."""
    places = [_AMOUNT.search(operation.path) for operation in step.operations]
    names = [json.loads(field.value) for field in step.pre_image if field.path.endswith("/name") and field.value]
    if not all(places) or len(names) != 1:
        return ""
    said = f" -c {shlex.quote(names[0])}"
    for field in ("limits", "requests"):
        written = zip(places, step.operations, strict=True)
        amounts = [f"{at[2]}={json.loads(one.value or '')}" for at, one in written if at is not None and at[1] == field]
        said += f" --{field}={shlex.quote(','.join(amounts))}" if amounts else ""
    return said


def _patch(step: Step) -> Iterator[dict[str, object]]:
    for field in step.pre_image:
        if field.value is not None:
            yield {"op": "test", "path": field.path, "value": json.loads(field.value)}
    for operation in step.operations:
        value = {} if operation.op is Op.REMOVE else {"value": json.loads(operation.value or "null")}
        yield {"op": operation.op.value, "path": operation.path, **value}


def _named(ref: TargetRef) -> str:
    """``deployment/web -n shop``; with its group where others may have such a kind, too."""
    group = ref.api_version.rpartition("/")[0]
    kind = ref.kind.lower() if "." not in group or group.endswith(".k8s.io") else f"{ref.kind.lower()}.{group}"
    return shlex.quote(f"{kind}/{ref.name}") + (f" -n {shlex.quote(ref.namespace)}" if ref.namespace else "")

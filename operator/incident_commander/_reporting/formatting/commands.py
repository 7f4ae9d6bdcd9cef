"""The kubectl commands that apply a plan manually. Pure.

A step without a dedicated kubectl subcommand becomes a JSON Patch with ``test`` operations, which fails if the object
has changed.
"""

import json
import re
import shlex
from collections.abc import Iterator

from incident_commander._fixes.actions.restore.rollout_settings import WITH_SETTINGS
from incident_commander._fixes.actions.withholding import has_withheld_values, withhold_values
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Op, Plan, Step, Verb

_ROLLOUT_KINDS = frozenset({"Deployment", "StatefulSet", "DaemonSet"})
"""Kinds that ``kubectl rollout`` and ``kubectl set`` support."""
_NODE_COMMANDS = {
    ActionName.CORDON_NODE: "cordon {}",
    ActionName.UNCORDON_NODE: "uncordon {}",
    ActionName.DRAIN_NODE: "drain {} --ignore-daemonsets",
}
_AMOUNT = re.compile(r"/resources/(limits|requests)/(\w+)$")
_MAX_COMMAND_LENGTH = 400
"""A longer command is too long to review before running it."""


def list_commands(plan: Plan) -> list[str]:
    """Return a kubectl command for each plan step that writes; none if any step lacks one, to avoid a partial fix."""
    drained = any(step.action is ActionName.DRAIN_NODE for step in plan.steps)
    command_lines = []
    for step in plan.steps:
        if step.verb is Verb.NONE or (drained and step.verb is Verb.EVICT):
            continue
        command = _build_command(step)
        if not command or len(command) > _MAX_COMMAND_LENGTH:
            return []
        command_lines.append(command)
    return command_lines


def format_commands(plan: Plan) -> str:
    """Join the plan's commands, in backticks, with "then"; return an empty string if it has none."""
    return ", then ".join(f"`{command}`" for command in list_commands(plan))


def _build_command(step: Step) -> str:
    """Return the kubectl command equivalent to a plan step, or an empty string if there is none."""
    resource, supports_rollout = _format_resource(step.target), step.target.kind in _ROLLOUT_KINDS
    if step.action in _NODE_COMMANDS:
        return f"kubectl {_NODE_COMMANDS[step.action].format(shlex.quote(step.target.name))}"
    is_undo = "toRevision" in step.parameters and WITH_SETTINGS not in step.parameters
    if step.action is ActionName.ROLLBACK_ROLLOUT and supports_rollout and is_undo:
        return f"kubectl rollout undo {resource} --to-revision={shlex.quote(step.parameters['toRevision'])}"
    if step.action is ActionName.RESTART_ROLLOUT and supports_rollout:
        return f"kubectl rollout restart {resource}"
    if step.action is ActionName.SET_RESOURCES and supports_rollout and (amounts := _build_resource_flags(step)):
        return f"kubectl set resources {resource}{amounts}"
    if step.verb is Verb.DELETE:
        return f"kubectl delete {resource}"
    if step.verb is not Verb.PATCH:
        return ""  # kubectl cannot evict a single pod or copy a Job.
    if has_withheld_values(withhold_values(step)):
        return ""  # The patch would have to spell out configuration values.
    subresource = f" --subresource={step.subresource}" if step.subresource else ""
    patch = json.dumps([*_build_patch(step)], separators=(",", ":"), ensure_ascii=False)
    return f"kubectl patch {resource}{subresource} --type=json -p {shlex.quote(patch)}"


def _build_resource_flags(step: Step) -> str:
    """Return flags such as `` -c web --limits=memory=512Mi``, or an empty string if the step changes other fields."""
    matches = [_AMOUNT.search(operation.path) for operation in step.operations]
    names = [json.loads(field.value) for field in step.pre_image if field.path.endswith("/name") and field.value]
    if not all(matches) or len(names) != 1:
        return ""
    flags = f" -c {shlex.quote(names[0])}"
    for field in ("limits", "requests"):
        pairs = zip(matches, step.operations, strict=True)
        amounts = [f"{at[2]}={json.loads(op.value or '')}" for at, op in pairs if at is not None and at[1] == field]
        flags += f" --{field}={shlex.quote(','.join(amounts))}" if amounts else ""
    return flags


def _build_patch(step: Step) -> Iterator[dict[str, object]]:
    """Yield a step's JSON Patch operations, preceded by tests that the fields still have their old values."""
    for field in step.pre_image:
        if field.value is not None:
            yield {"op": "test", "path": field.path, "value": json.loads(field.value)}
    for operation in step.operations:
        value = {} if operation.op is Op.REMOVE else {"value": json.loads(operation.value or "null")}
        yield {"op": operation.op.value, "path": operation.path, **value}


def _format_resource(ref: TargetRef) -> str:
    """Format a reference as ``deployment/web -n shop``, adding the API group for custom resources."""
    group = ref.api_version.rpartition("/")[0]
    kind = ref.kind.lower() if "." not in group or group.endswith(".k8s.io") else f"{ref.kind.lower()}.{group}"
    return shlex.quote(f"{kind}/{ref.name}") + (f" -n {shlex.quote(ref.namespace)}" if ref.namespace else "")

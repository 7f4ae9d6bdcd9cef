"""Build a proposed fix from the command line and its files."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from pydantic import ValidationError

from incident_commander._cli.options import Output
from incident_commander._cli.propose.inputs import read_input, read_manifests
from incident_commander._cli.work.changes import find_listed_change
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.patch.compare import is_patchable
from incident_commander._fixes.actions.patch.document import KUBECTL_PATCH, load_patch
from incident_commander._processes.user_requests.fix_proposals.manifests import Selection, select_steps
from incident_commander._processes.user_requests.fix_proposals.request import FixRequest
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.api.plan import ActionName
from incident_commander.errors import Refusal

_CHECK = re.compile(r"(?P<query>.*\S)\s*(?P<operator>[<>=!]=|[<>])\s*(?P<threshold>-?[0-9.]+)", re.DOTALL)


@dataclass(frozen=True, slots=True, kw_only=True)
class FixArguments:
    """The arguments that describe the fix."""

    target: str = ""
    patch: str | None = None
    patch_file: Path | None = None
    patch_type: str | None = None
    files: Sequence[Path] = ()
    kustomization: Path | None = None
    recursive: bool = False
    reverts: Sequence[str] = ()
    action: str | None = None
    parameters: Sequence[str] = ()
    restarts: Sequence[str] = ()
    reason: str = ""
    incident: str | None = None
    checks: Sequence[str] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """The command's other arguments."""

    namespace: str | None
    operator_namespace: str
    dry_run: bool
    again: bool
    follow: str | None
    withdraw: str | None
    wait: bool
    timeout: str
    yes: bool
    output: Output


def build_usage_error(problem: str, advice: str = "see `kubectl incident propose --help`") -> CommandError:
    """Build the error for invalid arguments."""
    return CommandError("propose the fix", problem, advice, ExitCode.USAGE)


async def build_request(
    ctx: CommandContext, fix: FixArguments, options: Options
) -> tuple[FixRequest | None, Selection]:
    """Combine the arguments into one request for the changed objects. It is None if the selection has a refusal."""
    objects = read_manifests(fix.files, fix.kustomization, recursive=fix.recursive)
    ctx.namespace = _choose_namespace(objects, options.namespace) or ctx.namespace
    request = _convert_proposal(objects)
    manifests = [] if request else objects
    steps = request.pop("steps", [])
    for change_id in fix.reverts:
        version = (await find_listed_change(ctx, change_id, options.operator_namespace))[0].version
        steps.append({"target": f"{version.kind.kind}/{version.name}", "revert": change_id})
    if fix.target or fix.patch or fix.patch_file or fix.patch_type or fix.action or fix.parameters:
        steps.append(_build_target_step(fix))
    steps += [{"target": target, "action": ActionName.RESTART_ROLLOUT} for target in fix.restarts]
    if not steps and not manifests:
        raise build_usage_error("there is no change: pass KIND/NAME with -p or --action, or -f, --revert or --restart")
    request["reason"] = fix.reason.strip() or request.get("reason") or ("Preview" if options.dry_run else "")
    if not request["reason"]:
        raise build_usage_error("the fix has no reason", "explain it to the approver with --reason")
    request["incident"] = fix.incident or request.get("incident")
    request["checks"] = [*request.get("checks", ()), *(_parse_check(n, text) for n, text in enumerate(fix.checks, 1))]
    entries = [*manifests, *(_validate(request | {"steps": steps}).steps if steps else ())]
    author = await ctx.username()
    ctx.set_operation("propose the fix", ctx.namespace)
    selection = await select_steps(ctx.cluster, ctx.namespace, entries, author=author, now=ctx.now())
    return None if selection.refusals else _validate(request | {"steps": selection.steps}), selection


def _validate(request: Object) -> FixRequest:
    try:
        return FixRequest.model_validate(request)
    except ValidationError as error:
        first = error.errors()[0]
        path = "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in first["loc"])
        raise build_usage_error(f"{path[1:]}: {first['msg'].removeprefix('Value error, ')}") from None


def _choose_namespace(objects: Sequence[Object], option: str | None) -> str | None:
    """Return the value of -n, or else the only namespace of the objects that a fix could change."""
    named = {fields.namespace(obj) for obj in objects if is_patchable(obj) or obj["kind"] == FIX_PROPOSAL.kind} - {""}
    if option and named - {option} and objects[0]["kind"] == FIX_PROPOSAL.kind:
        raise build_usage_error(f"a fix has one namespace, but -n and -f name {option} and {min(named - {option})}")
    return option or (named.pop() if len(named) == 1 else None)


def _convert_proposal(objects: Sequence[Object]) -> Object:
    """Return the request for a FixProposal, or an empty one for manifests. The client sets the name and the author."""
    if not any(obj["kind"] == FIX_PROPOSAL.kind for obj in objects):
        return {}
    spec = {"steps": [], "checks": [], **fields.mapping(objects[0], "spec")}
    if len(objects) > 1 or not isinstance(spec["steps"], list) or not isinstance(spec["checks"], list):
        raise build_usage_error("a FixProposal must be the only object in -f, and its steps and checks must be lists")
    spec["steps"] = [
        {**fields.mapping(step), "target": "/".join(fields.text(step, "target", key) for key in ("kind", "name"))}
        for step in spec["steps"]
    ]
    return {key: value for key, value in spec.items() if key not in ("author", "submittedBy", "withdrawn")}


def _load_patch(text: str) -> Any:
    try:
        return load_patch(text, KUBECTL_PATCH)
    except Refusal as refusal:
        raise build_usage_error(str(refusal)) from None


def _build_target_step(fix: FixArguments) -> Object:
    if fix.patch:  # A shell that removes quotes may also split the patch, so report this before the target.
        _load_patch(fix.patch)
    patches = [*filter(None, [fix.patch]), *([_load_patch(read_input(fix.patch_file))] if fix.patch_file else [])]
    if len(patches) + bool(fix.action) != 1:
        raise build_usage_error("KIND/NAME takes exactly one patch (-p or --patch-file) or one --action")
    if not all("=" in parameter for parameter in fix.parameters):
        raise build_usage_error("--param must be NAME=VALUE, for example replicas=4")
    return {
        "target": fix.target,
        "patch": next(iter(patches), None),
        "patchType": fix.patch_type,
        "action": fix.action,
        "parameters": dict(parameter.split("=", 1) for parameter in fix.parameters),
    }


def _parse_check(number: int, text: str) -> Object:
    if not (match := _CHECK.fullmatch(text.strip())):
        raise build_usage_error("--check must compare a query with a number, for example 'max(queue_depth) < 100'")
    return {"name": f"check-{number}", **match.groupdict()}

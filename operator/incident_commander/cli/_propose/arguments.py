"""Build a proposed fix from the command line and its files."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from pydantic import ValidationError

from incident_commander.api._fix_proposal import FIX_PROPOSAL, PatchType
from incident_commander.api.plan import ActionName
from incident_commander.cli.options import Output
from incident_commander.cli.work.changes import read_confirmed_change
from incident_commander.cli.work.failure import CommandError, ExitCode
from incident_commander.cli.work.files import read_documents
from incident_commander.cli.work.session import CommandContext
from incident_commander.decisions._fix_proposals.request import FixRequest
from incident_commander.evidence.kube import fields
from incident_commander.evidence.trim import LAST_APPLIED
from incident_commander.ports import Object

_CHECK = re.compile(r"(?P<query>.*\S)\s*(?P<operator>[<>=!]=|[<>])\s*(?P<threshold>-?[0-9.]+)", re.DOTALL)


@dataclass(frozen=True, slots=True, kw_only=True)
class FixArguments:
    """The arguments that describe the fix."""

    target: str = ""
    patch: str | None = None
    patch_file: Path | None = None
    patch_type: str | None = None
    files: Sequence[Path] = ()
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


async def build_request(ctx: CommandContext, fix: FixArguments, options: Options) -> FixRequest:
    """Combine the arguments into one request. As with kubectl, a namespace in the files becomes the command's."""
    objects = [item for path in fix.files for doc in _read(path) for item in fields.items(doc, "items") or [doc]]
    namespaces = {
        name for name in (options.namespace, *(fields.text(o, "metadata", "namespace") for o in objects)) if name
    }
    if len(namespaces) > 1:
        raise build_usage_error(f"a fix has one namespace, but -n and -f name {' and '.join(sorted(namespaces))}")
    ctx.namespace = next(iter(namespaces), ctx.namespace)
    request = _convert_objects(objects)
    steps = request["steps"]
    for change_id in fix.reverts:
        version = (await read_confirmed_change(ctx, change_id, options.operator_namespace))[0].version
        steps.append({"target": f"{version.kind.kind}/{version.name}", "revert": change_id})
    if fix.target or fix.patch or fix.patch_file or fix.patch_type or fix.action or fix.parameters:
        steps.append(_build_target_step(fix))
    steps += [{"target": target, "action": ActionName.RESTART_ROLLOUT} for target in fix.restarts]
    if not steps:
        raise build_usage_error("there is no change: pass KIND/NAME with -p or --action, or -f, --revert or --restart")
    request["reason"] = fix.reason.strip() or request.get("reason") or ("Preview" if options.dry_run else "")
    if not request["reason"]:
        raise build_usage_error("the fix has no reason", "explain it to the approver with --reason")
    request["incident"] = fix.incident or request.get("incident")
    request["checks"] = [*request["checks"], *(_parse_check(n, text) for n, text in enumerate(fix.checks, 1))]
    try:
        return FixRequest.model_validate(request)
    except ValidationError as error:
        first = error.errors()[0]
        path = "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in first["loc"])
        raise build_usage_error(f"{path[1:]}: {first['msg'].removeprefix('Value error, ')}") from None


def _read(path: Path) -> list[Any]:
    try:
        documents = [document for document in read_documents(path) if document is not None]
    except CommandError as error:
        raise CommandError(error.operation, error.problem, "pass a valid YAML or JSON file", ExitCode.USAGE) from None
    if not documents:
        raise build_usage_error(f"{path} is empty")
    return documents


def _convert_objects(objects: Sequence[Object]) -> Object:
    """Return the request for manifests, or for a FixProposal. The client sets the name and the author."""
    if not any(fields.text(obj, "kind") == FIX_PROPOSAL.kind for obj in objects):
        return {"steps": [_build_manifest_step(obj) for obj in objects], "checks": []}
    spec = {"steps": [], "checks": [], **fields.mapping(objects[0], "spec")}
    if len(objects) > 1 or not isinstance(spec["steps"], list) or not isinstance(spec["checks"], list):
        raise build_usage_error("a FixProposal must be the only object in -f, and its steps and checks must be lists")
    spec["steps"] = [
        {**fields.mapping(step), "target": "/".join(fields.text(step, "target", key) for key in ("kind", "name"))}
        for step in spec["steps"]
    ]
    return {key: value for key, value in spec.items() if key not in ("author", "withdrawn")}


def _build_manifest_step(obj: Object) -> Object:
    """Return the step for a manifest, without the bookkeeping that ``kubectl get`` includes."""
    kind, name = fields.text(obj, "kind"), fields.text(obj, "metadata", "name")
    if not kind or not name:
        raise build_usage_error("an object in -f has no kind or metadata.name", "pass a patch with --patch-file")
    meta = {key: value for key, value in obj["metadata"].items() if key != "managedFields"}
    if annotations := fields.mapping(meta, "annotations"):
        meta["annotations"] = {key: value for key, value in annotations.items() if key != LAST_APPLIED}
    manifest = {key: value for key, value in obj.items() if key != "status"} | {"metadata": meta}
    return {"target": f"{kind}/{name}", "patch": manifest, "patchType": PatchType.MANIFEST}


def _build_target_step(fix: FixArguments) -> Object:
    patches = [*filter(None, [fix.patch]), *(_read(fix.patch_file) if fix.patch_file else [])]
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

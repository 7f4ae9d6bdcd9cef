"""Keep credentials out of FixProposals, which every reader of the namespace's Incidents can see."""

import json
from contextlib import suppress
from typing import Any

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.outbound import redact
from incident_commander._facts.redaction.trim import LAST_APPLIED
from incident_commander._fixes.actions.patch.document import parse_patch
from incident_commander._fixes.actions.patch.text import parse_edits
from incident_commander._processes.user_requests.errors import InvalidRequest
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FixProposalSpec, PatchType, ProposedStep
from incident_commander.errors import Forbidden, NotFound, Refusal

_SECRET_ADVICE = (
    "if a Helm upgrade changed it, propose the action RollbackHelmRelease on the workload; otherwise change it with"
    " your own tools"
)


async def screen_fix(cluster: Cluster, namespace: str, spec: FixProposalSpec) -> FixProposalSpec:
    """Refuse steps and checks with a credential or a redaction marker. The reason may quote logs, and is redacted."""
    for number, step in enumerate(spec.steps, 1):
        where, text = f"step {number} ({step.target.kind}/{step.target.name})", step.patch or "{}"
        if step.target.kind == kinds.SECRET.kind:
            raise InvalidRequest(f"{where} changes a Secret", _SECRET_ADVICE, "")
        live = await _read_referenced_target(cluster, namespace, step)
        is_edit = step.patch_type is PatchType.TEXT
        patch = _parse(where, text, live, is_edit=is_edit)
        if not isinstance(patch, dict | list):
            raise InvalidRequest(f"{where}: the patch is not an object or a list", "check its quoting", "")
        _parse(where, fields.text(patch, "metadata", "annotations", LAST_APPLIED), live)
        comments = _list_comments(text)
        has_operations = isinstance(patch, list) and not is_edit
        parts = await _expand_operations(cluster, namespace, step, list(patch)) if has_operations else []
        for part in parts:  # Another operation may add the variable that a value refers to.
            _parse(where, json.dumps(part | {"patch": patch} if live else part, ensure_ascii=False), live)
        rest = {"data": step.parameters, "parameters": step.parameters, "comments": comments}
        _parse(where, json.dumps(rest, ensure_ascii=False))
    for number, check in enumerate(spec.checks, 1):
        _parse(f"check {number}", check.model_dump_json())
    return spec.model_copy(update={"reason": redact(spec.reason)})


async def _read_referenced_target(cluster: Cluster, namespace: str, step: ProposedStep) -> Object | None:
    """Return the target of a patch that may refer to its variables, if the proposer can read it."""
    kind = kinds.find_kind_by_name(step.target.kind)
    if kind and "$(" in (step.patch or ""):
        with suppress(Forbidden, NotFound):
            return kind.body(**await cluster.get(kind, namespace, step.target.name))
    return None


def _list_comments(text: str) -> list[str]:
    """Return whatever may be a YAML comment. Parsing drops comments, but they would be stored."""
    try:
        json.loads(text)
    except ValueError:
        return [line.partition("#")[2] for line in text.splitlines() if "#" in line]
    return []


def _parse(where: str, text: str, live: Object | None = None, *, is_edit: bool = False) -> Any:
    try:
        document = parse_patch(text, live)
        if is_edit:
            parse_edits(document)
    except Refusal as refusal:
        raise InvalidRequest(redact(f"{where}: {refusal}"), "nothing was stored; correct it and retry", "") from None
    return document


async def _expand_operations(
    cluster: Cluster, namespace: str, step: ProposedStep, operations: list[Any]
) -> list[Object]:
    """Nest each JSON Patch value under its path. A variable that is addressed by index gets its live name."""
    kind = kinds.find_kind_by_name(step.target.kind)
    live = await cluster.get(kind, namespace, step.target.name) if kind else {}
    parts: list[Object] = []
    for operation in filter(lambda item: isinstance(item, dict), operations):
        path = [key.replace("~1", "/").replace("~0", "~") for key in fields.text(operation, "path").split("/")[1:]]
        parts.append(_nest(path or ["value"], operation.get("value"), live))
    return parts


def _nest(path: list[str], value: Any, live: Any) -> Any:
    if not path:
        return value
    children = {str(index): item for index, item in enumerate(live)} if isinstance(live, list) else fields.mapping(live)
    return {"name": fields.text(live, "name"), path[0]: _nest(path[1:], value, children.get(path[0]))}

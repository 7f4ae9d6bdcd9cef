"""Keep credentials out of FixProposals, which every reader of the namespace's Incidents can see."""

from __future__ import annotations

import json
from contextlib import suppress
from typing import Any

import yaml

from incident_commander.api import kinds
from incident_commander.api._fix_proposal import FixProposalSpec, ProposedStep
from incident_commander.bundles.mixed import ObjectLoader
from incident_commander.decisions.errors import InvalidRequest
from incident_commander.evidence.kube import fields
from incident_commander.evidence.redaction.markers import list_redacted_fields
from incident_commander.evidence.redaction.objects import redact_object
from incident_commander.evidence.redaction.outbound import redact
from incident_commander.evidence.redaction.redactor import Redactor
from incident_commander.ports import Cluster, Object

_REDACTOR = Redactor(keep_emails=True)
_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


class ContainsCredential(InvalidRequest):
    """The fix would store a credential."""


class ContainsRedactionMarker(InvalidRequest):
    """The fix would overwrite a value with the marker that hid it."""


async def screen_fix(cluster: Cluster, namespace: str, spec: FixProposalSpec) -> FixProposalSpec:
    """Refuse steps and checks with a credential or a redaction marker. The reason may quote logs, and is redacted."""
    for number, step in enumerate(spec.steps, 1):
        where = f"step {number} ({step.target.kind}/{step.target.name})"
        if step.target.kind == kinds.SECRET.kind:
            raise ContainsCredential(f"{where} changes a Secret", "change Secrets with your own tools", "")
        _refuse_credentials(where, {"parameters": step.parameters})
        patch = _parse_patch(where, step.patch or "{}")
        for part in [patch] if isinstance(patch, dict) else await _expand_operations(cluster, namespace, step, patch):
            _refuse_credentials(where, part)
        # Parsing drops comments, but they are stored.
        _refuse_credentials(where, {"comments": [line.partition("#")[2] for line in (step.patch or "").splitlines()]})
    for number, check in enumerate(spec.checks, 1):
        _refuse_credentials(f"check {number}", check.to_json())
    return spec.model_copy(update={"reason": redact(spec.reason)})


def _refuse_credentials(where: str, content: Object) -> None:
    if marked := list_redacted_fields(content):
        advice = "the marker is not the real value; send a patch that leaves this field out"
        raise ContainsRedactionMarker(f"{where} contains a redaction marker at {marked[0]}", advice, "")
    # As a ConfigMap, so that the keys of `data` are judged by name too.
    hidden = list_redacted_fields(redact_object(kinds.CONFIG_MAP, {**content, "binaryData": {}}, _REDACTOR))
    if hidden:
        advice = "nothing was stored; send a patch that leaves this field out, and keep the value in a Secret"
        raise ContainsCredential(f"{where} appears to contain a credential at {redact(hidden[0])}", advice, "")
    if last_applied := fields.text(content, "metadata", "annotations", _LAST_APPLIED):
        where = f"the last-applied annotation in {where}"
        manifest = _parse_patch(where, last_applied)
        _refuse_credentials(where, manifest if isinstance(manifest, dict) else {"items": manifest})


def _parse_patch(where: str, text: str) -> Object | list[Any]:
    with suppress(yaml.YAMLError, RecursionError, TypeError, ValueError):
        if not any(isinstance(event, yaml.AliasEvent) for event in yaml.parse(text, Loader=ObjectLoader)):
            patch = json.loads(json.dumps(yaml.load(text, Loader=ObjectLoader)))  # noqa: S506 - a SafeLoader
            if isinstance(patch, dict | list):
                return patch
    raise InvalidRequest(f"{where} is not a YAML or JSON patch", "correct its syntax", "")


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
    return [*parts, {"operations": operations}]


def _nest(path: list[str], value: Any, live: Any) -> Any:
    if not path:
        return value
    children = {str(index): item for index, item in enumerate(live)} if isinstance(live, list) else fields.mapping(live)
    return {"name": fields.text(live, "name"), path[0]: _nest(path[1:], value, children.get(path[0]))}

"""Tools that read Kubernetes objects and Events."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Annotated, Any

from pydantic import Field

from incident_agents.investigation.scope import CLUSTER_KINDS, Scope, format_moment
from incident_agents.investigation.tools.tool import Moment, Name, Rows, Search, has_name, list_source_gaps, list_unread
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import Model
from incident_commander.api.names import GROUP
from incident_commander.errors import Forbidden, InvalidPayload
from incident_commander.evidence.bookkeeping import is_own
from incident_commander.evidence.citing import cite_event
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.redaction.names import holds_secret
from incident_commander.evidence.redaction.objects import redact_object
from incident_commander.evidence.redaction.redactor import Redactor
from incident_commander.evidence.redaction.settings import HIDDEN_VALUE, mask_field
from incident_commander.evidence.trim import event_time, is_well_formed
from incident_commander.ports import Extended, Object

_MAX_PODS = 6
_MAX_OBJECTS = 50
_MAX_INLINE_LENGTH = 400
_NOISE = frozenset(
    {"uid", "resourceVersion", "terminationMessagePath", "terminationMessagePolicy", "containerID", "imageID", "images"}
)
_SHORT_NAMES = {
    "cj": "cronjob",
    "cm": "configmap",
    "deploy": "deployment",
    "ds": "daemonset",
    "hpa": "horizontalpodautoscaler",
    "ing": "ingress",
    "netpol": "networkpolicy",
    "no": "node",
    "pdb": "poddisruptionbudget",
    "po": "pod",
    "pvc": "persistentvolumeclaim",
    "rs": "replicaset",
    "sa": "serviceaccount",
    "sts": "statefulset",
    "svc": "service",
}


class WorkloadRow(Model):
    """A workload's status, with its unhealthy pods first."""

    object: str
    healthy: bool | None
    status: str
    image: str
    pods: list[str]


class FieldRow(Model):
    """A field of an object."""

    object: str
    field: str
    value: str


class EventRow(Model):
    """A Kubernetes Event."""

    time: str
    object: str
    reason: str
    count: int
    message: str
    type: str = ""


async def list_workloads(scope: Scope, name: Name = "") -> Rows[WorkloadRow]:
    """List workloads, unhealthy first, with each pod's node, IP, readiness, restarts and last exit."""
    rows = []
    for workload in scope.case.workloads:
        if scope.includes(workload.ref) and has_name(workload.ref, name):
            listed = [_describe_pod(pod) for pod in sorted(workload.pods, key=pods.is_ready)]
            if len(listed) > _MAX_PODS:
                listed[_MAX_PODS:] = [f"and {len(listed) - _MAX_PODS} more"]
            health = workload.health
            rows.append(
                WorkloadRow(
                    object=workload.ref,
                    healthy=health.healthy,
                    status=health.message,
                    image=workload.image,
                    pods=listed,
                )
            )
    wanted = (kinds.POD, kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET)
    unread = [kind.resource for kind in wanted if kind.resource in scope.case.evidence.partial]
    return Rows(sorted(rows, key=lambda row: row.healthy is True), gaps=list_source_gaps(scope, *unread))


def _describe_pod(pod: Object) -> str:
    state = "Ready" if pods.is_ready(pod) else f"{pods.phase(pod)}, not ready"
    where = f"{fields.text(pod, 'status', 'podIP')} on {fields.text(pod, 'spec', 'nodeName') or 'no node'}".strip()
    parts = [f"{fields.name(pod)}: {state}, {where}, created {format_moment(fields.created(pod))}"]
    for container in pods.containers(pod):
        details = [container.waiting, f"{container.restarts} restarts" if container.restarts else ""]
        if termination := container.termination():
            last = termination[1]
            details.append(f"exit {last.get('exitCode')} {last.get('reason', '')} at {last.get('finishedAt', '')}")
        elif container.restarts:
            details.append("exit reason not in the status (see kube_pod_container_status_last_terminated_reason)")
        if any(details):
            parts.append(f"{container.name}: {', '.join(filter(None, details))}")
    return "; ".join(parts)


async def get_objects(
    scope: Scope,
    kind: Annotated[str, Field(max_length=100, description="For example Deployment, ConfigMap or Node.")] = "",
    name: Name = "",
    contains: Search = "",
) -> Rows[FieldRow]:
    """Read the fields of Kubernetes objects. Without a kind, list which objects exist.

    `contains` filters by field path or value. Secrets cannot be read, and settings that may be secret are masked.
    """
    if not kind:
        return _list_inventory(scope, name)
    resolved = await _resolve_kind(scope, kind)
    listed = await scope.sources.cluster.list(resolved, scope.namespace if resolved.namespaced else None)
    objects = [obj for obj in listed if is_well_formed(obj) and not is_own(resolved, obj)]
    matches = [obj for obj in objects if has_name(fields.name(obj), name)]
    matches = [obj for obj in matches if fields.name(obj) == name.rpartition("/")[2]] or matches
    rows = []
    for obj in matches[:_MAX_OBJECTS]:
        masked = mask_field([], redact_object(resolved, obj, Redactor()))
        ref = reference({**obj, "kind": resolved.kind})
        for key in sorted(masked.keys() - {"apiVersion", "kind"}, key=lambda key: (key == "metadata", key)):
            rows += [
                FieldRow(object=ref, field=path, value=text) for path, text in _flatten(key, _prune(key, masked[key]))
            ]
    # Searching unredacted text would reveal a secret one character at a time.
    rows = [row for row in scope.scrubber.scrub(rows) if contains.lower() in f"{row.field} {row.value}".lower()]
    names = ", ".join(map(fields.name, matches or objects))
    gaps = [f"only {_MAX_OBJECTS} of {len(matches)} objects were read"] if len(matches) > _MAX_OBJECTS else []
    return Rows(rows, f"existing: {names}" if names and len(matches) != 1 else "", gaps, is_sample=True)


def _list_inventory(scope: Scope, name: str) -> Rows[FieldRow]:
    rows = []
    for resource, objects in scope.case.evidence.objects.items():
        visible = [obj for obj in objects if scope.includes(reference(obj)) and has_name(reference(obj), name)]
        if visible and resource not in (kinds.SECRET.resource, kinds.EVENT.resource):
            rows.append(FieldRow(object=visible[0]["kind"], field="names", value=", ".join(map(fields.name, visible))))
    return Rows(rows, gaps=list_source_gaps(scope, *scope.case.evidence.partial))


async def _resolve_kind(scope: Scope, name: str) -> Kind:
    wanted, cluster = _SHORT_NAMES.get(name.lower(), name.lower()), scope.sources.cluster

    def is_wanted(kind: Kind) -> bool:
        return wanted in (kind.kind.lower(), kind.plural, kind.resource)

    kind = next(filter(is_wanted, kinds.ALL), None)
    if kind is None and isinstance(cluster, Extended):
        kind = next(filter(is_wanted, await cluster.custom_kinds()), None)
    if kind is None:
        raise InvalidPayload("kind", "is unknown; omit it to list the kinds that exist")
    if kind == kinds.SECRET or kind.group == GROUP or not (kind.namespaced or kind in CLUSTER_KINDS):
        raise Forbidden(f"{kind.resource} are outside the scope of an investigation")
    return kind


def _prune(key: str, value: Any) -> Any:
    """Drop bookkeeping fields, and hide strings under secret names, which custom resources have anywhere."""
    if isinstance(value, dict):
        return {k: _prune(k, child) for k, child in value.items() if k not in _NOISE and child is not None}
    if isinstance(value, list):
        return [_prune(key, child) for child in value]
    return HIDDEN_VALUE if isinstance(value, str) and key != "key" and holds_secret(key, value) else value


def _flatten(path: str, value: Any) -> Iterator[tuple[str, str]]:
    """Yield a value on one line if it is short, otherwise its parts."""
    text = _format_inline(value)
    if len(text) <= _MAX_INLINE_LENGTH:
        yield path, text
    elif isinstance(value, dict):
        for key, child in value.items():
            yield from _flatten(f"{path}.{key}", child)
    elif isinstance(value, list):
        for index, child in enumerate(value):
            yield from _flatten(f"{path}[{fields.text(child, 'name') or index}]", child)
    else:
        lines = [line.strip() for line in text.splitlines()]
        for start in range(0, len(lines), 8):
            yield f"{path} line {start + 1}", " ".join(lines[start : start + 8])


def _format_inline(value: Any) -> str:
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key}: {_format_inline(child)}" for key, child in value.items()) + "}"
    if isinstance(value, list):
        return f"[{', '.join(map(_format_inline, value))}]"
    return value if isinstance(value, str) else json.dumps(value, default=str)


async def list_events(scope: Scope, name: Name = "", since: Moment = None, until: Moment = None) -> Rows[EventRow]:
    """List Kubernetes Events, warnings first and then newest first. `name` selects the involved object."""
    start, end = scope.clamp(since, until)
    evidence, rows = scope.case.evidence, []
    events = evidence.list_objects(kinds.EVENT)
    for event in sorted(events, key=lambda event: (event.get("type") == "Warning", event_time(event)), reverse=True):
        cited, at = cite_event(event), fields.parse_moment(event_time(event))
        if scope.includes(cited.ref) and has_name(cited.ref, name) and (not at or start <= min(at, scope.end) <= end):
            count = fields.integer(event, "series", "count") or fields.integer(event, "count") or 1
            rows.append(
                EventRow(
                    time=format_moment(at),
                    object=cited.ref,
                    reason=cited.path,
                    count=count,
                    message=cited.value,
                    type=fields.text(event, "type"),
                )
            )
    return Rows(rows, gaps=list_unread(scope, kinds.EVENT))

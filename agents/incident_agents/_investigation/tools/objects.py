"""Tools that read Kubernetes objects and Events."""

import json
from collections.abc import Iterator
from typing import Annotated, Any

from pydantic import Field

from incident_agents._diagnosis.workload import Workload
from incident_agents._investigation.backends import list_backends
from incident_agents._investigation.scope import CLUSTER_KINDS, Scope, format_moment
from incident_agents._investigation.tools.analysis import find_symptoms
from incident_agents._investigation.tools.support.error_rates import (
    ErrorRate,
    find_request_failures,
    measure_error_rates,
)
from incident_agents._investigation.tools.support.masking import mask
from incident_agents._investigation.tools.tool import (
    Moment,
    Name,
    Rows,
    Search,
    has_name,
    list_source_gaps,
    list_unread,
)
from incident_commander._core.ports import Extended, Object
from incident_commander._facts.collect.gaps import Gap
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.bookkeeping import is_own
from incident_commander._facts.redaction.objects import redact_object
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.redaction.trim import event_time, is_well_formed
from incident_commander._facts.snapshot.citing import cite_event
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.text.phrases import format_duration
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import Model
from incident_commander.api.names import GROUP
from incident_commander.errors import ClusterError, Forbidden, InvalidPayload

_HEALTHY_CAVEAT = "healthy only means ready pods and no detected errors; requests may still fail (4xx, or at a proxy)"
_MAX_PODS = 6
_MAX_OBJECTS = 50
_MAX_INLINE_LENGTH = 400
_NOISE = frozenset(
    {"uid", "resourceVersion", "terminationMessagePath", "terminationMessagePolicy", "containerID", "imageID", "images"}
)
_RBAC_KINDS = (kinds.ROLE, kinds.ROLE_BINDING, kinds.CLUSTER_ROLE, kinds.CLUSTER_ROLE_BINDING)
_ASKER_KINDS = (*_RBAC_KINDS, kinds.NAMESPACE, kinds.VALIDATING_WEBHOOK, kinds.MUTATING_WEBHOOK, kinds.API_SERVICE)
"""Kinds that an Incident's readers may not be allowed to see."""
_UNSEARCHED_KINDS = (*_ASKER_KINDS, kinds.SECRET, kinds.EVENT, kinds.POD, kinds.REPLICA_SET, kinds.CONTROLLER_REVISION)
_FIRST_PAGE_ROUTINE_EVENTS = 5
_SHORT_NAMES = {
    "cj": "cronjob",
    "cm": "configmap",
    "deploy": "deployment",
    "ds": "daemonset",
    "hpa": "horizontalpodautoscaler",
    "ing": "ingress",
    "netpol": "networkpolicy",
    "no": "node",
    "ns": "namespace",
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
    ready: bool | None = None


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
    age: str = ""


async def list_workloads(scope: Scope, name: Name = "") -> Rows[WorkloadRow]:
    """List workloads, unhealthy first, with each pod's node, IP, readiness, restarts, last exit and recent errors.

    `ready` is Kubernetes' view. `healthy` is also false with a symptom or failing requests, and unset if unknown.
    """
    rows = []
    workloads = [w for w in scope.case.workloads if scope.includes(w.ref) and has_name(w.ref, name)]
    rates = await measure_error_rates(scope, [pod for workload in workloads for pod in workload.pods])
    failing = {pod for pod, rate in rates.items() if rate.is_failing}
    symptoms = {row.object: row.description for row in find_symptoms(scope) if not row.reported}
    outages = find_request_failures(scope)
    called = {ref for backend in list_backends(scope) if backend.callers for ref in backend.refs}
    for workload in workloads:
        members = sorted(workload.pods, key=lambda pod: (pods.is_ready(pod), fields.name(pod) not in failing))
        listed = [_describe_pod(pod, rates.get(fields.name(pod))) for pod in members]
        if len(listed) > _MAX_PODS:
            listed[_MAX_PODS:] = [f"and {len(listed) - _MAX_PODS} more"]
        problem = symptoms.get(workload.ref) if failing.isdisjoint(map(fields.name, members)) else "requests fail"
        if outage := outages.get(workload.ref):
            problem = outage.symptom.describe()
        is_measured = any(fields.name(pod) in rates for pod in members)
        healthy, status = _judge_health(workload, problem, is_called=workload.ref in called, is_measured=is_measured)
        rows.append(
            WorkloadRow(
                object=workload.ref,
                healthy=healthy,
                ready=workload.health.healthy,
                status=status,
                image=workload.image,
                pods=listed,
            )
        )
    wanted = (kinds.POD, kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET)
    unread = [kind.resource for kind in wanted if kind.resource in scope.case.evidence.partial]
    note = _HEALTHY_CAVEAT if any(row.healthy for row in rows) else ""
    rows.sort(key=lambda row: (False, None, True).index(row.healthy))
    return Rows(rows, note, gaps=list_source_gaps(scope, *unread))


def _judge_health(
    workload: Workload, problem: str | None, *, is_called: bool, is_measured: bool
) -> tuple[bool | None, str]:
    """Return the health and its description. Kubernetes also calls a stopped or hanging workload available."""
    health = workload.health
    if not health.healthy:
        return False if problem else health.healthy, health.message
    if problem:
        return False, f"{health.message}, but {problem}"
    if fields.value(workload.object, "spec", "replicas") == 0:
        return False if is_called else None, f"{health.message}: scaled to zero, so it serves nothing"
    if is_called and not is_measured:
        return None, f"{health.message}, but no requests were observed; see its callers' logs"
    return True, health.message


def _describe_pod(pod: Object, rate: ErrorRate | None) -> str:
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
    return "; ".join([*parts, rate.text] if rate else parts)


async def get_objects(
    scope: Scope,
    kind: Annotated[str, Field(max_length=100, description="For example Deployment, ConfigMap or Node.")] = "",
    name: Name = "",
    contains: Search = "",
) -> Rows[FieldRow]:
    """Search the fields and status of objects. For a whole spec, use read_manifests.

    `contains` filters by field path or value. Without a kind, it searches the namespace's objects other than pods;
    without either, list which exist. Secrets cannot be read, and settings that may be secret are masked.
    """
    if not kind:
        return await _search_namespace(scope, name, contains) if contains else _list_inventory(scope, name)
    return await _search_kind(scope, await resolve_kind(scope, kind), name, contains)


async def _search_namespace(scope: Scope, name: str, contains: str) -> Rows[FieldRow]:
    """Search each kind with objects in the namespace, except those that only repeat a workload or its status."""
    rows, gaps = list[FieldRow](), list[str]()
    for kind in dict.fromkeys([kinds.CONFIG_MAP, *_list_local_kinds(scope)]):
        try:
            result = await _search_kind(scope, kind, name, contains)
        except ClusterError as error:
            gaps.append(Gap(str(error), [kind.resource], is_forbidden=isinstance(error, Forbidden)))
        else:
            rows += result.rows
            gaps += [f"{kind.resource}: {gap}" for gap in result.gaps]
    return Rows(rows, "pods, ReplicaSets, RBAC and cluster-scoped objects need a kind", gaps, is_sample=True)


def _list_local_kinds(scope: Scope) -> Iterator[Kind]:
    for objects in scope.case.evidence.objects.values():
        obj = next((obj for obj in objects if fields.namespace(obj) == scope.namespace), None)
        kind = kinds.find_kind(fields.text(obj, "apiVersion"), fields.text(obj, "kind")) if obj else None
        if kind is not None and kind not in _UNSEARCHED_KINDS and kind.group != GROUP:
            yield kind


async def _search_kind(scope: Scope, resolved: Kind, name: str, contains: str) -> Rows[FieldRow]:
    cluster = scope.sources.cluster
    if resolved == kinds.NAMESPACE:
        listed = [await cluster.get(resolved, None, scope.namespace)]
    else:
        listed = await cluster.list(resolved, scope.namespace if resolved.namespaced else None)
    objects = [obj for obj in listed if is_well_formed(obj) and not is_own(resolved, obj)]
    matches = [obj for obj in objects if has_name(fields.name(obj), name)]
    matches.sort(key=fields.name)
    rows = []
    for obj in matches[:_MAX_OBJECTS]:
        masked = mask(scope, [], drop_noise(redact_object(resolved, obj, Redactor())))
        ref = reference({**obj, "kind": resolved.kind})
        for key in sorted(masked.keys() - {"apiVersion", "kind"}, key=lambda key: (key == "metadata", key)):
            rows += [FieldRow(object=ref, field=path, value=text) for path, text in _flatten(key, masked[key])]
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
    gaps = list_source_gaps(scope, *scope.case.evidence.partial)
    # An optional kind, such as HTTPRoute, is forbidden even where it is not installed.
    forbidden = [gap for gap in gaps if rows and Gap.of(gap).is_forbidden]
    note = ", ".join(source for gap in forbidden for source in Gap.of(gap).sources)
    return Rows(rows, note and f"no permission to list {note}", [gap for gap in gaps if gap not in forbidden])


async def resolve_kind(scope: Scope, name: str, *asker_kinds: Kind) -> Kind:
    """Return the named kind if it is in scope. An asker may also read ``asker_kinds``."""
    wanted, cluster = _SHORT_NAMES.get(name.lower(), name.lower()), scope.sources.cluster

    def is_wanted(kind: Kind) -> bool:
        return wanted in (kind.kind.lower(), kind.plural, kind.resource)

    kind = next(filter(is_wanted, kinds.ALL), None)
    if kind is None and isinstance(cluster, Extended):
        kind = next(filter(is_wanted, await cluster.custom_kinds()), None)
    if kind is None:
        raise InvalidPayload("kind", "is unknown; omit it to list the kinds that exist")
    if kind in (*_ASKER_KINDS, *asker_kinds):
        if not scope.sources.has_asker:
            raise Forbidden(f"{kind.resource} are read only for a user who has the permission")
    elif kind == kinds.SECRET or kind.group == GROUP or not (kind.namespaced or kind in CLUSTER_KINDS):
        raise Forbidden(f"{kind.resource} are outside the scope of an investigation")
    return kind


def drop_noise(value: Any) -> Any:
    """Drop bookkeeping fields, but no entry of a map whose keys users choose."""
    if isinstance(value, dict):
        return {
            key: child if key in ("data", "labels", "annotations", "selector") else drop_noise(child)
            for key, child in value.items()
            if key not in _NOISE and child is not None
        }
    return [drop_noise(child) for child in value] if isinstance(value, list) else value


def _flatten(path: str, value: Any) -> Iterator[tuple[str, str]]:
    """Yield a value on one line if it is short, otherwise its parts."""
    text = _format_inline(value)
    if len(text) <= _MAX_INLINE_LENGTH and "secret: {" not in text:  # A Secret volume would resemble a credential.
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
    ready_since = {
        reference(obj): fields.text(ready, "lastTransitionTime")
        for obj in (*evidence.list_objects(kinds.POD), *evidence.list_objects(kinds.NODE))
        if fields.text(ready := fields.condition(obj, "Ready"), "status") == "True"
    }
    events = evidence.list_objects(kinds.EVENT)
    for event in sorted(events, key=lambda event: (event.get("type") == "Warning", event_time(event)), reverse=True):
        cited, at = cite_event(event), fields.parse_moment(event_time(event))
        if scope.includes(cited.ref) and has_name(cited.ref, name) and (not at or start <= min(at, scope.end) <= end):
            count = fields.integer(event, "series", "count") or fields.integer(event, "count") or 1
            is_over = bool(at) and format_moment(at) <= ready_since.get(cited.ref, "")
            age = f"{format_duration(scope.end - min(at, scope.end))} ago" if at else "unknown"
            row = EventRow(
                time=format_moment(at),
                object=cited.ref,
                reason=cited.path,
                count=count,
                message=cited.value,
                type=fields.text(event, "type"),
                age=f"{age}, before it became ready" if is_over else age,
            )
            rows.append(row)
    first_page = len(rows) if name else sum(row.type == "Warning" for row in rows) + _FIRST_PAGE_ROUTINE_EVENTS
    return Rows(rows, gaps=list_unread(scope, kinds.EVENT), first_page_rows=first_page)

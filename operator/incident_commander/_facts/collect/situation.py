"""Read the objects that an action needs, directly from the API server.

The resolution agent, the voters and the executor share this function, so the same objects yield the same steps.
"""

import asyncio
from collections.abc import Collection, Coroutine, Sequence
from contextlib import suppress
from typing import Any

from incident_commander._core.ports import ChangeHistory, Cluster, Immediate, Object, Version
from incident_commander._core.ports.job_runs import JobRun, WorkloadRecords, read_workload_records
from incident_commander._facts.changes.rescalings import may_be_manually_scaled
from incident_commander._facts.collect.narrowing import format_exclusion, select_skippable
from incident_commander._facts.collect.scope import VOTER_SCOPE
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.listing import format_selector
from incident_commander._facts.kube.mounts import Source, get_sources, pod_spec, read_by, skip_identical_replicas
from incident_commander._facts.kube.ownership import (
    MAX_OWNER_DEPTH,
    Objects,
    Owner,
    find_controller,
    list_claims,
    selects,
)
from incident_commander._facts.kube.pods import exposes_port
from incident_commander._facts.kube.revisions import list_revisions
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.kube.storage import list_stateful_services
from incident_commander._facts.metrics.queues.bindings import Origin
from incident_commander._facts.metrics.queues.producers import list_consumed, select_producers
from incident_commander._facts.metrics.service.profiles import read_profiles
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander._facts.workloads.dependants import WORKLOAD_KINDS, Dependant, find_clients, find_producers
from incident_commander._facts.workloads.graph.declared import list_declared_names
from incident_commander._facts.workloads.job_runs import summarise_job, summarise_job_pods
from incident_commander._facts.workloads.possible_calls import list_mentioned_hosts
from incident_commander._facts.workloads.situation import Situation
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_commander.api.blast_radius import Dependency
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import ANNOTATION_OFFER, GROUP
from incident_commander.errors import Forbidden, NotFound, NotRecorded

REVISION_KINDS: dict[str, Kind] = {
    "Deployment": kinds.REPLICA_SET,
    "Rollout": kinds.REPLICA_SET,
    "StatefulSet": kinds.CONTROLLER_REVISION,
    "DaemonSet": kinds.CONTROLLER_REVISION,
}
_RELATED_KINDS: dict[str, tuple[Kind, ...]] = {
    **{kind: (history, kinds.SERVICE, kinds.NETWORK_POLICY) for kind, history in REVISION_KINDS.items()},
    **dict.fromkeys(("ConfigMap", "Ingress", "HTTPRoute"), (*WORKLOAD_KINDS, kinds.SERVICE)),
    **dict.fromkeys(("Service", "NetworkPolicy", "ResourceQuota", "LimitRange"), WORKLOAD_KINDS),
    "PersistentVolumeClaim": WORKLOAD_KINDS,
}
"""Kinds listed in the target's namespace, by target kind."""
_KINDS_WITH_CLIENTS = ("ConfigMap", "Service", "Ingress", "HTTPRoute")
"""Kinds besides workloads whose change reaches callers, which a ServiceProfile may declare."""
_REVERTIBLE_KINDS = (
    kinds.CONFIG_MAP,
    kinds.SERVICE,
    kinds.HORIZONTAL_POD_AUTOSCALER,
    kinds.CRON_JOB,
    kinds.INGRESS,
    kinds.HTTP_ROUTE,
)
"""Kinds that RevertChange supports, in addition to scaled workloads."""
_READABLE_KINDS = frozenset({*VOTER_SCOPE.kinds, *_REVERTIBLE_KINDS, kinds.ROLLOUT})
"""Kinds that the planner, voters and executor may read. Requesting others would add denials to the audit log."""
_SCALABLE = frozenset({"Deployment", "StatefulSet", "ReplicaSet"})
_RUNS_PODS = frozenset({"Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Job", "Rollout"})
_MAX_CALLER_CONFIG_MAPS = 32
_CLUSTER_CA = "kube-root-ca.crt"
"""Projected into every pod, and maintained by Kubernetes."""


_ListRequest = Coroutine[Any, Any, list[Object]]


async def read_situation(
    cluster: Cluster,
    target: TargetRef,
    changes: ChangeHistory | None = None,
    *,
    with_config: bool = False,
    with_callers: bool = True,
    trust_templates: bool = False,
    with_custom: bool = False,
    with_job_templates: bool = False,
    for_restore: bool = False,
    with_producers: bool = True,
    with_new_jobs: bool = False,
) -> Situation:
    """Read the target and its related objects. ``changes`` is the change journal, if there is one.

    ``with_config`` also reads the pods' ConfigMaps; that permission comes with the RevertChange action. Raises
    ``NotFound`` if the target or its kind does not exist, and propagates any other ``ClusterError``, because an action
    must never be computed from partial data.

    Finding a workload's callers takes all pods of its namespace. Without ``with_callers``, the result is enough to
    compute a step, but not its blast radius. In a large namespace, ``trust_templates`` skips the pods of Deployments
    whose templates mention none of its Services. That misses an address that an admission webhook injects.

    A custom resource is read only ``with_custom``, because the permission exists only for kinds that the chart lists.
    ``for_restore`` reads the versions of any kind, and takes a deleted target from the change journals.
    ``with_new_jobs`` adds the Jobs that began too recently to be in the journals.
    """
    kind = kinds.find_kind(target.api_version, target.kind)
    if kind is None or (kind not in _READABLE_KINDS and kind.group != GROUP):
        custom = kinds.custom_kind(target.api_version, target.kind) if with_custom else None
        return await _read_custom_resource(cluster, custom, target) if custom else _build_metadata_only(target, kind)
    obj, is_deleted = await _read_target(cluster, kind, target, changes if for_restore else None)
    namespace = target.namespace
    history = REVISION_KINDS.get(target.kind)
    selector = None if with_callers and history is not None else format_selector(obj)
    requests: dict[Kind, _ListRequest] = {
        related_kind: cluster.list(related_kind, namespace, labels=selector if related_kind == history else None)
        for related_kind in _RELATED_KINDS.get(target.kind, ())
    }
    if (history is not None and with_callers) or target.kind in _KINDS_WITH_CLIENTS:
        requests[kinds.SERVICE_PROFILE] = read_profiles(cluster, namespace)
    defers_pods = trust_templates and with_callers and history == kinds.REPLICA_SET
    if target.kind in _RUNS_PODS and not defers_pods:
        requests[kinds.POD] = cluster.list(kinds.POD, namespace, labels=selector)
    if target.kind == "Pod":
        requests |= {kinds.POD: _read_siblings(cluster, obj), kinds.SERVICE: cluster.list(kinds.SERVICE, namespace)}
    if target.kind == "Node":
        node_pods = cluster.list(kinds.POD, fields=f"spec.nodeName={target.name}")
        requests |= {kinds.NODE: cluster.list(kinds.NODE), kinds.POD: node_pods}
    if target.kind == "PersistentVolumeClaim":
        requests[kinds.STORAGE_CLASS] = _read_storage_class(cluster, obj)
    if namespace is not None and kind.namespaced:
        requests |= _request_namespaced_objects(cluster, target, with_job_templates)
    responses = await _run_requests(cluster, requests.values())
    ancestors = await _read_owners(cluster, obj)
    related = {requested.resource: items for requested, items in zip(requests, responses, strict=True)}
    callers: list[Dependant] = []
    skipped = await _select_non_callers(cluster, obj, related, with_config) if defers_pods else []
    if defers_pods:
        related[kinds.POD.resource] = await cluster.list(kinds.POD, namespace, labels=format_exclusion(skipped))
    other_backends = await _read_other_backends(cluster, obj, related) if kind == kinds.DEPLOYMENT else []
    unfiltered = dict(related)
    if history is not None:
        callers = await _read_callers(cluster, obj, related, skipped, with_config) if with_callers else []
        related[history.resource] = _select_owned(related[history.resource], [obj])
    if target.kind in _RUNS_PODS:
        owners = [obj, *related.get(kinds.REPLICA_SET.resource, [])]
        related[kinds.POD.resource] = _select_owned(related[kinds.POD.resource], owners)
    for owner_kind, owner in ancestors:
        related[owner_kind.resource] = [*related.get(owner_kind.resource, []), owner]
    resize = target.kind == "Pod" and await cluster.offers(kinds.POD, "resize")
    revertible = for_restore or kind in _REVERTIBLE_KINDS or (target.kind in _SCALABLE and may_be_manually_scaled(obj))
    versions = await _read_versions(changes, kind, obj) if changes is not None and revertible else None
    sources = [source for source in get_sources(obj) if source[1] != _CLUSTER_CA]
    specs = [pod_spec(obj), *(pod_spec(revision.template) for revision in list_revisions(obj, related))]
    specs += [pod_spec(version.content) for version in versions or () if for_restore and version.content]
    read = [{source for source in read_by(spec) if source[1] != _CLUSTER_CA} for spec in specs]
    all_sources = sorted(read[0].union(*read), key=lambda source: source[1])
    # With Kustomize or immutable ConfigMaps, an edit arrives as a ConfigMap with a new name.
    switched = {name for other in read for _, name in read[0] ^ other}
    configs = await read_config_maps(cluster, namespace, all_sources) if with_config else {}
    config_maps = [config for k, name in sources if k == kinds.CONFIG_MAP and (config := configs.get(name))]
    secrets = await _read_secret_versions(changes, namespace, all_sources) if changes is not None else {}
    members = related[kinds.POD.resource] if target.kind == "StatefulSet" else []
    uid = fields.text(obj, "metadata", "uid")
    records = await read_workload_records(changes, uid, namespace or "") if history else WorkloadRecords({})
    is_listed = history is not None and with_callers
    new_jobs = await _read_new_jobs(cluster, namespace, records) if is_listed and with_new_jobs else []
    unfiltered[kinds.CONFIG_MAP.resource] = config_maps
    is_scaler = with_callers and kind == kinds.HORIZONTAL_POD_AUTOSCALER
    scaled = build_target_ref(ancestors[0][1]) if is_scaler and ancestors else None
    return Situation(
        target=obj,
        is_deleted=is_deleted,
        scale_target=await read_situation(cluster, scaled, changes, with_config=with_config, with_callers=False)
        if scaled
        else None,
        revision_records=records.revisions,
        job_history=records.jobs,
        job_runs=[*summarise_job_pods(unfiltered[kinds.POD.resource]), *new_jobs] if is_listed else (),
        producers=await _read_producers(cluster, obj, unfiltered, with_config) if is_listed and with_producers else (),
        related=related,
        resize_offered=resize,
        versions=versions,
        callers=callers,
        other_backends=other_backends,
        stateful_services=list_stateful_services(unfiltered),
        config_maps=[kinds.CONFIG_MAP.body(metadata=config["metadata"]) for config in config_maps],
        config_versions={
            fields.name(config): await _read_versions(changes, kinds.CONFIG_MAP, config) or ()
            for config in config_maps
            if changes is not None
        },
        switched_config={name: fields.strings(c, "data") for name, c in configs.items() if c and name in switched},
        secret_edits={name: version.at for name, version in secrets.items() if (kinds.SECRET, name) in sources},
        config_keys={
            name: {*fields.mapping(c, "data"), *fields.mapping(c, "binaryData")} for name, c in configs.items() if c
        },
        cordoned_nodes=await _read_cordoned_nodes(cluster, obj),
        missing_objects=[
            *(f"ConfigMap/{name}" for name, config in configs.items() if config is None),
            *(f"Secret/{name}" for name, version in secrets.items() if not version.digest),
            *await _read_missing_claims(cluster, namespace, [*specs, *map(pod_spec, members)]),
        ],
    )


async def _read_target(
    cluster: Cluster, kind: Kind, target: TargetRef, changes: ChangeHistory | None
) -> tuple[Object, bool]:
    """Return the live target or, if both journals recorded its deletion, its last manifest and True."""
    try:
        return kind.body(**await cluster.get(kind, target.namespace if kind.namespaced else None, target.name)), False
    except NotFound:
        versions = await changes.versions(kind, target.namespace, target.name) if changes is not None else ()
        if len(versions) < 2 or versions[0].digest:
            raise
    content = versions[1].content or {}
    identity = {"namespace": target.namespace, "name": target.name, "uid": versions[0].uid}
    return kind.body(**content | {"metadata": fields.mapping(content, "metadata") | identity}), True


async def _read_custom_resource(cluster: Cluster, kind: Kind, target: TargetRef) -> Situation:
    resource = kind.body(**await cluster.get(kind, target.namespace, target.name))
    lists = await _run_requests(cluster, [cluster.list(listed, target.namespace) for listed in WORKLOAD_KINDS])
    return Situation(resource, {listed.resource: items for listed, items in zip(WORKLOAD_KINDS, lists, strict=True)})


def _list_own_services(workload: Object, listed: Objects) -> list[Object]:
    labels = fields.strings(workload, "spec", "template", "metadata", "labels")
    return [s for s in listed[kinds.SERVICE.resource] if selects(fields.strings(s, "spec", "selector"), labels)]


async def _read_other_backends(cluster: Cluster, deployment: Object, listed: Objects) -> list[Object]:
    """Return the other Deployments with ready pods that every Service of this one also sends traffic to."""
    services = _list_own_services(deployment, listed)
    ports = [port.get("targetPort") for service in services for port in fields.items(service, "spec", "ports")]
    names = {
        owner.name
        for other in (listed[kinds.REPLICA_SET.resource] if services else ())
        if fields.integer(other, "status", "readyReplicas") and (owner := find_controller(other))
        if owner.kind == kinds.DEPLOYMENT.kind and owner.name != fields.name(deployment)
        if len(_list_own_services(other, {kinds.SERVICE.resource: services})) == len(services)
        if all(exposes_port(fields.mapping(other, "spec", "template"), port) for port in ports if isinstance(port, str))
    }
    others = await cluster.list(kinds.DEPLOYMENT, fields.namespace(deployment)) if names else []
    return [kinds.DEPLOYMENT.body(**other) for other in others if fields.name(other) in names]


async def _select_non_callers(cluster: Cluster, workload: Object, listed: Objects, with_config: bool) -> list[Object]:
    """Return the ReplicaSets whose pods can be skipped, because their settings mention no Service of the workload."""
    replica_sets = listed[kinds.REPLICA_SET.resource]
    own = set(map(fields.name, _select_owned(replica_sets, [workload])))
    others = [o for o in replica_sets if fields.integer(o, "status", "replicas") and fields.name(o) not in own]
    if not select_skippable(others, replica_sets) or _is_declared_callee(workload, listed):
        return []
    names = set(map(fields.name, _list_own_services(workload, listed)))
    config_maps = await _read_caller_config(cluster, workload, others) if names and with_config else []
    topology = Topology({kinds.CONFIG_MAP.resource: config_maps})
    return select_skippable([o for o in others if names.isdisjoint(list_mentioned_hosts(o, topology))], replica_sets)


async def _read_callers(
    cluster: Cluster, workload: Object, listed: Objects, skipped: Sequence[Object], with_config: bool
) -> list[Dependant]:
    """Return the workload's callers. Controllers are listed only if a pod or a ServiceProfile shows a call."""
    services, is_declared = _list_own_services(workload, listed), _is_declared_callee(workload, listed)
    if not services and not is_declared:
        return []
    distinct_pods = list(skip_identical_replicas(listed[kinds.POD.resource], _identify_pod_group))
    if with_config:
        config_maps = await _read_caller_config(cluster, workload, distinct_pods, skipped)
        listed = {**listed, kinds.CONFIG_MAP.resource: config_maps}
    sample = {**listed, kinds.POD.resource: distinct_pods}
    if not is_declared and not find_clients(services, sample, Dependency.CALLER):
        return []
    missing = [kind for kind in WORKLOAD_KINDS if kind.resource not in listed]
    lists = await _run_requests(cluster, [cluster.list(kind, fields.namespace(workload)) for kind in missing])
    objects = {**listed, **{kind.resource: items for kind, items in zip(missing, lists, strict=True)}}
    return find_clients(services, objects, Dependency.CALLER, workloads={reference(workload)})


async def _read_producers(cluster: Cluster, workload: Object, listed: Objects, with_config: bool) -> list[Dependant]:
    """Return the producers of a worker. Controllers are listed only if a pod or a ServiceProfile shows one."""
    if not (consumed := list_consumed(workload, listed)):
        return []
    replica_sets = [o for o in listed.get(kinds.REPLICA_SET.resource, ()) if fields.integer(o, "status", "replicas")]
    distinct_pods = skip_identical_replicas(listed[kinds.POD.resource], _identify_pod_group)
    sample = [*(kinds.REPLICA_SET.body(**o) for o in replica_sets), *(kinds.POD.body(**o) for o in distinct_pods)]
    if with_config and any(binding.origin is not Origin.METRICS for binding in consumed):
        config_maps = [*listed[kinds.CONFIG_MAP.resource], *await _read_caller_config(cluster, workload, sample)]
        listed = {**listed, kinds.CONFIG_MAP.resource: config_maps}
    is_declared = any(fields.items(o, "spec", "queues") for o in listed.get(kinds.SERVICE_PROFILE.resource, ()))
    others = (
        o for o in sample if not matches_selector(_get_pod_labels(o), fields.mapping(workload, "spec", "selector"))
    )
    if not is_declared and not select_producers(consumed, others, listed):
        return []
    missing = [kind for kind in WORKLOAD_KINDS if kind.resource not in listed]
    lists = await _run_requests(cluster, [cluster.list(kind, fields.namespace(workload)) for kind in missing])
    return find_producers(consumed, {**listed, **{k.resource: items for k, items in zip(missing, lists, strict=True)}})


def _get_pod_labels(obj: Object) -> dict[str, str]:
    return fields.strings(obj, "spec", "template", "metadata", "labels") or fields.strings(obj, "metadata", "labels")


def _is_declared_callee(workload: Object, listed: Objects) -> bool:
    """Return True if a ServiceProfile may declare a call to the workload or to one of its Services."""
    declared = list_declared_names(listed.get(kinds.SERVICE_PROFILE.resource, ()))
    return bool(declared) and not declared.isdisjoint(
        map(fields.name, (workload, *_list_own_services(workload, listed)))
    )


async def read_config_maps(
    cluster: Cluster, namespace: str | None, sources: Sequence[Source]
) -> dict[str, Object | None]:
    """Return the readable ConfigMaps by name, with None for each that does not exist."""
    config_maps: dict[str, Object | None] = {}
    for kind, name in sources:
        if kind == kinds.CONFIG_MAP:
            try:
                config_maps[name] = kind.body(**await cluster.get(kind, namespace, name))
            except NotFound:
                config_maps[name] = None
            except Forbidden:
                continue
    return config_maps


async def _read_missing_claims(cluster: Cluster, namespace: str | None, specs: Sequence[Object]) -> list[str]:
    """Return the claims that a new pod cannot mount. A deleted claim remains only until its pods stop."""
    names = {name for spec in specs for name in list_claims({"spec": spec})}
    try:
        claims = await cluster.list(kinds.PERSISTENT_VOLUME_CLAIM, namespace) if names else []
    except Forbidden:
        return []
    usable = {
        fields.name(claim)
        for claim in claims
        if not fields.text(claim, "metadata", "deletionTimestamp") and fields.text(claim, "status", "phase") != "Lost"
    }
    return [f"PersistentVolumeClaim/{name}" for name in sorted(names - usable)]


async def _read_cordoned_nodes(cluster: Cluster, workload: Object) -> list[str]:
    """Return the cordoned nodes, for a workload that stops a pod before its replacement is scheduled."""
    strategy = fields.mapping(workload, "spec", "strategy")
    has_no_surge = strategy.get("type") == "Recreate" or fields.value(strategy, "rollingUpdate", "maxSurge") in (
        0,
        "0%",
    )
    if has_no_surge or fields.text(workload, "kind") == "StatefulSet":
        with suppress(Forbidden):
            return [fields.name(node) for node in await cluster.list(kinds.NODE, fields="spec.unschedulable=true")]
    return []


async def _read_caller_config(
    cluster: Cluster, workload: Object, readers: Sequence[Object], skipped: Sequence[Object] = ()
) -> list[Object]:
    """Return the ConfigMaps that other workloads read at start. The executor may get ConfigMaps, but not list them.

    Those of ``skipped`` ReplicaSets are not read but use up the limit, so that skipping never reveals more callers.
    """
    sources, unread = (
        {source for obj in objects for source, at_start in get_sources(obj).items() if at_start}
        for objects in (readers, skipped)
    )
    foreign = (sources | unread) - set(get_sources(workload))
    names = sorted(name for kind, name in foreign if kind == kinds.CONFIG_MAP)[:_MAX_CALLER_CONFIG_MAPS]
    wanted = [source for name in names if (source := (kinds.CONFIG_MAP, name)) not in unread]
    return list(filter(None, (await read_config_maps(cluster, fields.namespace(workload), wanted)).values()))


async def _read_secret_versions(
    changes: ChangeHistory, namespace: str | None, sources: Sequence[Source]
) -> dict[str, Version]:
    """Return the newest version of each Secret, if the change journal covers Secrets."""
    edits = {}
    for kind, name in sources:
        if kind == kinds.SECRET:
            with suppress(Forbidden):
                if versions := await changes.versions(kind, namespace, name):
                    edits[name] = versions[0]
    return edits


async def _read_versions(changes: ChangeHistory, kind: Kind, obj: Object) -> Sequence[Version] | None:
    """Return an object's versions from the change journal, or None if access is forbidden."""
    try:
        return await changes.versions(kind, fields.namespace(obj) or None, fields.name(obj))
    except Forbidden:
        return None


def _build_metadata_only(target: TargetRef, known: Kind | None) -> Situation:
    """Build a metadata-only Situation for a kind that no action supports, such as a Secret or custom resource."""
    kind = known or kinds.custom_kind(target.api_version, target.kind)
    if kind is None:
        raise NotFound(f"{target}: kind {target.kind} of {target.api_version} is not supported by this operator")
    metadata = {"name": target.name, "namespace": target.namespace, "uid": target.uid}
    return Situation(target=kind.body(metadata={key: value for key, value in metadata.items() if value}), related={})


async def _run_requests(cluster: Cluster, requests: Collection[_ListRequest]) -> list[list[Object]]:
    """Run list requests concurrently, or sequentially for a cluster adapter that responds immediately."""
    if not isinstance(cluster, Immediate):
        return await asyncio.gather(*requests)
    try:
        return [await request for request in requests]
    finally:
        for request in requests:
            request.close()  # requests after a failed one were never awaited


def _request_namespaced_objects(
    cluster: Cluster, target: TargetRef, with_job_templates: bool
) -> dict[Kind, _ListRequest]:
    """Request the autoscalers, disruption budgets and Job templates that may apply to the target."""
    requests: dict[Kind, _ListRequest] = {}
    if target.kind in _SCALABLE:
        requests[kinds.HORIZONTAL_POD_AUTOSCALER] = _read_autoscalers(cluster, target)
    requests[kinds.POD_DISRUPTION_BUDGET] = cluster.list(kinds.POD_DISRUPTION_BUDGET, target.namespace)
    if with_job_templates and target.kind in (*REVISION_KINDS, "Pod"):
        requests[kinds.CRON_JOB] = _read_job_templates(cluster, target.namespace)
    return requests


async def _read_new_jobs(cluster: Cluster, namespace: str | None, records: WorkloadRecords) -> list[JobRun]:
    """Return the unfinished Jobs that the journals, which watch them, have not recorded yet."""
    recorded = {run.name for run in records.jobs.runs}
    with suppress(Forbidden):
        jobs = await cluster.list(kinds.JOB, namespace) if records.jobs.complete_since else []
        return [run for run in map(summarise_job, jobs) if run and run.ended_at is None and run.name not in recorded]
    return []


async def _read_job_templates(cluster: Cluster, namespace: str | None) -> list[Object]:
    """Return the CronJobs that are offered as custom fixes. No other action needs access to them."""
    with suppress(Forbidden, NotRecorded):
        listed = await cluster.list(kinds.CRON_JOB, namespace)
        return [obj for obj in listed if fields.text(obj, "metadata", "annotations", ANNOTATION_OFFER)]
    return []


async def _read_autoscalers(cluster: Cluster, target: TargetRef) -> list[Object]:
    """Return the HorizontalPodAutoscalers that scale the target."""
    return [
        hpa
        for hpa in await cluster.list(kinds.HORIZONTAL_POD_AUTOSCALER, target.namespace)
        if (ref := hpa.get("spec", {}).get("scaleTargetRef", {})).get("kind") == target.kind
        and ref.get("name") == target.name
    ]


async def _read_owners(cluster: Cluster, obj: Object) -> list[tuple[Kind, Object]]:
    """Read the object's chain of controllers, or an HPA's scale target, since users put labels there.

    The chain stops at an owner that does not exist.
    """
    owners: list[tuple[Kind, Object]] = []
    ref = _parent_reference(obj)
    while ref is not None and len(owners) < MAX_OWNER_DEPTH:
        kind = kinds.find_kind(ref.api_version, ref.kind)
        if kind is None or not kind.namespaced:
            break  # a static pod is owned by its Node
        try:
            owner = await cluster.get(kind, fields.namespace(obj), ref.name)
        except NotFound:
            break
        owner = kind.body(**owner)
        owners.append((kind, owner))
        ref = find_controller(owner)
    return owners


def _parent_reference(obj: Object) -> Owner | None:
    """Return a reference to the object's controller or, for an HPA, to its scale target."""
    scaled = fields.mapping(obj, "spec", "scaleTargetRef")
    if fields.text(obj, "kind") == "HorizontalPodAutoscaler" and scaled:
        return Owner(fields.text(scaled, "apiVersion"), fields.text(scaled, "kind"), fields.text(scaled, "name"), "")
    return find_controller(obj)


async def _read_storage_class(cluster: Cluster, claim: Object) -> list[Object]:
    name = fields.text(claim, "spec", "storageClassName")
    if not name:
        return []
    try:
        return [await cluster.get(kinds.STORAGE_CLASS, None, name)]
    except NotFound:
        return []


async def _read_siblings(cluster: Cluster, pod: Object) -> list[Object]:
    """Return all pods of the pod's controller, including the pod itself."""
    meta = pod["metadata"]
    owner = next((o for o in meta.get("ownerReferences", []) if o.get("controller")), None)
    if owner is None:
        return [pod]
    return [
        p
        for p in await cluster.list(kinds.POD, meta.get("namespace"))
        if any(o.get("uid") == owner["uid"] for o in p["metadata"].get("ownerReferences", []))
    ]


def _select_owned(objects: Sequence[Object], owners: Sequence[Object]) -> list[Object]:
    """Return the objects whose controller is one of ``owners``."""
    uids = {owner["metadata"].get("uid") for owner in owners}
    return [o for o in objects for ref in _get_owner_references(o) if ref.get("uid") in uids and ref.get("controller")]


def _identify_pod_group(pod: Object) -> object:
    """Return a pod's owners. Ownerless pods are grouped by phase, because a finished one is no caller."""
    return _get_owner_references(pod) or fields.text(pod, "status", "phase")


def _get_owner_references(obj: Object) -> Sequence[Object]:
    return obj["metadata"].get("ownerReferences") or ()

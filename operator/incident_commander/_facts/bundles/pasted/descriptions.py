"""Reconstruction of objects from ``kubectl describe`` output.

The forms are those of
https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/kubectl/pkg/describe/describe.go
"""

import re
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted import applications, releases
from incident_commander._facts.bundles.pasted.configuration import (
    parse_budget,
    parse_conditions,
    parse_data,
    parse_namespace,
    parse_service_account,
    parse_storage_class,
)
from incident_commander._facts.bundles.pasted.containers import (
    access_modes,
    parse_container,
    parse_number,
    parse_status,
    parse_volume,
)
from incident_commander._facts.bundles.pasted.events import parse_described_event
from incident_commander._facts.bundles.pasted.networks import (
    build_ingress_address,
    list_backend_services,
    parse_endpoint_slice,
    parse_endpoints,
    parse_ingress,
    parse_ingress_class,
    parse_network_policy,
)
from incident_commander._facts.bundles.pasted.times import normalise_timestamp
from incident_commander._facts.bundles.pasted.tree import Node, build_tree, parse_table
from incident_commander._facts.bundles.pasted.unstructured import parse_custom_object
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

_COUNTED = re.compile(r"(\d+) ([a-z]+)")
_TOLERATION = re.compile(
    r"(?P<key>[^=:\s]+)?(?:=(?P<value>[^:\s]*))?(?::(?P<effect>\w+))?(?: ?(?P<exists>op=Exists))?"
    r"(?: for (?P<seconds>\d+)s)?"
)
_TAINT = re.compile(r"(?P<key>[^=:]+)(?:=(?P<value>[^:]*))?:(?P<effect>\w+)")
_ROW = re.compile(r"(?P<type>\S+)\s+(?P<status>True|False|Unknown)(?:\s+(?P<reason>\S+))?")


def parse_described_objects(
    lines: Sequence[str], requested_kind: Kind | None, name: str, namespace: str, at: datetime
) -> tuple[list[Object], str]:
    """Return the described object with its related objects and events, and the kind's name if it is unsupported.

    ``requested_kind`` and ``name`` come from the command and identify partial output. ``namespace`` is the default
    namespace, which older DaemonSet descriptions omit.
    """
    root = build_tree(lines)
    if (
        "Name" not in root
        and requested_kind is not None
        and name
        and any(node.key != "Events" for node in root.children)
    ):
        root = build_tree([f"Name: {name}", *lines])
    elif "Name" not in root and requested_kind is not None and name:
        involved = {
            **_type_meta(requested_kind),
            "metadata": {"name": name, "namespace": namespace if requested_kind.namespaced else ""},
        }
        return [parse_described_event(row, involved, at) for row in root.rows("Events")], ""
    obj = (
        applications.parse_details(root, lines)
        or releases.parse_status(root, namespace, at)
        or _parse_data_object(root, lines)
        or _parse_custom_resource(root, requested_kind)
        or _parse_built_in(root, requested_kind)
    )
    if obj is None:
        return [], requested_kind.kind if requested_kind is not None else root["Kind"] or "unrecognised format"
    kind = kinds.find_kind(obj["apiVersion"], obj["kind"]) or requested_kind
    if kind.namespaced if kind is not None else "Namespace" not in root:
        obj["metadata"].setdefault("namespace", namespace)
    return [
        obj,
        *_lease(root),
        *_extract_backends(root, obj),
        *(parse_described_event(row, obj, at) for row in root.rows("Events")),
    ], ""


def _parse_custom_resource(root: Node, requested: Kind | None) -> Object | None:
    """Parse a generic field-by-field description, using the requested kind if the header is missing."""
    if (
        requested is not None
        and requested not in _READERS
        and "API Version" not in root
        and not _KIND_BY_FIELD.keys() & root.keys()
    ):
        return parse_custom_object(root, _parse_metadata(root), (requested.api_version, requested.kind))
    return parse_custom_object(root, _parse_metadata(root), (root["API Version"], root["Kind"]))


def _parse_data_object(root: Node, lines: Sequence[str]) -> Object | None:
    """Parse a ConfigMap or Secret, whose data could be mistaken for fields of another kind."""
    if "====" not in lines:
        return None
    above = build_tree(lines[: lines.index("====")])
    kind = kinds.SECRET if "Type" in above else kinds.CONFIG_MAP
    return {**_type_meta(kind), "metadata": _parse_metadata(root), **parse_data(lines)}


def _parse_built_in(root: Node, requested: Kind | None) -> Object | None:
    """Parse ``kubectl describe`` output for a built-in kind, or return None if the kind is unsupported."""
    kind = _detect_kind(root) or requested
    if kind is None or kind not in _READERS:
        return None
    body = _READERS[kind](root)
    metadata = _parse_metadata(root) | body.pop("metadata", {})
    return {**_type_meta(kind), "metadata": metadata, **body}


def _lease(root: Node) -> list[Object]:
    """Return the kubelet's Lease from a Node description."""
    renewed = normalise_timestamp(root.at("Lease")["RenewTime"]) if "Lease" in root else None  # type: ignore[index]
    if renewed is None:
        return []
    metadata = {"name": root["Name"], "namespace": "kube-node-lease"}
    return [{**_type_meta(kinds.LEASE), "metadata": metadata, "spec": {"renewTime": renewed}}]


def _extract_backends(root: Node, obj: Object) -> list[Object]:
    """Return the Endpoints shown in a Service description, or the Services shown in an Ingress description."""
    if obj["kind"] == kinds.INGRESS.kind:
        scope = {"namespace": obj["metadata"].get("namespace", "")}
        return [
            {**_type_meta(kinds.SERVICE), "metadata": {"name": name, **scope}} for name in list_backend_services(root)
        ]
    if obj["kind"] != kinds.SERVICE.kind or "Endpoints" not in root or "API Version" in root:
        return []
    parts = [node.value.partition(" ")[0].split(",") for node in root.children if node.key == "Endpoints"]
    subsets = []
    for part in parts:
        pairs = [address.rpartition(":") for address in part if ":" in address]
        if pairs:
            ports = [{"port": parse_number(pairs[0][2])}]
            subsets.append({"addresses": [{"ip": host.strip("[]")} for host, _, _ in pairs], "ports": ports})
    return [{**_type_meta(kinds.ENDPOINTS), "metadata": dict(obj["metadata"]), "subsets": subsets}]


def _type_meta(kind: Kind) -> Object:
    return {"apiVersion": kind.api_version, "kind": kind.kind}


def _detect_kind(root: Node) -> Kind | None:
    """Detect the kind from a field that is unique to it."""
    detected = next((kind for key, kind in _KIND_BY_FIELD.items() if key in root), None)
    if detected is None and root["Status"] in ("Active", "Terminating") and "Namespace" not in root:
        return kinds.NAMESPACE
    if detected is None and "PodSelector" in (root.at("Spec") or root):
        return kinds.NETWORK_POLICY
    return detected or (kinds.RESOURCE_QUOTA if _quota_rows(root) else None)


_KIND_BY_FIELD = {
    "StrategyType": kinds.DEPLOYMENT,
    "Update Strategy": kinds.STATEFUL_SET,
    "Desired Number of Nodes Scheduled": kinds.DAEMON_SET,
    "Pods Statuses": kinds.JOB,
    "Concurrency Policy": kinds.CRON_JOB,
    "Pods Status": kinds.REPLICA_SET,
    "QoS Class": kinds.POD,
    "Non-terminated Pods": kinds.NODE,
    "System Info": kinds.NODE,
    "Reclaim Policy": kinds.PERSISTENT_VOLUME,
    "Access Modes": kinds.PERSISTENT_VOLUME_CLAIM,
    "Session Affinity": kinds.SERVICE,
    "Max replicas": kinds.HORIZONTAL_POD_AUTOSCALER,
    "Ingress Class": kinds.INGRESS,
    "Default backend": kinds.INGRESS,
    "Min available": kinds.POD_DISRUPTION_BUDGET,
    "Max unavailable": kinds.POD_DISRUPTION_BUDGET,
    "Provisioner": kinds.STORAGE_CLASS,
    "Subsets": kinds.ENDPOINTS,
    "AddressType": kinds.ENDPOINT_SLICE,
    "Image pull secrets": kinds.SERVICE_ACCOUNT,
    "Containers": kinds.POD,
    "Roles": kinds.NODE,
    "Controller": kinds.INGRESS_CLASS,
}


def _parse_metadata(root: Node) -> Object:
    metadata: Object = {"name": root["Name"], "labels": _pairs(root, "Labels")}
    if namespace_name := root["Namespace"]:
        metadata["namespace"] = namespace_name
    notes = [node for node in root.get_children("Annotations") if node.key]
    first = root.at("Annotations")
    if first is not None and first.value and (match := re.match(r"([\w./-]+): ?(.*)", first.value)):
        metadata["annotations"] = {match[1]: match[2]} | {node.key: node.value for node in notes}
    if created := normalise_timestamp(root["CreationTimestamp"]) or normalise_timestamp(root["Start Time"]):
        metadata["creationTimestamp"] = created
    if owner := root["Controlled By"]:
        metadata["ownerReferences"] = [_owner(owner)]
    return metadata


def _owner(reference: str) -> Object:
    """Convert ``Kind/name`` to a controller owner reference."""
    kind, _, name = reference.partition("/")
    known = next((candidate for candidate in kinds.ALL if candidate.kind == kind), None)
    return {"apiVersion": known.api_version if known else "", "kind": kind, "name": name, "controller": True}


def _pairs(node: Node, key: str) -> dict[str, str]:
    """Parse ``key=value`` pairs separated by newlines or commas."""
    pairs = [part for line in node.get_lines(key) for part in line.split(",")]
    return {name: value for name, equals, value in (pair.partition("=") for pair in pairs) if equals}


def _pod_spec(node: Node) -> Object:
    """Build a pod spec from the ``kubectl describe`` output of a pod or pod template."""
    spec: Object = {"containers": [parse_container(child) for child in node.get_children("Containers")]}
    if "Init Containers" in node:
        spec["initContainers"] = [parse_container(child) for child in node.get_children("Init Containers")]
    if account := node["Service Account"]:
        spec["serviceAccountName"] = account
    if volumes := [parse_volume(child) for child in node.get_children("Volumes") if child.key]:
        spec["volumes"] = volumes
    if selector := _pairs(node, "Node-Selectors"):
        spec["nodeSelector"] = selector
    if tolerations := [_parse_toleration(text) for text in node.get_lines("Tolerations")]:
        spec["tolerations"] = tolerations
    return spec


def _parse_toleration(text: str) -> Object:
    match = _TOLERATION.fullmatch(text)
    if match is None:
        return {}
    toleration = {key: match[key] for key in ("key", "value", "effect") if match[key]}
    toleration["operator"] = "Exists" if match["exists"] else "Equal"
    return toleration | ({"tolerationSeconds": int(match["seconds"])} if match["seconds"] else {})


def _conditions(node: Node) -> list[Object]:
    """Parse the Conditions table of ``kubectl describe`` output."""
    rows = (_ROW.match(child.line.strip()) for child in node.get_children("Conditions"))
    return [{key: value for key, value in row.groupdict().items() if value} for row in rows if row is not None]


def _parse_pod(root: Node) -> Object:
    spec = _pod_spec(root)
    host = root["Node"].partition("/")[0]
    gates = [child.line.split()[0] for child in root.get_children("Readiness Gates")[1:]]
    pod_status: Object = {"phase": root["Status"].partition(" ")[0], "conditions": _conditions(root)}
    if root["Status"].startswith("Terminating"):
        pod_status["phase"] = "Running"
    for key, title in (("containerStatuses", "Containers"), ("initContainerStatuses", "Init Containers")):
        if statuses := [parsed for child in root.get_children(title) if (parsed := parse_status(child)) is not None]:
            pod_status[key] = statuses
    if not pod_status["phase"]:
        pod_status["phase"] = _phase(pod_status.get("containerStatuses", []))
    pod_status |= {key: root[title] for key, title in _POD_STATUS.items() if root[title]}
    if started := normalise_timestamp(root["Start Time"]):
        pod_status["startTime"] = started
    spec |= {"nodeName": host} if host else {}
    spec |= {"readinessGates": [{"conditionType": gate} for gate in gates]} if gates else {}
    return {"spec": spec, "status": pod_status}


_NOT_STARTED_REASONS = frozenset(("ContainerCreating", "PodInitializing", "ImagePullBackOff", "ErrImagePull"))


def _phase(statuses: Sequence[Object]) -> str:
    """Infer a pod's phase from its container statuses, or return an empty string."""
    waiting = [entry["state"].get("waiting", {}).get("reason") for entry in statuses]
    return "Pending" if _NOT_STARTED_REASONS.intersection(waiting) else "Running" if statuses else ""


_POD_STATUS = {"reason": "Reason", "message": "Message", "podIP": "IP"}


def _template(root: Node) -> Object:
    """Parse the Pod Template section of ``kubectl describe`` output."""
    node = root.at("Pod Template") or Node("", "", "")
    return {"metadata": {"labels": _pairs(node, "Labels")}, "spec": _pod_spec(node)}


def _workload(root: Node) -> Object:
    """Parse a workload's selector and pod template from ``kubectl describe`` output."""
    return {"selector": {"matchLabels": _pairs(root, "Selector")}, "template": _template(root)}


def _counts(text: str) -> dict[str, int]:
    """Parse counts such as ``2 desired | 2 updated | 0 available``."""
    return {word: parse_number(amount) for amount, word in _COUNTED.findall(text)}


def _parse_deployment(root: Node) -> Object:
    counts = _counts(root["Replicas"])
    observed: Object = {key: counts[word] for key, word in _DEPLOYMENT_COUNTS.items() if word in counts}
    observed["conditions"] = _conditions(root)
    spec = {**_workload(root), "replicas": counts.get("desired", 1), "strategy": {"type": root["StrategyType"]}}
    return {"spec": spec, "status": observed}


_DEPLOYMENT_COUNTS = {
    "replicas": "total",
    "updatedReplicas": "updated",
    "availableReplicas": "available",
    "readyReplicas": "available",
    "unavailableReplicas": "unavailable",
}


def _parse_replicated(root: Node) -> Object:
    """Parse a ReplicaSet or StatefulSet. Running pods are assumed ready until ``count_ready`` corrects that."""
    counts = _counts(root["Replicas"])
    total = counts.get("total", counts.get("current", 0))
    running = parse_number(root["Pods Status"])
    observed: Object = {"replicas": total, "readyReplicas": running, "availableReplicas": running}
    observed["conditions"] = _conditions(root)
    return {"spec": {**_workload(root), "replicas": counts.get("desired", 1)}, "status": observed}


def _parse_daemon_set(root: Node) -> Object:
    observed = {key: parse_number(root[title]) for key, title in _DAEMON_STATUS.items() if title in root}
    return {"spec": _workload(root), "status": observed}


_DAEMON_STATUS = {
    "desiredNumberScheduled": "Desired Number of Nodes Scheduled",
    "currentNumberScheduled": "Current Number of Nodes Scheduled",
    "updatedNumberScheduled": "Number of Nodes Scheduled with Up-to-date Pods",
    "numberAvailable": "Number of Nodes Scheduled with Available Pods",
    "numberReady": "Number of Nodes Scheduled with Available Pods",
    "numberMisscheduled": "Number of Nodes Misscheduled",
}


def _parse_job(root: Node) -> Object:
    counts = {word.lower(): parse_number(n) for n, word in re.findall(r"(\d+) (\w+)", root["Pods Statuses"])}
    observed: Object = {key: counts[key] for key in ("active", "succeeded", "failed") if key in counts}
    times = {
        "startTime": normalise_timestamp(root["Start Time"]),
        "completionTime": normalise_timestamp(root["Completed At"]),
    }
    observed |= {key: at for key, at in times.items() if at}
    if "completionTime" in observed:
        observed["conditions"] = [{"type": "Complete", "status": "True"}]
    spec: Object = {"template": _template(root)}
    spec |= {key: parse_number(root[title]) for key, title in _JOB_SPEC.items() if root[title]}
    return {"spec": spec, "status": observed}


_JOB_SPEC = {
    "parallelism": "Parallelism",
    "completions": "Completions",
    "backoffLimit": "Backoff Limit",
    "activeDeadlineSeconds": "Active Deadline Seconds",
}


def _parse_cron_job(root: Node) -> Object:
    spec = {
        "schedule": root["Schedule"],
        "concurrencyPolicy": root["Concurrency Policy"],
        "suspend": root["Suspend"] == "True",
        "jobTemplate": {"spec": {"template": _template(root)}},
    }
    last = normalise_timestamp(root["Last Schedule Time"])
    return {"spec": spec, "status": {"lastScheduleTime": last} if last else {}}


def _parse_node(root: Node) -> Object:
    taints = [match.groupdict("") for text in root.get_lines("Taints") if (match := _TAINT.fullmatch(text))]
    rows: Sequence[Mapping[str, str]] = root.rows("Conditions")
    observed: Object = {
        "conditions": [
            {
                "type": row.get("Type", ""),
                "status": row.get("Status", ""),
                "reason": row.get("Reason", ""),
                "message": row.get("Message", ""),
                "lastHeartbeatTime": normalise_timestamp(row.get("LastHeartbeatTime", "")) or "",
                "lastTransitionTime": normalise_timestamp(row.get("LastTransitionTime", "")) or "",
            }
            for row in rows
        ],
        "nodeInfo": {key: root.at("System Info")[title] for key, title in _SYSTEM.items()}  # type: ignore[index]
        if "System Info" in root
        else {},
    }
    for key, title in (("capacity", "Capacity"), ("allocatable", "Allocatable")):
        observed[key] = {child.key: child.value for child in root.get_children(title)}
    if total := re.match(r"\((\d{1,6}) in total", root["Non-terminated Pods"]):
        observed["allocated"] = {"pods": total[1]}  # computed by kubectl; not an API field
    return {"spec": {"taints": taints, "unschedulable": root["Unschedulable"] == "true"}, "status": observed}


_SYSTEM = {
    "kubeletVersion": "Kubelet Version",
    "containerRuntimeVersion": "Container Runtime Version",
    "osImage": "OS Image",
    "architecture": "Architecture",
}


def _parse_claim(root: Node) -> Object:
    modes = access_modes(root["Access Modes"])
    spec: Object = {"storageClassName": root["StorageClass"] or None, "volumeName": root["Volume"]}
    observed: Object = {"phase": root["Status"]}
    if modes:
        spec["accessModes"] = observed["accessModes"] = modes
    if size := root["Capacity"]:
        observed["capacity"] = {"storage": size}
        spec["resources"] = {"requests": {"storage": size}}
    return {"spec": {key: value for key, value in spec.items() if value}, "status": observed}


def _parse_volume(root: Node) -> Object:
    spec: Object = {"storageClassName": root["StorageClass"], "capacity": {"storage": root["Capacity"]}}
    spec["accessModes"] = access_modes(root["Access Modes"])
    spec["persistentVolumeReclaimPolicy"] = root["Reclaim Policy"]
    if claim := root["Claim"]:
        claim_namespace, _, name = claim.partition("/")
        spec["claimRef"] = {"namespace": claim_namespace, "name": name}
    return {"spec": spec, "status": {"phase": root["Status"], "message": root["Message"]}}


def _parse_service(root: Node) -> Object:
    ports: list[Object] = []
    for entry in root.children:
        if entry.key == "Port":
            name, _, port = entry.value.rpartition(" ")
            amount, _, protocol = port.partition("/")
            ports.append({"port": parse_number(amount), "protocol": protocol})
            if name.strip() not in ("", "<unset>"):
                ports[-1]["name"] = name.strip()
        elif entry.key == "TargetPort" and ports:
            target = entry.value.partition("/")[0]
            ports[-1]["targetPort"] = parse_number(target) if target.isdecimal() else target
    spec: Object = {"selector": _pairs(root, "Selector"), "type": root["Type"], "ports": ports}
    spec |= {key: root[title] for key, title in _SERVICE_SPEC.items() if root[title]}
    if root["Type"] != "LoadBalancer":
        return {"spec": spec}
    addresses = [
        build_ingress_address(entry.partition(" ")[0]) for entry in root["LoadBalancer Ingress"].split(", ") if entry
    ]
    return {"spec": spec, "status": {"loadBalancer": {"ingress": addresses} if addresses else {}}}


_SERVICE_SPEC = {
    "clusterIP": "IP",
    "externalTrafficPolicy": "External Traffic Policy",
    "internalTrafficPolicy": "Internal Traffic Policy",
}


def _parse_autoscaler(root: Node) -> Object:
    kind, _, name = root["Reference"].partition("/")
    counts = next((_counts(child.value) for child in root.children if child.key.endswith(" pods")), {})
    spec: Object = {key: parse_number(root[title]) for key, title in _REPLICA_BOUNDS.items() if root[title]}
    if name:
        scaled = _owner(f"{kind}/{name}").items()
        spec["scaleTargetRef"] = {key: value for key, value in scaled if key != "controller"}
    observed: Object = {"currentReplicas": counts.get("current", 0), "desiredReplicas": counts.get("desired", 0)}
    observed["conditions"] = parse_conditions(root.rows("Conditions"))
    return {"spec": spec, "status": observed}


_REPLICA_BOUNDS = {"minReplicas": "Min replicas", "maxReplicas": "Max replicas"}


def _quota_rows(root: Node) -> Sequence[Mapping[str, str]]:
    """Parse the Resource, Used and Hard columns of ``kubectl describe resourcequota`` output."""
    lines = [child.line for child in root.children]
    start = next((n for n, line in enumerate(lines) if line.split() == ["Resource", "Used", "Hard"]), len(lines))
    return parse_table(lines[start:])


def _parse_quota(root: Node) -> Object:
    rows = _quota_rows(root)
    hard, used = ({row["Resource"]: row.get(key, "") for row in rows} for key in ("Hard", "Used"))
    return {"spec": {"hard": hard}, "status": {"hard": hard, "used": used}}


_READERS: Mapping[Kind, Callable[[Node], Object]] = {
    kinds.POD: _parse_pod,
    kinds.DEPLOYMENT: _parse_deployment,
    kinds.REPLICA_SET: _parse_replicated,
    kinds.STATEFUL_SET: _parse_replicated,
    kinds.DAEMON_SET: _parse_daemon_set,
    kinds.JOB: _parse_job,
    kinds.CRON_JOB: _parse_cron_job,
    kinds.NODE: _parse_node,
    kinds.PERSISTENT_VOLUME_CLAIM: _parse_claim,
    kinds.PERSISTENT_VOLUME: _parse_volume,
    kinds.SERVICE: _parse_service,
    kinds.HORIZONTAL_POD_AUTOSCALER: _parse_autoscaler,
    kinds.RESOURCE_QUOTA: _parse_quota,
    kinds.INGRESS: parse_ingress,
    kinds.INGRESS_CLASS: parse_ingress_class,
    kinds.NETWORK_POLICY: parse_network_policy,
    kinds.ENDPOINTS: parse_endpoints,
    kinds.ENDPOINT_SLICE: parse_endpoint_slice,
    kinds.POD_DISRUPTION_BUDGET: parse_budget,
    kinds.STORAGE_CLASS: parse_storage_class,
    kinds.NAMESPACE: parse_namespace,
    kinds.SERVICE_ACCOUNT: parse_service_account,
}

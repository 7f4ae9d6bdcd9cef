"""Pods are evicted for exceeding a local storage limit, because of node pressure, or by a controller."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding, build_workload_finding
from incident_agents._diagnosis.node_faults.departures import find_pods_lost_with_node
from incident_agents._diagnosis.node_faults.node_signatures import format_node_remedy, match_node_error
from incident_agents._diagnosis.node_faults.removers import find_removed_workloads
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.explained_alerts import ended_at
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="evictions",
    causes={Cause.NODE_PRESSURE, Cause.REMOVED_BY_CONTROLLER, Cause.RESOURCE_LIMIT_REACHED},
    needs=Needs(events=True),
)

_STORAGE_LIMIT_PATTERNS = tuple(
    re.compile(pattern)
    for pattern in (
        r"ephemeral local storage usage exceeds the total limit of containers (?P<limit>[\w.]{1,32}?)\.?(?:\s|$)",
        r"Container (?P<container>\S{1,63}) exceeded its local ephemeral storage limit \"(?P<limit>[^\"]{1,32})\"",
        r"Usage of EmptyDir volume \"(?P<volume>[^\"]{1,63})\" exceeds the limit \"(?P<limit>[^\"]{1,32})\"",
    )
)
_NODE_LOW_ON_RESOURCE = re.compile(r"The node was low on resource: \[?(?P<resource>[\w-]{1,64})")
_OVER_REQUEST = re.compile(
    r"Container (?P<container>\S{1,63}) was using (?P<used>\S{1,32}), "
    r"(?:request is|which exceeds its request of) (?P<request>\w{1,32})"
)
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/eviction/helpers.go"""
_DU_LINE = re.compile(r"\s*(?P<count>\d+(?:\.\d+)?)(?P<unit>[KMGT]?)\s+(?P<folder>/\S{1,300}?)/?\s*$")
_UNITS = {"": 1, "K": 2**10, "M": 2**20, "G": 2**30, "T": 2**40}
_THRESHOLD = re.compile(r"Threshold quantity: (?P<least>\w{1,32})")
_MAX_THRESHOLD_TO_USAGE_RATIO = 10
"""A container that used less than a tenth of the eviction threshold did not exhaust the node."""
_CONDITIONS = {"memory": "MemoryPressure", "pids": "PIDPressure"}
"""Node conditions by exhausted resource. All other resources map to DiskPressure."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each exceeded storage limit, node under pressure and workload evicted by a controller."""
    yield from find_removed_workloads(case)
    yield from find_pods_lost_with_node(case)
    reported: set[tuple[str, str]] = set()
    nodes: dict[str, list[tuple[Workload, Object, Citation, str]]] = {}
    for workload in case.workloads:
        for pod in workload.pods:
            eviction = _find_eviction_message(case, pod)
            if eviction is None:
                continue
            message, citation = eviction
            for match in (
                match for pattern in _STORAGE_LIMIT_PATTERNS if (match := pattern.search(message)) is not None
            ):
                resource = "emptyDir" if "volume" in match.groupdict() else "ephemeralStorage"
                if (workload.ref, resource) not in reported:
                    reported.add((workload.ref, resource))
                    yield _build_pod_finding(workload, pod, resource, match, citation)
            node, shortage = fields.text(pod, "spec", "nodeName"), _NODE_LOW_ON_RESOURCE.search(message)
            if shortage is not None:
                nodes.setdefault(node, []).append((workload, pod, citation, shortage["resource"]))
    for name, evicted in nodes.items():
        yield _build_node_finding(case, name, evicted)


def _find_eviction_message(case: Case, pod: Object) -> tuple[str, Citation] | None:
    """Return and cite the kubelet's message about a recent eviction, from the pod's status or an event."""
    message = fields.text(pod, "status", "message")  # absent in kubectl table output
    if (
        message
        and fields.text(pod, "status", "reason") == "Evicted"
        and case.fresh(ended_at(pod) or fields.created(pod))
    ):
        return message, citing.cite_object(pod, "status.message")
    events = case.events(pod, "Evicted")
    return (fields.text(events[0], "message"), citing.cite_event(events[0])) if events else None


def _build_pod_finding(
    workload: Workload, pod: Object, resource: str, match: re.Match[str], citation: Citation
) -> Finding:
    """Build the finding for a pod evicted for exceeding a local storage limit."""
    groups = match.groupdict()
    storage = f"its volume {groups['volume']}" if groups.get("volume") else "its local storage"
    return build_workload_finding(
        Cause.RESOURCE_LIMIT_REACHED,
        workload,
        [pod],
        groups.get("container") or "",
        confidence=estimate(Basis.REPORTED),
        summary=f"pod {fields.name(pod)} was evicted: {storage} exceeds the limit of {groups['limit']}",
        evidence=[citation, citing.cite_object(pod, "status.reason")],
        facts={
            "resource": resource,
            "limit": groups["limit"],
            "remedy": f"Find what fills {storage} (logs, temporary files, caches) and clean it up, or raise the limit "
            f"({'sizeLimit' if resource == 'emptyDir' else 'ephemeral-storage'}).",
        },
    )


def _build_node_finding(case: Case, name: str, evicted: list[tuple[Workload, Object, Citation, str]]) -> Finding:
    """Build a NodePressure finding. If pasted evidence omits the node name, its object is the evicted workload."""
    resource = evicted[0][3]
    condition = _CONDITIONS.get(resource, "DiskPressure")
    node = case.find(kinds.NODE, "", name) or {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}
    node_label = f"node {name}" if name else "a node"
    victims = ", ".join(sorted({workload.ref for workload, *_ in evicted}))
    facts = {"node": name, "condition": condition, "reason": "Evicted"}
    candidates = ((workload, _match_heavy_consumer(citation.value)) for workload, _, citation, _ in evicted)
    consumer, usage = next((pair for pair in candidates if pair[1] is not None), (None, None))
    detail = ""
    if consumer is not None and usage is not None:
        detail = f"; container {usage['container']} used {usage['used']} and requests {usage['request']}"
        facts["remedy"] = Remedy(
            f"Raise the {resource} request of container {usage['container']} in {consumer.short_ref} to its usage "
            f"({usage['used']}), so that it is scheduled on a node with enough capacity.",
            target=consumer.short_ref,
        )
    elif (error := match_node_error(evicted[0][2].value)) is not None:
        facts["remedy"] = format_node_remedy(error, name)
    if (disk_consumer := _find_top_disk_consumer(case, name)) is not None:
        pod = f"{fields.namespace(disk_consumer)}/{fields.name(disk_consumer)}"
        detail += f"; pod {pod} accounts for most of the disk usage"
        facts["remedy"] = Remedy(
            f"Delete the unneeded files that pod {pod} wrote to the disk of {name}, then stop the pod or give it a "
            "dedicated volume.",
            names_consumer=True,
        )
    return build_object_finding(
        Cause.NODE_PRESSURE,
        node if name else evicted[0][0].object,
        confidence=estimate(Basis.REPORTED),
        summary=f"{node_label} ran out of {resource} and evicted pods of {victims}{detail}",
        evidence=tuple(citation for _, _, citation, _ in evicted[:4]),
        facts=facts,
        affected=[disk_consumer, *(affected for workload, pod, *_ in evicted for affected in (workload, pod))],
    )


def _match_heavy_consumer(message: str) -> re.Match[str] | None:
    """Match the container named in the eviction message, unless its usage is negligible compared with the
    threshold.
    """
    usage_match, threshold_match = _OVER_REQUEST.search(message), _THRESHOLD.search(message)
    if usage_match is None or threshold_match is None:
        return usage_match
    usage, threshold = (
        fields.quantity(m.groupdict(), key) for m, key in ((usage_match, "used"), (threshold_match, "least"))
    )
    return (
        usage_match
        if usage is None or threshold is None or usage * _MAX_THRESHOLD_TO_USAGE_RATIO >= threshold
        else None
    )


def _find_top_disk_consumer(case: Case, node: str) -> Object | None:
    """Return the pod with over half of all pods' disk usage on the node, according to ``du`` output in the
    evidence.
    """
    node_pods = [p for p in case.evidence.list_objects(kinds.POD) if fields.text(p, "spec", "nodeName") == node]
    owners = {folder: pod for pod in node_pods for folder in _pod_directories(pod)}
    usages = [
        (float(m["count"]) * _UNITS[m["unit"]], owners[folder])
        for note in case.evidence.notes
        for line in note.lines
        if (m := _DU_LINE.match(line)) is not None and (folder := m["folder"].rpartition("/pods/")[2]) in owners
    ]
    size, largest = max(usages, key=lambda entry: entry[0], default=(0.0, None))
    return largest if size > sum(size for size, _ in usages) / 2 else None


def _pod_directories(pod: Object) -> Iterator[str]:
    """Yield the pod's kubelet directory name (its UID) and, except for DaemonSet pods, its hostPath directories."""
    yield fields.text(pod, "metadata", "uid")
    if not any(owner.get("kind") == "DaemonSet" for owner in fields.items(pod, "metadata", "ownerReferences")):
        yield from (fields.text(v, "hostPath", "path").rstrip("/") for v in fields.items(pod, "spec", "volumes"))

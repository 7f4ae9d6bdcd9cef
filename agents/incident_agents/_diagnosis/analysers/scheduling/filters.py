"""A simulation of the scheduler's filters, used when its FailedScheduling message is unavailable.

Filters run in the order of the default profile, and each node reports its first failure in the scheduler's wording.
Unknowns (uncollected pods, storage driver limits, images) let a node pass. A rejection is therefore certain, but the
real scheduler may also have rejected a node that passes here.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from incident_agents._diagnosis.absence import is_known_absent
from incident_agents._diagnosis.analysers.scheduling.messages import CORDONED, Reason, parse_reason
from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, placement, pods
from incident_commander._facts.kube.ownership import list_claims
from incident_commander._facts.kube.resources import compute_request
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander.api import kinds

_REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


@dataclass(frozen=True, slots=True)
class Filtered:
    """The result of filtering. ``passed`` names the nodes that fail no simulated filter."""

    reasons: tuple[Reason, ...]
    passed: tuple[str, ...]


def run_filters(case: Case, pod: Object) -> Filtered:
    """Run the simulated filters for the pod against every node."""
    if (claim := _check_claims(case, pod)) is not None:
        return Filtered((claim,), ())
    rejections = {
        fields.name(node): next(_iter_rejections(case, pod, node), "")
        for node in case.evidence.list_objects(kinds.NODE)
    }
    reasons = (
        parse_reason(message, count) for message, count in Counter(filter(None, rejections.values())).most_common()
    )
    return Filtered(
        tuple(r for r in reasons if r is not None), tuple(node for node, message in rejections.items() if not message)
    )


def _check_claims(case: Case, pod: Object) -> Reason | None:
    """Return a reason if one of the pod's claims is missing, or is unbound and needs immediate binding."""
    namespace = fields.namespace(pod)
    for name in list_claims(pod):
        claim = case.find(kinds.PERSISTENT_VOLUME_CLAIM, namespace, name)
        if is_known_absent(case.evidence, kinds.PERSISTENT_VOLUME_CLAIM, namespace, name):
            return parse_reason(f'persistentvolumeclaim "{name}" not found', 0)
        class_ = case.find(kinds.STORAGE_CLASS, "", fields.text(claim, "spec", "storageClassName"))
        binds_late = fields.text(class_, "volumeBindingMode") == "WaitForFirstConsumer"
        if fields.text(claim, "status", "phase") == "Pending" and not binds_late:
            return parse_reason("pod has unbound immediate PersistentVolumeClaims", 0)
    return None


@cached_per_case
def _group_pods_by_node(case: Case) -> Mapping[str, Sequence[Object]]:
    """Return scheduled, non-terminal pods, keyed by node name."""
    placed = (
        p
        for p in case.evidence.list_objects(kinds.POD)
        if fields.text(p, "spec", "nodeName") and not pods.is_finished(p)
    )
    return group_by(placed, lambda pod: fields.text(pod, "spec", "nodeName"))


def _get_node_pods(case: Case, node: Object) -> Sequence[Object]:
    return _group_pods_by_node(case).get(fields.name(node), ())


def _iter_rejections(case: Case, pod: Object, node: Object) -> Iterator[str]:
    """Yield the reasons why the scheduler would reject the node for this pod, in its own wording."""
    cordon = {"key": CORDONED, "effect": "NoSchedule"}
    if fields.flag(node, "spec", "unschedulable") and not placement.tolerates(pod, cordon):
        yield "node(s) were unschedulable"
    for taint in fields.items(node, "spec", "taints"):
        if taint.get("effect") in ("NoSchedule", "NoExecute") and not placement.tolerates(pod, taint):
            yield f"node(s) had untolerated taint {{{fields.text(taint, 'key')}: {fields.text(taint, 'value')}}}"
    if not (placement.matches_node_selector(pod, node) and placement.matches_node_affinity(pod, node)):
        yield "node(s) didn't match Pod's node affinity/selector"
    if host_ports(pod) & {port for other in _get_node_pods(case, node) for port in host_ports(other)}:
        yield "node(s) didn't have free ports for the requested pod ports"
    yield from find_insufficient_resources(case, pod, node)
    if not can_attach_volumes(case, pod, node):
        yield "node(s) had volume node affinity conflict"
    yield from _check_topology_spread(case, pod, node)
    yield from _check_pod_affinity(case, pod, node)


def host_ports(pod: Object) -> set[tuple[str, int]]:
    """Return the protocol and number of each host port that the pod uses."""
    on_host = fields.flag(pod, "spec", "hostNetwork") is True
    ports = set()
    for spec in fields.items(pod, "spec", "containers"):
        for port in fields.items(spec, "ports"):
            number = fields.integer(port, "hostPort") or (fields.integer(port, "containerPort") if on_host else None)
            if number:
                ports.add((fields.text(port, "protocol") or "TCP", number))
    return ports


@cached_per_case
def _compute_free(case: Case, node: Object, resource: str) -> Decimal | None:
    """Return the node's allocatable amount minus the requests of known pods, or None if it reports no capacity."""
    node_pods = _get_node_pods(case, node)
    allocatable = fields.mapping(node, "status", "allocatable") or fields.mapping(node, "status", "capacity")
    if not allocatable:
        return None
    if resource == "pods":
        max_pods = fields.quantity(allocatable, "pods")
        return max_pods - len(node_pods) if max_pods is not None else None
    return (fields.quantity(allocatable, resource) or Decimal(0)) - sum(
        (compute_request(p, resource) for p in node_pods), Decimal(0)
    )


def list_requested_resources(pod: Object) -> set[str]:
    """Return the names of the resources for which the pod sets a request or limit."""
    parts = [
        fields.mapping(pod, "spec", "resources"),
        *(fields.mapping(c.spec, "resources") for c in pods.containers(pod)),
    ]
    return {name for part in parts for key in ("requests", "limits") for name in fields.mapping(part, key)}


def find_scarcest_resource(case: Case, pod: Object, nodes: Sequence[Object]) -> str:
    """Return the resource with the highest ratio of the pod's request to free node capacity, or "" if unknown."""
    ratios: dict[str, Decimal] = {}
    for resource in list_requested_resources(pod):
        max_free = max(
            (free for n in nodes if (free := _compute_free(case, n, resource)) is not None), default=Decimal(0)
        )
        if max_free > 0:
            ratios[resource] = compute_request(pod, resource) / max_free
    return max(sorted(ratios), key=lambda r: ratios[r], default="")


def find_insufficient_resources(case: Case, pod: Object, node: Object) -> Iterator[str]:
    """Yield the scheduler's message for each resource that the node has too little of for the pod."""
    slots = _compute_free(case, node, "pods")
    if slots is not None and slots < 1:
        yield "Too many pods"
    for resource in sorted(list_requested_resources(pod)):
        free = _compute_free(case, node, resource)
        if free is not None and compute_request(pod, resource) > max(free, Decimal(0)):
            yield f"Insufficient {resource}"


def can_attach_volumes(case: Case, pod: Object, node: Object) -> bool:
    """Return True if the volumes of the pod's bound claims can be used on the node."""
    for name in list_claims(pod):
        claim = case.find(kinds.PERSISTENT_VOLUME_CLAIM, fields.namespace(pod), name)
        volume = case.find(kinds.PERSISTENT_VOLUME, "", fields.text(claim, "spec", "volumeName"))
        terms = fields.items(volume, "spec", "nodeAffinity", "required", "nodeSelectorTerms")
        if terms and not any(placement.meets(term, node) for term in terms):
            return False
    return True


def describe_volume_location(case: Case, namespace: str, name: str) -> str:
    """Return ``zone Z`` or ``node N`` from the node affinity of the claim's volume, or "" if unknown."""
    claim = case.find(kinds.PERSISTENT_VOLUME_CLAIM, namespace, name)
    volume = case.find(kinds.PERSISTENT_VOLUME, "", fields.text(claim, "spec", "volumeName"))
    for term in fields.items(volume, "spec", "nodeAffinity", "required", "nodeSelectorTerms"):
        for rule in fields.items(term, "matchExpressions"):
            scope = {"zone": "zone", "hostname": "node"}.get(fields.text(rule, "key").rpartition("/")[2])
            if scope is not None and (values := fields.get_strings(rule, "values")):
                return f"{scope} {', '.join(values[:3])}"
    return ""


def _get_domain(node: Object, key: str) -> str | None:
    return placement.get_labels(node).get(key)


def _check_topology_spread(case: Case, pod: Object, node: Object) -> Iterator[str]:
    """Yield the scheduler's rejection for each topology spread constraint that the node violates."""
    labels = fields.strings(pod, "metadata", "labels")
    for rule in fields.items(pod, "spec", "topologySpreadConstraints"):
        key = fields.text(rule, "topologyKey")
        if fields.text(rule, "whenUnsatisfiable") == "ScheduleAnyway":
            continue
        if _get_domain(node, key) is None:
            yield "node(s) didn't match pod topology spread constraints (missing required label)"
            continue
        counts: Counter[str] = Counter()
        for other in placement.find_eligible_nodes(pod, case.evidence.list_objects(kinds.NODE)):
            if (domain := _get_domain(other, key)) is not None:
                counts[domain] += sum(_is_selected(rule, pod, p) for p in _get_node_pods(case, other))
        domain_count = counts.get(_get_domain(node, key) or "", 0) + matches_selector(
            labels, fields.value(rule, "labelSelector")
        )
        if domain_count - min(counts.values(), default=0) > (fields.integer(rule, "maxSkew") or 1):
            yield "node(s) didn't match pod topology spread constraints"


def _is_selected(rule: dict[str, Any], pod: Object, other: Object) -> bool:
    """Return True if an affinity or spread rule of ``pod`` selects ``other``."""
    namespaces = fields.get_strings(rule, "namespaces") or [fields.namespace(pod)]
    selector = fields.mapping(rule, "labelSelector")
    any_namespace = isinstance(rule.get("namespaceSelector"), dict)
    return (
        bool(selector)
        and (any_namespace or fields.namespace(other) in namespaces)
        and matches_selector(fields.strings(other, "metadata", "labels"), selector)
    )


def _check_pod_affinity(case: Case, pod: Object, node: Object) -> Iterator[str]:
    """Yield violations of the pod's affinity and anti-affinity, and of existing pods' anti-affinity."""
    for rule in fields.items(pod, "spec", "affinity", "podAffinity", _REQUIRED):
        domain_pods = _get_domain_pods(case, rule, node)
        selects_itself = matches_selector(
            fields.strings(pod, "metadata", "labels"), fields.value(rule, "labelSelector")
        )
        no_matches = not any(_is_selected(rule, pod, p) for group in _group_pods_by_node(case).values() for p in group)
        if not any(_is_selected(rule, pod, p) for p in domain_pods) and not (selects_itself and no_matches):
            yield "node(s) didn't match pod affinity rules"
    for rule in fields.items(pod, "spec", "affinity", "podAntiAffinity", _REQUIRED):
        if any(_is_selected(rule, pod, p) for p in _get_domain_pods(case, rule, node)):
            yield "node(s) didn't match pod anti-affinity rules"
    for other, other_node, rule in _iter_anti_affinity_rules(case):
        key = fields.text(rule, "topologyKey")
        same_domain = _get_domain(node, key) is not None and _get_domain(node, key) == _get_domain(other_node, key)
        if same_domain and _is_selected(rule, other, pod):
            yield "node(s) didn't satisfy existing pods anti-affinity rules"


@cached_per_case
def _iter_anti_affinity_rules(case: Case) -> Iterator[tuple[Object, Object, dict[str, Any]]]:
    """Yield the pod, node and rule for each required anti-affinity rule of a scheduled pod."""
    for node in case.evidence.list_objects(kinds.NODE):
        for pod in _get_node_pods(case, node):
            for rule in fields.items(pod, "spec", "affinity", "podAntiAffinity", _REQUIRED):
                yield pod, node, rule


def _get_domain_pods(case: Case, rule: dict[str, Any], node: Object) -> list[Object]:
    """Return the pods in the same topology domain as the node."""
    key = fields.text(rule, "topologyKey")
    domain = _get_domain(node, key)
    domain_nodes = [
        n for n in case.evidence.list_objects(kinds.NODE) if domain is not None and _get_domain(n, key) == domain
    ]
    return [p for n in domain_nodes for p in _get_node_pods(case, n)]

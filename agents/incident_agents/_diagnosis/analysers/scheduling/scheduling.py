"""Unschedulable pods, explained from the scheduler's message or by simulating its filters."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import timedelta

from incident_agents._diagnosis.analysers.scheduling import filters
from incident_agents._diagnosis.analysers.scheduling.messages import MISSING_CLAIM, TAINT, Reason, parse, parse_reason
from incident_agents._diagnosis.analysers.scheduling.placement_remedies import (
    advise_on_constraint,
    advise_on_renamed_taint,
    find_missing_topology_key,
)
from incident_agents._diagnosis.analysers.scheduling.preemption import find_preemption
from incident_agents._diagnosis.analysers.scheduling.rejected import find_kubelet_rejections
from incident_agents._diagnosis.analysers.scheduling.scale_ups import find_scale_up
from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.topology.controllers import (
    AUTOSCALER,
    CLOUD,
    find_controllers,
    find_startup_taint,
    find_taint_removers,
    is_startup_taint,
)
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, placement, pods
from incident_commander._facts.kube.ownership import find_controller, list_claims
from incident_commander._facts.kube.resources import compute_request
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.quantity import humanize_bytes
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="scheduling",
    causes={
        Cause.NODE_CORDONED,
        Cause.NODE_FAULTY,
        Cause.NODE_PRESSURE,
        Cause.UNSCHEDULABLE_AFFINITY,
        Cause.UNSCHEDULABLE_RESOURCES,
        Cause.UNSCHEDULABLE_TAINT,
        Cause.UNSCHEDULABLE_VOLUME,
    },
    needs=Needs(kinds=(kinds.NODE,), events=True),
)

_NODE_TAINT_PREFIX = "node.kubernetes.io/"
"""Taints set by the node controller indicate a problem with the node, not the pod."""
_CLOUD_TAINT_PREFIX = "node.cloudprovider.kubernetes.io/"
_TEMPORARY_TAINTS = {
    "node.cloudprovider.kubernetes.io/uninitialized": (
        "Check the cloud controller manager: it should remove this taint from each new node."
    ),
    "ToBeDeletedByClusterAutoscaler": "Wait, or add nodes: the autoscaler is removing that node.",
    "karpenter.sh/disrupted": "Wait: Karpenter is replacing that node.",
    "node.cilium.io/agent-not-ready": "Check the Cilium pod on that node: it removes the taint once it is ready.",
    "ebs.csi.aws.com/agent-not-ready": "Check the EBS driver pod on that node: it removes the taint once it is ready.",
}
"""Remedies by key prefix for taints that a controller removes. Tolerating these taints does not help."""
_VOLUME_REMEDIES = {
    "max volume count": "Add nodes or delete unused volumes: these nodes have reached their volume attachment limit.",
    "ReadWriteOncePod": Remedy(
        explanation="The claim can be used by only one pod.",
        action="Stop the pod that uses it (kubectl describe pvc: Used By), or give each pod its own claim.",
    ),
    "node affinity": Remedy(
        explanation="The volume is in another zone or on another node.",
        action="Add capacity there (kubectl describe pv shows the location).",
    ),
}
"""Fallback remedies, keyed by a substring of the scheduler's message."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield findings for workloads with unschedulable pods, and for nodes that are cordoned or reject pods."""
    for group in group_by(
        (pair for pair in case.unhealthy_pods if _is_unschedulable(pair[1])), lambda pair: pair[0].ref
    ).values():
        yield from _build_findings(case, group[0][0], [pod for _, pod in group])
    yield from find_kubelet_rejections(case)


def _is_unschedulable(pod: Object) -> bool:
    """Return True if the pod is unschedulable for a reason other than a scheduling gate."""
    condition = fields.condition(pod, "PodScheduled")
    return (
        pods.phase(pod) == "Pending"
        and condition.get("status") == "False"
        and condition.get("reason") != "SchedulingGated"
    )


def _build_findings(case: Case, workload: Workload, waiting: list[Object]) -> Iterator[Finding]:
    """Yield findings for up to three reasons why the workload's pods cannot be scheduled."""
    pod = waiting[0]
    message, evidence = _get_scheduler_message(case, pod)
    parsed = parse(message)
    raw_reasons, gaps = (parsed, 0) if parsed or not _lacks_scheduler_text(message) else _simulate_filters(case, pod)
    reasons = _mark_background(case, pod, _add_taint_keys(case, pod, raw_reasons))
    relevant = [r for r in reasons if not r.background] or reasons
    relevant.sort(
        key=lambda r: (
            not _is_startup_taint_overdue(case, pod, r),
            not (r.cause is Cause.NODE_CORDONED and _fits_cordoned_node(case, pod)),
            -_WEIGHT.get(r.cause, 0) * 1000 - r.nodes,
        )
    )
    changed = {
        c for spec in fields.items(pod, "spec", "containers") for c in workload.changed(fields.text(spec, "name"))
    }
    for rank, reason in enumerate(relevant[:3]):
        is_new = workload.recent_rollout and changed & set(reason.cause.record.brought_by.split())
        confidence = estimate(
            Basis.CIRCUMSTANTIAL if rank else Basis.REPORTED,
            timing=is_new,
            alternatives=len(relevant) > 1 and not rank and not is_new,
            gaps=gaps,
        )
        if reason.cause is Cause.NODE_CORDONED:
            yield from _report_cordoned_node(case, workload, waiting, confidence, evidence)
            continue
        note, facts, citations = _explain_reason(case, pod, reason)
        autoscaling = find_scale_up(case, pod) if rank == 0 else None
        preemption = find_preemption(case, workload) if reason.cause is Cause.UNSCHEDULABLE_RESOURCES else None
        if preemption is not None:
            note, citations = f"{note}; {preemption.description}", [*citations, *preemption.citations]
            facts = {"remedy": preemption.remedy} | facts
        if autoscaling is not None:
            note, citations = f"{note}; {autoscaling.description}", [*citations, autoscaling.evidence]
            facts = (
                {"remedy": autoscaling.remedy} | {k: v for k, v in facts.items() if v} | {"reason": autoscaling.reason}
            )
        if rank == 0 and workload.surges and not changed & set(reason.cause.record.brought_by.split()):
            note = f"{note}; the rollout needs a surge pod in addition to the {workload.health.desired} running"
            if reason.cause is Cause.UNSCHEDULABLE_RESOURCES:
                no_nodes = not case.evidence.list_objects(kinds.NODE)  # without nodes, advice about devices is a guess
                facts = (
                    facts
                    if facts.get("remedy") and not no_nodes
                    else facts | {"remedy": f"{workload.recreate_advice} Or add a node."}
                )
            elif "ReadWriteOncePod" in reason.detail:
                facts["remedy"] = workload.recreate_advice
        scope = f"on {reason.nodes} node{'s' if reason.nodes > 1 else ''}" if reason.nodes else "on all nodes"
        finding = build_workload_finding(
            reason.cause,
            workload,
            waiting,
            confidence=confidence,
            summary=Summary(f"pod {fields.name(pod)} is unschedulable", f"{reason.detail} {scope}{note}"),
            evidence=[*evidence, *citations],
            facts={"avoid": reason.cause.record.avoid} | facts,
            depends_on=_list_dependencies(case, pod, reason),
        )
        default_class = preemption.by_default if preemption is not None else None
        yield finding if default_class is None else replace(finding, object=build_target_ref(default_class))


def _simulate_filters(case: Case, pod: Object) -> tuple[list[Reason], int]:
    """Return reasons from the simulated filters, and the number of gaps in their evidence.

    If a node passes every filter, assume that uncollected pods use its capacity.
    """
    result = filters.run_filters(case, pod)
    if not result.passed and not result.reasons and find_scale_up(case, pod) is not None:  # no nodes were collected
        return [Reason(Cause.UNSCHEDULABLE_RESOURCES, 0, "Insufficient room")], 1
    if not result.passed:
        return list(result.reasons), 1
    nodes = [n for n in case.evidence.list_objects(kinds.NODE) if fields.name(n) in result.passed]
    scarcest = filters.find_scarcest_resource(case, pod, nodes)
    shortage = [Reason(Cause.UNSCHEDULABLE_RESOURCES, len(nodes), f"Insufficient {scarcest}")] if scarcest else []
    return [*shortage, *result.reasons], 4  # no message, and unknown pods, requests and host ports


def _add_taint_keys(case: Case, pod: Object, reasons: list[Reason]) -> list[Reason]:
    """Add taint keys from the nodes to reasons that omit them, as messages from newer schedulers do."""
    expanded = []
    for reason in reasons:
        unnamed = reason.cause is Cause.UNSCHEDULABLE_TAINT and not reason.taint
        schedulable = [
            n for n in case.evidence.list_objects(kinds.NODE) if unnamed and not fields.flag(n, "spec", "unschedulable")
        ]
        counts = Counter(taints[0] for n in schedulable if (taints := placement.find_untolerated_taints(pod, n)))
        with_keys = [
            parse_reason(f"node(s) had untolerated taint {{{taint}}}", nodes) for taint, nodes in counts.items()
        ]
        expanded += [r for r in with_keys if r is not None] or [reason]
    return expanded


def _mark_background(case: Case, pod: Object, reasons: list[Reason]) -> list[Reason]:
    """Return the reasons with the irrelevant ones marked as background.

    The scheduler reports the first failing filter for every node, so most clauses concern nodes that the pod was never
    meant for. If its selector, affinity and volumes accept some nodes, only the reasons for those nodes matter.
    Cordoned or tainted control plane nodes are irrelevant to ordinary pods.
    """
    nodes = case.evidence.list_objects(kinds.NODE)
    eligible = _find_eligible_nodes(case, pod)
    owner = find_controller(pod)
    is_daemon = owner is not None and owner.kind == kinds.DAEMON_SET.kind  # each DaemonSet pod targets one node
    accepted = eligible if is_daemon else [n for n in eligible if not _is_dedicated_control_plane(n, nodes)]
    narrowed = len(accepted) < len([n for n in nodes if not _is_dedicated_control_plane(n, nodes)])
    cordoned = [n for n in accepted if fields.flag(n, "spec", "unschedulable")]
    marked = []
    for reason in reasons:
        volume_affinity = reason.cause is Cause.UNSCHEDULABLE_VOLUME and "node affinity" in reason.detail
        mentions_affinity = any(
            keyword in reason.detail.lower() for keyword in ("node affinity", "nodeaffinity", "selector")
        )
        node_mismatch = volume_affinity or (reason.cause is Cause.UNSCHEDULABLE_AFFINITY and mentions_affinity)
        irrelevant_cordon = reason.cause is Cause.NODE_CORDONED and bool(nodes) and not cordoned
        background = reason.background or (bool(accepted) and node_mismatch) or irrelevant_cordon
        if reason.cause is Cause.UNSCHEDULABLE_TAINT and narrowed and accepted:
            keys = {key for n in accepted for key in placement.find_untolerated_taints(pod, n)}
            background = background or reason.taint not in keys
        marked.append(replace(reason, background=background))
    return marked


def _find_eligible_nodes(case: Case, pod: Object) -> list[Object]:
    """Return the nodes that satisfy the pod's selector, node affinity and volume topology."""
    return [
        n
        for n in placement.find_eligible_nodes(pod, case.evidence.list_objects(kinds.NODE))
        if filters.can_attach_volumes(case, pod, n)
    ]


def _is_dedicated_control_plane(node: Object, nodes: Sequence[Object]) -> bool:
    """Return True for a control plane node in a cluster that also has worker nodes."""
    return placement.is_control_plane(node) and not all(placement.is_control_plane(n) for n in nodes)


_WEIGHT = {
    Cause.UNSCHEDULABLE_VOLUME: 4,
    Cause.UNSCHEDULABLE_RESOURCES: 3,
    Cause.UNSCHEDULABLE_AFFINITY: 2,
    Cause.NODE_CORDONED: 1,
    Cause.UNSCHEDULABLE_TAINT: 1,
}
"""The ranking of reasons. Those that apply on any node come first; ties go to the higher node count."""


def _get_scheduler_message(case: Case, pod: Object) -> tuple[str, list[Citation]]:
    conditions = fields.items(pod, "status", "conditions")
    index = next(n for n, c in enumerate(conditions) if c.get("type") == "PodScheduled")
    message = fields.text(conditions[index], "message")
    events = sorted(
        case.events(pod, "FailedScheduling"), key=lambda event: _lacks_scheduler_text(fields.text(event, "message"))
    )
    if not _lacks_scheduler_text(message) or (message and not events):
        return message, [citing.cite_object(pod, f"status.conditions[{index}].message")]
    if events:
        return fields.text(events[0], "message"), [citing.cite_event(events[0])]
    return "", [citing.cite_object(pod, f"status.conditions[{index}].reason")]


def _lacks_scheduler_text(message: str) -> bool:
    """Return True if the message is empty or comes from Karpenter, which also emits FailedScheduling events.

    https://github.com/kubernetes-sigs/karpenter/blob/main/pkg/controllers/provisioning/scheduling/events.go
    """
    return not message or message.startswith("Failed to schedule pod")


def _advise_on_volume(case: Case, pod: Object, reason: Reason) -> str:
    """Return generic advice for a volume-related scheduling failure, or ""."""
    for volume in case.evidence.list_objects(kinds.PERSISTENT_VOLUME) if _UNBOUND in reason.detail else ():
        is_local = fields.text(volume, "spec", "claimRef", "namespace") == fields.namespace(pod)
        if is_local and fields.text(volume, "status", "phase") == "Released":
            return f"Volume {fields.name(volume)} is Released. If it holds this pod's data, remove its old claimRef."
    return next((remedy for keyword, remedy in _VOLUME_REMEDIES.items() if keyword in reason.detail), "")


_MIN_RESERVED_RATIO = 0.4
"""The fraction of allocatable capacity that a group of pods must request to be reported."""
_MIN_GROUP_PODS = 10


def _describe_reservations(case: Case, pod: Object, resource: str) -> str:
    """Return a summary suffix if many similar pods, such as previews or CI runs, reserve much of the resource."""
    total = sum(
        fields.quantity(n, "status", "allocatable", resource) or 0 for n in case.evidence.list_objects(kinds.NODE)
    )
    placed = [
        p
        for p in case.evidence.list_objects(kinds.POD)
        if fields.text(p, "spec", "nodeName") and not pods.is_finished(p)
    ]
    for prefix, group in sorted(group_by(placed, _get_name_prefix).items(), key=lambda item: -len(item[1]))[:1]:
        reserved = sum(compute_request(p, resource) for p in group)
        if (
            len(group) >= _MIN_GROUP_PODS
            and total
            and reserved >= _MIN_RESERVED_RATIO * float(total)
            and prefix != _get_name_prefix(pod)
        ):
            example = f"such as {fields.name(group[0])} in namespace {fields.namespace(group[0])}"
            return f"; {len(group)} pods ({example}) have reserved {float(reserved) / float(total):.0%} of it"
    return ""


def _get_name_prefix(pod: Object) -> str:
    """Return the pod name up to the first hyphen, which related pods share."""
    return fields.name(pod).partition("-")[0]


def _explain_shortage(case: Case, pod: Object, resource: str) -> tuple[str, dict[str, str], list[Citation]]:
    """Return (summary note, facts, evidence) for a resource that no node has enough of."""
    requested, cited = _find_largest_request(pod, resource)
    note = f" (requested: {requested})" if requested else ""
    note += _describe_reservations(case, pod, resource)
    facts = {"resource": resource, "requested": requested}
    allocatable = [
        fields.quantity(n, "status", "allocatable", resource) or 0 for n in case.evidence.list_objects(kinds.NODE)
    ]
    if "/" in resource and allocatable and not any(allocatable):
        note = f"{note}, and no node offers any"
        facts["remedy"] = (
            f"Add a node that has {resource}; if one exists, check why its device plugin does not advertise it."
        )
    elif "/" in resource and not allocatable:
        facts["remedy"] = (
            f"Check Allocatable in kubectl describe node. If {resource} is missing, the device plugin is not running "
            "or advertises none. Otherwise all are in use: add nodes."
        )
    elif resource == "pods":
        note += f": each node allows at most {max(allocatable):.0f}" if any(allocatable) else ""
        facts["remedy"] = (
            "Add nodes, or allow more pods per node: use larger machines, raise the kubelet's maxPods, and on AWS "
            "set ENABLE_PREFIX_DELEGATION in the VPC CNI."
        )
    elif any(allocatable) and compute_request(pod, resource) > max(allocatable):
        note = f"{note}, more than any node's allocatable capacity"
        facts["remedy"] = (
            f"Lower the request for {resource}, or add larger nodes: more nodes of the same size will not help."
        )
    return note, facts, cited


def _explain_reason(case: Case, pod: Object, reason: Reason) -> tuple[str, dict[str, str], list[Citation]]:
    """Return (summary note, facts, evidence) for one scheduling failure reason."""
    if reason.cause is Cause.UNSCHEDULABLE_RESOURCES:
        resource = reason.detail.lower().removeprefix("insufficient ").strip() if "nsuff" in reason.detail else "pods"
        return _explain_shortage(case, pod, resource)
    if reason.cause is Cause.UNSCHEDULABLE_TAINT:
        match = TAINT.search(reason.detail)
        remedy = _advise_on_temporary_taint(case, reason.taint) or advise_on_renamed_taint(pod, reason.taint)
        return "", {"taint": match["taint"] if match is not None else "", "remedy": remedy}, []
    if reason.cause is Cause.UNSCHEDULABLE_AFFINITY:
        constraint, cited = _identify_constraint(pod, reason.detail, case.evidence.list_objects(kinds.NODE))
        key = find_missing_topology_key(case, pod) if constraint == "topologySpreadConstraints" else ""
        note = f"; it must spread by the label {key}, which no node has" if key else ""
        return note, {"constraint": constraint, "remedy": advise_on_constraint(case, pod, constraint)}, cited
    if reason.cause is Cause.UNSCHEDULABLE_VOLUME:
        missing = MISSING_CLAIM.search(reason.detail)
        claims = list_claims(pod)
        pending = [c for c in claims if _get_claim_phase(case, pod, c) not in ("Bound", "")]
        claim = missing["claim"] if missing is not None else next(iter(pending or claims), "")
        remedy = _advise_on_volume(case, pod, reason)
        location = (
            filters.describe_volume_location(case, fields.namespace(pod), claim)
            if "node affinity" in reason.detail
            else ""
        )
        scope, _, name = location.partition(" ")
        if scope == "zone":
            remedy = f"Add a node in {location}, where its volume is, or restore its data into a new volume elsewhere."
        elif scope and case.find(kinds.NODE, "", name) is not None:
            remedy = f"Check why the pod cannot run on {location}: its volume is local to that node."
        elif scope:
            remedy = (
                f"Restore {location}, which holds the volume. Only if other replicas hold the same data, delete "
                f"claim {claim} and the pod to get a new volume."
            )
        facts = {"claim": claim, "remedy": remedy}
        if "node affinity" in reason.detail and _was_bound_immediately(case, pod):
            facts["remedy"] = Remedy(
                explanation="The volume was provisioned before a node was chosen.",
                action=(
                    f"Recreate the StorageClass with volumeBindingMode: WaitForFirstConsumer, then claim {claim} and "
                    "the pod. No pod has used that claim yet."
                ),
            )
            facts["avoid"] = "deleting a claim that a pod has used: its data may be lost"
        claim_note = f"claim {claim}{f', whose volume is tied to {location}' if location else ''}"
        return (f" ({claim_note})" if claim else ""), facts, []
    return "", {}, []


def _advise_on_temporary_taint(case: Case, taint: str) -> str:
    """Return advice for a taint that a controller should remove, or "" for other taints."""
    remedy = next((advice for key, advice in _TEMPORARY_TAINTS.items() if taint.startswith(key)), "")
    if taint.startswith(_CLOUD_TAINT_PREFIX) and not find_controllers(case, CLOUD):
        return f"{remedy} None is running in the cluster: install it unless your cloud provider hosts it."
    return remedy


def _was_bound_immediately(case: Case, pod: Object) -> bool:
    """Return True if the unscheduled pod earlier waited for a claim with volumeBindingMode Immediate.

    https://kubernetes.io/docs/concepts/storage/storage-classes/#volume-binding-mode
    """
    return any(_UNBOUND in fields.text(event, "message") for event in case.events(pod, "FailedScheduling"))


_UNBOUND = "unbound immediate PersistentVolumeClaims"


def _find_largest_request(pod: Object, resource: str) -> tuple[str, list[Citation]]:
    """Return the pod's largest container request for a resource, with its citation."""
    requests = [
        (fields.quantity(c, "resources", "requests", resource), n)
        for n, c in enumerate(fields.items(pod, "spec", "containers"))
    ]
    amounts = [(amount, n) for amount, n in requests if amount is not None]
    if not amounts:
        return "", []
    amount, n = max(amounts)
    path = f"spec.containers[{n}].resources.requests"
    raw_value = fields.value(pod, "spec", "containers", n, "resources", "requests", resource)
    if resource in ("memory", "ephemeral-storage") and not str(raw_value).endswith(("Mi", "Gi", "Ti", "M", "G", "T")):
        raw_value = humanize_bytes(float(amount))  # The API server stores 47.27Gi as 50755776020480m.
    plain = resource.isalnum()
    return str(raw_value)[:64], [citing.cite_object(pod, f"{path}.{resource}" if plain else path)]


def _identify_constraint(pod: Object, detail: str, nodes: Sequence[Object]) -> tuple[str, list[Citation]]:
    """Return the name and citations of the pod constraint that excludes all nodes."""
    text = detail.lower()
    if "topology spread" in text:
        return "topologySpreadConstraints", [citing.cite_object(pod, "spec.topologySpreadConstraints")]
    if "free ports" in text:
        return "hostPort", []
    if "anti-affinity" in text:
        return "podAntiAffinity", [citing.cite_object(pod, "spec.affinity")]
    if "pod affinity" in text:
        return "podAffinity", [citing.cite_object(pod, "spec.affinity")]
    selector = bool(fields.mapping(pod, "spec", "nodeSelector"))
    if selector and placement.required_terms(pod) and any(placement.matches_node_selector(pod, n) for n in nodes):
        selector = False  # a node matches the selector, so the affinity is the cause
    if selector:
        return "nodeSelector", [citing.cite_object(pod, "spec.nodeSelector")]
    return "nodeAffinity", [citing.cite_object(pod, "spec.affinity")]


def _get_claim_phase(case: Case, pod: Object, claim: str) -> str:
    obj = case.find(kinds.PERSISTENT_VOLUME_CLAIM, fields.namespace(pod), claim)
    return fields.text(obj, "status", "phase") if obj is not None else "Missing"


def _is_startup_taint_overdue(case: Case, pod: Object, reason: Reason) -> bool:
    """Return True if a controller is overdue in removing a startup taint that blocks the pod."""
    waiting = [n for n in case.evidence.list_objects(kinds.NODE) if find_startup_taint(n) == reason.taint] or [pod]
    creation_times = [at for obj in waiting if (at := fields.created(obj)) is not None]
    return (
        is_startup_taint(reason.taint)
        and bool(creation_times)
        and case.now - min(creation_times) > _STARTUP_TAINT_TIMEOUT
    )


_STARTUP_TAINT_TIMEOUT = timedelta(minutes=5)


def _list_dependencies(case: Case, pod: Object, reason: Reason) -> list[str]:
    return [
        *_list_reason_dependencies(case, pod, reason),
        *dict.fromkeys(workload.ref for workload in _iter_capacity_controllers(case)),
    ]


def _iter_capacity_controllers(case: Case) -> Iterator[Workload]:
    """Yield the controllers that provide capacity: those that remove startup taints, and node autoscalers."""
    for node in case.evidence.list_objects(kinds.NODE):
        yield from find_taint_removers(case, node)
    yield from find_controllers(case, AUTOSCALER)


def _list_reason_dependencies(case: Case, pod: Object, reason: Reason) -> list[str]:
    if reason.cause is Cause.UNSCHEDULABLE_VOLUME:
        return [f"PersistentVolumeClaim/{fields.namespace(pod)}/{c}" for c in list_claims(pod)]
    if reason.cause is Cause.UNSCHEDULABLE_RESOURCES and "/" in reason.detail:
        return [w.ref for w in find_controllers(case, reason.detail.split()[-1])]  # the device plugin
    if reason.cause is Cause.UNSCHEDULABLE_TAINT and f"{{{_NODE_TAINT_PREFIX}" in reason.detail:
        return [
            f"Node/{fields.name(n)}"
            for n in case.evidence.list_objects(kinds.NODE)
            if _is_tainted_or_unready(n, reason.taint)
        ]
    return []


def _is_tainted_or_unready(node: Object, taint: str) -> bool:
    """Return True if the node has the taint or is not ready."""
    keys = [fields.text(t, "key") for t in fields.items(node, "spec", "taints")]
    return taint in keys or fields.condition(node, "Ready").get("status") != "True"


def _fits_cordoned_node(case: Case, pod: Object) -> bool:
    """Return True if an eligible cordoned node has enough free capacity for the pod."""
    return any(not any(filters.find_insufficient_resources(case, pod, n)) for n in _find_cordoned_nodes(case, pod))


def _find_cordoned_nodes(case: Case, pod: Object) -> list[Object]:
    """Return ready, cordoned nodes that the pod could use. Include control plane nodes only as a last resort."""
    nodes = case.evidence.list_objects(kinds.NODE)
    cordoned = [n for n in _find_eligible_nodes(case, pod) if fields.flag(n, "spec", "unschedulable")]
    cordoned = [n for n in cordoned if not _is_dedicated_control_plane(n, nodes)] or cordoned
    return [n for n in cordoned if fields.condition(n, "Ready").get("status") == "True"]


def _report_cordoned_node(
    case: Case, workload: Workload, waiting: list[Object], confidence: int, evidence: list[Citation]
) -> Iterator[Finding]:
    """Yield a finding about the node to uncordon. Confidence is lower unless exactly one ready node qualifies."""
    ready = _find_cordoned_nodes(case, waiting[0])
    objects = [build_target_ref(n) for n in ready]
    names, verb = ", ".join(o.name for o in objects) or "a node", "are" if len(objects) > 1 else "is"
    finding = build_workload_finding(
        Cause.NODE_CORDONED,
        workload,
        waiting,
        confidence=estimate(confidence, alternatives=len(objects) != 1),
        summary=Summary(
            f"pod {fields.name(waiting[0])} is unschedulable", f"{names} could run it, but {verb} cordoned"
        ),
        evidence=[*evidence, *(citing.cite_object(n, "spec.unschedulable") for n in ready[:3])],
        affected=[str(o) for o in objects[:1]],
        depends_on=[str(o) for o in objects],
    )
    if objects:
        finding = replace(finding, object=objects[0], facts={"node": objects[0].name, "dependent": workload.short_ref})
    yield finding

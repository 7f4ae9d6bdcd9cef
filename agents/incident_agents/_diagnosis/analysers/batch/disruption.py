"""HPAs that cannot scale, and PodDisruptionBudgets that block a node drain."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents._diagnosis.analysers.batch.scaling_conflicts import find_scaling_conflicts
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.known_errors import advise_on_core_message
from incident_agents._diagnosis.topology.controllers import advise_on_missing_metrics
from incident_agents._diagnosis.topology.custom_owners import find_replica_controllers
from incident_agents._diagnosis.topology.injectors import get_annotation
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, placement
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="autoscaling and disruption budgets",
    causes={Cause.DISRUPTION_BLOCKED, Cause.HPA_CANNOT_SCALE},
    needs=Needs(kinds=(kinds.HORIZONTAL_POD_AUTOSCALER, kinds.POD_DISRUPTION_BUDGET), events=True),
)

_EVICTION_REFUSED = get_phrases("EvictionRefused")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each failing or conflicting HPA, and for each PodDisruptionBudget that blocks a drain."""
    yield from find_scaling_conflicts(case)
    yield from _find_overlapping_budgets(case)
    for hpa in case.evidence.list_objects(kinds.HORIZONTAL_POD_AUTOSCALER):
        for n, condition in enumerate(fields.items(hpa, "status", "conditions")):
            broken = condition.get("type") in ("ScalingActive", "AbleToScale") and condition.get("status") == "False"
            if (
                broken
                and fields.text(condition, "reason") != "ScalingDisabled"
                and not _is_scaled_to_zero(case, hpa, condition)
            ):
                yield _build_hpa_finding(case, hpa, n, condition)
                break
    for budget in case.evidence.list_objects(kinds.POD_DISRUPTION_BUDGET):
        if fields.integer(budget, "status", "disruptionsAllowed") == 0:
            yield from _find_blocked_drain(case, budget)


def _is_scaled_to_zero(case: Case, hpa: Object, condition: Object) -> bool:
    """Return True if the HPA lacks metrics only because its target is scaled to zero.

    kubectl table output omits the ScalingDisabled reason, so it has to be inferred:
    https://kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale/#implicit-maintenance-mode-deactivation
    """
    if fields.text(condition, "reason") or fields.integer(hpa, "spec", "minReplicas") == 0:
        return False
    if (scaled := case.topology.scale_target(hpa)) is not None:
        return fields.integer(scaled, "spec", "replicas") == 0
    kind, name = (fields.text(hpa, "spec", "scaleTargetRef", part) for part in ("kind", "name"))
    is_taken_over = f"{kind}/{fields.namespace(hpa)}/{name}" in find_replica_controllers(case)
    return is_taken_over and fields.integer(hpa, "status", "currentReplicas") == 0


def _find_overlapping_budgets(case: Case) -> Iterator[Finding]:
    """Yield a finding if a pod cannot be evicted because several PodDisruptionBudgets select it.

    https://kubernetes.io/docs/tasks/run-application/configure-pdb/
    """
    events = (
        e
        for e in case.evidence.list_objects(kinds.EVENT)
        if _MULTIPLE_BUDGETS in fields.text(e, "message") and case.is_fresh(e)
    )
    note_citations = (
        citing.cite_note(note, line) for note in case.evidence.notes for line in note.lines if _MULTIPLE_BUDGETS in line
    )
    citations = [*map(citing.cite_event, events), *note_citations]
    for pod in case.evidence.list_objects(kinds.POD) if citations else ():
        labels = fields.strings(pod, "metadata", "labels")
        budgets = [
            budget
            for budget in case.evidence.list_objects(kinds.POD_DISRUPTION_BUDGET)
            if fields.namespace(budget) == fields.namespace(pod)
            and matches_selector(labels, fields.value(budget, "spec", "selector"))
        ]
        if len(budgets) > 1:
            names = " and ".join(fields.name(budget) for budget in budgets[:3])
            yield build_object_finding(
                Cause.DISRUPTION_BLOCKED,
                budgets[0],
                confidence=estimate(Basis.REPORTED),
                summary=f"PodDisruptionBudgets {names} both select pod {fields.name(pod)}, so it cannot be evicted",
                evidence=(*citations[:2], *(citing.cite_object(budget, "spec.selector") for budget in budgets[:2])),
                facts={
                    "podDisruptionBudget": fields.name(budgets[0]),
                    "remedy": f"Delete one of the budgets, or give them selectors that do not overlap: {names}.",
                },
                affected=[pod, *budgets],
            )
            return


_MULTIPLE_BUDGETS = "more than one PodDisruptionBudget"


def _find_blocked_drain(case: Case, budget: Object) -> Iterator[Finding]:
    """Yield a finding if the budget blocks a drain: an eviction was denied, or its pods remain on a cordoned node."""
    namespace, name = fields.namespace(budget), fields.name(budget)
    refused = _parse_drain_errors(case)
    covered = _select_pods(case, budget, [pod for pod_namespace, pod, _ in refused if pod_namespace == namespace])
    cordoned = {
        fields.name(n): n for n in case.evidence.list_objects(kinds.NODE) if fields.flag(n, "spec", "unschedulable")
    }
    remaining = [p for p in covered if fields.text(p, "spec", "nodeName") in cordoned]
    denials = [
        e
        for e in case.evidence.list_objects(kinds.EVENT)
        if _EVICTION_REFUSED.search(fields.text(e, "message")) and case.is_fresh(e)
    ]
    budget_denials = [e for e in denials if name in fields.text(e, "message")]
    names = {fields.name(p) for p in covered}
    citations = [
        *map(citing.cite_event, budget_denials),
        *(cited for pod_namespace, pod, cited in refused if pod_namespace == namespace and pod in names),
    ]
    if not remaining and not denials and not citations:
        return
    # Unhealthy pods are the likelier cause, so they lower the confidence in the budget.
    desired, healthy = (fields.integer(budget, "status", part) or 0 for part in ("desiredHealthy", "currentHealthy"))
    confidence = estimate(
        Basis.OBSERVED,
        gaps=not citations and not (denials and remaining),
        alternatives=not (citations or denials),
        impact=healthy >= desired,
    )
    nodes = [cordoned[fields.text(p, "spec", "nodeName")] for p in remaining]
    permanent_block = _explain_permanent_block(case, budget, covered)
    movable = _find_movable_deployment(case, covered) if permanent_block and remaining and healthy >= desired else ""
    yield build_object_finding(
        Cause.DISRUPTION_BLOCKED,
        budget,
        confidence=confidence,
        summary=f"PodDisruptionBudget {name} allows no evictions and is blocking a drain"
        + (f": {permanent_block[0]}" if permanent_block else ""),
        evidence=(
            citing.cite_object(budget, "status.disruptionsAllowed"),
            *(citations or map(citing.cite_event, denials[:2])),
            *(citing.cite_object(n, "spec.unschedulable") for n in nodes[:1]),
        ),
        facts={"podDisruptionBudget": name}
        | ({"remedy": permanent_block[1]} if permanent_block else {})
        | ({"movableDeployment": movable} if movable else {}),
        affected=nodes,
    )


_DRAIN_ERROR = re.compile(
    r"""error when evicting pods?/"(?P<pod>[^"]{1,253})" -n "(?P<namespace>[^"]{1,63})".*disruption budget"""
)
"""https://github.com/kubernetes/kubernetes/blob/master/staging/src/k8s.io/kubectl/pkg/drain/drain.go"""


@cached_per_case
def _parse_drain_errors(case: Case) -> Iterator[tuple[str, str, Citation]]:
    """Yield namespace, name and citation for each pod that a budget blocked in saved ``kubectl drain`` output."""
    seen: set[tuple[str, str]] = set()
    for note in case.evidence.notes:
        for line in note.lines:
            match = _DRAIN_ERROR.search(line) if "when evicting" in line else None
            if match is not None and (match["namespace"], match["pod"]) not in seen:
                seen.add((match["namespace"], match["pod"]))
                yield match["namespace"], match["pod"], citing.cite_note(note, line)


def _select_pods(case: Case, budget: Object, refused: Sequence[str]) -> list[Object]:
    """Return the pods that the budget selects.

    kubectl table output has no selector. In that case the ``refused`` pods are attributed to the namespace's only
    budget that allows no disruptions.
    """
    namespace, selector = fields.namespace(budget), fields.mapping(budget, "spec", "selector")
    candidates = [p for p in case.evidence.list_objects(kinds.POD) if fields.namespace(p) == namespace]
    if selector:
        return [p for p in candidates if matches_selector(fields.strings(p, "metadata", "labels"), selector)]
    exhausted = [
        b
        for b in case.evidence.list_objects(kinds.POD_DISRUPTION_BUDGET)
        if fields.namespace(b) == namespace and fields.integer(b, "status", "disruptionsAllowed") == 0
    ]
    return (
        [p for p in candidates if fields.name(p) in refused]
        if "selector" not in budget.get("spec", {}) and len(exhausted) == 1
        else []
    )


def _explain_permanent_block(case: Case, budget: Object, covered: Sequence[Object]) -> tuple[str, str] | None:
    """Return a reason and a remedy if the budget blocks evictions even when all pods are healthy.

    https://kubernetes.io/docs/tasks/run-application/configure-pdb/#think-about-how-your-application-reacts-to-disruptions
    """
    name = fields.name(budget)
    max_unavailable, min_available = (fields.value(budget, "spec", part) for part in ("maxUnavailable", "minAvailable"))
    if max_unavailable in (0, "0", "0%"):
        return f"its maxUnavailable is {max_unavailable}", f"Set maxUnavailable of {name} to 1 during the drain."
    expected = fields.integer(budget, "status", "expectedPods") or len(covered)
    requires_all = min_available == "100%" or (str(min_available).isdigit() and int(min_available) >= expected > 0)
    owners = {w.ref: w for pod in covered if (w := case.workload_of(pod)) is not None}
    if not requires_all or not owners:
        return None
    workload = next(iter(owners.values()))
    owner = workload.short_ref if workload.kind != "Pod" else f"the workload of pod {workload.name}"
    relax_budget = f"set maxUnavailable: 1 in {name} instead of minAvailable"
    remedy = f"{relax_budget[0].upper()}{relax_budget[1:]}, so that one pod at a time can be evicted."
    if expected == 1:
        remedy = Remedy(
            f"Scale {owner} to 2 during the drain if it supports multiple replicas. Otherwise {relax_budget} and "
            "accept a short outage.",
            target=owner,
        )
    return f"it requires {min_available} available, and {owner} has {expected}", remedy


_STATELESS_VOLUME_KEYS = frozenset({"name", "configMap", "secret", "projected", "downwardAPI"})


def _find_movable_deployment(case: Case, covered: Sequence[Object]) -> str:
    """Return the name of the pods' Deployment if it is stateless and another node can run it, or ""."""
    owners = {w.ref: w for pod in covered if (w := case.workload_of(pod)) is not None}
    workload = next(iter(owners.values()), None)
    if workload is None or len(owners) > 1 or workload.kind != "Deployment" or workload.owning_resource is not None:
        return ""
    template = fields.mapping(workload.object, "spec", "template")
    if any(volume.keys() - _STATELESS_VOLUME_KEYS for volume in fields.items(template, "spec", "volumes")):
        return ""
    eligible_nodes = [
        node
        for node in placement.find_eligible_nodes(template, case.evidence.list_objects(kinds.NODE))
        if not fields.flag(node, "spec", "unschedulable")
        and fields.condition(node, "Ready").get("status") == "True"
        and not placement.find_untolerated_taints(template, node)
    ]
    return workload.name if eligible_nodes else ""


_NO_REQUEST = re.compile(
    r"missing request for (?P<resource>\w+) in container (?P<container>[\w-]+)(?: of Pod (?P<pod>[\w.-]+))?"
)
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/podautoscaler/replica_calculator.go"""


def _build_hpa_finding(case: Case, hpa: Object, index: int, condition: dict[str, object]) -> Finding:
    """Build the finding for an HPA condition that prevents scaling."""
    reason = clean_line(fields.text(condition, "reason"))[:256]
    message = fields.text(condition, "message")
    scaled = case.topology.scale_target(hpa)
    workload = case.workload_of(scaled) if scaled is not None else None
    facts = {"hpa": fields.name(hpa), "reason": reason or clean_line(message)[:256]}
    metrics_remedy, servers = advise_on_missing_metrics(case, message)
    no_request = _NO_REQUEST.search(message)
    if (
        no_request is not None
        and workload is not None
        and (other := _find_other_owner(case, workload, no_request["pod"])) is not None
    ):
        return _build_selector_overlap_finding(hpa, workload, other, no_request)
    annotation_key = (
        get_annotation(no_request["container"], f"requests.{no_request['resource']}") if no_request is not None else ""
    )
    if no_request is not None and workload is not None and workload.is_injected(no_request["container"]):
        message = (
            f"container {no_request['container']} has no request for {no_request['resource']} and is not in the pod "
            f"template of {workload.ref}"
        )
        hint = f"annotation {annotation_key}" if annotation_key else "usually an annotation"
        facts["remedy"] = (
            f"Set a request for the injected container ({hint} on the pods), or make the HPA measure only the "
            "application container (type ContainerResource). Until then, scale manually."
        )
        facts["avoid"] = f"adding a request in {workload.ref}: the container is not in its pod template"
    elif no_request is not None:
        parts = (fields.text(hpa, "spec", "scaleTargetRef", part) for part in ("kind", "name"))
        scaled_ref = "/".join(filter(None, parts)) or "the scale target"
        setting = f"annotation {annotation_key}" if annotation_key else f"resources.requests.{no_request['resource']}"
        facts["remedy"] = Remedy(
            f"Set {setting} for container {no_request['container']} of {scaled_ref}, or have the HPA "
            "measure one container (type ContainerResource).",
            target=scaled_ref,
        )
    elif (
        remedy := _advise_on_missing_metric(case, message)
        or metrics_remedy
        or advise_on_core_message(message).get("remedy")
    ):
        facts["remedy"] = remedy
    elif "<unknown>" in message:
        facts["remedy"] = Remedy(
            explanation="The HPA receives no metrics.",
            action=(
                "If kubectl top pods also fails, install or fix metrics-server. Otherwise, give each container a "
                "request for the measured resource. kubectl describe hpa shows the reason."
            ),
        )
    cited_fields = ("reason", "message") if reason else ("message",)
    finding = build_object_finding(
        Cause.HPA_CANNOT_SCALE,
        hpa,
        confidence=estimate(Basis.OBSERVED, alternatives=1),
        summary=Summary(f"HPA {fields.name(hpa)} cannot scale{f' ({reason})' if reason else ''}", message),
        evidence=tuple(citing.cite_object(hpa, f"status.conditions[{index}].{part}") for part in cited_fields),
        facts=facts,
        affected=[scaled],
    )
    return replace(finding, depends_on=frozenset(server.ref for server in servers))


_NO_METRIC = re.compile(
    r"from (?P<api>external|custom) metrics API: .*(?:no matching metrics found|could not find the metric)"
)
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/controller/podautoscaler/metrics/client.go"""


def _advise_on_missing_metric(case: Case, message: str) -> str:
    """Return advice for a metric that the custom or external metrics adapter does not provide, or ""."""
    match = _NO_METRIC.search(message)
    group = f"{match['api']}.metrics.k8s.io" if match is not None else ""
    for service in case.evidence.list_objects(kinds.API_SERVICE) if group else ():
        if fields.text(service, "spec", "group") == group:
            backend = "/".join(fields.text(service, "spec", "service", part) for part in ("namespace", "name"))
            return (
                f"APIService {fields.name(service)} points to {backend}, which lacks the metric. If another adapter "
                "provides it, point the APIService back to that adapter: each API has only one."
            )
    if match is None:
        return ""
    return (
        f"The adapter for {group} does not provide the metric. Check that Prometheus has it for these pods, and that "
        "a prometheus-adapter rule or KEDA trigger exposes it under that name."
    )


def _find_other_owner(case: Case, workload: Workload, pod: str | None) -> Workload | None:
    """Return the workload that owns the named pod, unless it is ``workload`` itself."""
    pod_object = case.find(kinds.POD, workload.namespace, pod) if pod else None
    other = case.workload_of(pod_object) if pod_object is not None else None
    return other if other is not workload else None


def _build_selector_overlap_finding(
    hpa: Object, workload: Workload, other: Workload, no_request: re.Match[str]
) -> Finding:
    """Build the finding for an HPA whose target's selector also matches another workload's pods.

    An HPA measures every pod that matches the selector, regardless of ownership.
    """
    labels = ",".join(f"{k}={v}" for k, v in fields.strings(workload.object, "spec", "selector", "matchLabels").items())
    problem = f"container {no_request['container']} has no request for {no_request['resource']}"
    return build_object_finding(
        Cause.HPA_CANNOT_SCALE,
        other.object,
        confidence=estimate(Basis.REPORTED),
        summary=f"HPA {fields.name(hpa)} cannot scale {workload.ref}: its selector {labels} matches the pods of "
        f"{other.ref} as well, whose {problem}",
        evidence=(
            *(citing.cite_object(hpa, f"status.conditions[{n}].message") for n in _find_missing_request_condition(hpa)),
            citing.cite_object(workload.object, "spec.selector.matchLabels"),
        ),
        facts={
            "hpa": fields.name(hpa),
            "reason": "PodsOfOthers",
            "remedy": Remedy(
                f"Relabel the pods of {other.short_ref} so that they do not match {labels}. Until then, add a request "
                f"for {no_request['resource']} to container {no_request['container']}.",
                target=other.short_ref,
            ),
            "avoid": f"changing {workload.short_ref}: its own pods have requests",
        },
        affected=[hpa, workload, other],
    )


def _find_missing_request_condition(hpa: Object) -> list[int]:
    """Return the index of the first HPA condition that reports a missing request, as a list of at most one."""
    conditions = enumerate(fields.items(hpa, "status", "conditions"))
    return [n for n, condition in conditions if _NO_REQUEST.search(fields.text(condition, "message"))][:1]

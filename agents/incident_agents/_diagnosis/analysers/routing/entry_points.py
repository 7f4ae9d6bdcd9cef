"""An Ingress is not served, or a Service has no load balancer, because its controller fails or is missing.

Controllers: https://kubernetes-sigs.github.io/aws-load-balancer-controller, https://cloud.google.com/kubernetes-engine
(Ingress), https://cloud-provider-azure.sigs.k8s.io, https://metallb.io
"""

import re
from collections.abc import Iterator
from datetime import timedelta

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources import tools
from incident_agents._diagnosis.custom_resources.reconcile_errors import find_reconcile_errors
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.custom_resources.status_problems import unwrap_error
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.topology.controllers import BALANCER, find_controllers
from incident_agents._diagnosis.topology.names import has_gateway_name
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.api.stored_text import defuse_commands

_PROVISIONING_TIMEOUT, _MAX_RECENT_AGE = timedelta(minutes=5), timedelta(days=3)
_WARNING_REASONS = re.compile(
    r"SyncLoadBalancerFailed|Failed(Build|Deploy)Model|Failed\w*|Sync|Translate|AllocationFailed|Rejected|BadConfig|"
    r"\w*Error|Unhealthy\w*|UpdateLoadBalancerFailed"
)
"""Reasons of Warning events from ingress and load balancer controllers."""


def find_unserved_entry_points(case: Case) -> Iterator[Finding]:
    """Yield a finding per Ingress or LoadBalancer Service that is not served."""
    for service in case.evidence.list_objects(kinds.SERVICE):
        if (
            fields.text(service, "spec", "type") == "LoadBalancer"
            and (finding := _check_load_balancer(case, service)) is not None
        ):
            yield finding
    for ingress in case.evidence.list_objects(kinds.INGRESS):
        if (finding := _check_ingress(case, ingress)) is not None:
            yield finding


def _has_address(obj: Object) -> bool:
    return bool(fields.items(obj, "status", "loadBalancer", "ingress"))


def _find_controller_error(case: Case, obj: Object) -> tuple[str, Citation] | None:
    """Return the controller's error about the object, from its log or else from a Warning event."""
    for entry in find_reconcile_errors(case, obj):
        return unwrap_error(entry.error), entry.citation
    for event in case.events(obj):
        if event.get("type") == "Warning" and _WARNING_REASONS.fullmatch(fields.text(event, "reason")):
            return unwrap_error(fields.text(event, "message")), citing.cite_event(event)
    return None


def _check_load_balancer(case: Case, service: Object) -> Finding | None:
    """Return a finding if a LoadBalancer Service cannot be provisioned or reached."""
    for check in (
        _find_all_nodes_excluded,
        _find_missing_pool,
        _find_missing_advertisement,
        _find_pods_on_excluded_nodes,
    ):
        if (finding := check(case, service)) is not None:
            return finding
    error = _find_controller_error(case, service)
    created_at = fields.created(service)
    is_overdue = (
        "loadBalancer" in fields.mapping(service, "status")
        and created_at is not None
        and case.now - created_at > _PROVISIONING_TIMEOUT
    )
    if error is None and (_has_address(service) or not is_overdue):
        return None
    name = fields.name(service)
    if error is not None:
        advice = tools.build_advice_facts("LoadBalancer", service, error[0]) or {
            "remedy": f"Fix the error that the controller reports: {defuse_commands(error[0])}"
        }
        return _build_finding(
            case,
            service,
            f"cannot get the requested load balancer: {error[0]}",
            estimate(Basis.REPORTED, gaps=1),
            [error[1]],
            advice,
        )
    remedy: str = Remedy(
        explanation="The cluster has no load balancer controller.",
        action=(
            "Install one (MetalLB on bare metal, otherwise the cloud provider's controller), or set type NodePort "
            f"on Service {name}."
        ),
    )
    confidence = (
        estimate(Basis.OBSERVED, gaps=1)
        if created_at is not None and case.now - created_at <= _MAX_RECENT_AGE
        else estimate(Basis.OBSERVED, gaps=2)
        if _is_gateway_without_traffic(case, service)
        else estimate(Basis.OBSERVED, impact=False)
    )
    if case.evidence.pasted and case.unhealthy_pods:
        confidence = estimate(
            Basis.OBSERVED, impact=False
        )  # many clusters have no such controller; the paste is about the failing pod
    if controllers := find_controllers(case, fields.text(service, "spec", "loadBalancerClass") or BALANCER):
        remedy = (
            f"Find out why {controllers[0].ref} ignores the Service: check its log, its permissions and "
            f"spec.loadBalancerClass of {name}."
        )
    citation = citing.cite_object(service, "status.loadBalancer")
    return _build_finding(
        case,
        service,
        "is waiting for a load balancer, and no controller has reported on it",
        confidence,
        [citation],
        {"remedy": remedy},
    )


def _is_gateway_without_traffic(case: Case, service: Object) -> bool:
    """Return True if a gateway with Ingresses has logs but no requests. Otherwise it may be reached by NodePort."""
    backend = find_service_backend(case, service)
    if backend is None or not has_gateway_name(backend) or not case.evidence.list_objects(kinds.INGRESS):
        return False
    logs = list(case.listen_to(backend))
    return bool(logs) and not any(any(log.iter_containing(_REQUEST_KEYWORDS)) for log in logs)


_REQUEST_KEYWORDS = ('"get ', '"post ', "http/1.1", "http/2")


_EXCLUDE_LABEL = "node.kubernetes.io/exclude-from-external-load-balancers"
"""kubeadm sets this label on control plane nodes, and MetalLB honours it:
https://metallb.io/troubleshooting/#metallb-is-not-advertising-my-service-from-my-control-plane-nodes-or-from-my-single-node-cluster"""


def _find_missing_pool(case: Case, service: Object) -> Finding | None:
    """Detect MetalLB with only the legacy ConfigMap and no IPAddressPool.

    https://metallb.io/configuration/
    """
    controller = next((w for w in case.workloads if "metallb/controller" in w.image), None)
    pools = any(objects for name, objects in case.evidence.objects.items() if name.startswith("ipaddresspools."))
    if controller is None or _has_address(service) or pools:
        return None
    config_maps = (
        c for c in case.evidence.list_objects(kinds.CONFIG_MAP) if fields.namespace(c) == controller.namespace
    )
    legacy = next((c for c in config_maps if fields.name(c) == _LEGACY_CONFIG_MAP), None)
    if legacy is None:
        return None
    advice = {
        "remedy": (
            f"Create an IPAddressPool in {controller.namespace} with the addresses of that ConfigMap, and an "
            "L2Advertisement or BGPAdvertisement for it."
        ),
        "avoid": "setting an address on the Service: it would not be announced",
    }
    problem = (
        "is waiting for an address, but MetalLB has no IPAddressPool: the addresses are in ConfigMap "
        f"{fields.name(legacy)}, which MetalLB ignores since version 0.13"
    )
    return _build_finding(
        case, service, problem, estimate(Basis.REPORTED, gaps=1), [citing.cite_object(legacy, "data")], advice
    )


def _find_missing_advertisement(case: Case, service: Object) -> Finding | None:
    """Detect a MetalLB address that is assigned but has no advertisement.

    https://metallb.io/configuration/
    """
    metallb_resources = {
        name.partition(".")[0] for name, objects in case.evidence.objects.items() if objects and "metallb.io" in name
    }
    if (
        not _has_address(service)
        or "ipaddresspools" not in metallb_resources
        or metallb_resources & {"l2advertisements", "bgpadvertisements"}
    ):
        return None
    pool = next(
        o for name, objects in case.evidence.objects.items() if name.startswith("ipaddresspools.") for o in objects
    )
    advice = {
        "remedy": (
            f"Create an L2Advertisement in {fields.namespace(pool)} for IPAddressPool {fields.name(pool)} (or a "
            "BGPAdvertisement if the routers use BGP)."
        ),
        "avoid": "assigning another address: no address is announced",
    }
    problem = "has an address that is not announced: there is no L2Advertisement or BGPAdvertisement"
    return _build_finding(
        case, service, problem, estimate(Basis.REPORTED, gaps=1), [citing.cite_object(pool, "spec.addresses")], advice
    )


_LEGACY_CONFIG_MAP = "config"
"""https://metallb.io/release-notes/#version-0-13-2"""


def _find_pods_on_excluded_nodes(case: Case, service: Object) -> Finding | None:
    """Detect a Service with externalTrafficPolicy Local whose pods all run on nodes excluded from load balancers."""
    if fields.text(service, "spec", "externalTrafficPolicy") != "Local":
        return None
    backend = find_service_backend(case, service)
    names = {fields.text(pod, "spec", "nodeName") for pod in (backend.ready if backend is not None else ())}
    nodes = [node for node in case.evidence.list_objects(kinds.NODE) if fields.name(node) in names]
    if (
        backend is None
        or not nodes
        or not all(_EXCLUDE_LABEL in fields.strings(n, "metadata", "labels") for n in nodes)
    ):
        return None
    problem = (
        f"is unreachable: its pods run only on nodes excluded from load balancers ({fields.name(nodes[0])}), and "
        "with externalTrafficPolicy Local other nodes do not forward traffic"
    )
    advice = {
        "remedy": (
            Remedy(
                f"Move the pods of {backend.short_ref} to the other nodes: cordon the old ones, then "
                f"kubectl rollout restart {backend.kind.lower()}/{backend.name} -n {backend.namespace}",
                target=backend.short_ref,
            )
        ),
        "avoid": "continuing the drain: it evicts the remaining pods",
    }
    return _build_finding(
        case,
        service,
        problem,
        estimate(Basis.REPORTED, gaps=1),
        [citing.cite_object(nodes[0], "metadata.labels")],
        advice,
    )


def _find_all_nodes_excluded(case: Case, service: Object) -> Finding | None:
    """Detect a MetalLB address that cannot be announced because every node is excluded from load balancers."""
    speaker = next((w for w in case.workloads if w.kind == "DaemonSet" and "metallb/speaker" in w.image), None)
    nodes = case.evidence.list_objects(kinds.NODE)
    excluded = [n for n in nodes if _EXCLUDE_LABEL in fields.strings(n, "metadata", "labels")]
    if speaker is None or not _has_address(service) or len(excluded) < len(nodes) or not nodes:
        return None
    if "ignore-exclude-lb" in str(speaker.object.get("spec")):
        return None
    node = fields.name(nodes[0])
    advice = {
        "remedy": (
            f"Remove the label from the nodes that should announce the address: `kubectl label node {node} "
            f"{_EXCLUDE_LABEL}-`, or set speaker.ignoreExcludeLB in MetalLB's chart."
        ),
        "avoid": "assigning another address: it would not be announced either",
    }
    problem = f"has an address that is not announced: all nodes have the label {_EXCLUDE_LABEL}"
    return _build_finding(
        case,
        service,
        problem,
        estimate(Basis.REPORTED, gaps=1),
        [citing.cite_object(nodes[0], "metadata.labels")],
        advice,
    )


def _check_ingress(case: Case, ingress: Object) -> Finding | None:
    """Return a finding if the ingress controller rejects or does not serve the Ingress."""
    if (error := _find_controller_error(case, ingress)) is not None and _is_solver(ingress):
        return _report_rejected_solver(case, ingress, *error)
    if error is not None:
        advice = tools.build_advice_facts("Ingress", ingress, error[0]) or {
            "remedy": f"Fix the error that the controller reports: {defuse_commands(error[0])}"
        }
        return _build_finding(
            case,
            ingress,
            f"cannot be applied by its controller: {error[0]}",
            estimate(Basis.REPORTED, gaps=1),
            [error[1]],
            advice,
        )
    if (finding := _find_risky_annotation(case, ingress)) is not None:
        return finding
    classes = {
        fields.name(ingress_class): ingress_class for ingress_class in case.evidence.list_objects(kinds.INGRESS_CLASS)
    }
    class_name = fields.text(ingress, "spec", "ingressClassName")
    legacy_class = fields.strings(ingress, "metadata", "annotations").get("kubernetes.io/ingress.class", "")
    created_at = fields.created(ingress)
    ignored = _cite_ignored_ingress(case, ingress) if not class_name and not legacy_class else None
    if ignored is None and (
        _has_address(ingress)
        or not is_fully_listed(case.evidence, kinds.INGRESS_CLASS)
        or class_name in classes
        or (legacy_class and (legacy_class in classes or _has_controller(case, legacy_class)))
    ):
        return None
    if not ignored and not class_name and not legacy_class and (not classes or any(map(_is_default, classes.values()))):
        return None  # if no IngressClass exists, controllers may serve Ingresses without a class
    available = ", ".join(sorted(classes)[:3])
    problem = f"it references ingress class {class_name or legacy_class}, which does not exist"
    if not class_name and not legacy_class:
        problem = "it specifies no ingress class, and there is no default"
    evidence = [
        citing.cite_object(ingress, "spec"),
        *(citing.cite_object(c, "spec.controller") for c in [*classes.values()][:2]),
    ]
    if _is_solver(ingress):
        return _report_unserved_solver(case, ingress, problem, available, evidence)
    confidence = (
        estimate(Basis.REPORTED, "controller log")
        if ignored
        else estimate(Basis.OBSERVED, gaps=1)
        if created_at is None or case.now - created_at <= _MAX_RECENT_AGE
        else estimate(Basis.OBSERVED, impact=False)
    )
    evidence += [ignored] if ignored else []
    remedy: str = Remedy(
        f"Set spec.ingressClassName of Ingress {fields.name(ingress)} to an existing class ({available}).",
        target=f"Ingress/{fields.name(ingress)}",
    )
    if not is_fully_listed(case.evidence, kinds.INGRESS_CLASS):
        problem = "it specifies no ingress class that its controller serves"
        remedy = Remedy(
            f"Set spec.ingressClassName of Ingress {fields.name(ingress)} to the class of that "
            "controller. List the classes: `kubectl get ingressclass`",
            target=f"Ingress/{fields.name(ingress)}",
        )
    elif not classes:
        problem = "there is no ingress class, so probably no controller is installed"
        remedy = (
            "Install an ingress controller (Traefik, the cloud provider's, or one for the Gateway API), with its "
            "IngressClass."
        )
    advice = {"remedy": remedy}
    return _build_finding(case, ingress, f"is not served by any controller: {problem}", confidence, evidence, advice)


def _cite_ignored_ingress(case: Case, ingress: Object) -> Citation | None:
    """Cite the log line in which a controller ignores the Ingress, whose status may still show an old address."""
    log_field = f'ingress="{fields.namespace(ingress)}/{fields.name(ingress)}"'
    for workload in case.workloads:
        for indexed_log in case.listen_to(workload):
            for line_group in indexed_log.iter_containing(("ignoring ingress because",)):
                if log_field in line_group.line:
                    return citing.cite_log(indexed_log.log, line_group.line)
    return None


_RISKY_ANNOTATION = re.compile(r"annotation group (?P<group>\w{1,60}) contains risky annotation")
"""The ingress-nginx error for a skipped Ingress. It does not include the Ingress name:
https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations-risk/"""
_DEFAULT_BACKEND = "[upstream-default-backend]"
"""The upstream name in the ingress-nginx access log for requests that match no Ingress."""


def _find_risky_annotation(case: Case, ingress: Object) -> Finding | None:
    """Detect an annotation that ingress-nginx rejected as too risky, at startup or when the Ingress changed."""
    annotation_names = [
        key.rpartition("/")[2].replace("-", "") for key in fields.strings(ingress, "metadata", "annotations")
    ]
    for workload in case.workloads if annotation_names else ():
        for indexed_log in case.listen_to(workload):
            for line_group in indexed_log.iter_containing(("contains risky annotation",)):
                match = _RISKY_ANNOTATION.search(line_group.line)
                if match is None or indexed_log.log.previous or match["group"].lower() not in annotation_names:
                    continue
                has_impact = any(r.count >= _MIN_REQUESTS for r in indexed_log.iter_containing((_DEFAULT_BACKEND,)))
                group = re.sub(r"(?<!^)(?=[A-Z])", "-", match["group"]).lower()
                advice = {
                    "remedy": (
                        f"Remove the annotation {group} (for headers, use custom-headers). If you trust all Ingress "
                        "authors, you can instead set annotations-risk-level: Critical in the ingress-nginx "
                        "ConfigMap."
                    ),
                    "avoid": "restarting the backend: requests never reach it",
                }
                problem = (
                    f"is ignored by {workload.ref}: its annotation {group} is rated too risky (annotations-risk-level)"
                )
                citation = citing.cite_log(indexed_log.log, line_group.line)
                return _build_finding(
                    case,
                    ingress,
                    problem,
                    estimate(Basis.REPORTED, "controller log")
                    if has_impact
                    else estimate(Basis.OBSERVED, impact=False),
                    [citation],
                    advice,
                )
    return None


_MIN_REQUESTS = 3


_SOLVER_LABEL = "acme.cert-manager.io/http01-solver"


def _is_solver(ingress: Object) -> bool:
    return fields.strings(ingress, "metadata", "labels").get(_SOLVER_LABEL) == "true"


def _report_rejected_solver(case: Case, ingress: Object, error: str, citation: Citation) -> Finding:
    """Report an ACME solver Ingress that is rejected as a second Ingress for its host.

    https://cert-manager.io/docs/usage/ingress/#supported-annotations
    """
    hosts = {fields.text(rule, "host") for rule in fields.items(ingress, "spec", "rules")}
    related = [
        o
        for o in get_resources(case).values()
        if hosts & {fields.text(o, "spec", "dnsName"), *fields.get_strings(o, "spec", "dnsNames")}
    ]
    host = next(iter(sorted(hosts)), "")
    return build_object_finding(
        Cause.TLS_CERTIFICATE_INVALID,
        ingress,
        confidence=estimate(Basis.REPORTED, "pending challenge", "solver Ingress", "controller"),
        summary=Summary(
            f"the certificate for {host} is not issued because the ingress controller rejects the ACME solver as a "
            f"second Ingress for that host",
            error,
        ),
        evidence=[citation],
        facts={
            "host": host,
            "problem": "Expired",
            "remedy": (
                f"Make cert-manager reuse the Ingress of {host} with the annotation "
                'acme.cert-manager.io/http01-edit-in-place: "true", or switch to a DNS-01 challenge.'
            ),
        },
        affected=related,
    )


def _is_default(ingress_class: Object) -> bool:
    return (
        fields.strings(ingress_class, "metadata", "annotations").get("ingressclass.kubernetes.io/is-default-class")
        == "true"
    )


def _has_controller(case: Case, name: str) -> bool:
    """Return True if a controller serves the class by name alone, as was usual before IngressClass existed."""
    return any(
        name in w.image.rsplit(":", 1)[0] or f"ingress-class={name}" in str(w.object.get("spec"))
        for w in case.workloads
    )


def _report_unserved_solver(
    case: Case, ingress: Object, problem: str, available: str, evidence: list[Citation]
) -> Finding:
    """Report an unserved ACME solver Ingress against the cert-manager issuer that sets its class.

    https://cert-manager.io/docs/configuration/acme/http01/#ingressclassname
    """
    hosts = {fields.text(rule, "host") for rule in fields.items(ingress, "spec", "rules")}
    challenges = [
        obj
        for obj in get_resources(case).values()
        if fields.text(obj, "kind") == "Challenge" and fields.text(obj, "spec", "dnsName") in hosts
    ]
    issuer_refs = [
        tuple(fields.text(obj, "spec", "issuerRef", part) for part in ("kind", "name")) for obj in challenges
    ]
    issuers = (o for o in get_resources(case).values() if (fields.text(o, "kind"), fields.name(o)) in issuer_refs)
    issuer = next(issuers, ingress)
    issuer_name = (
        f"{fields.text(issuer, 'kind')} {fields.name(issuer)}"
        if issuer is not ingress
        else "its Issuer or ClusterIssuer"
    )
    host = next(iter(sorted(hosts)), "")
    return build_object_finding(
        Cause.TLS_CERTIFICATE_INVALID,
        issuer,
        confidence=estimate(Basis.REPORTED, "pending challenge", "solver Ingress", "controller"),
        summary=Summary(
            f"the certificate for {host} is not issued because no controller serves the ACME solver Ingress",
            problem,
        ),
        evidence=evidence,
        facts={
            "host": host,
            "problem": "Expired",
            "remedy": (
                f"Set an existing class ({available}) in {issuer_name}: "
                "spec.acme.solvers[].http01.ingress.ingressClassName."
            ),
        },
        affected=[ingress, *challenges],
    )


def _build_finding(
    case: Case, obj: Object, problem: str, confidence: int, evidence: list[Citation], advice: dict[str, str]
) -> Finding:
    """Build the finding for a Service or Ingress that cannot receive external traffic."""
    kind = fields.text(obj, "kind")
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        obj,
        confidence=confidence,
        summary=f"{kind} {fields.name(obj)} {problem}",
        evidence=evidence,
        facts={"route": fields.name(obj), **advice},
        affected=[find_service_backend(case, obj)] if kind == "Service" else (),
    )

"""Service types and options whose surprising behaviour makes clients fail.

- Headless Services do not map ports: clients connect directly to the pods.
  https://kubernetes.io/docs/concepts/services-networking/service/#headless-services
- ``ExternalName`` is always a DNS name, even if it looks like an IP address.
  https://kubernetes.io/docs/concepts/services-networking/service/#externalname
- With ``internalTrafficPolicy: Local`` only pods on the caller's own node receive traffic.
  https://kubernetes.io/docs/concepts/services-networking/service-traffic-policy/
"""

from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import LoggedConnectionError, is_ip
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

ClientErrors = Sequence[tuple[Workload, LoggedConnectionError]]


def check_service_types(case: Case) -> Iterator[Finding]:
    """Yield a finding per Service whose type or traffic policy explains its clients' errors."""
    for service in case.evidence.list_objects(kinds.SERVICE):
        errors = case.connection_errors_by_service.get(reference(service), ())
        if not errors:
            continue
        external_name = fields.text(service, "spec", "externalName")
        if fields.text(service, "spec", "type") == "ExternalName":
            if is_ip(external_name):
                yield _report_ip_external_name(service, external_name, errors)
        elif fields.text(service, "spec", "clusterIP") == "None":
            yield from _check_headless_ports(service, errors)
        elif fields.text(service, "spec", "internalTrafficPolicy") == "Local":
            yield from _check_local_traffic_policy(case, service, errors)


def _report_ip_external_name(service: Object, external_name: str, errors: ClientErrors) -> Finding:
    """Build the finding for an ExternalName Service that is set to an IP address."""
    name = fields.name(service)
    return _build_finding(
        service,
        "spec.externalName",
        f"has the IP address {external_name} as its externalName: it is treated as a DNS name and does not resolve",
        Remedy(
            f"Remove externalName and type from Service {name}, and give it an EndpointSlice with the address "
            f"{external_name}.",
            target=f"Service/{name}",
        ),
        errors,
    )


def _check_headless_ports(service: Object, errors: ClientErrors) -> Iterator[Finding]:
    """Yield a finding if clients expect a headless Service to map its port to ``targetPort``."""
    for n, port in enumerate(fields.items(service, "spec", "ports")):
        number, target = fields.integer(port, "port"), fields.integer(port, "targetPort")
        callers = [
            (w, c) for w, c in errors if not c.is_dns_failure and not is_ip(c.address.host) and c.address.port == number
        ]
        if target is not None and target != number and callers:
            problem = (
                f"is headless, so clients of port {number} do not reach port {target}: headless Services do not map "
                "ports"
            )
            remedy = (
                f"Call port {target} of {fields.name(service)}, or give the Service a cluster IP (remove clusterIP: "
                "None)."
            )
            yield _build_finding(service, f"spec.ports[{n}]", problem, remedy, callers)


def _check_local_traffic_policy(case: Case, service: Object, errors: ClientErrors) -> Iterator[Finding]:
    """Yield a finding if ``internalTrafficPolicy: Local`` blocks clients on nodes without a backend."""
    backend_nodes = {fields.text(pod, "spec", "nodeName") for pod in case.topology.pods_of(service)}
    callers = [
        (w, c)
        for w, c in errors
        if any(fields.text(p, "spec", "nodeName") not in backend_nodes for p in w.active_pods) and not c.is_dns_failure
    ]
    if backend_nodes and callers:
        problem = "is reachable only from nodes that run one of its pods (internalTrafficPolicy: Local)"
        remedy = Remedy(
            f"Set internalTrafficPolicy: Cluster in Service {fields.name(service)}, or run a pod "
            "on every node that calls it.",
            target=f"Service/{fields.name(service)}",
        )
        yield _build_finding(service, "spec.internalTrafficPolicy", problem, remedy, callers)


def _build_finding(service: Object, path: str, problem: str, remedy: str, errors: ClientErrors) -> Finding:
    first = next((p for p in fields.items(service, "spec", "ports")), {})
    return build_object_finding(
        Cause.SERVICE_WRONG_PORT,
        service,
        confidence=estimate(Basis.REPORTED),
        summary=f"Service {fields.name(service)} {problem}",
        evidence=(citing.cite_object(service, path), *(citing.cite_log(c.log, c.line) for _, c in errors[:3])),
        facts={"service": fields.name(service), "port": str(first.get("port", "")), "remedy": remedy},
        affected=[w for w, _ in errors],
    )

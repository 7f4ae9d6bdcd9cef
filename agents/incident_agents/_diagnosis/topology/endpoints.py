"""Addresses behind a Service, from EndpointSlices, or from Endpoints where only those were recorded."""

import re

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import Address
from incident_commander._facts.snapshot import citing
from incident_commander._facts.workloads.health import ready_endpoints
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

API_SERVER_ADDRESS = r"(?:kubernetes\.default[\w.]*|10\.\d+\.0\.1)"


def count_ready_endpoints(case: Case, service: Object) -> int | None:
    """Count a Service's ready endpoints. Return None if neither EndpointSlices nor Endpoints were read."""
    if _slices(case, service) or is_fully_listed(case.evidence, kinds.ENDPOINT_SLICE, fields.namespace(service)):
        return ready_endpoints(service, {kinds.ENDPOINT_SLICE.resource: _slices(case, service)})
    endpoints = case.find(kinds.ENDPOINTS, fields.namespace(service), fields.name(service))
    if endpoints is not None or is_fully_listed(case.evidence, kinds.ENDPOINTS, fields.namespace(service)):
        return sum(len(fields.items(part, "addresses")) for part in fields.items(endpoints, "subsets"))
    return None


def cite_endpoints(case: Case, service: Object) -> list[Citation]:
    """Cite a Service's endpoint addresses and ports."""
    if parts := _slices(case, service):
        return [citing.cite_object(parts[0], field) for field in ("endpoints", "ports")]
    endpoints = case.find(kinds.ENDPOINTS, fields.namespace(service), fields.name(service))
    return [citing.cite_object(endpoints, "subsets")] if endpoints is not None else []


def is_port_resolved(case: Case, service: Object, port: str) -> bool:
    """Return True if the named Service port has a port number in the endpoints.

    Kubernetes omits a port whose named ``targetPort`` no container declares:
    https://kubernetes.io/docs/concepts/services-networking/service/#field-spec-ports
    """
    parts = [(fields.items(part, "endpoints"), part) for part in _slices(case, service)]
    endpoints = case.find(kinds.ENDPOINTS, fields.namespace(service), fields.name(service))
    parts += [(fields.items(part, "addresses"), part) for part in fields.items(endpoints, "subsets")]
    ports = [p for addresses, part in parts if addresses for p in fields.items(part, "ports") if p.get("port")]
    names = {fields.text(p, "name") for p in ports}
    return port in names or names == {""}  # kubectl tables omit port names


def _slices(case: Case, service: Object) -> list[Object]:
    return _index_slices(case).get((fields.namespace(service), fields.name(service)), [])


@cached_per_case
def _index_slices(case: Case) -> dict[tuple[str, str], list[Object]]:
    """Group EndpointSlices by their Service's namespace and name."""
    label = ("metadata", "labels", "kubernetes.io/service-name")
    return group_by(
        case.evidence.list_objects(kinds.ENDPOINT_SLICE),
        lambda part: (fields.namespace(part), fields.text(part, *label)),
    )


@cached_per_case
def index_by_pod_ip(case: Case) -> dict[str, Workload]:
    """Map the IP of each active pod to its workload."""
    return {ip: w for w in case.workloads for pod in w.active_pods if (ip := fields.text(pod, "status", "podIP"))}


def is_api_server(address: Address) -> bool:
    """Return True for the API server's in-cluster address: kubernetes.default or the first Service IP."""
    return address.port in (443, None) and re.fullmatch(API_SERVER_ADDRESS, address.host) is not None

"""A client such as nginx, a JVM or a connection pool resolved a Service once and still uses the stale address."""

from collections.abc import Iterator, Sequence
from datetime import timedelta

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.symptoms.impact import find_affected_workloads
from incident_agents._diagnosis.topology.callers import find_configured_services
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.configuration import list_address_settings
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.addresses import LoggedConnectionError, is_ip
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_MIN_ERRORS = 3
_POD_ADDRESS_DELAY = timedelta(minutes=2)
"""Time for new pods to become ready and for clients that re-resolve names to pick up their addresses."""
_DNS_TTL = timedelta(seconds=30)
"""How long a cluster IP stays cached: the ttl in kubeadm's Corefile."""


def find_stale_addresses(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload that keeps calling IP addresses that are neither in use nor configured."""
    in_use = {fields.text(pod, "status", "podIP") for workload in case.workloads for pod in workload.active_pods}
    in_use |= {fields.text(service, "spec", "clusterIP") for service in case.evidence.list_objects(kinds.SERVICE)}
    in_use |= {
        fields.text(address, "address")
        for node in case.evidence.list_objects(kinds.NODE)
        for address in fields.items(node, "status", "addresses")
    }
    for workload in case.workloads:
        errors = [
            error for error in case.connection_errors[workload.ref] if error.address.port and is_ip(error.address.host)
        ]
        known = (
            in_use | {setting.address.host for setting in list_address_settings(case, workload)} if errors else in_use
        )
        errors = [error for error in errors if error.address.host not in known and not error.log.previous]
        for port_errors in group_by(errors, lambda error: error.address.port).values():
            is_ongoing = len(port_errors) >= _MIN_ERRORS and max(error.at for error in port_errors) >= RECENCY_CURRENT
            if (
                is_ongoing
                and find_affected_workloads(case, workload)
                and (finding := _build_finding(case, workload, port_errors)) is not None
            ):
                yield finding
                break


def _build_finding(case: Case, workload: Workload, errors: Sequence[LoggedConnectionError]) -> Finding | None:
    """Build the finding for a client that calls a stale IP address, if exactly one Service fits."""
    last = max(errors, key=lambda error: error.at)
    callee_pods = {
        pod for ref in build_call_graph(case)[workload.ref] for pod in map(reference, case.by_ref[ref].active_pods)
    }
    routed = (s for s in case.services(workload.namespace) if callee_pods & {*map(reference, case.topology.pods_of(s))})
    dependencies = find_configured_services(case, workload) | {reference(service): service for service in routed}
    moved = [service for service in dependencies.values() if _has_changed_address(case, service, last)]
    candidates = moved or [
        s for s in case.services(workload.namespace) if _is_headless(s) and _has_changed_address(case, s, last)
    ]
    if len(candidates) != 1 or not is_fully_listed(case.evidence, kinds.POD, fields.namespace(candidates[0])):
        return None
    service, name = candidates[0], fields.name(candidates[0])
    stale_ips = ", ".join(sorted({error.address.host for error in errors})[:3])
    reason = (
        f"which no pod of the headless Service {name} has: the pods were replaced"
        if _is_headless(service)
        else f"which is not the address of Service {name}: the Service was recreated"
    )
    command = f"kubectl rollout restart {workload.kind.lower()}/{workload.name} -n {workload.namespace}"
    permanent_fix = " Permanent fix: resolve names at runtime (nginx: resolver), or use a Service with a cluster IP."
    # Avoid ``of_workload``: neither the rollout nor the configuration should be reverted.
    return build_object_finding(
        Cause.DEPENDENCY_ADDRESS_WRONG,
        workload.object,
        confidence=estimate(Basis.INTERPRETED, moved, timing=moved),
        summary=f"{workload.ref} still calls {stale_ips}, {reason} after the client started and cached the address",
        evidence=[
            citing.cite_log(last.log, last.line),
            *(
                citing.cite_object(owner, "metadata.creationTimestamp")
                for owner in _list_address_owners(case, service, last)[:2]
            ),
            citing.cite_object(service, "spec.clusterIP"),
        ],
        facts={
            "address": last.address.host,
            "expected": name,
            "problem": "Host",
            "remedy": (
                f"Restart the client to refresh DNS{f'.{permanent_fix} Now' if _is_headless(service) else ''}: "
                f"`{command}`"
            ),
        }
        | ({"changedSinceStart": f"Service/{name}"} if moved and not _is_headless(service) else {}),
        affected=(*find_affected_workloads(case, workload), *workload.active_pods),
    )


def _has_changed_address(case: Case, service: Object, error: LoggedConnectionError) -> bool:
    """Return True if a healthy Service may have had the failing address and changed it after the client started."""
    caller = case.find(kinds.POD, error.log.namespace, error.log.pod)
    container = pods.container(caller, error.log.container) if caller is not None else None
    started_at = fields.moment(container.status, "state", "running", "startedAt") if container is not None else None
    creation_times = [
        at for owner in _list_address_owners(case, service, error) if (at := fields.created(owner)) is not None
    ]
    ports = {port.get(key) for port in fields.items(service, "spec", "ports") for key in ("port", "targetPort")}
    is_healthy = any(pods.is_ready(pod) for pod in case.topology.pods_of(service))
    return (
        is_healthy
        and error.address.port in ports
        and started_at is not None
        and any(started_at < at for at in creation_times)
        and (case.now - max(creation_times) >= (_POD_ADDRESS_DELAY if _is_headless(service) else _DNS_TTL))
    )


def _list_address_owners(case: Case, service: Object, error: LoggedConnectionError) -> list[Object]:
    """Return the Service, or its pods if it is headless, in the same /16 as the failing address, newest first."""
    if _is_headless(service):
        owners = [(pod, fields.text(pod, "status", "podIP")) for pod in case.topology.pods_of(service)]
    else:
        owners = [(service, fields.text(service, "spec", "clusterIP"))]
    same_network = (obj for obj, address in owners if address.split(".")[:2] == error.address.host.split(".")[:2])
    return sorted(same_network, key=lambda obj: fields.text(obj, "metadata", "creationTimestamp"), reverse=True)


def _is_headless(service: Object) -> bool:
    return fields.text(service, "spec", "clusterIP") == "None"

"""A server advertises a short name that does not resolve from other namespaces.

Kafka brokers (``advertised.listeners``) and members of Redis, MongoDB and other clusters advertise addresses. The
bootstrap connection succeeds, and later connections to the advertised name fail.
"""

from __future__ import annotations

from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.topology.configuration import list_address_settings
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import LoggedConnectionError, is_ip
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause


def find_advertised_short_names(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload that fails to resolve a short name that is not in its configuration."""
    for workload in case.workloads:
        configured_hosts = {setting.address.host for setting in list_address_settings(case, workload)}
        for error in case.connection_errors[workload.ref]:
            host = error.address.host
            service = (
                _find_cross_namespace_service(case, workload, host)
                if error.is_dns_failure and error.at >= RECENCY_RECENT
                else None
            )
            if service is not None and host not in configured_hosts:
                yield _build_finding(case, workload, error, service)
                break


def _find_cross_namespace_service(case: Case, workload: Workload, host: str) -> Object | None:
    """Return the only Service that matches ``SERVICE`` or ``POD.SERVICE``, if it is in another namespace."""
    labels = host.split(".")
    if is_ip(host) or len(labels) > 2 or case.find(kinds.SERVICE, workload.namespace, labels[-1]) is not None:
        return None
    matches = [service for service in case.evidence.list_objects(kinds.SERVICE) if fields.name(service) == labels[-1]]
    return matches[0] if len(matches) == 1 else None


def _build_finding(case: Case, workload: Workload, error: LoggedConnectionError, service: Object) -> Finding:
    """Build the finding for a server that advertises a name that its client's namespace cannot resolve."""
    host, namespace = error.address.host, fields.namespace(service)
    fqdn = f"{host}.{namespace}.svc.cluster.local"
    return build_workload_finding(
        Cause.DEPENDENCY_ADDRESS_WRONG,
        workload,
        case.list_unhealthy_pods(workload),
        confidence=90,
        summary=f"{workload.ref} was redirected to {host}, a short name that resolves only in namespace {namespace}",
        evidence=[citing.cite_log(error.log, error.line), citing.cite_object(service, "metadata.namespace")],
        facts={
            "address": host,
            "expected": fqdn,
            "problem": "Host",
            "remedy": (
                f"Make the servers advertise fully qualified names such as {fqdn} (for Kafka: advertised.listeners)."
            ),
        },
    )

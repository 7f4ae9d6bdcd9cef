"""Find the Services that a workload calls, from its configuration and logged connection errors."""

from collections.abc import Sequence

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.configuration import find_script_addresses, list_address_settings
from incident_agents._diagnosis.topology.file_servers import file_servers
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.logs.addresses import LoggedConnectionError, is_ip, parse_hosts
from incident_commander._facts.logs.heads import get_level
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.remote_services import resolve_remote_service
from incident_commander.api.statement import Citation

_MAX_REPEATS = 3


def find_client_errors(case: Case, service: Object) -> list[tuple[Workload, Citation]]:
    """Return the clients that log connection errors for a Service, with citations. Its own pods are excluded."""
    errors = case.connection_errors_by_service.get(reference(service), ())
    return [(workload, citing.cite_log(error.log, error.line)) for workload, error in errors]


def list_failed_calls(case: Case, workload: Workload) -> Sequence[LoggedConnectionError]:
    """Return the workload's connection errors.

    If an unhealthy workload has none, use its errors of any wording that name a Service in another namespace.
    """
    if (errors := case.connection_errors[workload.ref]) or not case.list_unhealthy_pods(workload):
        return errors
    return [
        LoggedConnectionError(address, indexed.log, group.line)
        for indexed in case.listen_to(workload)
        for group in indexed.iter_containing((".svc",))
        if get_level(group.line) >= Level.ERROR and indexed.recency(group.last) >= RECENCY_CURRENT
        for address in parse_hosts(group.line)
        if resolve_remote_service(case.evidence, address.host)
        for _ in group.indexes[-_MAX_REPEATS:]
    ]


def requested_port(error: LoggedConnectionError) -> int | None:
    """Return the Service port in a connection error; None for an IP address, where it may be a pod's port."""
    return None if is_ip(error.address.host) else error.address.port


def known_services(case: Case, workload: Workload) -> dict[str, Object]:
    """Return the Services in a workload's configuration or logs, keyed by reference."""
    logged = (case.service_at(error.address, workload.namespace) for error in case.connection_errors[workload.ref])
    return find_configured_services(case, workload) | {
        reference(service): service for service in logged if service is not None
    }


def find_configured_services(case: Case, workload: Workload) -> dict[str, Object]:
    """Return the Services in a workload's configuration or that serve its volumes, keyed by reference."""
    addresses = (
        *(setting.address for setting in list_address_settings(case, workload)),
        *find_script_addresses(case, workload),
    )
    services = (case.service_at(address, workload.namespace) for address in addresses)
    return {
        reference(service): service for service in (*services, *file_servers(case, workload)) if service is not None
    }

"""Detection, without logs, of callers that are unhealthy after an edit to a Service's ports."""

from collections.abc import Collection
from datetime import timedelta
from typing import Any

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.symptoms.callees import is_unchanged
from incident_agents._diagnosis.symptoms.presumed_callers import presumed_callers
from incident_agents._diagnosis.topology.callers import requested_port
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.configuration import configured_ports, find_script_addresses
from incident_agents._diagnosis.topology.stores import find_service_backend, list_ports
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import last_alteration
from incident_commander._facts.kube.versions import list_versions
from incident_commander._facts.redaction.trim import read_last_applied
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds

_MAX_ALERT_DELAY = timedelta(minutes=20)
"""Allows for a five-minute rate window and the usual ``for: 15m``."""


def was_target_declared(
    case: Case, service: Object, port: dict[str, Any], container_ports: Collection[int | str]
) -> bool:
    """Return True if a Service port targeted one of the container ports before an edit."""
    old_ports = (p for before in _list_previous_versions(case, service) for p in fields.items(before, "spec", "ports"))
    old_targets = {p.get("targetPort", p.get("port")) for p in old_ports if p.get("port") == port.get("port")}
    return not old_targets.isdisjoint(container_ports)


def find_retargeted_callers(
    case: Case, service: Object, port: dict[str, Any], container_ports: Collection[int | str]
) -> list[Workload]:
    """Return the unhealthy or alerting callers of a Service port whose targetPort was valid before an edit."""
    backend = find_service_backend(case, service)
    if backend is None or not was_target_declared(case, service, port, container_ports):
        return []
    callers = [
        caller
        for caller in case.workloads
        if backend.ref in build_call_graph(case)[caller.ref]
        and (case.list_unhealthy_pods(caller) or _has_alerted_since_edit(case, caller, service))
    ]
    return callers or infer_callers_from_edit(case, service)


def _has_alerted_since_edit(case: Case, caller: Workload, service: Object) -> bool:
    """Return True if the caller is unchanged, and its first alert began soon after the Service's edit."""
    edit = last_alteration(service)
    own_alerts = [alert for alert, workload in find_workload_alerts(case) if workload.ref == caller.ref]
    alerts = case.alerts if caller.ref in case.target_refs and (case.incident or not own_alerts) else own_alerts
    starts = [alert.starts_at for alert in alerts if not case.predates_fix(alert)]
    if edit is None or not starts or not is_unchanged(caller):
        return False
    return edit.at <= min(starts) <= edit.at + _MAX_ALERT_DELAY


def infer_callers_from_edit(case: Case, service: Object) -> list[Workload]:
    """Return the Service's presumed callers, inferred from the time of its last edit."""
    edit = last_alteration(service)
    return presumed_callers(case, fields.namespace(service), edit.at if edit is not None else None)


@cached_per_case
def find_callers_of_removed_port(case: Case, service: Object) -> list[tuple[Workload, int]]:
    """Return the unhealthy callers of a port that an edit removed, unless any caller already uses a new port."""
    old_ports = {
        fields.integer(p, "port")
        for before in _list_previous_versions(case, service)
        for p in fields.items(before, "spec", "ports")
    }
    current_ports = {*list_ports(service)}
    caller_ports = _list_caller_ports(case, service) if old_ports - current_ports else []
    if any(port in current_ports - old_ports for _, port in caller_ports):
        return []
    stranded = (
        (caller, port)
        for caller, port in caller_ports
        if port in old_ports - current_ports and case.list_unhealthy_pods(caller)
    )
    # A caller's own rollout may have reintroduced an old address.
    return [(caller, port) for caller, port in stranded if not caller.recent_release]


def _list_caller_ports(case: Case, service: Object) -> list[tuple[Workload, int]]:
    """Return each caller of the Service and the port it uses, from configuration, scripts and error logs."""
    candidates = (
        (w, address)
        for w in case.workloads
        for address in find_script_addresses(case, w)
        if address.host.startswith(fields.name(service))
    )
    from_scripts = [(w, address.port) for w, address in candidates if case.service_at(address, w.namespace) is service]
    from_logs = [
        (w, requested_port(error)) for w, error in case.connection_errors_by_service.get(reference(service), ())
    ]
    return [(w, port) for w, port in (*configured_ports(case, service), *from_scripts, *from_logs) if port is not None]


def _list_previous_versions(case: Case, service: Object) -> list[Object]:
    """Return the Service's last-applied configuration and its previous version in the change journal.

    The journal is needed because kubectl apply may have made the change.
    """
    versions = list_versions(case.evidence.versions, kinds.SERVICE, fields.namespace(service), fields.name(service))
    return [read_last_applied(service), *(version.content or {} for version in versions[1:2])]

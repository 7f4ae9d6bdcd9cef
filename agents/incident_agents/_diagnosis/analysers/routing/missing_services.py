"""Advice for recreating a missing Service, based on the change journal or on its clients' configuration."""

from collections.abc import Sequence
from datetime import datetime

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.configuration import settings_by_host
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.versions import list_versions
from incident_commander.api import kinds


def find_service_deletion(case: Case, namespace: str, name: str) -> tuple[datetime, Object] | None:
    """Return the deletion time and last content of a Service, or None if the change journal has no record."""
    versions = list_versions(case.evidence.versions, kinds.SERVICE, namespace, name)
    if len(versions) < 2 or versions[0].digest or versions[1].content is None:
        return None
    return versions[0].at, versions[1].content


def advise_creating_service(case: Case, workload: Workload, name: str, before: Object | None) -> str:
    """Return advice for creating the workload's Service, with a ``kubectl expose`` command where one suffices."""
    selector = ",".join(f"{key}={value}" for key, value in fields.strings(before, "spec", "selector").items())
    ports = _list_port_mappings(before) if before is not None else _infer_port_mappings(case, workload, name)
    simple = len(ports) == 1 and (before is None or (selector and fields.text(before, "spec", "type") == "ClusterIP"))
    if workload.kind == "Deployment" and simple:
        [(port, target)] = ports
        selector_flag = f" --selector={selector}" if selector else ""
        return (
            f"{'Recreate' if before is not None else 'Create'} the Service: `kubectl expose deployment/{workload.name} "
            f"-n {workload.namespace} --name={name} --port={port} --target-port={target}{selector_flag}`"
        )
    port_note = f" (port {', '.join(f'{port} to {target}' for port, target in ports[:4])})" if ports else ""
    return f"Create a Service {name} for {workload.short_ref}{port_note}."


def _list_port_mappings(service: Object) -> Sequence[tuple[object, object]]:
    return [(p.get("port"), p.get("targetPort", p.get("port"))) for p in fields.items(service, "spec", "ports")]


def _infer_port_mappings(case: Case, workload: Workload, name: str) -> Sequence[tuple[object, object]]:
    """Pair the ports that clients are configured with and the workload's container port, if it has only one."""
    client_ports = {s.port for _, s in settings_by_host(case, workload.namespace).get(name, ()) if s.port is not None}
    containers = fields.items(workload.object, "spec", "template", "spec", "containers")
    declared = {port.get("containerPort") for c in containers for port in fields.items(c, "ports")}
    return [(port, port if port in declared else next(iter(declared))) for port in client_ports if len(declared) == 1]

"""A workload deletes data in another namespace's database, as when a test cleanup points at production."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.configuration import Setting, list_address_settings
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_DESTRUCTIVE_COMMAND = re.compile(
    r"\bFLUSH(?:ALL|DB)\b|\bflush_all\b|\bDROP\s+(?:DATABASE|SCHEMA|TABLE)\b|\bTRUNCATE\b|\bDELETE\s+FROM\b|\bdropdb\b"
    r"|\bdropDatabase\b|\bdeleteMany\b|_delete_by_query|\bpurge_queue\b|\bdb:(?:drop|reset|schema:load)\b"
    r"|\bmigrate:(?:fresh|reset)\b|manage\.py flush\b",
    re.IGNORECASE,
)
"""Commands of Redis, memcached, SQL, MongoDB, Elasticsearch and RabbitMQ, and tasks of Rails, Laravel and Django."""
_CONFIDENCE, _MAX_COMMAND_LENGTH = 84, 60


def find_cross_namespace_deletes(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload that deletes data in a database that another namespace uses."""
    for workload in case.workloads:
        command = _find_destructive_command(workload)
        if command is None:
            continue
        for setting in list_address_settings(case, workload):
            service = case.service_at(setting.address, workload.namespace)
            server = stores.find_service_backend(case, service)
            if service is None or server is None or fields.namespace(service) == workload.namespace:
                continue
            clients = [
                w
                for w in case.workloads
                if w.namespace == server.namespace and server.ref in build_call_graph(case)[w.ref]
            ]
            if stores.detect_datastore(server) and clients:
                yield _build_finding(case, workload, *command, setting, service, server, clients)
                break


def _find_destructive_command(workload: Workload) -> tuple[str, Citation] | None:
    """Return the workload's first command that deletes data, with its citation."""
    for obj, path in _list_pod_spec_paths(workload):
        for n, container in enumerate(fields.items(fields.value(obj, *path), "containers")):
            for key in ("command", "args"):
                match = _DESTRUCTIVE_COMMAND.search(" ".join(fields.get_strings(container, key)))
                if match is not None:
                    return match[0][:_MAX_COMMAND_LENGTH], citing.cite_object(
                        obj, f"{'.'.join(path)}.containers[{n}].{key}"
                    )
    return None


def _list_pod_spec_paths(workload: Workload) -> Iterator[tuple[Object, tuple[str, ...]]]:
    yield workload.object, ("spec", "jobTemplate", "spec", "template", "spec")
    yield workload.object, ("spec", "template", "spec")
    yield from ((pod, ("spec",)) for pod in workload.active_pods[:1])


def _build_finding(
    case: Case,
    workload: Workload,
    command: str,
    citation: Citation,
    setting: Setting,
    service: Object,
    server: Workload,
    clients: list[Workload],
) -> Finding:
    """Build the finding for a workload that deletes data in another namespace's database."""
    kind, namespace = stores.detect_datastore(server), workload.namespace
    local_service = next(
        (s for s in case.services(namespace) if stores.detect_service_datastore(case, s) == kind), None
    )
    expected = f"{fields.name(local_service)}.{namespace}" if local_service is not None else f"a {kind} of its own"
    facts: dict[str, Any] = {
        "variable": setting.name,
        "address": setting.address.host,
        "expected": expected,
        "problem": "Host",
        "remedy": Remedy(
            f"Point {setting.name} of {workload.short_ref} in {namespace} to {expected}; until then ",
            target=workload.short_ref,
        )
        + ("suspend it (spec.suspend: true)." if workload.kind == "CronJob" else "stop it."),
        "avoid": f"restarting {server.name} or its clients",
    }
    return build_workload_finding(
        Cause.DEPENDENCY_ADDRESS_WRONG,
        workload,
        confidence=_CONFIDENCE,
        summary=f"{workload.ref} deletes data ({command}) in {server.ref}, which {clients[0].ref} uses: its "
        f"{setting.name} points to another namespace",
        evidence=[citation, setting.citation],
        facts=facts,
        affected=[service, server, *clients],
    )

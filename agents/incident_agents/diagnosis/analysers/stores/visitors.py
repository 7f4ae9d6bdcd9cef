"""Somebody of another namespace uses a store as if it were his: the clean-up of a test system empties the real one."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology import stores
from incident_agents.diagnosis.topology.calls import calls
from incident_agents.diagnosis.topology.configuration import Setting, settings
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.ports import Object

_EMPTIES = re.compile(
    r"\bFLUSH(?:ALL|DB)\b|\bflush_all\b|\bDROP\s+(?:DATABASE|SCHEMA|TABLE)\b|\bTRUNCATE\b|\bDELETE\s+FROM\b|\bdropdb\b"
    r"|\bdropDatabase\b|\bdeleteMany\b|_delete_by_query|\bpurge_queue\b|\bdb:(?:drop|reset|schema:load)\b"
    r"|\bmigrate:(?:fresh|reset)\b|manage\.py flush\b",
    re.IGNORECASE,
)
"""Commands of Redis, memcached, SQL, MongoDB, Elasticsearch and RabbitMQ, and tasks of Rails, Laravel and Django."""
_SURE, _SHOWN = 84, 60


def emptying(case: Case) -> Iterator[Finding]:
    """One finding for each workload that deletes data of a store which others of another namespace use."""
    for workload in case.workloads:
        found = _command(workload)
        if found is None:
            continue
        for setting in settings(case, workload):
            service = case.service_at(setting.address, workload.namespace)
            store = stores.behind_service(case, service)
            if service is None or store is None or fields.namespace(service) == workload.namespace:
                continue
            users = [w for w in case.workloads if w.namespace == store.namespace and store.ref in calls(case)[w.ref]]
            if stores.kind_of(store) and users:
                yield _finding(case, workload, *found, setting, service, store, users)
                break


def _command(workload: Workload) -> tuple[str, Citation] | None:
    """What it runs that deletes data, and where that stands."""
    for obj, path in _places(workload):
        for n, container in enumerate(fields.items(fields.value(obj, *path), "containers")):
            for key in ("command", "args"):
                match = _EMPTIES.search(" ".join(fields.words(container, key)))
                if match is not None:
                    return match[0][:_SHOWN], citing.of_object(obj, f"{'.'.join(path)}.containers[{n}].{key}")
    return None


def _places(workload: Workload) -> Iterator[tuple[Object, tuple[str, ...]]]:
    yield workload.object, ("spec", "jobTemplate", "spec", "template", "spec")
    yield workload.object, ("spec", "template", "spec")
    yield from ((pod, ("spec",)) for pod in workload.living[:1])


def _finding(
    case: Case,
    workload: Workload,
    command: str,
    cited: Citation,
    setting: Setting,
    service: Object,
    store: Workload,
    users: list[Workload],
) -> Finding:
    kind, place = stores.kind_of(store), workload.namespace
    own = next((s for s in case.services(place) if stores.kind_of_service(case, s) == kind), None)
    expected = f"{fields.name(own)}.{place}" if own is not None else f"a {kind} of its own"
    facts: dict[str, Any] = {
        "variable": setting.name,
        "address": setting.address.host,
        "expected": expected,
        "problem": "Host",
        "remedy": Remedy(
            f"Point {setting.name} of {workload.short} in {place} to {expected}; until then ", target=workload.short
        )
        + ("suspend it (spec.suspend: true)." if workload.kind == "CronJob" else "stop it."),
        "avoid": f"a restart of {store.name}, or of those who miss their data",
    }
    return of_workload(
        Cause.DEPENDENCY_ADDRESS_WRONG,
        workload,
        confidence=_SURE,
        summary=f"{workload.ref} deletes data ({command}) in {store.ref}, which {users[0].ref} uses: its "
        f"{setting.name} leads into another namespace",
        evidence=[cited, setting.citation],
        facts=facts,
        about=[service, store, *users],
    )

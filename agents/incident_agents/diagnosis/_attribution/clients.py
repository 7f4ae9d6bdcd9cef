"""Suspect a new workload that receives none of the failing requests, but uses a service or volume on their path."""

from __future__ import annotations

import re
from collections.abc import Iterator, Set
from datetime import timedelta

from incident_agents.diagnosis._attribution.candidates import list_timeline
from incident_agents.diagnosis._attribution.outages import Outage, build_request_graph
from incident_agents.diagnosis._attribution.scoring import Standing, Suspect
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.topology.calls import transitive_callees
from incident_agents.diagnosis.topology.stores import find_service_backend
from incident_agents.diagnosis.workload import Workload
from incident_commander.evidence._workloads.changes import Change
from incident_commander.evidence.kube import fields, pods
from incident_commander.evidence.kube.mounts import pod_spec
from incident_commander.evidence.kube.storage import list_claim_writers

_MAX_AGE_SECONDS = 600
_MAX_START_DELAY = timedelta(seconds=90)
_MAX_PENDING_SECONDS = 300
"""How long before its alert a failure is assumed to have begun, if no series dates it."""
_HOST_OPTION = re.compile(r"(?:^|\s)(?:-h|--host)[ =]([a-z0-9-]+)(?!\S)")


def iter_new_clients(case: Case, outage: Outage) -> Iterator[Suspect]:
    """Yield the created workloads that began to run at the onset. They can overload or block what they call."""
    for change, client in _iter_started(case, outage.path, *outage.onset):
        if _list_callees(case, client) & outage.path:
            yield Suspect(change, Standing.PLAUSIBLE, "only the timing and its calls to the same services link them")
    yield from iter_new_writers(case, outage.path, outage.onset)


def iter_new_writers(case: Case, path: Set[str], onset: tuple[float, float] | None = None) -> Iterator[Suspect]:
    """Yield the workloads that began to run at the onset and can lock, fill or alter a volume on the path."""
    alerted_at = (case.symptom_at or case.now).timestamp()
    for change, client in _iter_started(case, path, *onset or (alerted_at - _MAX_PENDING_SECONDS, alerted_at)):
        used = {claim for ref in path & case.by_ref.keys() for claim in _list_claims(case.by_ref[ref])}
        if _list_claims(client) & used and any(map(list_claim_writers, client.pods)):
            yield Suspect(change, Standing.PLAUSIBLE, "only the timing and a shared volume link them")


def _iter_started(case: Case, path: Set[str], earliest: float, latest: float) -> Iterator[tuple[Change, Workload]]:
    """Yield the created workloads off the path that began to run in the period."""
    for edit in (edit for change in list_timeline(case) for edit in change.edits if edit.verb == "created"):
        client = case.by_ref.get(str(edit.object))
        if client is None or client.ref in path or all(pods.phase(pod) == "Pending" for pod in client.pods):
            continue
        # A CronJob keeps only its last Jobs, so its first run is between its creation and its oldest pod.
        started_by = min(fields.created(pod) or edit.at for pod in client.pods) + _MAX_START_DELAY
        is_recent = earliest - _MAX_AGE_SECONDS <= edit.at.timestamp() <= latest
        if is_recent and earliest <= started_by.timestamp():
            yield Change((edit,)), client


def _list_claims(workload: Workload) -> set[tuple[str, str]]:
    volumes = (volume for pod in workload.pods for volume in fields.items(pod, "spec", "volumes"))
    names = (fields.text(volume, "persistentVolumeClaim", "claimName") for volume in volumes)
    return {(workload.namespace, name) for name in names if name}


def _list_callees(case: Case, client: Workload) -> frozenset[str]:
    """Include the hosts that a script passes to a command-line client, as in ``psql -h db``."""
    containers = pods.all_containers(pod_spec(client.object))
    script = " ".join(word for c in containers for part in ("command", "args") for word in fields.get_strings(c, part))
    named = (
        service for service in case.services(client.namespace) if fields.name(service) in _HOST_OPTION.findall(script)
    )
    backends = filter(None, (find_service_backend(case, service) for service in named))
    return transitive_callees(build_request_graph(case), client.ref) | {backend.ref for backend in backends}

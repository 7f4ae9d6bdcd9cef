"""Suspect a new workload that receives none of the failing requests, but calls a service on their path."""

from __future__ import annotations

import re
from collections.abc import Iterator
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

_MAX_AGE_SECONDS = 600
_MAX_START_DELAY = timedelta(seconds=90)
_HOST_OPTION = re.compile(r"(?:^|\s)(?:-h|--host)[ =]([a-z0-9-]+)(?!\S)")


def iter_new_clients(case: Case, outage: Outage) -> Iterator[Suspect]:
    """Yield the created workloads that began to run at the onset. They can overload or block what they call."""
    earliest, latest = outage.onset
    for edit in (edit for change in list_timeline(case) for edit in change.edits if edit.verb == "created"):
        client = case.by_ref.get(str(edit.object))
        if client is None or client.ref in outage.path or all(pods.phase(pod) == "Pending" for pod in client.pods):
            continue
        # A CronJob keeps only its last Jobs, so its first run is between its creation and its oldest pod.
        started_by = min(fields.created(pod) or edit.at for pod in client.pods) + _MAX_START_DELAY
        is_recent = earliest - _MAX_AGE_SECONDS <= edit.at.timestamp() <= latest
        if is_recent and earliest <= started_by.timestamp() and _list_callees(case, client) & outage.path:
            reason = "only the timing and its calls to the same services link them"
            yield Suspect(Change((edit,)), Standing.PLAUSIBLE, reason)


def _list_callees(case: Case, client: Workload) -> frozenset[str]:
    """Include the hosts that a script passes to a command-line client, as in ``psql -h db``."""
    containers = pods.all_containers(pod_spec(client.object))
    script = " ".join(word for c in containers for part in ("command", "args") for word in fields.get_strings(c, part))
    named = (
        service for service in case.services(client.namespace) if fields.name(service) in _HOST_OPTION.findall(script)
    )
    backends = filter(None, (find_service_backend(case, service) for service in named))
    return transitive_callees(build_request_graph(case), client.ref) | {backend.ref for backend in backends}

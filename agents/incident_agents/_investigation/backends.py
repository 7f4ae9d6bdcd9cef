"""The namespace's Services with their workloads and callers, to recognise a dependency in a caller's error. Pure."""

import re
from collections.abc import Collection
from dataclasses import dataclass

from incident_agents._diagnosis.topology.callers import known_services
from incident_agents._investigation.scope import Scope
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds

_START, _END = r"(?:(?<=//)|(?<![\w./-]))", r"(?![\w-]|\.\w|://)"


@dataclass(frozen=True, slots=True)
class Backend:
    """A Service and the workloads that it selects."""

    refs: tuple[str, ...]
    callers: frozenset[str]
    """The running workloads that are known to call it."""
    name: re.Pattern[str]
    address: re.Pattern[str]

    def is_named(self, line: str, writers: Collection[str]) -> bool:
        """Return True if a log line has its address. Its bare name may be any word, so only a caller's is accepted."""
        return bool(self.address.search(line) or (not self.callers.isdisjoint(writers) and self.name.search(line)))


def list_backends(scope: Scope) -> list[Backend]:
    """Return one backend for each Service in scope."""
    case = scope.case
    workloads = [workload for workload in case.workloads if scope.includes(workload.ref)]
    calls = {workload.ref: known_services(case, workload) for workload in workloads if workload.active_pods}
    backends = []
    for service in case.evidence.list_objects(kinds.SERVICE):
        if not scope.includes(ref := reference(service)):
            continue
        selector, name = fields.strings(service, "spec", "selector"), re.escape(fields.name(service))
        selected = [workload for workload in workloads if selector and selects(selector, workload.labels)]
        ips = [fields.text(service, "spec", "clusterIP")]
        ips += [fields.text(pod, "status", "podIP") for workload in selected for pod in workload.active_pods]
        forms = [rf"(?<=//){name}", rf"{name}:\d+", rf"{name}\.{re.escape(scope.namespace)}(?:\.svc[\w.]*)?"]
        forms += [re.escape(ip) for ip in ips if ip not in ("", "None")]
        refs = (ref, *(workload.ref for workload in selected))
        callers = frozenset(caller for caller, services in calls.items() if ref in services and caller not in refs)
        address = re.compile(f"{_START}(?:{'|'.join(forms)}){_END}")
        backends.append(Backend(refs, callers, re.compile(_START + name + _END), address))
    return backends

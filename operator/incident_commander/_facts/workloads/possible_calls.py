"""An upper bound on the graph's configured calls, from pod templates and ServiceProfiles alone. Pure.

It decides which pods to read, so any mention of a Service is treated as a call. The graph requires an address.
"""

import re
from collections.abc import Iterable
from dataclasses import replace
from functools import cached_property

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.cache import cached_per_version
from incident_commander._facts.kube.mounts import get_sources, pod_spec
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.graph.build import build_object_graph
from incident_commander._facts.workloads.graph.edges import CONFIGURED_CALLS, EdgeSource
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds

_HOST = re.compile(r"\d+\.\d+\.\d+\.\d+|[a-z0-9][a-z0-9-]*")
_DECLARED_CALLS = replace(CONFIGURED_CALLS, sources=frozenset({EdgeSource.PROFILE}))


class PossibleCalls:
    """The possible calls between long-running workloads, which are given as references."""

    def __init__(self, topology: Topology) -> None:
        self._topology = topology

    @cached_property
    def backends(self) -> list[tuple[Object, set[str]]]:
        """Each Service with the workloads whose templates it selects."""
        services = self._topology.list_objects(kinds.SERVICE)
        return [(service, set(map(reference, self._topology.select_workloads(service)))) for service in services]

    @cached_property
    def callees(self) -> dict[str, set[str]]:
        """The workloads that each workload may call from any revision that has pods."""
        topology = self._topology
        by_host: dict[str, set[str]] = {}
        for service, refs in self.backends:
            for host in list_hosts(service):
                by_host.setdefault(host, set()).update(refs)
        for service, _ in self.backends:
            if alias := fields.text(service, "spec", "externalName"):
                by_host[fields.name(service)] |= by_host.get(alias.partition(".")[0], set())
        callees = {
            reference(caller): {
                ref
                for revision in topology.list_active_replica_sets(caller) or [caller]
                for host in list_mentioned_hosts(revision, topology)
                for ref in by_host.get(host, ())
            }
            for caller in topology.workloads
        }
        for edge in build_object_graph(Inventory(topology)).select(_DECLARED_CALLS).edges:
            targets = by_host[fields.name(edge.service)] if edge.service else {edge.target}
            if edge.origin in callees:
                callees[edge.origin].update(ref for ref in targets if ref in callees)
        return callees


def list_mentioned_hosts(workload: Object, topology: Topology) -> set[str]:
    """Return every word in a workload's container settings and ConfigMaps that could be a Service's name or IP."""
    hosts, sources = _list_template_hosts(workload), get_sources(workload)
    configs = (topology.find(kind, fields.namespace(workload), name) for kind, name in sources)
    return extract_hosts(text for config in configs for text in fields.strings(config, "data").values()).union(hosts)


def list_hosts(obj: Object) -> list[str]:
    """Return the names and IPs by which a log or a setting can refer to an object."""
    pod_ips = (ip for endpoint in fields.items(obj, "endpoints") for ip in fields.get_strings(endpoint, "addresses"))
    return [
        fields.name(obj),
        *filter(None, [fields.text(obj, "spec", "clusterIP"), fields.text(obj, "status", "podIP")]),
        *pod_ips,
    ]


def extract_hosts(texts: Iterable[str]) -> set[str]:
    """Return every word that could be an object's name or IP."""
    return set(_HOST.findall(" ".join(texts).lower()))


@cached_per_version
def _list_template_hosts(workload: Object) -> tuple[str, ...]:
    """Return the possible hosts in a workload's container settings."""
    spec, texts = pod_spec(workload), []
    for container in pods.all_containers(spec):
        texts += [fields.text(variable, "value") for variable in fields.items(container, "env")]
        texts += [*fields.get_strings(container, "command"), *fields.get_strings(container, "args")]
    return tuple(extract_hosts(texts))

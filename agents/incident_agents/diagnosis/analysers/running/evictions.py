"""Pods are evicted: for their own use of local storage, for want of something on their node, or by a controller."""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import datetime

from incident_agents.diagnosis.analysers.infrastructure.departures import departed
from incident_agents.diagnosis.analysers.infrastructure.node_words import remedy_on, told
from incident_agents.diagnosis.analysers.infrastructure.removers import removed
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.ports import Object

QUESTION = Question(
    topic="evictions",
    causes={Cause.NODE_PRESSURE, Cause.REMOVED_BY_CONTROLLER, Cause.RESOURCE_LIMIT_REACHED},
    needs=Needs(events=True),
)

_OWN = tuple(
    re.compile(pattern)
    for pattern in (
        r"ephemeral local storage usage exceeds the total limit of containers (?P<limit>[\w.]{1,32}?)\.?(?:\s|$)",
        r"Container (?P<container>\S{1,63}) exceeded its local ephemeral storage limit \"(?P<limit>[^\"]{1,32})\"",
        r"Usage of EmptyDir volume \"(?P<volume>[^\"]{1,63})\" exceeds the limit \"(?P<limit>[^\"]{1,32})\"",
    )
)
_OF_NODE = re.compile(r"The node was low on resource: \[?(?P<resource>[\w-]{1,64})")
_GREEDY = re.compile(
    r"Container (?P<container>\S{1,63}) was using (?P<used>\S{1,32}), "
    r"(?:request is|which exceeds its request of) (?P<request>\w{1,32})"
)
"""https://github.com/kubernetes/kubernetes/blob/master/pkg/kubelet/eviction/helpers.go"""
_OF_NODE_TOLD = 86
"""It says more than the node's own condition."""
_USED = re.compile(r"\s*(?P<count>\d+(?:\.\d+)?)(?P<unit>[KMGT]?)\s+(?P<folder>/\S{1,300}?)/?\s*$")
_UNITS = {"": 1, "K": 2**10, "M": 2**20, "G": 2**30, "T": 2**40}
_THRESHOLD = re.compile(r"Threshold quantity: (?P<least>\w{1,32})")
_SHARE = 10
"""Less than a tenth of what was missing did not fill the node."""
_CONDITIONS = {"memory": "MemoryPressure", "pids": "PIDPressure"}
"""Whatever else runs out is of the disk."""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload and resource, for each node, and for each workload that somebody removes."""
    yield from removed(case)
    yield from departed(case)
    own: set[tuple[str, str]] = set()
    nodes: dict[str, list[tuple[Workload, Object, Citation, str]]] = {}
    for workload in case.workloads:
        for pod in workload.pods:
            told = _told(case, pod)
            if told is None:
                continue
            message, citation = told
            for match in (match for pattern in _OWN if (match := pattern.search(message)) is not None):
                resource = "emptyDir" if "volume" in match.groupdict() else "ephemeralStorage"
                if (workload.ref, resource) not in own:
                    own.add((workload.ref, resource))
                    yield _of_pod(workload, pod, resource, match, citation)
            node, low = fields.text(pod, "spec", "nodeName"), _OF_NODE.search(message)
            if low is not None:
                nodes.setdefault(node, []).append((workload, pod, citation, low["resource"]))
    for name, evicted in nodes.items():
        yield _of_node(case, name, evicted)


def _told(case: Case, pod: Object) -> tuple[str, Citation] | None:
    """The kubelet's words about a pod that it evicted lately: in the pod's status, or in an event about it."""
    message = fields.text(pod, "status", "message")  # a table has none
    if message and fields.text(pod, "status", "reason") == "Evicted" and case.fresh(_evicted_at(pod)):
        return message, citing.of_object(pod, "status.message")
    events = case.events(pod, "Evicted")
    return (fields.text(events[0], "message"), citing.of_event(events[0])) if events else None


def _evicted_at(pod: Object) -> datetime | None:
    """Where nothing tells, not before it was made: a younger one was evicted lately, of an older one an event tells."""
    ended = [fields.moment(c.status, "state", "terminated", "finishedAt") for c in pods.containers(pod)]
    turned = fields.moment(fields.condition(pod, "DisruptionTarget"), "lastTransitionTime")
    return turned or max((at for at in ended if at is not None), default=fields.created(pod))


def _of_pod(workload: Workload, pod: Object, resource: str, match: re.Match[str], citation: Citation) -> Finding:
    named = match.groupdict()
    what = f"its volume {named['volume']}" if named.get("volume") else "its local storage"
    return of_workload(
        Cause.RESOURCE_LIMIT_REACHED,
        workload,
        [pod],
        named.get("container") or "",
        confidence=90,
        summary=f"pod {fields.name(pod)} was evicted: {what} holds more than its limit of {named['limit']} allows",
        evidence=[citation, citing.of_object(pod, "status.reason")],
        facts={
            "resource": resource,
            "limit": named["limit"],
            "remedy": f"Find what fills {what} (logs, temporary files, caches) and clean it up, or raise the limit "
            f"({'sizeLimit' if resource == 'emptyDir' else 'ephemeral-storage'}).",
        },
    )


def _of_node(case: Case, name: str, evicted: list[tuple[Workload, Object, Citation, str]]) -> Finding:
    """Where a paste does not name the node, it is about who was evicted."""
    resource = evicted[0][3]
    condition = _CONDITIONS.get(resource, "DiskPressure")
    node = case.find(kinds.NODE, "", name) or {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}}
    called = f"node {name}" if name else "a node"
    victims = ", ".join(sorted({workload.ref for workload, *_ in evicted}))
    facts = {"node": name, "condition": condition, "reason": "Evicted"}
    taking = ((workload, _greedy(citation.value)) for workload, _, citation, _ in evicted)
    taker, greedy = next((pair for pair in taking if pair[1] is not None), (None, None))
    uses = ""
    if taker is not None and greedy is not None:
        uses = f"; container {greedy['container']} used {greedy['used']} and requests {greedy['request']}"
        facts["remedy"] = Remedy(
            f"Raise the request for {resource} of container {greedy['container']} in "
            f"{taker.short} to what it uses ({greedy['used']}): then it is put where there is "
            "room.",
            target=taker.short,
        )
    elif (error := told(evicted[0][2].value)) is not None:
        facts["remedy"] = remedy_on(error, name)
    if (filler := _filler(case, name)) is not None:
        pod = f"{fields.namespace(filler)}/{fields.name(filler)}"
        uses += f"; by far most on its disk is of pod {pod}"
        facts["remedy"] = (
            f"Delete what pod {pod} has written to the disk of {name} and nobody needs, and end it, or give it a "
            "volume of its own."
        )
    return of_object(
        Cause.NODE_PRESSURE,
        node if name else evicted[0][0].object,
        confidence=_OF_NODE_TOLD,
        summary=f"{called} ran out of {resource} and evicted pods of {victims}{uses}",
        evidence=tuple(citation for _, _, citation, _ in evicted[:4]),
        facts=facts,
        about=[filler, *(one for workload, pod, *_ in evicted for one in (workload, pod))],
    )


def _greedy(message: str) -> re.Match[str] | None:
    """The container that the kubelet names, where it used more than was missing."""
    used, short = _GREEDY.search(message), _THRESHOLD.search(message)
    if used is None or short is None:
        return used
    had, least = (fields.quantity(m.groupdict(), key) for m, key in ((used, "used"), (short, "least")))
    return used if had is None or least is None or had * _SHARE >= least else None


def _filler(case: Case, node: str) -> Object | None:
    """The pod that has most on a node's disk, where somebody saved what ``du`` says of folders there."""
    there = [p for p in case.evidence.of(kinds.POD) if fields.text(p, "spec", "nodeName") == node]
    owners = {folder: pod for pod in there for folder in _folders(pod)}
    found = [
        (float(m["count"]) * _UNITS[m["unit"]], owners[folder])
        for note in case.evidence.notes
        for line in note.lines
        if (m := _USED.match(line)) is not None and (folder := m["folder"].rpartition("/pods/")[2]) in owners
    ]
    size, most = max(found, key=lambda one: one[0], default=(0.0, None))
    return most if size > sum(size for size, _ in found) / 2 else None


def _folders(pod: Object) -> Iterator[str]:
    """Its own below those of the kubelet, by its uid, and those of the node that it alone writes to."""
    yield fields.text(pod, "metadata", "uid")
    if not any(owner.get("kind") == "DaemonSet" for owner in fields.items(pod, "metadata", "ownerReferences")):
        yield from (fields.text(v, "hostPath", "path").rstrip("/") for v in fields.items(pod, "spec", "volumes"))

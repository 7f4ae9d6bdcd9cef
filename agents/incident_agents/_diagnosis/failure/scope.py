"""State what the failing requests or pods have in common, and the working ones do not. Pure."""

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from incident_agents._diagnosis.attribution.outages import Outage, find_outages
from incident_agents._diagnosis.attribution.replicas import iter_replicas
from incident_agents._diagnosis.attribution.traffic import describe_affected_group
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.present import group_by_node
from incident_agents._diagnosis.symptoms.restarts import is_pod_failing
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.revisions import pods_of_revision
from incident_commander._facts.logs.errors import is_probe, parse_http_status
from incident_commander._facts.metrics.symptoms.symptom import Quantity
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds

_MAX_LENGTH = 256
_MIN_RESPONSES, _MIN_ROUTE_FRACTION, _MIN_CONTRAST = 5, 0.8, 10
_PATH = re.compile(
    r"""(?:\b(?:GET|POST|PUT|PATCH|DELETE|HEAD) +|(?i:ur[il]|path|route)"?[=:] ?)"?(/[^\s"',?#;]{0,120})"""
)
_IDENTIFIER = re.compile(r"(?<=/)(?!v\d+\b)(?:[^/]*[\d@%][^/]*|[^/]{24,})")


class _Split(NamedTuple):
    """A workload's failing and working pods."""

    workload: Workload
    failing: Sequence[Object]
    working: Sequence[Object]


def describe_scope(case: Case) -> str:
    """Name the route, revision, node or zone to which the failure is confined. Empty if there is none."""
    splits = list(_iter_splits(case))
    own = [split for split in splits if case.is_in_scope(split.workload.ref, split.workload.namespace)]
    routes = (describe_affected_group(o) or _describe_logged_route(case, o) for o in find_outages(case)[:1])
    shared = (
        *(event.description for event in group_by_node(case) if event.is_conclusive),
        _describe_revision(own[0]) if len(own) == 1 else "",
        _describe_location(case, splits) if own else "",
        _describe_location(case, own),
    )
    return citing.redact_and_truncate("; ".join(filter(None, (*routes, next(filter(None, shared), "")))), _MAX_LENGTH)


def _iter_splits(case: Case) -> Iterator[_Split]:
    """Divide each failing workload's pods by their status or, if all are healthy, by their requests."""
    for workload in case.workloads:
        if failing := [pod for pod in workload.active_pods if is_pod_failing(case, pod)]:
            yield _Split(workload, failing, [pod for pod in workload.ready if not is_pod_failing(case, pod)])
            continue
        outages = (outage for outage in find_outages(case) if workload.ref in outage.path)
        measured = (r.partition() for outage in outages for r in iter_replicas(outage, workload) if r.are_comparable)
        if partition := next(filter(all, measured), None):
            yield _Split(workload, *partition)


def _find_shared(splits: Sequence[_Split], get_value: Callable[[Object], str]) -> str:
    """Return the value that every failing pod has, if the working pods are known to have others."""
    failing = {get_value(pod) for split in splits for pod in split.failing}
    working = {get_value(pod) for split in splits for pod in split.working}
    return min(failing) if len(failing) == 1 and working and working.isdisjoint({"", *failing}) else ""


def _describe_revision(split: _Split) -> str:
    if not (template_hash := _find_shared([split], pods.get_revision_hash)):
        return ""
    known = () if split.workload.evidence.pasted else split.workload.revisions  # A paste's numbers may be inferred.
    name = next((revision.number for revision in known if pods_of_revision(revision, split.failing)), template_hash)
    return f"only pods of revision {name} fail"


def _describe_location(case: Case, splits: Sequence[_Split]) -> str:
    """Name the node or zone that several failing pods share. A single pod is always on one node."""

    def get_node(pod: Object) -> str:
        return fields.text(pod, "spec", "nodeName")

    def get_zone(pod: Object) -> str:
        node = case.find(kinds.NODE, "", get_node(pod)) or {}
        return fields.text(node, "metadata", "labels", "topology.kubernetes.io/zone")

    count = sum(len(split.failing) for split in splits)
    for noun, get_value in (("on node", get_node), ("in zone", get_zone)) if count > 1 else ():
        if name := _find_shared(splits, get_value):
            return f"all {count} failing pods are {noun} {name}, and their peers elsewhere work"
    return ""


def _describe_logged_route(case: Case, outage: Outage) -> str:
    """Name the route that has most of the logged failures, if the other routes fail far less often."""
    requests, failures = Counter[str](), Counter[str]()
    for route, status, count in (
        _iter_responses(case, outage) if outage.symptom.quantity is Quantity.ERROR_RATIO else ()
    ):
        requests[route] += count
        failures[route] += count * status.startswith("4" if outage.symptom.is_refusal else "5")
    for route, failed in failures.most_common(1):
        others, failed_elsewhere = requests.total() - requests[route], failures.total() - failed
        is_dominant = failed >= max(_MIN_RESPONSES, _MIN_ROUTE_FRACTION * failures.total())
        expected = others * failed / max(1, requests[route])
        if is_dominant and expected >= max(_MIN_RESPONSES, _MIN_CONTRAST * failed_elsewhere):
            return f"{'mainly' if failed_elsewhere else 'only'} requests to {route} fail"
    return ""


def _iter_responses(case: Case, outage: Outage) -> Iterator[tuple[str, str, int]]:
    """Yield the route, status and number of the requests that the workload has logged since the onset."""
    since = outage.onset[1]
    for log in case.listen_to(outage.workload):
        for group in (*log.remarks, *log.excluded):
            path = _PATH.search(group.line)
            if path and (status := parse_http_status(group.line)) and not is_probe(group.line):
                times = filter(None, map(log.get_timestamp, group.indexes))
                yield _IDENTIFIER.sub("*", path[1]), status, sum(at.timestamp() >= since for at in times)

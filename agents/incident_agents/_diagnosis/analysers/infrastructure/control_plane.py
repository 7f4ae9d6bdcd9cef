"""A slow, full or unavailable API server or etcd, detected from workload logs and lost leader elections."""

import re
from collections.abc import Iterator, Sequence
from itertools import islice

from incident_agents._diagnosis.analysers.infrastructure.heavy_readers import detect_heavy_readers
from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, placement
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.redaction.structured import get_message
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="control plane",
    causes={Cause.APPLICATION_ERROR, Cause.CONTROL_PLANE_DOWN, Cause.DATABASE_READ_ONLY},
    needs=Needs(logs=True),
)

_ORDINAL_NAME = re.compile(r"(?:.+-)?etcd-\d+")
"""A StatefulSet's pod. A static pod's name ends in that of its node."""
_COMPONENTS = {"etcd": get_phrases("EtcdSlow"), "kube-apiserver": get_phrases("ApiServerGone")}


def _check_etcd_quota(case: Case, control_nodes: Sequence[Object]) -> Iterator[Finding]:
    """Yield a finding for each etcd that rejects writes because it has reached its space quota.

    https://etcd.io/docs/latest/op-guide/maintenance/#space-quota
    """
    errors = [(log, line) for log in case.evidence.logs for line in log.lines[-_TAIL_LINES:] if _ETCD_FULL.search(line)]
    by_store = group_by(
        errors, lambda pair: store.ref if (store := _find_application_etcd(case, pair[0])) is not None else ""
    )
    for ref, lines in by_store.items():
        if ref:
            yield _build_application_etcd_finding(case.by_ref[ref], [citing.cite_log(*line) for line in lines])
    logs = (citing.cite_log(*line) for line in by_store.get("", ()))
    notes = (
        citing.cite_note(note, line) for note in case.evidence.notes for line in note.lines if _ETCD_FULL.search(line)
    )
    citations = list(
        islice(dict.fromkeys((*islice(logs, _MAX_CITATIONS), *islice(notes, _MAX_CITATIONS))), _MAX_CITATIONS)
    )
    if not citations:
        return
    largest = _find_largest_resource(case)
    detail = f"; most objects are {largest[0]} ({largest[1]})" if largest is not None else ""
    idle = _find_stopped_controller(case, largest[0]) if largest is not None else None
    if idle is not None:
        detail += f", and {idle.ref}, which manages them, is scaled to zero"
    next_step = (
        f" First delete the excess {largest[0]}." if largest is not None else " Then find what is using the space."
    )
    yield Finding(
        cause=Cause.CONTROL_PLANE_DOWN,
        object=idle.target if idle is not None else build_target_ref(control_nodes[0]) if control_nodes else None,
        confidence=estimate(Basis.REPORTED, "etcd alarm"),
        summary=(
            "etcd is rejecting writes: its database has reached its quota (NOSPACE), which is independent of disk "
            f"space{detail}"
        ),
        evidence=(*citations, *([largest[2]] if largest is not None else [])),
        facts={
            "component": "etcd",
            "reason": "NOSPACE",
            "remedy": f"{_COMPACT_REMEDY}{next_step}",
            "avoid": "expanding the disk: the limit is etcd's own quota",
        },
        affected=frozenset(
            {*(reference(n) for n in case.evidence.list_objects(kinds.NODE)), *(w.ref for w in case.workloads)}
        ),
    )


_COMPACT_REMEDY = (
    "Compact etcd and defragment each member, then clear the alarm: etcdctl compact REVISION; etcdctl defrag "
    "--cluster; "
    "etcdctl alarm disarm."
)


def _find_application_etcd(case: Case, log: Log) -> Workload | None:
    """Return the application-level etcd, such as a gateway's, that the log refers to, or None for the cluster's."""
    pod = case.find(kinds.POD, log.namespace, log.pod)
    client = case.workload_of(pod) if pod is not None else None
    dependencies = build_call_graph(case).get(client.ref, frozenset()) if client is not None else frozenset()
    candidates = (w for w in case.workloads if "etcd" in f"{w.name} {w.image}" and not _is_static_pod(w))
    return next((w for w in candidates if client is w or w.ref in dependencies or w.namespace == log.namespace), None)


def _is_static_pod(workload: Workload) -> bool:
    owner = find_controller(workload.object)
    return workload.kind == "Pod" and (owner.kind == "Node" if owner else not _ORDINAL_NAME.fullmatch(workload.name))


def _build_application_etcd_finding(etcd: Workload, citations: Sequence[Citation]) -> Finding:
    return build_workload_finding(
        Cause.DATABASE_READ_ONLY,
        etcd,
        confidence=estimate(Basis.REPORTED),
        summary=(
            f"{etcd.name} is rejecting writes: its database has reached its quota (NOSPACE), which is independent of "
            "disk space"
        ),
        evidence=list(dict.fromkeys(citations))[:_MAX_CITATIONS],
        facts={"remedy": f"{_COMPACT_REMEDY} Then find what is using the space."},
    )


def _find_stopped_controller(case: Case, resource: str) -> Workload | None:
    """Return a controller scaled to zero whose name matches the resource's API group.

    Objects that the controller would clean up accumulate while it is stopped.
    """
    plural, _, group = resource.partition(".")
    tokens = {token for token in group.split(".")[:-1] if len(token) > _MAX_IGNORED_TOKEN_LENGTH}
    idle = [w for w in case.workloads if fields.integer(w.object, "spec", "replicas") == 0]
    related = [w for w in idle if any(token in f"{w.namespace} {w.name}" for token in tokens)]
    return max(related, key=lambda w: sum(token in w.name for token in tokens | {plural}), default=None)


_MAX_IGNORED_TOKEN_LENGTH = 3
_ETCD_FULL = get_phrases("EtcdFull")
_TAIL_LINES, _MAX_CITATIONS = 500, 3
_STORAGE_OBJECTS = re.compile(
    r'apiserver_storage_objects\{.*?resource="(?P<what>[^"]{1,200})"[^}]*\} (?P<count>[\d.e+]+)'
)
_MIN_OBJECT_COUNT = 20_000
"""The object count at which a resource is considered to be filling etcd."""


def _find_largest_resource(case: Case) -> tuple[str, str, Citation] | None:
    """Return the name, count and citation of the resource that fills etcd, from saved API server metrics."""
    counts = [
        (float(m["count"]), m["what"], citing.cite_note(note, line))
        for note in case.evidence.notes
        for line in note.lines
        if "apiserver_storage_objects" in line and (m := _STORAGE_OBJECTS.search(line)) is not None
    ]
    count, resource, cited = max(counts, key=lambda row: row[0], default=(0.0, "", None))
    return (resource, f"{count:.0f}", cited) if cited is not None and count >= _MIN_OBJECT_COUNT else None


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each failing control plane component. Errors from several workloads raise confidence."""
    yield from detect_heavy_readers(case)
    errors: dict[str, dict[str, list[tuple[Log, str]]]] = {}
    for component, patterns in _COMPONENTS.items():
        for workload in case.workloads:
            lines = find_recent_matches(case, workload, patterns)
            if component == "etcd":
                lines = [(log, line) for log, line in lines if _find_application_etcd(case, log) is None]
            if lines:
                errors.setdefault(component, {}).setdefault(workload.ref, []).extend(lines)
    control_nodes = [n for n in case.evidence.list_objects(kinds.NODE) if placement.is_control_plane(n)]
    yield from _check_etcd_quota(case, control_nodes)
    for component, by_workload in errors.items():
        lines = [pair for group in by_workload.values() for pair in group]
        confidence = estimate(Basis.INTERPRETED, len(by_workload) > 1, alternatives=len(by_workload) == 1)
        facts = {"component": component, "reason": lines[-1][1]}
        if len(control_nodes) == 1:
            facts["node"] = fields.name(control_nodes[0])
        yield Finding(
            cause=Cause.CONTROL_PLANE_DOWN,
            object=build_target_ref(control_nodes[0]) if len(control_nodes) == 1 else None,
            confidence=confidence,
            summary=(
                f"{component} is slow or unavailable according to "
                f"{', '.join(by_workload)}: {get_message(lines[-1][1], 300)}"
            ),
            evidence=tuple(citing.cite_log(*entry) for entry in lines[:4]),
            facts=facts,
            affected=frozenset({*by_workload, *(reference(n) for n in control_nodes[:1])}),
        )

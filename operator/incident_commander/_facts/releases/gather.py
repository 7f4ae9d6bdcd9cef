"""Read the objects and request counts that a release is judged by."""

import math
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta
from typing import NamedTuple, Protocol

from incident_commander._core.ports import ChangeHistory, Cluster, Metrics, Object
from incident_commander._facts.changes.edits import Interval
from incident_commander._facts.collect.service import read_sources
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.metrics.requests.catalogue import Shape
from incident_commander._facts.metrics.requests.discovery import Survey, read_objects, survey_sources
from incident_commander._facts.metrics.requests.sources import Source
from incident_commander._facts.metrics.service.group_callers import read_group_callers
from incident_commander._facts.releases.calls import CallGraph
from incident_commander._facts.releases.judge import find_deadline, judge_release
from incident_commander._facts.releases.release import BASELINE, MAX_ANALYSIS, Release, list_workload_changes
from incident_commander._facts.releases.traffic import Caller, Dependency, Traffic, split_probes, tabulate
from incident_commander._facts.releases.verdict import Analysis
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref, reference
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander.api import kinds
from incident_commander.errors import Forbidden, QueryRefused

_SOURCE_OBJECTS = "request-sources"
"""The key in ``Evidence.objects`` of the objects that name request metrics. Some belong to other namespaces."""
_CALLERS = "callers"
"""The key of the callers that ``keep_request_sources`` has selected."""
_DISCOVERY_DELAY = timedelta(minutes=5)
_MAX_CALLERS = 3
_RIVAL_WINDOW = timedelta(minutes=2)
"""Another change that took effect this shortly before the release may be what a caller shows."""
_SURVEY_LIFETIME = timedelta(minutes=2)


class Surveys(Protocol):
    """The sources of each workload around a release, for the looks that only check whether a verdict is due."""

    def get(self, key: tuple[str, datetime]) -> Survey | None:
        """Return the survey, or None if it is missing or expired."""

    def put(self, key: tuple[str, datetime], value: Survey, expires_at: datetime) -> None:
        """Store the survey until it expires."""


class ReadCaller(NamedTuple):
    """A caller of a released workload, with ``read_evidence``'s result for the caller's namespace."""

    name: str
    workload: Object
    evidence: Evidence


async def read_evidence(
    cluster: Cluster, namespace: str, now: datetime, history: ChangeHistory | None = None
) -> Evidence:
    """Read the objects of a namespace. They serve every release in it, and are not redacted."""
    objects = {_SOURCE_OBJECTS: await read_objects(cluster, namespace)}
    profiles = (obj for obj in objects[_SOURCE_OBJECTS] if obj.get("kind") == kinds.SERVICE_PROFILE.kind)
    objects[kinds.SERVICE_PROFILE.resource] = list(profiles)
    for kind in (*LONG_RUNNING_KINDS, kinds.REPLICA_SET, kinds.CONTROLLER_REVISION, kinds.POD, kinds.SERVICE):
        objects[kind.resource] = await cluster.list(kind, namespace)
    with suppress(Forbidden):
        objects[kinds.CONFIG_MAP.resource] = await cluster.list(kinds.CONFIG_MAP, namespace)
    versions = await history.since(namespace, now - MAX_ANALYSIS - BASELINE) if history else ()
    return Evidence(None, now, objects, namespace=namespace, versions=versions)


async def read_remote_callers(cluster: Cluster, workload: Object, now: datetime) -> list[ReadCaller]:
    """Read the workload's callers in the other namespaces of its group. Raises ``ClusterError``."""
    callers = await read_group_callers(cluster, workload, _MAX_CALLERS)
    namespaces = sorted(set(map(fields.namespace, callers)))
    evidence = {namespace: await read_evidence(cluster, namespace, now) for namespace in namespaces}
    refs = map(build_target_ref, callers)
    return [
        ReadCaller(f"{ref.short_ref} in namespace {ref.namespace}", caller, evidence[ref.namespace or ""])
        for ref, caller in zip(refs, callers, strict=True)
    ]


def keep_request_sources(
    evidence: Evidence, workload: Object | None = None, graph: CallGraph | None = None
) -> Evidence:
    """Reduce ``read_evidence``'s result to what is needed to judge a known release, regardless of its dependencies.

    The callers of a ``workload`` are retained too.
    """
    callers = (graph or CallGraph(evidence)).list_callers(workload)[:_MAX_CALLERS] if workload else []
    return replace(evidence, objects={_SOURCE_OBJECTS: evidence.objects[_SOURCE_OBJECTS], _CALLERS: callers})


def keep_own_pods(evidence: Evidence, workload: Object) -> Evidence:
    """Drop the pods and revisions of other workloads, which dating this one's releases would otherwise visit."""
    owners, own = {workload["metadata"].get("uid")}, {}
    for kind in (kinds.REPLICA_SET, kinds.CONTROLLER_REVISION, kinds.POD):
        listed = ((obj, obj["metadata"].get("ownerReferences") or ()) for obj in evidence.list_objects(kind))
        own[kind.resource] = [obj for obj, refs in listed if any(ref.get("uid") in owners for ref in refs)]
        owners |= {obj["metadata"].get("uid") for obj in own[kind.resource]}
    return replace(evidence, objects={**evidence.objects, **own})


def list_source_objects(evidence: Evidence) -> Sequence[Object]:
    """Return the objects that name the request metrics of the evidence's namespace."""
    return evidence.objects[_SOURCE_OBJECTS]


async def analyse_release(
    metrics: Metrics,
    evidence: Evidence,
    release: Release,
    remote: Sequence[ReadCaller] = (),
    surveys: Surveys | None = None,
    graph: CallGraph | None = None,
) -> Analysis:
    """Judge a release as of the capture of ``read_evidence``'s result. Raises ``MetricsUnavailable``.

    Sends up to five queries for the workload and for each of its nearest callers, and as many for each of their
    dependencies before it reports a regression. ``remote`` comes from ``read_remote_callers``. ``graph`` is
    the evidence's, if several releases share it.
    """
    now, graph, workload = evidence.captured_at, graph or CallGraph(evidence), release.workload
    sources, flaw = await _read_traffic(metrics, evidence, workload, release, surveys)
    upstream = evidence.objects.get(_CALLERS) or graph.list_callers(workload)
    nearest = [ReadCaller(build_target_ref(caller).short_ref, caller, evidence) for caller in upstream[:_MAX_CALLERS]]
    nearest += (caller._replace(evidence=replace(caller.evidence, captured_at=now)) for caller in remote)
    callers = [await _read_caller(metrics, caller, release, surveys) for caller in nearest]
    analysis = judge_release(release, sources, now, (), callers, flaw)
    if not (analysis.is_reportable or analysis.caller) or _CALLERS in evidence.objects:
        return analysis

    callees = graph.list_callees(workload, is_direct=True)
    dependencies = await _read_dependencies(metrics, evidence, graph, release, callees)
    analysis = judge_release(release, sources, now, dependencies, callers, flaw) if dependencies else analysis
    if not any(result.caller for result in (analysis, *analysis.findings)):
        return analysis
    for index, (_, caller, local) in enumerate(nearest):
        calls = graph if local is evidence else CallGraph(local)
        path = [other for other in calls.list_callees(caller) if reference(other) != reference(workload)]
        others = await _read_dependencies(metrics, local, calls, release, (w for w in path if w not in upstream))
        changed_at = _find_rival_change(local, [caller, *path], release)
        callers[index] = replace(callers[index], dependencies=others, changed_at=changed_at)
    return judge_release(release, sources, now, dependencies, callers, flaw)


async def analyse_path_change(
    metrics: Metrics, evidence: Evidence, release: Release, surveys: Surveys | None = None
) -> Analysis:
    """Judge one service on a change's path by its own requests. Raises ``MetricsUnavailable``.

    Sends up to five queries, and as many for each dependency outside that path before it reports a regression.
    """
    now, graph = evidence.captured_at, CallGraph(evidence)
    sources, flaw = await _read_traffic(metrics, evidence, release.workload, release, surveys)
    analysis = judge_release(release, sources, now, flaw=flaw)
    others = [w for w in graph.list_callees(release.workload, is_direct=True) if reference(w) not in release.path]
    if not analysis.is_reportable or not others:
        return analysis
    dependencies = await _read_dependencies(metrics, evidence, graph, release, others)
    return judge_release(release, sources, now, dependencies, flaw=flaw)


async def _read_dependencies(
    metrics: Metrics, evidence: Evidence, graph: CallGraph, release: Release, callees: Iterable[Object]
) -> list[Dependency]:
    return [
        Dependency(
            build_target_ref(callee).short_ref,
            (await _read_traffic(metrics, evidence, callee, release))[0],
            _find_outage(callee, graph.topology.pods_of(callee), release, evidence.captured_at),
        )
        for callee in callees
    ]


def _find_rival_change(evidence: Evidence, workloads: Sequence[Object], release: Release) -> float:
    """Return the Unix time of the first change to these workloads around the release, or infinity."""
    window = evidence.captured_at - release.at + BASELINE
    periods = (p for w in workloads for change in list_workload_changes(evidence, w, window) for p in change.effective)
    return min((p.start.timestamp() for p in periods if p.end >= release.at - _RIVAL_WINDOW), default=math.inf)


def _find_outage(workload: Object, members: Sequence[Object], release: Release, now: datetime) -> Interval | None:
    """Return a period around the release in which none of a dependency's present pods was ready."""
    transitions = [(fields.moment(fields.condition(p, "Ready"), "lastTransitionTime"), p) for p in members]
    if any(map(pods.is_ready, members)):
        recovered = min((at for at, pod in transitions if at and pods.is_ready(pod)), default=release.at)
        return Interval(release.at, recovered) if release.at < recovered <= find_deadline(release) else None
    writes = [fields.moment(entry, "time") for entry in fields.items(workload, "metadata", "managedFields")]
    failed = max(filter(None, [at for at, _ in transitions] or writes), default=now)
    # A dependency that was down throughout the baseline explains nothing.
    return Interval(release.at, now) if release.at - BASELINE < failed <= find_deadline(release) else None


async def _read_caller(metrics: Metrics, caller: ReadCaller, release: Release, surveys: Surveys | None) -> Caller:
    traffic: list[Traffic] = []
    with suppress(QueryRefused):  # A caller with too many series must not prevent the verdict.
        traffic, _ = await _read_traffic(metrics, caller.evidence, caller.workload, release, surveys)
    return Caller(caller.name, traffic)


async def _read_traffic(
    metrics: Metrics, evidence: Evidence, workload: Object, release: Release, surveys: Surveys | None = None
) -> tuple[list[Traffic], str]:
    """Return a workload's traffic around the release, and why its sources could miss a failure."""
    end, objects = min(evidence.captured_at, find_deadline(release)), evidence.objects[_SOURCE_OBJECTS]
    key = reference(workload), release.at
    if (survey := surveys.get(key) if surveys else None) is None:
        survey = await survey_sources(metrics, workload, objects, min(end, release.at + _DISCOVERY_DELAY))
        if surveys:
            surveys.put(key, survey, evidence.captured_at + _SURVEY_LIFETIME)
    results = await read_sources(metrics, list(map(_separate_targets, survey.sources)), release.at - BASELINE, end)
    return [
        tabulate(part, release, end.timestamp()) for series in results for part in split_probes(series)
    ], survey.flaw


def _separate_targets(source: Source) -> Source:
    """Make a probe's counts name their target, in the place of a pod."""
    if source.shape is not Shape.PROBE:
        return source
    return replace(source, pod_label="target" if any(m.label == "target" for m in source.scope) else "instance")

"""Somebody takes away what others need: a janitor deletes a workload, a descheduler or an autoscaler moves its pods.

They say so in events and in their logs: kube-janitor (https://codeberg.org/hjacobs/kube-janitor), the descheduler
(https://github.com/kubernetes-sigs/descheduler), Cluster Autoscaler, Karpenter (https://karpenter.sh), Argo CD, Flux.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_agents.diagnosis.analysers.infrastructure.churn import restless
from incident_agents.diagnosis.case import Case, grouped
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.endpoints import ready
from incident_agents.diagnosis.topology.ingresses import leading_to
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.lines import clean_line
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.trim import event_time
from incident_commander.ports import Object

_DELETED, _ENDED, _MOVED = 92, 80, 78
"""It is told who deleted it; its pods were ended, and it is gone; its pods find no rest."""
_LEAST = 3
"""Evictions within an hour, and more than there are pods: each node that is drained or given back costs one a pod."""
_OWN = re.compile(
    r"kubelet|(default-)?scheduler|(replicaset|deployment|statefulset|daemonset|job|cronjob|endpoint|service|node|"
    r"persistentvolume|horizontal-pod-autoscaler|attachdetach|taint-eviction|disruption|resourcequota)\S*|"
    r"kube-controller-manager|controllermanager|vpa-updater|.*chaos.*",
    re.IGNORECASE,
)
"""Whose events tell of a workload's own life, or of what other analysers know."""
_TAKES = re.compile(
    r"evict|deschedul|disrupt|consolidat|drain|scale ?down|\bdelet|\bremov|\bprun|\breap|garbage|expired|ttl\b|"
    r"PodLifeTime|Duplicates|Utilization|terminat",
    re.IGNORECASE,
)
_SPEAKS = re.compile(r"\b(delet|evict|prun|remov|reap|uninstall|garbage.collect)(ed|es|ing|e)?\b", re.IGNORECASE)
_VERBS = ("delet", "evict", "prun", "remov", "reap", "uninstall", "garbage")
_KINDS = {"Deployment": "apps/v1", "StatefulSet": "apps/v1", "DaemonSet": "apps/v1", "ReplicaSet": "apps/v1"}
_REMEDIES = (
    (
        r"deschedul",
        "Have the descheduler leave it alone: turn off that strategy in its policy, or exclude the namespace; else "
        "write rules of its own that agree with it (topologySpreadConstraints), and a PodDisruptionBudget.",
    ),
    (
        r"karpenter",
        'Annotate its pods with karpenter.sh/do-not-disrupt: "true", or let the NodePool consolidate less often '
        "(consolidateAfter, budgets).",
    ),
    (
        r"autoscaler",
        'Annotate its pods with cluster-autoscaler.kubernetes.io/safe-to-evict: "false", or let nodes be given back '
        "later (--scale-down-unneeded-time); a PodDisruptionBudget keeps enough of them.",
    ),
    (
        r"janitor|ttl|reaper|clean|cullers?|snorlax|downscaler",
        "Take it out of the rule that its message names: give it the label that is wanted, or a longer time to live; "
        "then deploy it again.",
    ),
    (
        r"spot|termination-handler|interruption",
        "Run enough of its pods on nodes that stay (on demand), and spread them: spot machines are taken back.",
    ),
    (
        r"argo|flux|kustomize|helm",
        "Put its manifest back into Git, or turn pruning off for it; then let the tool apply it again.",
    ),
)
_OTHERWISE = Remedy(
    "Change the rule of {remover} that takes it, or take {name} out of that rule; then deploy again what is gone.",
    target="{remover}",
)


def removed(case: Case) -> Iterator[Finding]:
    """One finding for each workload that is gone and missed, and for each whose pods are moved again and again."""
    yield from _deleted(case)
    yield from _moved(case)
    yield from restless(case)


def _moved(case: Case) -> Iterator[Finding]:
    told = [(w, e) for e in case.evidence.of(kinds.EVENT) if (w := _evicted(case, e)) is not None]
    for events in grouped(told, lambda pair: pair[0].ref).values():
        workload, about = events[0][0], [event for _, event in events]
        times = sum(fields.integer(event, "count") or 1 for event in about)
        if times < _LEAST or times <= (workload.health.desired or len(workload.living)):
            continue
        remover, said = source_of(about[-1]), clean_line(fields.text(about[-1], "message"))
        reason = fields.text(about[-1], "reason")
        by = _remover(case, remover)
        yield of_workload(
            Cause.REMOVED_BY_CONTROLLER,
            workload,
            confidence=_MOVED,
            summary=f"{remover} evicted pods of {workload.ref} {times} times within an hour ({reason}: {said[:200]})",
            evidence=[citing.of_event(event) for event in about[-3:]],
            facts={
                "remover": remover,
                "reason": reason,
                "remedy": remedy_against(f"{remover} {reason}", workload.name),
            },
            about=[by],
        )


def _evicted(case: Case, event: Object) -> Workload | None:
    """Whose pod it tells that somebody else evicted it."""
    about = fields.mapping(event, "involvedObject")
    if about.get("kind") != "Pod" or not _foreign(event) or not case.is_fresh(event):
        return None
    place, name = fields.text(about, "namespace"), fields.text(about, "name")
    pod = case.find(kinds.POD, place, name)
    if pod is not None and (found := case.workload_of(pod)) is not None:
        return found
    return next((w for w in case.workloads if w.namespace == place and _made(w.name, name)), None)


def _made(workload: str, pod: str) -> bool:
    return re.fullmatch(rf"{re.escape(workload)}-([a-z0-9]{{1,10}}-)?[a-z0-9]{{1,10}}", pod) is not None


def removals(case: Case, owner: Object) -> list[Object]:
    """The events by which others ended pods of a workload since it was made, the latest last."""
    place, name = fields.namespace(owner), fields.name(owner)
    made = fields.text(owner, "metadata", "creationTimestamp")
    found = [
        event
        for event in case.evidence.of(kinds.EVENT)
        if fields.text(event, "involvedObject", "kind") == "Pod"
        and fields.text(event, "involvedObject", "namespace") == place
        and _made(name, fields.text(event, "involvedObject", "name"))
        and event_time(event) >= made
        and _foreign(event)
    ]
    return sorted(found, key=event_time)


def _foreign(event: Object) -> bool:
    source = source_of(event)
    words = f"{fields.text(event, 'reason')} {fields.text(event, 'message')[:300]}"
    return bool(source) and _OWN.fullmatch(source) is None and _TAKES.search(words) is not None


def source_of(event: Object) -> str:
    """Who tells of it; a table of events does not say, but Karpenter is known by its words."""
    named = fields.text(event, "source", "component") or fields.text(event, "reportingComponent")
    evicted = fields.text(event, "reason") == "Evicted" and fields.text(event, "message").startswith(_OF_KARPENTER)
    return named or ("karpenter" if evicted else "")


_OF_KARPENTER = "Evicted pod: "
"""And why: ``EvictPod`` among the events of its terminator, https://github.com/kubernetes-sigs/karpenter"""


@dataclass(frozen=True, slots=True)
class _Trace:
    """How it is known that something was deleted. ``remover`` empty: nobody says who did it."""

    kind: str
    name: str
    remover: str
    reason: str
    cited: tuple[Citation, ...]


def _deleted(case: Case) -> Iterator[Finding]:
    """Of Services that lead to nobody the workload that was behind them, where something tells of its end."""
    for service in case.evidence.of(kinds.SERVICE):
        selector = fields.strings(service, "spec", "selector")
        if not selector or ready(case, service) or _selected(case, service):
            continue
        names = list(dict.fromkeys((fields.name(service), *selector.values())))
        if (trace := _trace(case, fields.namespace(service), names)) is not None:
            yield _gone(case, service, trace)


def _selected(case: Case, service: Object) -> bool:
    """Whether there is anybody whom it selects, or would select."""
    selector, place = fields.strings(service, "spec", "selector"), fields.namespace(service)
    here = (w for w in case.workloads if w.namespace == place)
    return any(not pods.finished(p) for p in case.topology.pods_of(service)) or any(
        selector.items() <= w.labels.items() or w.name == fields.name(service) for w in here
    )


def _trace(case: Case, place: str, names: Sequence[str]) -> _Trace | None:
    found = _by_events(case, place, names) or _by_logs(case, place, names)
    return found or _by_journal(case, place, names) or _by_pods(case, place, names)


def _by_events(case: Case, place: str, names: Sequence[str]) -> _Trace | None:
    for kind in _KINDS:
        for event in case.evidence.of(kinds.EVENT):
            about = fields.mapping(event, "involvedObject")
            if (fields.text(about, "kind"), fields.text(about, "namespace")) != (kind, place) or not _foreign(event):
                continue
            if (name := fields.text(about, "name")) in names and case.is_fresh(event):
                return _Trace(
                    kind, name, source_of(event), clean_line(fields.text(event, "message")), (citing.of_event(event),)
                )
    return None


def _by_logs(case: Case, place: str, names: Sequence[str]) -> _Trace | None:
    """A line of somebody else that says it deleted a workload of that name, there."""
    called = "|".join(map(re.escape, names))
    wanted = re.compile(
        rf"(?P<kind>{'|'.join(_KINDS)})\W(?:\S{{0,60}}\W)?(?P<name>{called})(?![\w-])",
        re.IGNORECASE,
    )
    for log in case.evidence.logs:
        for remark in reversed(list(case.listen(log).holding(_VERBS))):
            match = wanted.search(remark.line) if place in remark.line and _SPEAKS.search(remark.line) else None
            if match is not None:
                kind = next(k for k in _KINDS if k.lower() == match["kind"].lower())
                by = next((w.name for w in case.workloads if any(fields.name(p) == log.pod for p in w.pods)), log.pod)
                return _Trace(kind, match["name"], by, gist(remark.line), (citing.of_log(log, remark.line),))
    return None


def _by_journal(case: Case, place: str, names: Sequence[str]) -> _Trace | None:
    for version in case.evidence.versions:
        deleted = not version.digest and version.kind.kind in _KINDS and case.fresh(version.at)
        if deleted and version.namespace == place and version.name in names:
            told = f"the journal of changes has its end at {version.at:%H:%M} UTC"
            return _Trace(version.kind.kind, version.name, version.by, told, ())
    return None


def _by_pods(case: Case, place: str, names: Sequence[str]) -> _Trace | None:
    """Its pods were ended within the hour, and neither they nor who made them are there any more."""
    for event in case.events_of("Pod", place, "Killing"):
        pod = fields.text(event, "involvedObject", "name")
        name = next((name for name in names if _made(name, pod)), "")
        if name and case.find(kinds.POD, place, pod) is None and "Stopping container" in fields.text(event, "message"):
            return _Trace(
                "Deployment", name, "", "its pods were ended, and nothing replaces them", (citing.of_event(event),)
            )
    return None


def _gone(case: Case, service: Object, trace: _Trace) -> Finding:
    place, name = fields.namespace(service), trace.name
    ref = TargetRef(api_version=_KINDS[trace.kind], kind=trace.kind, namespace=place, name=name)
    who = f"was deleted by {trace.remover}" if trace.remover else "was deleted"
    by = _remover(case, trace.remover)
    remedy = (
        remedy_against(trace.remover, name) if trace.remover else f"Deploy {name} again, and find out who deleted it."
    )
    about = {
        str(ref),
        reference(service),
        *([by.ref] if by is not None else []),
        *map(reference, leading_to(case, service)),
    }
    return Finding(
        Cause.REMOVED_BY_CONTROLLER,
        ref,
        _DELETED if trace.remover else _ENDED,
        f"{trace.kind} {name} {who}, and Service {fields.name(service)} still leads to it: {trace.reason}",
        (*trace.cited, citing.of_object(service, "spec.selector")),
        {"remover": trace.remover or "somebody", "reason": trace.reason, "remedy": remedy},
        frozenset(about),
    )


def _remover(case: Case, source: str) -> Workload | None:
    """The workload that an event's source, or a log, is of."""
    name = source.rpartition("/")[2]
    return next((w for w in case.workloads if name and name in (w.name, *w.labels.values())), None)


def remedy_against(remover: str, name: str) -> str:
    """What a person does so that a remover leaves a workload alone."""
    known = (remedy for who, remedy in _REMEDIES if re.search(who, remover, re.IGNORECASE))
    return next(known, _OTHERWISE.format(remover=remover, name=name))

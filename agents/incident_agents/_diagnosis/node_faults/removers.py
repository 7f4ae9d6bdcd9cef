"""Workloads deleted by a cleanup tool, or repeatedly evicted by a descheduler or an autoscaler.

The evidence is events and logs of kube-janitor (https://codeberg.org/hjacobs/kube-janitor), the descheduler
(https://github.com/kubernetes-sigs/descheduler), Cluster Autoscaler, Karpenter, Argo CD and Flux.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology.endpoints import count_ready_endpoints
from incident_agents._diagnosis.topology.ingresses import find_ingresses_for
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.trim import event_time
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation

_MIN_EVICTIONS = 3
"""Evictions within an hour. They must also exceed the replica count, since a normal drain evicts each pod once."""
_IGNORED_SOURCES = compile_lazily(
    r"kubelet|(default-)?scheduler|(replicaset|deployment|statefulset|daemonset|job|cronjob|endpoint|service|node|"
    r"persistentvolume|horizontal-pod-autoscaler|attachdetach|taint-eviction|disruption|resourcequota)\S*|"
    r"kube-controller-manager|controllermanager|vpa-updater|.*chaos.*",
    re.IGNORECASE,
)
"""Event sources that belong to the normal workload lifecycle or that other analysers cover."""
_REMOVAL_EVENT = compile_lazily(
    r"evict|deschedul|disrupt|consolidat|drain|scale ?down|\bdelet|\bremov|\bprun|\breap|garbage|expired|ttl\b|"
    r"PodLifeTime|Duplicates|Utilization|terminat",
    re.IGNORECASE,
)
_REMOVAL_VERB = compile_lazily(
    r"\b(delet|evict|prun|remov|reap|uninstall|garbage.collect)(ed|es|ing|e)?\b", re.IGNORECASE
)
_REMOVAL_KEYWORDS = ("delet", "evict", "prun", "remov", "reap", "uninstall", "garbage")
_KINDS = {"Deployment": "apps/v1", "StatefulSet": "apps/v1", "DaemonSet": "apps/v1", "ReplicaSet": "apps/v1"}
_REMEDIES = (
    (
        r"deschedul",
        "Disable the strategy in the descheduler policy, or exclude the namespace. Alternatively, add "
        "topologySpreadConstraints that agree with the policy, and a PodDisruptionBudget.",
    ),
    (
        r"karpenter",
        'Annotate its pods with karpenter.sh/do-not-disrupt: "true", or let the NodePool consolidate less often '
        "(consolidateAfter, budgets).",
    ),
    (
        r"autoscaler",
        'Annotate the pods with cluster-autoscaler.kubernetes.io/safe-to-evict: "false", or raise '
        "--scale-down-unneeded-time. A PodDisruptionBudget keeps enough pods available.",
    ),
    (
        r"janitor|ttl|reaper|clean|cullers?|snorlax|downscaler",
        "Exempt the workload from the cleanup rule named in the message: add the required label or extend its TTL. "
        "Then redeploy it.",
    ),
    (
        r"spot|termination-handler|interruption",
        "Run enough replicas on on-demand nodes and spread them: spot instances can be reclaimed at any time.",
    ),
    (
        r"argo|flux|kustomize|helm",
        "Restore the workload's manifest in Git, or disable pruning for it. Then sync again.",
    ),
)
_DEFAULT_REMEDY = Remedy(
    "Change the rule of {remover} that removes {name}, or add an exemption. Then redeploy anything that was deleted.",
    target="{remover}",
)


def find_removed_workloads(case: Case) -> Iterator[Finding]:
    """Yield findings for deleted workloads that a Service still selects, and for repeated evictions."""
    yield from _find_deleted_workloads(case)
    yield from _find_repeated_evictions(case)


def _find_repeated_evictions(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload whose pods a controller keeps evicting."""
    evictions = [
        (w, e) for e in case.evidence.list_objects(kinds.EVENT) if (w := _find_evicted_workload(case, e)) is not None
    ]
    for group in group_by(evictions, lambda pair: pair[0].ref).values():
        workload, pod_events = group[0][0], [event for _, event in group]
        count = sum(fields.integer(event, "count") or 1 for event in pod_events)
        if count < _MIN_EVICTIONS or count <= (workload.health.desired or len(workload.active_pods)):
            continue
        remover, message = get_source(pod_events[-1]), clean_line(fields.text(pod_events[-1], "message"))
        reason = fields.text(pod_events[-1], "reason")
        controller = _find_source_workload(case, remover)
        yield build_workload_finding(
            Cause.REMOVED_BY_CONTROLLER,
            workload,
            confidence=estimate(Basis.OBSERVED),
            summary=(f"{remover} evicted pods of {workload.ref} {count} times within an hour ({reason}: {message})"),
            evidence=[citing.cite_event(event) for event in pod_events[-3:]],
            facts={
                "remover": remover,
                "reason": reason,
                "remedy": advise_on_remover(f"{remover} {reason}", workload.name),
            },
            affected=[controller],
        )


def _find_evicted_workload(case: Case, event: Object) -> Workload | None:
    """Return the affected workload if the event reports a recent pod eviction by a third-party controller."""
    involved = fields.mapping(event, "involvedObject")
    if involved.get("kind") != "Pod" or not _is_third_party_removal(event) or not case.is_fresh(event):
        return None
    namespace, name = fields.text(involved, "namespace"), fields.text(involved, "name")
    pod = case.find(kinds.POD, namespace, name)
    if pod is not None and (workload := case.workload_of(pod)) is not None:
        return workload
    return next((w for w in case.workloads if w.namespace == namespace and _is_pod_name_of(w.name, name)), None)


def _is_pod_name_of(workload: str, pod: str) -> bool:
    return re.fullmatch(rf"{re.escape(workload)}-([a-z0-9]{{1,10}}-)?[a-z0-9]{{1,10}}", pod) is not None


def list_removals(case: Case, owner: Object) -> list[Object]:
    """Return the events in which third-party controllers removed the owner's pods since its creation, oldest first."""
    namespace, name = fields.namespace(owner), fields.name(owner)
    created_at = fields.text(owner, "metadata", "creationTimestamp")
    events = [
        event
        for event in case.evidence.list_objects(kinds.EVENT)
        if fields.text(event, "involvedObject", "kind") == "Pod"
        and fields.text(event, "involvedObject", "namespace") == namespace
        and _is_pod_name_of(name, fields.text(event, "involvedObject", "name"))
        and event_time(event) >= created_at
        and _is_third_party_removal(event)
    ]
    return sorted(events, key=event_time)


def _is_third_party_removal(event: Object) -> bool:
    source = get_source(event)
    text = f"{fields.text(event, 'reason')} {fields.text(event, 'message')[:300]}"
    return bool(source) and _IGNORED_SOURCES.fullmatch(source) is None and _REMOVAL_EVENT.search(text) is not None


def get_source(event: Object) -> str:
    """Return the component that reported the event.

    kubectl tables omit the source, but Karpenter can be recognised by its message.
    """
    source = fields.text(event, "source", "component") or fields.text(event, "reportingComponent")
    evicted = fields.text(event, "reason") == "Evicted" and fields.text(event, "message").startswith(_KARPENTER_PREFIX)
    return source or ("karpenter" if evicted else "")


_KARPENTER_PREFIX = "Evicted pod: "
"""The message prefix of Karpenter's ``EvictPod`` event: https://github.com/kubernetes-sigs/karpenter"""


@dataclass(frozen=True, slots=True)
class _Deletion:
    """Evidence that a workload was deleted. ``remover`` is empty if the client is unknown."""

    kind: str
    name: str
    remover: str
    reason: str
    citations: tuple[Citation, ...]


def _find_deleted_workloads(case: Case) -> Iterator[Finding]:
    """Yield a finding for each Service without backends whose workload was evidently deleted."""
    for service in case.evidence.list_objects(kinds.SERVICE):
        selector = fields.strings(service, "spec", "selector")
        if not selector or count_ready_endpoints(case, service) or _has_backend(case, service):
            continue
        names = list(dict.fromkeys((fields.name(service), *selector.values())))
        if (deletion := _find_deletion(case, fields.namespace(service), names)) is not None:
            yield _build_deletion_finding(case, service, deletion)


def _has_backend(case: Case, service: Object) -> bool:
    """Return True if the Service selects an active pod or matches an existing workload."""
    selector, namespace = fields.strings(service, "spec", "selector"), fields.namespace(service)
    workloads = (w for w in case.workloads if w.namespace == namespace)
    return any(not pods.is_finished(p) for p in case.topology.pods_of(service)) or any(
        selector.items() <= w.labels.items() or w.name == fields.name(service) for w in workloads
    )


def _find_deletion(case: Case, namespace: str, names: Sequence[str]) -> _Deletion | None:
    deletion = _search_events(case, namespace, names) or _search_logs(case, namespace, names)
    return deletion or _search_journal(case, namespace, names) or _infer_from_killed_pods(case, namespace, names)


def _search_events(case: Case, namespace: str, names: Sequence[str]) -> _Deletion | None:
    """Return the deletion of a named workload by a third-party controller, from recent Events."""
    for kind in _KINDS:
        for event in case.evidence.list_objects(kinds.EVENT):
            involved = fields.mapping(event, "involvedObject")
            if (fields.text(involved, "kind"), fields.text(involved, "namespace")) != (
                kind,
                namespace,
            ) or not _is_third_party_removal(event):
                continue
            if (name := fields.text(involved, "name")) in names and case.is_fresh(event):
                return _Deletion(
                    kind,
                    name,
                    get_source(event),
                    clean_line(fields.text(event, "message")),
                    (citing.cite_event(event),),
                )
    return None


def _search_logs(case: Case, namespace: str, names: Sequence[str]) -> _Deletion | None:
    """Search all logs for the deletion of a workload with one of these names in the namespace."""
    alternatives = "|".join(map(re.escape, names))
    pattern = re.compile(
        rf"(?P<kind>{'|'.join(_KINDS)})\W(?:\S{{0,60}}\W)?(?P<name>{alternatives})(?![\w-])",
        re.IGNORECASE,
    )
    for log in case.evidence.logs:
        for entry in reversed(list(case.listen(log).iter_containing(_REMOVAL_KEYWORDS))):
            match = pattern.search(entry.line) if namespace in entry.line and _REMOVAL_VERB.search(entry.line) else None
            if match is not None:
                kind = next(k for k in _KINDS if k.lower() == match["kind"].lower())
                remover = next(
                    (w.name for w in case.workloads if any(fields.name(p) == log.pod for p in w.pods)), log.pod
                )
                return _Deletion(
                    kind, match["name"], remover, extract_message(entry.line), (citing.cite_log(log, entry.line),)
                )
    return None


def _search_journal(case: Case, namespace: str, names: Sequence[str]) -> _Deletion | None:
    for version in case.evidence.versions:
        deleted = not version.digest and version.kind.kind in _KINDS and case.fresh(version.at)
        if deleted and version.namespace == namespace and version.name in names:
            reason = f"the change journal records its deletion at {version.at:%H:%M} UTC"
            return _Deletion(version.kind.kind, version.name, version.by, reason, ())
    return None


def _infer_from_killed_pods(case: Case, namespace: str, names: Sequence[str]) -> _Deletion | None:
    """Infer a deletion from recent Killing events for pods that no longer exist."""
    for event in case.events_of("Pod", namespace, "Killing"):
        pod = fields.text(event, "involvedObject", "name")
        name = next((name for name in names if _is_pod_name_of(name, pod)), "")
        if (
            name
            and case.find(kinds.POD, namespace, pod) is None
            and "Stopping container" in fields.text(event, "message")
        ):
            return _Deletion(
                "Deployment", name, "", "its pods were terminated and not replaced", (citing.cite_event(event),)
            )
    return None


def _build_deletion_finding(case: Case, service: Object, deletion: _Deletion) -> Finding:
    """Build the finding for a deleted workload that a Service still selects."""
    namespace, name = fields.namespace(service), deletion.name
    ref = TargetRef(api_version=_KINDS[deletion.kind], kind=deletion.kind, namespace=namespace, name=name)
    action = f"was deleted by {deletion.remover}" if deletion.remover else "was deleted"
    controller = _find_source_workload(case, deletion.remover)
    remedy = (
        advise_on_remover(deletion.remover, name)
        if deletion.remover
        else f"Deploy {name} again, and find out who deleted it."
    )
    about = {
        str(ref),
        reference(service),
        *([controller.ref] if controller is not None else []),
        *map(reference, find_ingresses_for(case, service)),
    }
    return Finding(
        Cause.REMOVED_BY_CONTROLLER,
        ref,
        estimate(Basis.REPORTED, deletion.remover, alternatives=not deletion.remover),
        f"{deletion.kind} {name} {action}, and Service {fields.name(service)} still selects it: {deletion.reason}",
        (*deletion.citations, citing.cite_object(service, "spec.selector")),
        {"remover": deletion.remover or "an unknown client", "reason": deletion.reason, "remedy": remedy},
        frozenset(about),
    )


def _find_source_workload(case: Case, source: str) -> Workload | None:
    """Return the workload that matches an event source or log source name, or None."""
    name = source.rpartition("/")[2]
    return next((w for w in case.workloads if name and name in (w.name, *w.labels.values())), None)


def advise_on_remover(remover: str, name: str) -> str:
    """Return advice for stopping the given controller from removing the named workload or its pods."""
    matches = (remedy for pattern, remedy in _REMEDIES if re.search(pattern, remover, re.IGNORECASE))
    return next(matches, _DEFAULT_REMEDY.format(remover=remover, name=name))

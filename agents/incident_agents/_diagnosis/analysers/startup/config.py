"""A pod references a ConfigMap, Secret or key that does not exist."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.absence import BUILT_IN_CONFIG_MAPS, is_known_absent
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import Use, iter_env_references, iter_volume_references
from incident_commander._facts.snapshot import citing
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.kinds import Kind
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="missing ConfigMaps and Secrets",
    causes={Cause.CONFIG_MISSING},
    needs=Needs(kinds=(kinds.CONFIG_MAP,), events=True),
)

_NAME = r"[a-z0-9]([-a-z0-9.]*[a-z0-9])?"
_MISSING = compile_lazily(rf'\b(?P<kind>configmap|secret) "(?P<name>{_NAME})" not found', re.IGNORECASE)
_KEY = compile_lazily(
    rf"couldn't find key (?P<key>[-._a-zA-Z0-9]+) in (?P<kind>ConfigMap|Secret) (?:(?P<ns>{_NAME})/)?(?P<name>{_NAME})"
)
_MOUNTED_KEY = compile_lazily(r"references non-existent (?P<kind>config|secret) key: (?P<key>[-._a-zA-Z0-9]+)")
_VOLUME = compile_lazily(r'for volume "(?P<volume>[^"]{1,63})"')


@dataclass(frozen=True, slots=True)
class _Missing:
    kind: Kind
    name: str
    key: str


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload and missing ConfigMap, Secret or key."""
    groups: dict[tuple[str, _Missing], tuple[Workload, list[Object], str, list[Citation]]] = {}
    for workload, pod in case.unhealthy_pods:
        for missing, container, citation in list(_find_in_kubelet_messages(case, pod)) or _infer_from_spec(case, pod):
            entry = groups.setdefault((workload.ref, missing), (workload, [], container, []))
            if pod not in entry[1]:
                entry[1].append(pod)
            if len(entry[3]) < 4:
                entry[3].append(citation)
    for (_, missing), (workload, unhealthy, container, citations) in groups.items():
        confidence, note = _confidence(case, workload, missing)
        problem = f"has no key {missing.key}" if missing.key else "does not exist"
        fact = "configMap" if missing.kind == kinds.CONFIG_MAP else "secret"
        yield build_workload_finding(
            Cause.CONFIG_MISSING,
            workload,
            unhealthy,
            container,
            confidence=confidence,
            summary=f"{missing.kind.kind} {missing.name} {problem}, but {workload.ref} needs it to start{note}",
            evidence=citations,
            facts={fact: missing.name, "key": missing.key},
        )


def _find_in_kubelet_messages(case: Case, pod: Object) -> Iterator[tuple[_Missing, str, Citation]]:
    """Yield (missing configuration, container name, citation) from container statuses and Events."""
    for container in pods.containers(pod):
        if container.waiting == "CreateContainerConfigError":
            cited = citing.cite_object(pod, f"{container.path}.state.waiting.message")
            for missing in _parse_message(container.waiting_message, pod):
                yield missing, container.name, cited
            # The status holds only the latest message and may be incomplete, so check the events too.
            for event in case.events(pod, "Failed")[:6]:
                for missing in _parse_message(fields.text(event, "message"), pod):
                    yield missing, container.name, citing.cite_event(event)
    if pods.phase(pod) == "Pending":
        for event in case.events(pod, "FailedMount"):
            for missing in _parse_message(fields.text(event, "message"), pod):
                yield missing, "", citing.cite_event(event)


def _infer_from_spec(case: Case, pod: Object) -> Iterator[tuple[_Missing, str, Citation]]:
    """Yield missing objects that a waiting pod's spec references. Used when no kubelet message is available."""
    if any(c.waiting in ("ContainerCreating", "PodInitializing") for c in pods.containers(pod)):
        for n, volume in enumerate(fields.items(pod, "spec", "volumes")):
            for use in iter_volume_references(volume):
                if use.name not in BUILT_IN_CONFIG_MAPS and _is_required_and_missing(case, pod, use):
                    yield _Missing(use.kind, use.name, ""), "", citing.cite_object(pod, f"spec.volumes[{n}].{use.path}")
    for container in pods.containers(pod):
        if container.waiting != "CreateContainerConfigError":
            continue
        for use in iter_env_references(container.spec):
            if _is_required_and_missing(case, pod, use):
                cited = citing.cite_object(pod, f"{container.spec_path}.{use.path}")
                yield _Missing(use.kind, use.name, ""), container.name, cited


def _is_required_and_missing(case: Case, pod: Object, use: Use) -> bool:
    return use.needed and is_known_absent(case.evidence, use.kind, fields.namespace(pod), use.name)


def _parse_message(message: str, pod: Object) -> Iterator[_Missing]:
    for match in _MISSING.finditer(message):
        yield _Missing(_parse_kind(match["kind"]), match["name"], "")
    for match in _KEY.finditer(message):
        yield _Missing(_parse_kind(match["kind"]), match["name"], match["key"])
    mounted, volume = _MOUNTED_KEY.search(message), _VOLUME.search(message)
    if mounted is not None and volume is not None:
        source = {"config": ("configMap", "name"), "secret": ("secret", "secretName")}[mounted["kind"]]
        for spec in fields.items(pod, "spec", "volumes"):
            name = fields.text(spec, *source)
            if fields.text(spec, "name") == volume["volume"] and name:
                yield _Missing(_parse_kind(mounted["kind"]), name, mounted["key"])


def _parse_kind(word: str) -> Kind:
    return kinds.SECRET if word.lower() == "secret" else kinds.CONFIG_MAP


def _confidence(case: Case, workload: Workload, missing: _Missing) -> tuple[int, str]:
    """Return the confidence and a summary note after checking the collected ConfigMaps and Secret names."""
    if not case.evidence.list_objects(missing.kind):
        return estimate(Basis.REPORTED), ""
    obj = case.find(missing.kind, workload.namespace, missing.name)
    if obj is None:
        return (
            (estimate(Basis.REPORTED, "pod spec", "listing"), "")
            if not missing.key
            else (estimate(Basis.REPORTED, gaps=1), "")
        )
    keys = fields.mapping(obj, "data").keys() | fields.mapping(obj, "binaryData").keys()
    if missing.key and missing.key not in keys:
        return estimate(Basis.REPORTED, "pod spec", "listing"), ""
    return estimate(Basis.REPORTED, impact=False), " (it now exists: the kubelet will retry)"

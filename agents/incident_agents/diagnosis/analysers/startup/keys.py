"""A program ends for want of a variable or a file that a ConfigMap or a Secret of its pod should hold."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from difflib import get_close_matches
from typing import Any

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.log_matches import last_said
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.logs.matcher import SEARCHED
from incident_commander.ports import Object

QUESTION = Question(
    topic="missing ConfigMaps and Secrets",
    causes={Cause.CONFIG_MISSING},
    needs=Needs(kinds=(kinds.CONFIG_MAP,), logs=True),
)

_UNSET, _ABSENT = phrases("VariableMissing"), phrases("FileMissing")
_UPPER = re.compile(r"[A-Z][A-Z0-9]*_[A-Z0-9_]{1,80}")
_PATH = re.compile(r"(?<![\w.])/[\w.@%+-]{1,80}(?:/[\w.@%+-]{1,80}){0,12}")
_KINDS = {"ConfigMap": ("configMap", kinds.CONFIG_MAP), "Secret": ("secret", kinds.SECRET)}


@dataclass(frozen=True, slots=True)
class _Source:
    """A ConfigMap or a Secret of a pod. ``names``: of its variables or files; None where they were not read."""

    kind: str
    name: str
    names: frozenset[str] | None


@dataclass(frozen=True, slots=True)
class _Wanted:
    """What a container ends without, who should have it, and what shows that."""

    what: str
    sources: Sequence[_Source]
    evidence: Sequence[Citation]
    mounted_at: str = ""
    """Where a ``subPath`` asks for it, and not the program."""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload and container."""
    done: set[tuple[str, str]] = set()
    for workload, pod in case.sick:
        for container in pods.containers(pod):
            if (workload.ref, container.name) in done or container.ready or not _failed(container):
                continue
            wanted = next((one for look in (_part, _file, _variable) for one in look(case, pod, container)), None)
            if wanted is not None:
                done.add((workload.ref, container.name))
                yield _finding(workload, pod, container, wanted)


def _failed(container: pods.Container) -> bool:
    """Whether it ended, and not for having done its work."""
    _, ended = container.termination() or ("", {})
    return bool(ended) and fields.integer(ended, "exitCode") != 0


def _part(case: Case, pod: Object, container: pods.Container) -> Iterator[_Wanted]:
    """A ``subPath`` that is no key: the kubelet mounts an empty folder where the program expects a file."""
    for n, mount in enumerate(fields.items(container.spec, "volumeMounts")):
        sources, part = _mounted(case, pod, mount), fields.text(mount, "subPath")
        if part and sources and all(s.names is not None and part not in s.names for s in sources):
            said = last_said(case, pod, container.name, _ABSENT)
            cited = citing.of_object(pod, f"{container.spec_path}.volumeMounts[{n}].subPath")
            yield _Wanted(
                f"file {part}",
                sources,
                [*([citing.of_log(*said)] if said else []), cited],
                fields.text(mount, "mountPath"),
            )


def _file(case: Case, pod: Object, container: pods.Container) -> Iterator[_Wanted]:
    said = last_said(case, pod, container.name, _ABSENT)
    paths = [match[0] for match in _PATH.finditer(said[1][:SEARCHED])] if said is not None else []
    for n, mount in enumerate(fields.items(container.spec, "volumeMounts")):
        at = f"{fields.text(mount, 'mountPath').rstrip('/')}/"
        file = next((path.removeprefix(at) for path in paths if path.startswith(at)), "")
        sources = _mounted(case, pod, mount) if file else []
        if said is not None and sources and not any(file in (s.names or ()) for s in sources):
            cited = citing.of_object(pod, f"{container.spec_path}.volumeMounts[{n}].mountPath")
            yield _Wanted(f"file {file}", sources, [citing.of_log(*said), cited])


def _variable(case: Case, pod: Object, container: pods.Container) -> Iterator[_Wanted]:
    said = last_said(case, pod, container.name, _UNSET)
    match = _UNSET.match(said[1]) if said is not None else None
    name = next((text for text in match.groups() if text), "") if match is not None else ""
    given = fields.items(container.spec, "envFrom")
    sources = [source for each in given for source in _sources(case, pod, each, "Ref")]
    if said is not None and _UPPER.fullmatch(name) and sources and not has_variable(case, pod, container, name):
        cited = citing.of_object(pod, f"{container.spec_path}.envFrom")
        yield _Wanted(f"variable {name}", sources, [citing.of_log(*said), cited])


def has_variable(case: Case, pod: Object, container: pods.Container, name: str) -> bool:
    """Whether a container is known to have a variable; of a property such as ``stock.url`` the one that sets it."""
    wanted = {name, re.sub(r"\W", "_", name).upper()}
    found = {fields.text(variable, "name") for variable in fields.items(container.spec, "env")}
    for each in fields.items(container.spec, "envFrom"):
        names = (one for source in _sources(case, pod, each, "Ref") for one in source.names or ())
        found |= {f"{fields.text(each, 'prefix')}{one}" for one in names}
    return not wanted.isdisjoint(found)


def _mounted(case: Case, pod: Object, mount: dict[str, Any]) -> list[_Source]:
    """Whose keys are its files; nobody's, when it is another kind of volume."""
    named = fields.text(mount, "name")
    volume = next((v for v in fields.items(pod, "spec", "volumes") if fields.text(v, "name") == named), {})
    projected = fields.items(volume, "projected", "sources")
    return [source for each in (volume, *projected) for source in _sources(case, pod, each)]


def _sources(case: Case, pod: Object, holder: dict[str, Any], suffix: str = "") -> Iterator[_Source]:
    for label, (field, kind) in _KINDS.items():
        spec = fields.mapping(holder, f"{field}{suffix}")
        name = fields.text(spec, "name") or fields.text(spec, "secretName")
        if not name:
            continue
        found = case.find(kind, fields.namespace(pod), name)
        names = [*fields.mapping(found, "data"), *fields.mapping(found, "binaryData")] if found is not None else None
        chosen = [fields.text(item, "path") for item in fields.items(spec, "items")]
        yield _Source(label, name, frozenset(chosen or names) if names is not None else None)


def _finding(workload: Workload, pod: Object, container: pods.Container, wanted: _Wanted) -> Finding:
    source = next((s for s in wanted.sources if s.names is not None), wanted.sources[0])
    key = wanted.what.partition(" ")[2]
    near = get_close_matches(key, source.names or (), 1)
    sure = all(s.names is not None for s in wanted.sources)
    has = f"has {near[0]} instead" if near else "does not have it" if source.names is not None else "should have it"
    remedy = ""
    if wanted.mounted_at:
        has = f"{has}, so that its subPath mounts an empty folder at {wanted.mounted_at}"
        remedy = (
            f"Change the subPath of its mount from {key} to {near[0]}, the key that {source.kind} {source.name} has."
            if near
            else Remedy(
                f"Add the key {key} to {source.kind} {source.name}, or correct the subPath; then replace the pods.",
                target=f"{source.kind}/{source.name}",
            )
        )
    return of_workload(
        Cause.CONFIG_MISSING,
        workload,
        [pod],
        container.name,
        confidence=88 if sure else 74,
        summary=f"container {container.name} ends without the {wanted.what}: {source.kind} {source.name} {has}",
        evidence=[*wanted.evidence, citing.of_object(pod, f"{container.path}.restartCount")],
        facts={_KINDS[source.kind][0]: source.name, "key": key, "remedy": remedy},
    )

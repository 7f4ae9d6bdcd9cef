"""An application exits because a ConfigMap or Secret lacks a variable or file that it needs."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from difflib import get_close_matches
from typing import Any

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.log_matches import find_last_match
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.matcher import SEARCHED
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="missing ConfigMaps and Secrets",
    causes={Cause.CONFIG_MISSING},
    needs=Needs(kinds=(kinds.CONFIG_MAP,), logs=True),
)

_VARIABLE_MISSING, _FILE_MISSING = get_phrases("VariableMissing"), get_phrases("FileMissing")
_ENV_VAR_NAME = re.compile(r"[A-Z][A-Z0-9]*_[A-Z0-9_]{1,80}")
_PATH = re.compile(r"(?<![\w.])/[\w.@%+-]{1,80}(?:/[\w.@%+-]{1,80}){0,12}")
_KINDS = {"ConfigMap": ("configMap", kinds.CONFIG_MAP), "Secret": ("secret", kinds.SECRET)}


@dataclass(frozen=True, slots=True)
class _Source:
    """A ConfigMap or Secret used by a pod. ``names`` holds its variable or file names, or None if not collected."""

    kind: str
    name: str
    names: frozenset[str] | None


@dataclass(frozen=True, slots=True)
class _MissingKey:
    """A missing file or variable, the sources that should provide it, and the evidence."""

    name: str
    sources: Sequence[_Source]
    evidence: Sequence[Citation]
    mounted_at: str = ""
    """The mount path, if a ``subPath`` rather than the application refers to the key."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each failed container that lacks a ConfigMap or Secret key."""
    reported: set[tuple[str, str]] = set()
    for workload, pod in case.unhealthy_pods:
        for container in pods.containers(pod):
            if (workload.ref, container.name) in reported or container.ready or not _has_failed(container):
                continue
            missing = next(
                (
                    key
                    for check in (_check_subpaths, _check_files, _check_variables)
                    for key in check(case, pod, container)
                ),
                None,
            )
            if missing is not None:
                reported.add((workload.ref, container.name))
                yield _build_finding(workload, pod, container, missing)


def _has_failed(container: pods.Container) -> bool:
    """Return True if the container terminated with a non-zero exit code."""
    _, terminated = container.termination() or ("", {})
    return bool(terminated) and fields.integer(terminated, "exitCode") != 0


def _check_subpaths(case: Case, pod: Object, container: pods.Container) -> Iterator[_MissingKey]:
    """Yield each ``subPath`` that matches no key. The kubelet then mounts an empty directory instead of a file."""
    for n, mount in enumerate(fields.items(container.spec, "volumeMounts")):
        sources, sub_path = _mount_sources(case, pod, mount), fields.text(mount, "subPath")
        if sub_path and sources and all(s.names is not None and sub_path not in s.names for s in sources):
            error = find_last_match(case, pod, container.name, _FILE_MISSING)
            cited = citing.cite_object(pod, f"{container.spec_path}.volumeMounts[{n}].subPath")
            yield _MissingKey(
                f"file {sub_path}",
                sources,
                [*([citing.cite_log(*error)] if error else []), cited],
                fields.text(mount, "mountPath"),
            )


def _check_files(case: Case, pod: Object, container: pods.Container) -> Iterator[_MissingKey]:
    error = find_last_match(case, pod, container.name, _FILE_MISSING)
    paths = [match[0] for match in _PATH.finditer(error[1][:SEARCHED])] if error is not None else []
    for n, mount in enumerate(fields.items(container.spec, "volumeMounts")):
        directory = f"{fields.text(mount, 'mountPath').rstrip('/')}/"
        file = next((path.removeprefix(directory) for path in paths if path.startswith(directory)), "")
        sources = _mount_sources(case, pod, mount) if file else []
        if error is not None and sources and not any(file in (s.names or ()) for s in sources):
            cited = citing.cite_object(pod, f"{container.spec_path}.volumeMounts[{n}].mountPath")
            yield _MissingKey(f"file {file}", sources, [citing.cite_log(*error), cited])


def _check_variables(case: Case, pod: Object, container: pods.Container) -> Iterator[_MissingKey]:
    error = find_last_match(case, pod, container.name, _VARIABLE_MISSING)
    match = _VARIABLE_MISSING.match(error[1]) if error is not None else None
    name = next((text for text in match.groups() if text), "") if match is not None else ""
    env_from = fields.items(container.spec, "envFrom")
    sources = [source for entry in env_from for source in _resolve_sources(case, pod, entry, "Ref")]
    if error is not None and _ENV_VAR_NAME.fullmatch(name) and sources and not has_variable(case, pod, container, name):
        cited = citing.cite_object(pod, f"{container.spec_path}.envFrom")
        yield _MissingKey(f"variable {name}", sources, [citing.cite_log(*error), cited])


def has_variable(case: Case, pod: Object, container: pods.Container, name: str) -> bool:
    """Return True if the container is known to have the variable. A property like ``stock.url`` matches STOCK_URL."""
    spellings = {name, re.sub(r"\W", "_", name).upper()}
    defined = {fields.text(variable, "name") for variable in fields.items(container.spec, "env")}
    for entry in fields.items(container.spec, "envFrom"):
        names = (key for source in _resolve_sources(case, pod, entry, "Ref") for key in source.names or ())
        defined |= {f"{fields.text(entry, 'prefix')}{key}" for key in names}
    return not spellings.isdisjoint(defined)


def _mount_sources(case: Case, pod: Object, mount: dict[str, Any]) -> list[_Source]:
    """Return the ConfigMaps and Secrets behind a mount. Empty for other volume types."""
    volume_name = fields.text(mount, "name")
    volume = next((v for v in fields.items(pod, "spec", "volumes") if fields.text(v, "name") == volume_name), {})
    projected = fields.items(volume, "projected", "sources")
    return [source for entry in (volume, *projected) for source in _resolve_sources(case, pod, entry)]


def _resolve_sources(case: Case, pod: Object, entry: dict[str, Any], suffix: str = "") -> Iterator[_Source]:
    for label, (field, kind) in _KINDS.items():
        spec = fields.mapping(entry, f"{field}{suffix}")
        name = fields.text(spec, "name") or fields.text(spec, "secretName")
        if not name:
            continue
        obj = case.find(kind, fields.namespace(pod), name)
        names = [*fields.mapping(obj, "data"), *fields.mapping(obj, "binaryData")] if obj is not None else None
        item_paths = [fields.text(item, "path") for item in fields.items(spec, "items")]
        yield _Source(label, name, frozenset(item_paths or names) if names is not None else None)


def _build_finding(workload: Workload, pod: Object, container: pods.Container, missing: _MissingKey) -> Finding:
    """Build the finding for a container that exits because a ConfigMap or Secret lacks a key."""
    source = next((s for s in missing.sources if s.names is not None), missing.sources[0])
    key = missing.name.partition(" ")[2]
    similar = get_close_matches(key, source.names or (), 1)
    all_collected = all(s.names is not None for s in missing.sources)
    detail = (
        f"has {similar[0]} instead" if similar else "does not have it" if source.names is not None else "should have it"
    )
    remedy = ""
    if missing.mounted_at:
        detail = f"{detail}, so its subPath mounts an empty directory at {missing.mounted_at}"
        remedy = (
            f"Change the subPath of its mount from {key} to {similar[0]}, the key that {source.kind} {source.name} has."
            if similar
            else Remedy(
                f"Add the key {key} to {source.kind} {source.name}, or correct the subPath; then replace the pods.",
                target=f"{source.kind}/{source.name}",
            )
        )
    return build_workload_finding(
        Cause.CONFIG_MISSING,
        workload,
        [pod],
        container.name,
        confidence=estimate(Basis.OBSERVED, "fatal error", "all sources")
        if all_collected
        else estimate(Basis.INTERPRETED, "pod spec"),
        summary=Summary(
            f"container {container.name} exits because {missing.name} is missing",
            f"{source.kind} {source.name} {detail}",
        ),
        evidence=[*missing.evidence, citing.cite_object(pod, f"{container.path}.restartCount")],
        facts={_KINDS[source.kind][0]: source.name, "key": key, "remedy": remedy},
    )

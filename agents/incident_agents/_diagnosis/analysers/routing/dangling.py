"""References to missing objects that no status field reports, as listed in ``dangling.toml``."""

import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.impact import is_affected
from incident_agents._diagnosis.topology.names import find_closest_name
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs import Level
from incident_commander._facts.logs.addresses import Address
from incident_commander._facts.logs.errors import get_severity
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

_MESH = "mesh"
"""Reserved gateway name for all sidecars: https://istio.io/latest/docs/reference/config/networking/virtual-service/"""


@dataclass(frozen=True, slots=True)
class Reference:
    """One entry of ``dangling.toml``."""

    kind: str
    at: str
    to: str
    brings: str
    source: str
    group: str = ""
    option: str = ""


@cache
def load_table() -> tuple[Reference, ...]:
    """Load the entries of ``dangling.toml``."""
    document = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
    return tuple(Reference(kind, **entry) for kind, entries in document.items() for entry in entries)


def find_dangling_references(case: Case) -> Iterator[Finding]:
    """Yield a finding per object and unresolved reference."""
    for entry in load_table():
        existing = _index_by_kind(case).get(entry.to)
        for obj in _list_referrers(case, entry) if existing else ():
            references = {
                (name, fields.text(parent, "namespace")): path
                for path, name, parent in _walk_path(obj, entry.at.split("."), "", {})
                # Traefik's NAME@PROVIDER is not the name of a Kubernetes object.
                if fields.text(parent, "kind") in ("", entry.to) and "@" not in name
            }
            for (name, namespace), path in references.items():
                namespace = namespace or fields.namespace(obj)
                if existing and not _exists(case, namespace, entry, name):
                    yield _report_missing(case, obj, entry, path, name, existing)
                elif entry.option and namespace != fields.namespace(obj) and _is_cross_namespace_disabled(case, entry):
                    yield _report_cross_namespace(case, obj, entry, path, namespace, name)


def _list_referrers(case: Case, entry: Reference) -> Iterator[Object]:
    for obj in get_resources(case).values():
        group = fields.text(obj, "apiVersion").partition("/")[0]
        if fields.text(obj, "kind") == entry.kind and group.endswith(entry.group):
            yield obj


@cached_per_case
def _index_by_kind(case: Case) -> dict[str, list[Object]]:
    """Group the collected objects by kind. References to a kind with no collected objects cannot be checked."""
    by_kind: dict[str, list[Object]] = {"Service": list(case.evidence.list_objects(kinds.SERVICE))}
    for obj in get_resources(case).values():
        by_kind.setdefault(fields.text(obj, "kind"), []).append(obj)
    return by_kind


def _is_cross_namespace_disabled(case: Case, entry: Reference) -> bool:
    """Return True if the controller runs in this cluster without the flag that allows cross-namespace references."""
    controllers = [w for w in case.workloads if entry.group.partition(".")[0] in w.image]
    specs = " ".join(str(w.object.get("spec")) for w in controllers).lower()
    return bool(controllers) and f"{entry.option}=true".lower() not in specs


def _exists(case: Case, namespace: str, entry: Reference, name: str) -> bool:
    if entry.to == "Service":
        labels = name.split(".")
        in_cluster = len(labels) == 1 or "svc" in labels[2:3]
        return not in_cluster or case.service_at(Address(name, None), namespace) is not None
    qualifier, _, short_name = name.rpartition("/")
    existing = {(fields.namespace(obj), fields.name(obj)) for obj in _index_by_kind(case)[entry.to]}
    return name == _MESH or (qualifier or namespace, short_name) in existing


def _walk_path(value: Any, path: list[str], prefix: str, parent: Object) -> Iterator[tuple[str, str, Object]]:
    """Yield the citation path, value and enclosing mapping of each string at a path."""
    if not path:
        if isinstance(value, str) and value:
            yield prefix, value, parent
        return
    key, is_list = path[0].removesuffix("[]"), path[0].endswith("[]")
    child = value.get(key) if isinstance(value, dict) else None
    child_path = f"{prefix}.{key}".lstrip(".")
    if is_list:
        for n, item in enumerate(child if isinstance(child, list) else ()):
            yield from _walk_path(item, path[1:], f"{child_path}[{n}]", {})
    else:
        yield from _walk_path(child, path[1:], child_path, value)


def _rate_confidence(case: Case, namespace: str, name: str) -> int:
    """Return a higher confidence if a workload in the namespace is affected or a log warns about the name."""
    has_impact = any(w.namespace == namespace and is_affected(case, w) for w in case.workloads)
    return estimate(Basis.OBSERVED, gaps=2, impact=has_impact or _has_logged_warning(case, namespace, name))


def _has_logged_warning(case: Case, namespace: str, name: str) -> bool:
    """Return True if a logged warning or error mentions both the namespace and the name."""
    line_groups = (
        r
        for w in case.workloads
        for indexed_log in case.listen_to(w)
        for r in indexed_log.iter_containing((name.lower(),))
    )
    return any(namespace in r.line and get_severity(r.line) >= Level.WARN for r in line_groups)


def _report_cross_namespace(
    case: Case, obj: Object, entry: Reference, path: str, namespace: str, referenced_name: str
) -> Finding:
    """Report a reference to another namespace that the controller does not allow."""
    kind, name, description = entry.kind, fields.name(obj), f"{entry.to} {referenced_name} of namespace {namespace}"
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        obj,
        confidence=_rate_confidence(case, fields.namespace(obj), referenced_name),
        summary=(
            f"{kind} {name} references {description}, but cross-namespace references are not allowed: {entry.brings}"
        ),
        evidence=[citing.cite_object(obj, path)],
        facts={
            "route": name,
            "backend": referenced_name,
            "remedy": Remedy(
                f"Copy {entry.to} {referenced_name} to namespace {fields.namespace(obj)} and reference the copy, or "
                f"allow cross-namespace references: {entry.option}=true",
                target=f"{entry.to}/{referenced_name}",
            ),
        },
    )


def _report_missing(case: Case, obj: Object, entry: Reference, path: str, name: str, existing: list[Object]) -> Finding:
    """Build the finding for a reference to a missing object, suggesting the closest existing name."""
    namespace = fields.namespace(obj)
    closest = find_closest_name(
        name, [fields.name(candidate) for candidate in existing if fields.namespace(candidate) == namespace]
    )
    hint = f"; {closest} exists" if closest else ""
    return build_object_finding(
        Cause.GATEWAY_MISROUTED,
        obj,
        confidence=_rate_confidence(case, namespace, name),
        summary=f"{entry.kind} {fields.name(obj)} references {entry.to} {name}, which does not exist: {entry.brings}"
        f"{hint}",
        evidence=[citing.cite_object(obj, path)],
        facts={
            "route": fields.name(obj),
            "backend": name,
            "expected": closest,
            "remedy": Remedy(
                f"Create {entry.to} {name} in {namespace}, or correct {path} of {entry.kind} {fields.name(obj)}",
                target=f"{entry.to}/{name}",
                creates_target=True,
            )
            + (f": it should probably be {closest}." if closest else "."),
        },
    )

"""Objects that name others which do not exist, where no status tells of it: ``dangling.toml``."""

from __future__ import annotations

import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.suffering import suffers
from incident_agents.diagnosis.topology.names import nearest
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.addresses import Address
from incident_commander.evidence.logs import Level
from incident_commander.evidence.logs.levels import level_of
from incident_commander.ports import Object

_FELT, _UNFELT = 62, 42
"""Somebody in its namespace is not well, or has an alert; else nobody misses it."""
_MESH = "mesh"
"""https://istio.io/latest/docs/reference/config/networking/virtual-service/: all sidecars, and no Gateway"""


@dataclass(frozen=True, slots=True)
class Reference:
    """An entry of the table."""

    kind: str
    at: str
    to: str
    brings: str
    source: str
    group: str = ""
    option: str = ""


@cache
def table() -> tuple[Reference, ...]:
    """All entries."""
    found = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
    return tuple(Reference(kind, **entry) for kind, entries in found.items() for entry in entries)


def dangling(case: Case) -> Iterator[Finding]:
    """One finding for each object and missing name."""
    for entry in table():
        known = _known(case).get(entry.to)
        for obj in _of_kind(case, entry) if known else ():
            named = {(name, place): path for path, name, place in _values(obj, entry.at.split("."), "", "")}
            for (name, place), path in named.items():
                place = place or fields.namespace(obj)
                if known and not _exists(case, place, entry, name):
                    yield _finding(case, obj, entry, path, name, known)
                elif entry.option and place != fields.namespace(obj) and _shut(case, entry):
                    yield _strange(case, obj, entry, path, f"{entry.to} {name} of namespace {place}")


def _of_kind(case: Case, entry: Reference) -> Iterator[Object]:
    for obj in resources(case).values():
        group = fields.text(obj, "apiVersion").partition("/")[0]
        if fields.text(obj, "kind") == entry.kind and group.endswith(entry.group):
            yield obj


@once
def _known(case: Case) -> dict[str, list[Object]]:
    """What there is of each kind that is referred to; a kind of which nothing was read tells nothing."""
    found: dict[str, list[Object]] = {"Service": list(case.evidence.of(kinds.SERVICE))}
    for obj in resources(case).values():
        found.setdefault(fields.text(obj, "kind"), []).append(obj)
    return found


def _shut(case: Case, entry: Reference) -> bool:
    """Whether who reads them runs here, and was not told to take references to other namespaces."""
    readers = [w for w in case.workloads if entry.group.partition(".")[0] in w.image]
    told = " ".join(str(w.object.get("spec")) for w in readers).lower()
    return bool(readers) and f"{entry.option}=true".lower() not in told


def _exists(case: Case, place: str, entry: Reference, name: str) -> bool:
    if entry.to == "Service":
        labels = name.split(".")
        inside = len(labels) == 1 or "svc" in labels[2:3]
        return not inside or case.service_at(Address(name, None), place) is not None
    above, _, short = name.rpartition("/")
    there = {(fields.namespace(one), fields.name(one)) for one in _known(case)[entry.to]}
    return name == _MESH or (above or place, short) in there


def _values(value: Any, path: list[str], here: str, place: str) -> Iterator[tuple[str, str, str]]:
    """Each text at a path, with the path as citations have it, and the namespace that stands beside it."""
    if not path:
        if isinstance(value, str) and value:
            yield here, value, place
        return
    key, many = path[0].removesuffix("[]"), path[0].endswith("[]")
    found = value.get(key) if isinstance(value, dict) else None
    at = f"{here}.{key}".lstrip(".")
    if many:
        for n, one in enumerate(found if isinstance(found, list) else ()):
            yield from _values(one, path[1:], f"{at}[{n}]", "")
    else:
        yield from _values(found, path[1:], at, fields.text(value, "namespace"))


def _felt(case: Case, place: str, name: str) -> int:
    """How sure it is that somebody misses it: one of its namespace, or who reads it and says so."""
    suffering = any(w.namespace == place and suffers(case, w) for w in case.workloads)
    return _FELT if suffering or _complained(case, place, name) else _UNFELT


def _complained(case: Case, place: str, name: str) -> bool:
    """Whether a log warns of a line that has both names."""
    remarks = (r for w in case.workloads for heard in case.listen_to(w) for r in heard.holding((name.lower(),)))
    return any(place in r.line and level_of(r.line.encode("utf-8", "replace")) >= Level.WARN for r in remarks)


def _strange(case: Case, obj: Object, entry: Reference, path: str, what: str) -> Finding:
    """Of what exists in another namespace, where no other one may be named."""
    kind, name, other = entry.kind, fields.name(obj), what.split()[1]
    return of_object(
        Cause.GATEWAY_MISROUTED,
        obj,
        confidence=_felt(case, fields.namespace(obj), other),
        summary=f"{kind} {name} names {what}, and none of another namespace is allowed there: {entry.brings}",
        evidence=[citing.of_object(obj, path)],
        facts={
            "route": name,
            "backend": other,
            "remedy": Remedy(
                f"Have {entry.to} {other} in namespace {fields.namespace(obj)} too, and "
                f"name that one, or permit other namespaces: {entry.option}=true",
                target=f"{entry.to}/{other}",
            ),
        },
    )


def _finding(case: Case, obj: Object, entry: Reference, path: str, name: str, known: list[Object]) -> Finding:
    place = fields.namespace(obj)
    near = nearest(name, [fields.name(one) for one in known if fields.namespace(one) == place])
    instead = f"; {near} exists" if near else ""
    return of_object(
        Cause.GATEWAY_MISROUTED,
        obj,
        confidence=_felt(case, place, name),
        summary=f"{entry.kind} {fields.name(obj)} names {entry.to} {name}, which does not exist: {entry.brings}"
        f"{instead}",
        evidence=[citing.of_object(obj, path)],
        facts={
            "route": fields.name(obj),
            "backend": name,
            "expected": near,
            "remedy": Remedy(
                f"Create {entry.to} {name} in {place}, or correct {path} of {entry.kind} {fields.name(obj)}",
                target=f"{entry.to}/{name}",
                creates_target=True,
            )
            + (f": {near} is meant, it seems." if near else "."),
        },
    )

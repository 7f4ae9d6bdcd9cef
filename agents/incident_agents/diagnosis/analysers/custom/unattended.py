"""Nobody looks after a custom resource: its controller is missing, is switched off, or watches other namespaces.

Whoever reconciles a resource writes a status, sooner or later; one without any was never looked at.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import timedelta

from incident_agents.diagnosis.analysers.custom import tools
from incident_agents.diagnosis.analysers.custom.ties import resources, ties
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.controllers import keepers
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.ports import Object

_PATIENCE, _RECENT = timedelta(minutes=3), timedelta(days=1)
_KNOWN, _SILENT, _PERHAPS = 86, 62, 44
"""It is seen why nobody does; others of its kind have a status, and it has none; some kinds get one only when used."""
_WATCHED = re.compile(r"(?:^|_)WATCH(?:ED)?_?NAMESPACES?$|^NAMESPACES?_TO_WATCH$")
_WAITS = re.compile(r"attempting to acquire leader lease (?P<place>[\w-]+)/(?P<name>[\w.-]*[\w-])")
_ARGUMENT = re.compile(r"--?(?:watch-?|target-?)?namespaces?=(?P<places>[\w.,-]+)")


def unattended(case: Case) -> Iterator[Finding]:
    """One finding for each that was made lately, is of a known tool, and has no status."""
    attended = {_type(obj) for obj in resources(case).values() if fields.mapping(obj, "status")}
    for obj in resources(case).values():
        made = fields.created(obj)
        if made is None or case.now - made <= _PATIENCE or fields.mapping(obj, "status"):
            continue
        if (waits := _second(case, obj)) is not None:
            yield _finding(case, obj, *waits)
            continue
        if case.now - made >= _RECENT:
            continue
        alike = _type(obj) in attended
        why = _why(case, obj, alike=alike) if alike or _gets_one(obj) else None
        if why is not None:
            yield _finding(case, obj, *why)


def _second(case: Case, obj: Object) -> tuple[int, str, str, Workload | None] | None:
    """Its controller waits for a lead that another one has, which serves others.

    https://pkg.go.dev/sigs.k8s.io/controller-runtime/pkg/manager#Options: LeaderElectionID
    """
    for keeper in keepers(case, obj):
        for listened in case.listen_to(keeper):
            said = next((m for r in listened.holding(("leader lease",)) if (m := _WAITS.search(r.line))), None)
            lease = case.find(kinds.LEASE, said["place"], said["name"]) if said is not None else None
            holder = fields.text(lease, "spec", "holderIdentity")
            other = next((w for w in case.workloads if w is not keeper and holder.startswith(f"{w.name}-")), None)
            if other is None or holder.startswith(f"{keeper.name}-"):
                continue
            why = f"{keeper.ref} waits for lease {fields.name(lease)}, which {other.ref} has"
            remedy = Remedy(
                f"Give {keeper.short} a lease of its own: another leader election ID or "
                f"namespace, as its chart has it; or let {other.short} serve all namespaces.",
                target=keeper.short,
            )
            return _KNOWN, why, remedy, keeper
    return None


def _type(obj: Object) -> tuple[str, str]:
    return fields.text(obj, "apiVersion"), fields.text(obj, "kind")


def _gets_one(obj: Object) -> bool:
    """Whether its kind is of a known tool."""
    kind = fields.text(obj, "kind")
    known = any(name.partition(".")[0] == kind for name in tools.known())
    return known and bool(fields.mapping(obj, "spec"))


def _why(case: Case, obj: Object, *, alike: bool) -> tuple[int, str, str, Workload | None] | None:
    group, place = fields.text(obj, "apiVersion").partition("/")[0], fields.namespace(obj)
    found = keepers(case, obj)
    if not found:
        # Where little was read, it may run elsewhere.
        places = {fields.namespace(pod) for pod in case.evidence.of(kinds.POD)}
        whole = case.evidence.namespace is None and len(places) > 1
        remedy = f"Install the controller that serves {group}, or start it again: only its definitions are there."
        return (_KNOWN, f"no controller of {group} runs here", remedy, None) if whole else None
    keeper = found[0]
    if all(fields.integer(w.object, "spec", "replicas") == 0 for w in found):
        remedy = f"Scale it up: kubectl scale {keeper.short} -n {keeper.namespace} --replicas=1"
        return _KNOWN, f"{keeper.ref}, which would, is scaled to zero", remedy, keeper
    watched = [places for w in found if (places := _watched(w))]
    if place and watched and all(place not in places for places in watched):
        remedy = (
            f"Let {keeper.short} watch namespace {place} too (WATCH_NAMESPACE, or the same in its chart), or move it."
        )
        return _KNOWN, f"{keeper.ref} watches {', '.join(sorted(watched[0]))} alone", remedy, keeper
    remedy = (
        f"See why {keeper.short} passes it over: its log, whether it leads (kubectl get lease -n {keeper.namespace}), "
        "and the rights of its ServiceAccount."
    )
    return _SILENT if alike else _PERHAPS, f"{keeper.ref} has not looked at it", remedy, keeper


def _watched(workload: Workload) -> set[str]:
    """The namespaces that it is told to watch; empty for all."""
    found: set[str] = set()
    for container in fields.items(workload.object, "spec", "template", "spec", "containers"):
        given = [
            fields.text(variable, "value")
            for variable in fields.items(container, "env")
            if _WATCHED.search(fields.text(variable, "name"))
        ]
        given += [m["places"] for word in fields.words(container, "args") if (m := _ARGUMENT.fullmatch(word))]
        found |= {place for one in given for place in one.split(",") if place}
    return found


def _finding(case: Case, obj: Object, confidence: int, why: str, remedy: str, keeper: Workload | None) -> Finding:
    kind, name = fields.text(obj, "kind"), fields.name(obj)
    return of_object(
        Cause.CUSTOM_RESOURCE_FAILED,
        obj,
        confidence=confidence,
        summary=f"{kind} {name} has no status: nobody looks after it; {why}",
        evidence=[
            citing.of_object(obj, "metadata.creationTimestamp"),
            *([citing.of_object(keeper.object, "spec.replicas")] if keeper is not None else []),
        ],
        facts={"reason": why, "remedy": remedy},
        about=ties(case, obj).workloads,
    )

"""A Service that leads nowhere: its selector matches no pod, or its port does not reach the container."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from incident_agents.diagnosis.analysers.custom.ties import makers
from incident_agents.diagnosis.analysers.routing.edited_services import cut_off, led_away, left_at_port
from incident_agents.diagnosis.analysers.routing.selectors import shared_selectors
from incident_agents.diagnosis.analysers.routing.spoken_protocols import misspoken, unsaid
from incident_agents.diagnosis.analysers.routing.untranslated import untranslated
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.presumed_callers import followed_by
from incident_agents.diagnosis.symptoms.store_errors import CAUSES
from incident_agents.diagnosis.topology import endpoints
from incident_agents.diagnosis.topology.callers import asked_port, complaints
from incident_agents.diagnosis.topology.configuration import given, ports_given, settings
from incident_agents.diagnosis.topology.stores import behind_service, leads_past
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.owners import selects
from incident_commander.ports import Object
from incident_commander.ports.recording import UNNAMED

QUESTION = Question(
    topic="Service selectors and ports",
    causes={Cause.SERVICE_PROTOCOL_MISMATCH, Cause.SERVICE_SELECTS_NOTHING, Cause.SERVICE_WRONG_PORT},
    needs=Needs(kinds=(kinds.SERVICE,)),
)
_LEFT_OVER = 44
"""Nothing here is like what it selects, and nobody asks for it: most such Services were forgotten."""
_CROSSED = 76


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each Service in trouble."""
    if not case.evidence.asked(kinds.POD):
        return
    yield from shared_selectors(case)
    yield from untranslated(case)
    yield from misspoken(case)
    yield from unsaid(case)
    for service in case.evidence.of(kinds.SERVICE):
        selector = fields.strings(service, "spec", "selector")
        if not selector or fields.text(service, "spec", "type") == "ExternalName":
            continue
        selected = [p for p in case.topology.pods_of(service) if not pods.finished(p)]
        if selected:
            yield from _wrong_protocol(case, service, selected)
            yield from _wrong_port(case, service, [_with_ports(case, pod) for pod in selected])
        else:
            yield from _selects_nothing(case, service, selector)


def _with_ports(case: Case, pod: Object) -> Object:
    """One from a table has the containers of its template; it is not to be cited so."""
    bare = case.evidence.pasted and fields.text(pod, "spec", "containers", 0, "name") in ("", UNNAMED)
    workload = case.workload_of(pod) if bare else None
    told = fields.items(workload.object, "spec", "template", "spec", "containers") if workload is not None else []
    return {**pod, "spec": {**fields.mapping(pod, "spec"), "containers": told}} if told else pod


def _selects_nothing(case: Case, service: Object, selector: dict[str, str]) -> Iterator[Finding]:
    instead = runs_instead(case, service)
    if instead is None and any(selects(selector, _labels(w)) for w in case.workloads):
        return  # the selector is right: its workload has no pods just now
    if endpoints.ready(case, service):
        return
    near = instead or _near_miss(case, service, selector)
    if case.evidence.pasted and near is not None and not _labels(near):
        return  # of a pod that nobody described the labels are not known
    evidence = [citing.of_object(service, "spec.selector"), *endpoints.cited(case, service)]
    if near is not None:
        evidence.append(citing.of_object(near.object, "spec.template.metadata.labels"))
        # Of a paste the workload may be no more than a guess from its pods.
        evidence += [citing.of_object(pod, "metadata.labels") for pod in near.living[:1] if case.evidence.pasted]
    callers = [caller for caller, _ in complaints(case, service)]
    meant_so = near is not None and (instead is not None or not _reached_otherwise(case, service, near))
    # An operator makes its Services first, and their pods when it gets there.
    owned = bool(makers(case, service))
    asked = case.is_target(service) or (case.evidence.pasted and _stands_out(case, service))
    wanted = (meant_so or callers or asked) and not owned
    confidence = 74 + (12 if near is not None else 0) + (6 if callers else 0) if wanted else _LEFT_OVER
    written = ",".join(f"{k}={v}" for k, v in sorted(selector.items()))
    meant = f"; {near.ref} has labels close to it" if near is not None else ""
    presumed = cut_off(case, service) if wanted else []
    yield of_object(
        Cause.SERVICE_SELECTS_NOTHING,
        service,
        confidence=confidence,
        summary=f"Service {fields.name(service)} selects {written}, which no pod has{meant}{followed_by(presumed)}",
        evidence=evidence,
        facts={"service": fields.name(service), "selector": written},
        about=[near, *callers, *presumed],
    )


def _stands_out(case: Case, service: Object) -> bool:
    """Whether it is the only Service that somebody shows, or the only one without an address."""
    shown = case.evidence.of(kinds.SERVICE)
    without = [s for s in shown if fields.strings(s, "spec", "selector") and endpoints.ready(case, s) == 0]
    return len(shown) == 1 or without == [service]


def _reached_otherwise(case: Case, service: Object, near: Workload) -> bool:
    """Whether another Service leads to a workload, and nobody was told to call this one: then it was left over."""
    others = [s for s in case.services(near.namespace) if s is not service and behind_service(case, s) is near]
    name = fields.name(service)
    called = any(
        case.service_at(s.address, w.namespace) is service for w, s in given(case, near.namespace).get(name, ())
    )
    return not called and bool(others)


def _labels(workload: Workload) -> dict[str, str]:
    if workload.kind == "CronJob":
        return fields.strings(workload.object, "spec", "jobTemplate", "spec", "template", "metadata", "labels")
    if workload.kind == "Pod":
        return fields.strings(workload.object, "metadata", "labels")
    return workload.labels


def runs_instead(case: Case, service: Object) -> Workload | None:
    """Of two versions the one that runs, where the Service still selects the other, which is scaled to zero."""
    selector, place = fields.strings(service, "spec", "selector"), fields.namespace(service)
    here = [w for w in case.workloads if w.namespace == place]
    selected = [w for w in here if selects(selector, _labels(w))]
    if len(selector) < 2 or not selected or any(fields.integer(w.object, "spec", "replicas") != 0 for w in selected):
        return None
    others = [w for w in here if w.ready and _shared(w, selector) + 1 == len(selector)]
    return others[0] if len(others) == 1 and all(key in _labels(others[0]) for key in selector) else None


def _shared(workload: Workload, selector: dict[str, str]) -> int:
    """How many of the labels that a selector asks for the pods of a workload have."""
    return sum(_labels(workload).get(key) == value for key, value in selector.items())


def _near_miss(case: Case, service: Object, selector: dict[str, str]) -> Workload | None:
    """The workload that was probably meant: it has the Service's name, or most of the selector's keys."""
    here = [w for w in case.workloads if w.namespace == fields.namespace(service)]
    named = [w for w in here if w.name == fields.name(service) and w.kind != "CronJob"]
    if named:
        return named[0]
    shared = [(_shared(w, selector), w.ref, w) for w in here]
    best = max(shared, default=None, key=lambda entry: entry[0])
    if best is not None and best[0] > 0:
        return best[2]
    # The same values under other keys: ``name`` where the pods have ``app``.
    return next((w for w in here if {*selector.values()} <= {*_labels(w).values()}), None)


_RENUMBERED = 88
_OF_STORES = phrases(*CAUSES)


def _wrong_port(case: Case, service: Object, selected: list[Object]) -> Iterator[Finding]:
    ports = [port for pod in selected for port in _ports(pod)]
    declared = {n for port in ports if (n := fields.integer(port, "containerPort")) is not None}
    names = {fields.text(port, "name") for port in ports} - {""}
    # A name that does not resolve says nothing of a port, and a store that refuses was reached at it.
    said = (c for _, c in case.complaints_about.get(reference(service), ()) if not leads_past(case, service, c.address))
    heard = [asked_port(c) for c in said if not c.of_name and _OF_STORES.search(c.line) is None]
    offered = [fields.integer(p, "port") for p in fields.items(service, "spec", "ports")]
    for n, port in enumerate(fields.items(service, "spec", "ports")):
        target, edited = port.get("targetPort", port.get("port")), list[Workload]()
        if isinstance(target, str) and not target.isdigit():
            wrong = target not in names and not endpoints.resolved(case, service, fields.text(port, "name"))
            confidence = 90
            words = f"names target port {target!r}, which no container of its pods has"
        else:
            number = int(target) if isinstance(target, (int, str)) and len(str(target)) < 6 else 0
            # Declaring ports is only informative: without a complaint this is a suspicion.
            # Nor is it one while the declared port is reached as well: ports for metrics or peers need no declaration.
            wrong = bool(declared) and number not in declared and not _told(selected[0], number)
            missed = any(asked == offered[n] or (asked is None and n == 0) for asked in heard)
            wrong = wrong and (missed or not _served(case, service, declared | names))
            confidence = 46
            alone = len(declared) == 1 and len(offered) == 1 and _is_main(case, service, selected)
            edited = led_away(case, service, port, declared | names) if wrong else []
            confidence += 40 if missed else 30 if edited else (10 if alone else 8 if case.is_target(service) else 0)
            words = f"sends to port {number}, but its pods declare {', '.join(str(d) for d in sorted(declared)[:4])}"
            words += ", where it led before somebody edited it" if edited else ""
        if _crossed(service, port, selected):
            wrong, confidence = True, _CROSSED
            words = f"sends port {port.get('port')} to {target}, though its pods listen on both"
        if wrong:
            found = _port_finding(case, service, port, n, confidence, words, declared)
            yield replace(found, about=found.about | {caller.ref for caller in edited})
    asked = {p for p in heard if p is not None and p not in offered}
    if offered and (left := left_at_port(case, service)):
        caller, was = left[0]
        words = f"no longer offers port {was} since somebody edited it, and {caller.ref} still calls it there"
        found = _port_finding(case, service, fields.items(service, "spec", "ports")[0], 0, _RENUMBERED, words, declared)
        remedy = Remedy(
            f"Give Service {fields.name(service)} port {was} back, or move its callers to port {offered[0]}.",
            target=f"Service/{fields.name(service)}",
        )
        yield replace(found, facts={**found.facts, "remedy": remedy}, about=found.about | {w.ref for w, _ in left})
    elif asked and offered and all(p is not None for p in offered):
        words = f"is asked for port {', '.join(str(p) for p in sorted(asked)[:3])}, which it does not offer"
        found = _port_finding(case, service, fields.items(service, "spec", "ports")[0], 0, 66, words, declared)
        remedy = (
            f"Correct the address that its callers are given to port {' or '.join(map(str, offered[:3]))}, or add port "
            f"{min(asked)} to Service {fields.name(service)}."
        )
        callers = {caller.ref: caller for caller, _ in complaints(case, service)}.values()
        told = (
            setting.citation
            for caller in callers
            for setting in settings(case, caller)
            if setting.port in asked and case.service_at(setting.address, caller.namespace) is service
        )
        yield replace(found, evidence=(*found.evidence, *told), facts={**found.facts, "remedy": remedy})


def _told(pod: Object, port: int) -> bool:
    """Whether a container is told in its command or environment to listen there: what it declares is no more."""
    told = (
        text
        for container in pods.containers(pod)
        for text in (
            *fields.words(container.spec, "command"),
            *fields.words(container.spec, "args"),
            *(fields.text(one, "value") for one in fields.items(container.spec, "env")),
        )
    )
    return any(re.search(rf"(?:^|[:=\s]){port}(?:$|[/\s])", text) for text in told)


_ASIDE = re.compile(r"metric|admin|manag|health|debug|prom|pprof", re.IGNORECASE)


def _crossed(service: Object, port: dict[str, Any], selected: list[Object]) -> bool:
    """Whether a port leads to another one of its container, which has one of the same number that nobody leads to.

    The other one has a port of the Service for itself, or is no place for requests.
    """
    leads = {fields.integer(p, "port"): _reached(p) for p in fields.items(service, "spec", "ports")}
    number, to = fields.integer(port, "port"), _reached(port)
    if selected and number != to and _leads_aside(service, port, selected[0]):
        return True
    for container in fields.items(selected[0], "spec", "containers") if selected and number != to else ():
        names = {fields.integer(p, "containerPort"): fields.text(p, "name") for p in fields.items(container, "ports")}
        there = next((n for n, name in names.items() if n is not None and to in (n, name)), None)
        if there is not None and number in names and not {number, names[number] or number} & set(leads.values()):
            return leads.get(there) in (there, names[there]) or bool(_ASIDE.search(names[there]))
    return False


def _leads_aside(service: Object, port: dict[str, Any], pod: Object) -> bool:
    """Whether a port leads to what a pod's helper measures, and another container listens at the port's own number."""
    asked, to = fields.integer(port, "port"), _reached(port)
    if _ASIDE.search(f"{fields.name(service)} {fields.text(port, 'name')}"):
        return False
    there = next((p for p in _ports(pod) if to in (fields.integer(p, "containerPort"), fields.text(p, "name"))), {})
    own = next((p for p in _ports(pod) if fields.integer(p, "containerPort") == asked), None)
    return own is not None and own is not there and bool(_ASIDE.search(fields.text(there, "name")))


def _is_main(case: Case, service: Object, selected: list[Object]) -> bool:
    """Whether a Service has the name of its pods' workload, or of their application: others are for more than that."""
    behind = {w.name for p in selected if (w := case.workload_of(p)) is not None}
    return fields.name(service) in behind | {*fields.strings(service, "spec", "selector").values()}


def _reached(port: dict[str, object]) -> int | str | None:
    """The port of the pods that a port of a Service leads to: by its number or name."""
    number = fields.integer(port, "targetPort")
    return number if number is not None else fields.text(port, "targetPort") or fields.integer(port, "port")


def _served(case: Case, service: Object, declared: set[int | str]) -> bool:
    """Whether a Service of the same pods reaches a port that they declare, by its number or name."""
    behind = {fields.name(p) for p in case.topology.pods_of(service)}
    return any(
        _reached(port) in declared
        for other in case.evidence.of(kinds.SERVICE)
        if fields.namespace(other) == fields.namespace(service)
        and fields.strings(other, "spec", "selector")
        and {fields.name(p) for p in case.topology.pods_of(other)} >= behind
        for port in fields.items(other, "spec", "ports")
    )


def _wrong_protocol(case: Case, service: Object, selected: list[Object]) -> Iterator[Finding]:
    """The Service sends UDP to a TCP port, or the other way round: the kernel finds nobody there.

    A port that the Service offers by both is one that its pods did not declare twice, as DNS has it.
    """
    offered = [
        (_reached(port), fields.text(port, "protocol") or "TCP") for port in fields.items(service, "spec", "ports")
    ]
    for n, port in enumerate(fields.items(service, "spec", "ports")):
        reached, protocol = offered[n]
        served = {of_pod for pod in selected for of_pod, _ in _behind(port, pod)}
        if not served or protocol in served or any((reached, other) in offered for other in served):
            continue
        heard = complaints(case, service)
        path = next((path for _, path in _behind(port, selected[0])), "spec.containers")
        words = f"has protocol {protocol} for port {port.get('port')}, but its pods serve {', '.join(sorted(served))}"
        yield of_object(
            Cause.SERVICE_PROTOCOL_MISMATCH,
            service,
            confidence=88 + (6 if heard else 0),
            summary=f"Service {fields.name(service)} {words}",
            evidence=(
                citing.of_object(service, f"spec.ports[{n}]"),
                citing.of_object(selected[0], path),
                *endpoints.cited(case, service),
                *(quote for _, quote in heard[:3]),
            ),
            facts={"service": fields.name(service), "port": str(port.get("port", "")), "protocol": protocol},
            about=[caller for caller, _ in heard],
        )


def _behind(port: dict[str, Any], pod: Object) -> Iterator[tuple[str, str]]:
    """Of the declared ports of a pod that a port of a Service leads to: the protocol, and where it stands."""
    for container in pods.containers(pod):
        for n, declared in enumerate(fields.items(container.spec, "ports")):
            if port.get("targetPort", port.get("port")) in (declared.get("containerPort"), declared.get("name")):
                yield fields.text(declared, "protocol") or "TCP", f"{container.spec_path}.ports[{n}]"


def _port_finding(
    case: Case, service: Object, port: dict[str, Any], at: int, confidence: int, words: str, declared: set[int]
) -> Finding:
    heard = complaints(case, service)
    facts = {
        "service": fields.name(service),
        "port": str(port.get("port", "")),
        "targetPort": str(port.get("targetPort", port.get("port", ""))),
        "containerPorts": ",".join(str(d) for d in sorted(declared)),
    }
    return of_object(
        Cause.SERVICE_WRONG_PORT,
        service,
        confidence=confidence,
        summary=f"Service {fields.name(service)} {words}",
        evidence=[
            citing.of_object(service, f"spec.ports[{at}]"),
            *endpoints.cited(case, service),
            *(quote for _, quote in heard[:3]),
        ],
        facts={k: v for k, v in facts.items() if v},
        # Whoever answers at the other port may not know those who were given this one.
        about=[*(w for w, _ in heard), *(w for w, p in ports_given(case, service) if p == port.get("port"))],
    )


def _ports(pod: Object) -> list[dict[str, Any]]:
    return [port for c in pods.containers(pod) for port in fields.items(c.spec, "ports")]

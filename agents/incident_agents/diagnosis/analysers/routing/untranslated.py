"""Services whose kind does something else than their fields seem to say, and callers who feel it.

- Headless ones translate no ports: callers reach the pods themselves.
  https://kubernetes.io/docs/concepts/services-networking/service/#headless-services
- ``ExternalName`` is a name, also where it looks like an address.
  https://kubernetes.io/docs/concepts/services-networking/service/#externalname
- With ``internalTrafficPolicy: Local`` only pods on the caller's own node answer.
  https://kubernetes.io/docs/concepts/services-networking/service-traffic-policy/
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.addresses import Complaint, is_ip
from incident_commander.evidence.evidence import reference
from incident_commander.ports import Object

_SURE = 90
Heard = Sequence[tuple[Workload, Complaint]]


def untranslated(case: Case) -> Iterator[Finding]:
    """One finding for each that callers complain about."""
    for service in case.evidence.of(kinds.SERVICE):
        heard = case.complaints_about.get(reference(service), ())
        if not heard:
            continue
        named = fields.text(service, "spec", "externalName")
        if fields.text(service, "spec", "type") == "ExternalName":
            if is_ip(named):
                yield _address(service, named, heard)
        elif fields.text(service, "spec", "clusterIP") == "None":
            yield from _headless(service, heard)
        elif fields.text(service, "spec", "internalTrafficPolicy") == "Local":
            yield from _local(case, service, heard)


def _address(service: Object, named: str, heard: Heard) -> Finding:
    name = fields.name(service)
    return _finding(
        service,
        "spec.externalName",
        f"leads to the name {named}, which is an address and no name: nobody resolves it",
        Remedy(
            f"Take externalName and type out of Service {name}, and give it an EndpointSlice with the address {named}.",
            target=f"Service/{name}",
        ),
        heard,
    )


def _headless(service: Object, heard: Heard) -> Iterator[Finding]:
    for n, port in enumerate(fields.items(service, "spec", "ports")):
        asked, target = fields.integer(port, "port"), fields.integer(port, "targetPort")
        callers = [(w, c) for w, c in heard if not c.of_name and not is_ip(c.address.host) and c.address.port == asked]
        if target is not None and target != asked and callers:
            words = f"is headless, so that callers of port {asked} reach no {target}: it translates no ports"
            remedy = (
                f"Call port {target} of {fields.name(service)}, or give it an address of its own (without clusterIP: "
                "None)."
            )
            yield _finding(service, f"spec.ports[{n}]", words, remedy, callers)


def _local(case: Case, service: Object, heard: Heard) -> Iterator[Finding]:
    having = {fields.text(pod, "spec", "nodeName") for pod in case.topology.pods_of(service)}
    callers = [
        (w, c)
        for w, c in heard
        if any(fields.text(p, "spec", "nodeName") not in having for p in w.living) and not c.of_name
    ]
    if having and callers:
        words = "answers only on nodes that have a pod of its own (internalTrafficPolicy: Local)"
        remedy = Remedy(
            f"Set internalTrafficPolicy: Cluster in Service {fields.name(service)}, or run a pod "
            "on every node that calls it.",
            target=f"Service/{fields.name(service)}",
        )
        yield _finding(service, "spec.internalTrafficPolicy", words, remedy, callers)


def _finding(service: Object, path: str, words: str, remedy: str, heard: Heard) -> Finding:
    first = next((p for p in fields.items(service, "spec", "ports")), {})
    return of_object(
        Cause.SERVICE_WRONG_PORT,
        service,
        confidence=_SURE,
        summary=f"Service {fields.name(service)} {words}",
        evidence=(citing.of_object(service, path), *(citing.of_log(c.log, c.line) for _, c in heard[:3])),
        facts={"service": fields.name(service), "port": str(first.get("port", "")), "remedy": remedy},
        about=[w for w, _ in heard],
    )

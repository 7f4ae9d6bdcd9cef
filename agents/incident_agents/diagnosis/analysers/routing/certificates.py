"""TLS: a certificate is refused, because of its dates, its name, or who signed it; or its Secret is missing."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents.diagnosis.absence import lacks
from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.analysers.routing.unusable_keys import unusable_keys
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import LONGEST, Finding, Needs, Question, of_object, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.known_errors import EVERYDAY, first_of, told_by_product
from incident_agents.diagnosis.symptoms.log_matches import said
from incident_agents.diagnosis.topology.configuration import secret_holders, settings
from incident_agents.diagnosis.topology.external_hosts import is_outside
from incident_agents.diagnosis.topology.makers import custom
from incident_agents.diagnosis.topology.stores import behind_service
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing, fields
from incident_commander.evidence.addresses import Address, addresses, is_ip
from incident_commander.evidence.evidence import Log, reference
from incident_commander.evidence.lines import clean_line
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.ports import Object

QUESTION = Question(
    topic="TLS certificates",
    causes={Cause.TLS_CERTIFICATE_INVALID},
    needs=Needs(logs=True),
)

_REFUSED = phrases("CertificateRefused")
_OF_CLIENT = re.compile(r"handshake error from |\bclient: ?\d|\bclient \[?\d|\bfrom client\b", re.IGNORECASE)
"""Whoever calls does not trust us, or scans us: who that is, and whether it matters, is not to be seen."""
_PROBLEMS = (
    ("Expired", re.compile(r"expired|not yet valid|CertificateExpired|NotAfter", re.IGNORECASE)),
    ("Name", re.compile(r"altname|valid for .{0,200}, not|doesn'?t match|hostname mismatch|IP SANs", re.IGNORECASE)),
)
_NO_SECRETS = 44
"""No Secret of the namespace is known: whoever recorded it may have left them all out."""


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload whose log says so until now, and for each Ingress without a usable Secret."""
    yield from unusable_keys(case)
    for workload in case.workloads:
        if lines := _refusals(case, workload):
            yield _certificate(case, workload, lines)
    for ingress in case.evidence.of(kinds.INGRESS):
        for n, tls in enumerate(fields.items(ingress, "spec", "tls")):
            name = fields.text(tls, "secretName")
            if name and lacks(case.evidence, kinds.SECRET, fields.namespace(ingress), name):
                holder = next(iter(secret_holders(case, name)), "")
                found = _without_secret(ingress, n, name, fields.words(tls, "hosts"), holder)
                found = _with_issuer(case, found, fields.namespace(ingress), name)
                here = any(fields.namespace(s) == fields.namespace(ingress) for s in case.evidence.of(kinds.SECRET))
                yield found if here else replace(found, confidence=_NO_SECRETS)


def _with_issuer(case: Case, found: Finding, place: str, secret: str) -> Finding:
    """Nobody makes by hand what cert-manager is to make: https://cert-manager.io/docs/usage/certificate/."""
    here = (one for one in custom(case) if (fields.text(one, "kind"), fields.namespace(one)) == ("Certificate", place))
    maker = next((one for one in here if fields.text(one, "spec", "secretName") == secret), None)
    if maker is None:
        return found
    name = fields.name(maker)
    remedy = f"See why Certificate {name} is not issued: kubectl describe certificate {name} -n {place}"
    return replace(found, blames=frozenset({reference(maker)}), facts={**found.facts, "remedy": remedy})


def _refusals(case: Case, workload: Workload) -> list[tuple[Log, str]]:
    """Its lines about servers. A single one counts where it is not well, and a search domain explains that line."""
    lines = said(case, workload, _REFUSED)
    if not lines and case.sick_of(workload):
        once = said(case, workload, _REFUSED, often=1)
        lines = [(log, line) for log, line in once if _searched(case, workload, [line], _host(line))[1]]
    return [entry for entry in lines if not _OF_CLIENT.search(entry[1])]


def _host(line: str) -> str:
    return next((address.host for address in addresses(f"connect: network {line}")), "")


def _without_secret(ingress: Object, at: int, name: str, hosts: list[str], holder: str) -> Finding:
    """Ingress controllers then serve a certificate of their own, which no client trusts.

    ``holder``: a namespace that has a Secret of that name.
    """
    host = next(iter(hosts), "")
    how = f"as a copy of that in {holder}" if holder else f"with a certificate for {host or 'its hosts'}"
    remedy = Remedy(
        f"Create Secret {name} in namespace {fields.namespace(ingress)}, {how}, or name one that is there.",
        target=f"Secret/{name}",
        creates_target=True,
    )
    return of_object(
        Cause.TLS_CERTIFICATE_INVALID,
        ingress,
        confidence=66,  # less than what a program says of its own trouble
        summary=clean_line(
            f"Ingress {fields.name(ingress)} has no certificate for {host or 'its hosts'}: no Secret {name}"
        ),
        evidence=(citing.of_object(ingress, f"spec.tls[{at}].secretName"),),
        facts={"problem": "Missing", "remedy": remedy} | ({"host": host} if host else {}),
    )


def _certificate(case: Case, workload: Workload, lines: list[tuple[Log, str]]) -> Finding:
    line = lines[-1][1]
    problem = next((name for name, pattern in _PROBLEMS if pattern.search(line)), "Authority")
    sick = case.sick_of(workload)
    address = next(iter(addresses(f"connect: network {line}")), None)
    host = _host(line)
    # Who shows a certificate that has expired has to renew it, not who refuses it.
    server = _at(case, address, workload.namespace) if address is not None and problem != "Authority" else None
    if address is None and problem == "Expired" and "client cert" not in line.lower():
        server = _only_server(case, workload)
    shows = server if server is not None and (problem == "Expired" or server.recent_rollout) else None
    why, remedy = {"Expired": _not_read, "Name": _searched, "Authority": _without_roots}[problem](
        case, shows or workload, [text for _, text in lines], host
    )
    if not remedy and problem == "Name" and (told := told_by_product(line)) is not None:
        remedy = told.advice["remedy"]
    if not remedy and (told := first_of(EVERYDAY, line)) is not None and told.error.cause is not None:
        remedy = told.advice["remedy"]
    return of_workload(
        Cause.TLS_CERTIFICATE_INVALID,
        shows or workload,
        sick,
        confidence=76 + (8 if sick else 0),
        summary=f"{workload.ref} refuses a certificate ({problem}): {gist(line, 300)}{why}",
        evidence=[citing.of_log(log, text) for log, text in lines[:3]],
        facts={"host": host, "problem": problem, "remedy": remedy},
        about=(workload,),
    )


def _only_server(case: Case, workload: Workload) -> Workload | None:
    """Where all that it was given to call by HTTPS is one workload."""
    secure = (one.address for one in settings(case, workload) if one.scheme == "https")
    found = [_at(case, address, workload.namespace) for address in secure]
    return found[0] if found and all(one is found[0] for one in found) else None


_NO_ROOTS = Remedy(
    explanation="It trusts no server at all:",
    action="its image has no root certificates. Install ca-certificates there (or copy /etc/ssl/certs), "
    "or go back to the image before.",
)


def _without_roots(case: Case, workload: Workload, lines: Sequence[str], host: str) -> tuple[str, str]:
    """Whether it refuses several hosts outside. These three tell why a certificate is refused, and what helps."""
    refused = {found.host for text in lines for found in addresses(f"connect: network {text}")[:1]}
    return "", _NO_ROOTS if sum(is_outside(case, one) for one in refused) > 1 else ""


def _not_read(case: Case, workload: Workload, lines: Sequence[str], host: str) -> tuple[str, str]:
    """Whether a pod started before cert-manager renewed a certificate that it has as a file, and is still valid.

    https://cert-manager.io/docs/reference/api-docs/#cert-manager.io/v1.CertificateStatus
    """
    for pod in workload.living:
        began = fields.moment(pod, "status", "startTime")
        secrets = {fields.text(volume, "secret", "secretName") for volume in fields.items(pod, "spec", "volumes")}
        for one in resources(case).values():
            made, ends = fields.moment(one, "status", "notBefore"), fields.moment(one, "status", "notAfter")
            name = fields.text(one, "spec", "secretName")
            if name not in secrets or fields.namespace(one) != workload.namespace or began is None:
                continue
            if made is not None and ends is not None and began < made and case.now < ends:
                again = f"kubectl rollout restart {workload.kind.lower()}/{workload.name} -n {workload.namespace}"
                return (
                    f"; Secret {name} has a newer one, which {workload.ref} has not read",
                    f"Restart it, so that it reads Secret {name} again: {again}",
                )
    return "", ""


def _searched(case: Case, workload: Workload, lines: Sequence[str], host: str) -> tuple[str, str]:
    """What helps where a wildcard record in the nodes' own domain answers for a host outside.

    A name with fewer dots than ``ndots`` (5) is tried with every search domain first, those of the node among them:
    https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/#pod-s-dns-config
    """
    line = lines[-1]
    shown = {m["domain"].lower() for m in _WILDCARD.finditer(line)}
    domains = {
        fields.text(address, "address").lower().partition(".")[2]
        for node in case.evidence.of(kinds.NODE)
        for address in fields.items(node, "status", "addresses")
        if not is_ip(fields.text(address, "address"))
    }
    domains |= {fields.name(node).lower().partition(".")[2] for node in case.evidence.of(kinds.NODE)}
    domains |= {
        d for note in case.evidence.notes for at in note.lines if at.startswith("search ") for d in at.split()[1:]
    }
    found = next((domain for domain in sorted(shown & domains) if not host.endswith(domain)), "")
    if not found and _FOREIGN.search(line):  # whoever parks a domain answers for any name below it
        found = next((domain for domain in sorted(domains) if "." in domain and not _INSIDE.search(domain)), "")
    if not found or is_ip(host) or not is_outside(case, host):
        return "", ""
    return f"; {host} leads to a stranger, by a search domain of the nodes", (
        f"{host} is looked up as {host}.{found} first, where a wildcard record answers: set ndots to 1 in "
        "dnsConfig.options of "
        "its pods, end the name with a dot, or delete that record."
    )[:LONGEST]


_FOREIGN = re.compile(r"valid for (?!\S*\*)")
_INSIDE = re.compile(r"(?:^|\.)(?:local|internal)$")
_WILDCARD = re.compile(r"\*\.(?P<domain>[a-zA-Z0-9-]+(?:\.[a-zA-Z0-9-]+)+)")


def _at(case: Case, address: Address, place: str) -> Workload | None:
    """Who is behind an address; a Service ``x-headless`` that was not read leads to the same pods as ``x``."""
    other = replace(address, host=address.host.replace("-headless.", "."))
    return behind_service(case, case.service_at(address, place) or case.service_at(other, place))

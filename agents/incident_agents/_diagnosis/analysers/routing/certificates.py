"""A TLS certificate is rejected for its validity period, hostname or issuer, or its Secret is missing."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents._diagnosis.absence import is_known_absent
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import (
    MAX_FACT_LENGTH,
    Finding,
    Needs,
    Question,
    build_object_finding,
    build_workload_finding,
)
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.known_errors import ROUTINE_ERRORS, match_known_error, match_product_error
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.topology.configuration import list_address_settings, secret_holders
from incident_agents._diagnosis.topology.custom_owners import iter_custom_resources
from incident_agents._diagnosis.topology.external_hosts import is_external_host
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.addresses import Address, is_ip, parse_error_addresses
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="TLS certificates",
    causes={Cause.TLS_CERTIFICATE_INVALID},
    needs=Needs(logs=True),
)

_REFUSED = get_phrases("CertificateRefused")
_INBOUND_HANDSHAKE = re.compile(r"handshake error from |\bclient: ?\d|\bclient \[?\d|\bfrom client\b", re.IGNORECASE)
"""Inbound handshake errors. They are ignored because a real client cannot be distinguished from a scanner."""
_NOT_ACCEPTED = re.compile(r"\baccept(?:ing)? (?:SSL|TLS|a client) connection", re.IGNORECASE)
"""A datastore's inbound handshake error. The client may be one of its own members, but only if one is failing."""
_PROBLEMS = (
    ("Expired", re.compile(r"expired|not yet valid|CertificateExpired|NotAfter", re.IGNORECASE)),
    ("Name", re.compile(r"altname|valid for .{0,200}, not|doesn'?t match|hostname mismatch|IP SANs", re.IGNORECASE)),
)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload that still logs certificate errors, and per Ingress without a usable Secret."""
    for workload in case.workloads:
        if lines := _find_rejections(case, workload):
            yield _report_rejection(case, workload, lines)
    for ingress in case.evidence.list_objects(kinds.INGRESS):
        for n, tls in enumerate(fields.items(ingress, "spec", "tls")):
            name = fields.text(tls, "secretName")
            if name and is_known_absent(case.evidence, kinds.SECRET, fields.namespace(ingress), name):
                source_namespace = next(iter(secret_holders(case, name)), "")
                finding = _report_missing_secret(ingress, n, name, fields.get_strings(tls, "hosts"), source_namespace)
                finding = _attribute_to_certificate(case, finding, fields.namespace(ingress), name)
                has_secrets = any(
                    fields.namespace(s) == fields.namespace(ingress) for s in case.evidence.list_objects(kinds.SECRET)
                )
                yield finding if has_secrets else replace(finding, confidence=estimate(Basis.CIRCUMSTANTIAL, gaps=2))


def _attribute_to_certificate(case: Case, finding: Finding, namespace: str, secret: str) -> Finding:
    """Attribute a missing Secret to the cert-manager Certificate that should create it, if there is one.

    https://cert-manager.io/docs/usage/certificate/
    """
    certificates = (
        resource
        for resource in iter_custom_resources(case)
        if (fields.text(resource, "kind"), fields.namespace(resource)) == ("Certificate", namespace)
    )
    certificate = next(
        (resource for resource in certificates if fields.text(resource, "spec", "secretName") == secret), None
    )
    if certificate is None:
        return finding
    name = fields.name(certificate)
    remedy = f"Check why Certificate {name} is not issued: `kubectl describe certificate {name} -n {namespace}`"
    return replace(finding, suspects=frozenset({reference(certificate)}), facts={**finding.facts, "remedy": remedy})


def _find_rejections(case: Case, workload: Workload) -> list[tuple[Log, str]]:
    """Return the log lines in which the workload rejects a server certificate.

    A single line is enough if the workload is unhealthy and a DNS search domain explains the line.
    """
    lines = find_recent_matches(case, workload, _REFUSED)
    if not lines and case.list_unhealthy_pods(workload):
        once = find_recent_matches(case, workload, _REFUSED, min_matches=1)
        lines = [
            (log, line) for log, line in once if _explain_search_domain(case, workload, [line], _parse_host(line))[1]
        ]
    if not case.list_unhealthy_pods(workload):
        lines = [entry for entry in lines if not _NOT_ACCEPTED.search(entry[1])]
    return [entry for entry in lines if not _INBOUND_HANDSHAKE.search(entry[1])]


def _parse_host(line: str) -> str:
    return next((address.host for address in parse_error_addresses(f"connect: network {line}")), "")


def _report_missing_secret(ingress: Object, index: int, name: str, hosts: list[str], source_namespace: str) -> Finding:
    """Report a missing TLS Secret, for which ingress controllers substitute an untrusted default certificate.

    ``source_namespace`` is another namespace that has a Secret of the same name.
    """
    host = next(iter(hosts), "")
    source = (
        f"as a copy of the one in {source_namespace}"
        if source_namespace
        else f"with a certificate for {host or 'its hosts'}"
    )
    remedy = Remedy(
        f"Create Secret {name} in namespace {fields.namespace(ingress)}, {source}, or reference an existing Secret.",
        target=f"Secret/{name}",
        creates_target=True,
    )
    return build_object_finding(
        Cause.TLS_CERTIFICATE_INVALID,
        ingress,
        confidence=estimate(Basis.OBSERVED, alternatives=1),  # ranks below an application's own error message
        summary=Summary(
            f"Ingress {fields.name(ingress)} has no certificate for {host or 'its hosts'}", f"no Secret {name}"
        ),
        evidence=(citing.cite_object(ingress, f"spec.tls[{index}].secretName"),),
        facts={"problem": "Missing", "remedy": remedy} | ({"host": host} if host else {}),
    )


def _report_rejection(case: Case, workload: Workload, lines: list[tuple[Log, str]]) -> Finding:
    """Build the finding for a TLS certificate rejected for its expiry, host name or issuer."""
    line = lines[-1][1]
    problem = next((name for name, pattern in _PROBLEMS if pattern.search(line)), "Authority")
    unhealthy = case.list_unhealthy_pods(workload)
    address = next(iter(parse_error_addresses(f"connect: network {line}")), None)
    host = _parse_host(line)
    # An expired certificate is attributed to the server that presents it, not to the client.
    server = (
        _find_workload_at(case, address, workload.namespace) if address is not None and problem != "Authority" else None
    )
    if address is None and problem == "Expired" and "client cert" not in line.lower():
        server = _find_sole_https_server(case, workload)
    faulty_server = server if server is not None and (problem == "Expired" or server.recent_rollout) else None
    detail, remedy = {
        "Expired": _explain_stale_certificate,
        "Name": _explain_search_domain,
        "Authority": _explain_missing_roots,
    }[problem](case, faulty_server or workload, [text for _, text in lines], host)
    if not remedy and problem == "Name" and (known_error := match_product_error(line)) is not None:
        remedy = known_error.advice["remedy"]
    if (
        not remedy
        and (known_error := match_known_error(ROUTINE_ERRORS, line)) is not None
        and known_error.error.cause is not None
    ):
        remedy = known_error.advice["remedy"]
    return build_workload_finding(
        Cause.TLS_CERTIFICATE_INVALID,
        faulty_server or workload,
        unhealthy,
        confidence=estimate(Basis.INTERPRETED, "certificate details", unhealthy),
        summary=Summary(f"{workload.ref} rejects a certificate ({problem})", f"{extract_message(line, 300)}{detail}"),
        evidence=[citing.cite_log(log, text) for log, text in lines[:3]],
        facts={"host": host, "problem": problem, "remedy": remedy},
        affected=(workload,),
    )


def _find_sole_https_server(case: Case, workload: Workload) -> Workload | None:
    """Return the workload that all configured HTTPS addresses point to, if there is exactly one."""
    https_addresses = (
        setting.address for setting in list_address_settings(case, workload) if setting.scheme == "https"
    )
    servers = [_find_workload_at(case, address, workload.namespace) for address in https_addresses]
    return servers[0] if servers and all(server is servers[0] for server in servers) else None


_MISSING_ROOTS_REMEDY = Remedy(
    explanation="The image has no root certificates, so the client trusts no server.",
    action="Install ca-certificates in the image (or copy /etc/ssl/certs), or revert to the previous image.",
)


def _explain_missing_roots(case: Case, workload: Workload, lines: Sequence[str], host: str) -> tuple[str, str]:
    """Return a summary suffix and a remedy for missing root certificates if several external hosts are rejected."""
    rejected_hosts = {
        address.host for text in lines for address in parse_error_addresses(f"connect: network {text}")[:1]
    }
    return "", _MISSING_ROOTS_REMEDY if sum(is_external_host(case, name) for name in rejected_hosts) > 1 else ""


def _explain_stale_certificate(case: Case, workload: Workload, lines: Sequence[str], host: str) -> tuple[str, str]:
    """Return a summary suffix and a remedy if cert-manager renewed a mounted certificate after the pod started.

    The new certificate must still be valid:
    https://cert-manager.io/docs/reference/api-docs/#cert-manager.io/v1.CertificateStatus
    """
    for pod in workload.active_pods:
        started_at = fields.moment(pod, "status", "startTime")
        secrets = {fields.text(volume, "secret", "secretName") for volume in fields.items(pod, "spec", "volumes")}
        for certificate in get_resources(case).values():
            not_before, not_after = (
                fields.moment(certificate, "status", "notBefore"),
                fields.moment(certificate, "status", "notAfter"),
            )
            name = fields.text(certificate, "spec", "secretName")
            if name not in secrets or fields.namespace(certificate) != workload.namespace or started_at is None:
                continue
            if not_before is not None and not_after is not None and started_at < not_before and case.now < not_after:
                command = f"kubectl rollout restart {workload.kind.lower()}/{workload.name} -n {workload.namespace}"
                return (
                    f"; Secret {name} has a newer certificate, which {workload.ref} has not loaded",
                    f"Restart the workload to reload Secret {name}: `{command}`",
                )
    return "", ""


def _explain_search_domain(case: Case, workload: Workload, lines: Sequence[str], host: str) -> tuple[str, str]:
    """Return a summary suffix and a remedy if a wildcard record in the nodes' domain shadows an external host.

    A name with fewer dots than ``ndots`` (5) is first tried with every search domain, including the node's:
    https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/#pod-s-dns-config
    """
    line = lines[-1]
    wildcard_domains = {m["domain"].lower() for m in _WILDCARD.finditer(line)}
    domains = {
        fields.text(address, "address").lower().partition(".")[2]
        for node in case.evidence.list_objects(kinds.NODE)
        for address in fields.items(node, "status", "addresses")
        if not is_ip(fields.text(address, "address"))
    }
    domains |= {fields.name(node).lower().partition(".")[2] for node in case.evidence.list_objects(kinds.NODE)}
    domains |= {
        d
        for note in case.evidence.notes
        for entry in note.lines
        if entry.startswith("search ")
        for d in entry.split()[1:]
    }
    search_domain = next((domain for domain in sorted(wildcard_domains & domains) if not host.endswith(domain)), "")
    if not search_domain and _NON_WILDCARD_NAME.search(line):  # a parked domain resolves every subdomain
        search_domain = next(
            (domain for domain in sorted(domains) if "." in domain and not _INTERNAL_DOMAIN.search(domain)), ""
        )
    if not search_domain or is_ip(host) or not is_external_host(case, host):
        return "", ""
    return f"; {host} resolves to the wrong server through a search domain of the nodes", (
        f"{host} is first looked up as {host}.{search_domain}, which matches a wildcard record. Set ndots to 1 in "
        "the pods' dnsConfig.options, end the name with a dot, or delete that record."
    )[:MAX_FACT_LENGTH]


_NON_WILDCARD_NAME = re.compile(r"valid for (?!\S*\*)")
_INTERNAL_DOMAIN = re.compile(r"(?:^|\.)(?:local|internal)$")
_WILDCARD = re.compile(r"\*\.(?P<domain>[a-zA-Z0-9-]+(?:\.[a-zA-Z0-9-]+)+)")


def _find_workload_at(case: Case, address: Address, namespace: str) -> Workload | None:
    """Return the workload behind an address, using Service ``x`` if ``x-headless`` was not collected."""
    fallback = replace(address, host=address.host.replace("-headless.", "."))
    return find_service_backend(case, case.service_at(address, namespace) or case.service_at(fallback, namespace))

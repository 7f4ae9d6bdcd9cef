"""DNS resolution fails for one workload, one Service or the whole cluster.

Names are briefly missing at the start of a rollout, and resolvers cache that for up to 30 seconds. Only errors that
continue to the end of the log are considered.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from incident_agents._diagnosis.absence import is_fully_listed
from incident_agents._diagnosis.analysers.routing.missing_services import advise_creating_service, find_service_deletion
from incident_agents._diagnosis.analysers.routing.resolvers import find_mixed_upstreams
from incident_agents._diagnosis.analysers.routing.service_names import explain_missing_record
from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms import known_errors
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_agents._diagnosis.topology.cluster_dns import NAMES, cluster_dns
from incident_agents._diagnosis.topology.external_hosts import is_external_host
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.addresses import Address, LoggedConnectionError, is_ip
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.transcript import RECENCY_CURRENT, RECENCY_RECENT
from incident_commander._facts.redaction.structured import get_message
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref, reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="DNS",
    causes={Cause.DNS_RESOLUTION_FAILURE},
    needs=Needs(logs=True),
)

_MIN_ERRORS = 3
_RESOLVER_FAILURE = re.compile(r":53: (?:i/o timeout|read: connection refused|server misbehaving)")


@dataclass
class _LookupFailures:
    """A workload and the names that it still cannot resolve."""

    workload: Workload
    errors: dict[str, list[LoggedConnectionError]] = field(default_factory=dict)


def analyse(case: Case) -> Iterator[Finding]:
    """Yield findings for workloads with failed lookups, for missing Services and for the cluster DNS."""
    # Failed lookups in the cluster DNS log belong to its clients.
    affected = [
        failures
        for w in case.workloads
        if w is not cluster_dns(case) and (failures := _collect_failures(case, w)).errors
    ]
    cluster_dns_clients = [
        failures for failures in affected if not _describe_custom_resolver(case, failures.workload.active_pods[0])[0]
    ]
    if len(cluster_dns_clients) > 1 or (
        cluster_dns_clients and (_is_cluster_dns_down(case) or _find_coredns_errors(case))
    ):
        yield _report_cluster_failure(case, cluster_dns_clients)
    for failures in affected:
        if failures not in cluster_dns_clients:
            yield _report_workload_failure(case, failures, alone=len(affected) == 1)
        elif len(cluster_dns_clients) < 2 and not (_is_cluster_dns_down(case) or _find_coredns_errors(case)):
            yield _report_missing_record(case, failures) or _report_workload_failure(
                case, failures, alone=len(affected) == 1
            )
    reported = {failures.workload.ref for failures in affected}
    yield from _check_pod_specs(case, [w for w in case.workloads if w.active_pods and w.ref not in reported])
    yield from _find_missing_services(case)
    yield from _find_search_domain_failures(case)
    yield from _find_upstream_failures(case)
    yield from find_mixed_upstreams(case)


def _collect_failures(case: Case, workload: Workload) -> _LookupFailures:
    """Collect the workload's ongoing DNS errors for names that should resolve."""
    failures = _LookupFailures(workload)
    for error in case.connection_errors[workload.ref]:
        address = error.address
        affects_all_names = _is_cluster_dns_down(case) and not is_ip(address.host)
        service = case.service_at(address, workload.namespace)
        # An unresponsive resolver also fails names of Services that were not collected.
        affects_all_names |= (
            address.host.split(".")[2:3] == ["svc"] and _RESOLVER_FAILURE.search(error.line) is not None
        )
        if error.is_dns_failure and (
            affects_all_names
            or (
                service is not None
                and not _is_empty_headless_service(case, workload, service)
                and not _is_removed_member(case, address, service)
            )
        ):
            failures.errors.setdefault(address.host.split(".")[0], []).append(error)
    # An IP address in a lookup error is the resolver's. Use it only if no hostname is known.
    failures.errors = {
        name: errors for name, errors in failures.errors.items() if not name.isdigit()
    } or failures.errors
    custom_resolver = bool(failures.errors) and bool(_describe_custom_resolver(case, workload.active_pods[0])[0])
    failures.errors = {
        name: errors
        for name, errors in failures.errors.items()
        if _is_ongoing(workload, errors, custom_resolver=custom_resolver)
    }
    return failures


def _is_empty_headless_service(case: Case, client: Workload, service: Object) -> bool:
    """Return True if a headless Service has no DNS records because none of its pods is ready."""
    backend = find_service_backend(case, service)
    headless = fields.text(service, "spec", "clusterIP") == "None"
    return headless and backend is not None and backend is not client and not backend.ready


def _is_removed_member(case: Case, address: Address, service: Object) -> bool:
    """Return True if the address names a pod outside its StatefulSet's ordinals, which rightly has no DNS record."""
    member = re.match(r"([^.]+)-([0-9]{1,9})\.", address.host)
    owner = case.by_ref.get(f"StatefulSet/{fields.namespace(service)}/{member[1]}") if member else None
    if member is None or owner is None or fields.text(owner.object, "spec", "serviceName") != fields.name(service):
        return False
    index = int(member[2]) - (fields.integer(owner.object, "spec", "ordinals", "start") or 0)
    replicas = fields.integer(owner.object, "spec", "replicas")
    return replicas is not None and not 0 <= index < replicas


def _is_ongoing(workload: Workload, errors: list[LoggedConnectionError], *, custom_resolver: bool) -> bool:
    """Return True if lookups still fail. With a custom resolver, older errors qualify because they will recur."""
    last = max(c.at for c in errors)
    has_unready_pod = any(not pods.is_ready(p) for p in workload.active_pods)
    if custom_resolver and (has_unready_pod or len(errors) >= _MIN_ERRORS):
        return True
    return (last >= RECENCY_CURRENT and len(errors) >= _MIN_ERRORS) or (has_unready_pod and last >= RECENCY_CURRENT)


def _report_workload_failure(case: Case, failures: _LookupFailures, *, alone: bool) -> Finding:
    """Build the finding for one workload's DNS failures."""
    workload, names = failures.workload, ", ".join(sorted(failures.errors)[:4])
    pod = workload.active_pods[0]
    custom_resolver, evidence = _describe_custom_resolver(case, pod)
    unhealthy = case.list_unhealthy_pods(workload)
    confidence = (
        estimate(Basis.REPORTED, custom_resolver)
        if custom_resolver
        else estimate(Basis.INTERPRETED, unhealthy, gaps=not alone)
    )
    errors = [c for group in failures.errors.values() for c in group[-2:]]
    has_newline = any(
        re.search(rf"{re.escape(c.address.host)}(?:\\{{1,2}}[nr](?=[\"\\\\])|%0[ad])", c.line) for c in errors
    )
    newline_note = "; the hostname ends with a line break that comes from the configured value" if has_newline else ""
    return build_workload_finding(
        Cause.DNS_RESOLUTION_FAILURE,
        workload,
        unhealthy,
        confidence=confidence,
        summary=(
            f"{workload.ref} cannot resolve {names}, "
            f"{_describe_services(len(failures.errors))}" + custom_resolver + newline_note
        ),
        evidence=[*evidence, *(citing.cite_log(c.log, c.line) for c in errors[:3])],
        facts={
            "host": sorted(failures.errors)[0],
            "reason": custom_resolver.strip(": ") or "NameNotResolved",
            "remedy": _TRAILING_NEWLINE_REMEDY
            if has_newline
            else _advise_cluster_dns(workload, pod)
            if custom_resolver
            else ""
            if workload.recent_rollout
            else "Compare the pod's resolver (/etc/resolv.conf) and its access to port 53 with a healthy pod's.",
        },
        depends_on=[dns.ref] if not custom_resolver and (dns := cluster_dns(case)) is not None else [],
    )


_TRAILING_NEWLINE_REMEDY = (
    "Set the value again without the trailing line break. Plain echo adds one before base64; use echo -n or printf, "
    "or avoid encoding with stringData or kubectl create secret --from-literal."
)


def _report_missing_record(case: Case, failures: _LookupFailures) -> Finding | None:
    """Return a finding if the Kubernetes objects, rather than a DNS fault, explain the missing record."""
    errors = [error for group in failures.errors.values() for error in group]
    explanation = explain_missing_record(case, failures.workload, errors)
    if explanation is None:
        return None
    return Finding(
        cause=Cause.DNS_RESOLUTION_FAILURE,
        object=explanation.object,
        confidence=estimate(Basis.OBSERVED, "lookup errors", "DNS configuration"),
        summary=f"{explanation.description}; {failures.workload.ref} looks up {', '.join(sorted(failures.errors)[:4])}",
        evidence=(explanation.citation, *(citing.cite_log(c.log, c.line) for c in errors[-2:])),
        facts={"host": sorted(failures.errors)[0], "reason": explanation.reason, "remedy": explanation.remedy},
        affected=frozenset({str(explanation.object), failures.workload.ref}),
    )


def _describe_services(count: int) -> str:
    return "which is a Service name" if count == 1 else "which are Service names"


def _describe_custom_resolver(case: Case, pod: Object) -> tuple[str, list[Citation]]:
    """Return a summary suffix and citations if the pod is configured to bypass the cluster DNS."""
    policy = fields.text(pod, "spec", "dnsPolicy")
    if policy == "None" and set(fields.get_strings(pod, "spec", "dnsConfig", "nameservers")) & _list_cluster_resolvers(
        case
    ):
        return "", []
    if policy == "None" or (policy == "Default" and not fields.flag(pod, "spec", "hostNetwork")):
        citations = [citing.cite_object(pod, "spec.dnsPolicy")]
        if fields.mapping(pod, "spec", "dnsConfig"):
            citations.append(citing.cite_object(pod, "spec.dnsConfig"))
        return Summary("", f"its dnsPolicy is {policy}"), citations
    if policy == "ClusterFirst" and fields.flag(pod, "spec", "hostNetwork"):
        citations = [citing.cite_object(pod, "spec.dnsPolicy"), citing.cite_object(pod, "spec.hostNetwork")]
        return Summary("", "with hostNetwork, dnsPolicy ClusterFirst uses the node's resolver"), citations
    if set(fields.get_strings(pod, "spec", "dnsConfig", "nameservers")) - _list_cluster_resolvers(case):
        return Summary("", "it has custom nameservers"), [citing.cite_object(pod, "spec.dnsConfig")]
    return "", []


def _advise_cluster_dns(workload: Workload, pod: Object) -> str:
    """Return the remedy that makes the pod use the cluster DNS.

    https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/#pod-s-dns-policy
    """
    host_network = fields.flag(pod, "spec", "hostNetwork")
    policy = "ClusterFirstWithHostNet" if host_network else "ClusterFirst"
    if fields.text(pod, "spec", "dnsPolicy") == policy:
        return Remedy(
            f"Remove the nameservers from dnsConfig in the pod template of {workload.short_ref}.",
            target=workload.short_ref,
        )
    reason = ": with hostNetwork, ClusterFirst uses the node's resolver" if host_network else ""
    return Remedy(
        f"Set dnsPolicy: {policy} in the pod template of {workload.short_ref}{reason}.", target=workload.short_ref
    )


@cached_per_case
def _list_cluster_resolvers(case: Case) -> frozenset[str]:
    """Return the cluster DNS address and the conventional NodeLocal DNSCache address."""
    cluster_ips = (fields.text(s, "spec", "clusterIP") for s in case.services("kube-system") if fields.name(s) in NAMES)
    return frozenset({"169.254.20.10", *cluster_ips})


def _check_pod_specs(case: Case, workloads: list[Workload]) -> Iterator[Finding]:
    """Check workloads without logged lookup errors for a custom resolver or a host alias that shadows a Service."""
    dns = cluster_dns(case)
    for workload in (w for w in workloads if w is not dns):  # the cluster DNS always uses upstream resolvers
        pod = workload.active_pods[0]
        unhealthy = case.list_unhealthy_pods(workload)
        custom_resolver, evidence = _describe_custom_resolver(case, pod)
        host, confidence, reason = (
            "",
            estimate(Basis.OBSERVED, gaps=2),
            f"it does not use the cluster DNS{custom_resolver}",
        )
        if (shadowed := _find_shadowing_alias(case, pod)) is not None:
            host, evidence = shadowed
            confidence, reason = (
                estimate(Basis.OBSERVED, unhealthy),
                f"its hosts file overrides the address of Service {host}",
            )
        network_changed = workload.recent_rollout and "network" in workload.changed(
            fields.text(pod, "spec", "containers", 0, "name")
        )
        if host or (
            custom_resolver and (unhealthy or (network_changed and measure_failures(case, workload) is not None))
        ):
            yield build_workload_finding(
                Cause.DNS_RESOLUTION_FAILURE,
                workload,
                unhealthy,
                confidence=confidence,
                summary=f"{workload.ref} cannot resolve Service names: {reason}",
                evidence=evidence,
                facts={
                    "host": host,
                    "reason": reason,
                    "remedy": _advise_cluster_dns(workload, pod)
                    if shadowed is None
                    else Remedy(
                        f"Remove {host} from hostAliases in the pod template of {workload.short_ref}.",
                        target=workload.short_ref,
                    ),
                },
            )


def _find_shadowing_alias(case: Case, pod: Object) -> tuple[str, list[Citation]] | None:
    namespace = fields.namespace(pod)
    for n, alias in enumerate(fields.items(pod, "spec", "hostAliases")):
        for host in fields.get_strings(alias, "hostnames"):
            service = case.service_at(Address(host.lower(), None), namespace) if not is_ip(host) else None
            if service is None:
                continue
            valid_ips = {fields.text(service, "spec", "clusterIP")}
            valid_ips |= {fields.text(p, "status", "podIP") for p in case.topology.pods_of(service)}
            if fields.text(alias, "ip") not in valid_ips:
                return fields.name(service), [citing.cite_object(pod, f"spec.hostAliases[{n}]")]
    return None


def _is_cluster_dns_down(case: Case) -> bool:
    """Return True if the cluster DNS has no ready pod, so that both internal and external lookups fail."""
    dns = cluster_dns(case)
    return dns is not None and bool(dns.active_pods) and not dns.ready


def _find_dns_service(case: Case) -> TargetRef:
    """Return the cluster DNS Service, defaulting to the conventional ``kube-dns`` if it was not collected."""
    for service in case.services("kube-system"):
        if {fields.name(service), fields.text(service, "metadata", "labels", "k8s-app")} & {*NAMES}:
            return build_target_ref(service)
    return TargetRef(api_version="v1", kind="Service", namespace="kube-system", name="kube-dns")


def _report_cluster_failure(case: Case, affected: list[_LookupFailures]) -> Finding:
    """Attribute concurrent lookup failures to the cluster DNS, even if its workload was not collected."""
    errors = [c for failures in affected for group in failures.errors.values() for c in group[-1:]]
    citations = [citing.cite_log(c.log, c.line) for c in errors[:4]]
    unresolved = sorted({name for failures in affected for name in failures.errors})
    names = ", ".join(unresolved[:4])
    callers = frozenset(failures.workload.ref for failures in affected)
    dns = cluster_dns(case)
    if _is_cluster_dns_down(case) or _find_coredns_errors(
        case
    ):  # include every unhealthy workload, with or without logs
        callers |= {workload.ref for workload, _ in case.unhealthy_pods if workload is not dns}
    subject = f"{len(affected)} workloads" if len(affected) > 1 else affected[0].workload.ref
    summary = f"{subject} cannot resolve {names}" + (
        "" if _is_cluster_dns_down(case) else f", {_describe_services(len(unresolved))}"
    )
    if dns is None:
        summary += ": the cluster DNS, whose workload was not collected, does not respond"
        facts, service = (
            {"reason": "ClusterDNS", "remedy": "Check the cluster DNS pods in kube-system."},
            _find_dns_service(case),
        )
        return Finding(
            Cause.DNS_RESOLUTION_FAILURE,
            service,
            estimate(Basis.OBSERVED, gaps=1),
            summary,
            tuple(citations),
            facts,
            callers,
        )
    unhealthy = [p for p in dns.pods if not pods.is_ready(p)]
    last = [citations for pod in unhealthy[:1] for citations in quote(case, pod, limit=1, at_least=COMPLAINT)]
    detail = f"; its last error is: {get_message(last[0].value, 300)}" if last else ""
    known_error = known_errors.match_known_error(known_errors.DISTINCTIVE_ERRORS, last[0].value) if last else None
    if known_error is None and (dns_error := next(iter(_find_coredns_errors(case)), None)) is not None:
        known_error, last = dns_error[0], [dns_error[1]]
        detail = f"; it logs: {extract_message(dns_error[1].value, 300, preferred=known_error.match.re)}"
    remedy = (
        known_error.advice
        if known_error is not None
        else {"remedy": f"Check the pods and logs of {dns.ref} to restore DNS."}
    )
    return Finding(
        Cause.DNS_RESOLUTION_FAILURE,
        dns.target,
        estimate(Basis.REPORTED, "lookup errors")
        if unhealthy or not dns.ready or _find_coredns_errors(case)
        else estimate(Basis.INTERPRETED),
        Summary(summary, f"the cluster DNS, {dns.ref}, does not respond{detail}"),
        (citing.cite_object(dns.object, "status.readyReplicas"), *last, *citations),
        {"reason": "ClusterDNS", **remedy},
        frozenset({dns.ref, *(reference(p) for p in unhealthy)}) | callers,
        depends_on=frozenset({dns.ref}),
    )


def _find_upstream_failures(case: Case) -> Iterator[Finding]:
    """Yield a finding if the cluster DNS logs upstream timeouts while workloads fail to resolve external names."""
    affected = {
        w.ref: c
        for w in case.workloads
        for c in case.connection_errors[w.ref]
        if c.is_dns_failure and is_external_host(case, c.address.host)
    }
    for workload in case.workloads if affected else ():
        error_lines = [
            (log, r.line) for log in case.listen_to(workload) for r in log.iter_containing(("plugin/errors",))
        ]
        matches = [
            (log, known_error)
            for log, line in error_lines
            if (known_error := known_errors.match_known_error(_UPSTREAM_ERRORS, line)) is not None
        ]
        if len(matches) >= _MIN_ERRORS:
            log, known_error = matches[-1]
            yield Finding(
                Cause.DNS_RESOLUTION_FAILURE,
                workload.target,
                estimate(Basis.INTERPRETED, gaps=1)
                if case.list_unhealthy_pods(workload)
                else estimate(Basis.REPORTED, "lookup errors"),
                f"{workload.ref} gets no response from {known_error.captured_name}, its upstream resolver for "
                "external names",
                (
                    citing.cite_log(log.log, known_error.match.string),
                    *(citing.cite_log(c.log, c.line) for c in affected.values()),
                ),
                {"reason": "Upstream", **known_error.advice},
                frozenset({workload.ref, *affected}),
            )


_UPSTREAM_ERRORS = [error for error in known_errors.ALL if error.name == "UpstreamSilent"]
_COREDNS_ERRORS = [error for error in known_errors.ALL if error.system == "coredns" and error not in _UPSTREAM_ERRORS]


@cached_per_case
def _find_coredns_errors(case: Case) -> Iterator[tuple[known_errors.KnownErrorMatch, Citation]]:
    """Yield recent known errors in the cluster DNS log that explain why it cannot resolve Services."""
    dns = cluster_dns(case)
    for indexed_log in case.listen_to(dns) if dns is not None else ():
        for line_group in reversed(
            list(indexed_log.iter_containing([text for error in _COREDNS_ERRORS for text in error.phrases.texts]))
        ):
            known_error = known_errors.match_known_error(_COREDNS_ERRORS, line_group.line)
            if (
                known_error is not None
                and not indexed_log.log.previous
                and indexed_log.recency(line_group.last) >= RECENCY_RECENT
            ):
                yield known_error, citing.cite_log(indexed_log.log, line_group.line)


def _find_search_domain_failures(case: Case) -> Iterator[Finding]:
    """Yield findings for failed lookups of external names with cluster search domains appended.

    A name with fewer dots than ``ndots`` (5) is tried with every search domain first, at one query per domain.
    """
    for workload in case.workloads:
        errors: list[LoggedConnectionError] = []
        for error in case.connection_errors[workload.ref]:
            host, suffix, rest = error.address.host.partition(f".{workload.namespace}.svc.")
            if suffix and rest and "." in host and error.is_dns_failure and is_external_host(case, host):
                errors.append(error)
        if len(errors) < _MIN_ERRORS or max(c.at for c in errors) < RECENCY_CURRENT:
            continue
        host = errors[-1].address.host
        yield build_workload_finding(
            Cause.DNS_RESOLUTION_FAILURE,
            workload,
            case.list_unhealthy_pods(workload),
            confidence=estimate(Basis.INTERPRETED, alternatives=1),
            summary=(
                f"{workload.ref} fails to look up external names with the cluster's search domains appended: {host}; "
                "a lower ndots in its dnsConfig, or a trailing dot on the name, avoids those lookups"
            ),
            evidence=[citing.cite_log(c.log, c.line) for c in errors[-3:]],
            facts={"host": host, "reason": "SearchDomains"},
        )


def _find_missing_services(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload that clients look up by name but that has no Service of that name."""
    by_name = {
        (w.namespace, w.name): w for w in case.workloads if is_fully_listed(case.evidence, kinds.SERVICE, w.namespace)
    }
    reported: set[str] = set()
    for caller in case.workloads:
        for error in case.connection_errors[caller.ref]:
            name, _, namespace = error.address.host.partition(".")
            callee = by_name.get((namespace.partition(".")[0] or caller.namespace, name))
            if callee is None or callee is caller or callee.ref in reported or not error.is_dns_failure:
                continue
            if any(case.service_at(a, caller.namespace) for a in (error.address, Address(name, None))):
                continue
            reported.add(callee.ref)
            other_services = [s for s in case.services(callee.namespace) if find_service_backend(case, s) is callee]
            deletion = find_service_deletion(case, callee.namespace, name)
            service_note = f"; Service {fields.name(other_services[0])} selects that workload" if other_services else ""
            deletion_note = f": it was deleted at {deletion[0]:%H:%M} UTC" if deletion is not None else ""
            remedy = advise_creating_service(case, callee, name, deletion[1] if deletion is not None else None)
            if other_services and deletion is None:
                remedy = (
                    f"Create a Service {name} for {callee.short_ref}, or point the clients at "
                    f"{fields.name(other_services[0])}."
                )
            finding = build_workload_finding(
                Cause.DNS_RESOLUTION_FAILURE,
                callee,
                confidence=estimate(Basis.OBSERVED, "lookup errors"),
                summary=f"{caller.ref} looks up {name}, but no Service has that name{deletion_note}{service_note}",
                evidence=[citing.cite_log(error.log, error.line)],
                facts={"host": name, "reason": "ServiceMissing", "remedy": remedy},
                affected=[caller, *other_services[:1]],
            )
            yield (
                replace(finding, object=build_target_ref(other_services[0])) if other_services else finding
            )  # the Service is misnamed

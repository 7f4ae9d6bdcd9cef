"""A name that should resolve does not: at one pod, for one Service, or everywhere.

In the first seconds of a roll-out every name is missing for a moment, and resolvers remember that for up to half a
minute; only who still complains at the end of his log counts.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.analysers.routing.missing_services import deleted, restoring
from incident_agents.diagnosis.analysers.routing.resolvers import unequal
from incident_agents.diagnosis.analysers.routing.service_names import unnamed
from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.finding import Finding, Needs, Question, of_workload
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms import known_errors
from incident_agents.diagnosis.symptoms.failure_rate import failing
from incident_agents.diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_agents.diagnosis.topology.cluster_dns import NAMES, cluster_dns
from incident_agents.diagnosis.topology.external_hosts import is_outside
from incident_agents.diagnosis.topology.stores import behind_service
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields, pods
from incident_commander.evidence.addresses import Address, Complaint, is_ip
from incident_commander.evidence.evidence import reference, target_of
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.transcript import LATELY, NOW
from incident_commander.evidence.structured import message_of
from incident_commander.ports import Object

QUESTION = Question(
    topic="DNS",
    causes={Cause.DNS_RESOLUTION_FAILURE},
    needs=Needs(logs=True),
)

_OFTEN = 3


@dataclass
class _Lost:
    """A workload and the names that it still cannot resolve."""

    workload: Workload
    said: dict[str, list[Complaint]] = field(default_factory=dict)


def analyse(case: Case) -> Iterator[Finding]:
    """One finding for each workload that cannot resolve, for a Service that is missing, and for the cluster's DNS."""
    # What the cluster's DNS logs of names that were not found are questions of others.
    lost = [found for w in case.workloads if w is not cluster_dns(case) and (found := _lost(case, w)).said]
    together = [found for found in lost if not _own_resolver(case, found.workload.living[0])[0]]
    if len(together) > 1 or (together and (_down(case) or _own_trouble(case))):
        yield _everywhere(case, together)
    for found in lost:
        if found not in together:
            yield _at(case, found, alone=len(lost) == 1)
        elif len(together) < 2 and not (_down(case) or _own_trouble(case)):
            yield _unnamed(case, found) or _at(case, found, alone=len(lost) == 1)
    speaking = {found.workload.ref for found in lost}
    yield from _by_spec(case, [w for w in case.workloads if w.living and w.ref not in speaking])
    yield from _missing(case)
    yield from _searched(case)
    yield from _upstream(case)
    yield from unequal(case)


def _lost(case: Case, workload: Workload) -> _Lost:
    found = _Lost(workload)
    for complaint in case.complaints[workload.ref]:
        address = complaint.address
        anything = _down(case) and not is_ip(address.host)
        service = case.service_at(address, workload.namespace)
        if complaint.of_name and (anything or (service is not None and not _deserted(case, workload, service))):
            found.said.setdefault(address.host.split(".")[0], []).append(complaint)
    # An address in such a line is the resolver's: it stands for the name only where none is known.
    found.said = {name: said for name, said in found.said.items() if not name.isdigit()} or found.said
    odd = bool(found.said) and bool(_own_resolver(case, workload.living[0])[0])
    found.said = {name: said for name, said in found.said.items() if _lasts(workload, said, odd=odd)}
    return found


def _deserted(case: Case, asking: Workload, service: Object) -> bool:
    """Whether it has no address for want of a ready pod: a headless one has those of its pods and none of its own."""
    behind = behind_service(case, service)
    headless = fields.text(service, "spec", "clusterIP") == "None"
    return headless and behind is not None and behind is not asking and not behind.ready


def _lasts(workload: Workload, said: list[Complaint], *, odd: bool) -> bool:
    """``odd``: the pod's own settings say why, so that it goes on whenever it asks again."""
    last = max(c.at for c in said)
    broken = any(not pods.ready(p) for p in workload.living)
    if odd and (broken or len(said) >= _OFTEN):
        return True
    return (last >= NOW and len(said) >= _OFTEN) or (broken and last >= NOW)


def _at(case: Case, found: _Lost, *, alone: bool) -> Finding:
    workload, names = found.workload, ", ".join(sorted(found.said)[:4])
    pod = workload.living[0]
    odd, evidence = _own_resolver(case, pod)
    sick = case.sick_of(workload)
    confidence = 92 if odd else 72 if alone else 60
    said = [c for group in found.said.values() for c in group[-2:]]
    ends = any(re.search(rf"{re.escape(c.address.host)}(?:\\{{1,2}}[nr](?=[\"\\\\])|%0[ad])", c.line) for c in said)
    line_end = (
        "; the name that it asks for ends with a line break, which belongs to the value that it is given"
        if ends
        else ""
    )
    return of_workload(
        Cause.DNS_RESOLUTION_FAILURE,
        workload,
        sick,
        confidence=confidence + (4 if sick and not odd else 0),
        summary=f"{workload.ref} cannot resolve {names}, {_which(len(found.said))}{odd}{line_end}",
        evidence=[*evidence, *(citing.of_log(c.log, c.line) for c in said[:3])],
        facts={
            "host": sorted(found.said)[0],
            "reason": odd.strip(": ") or "NameNotResolved",
            "remedy": _NO_LINE_END if ends else _asks_cluster(workload, pod) if odd else "",
        },
        depends_on=[dns.ref] if not odd and (dns := cluster_dns(case)) is not None else [],
    )


_NO_LINE_END = (
    "Write that value again without the line break at its end: echo adds one before base64, echo -n and printf do not; "
    "stringData and kubectl create secret --from-literal need neither."
)


def _unnamed(case: Case, found: _Lost) -> Finding | None:
    """DNS is not at fault where the objects themselves say why the name leads nowhere."""
    said = [complaint for group in found.said.values() for complaint in group]
    why = unnamed(case, found.workload, said)
    if why is None:
        return None
    return Finding(
        cause=Cause.DNS_RESOLUTION_FAILURE,
        object=why.object,
        confidence=88,
        summary=f"{why.words}; {found.workload.ref} asks for {', '.join(sorted(found.said)[:4])}",
        evidence=(why.cited, *(citing.of_log(c.log, c.line) for c in said[-2:])),
        facts={"host": sorted(found.said)[0], "reason": why.reason, "remedy": why.remedy},
        about=frozenset({str(why.object), found.workload.ref}),
    )


def _which(names: int) -> str:
    return "which is a Service here" if names == 1 else "which are Services here"


def _own_resolver(case: Case, pod: Object) -> tuple[str, list[Citation]]:
    """Whether the pod was told to ask somebody else than the cluster's DNS."""
    policy = fields.text(pod, "spec", "dnsPolicy")
    if policy == "None" and set(fields.words(pod, "spec", "dnsConfig", "nameservers")) & _cluster_resolvers(case):
        return "", []
    if policy == "None" or (policy == "Default" and not fields.flag(pod, "spec", "hostNetwork")):
        cited = [citing.of_object(pod, "spec.dnsPolicy")]
        if fields.mapping(pod, "spec", "dnsConfig"):
            cited.append(citing.of_object(pod, "spec.dnsConfig"))
        return f": its dnsPolicy is {policy}", cited
    if policy == "ClusterFirst" and fields.flag(pod, "spec", "hostNetwork"):
        cited = [citing.of_object(pod, "spec.dnsPolicy"), citing.of_object(pod, "spec.hostNetwork")]
        return ": on the node's network dnsPolicy ClusterFirst means the node's resolver", cited
    if set(fields.words(pod, "spec", "dnsConfig", "nameservers")) - _cluster_resolvers(case):
        return ": it has name servers of its own", [citing.of_object(pod, "spec.dnsConfig")]
    return "", []


def _asks_cluster(workload: Workload, pod: Object) -> str:
    """What has the pod ask the cluster's DNS again.

    https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/#pod-s-dns-policy
    """
    host = fields.flag(pod, "spec", "hostNetwork")
    policy = "ClusterFirstWithHostNet" if host else "ClusterFirst"
    if fields.text(pod, "spec", "dnsPolicy") == policy:
        return Remedy(
            f"Take the nameservers out of dnsConfig in the pod template of {workload.short}.", target=workload.short
        )
    why = ": with hostNetwork, ClusterFirst means the resolver of the node" if host else ""
    return Remedy(f"Set dnsPolicy: {policy} in the pod template of {workload.short}{why}.", target=workload.short)


@once
def _cluster_resolvers(case: Case) -> frozenset[str]:
    """The address of the cluster's DNS, and the one that node-local caches have by convention."""
    found = (fields.text(s, "spec", "clusterIP") for s in case.services("kube-system") if fields.name(s) in NAMES)
    return frozenset({"169.254.20.10", *found})


def _by_spec(case: Case, silent: list[Workload]) -> Iterator[Finding]:
    """Nobody's words were kept, but the pod's own: it asks another resolver, or its hosts file names a Service."""
    dns = cluster_dns(case)
    for workload in (w for w in silent if w is not dns):  # which asks others by its nature
        pod = workload.living[0]
        sick = case.sick_of(workload)
        odd, evidence = _own_resolver(case, pod)
        host, confidence, words = "", 62, f"it does not ask the cluster's DNS{odd}"
        if (shadowed := _shadowed(case, pod)) is not None:
            host, evidence = shadowed
            confidence, words = 74 + (10 if sick else 0), f"its hosts file gives Service {host} another address"
        told_so = workload.recent_rollout and "network" in workload.changed(
            fields.text(pod, "spec", "containers", 0, "name")
        )
        if host or (odd and (sick or (told_so and failing(case, workload) is not None))):
            yield of_workload(
                Cause.DNS_RESOLUTION_FAILURE,
                workload,
                sick,
                confidence=confidence,
                summary=f"{workload.ref} does not find Services by name: {words}",
                evidence=evidence,
                facts={
                    "host": host,
                    "reason": words,
                    "remedy": _asks_cluster(workload, pod)
                    if shadowed is None
                    else Remedy(
                        f"Take {host} out of hostAliases in the pod template of {workload.short}.",
                        target=workload.short,
                    ),
                },
            )


def _shadowed(case: Case, pod: Object) -> tuple[str, list[Citation]] | None:
    place = fields.namespace(pod)
    for n, alias in enumerate(fields.items(pod, "spec", "hostAliases")):
        for host in fields.words(alias, "hostnames"):
            service = case.service_at(Address(host.lower(), None), place) if not is_ip(host) else None
            if service is None:
                continue
            real = {fields.text(service, "spec", "clusterIP")}
            real |= {fields.text(p, "status", "podIP") for p in case.topology.pods_of(service)}
            if fields.text(alias, "ip") not in real:
                return fields.name(service), [citing.of_object(pod, f"spec.hostAliases[{n}]")]
    return None


def _down(case: Case) -> bool:
    """Whether the cluster's DNS has no pod that serves: then nobody finds anything, be it a Service or not."""
    dns = cluster_dns(case)
    return dns is not None and bool(dns.living) and not dns.ready


def _dns_service(case: Case) -> TargetRef:
    """The Service of the cluster's DNS; where it was not read, by the name that every distribution gives it."""
    for service in case.services("kube-system"):
        if {fields.name(service), fields.text(service, "metadata", "labels", "k8s-app")} & {*NAMES}:
            return target_of(service)
    return TargetRef(api_version="v1", kind="Service", namespace="kube-system", name="kube-dns")


def _everywhere(case: Case, lost: list[_Lost]) -> Finding:
    """What several suffer at once has one cause, whether or not the cluster's DNS was read."""
    said = [c for found in lost for group in found.said.values() for c in group[-1:]]
    cited = [citing.of_log(c.log, c.line) for c in said[:4]]
    lost_names = sorted({name for found in lost for name in found.said})
    names = ", ".join(lost_names[:4])
    callers = frozenset(found.workload.ref for found in lost)
    dns = cluster_dns(case)
    if _down(case) or _own_trouble(case):  # whoever is not well since, whether or not his log was read
        callers |= {workload.ref for workload, _ in case.sick if workload is not dns}
    who = f"{len(lost)} workloads" if len(lost) > 1 else lost[0].workload.ref
    words = f"{who} cannot resolve {names}" + ("" if _down(case) else f", {_which(len(lost_names))}")
    if dns is None:
        words += ": the cluster's DNS, whose workload was not seen, does not answer them"
        facts, service = (
            {"reason": "ClusterDNS", "remedy": "Look at the cluster's DNS in kube-system."},
            _dns_service(case),
        )
        return Finding(Cause.DNS_RESOLUTION_FAILURE, service, 72, words, tuple(cited), facts, callers)
    sick = [p for p in dns.pods if not pods.ready(p)]
    last = [cited for pod in sick[:1] for cited in quote(case, pod, most=1, at_least=COMPLAINT)]
    why = f"; it ends with: {message_of(last[0].value, 300)}" if last else ""
    known = known_errors.first_of(known_errors.TELLING, last[0].value) if last else None
    if known is None and (own := next(iter(_own_trouble(case)), None)) is not None:
        known, last = own[0], [own[1]]
        why = f"; it says: {gist(own[1].value, 300, about=known.said.re)}"
    remedy = known.advice if known is not None else {"remedy": f"Make {dns.ref} answer again."}
    return Finding(
        Cause.DNS_RESOLUTION_FAILURE,
        dns.target,
        90 if sick or not dns.ready or _own_trouble(case) else 70,
        f"{words}: the cluster's DNS, {dns.ref}, does not answer them{why}",
        (citing.of_object(dns.object, "status.readyReplicas"), *last, *cited),
        {"reason": "ClusterDNS", **remedy},
        frozenset({dns.ref, *(reference(p) for p in sick)}) | callers,
        depends_on=frozenset({dns.ref}),
    )


def _upstream(case: Case) -> Iterator[Finding]:
    """The cluster's DNS says that whom it asks for names outside does not answer, and somebody needs such names."""
    lost = {
        w.ref: c
        for w in case.workloads
        for c in case.complaints[w.ref]
        if c.of_name and is_outside(case, c.address.host)
    }
    for workload in case.workloads if lost else ():
        said = [(log, r.line) for log in case.listen_to(workload) for r in log.holding(("plugin/errors",))]
        told = [(log, known) for log, line in said if (known := known_errors.first_of(_UPSTREAM, line)) is not None]
        if len(told) >= _OFTEN:
            log, known = told[-1]
            yield Finding(
                Cause.DNS_RESOLUTION_FAILURE,
                workload.target,
                _UNHEARD if case.sick_of(workload) else 92,
                f"{workload.ref} gets no answer from {known.named}, which it asks for names outside of the cluster",
                (citing.of_log(log.log, known.said.string), *(citing.of_log(c.log, c.line) for c in lost.values())),
                {"reason": "Upstream", **known.advice},
                frozenset({workload.ref, *lost}),
            )


_UNHEARD = 60
"""Whoever is not well himself may not hear the answer."""
_UPSTREAM = [error for error in known_errors.ALL if error.name == "UpstreamSilent"]
_OWN = [error for error in known_errors.ALL if error.system == "coredns" and error not in _UPSTREAM]


@once
def _own_trouble(case: Case) -> Iterator[tuple[known_errors.Told, Citation]]:
    """Why the cluster's DNS, though it runs, does not know Services, in its own words."""
    dns = cluster_dns(case)
    for listened in case.listen_to(dns) if dns is not None else ():
        for remark in reversed(list(listened.holding([text for error in _OWN for text in error.phrases.texts]))):
            told = known_errors.first_of(_OWN, remark.line)
            if told is not None and not listened.log.previous and listened.recency(remark.last) >= LATELY:
                yield told, citing.of_log(listened.log, remark.line)


def _searched(case: Case) -> Iterator[Finding]:
    """Lookups of outside names with the cluster's search domains behind them time out: each costs as many as there are.

    A name with fewer dots than ``ndots`` (5) is tried with every search domain first.
    """
    for workload in case.workloads:
        late: list[Complaint] = []
        for complaint in case.complaints[workload.ref]:
            host, inside, rest = complaint.address.host.partition(f".{workload.namespace}.svc.")
            if inside and rest and "." in host and complaint.of_name and is_outside(case, host):
                late.append(complaint)
        if len(late) < _OFTEN or max(c.at for c in late) < NOW:
            continue
        host = late[-1].address.host
        yield of_workload(
            Cause.DNS_RESOLUTION_FAILURE,
            workload,
            case.sick_of(workload),
            confidence=56,
            summary=f"{workload.ref} looks up outside names with the search domains of the cluster, in vain: "
            f"{host}; a lower ndots in its dnsConfig, or a dot at the end of the name, spares those lookups",
            evidence=[citing.of_log(c.log, c.line) for c in late[-3:]],
            facts={"host": host, "reason": "SearchDomains"},
        )


def _missing(case: Case) -> Iterator[Finding]:
    """A workload that others look up by name, and that has no Service."""
    by_name = {(w.namespace, w.name): w for w in case.workloads if all_read(case.evidence, kinds.SERVICE, w.namespace)}
    done: set[str] = set()
    for caller in case.workloads:
        for complaint in case.complaints[caller.ref]:
            name, _, place = complaint.address.host.partition(".")
            meant = by_name.get((place.partition(".")[0] or caller.namespace, name))
            if meant is None or meant is caller or meant.ref in done or not complaint.of_name:
                continue
            if any(case.service_at(a, caller.namespace) for a in (complaint.address, Address(name, None))):
                continue
            done.add(meant.ref)
            others = [s for s in case.services(meant.namespace) if behind_service(case, s) is meant]
            gone = deleted(case, meant.namespace, name)
            leads = f"; Service {fields.name(others[0])} leads there" if others else ""
            since = f": it was deleted at {gone[0]:%H:%M} UTC" if gone is not None else ""
            remedy = restoring(case, meant, name, gone[1] if gone is not None else None)
            if others and gone is None:
                remedy = f"Create a Service {name} for {meant.short}, or have callers ask for {fields.name(others[0])}."
            found = of_workload(
                Cause.DNS_RESOLUTION_FAILURE,
                meant,
                confidence=84,
                summary=f"{caller.ref} looks up {name}, but no Service has that name{since}{leads}",
                evidence=[citing.of_log(complaint.log, complaint.line)],
                facts={"host": name, "reason": "ServiceMissing", "remedy": remedy},
                about=[caller, *others[:1]],
            )
            yield replace(found, object=target_of(others[0])) if others else found  # it is the name that is wrong

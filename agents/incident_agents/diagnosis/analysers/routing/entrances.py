"""Nobody serves an Ingress, or a Service gets no load balancer: its controller says why, or there is none.

Controllers: https://kubernetes-sigs.github.io/aws-load-balancer-controller, https://cloud.google.com/kubernetes-engine
(Ingress), https://cloud-provider-azure.sigs.k8s.io, https://metallb.io
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import timedelta

from incident_agents.diagnosis.absence import all_read
from incident_agents.diagnosis.analysers.custom import tools
from incident_agents.diagnosis.analysers.custom.reconcile_errors import logged_about
from incident_agents.diagnosis.analysers.custom.remarks import innermost
from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology.controllers import BALANCER, responsible
from incident_agents.diagnosis.topology.names import passes_on
from incident_agents.diagnosis.topology.stores import behind_service
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.ports import Object

_REFUSED, _UNSERVED, _UNASKED, _MISSED = 82, 74, 62, 44
"""Its controller complains; nobody serves it since it was made, lately; it never was, and is a gateway's that nobody
reaches; or nobody has missed it."""
_PATIENCE, _NEW = timedelta(minutes=5), timedelta(days=3)
_COMPLAINTS = re.compile(
    r"SyncLoadBalancerFailed|Failed(Build|Deploy)Model|Failed\w*|Sync|Translate|AllocationFailed|Rejected|BadConfig|"
    r"\w*Error|Unhealthy\w*|UpdateLoadBalancerFailed"
)
"""Reasons of warnings about entrances."""


def unserved(case: Case) -> Iterator[Finding]:
    """One finding for each Ingress and each Service of type LoadBalancer."""
    for service in case.evidence.of(kinds.SERVICE):
        if fields.text(service, "spec", "type") == "LoadBalancer" and (found := _balancer(case, service)) is not None:
            yield found
    for ingress in case.evidence.of(kinds.INGRESS):
        if (found := _ingress(case, ingress)) is not None:
            yield found


def _served(obj: Object) -> bool:
    return bool(fields.items(obj, "status", "loadBalancer", "ingress"))


def _said(case: Case, obj: Object) -> tuple[str, Citation] | None:
    """What its controller cannot do, by its log, else by its warnings."""
    for one in logged_about(case, obj):
        return innermost(one.error), one.cited
    for event in case.events(obj):
        if event.get("type") == "Warning" and _COMPLAINTS.fullmatch(fields.text(event, "reason")):
            return innermost(fields.text(event, "message")), citing.of_event(event)
    return None


def _balancer(case: Case, service: Object) -> Finding | None:
    for cause in (_announced_nowhere, _without_pool, _unannounced, _behind_excluded):
        if (found := cause(case, service)) is not None:
            return found
    said = _said(case, service)
    made = fields.created(service)
    waits = "loadBalancer" in fields.mapping(service, "status") and made is not None and case.now - made > _PATIENCE
    if said is None and (_served(service) or not waits):
        return None
    name = fields.name(service)
    if said is not None:
        helps = tools.advice("LoadBalancer", service, said[0]) or {"remedy": f"Mend what its message says: {said[0]}"}
        return _finding(case, service, f"gets no load balancer as it is wanted: {said[0]}", _REFUSED, [said[1]], helps)
    remedy = Remedy(
        explanation="Nothing here makes load balancers:",
        action="install one (MetalLB on own machines, else the cloud's controller), or set type "
        f"NodePort for Service {name}.",
    )
    sure = (
        _UNSERVED if made is not None and case.now - made <= _NEW else _UNASKED if _unasked(case, service) else _MISSED
    )
    if case.evidence.pasted and case.sick:
        sure = _MISSED  # many clusters have nobody who makes any: what does not run was meant
    if makers := responsible(case, fields.text(service, "spec", "loadBalancerClass") or BALANCER):
        remedy = f"See why {makers[0].ref} passes it over: its log, its rights, and spec.loadBalancerClass of {name}."
    cited = citing.of_object(service, "status.loadBalancer")
    return _finding(
        case, service, "waits for a load balancer, and no controller says a word", sure, [cited], {"remedy": remedy}
    )


def _unasked(case: Case, service: Object) -> bool:
    """Whether a gateway with routes, that writes a log, has had no request: others are reached by a port of nodes."""
    behind = behind_service(case, service)
    if behind is None or not passes_on(behind) or not case.evidence.of(kinds.INGRESS):
        return False
    heard = list(case.listen_to(behind))
    return bool(heard) and not any(any(one.holding(_REQUESTS)) for one in heard)


_REQUESTS = ('"get ', '"post ', "http/1.1", "http/2")


_EXCLUDED = "node.kubernetes.io/exclude-from-external-load-balancers"
"""kubeadm sets it on control planes, and MetalLB heeds it:
https://metallb.io/troubleshooting/#metallb-is-not-advertising-my-service-from-my-control-plane-nodes-or-from-my-single-node-cluster"""


def _without_pool(case: Case, service: Object) -> Finding | None:
    """MetalLB runs, and nobody has given it addresses: https://metallb.io/configuration/"""
    maker = next((w for w in case.workloads if "metallb/controller" in w.image), None)
    pools = any(objects for name, objects in case.evidence.objects.items() if name.startswith("ipaddresspools."))
    if maker is None or _served(service) or pools:
        return None
    here = (c for c in case.evidence.of(kinds.CONFIG_MAP) if fields.namespace(c) == maker.namespace)
    old = next((c for c in here if fields.name(c) == _OLD_CONFIGURATION), None)
    if old is None:
        return None
    helps = {
        "remedy": (
            f"Create an IPAddressPool in {maker.namespace} with the addresses of that ConfigMap, and an "
            "L2Advertisement or BGPAdvertisement for it."
        ),
        "avoid": "an address written at the Service: nobody would announce it",
    }
    words = (
        f"waits for an address, and MetalLB has no IPAddressPool: ConfigMap {fields.name(old)}, which has the "
        "addresses, is not read since its version 0.13"
    )
    return _finding(case, service, words, _REFUSED, [citing.of_object(old, "data")], helps)


def _unannounced(case: Case, service: Object) -> Finding | None:
    """MetalLB gave it an address, and was never told to announce any: https://metallb.io/configuration/"""
    named = {
        name.partition(".")[0] for name, objects in case.evidence.objects.items() if objects and "metallb.io" in name
    }
    if not _served(service) or "ipaddresspools" not in named or named & {"l2advertisements", "bgpadvertisements"}:
        return None
    pool = next(
        o for name, objects in case.evidence.objects.items() if name.startswith("ipaddresspools.") for o in objects
    )
    helps = {
        "remedy": (
            f"Create an L2Advertisement in {fields.namespace(pool)} that names IPAddressPool {fields.name(pool)} (or a "
            "BGPAdvertisement, with routers that speak BGP)."
        ),
        "avoid": "another address: none is announced",
    }
    words = "has an address that nobody announces: there is no L2Advertisement and no BGPAdvertisement"
    return _finding(case, service, words, _REFUSED, [citing.of_object(pool, "spec.addresses")], helps)


_OLD_CONFIGURATION = "config"
"""https://metallb.io/release-notes/#version-0-13-2"""


def _behind_excluded(case: Case, service: Object) -> Finding | None:
    """With externalTrafficPolicy Local only nodes with a pod count, and load balancers leave out all that have one."""
    if fields.text(service, "spec", "externalTrafficPolicy") != "Local":
        return None
    behind = behind_service(case, service)
    names = {fields.text(pod, "spec", "nodeName") for pod in (behind.ready if behind is not None else ())}
    nodes = [node for node in case.evidence.of(kinds.NODE) if fields.name(node) in names]
    if behind is None or not nodes or not all(_EXCLUDED in fields.strings(n, "metadata", "labels") for n in nodes):
        return None
    words = (
        f"is reached by nobody: its pods run only on nodes that load balancers leave out ({fields.name(nodes[0])}): "
        "with externalTrafficPolicy Local no other node leads there"
    )
    helps = {
        "remedy": (
            Remedy(
                f"Move the pods of {behind.short} to the other nodes: cordon the old ones, then "
                f"kubectl rollout restart {behind.kind.lower()}/{behind.name} -n {behind.namespace}",
                target=behind.short,
            )
        ),
        "avoid": "draining on: the last pods go with it",
    }
    return _finding(case, service, words, _REFUSED, [citing.of_object(nodes[0], "metadata.labels")], helps)


def _announced_nowhere(case: Case, service: Object) -> Finding | None:
    """Where MetalLB gave it an address that no node may announce."""
    speaks = next((w for w in case.workloads if w.kind == "DaemonSet" and "metallb/speaker" in w.image), None)
    nodes = case.evidence.of(kinds.NODE)
    shut = [n for n in nodes if _EXCLUDED in fields.strings(n, "metadata", "labels")]
    if speaks is None or not _served(service) or len(shut) < len(nodes) or not nodes:
        return None
    if "ignore-exclude-lb" in str(speaks.object.get("spec")):
        return None
    node = fields.name(nodes[0])
    helps = {
        "remedy": (
            f"Take the label off the nodes that may announce it: kubectl label node {node} {_EXCLUDED}-, or set "
            "speaker.ignoreExcludeLB of MetalLB's chart."
        ),
        "avoid": "another address: that one would not be announced either",
    }
    words = f"has an address that nobody announces: all nodes have the label {_EXCLUDED}"
    return _finding(case, service, words, _REFUSED, [citing.of_object(nodes[0], "metadata.labels")], helps)


def _ingress(case: Case, ingress: Object) -> Finding | None:
    if (said := _said(case, ingress)) is not None and _is_solver(ingress):
        return _refused_solver(case, ingress, *said)
    if said is not None:
        helps = tools.advice("Ingress", ingress, said[0]) or {"remedy": f"Mend what its message says: {said[0]}"}
        return _finding(case, ingress, f"is not served as it is written: {said[0]}", _REFUSED, [said[1]], helps)
    if (refused := _refused_annotation(case, ingress)) is not None:
        return refused
    classes = {fields.name(one): one for one in case.evidence.of(kinds.INGRESS_CLASS)}
    wanted = fields.text(ingress, "spec", "ingressClassName")
    noted = fields.strings(ingress, "metadata", "annotations").get("kubernetes.io/ingress.class", "")
    made = fields.created(ingress)
    ignored = _ignored(case, ingress) if not wanted and not noted else None
    if ignored is None and (
        _served(ingress)
        or not all_read(case.evidence, kinds.INGRESS_CLASS)
        or wanted in classes
        or (noted and (noted in classes or _has_controller(case, noted)))
    ):
        return None
    if not ignored and not wanted and not noted and (not classes or any(map(_is_default, classes.values()))):
        return None  # without any class, controllers may take those that name none
    known = ", ".join(sorted(classes)[:3])
    words = f"it names the ingress class {wanted or noted}, which does not exist"
    if not wanted and not noted:
        words = "it names no ingress class, and none is the default"
    evidence = [
        citing.of_object(ingress, "spec"),
        *(citing.of_object(c, "spec.controller") for c in [*classes.values()][:2]),
    ]
    if _is_solver(ingress):
        return _solver(case, ingress, words, known, evidence)
    sure = _IGNORED if ignored else _UNSERVED if made is None or case.now - made <= _NEW else _MISSED
    evidence += [ignored] if ignored else []
    remedy = Remedy(
        f"Name a class that exists ({known}) in spec.ingressClassName of Ingress {fields.name(ingress)}.",
        target=f"Ingress/{fields.name(ingress)}",
    )
    if not all_read(case.evidence, kinds.INGRESS_CLASS):
        words = "it names no ingress class that its controller serves"
        remedy = Remedy(
            f"Set spec.ingressClassName of Ingress {fields.name(ingress)} to the class of that "
            "controller: kubectl get ingressclass shows its name.",
            target=f"Ingress/{fields.name(ingress)}",
        )
    elif not classes:
        words = "there is no ingress class, so that no controller seems to run"
        remedy = (
            "Install an ingress controller (Traefik, a cloud's own, or one for the Gateway API), with its IngressClass."
        )
    helps = {"remedy": remedy}
    return _finding(case, ingress, f"is served by nobody: {words}", sure, evidence, helps)


def _ignored(case: Case, ingress: Object) -> Citation | None:
    """Where its controller says so, though it once served it and its status still has the address."""
    own = f'ingress="{fields.namespace(ingress)}/{fields.name(ingress)}"'
    for workload in case.workloads:
        for listened in case.listen_to(workload):
            for remark in listened.holding(("ignoring ingress because",)):
                if own in remark.line:
                    return citing.of_log(listened.log, remark.line)
    return None


_RISKY = re.compile(r"annotation group (?P<group>\w{1,60}) contains risky annotation")
"""ingress-nginx, of an Ingress that it leaves out, and does not name:
https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations-risk/"""
_NOBODYS = "[upstream-default-backend]"
"""In its access log: a request for which it knows no Ingress."""


def _refused_annotation(case: Case, ingress: Object) -> Finding | None:
    """Its controller said at the start, or whenever the Ingress was changed, that an annotation is too risky for it."""
    noted = [key.rpartition("/")[2].replace("-", "") for key in fields.strings(ingress, "metadata", "annotations")]
    for workload in case.workloads if noted else ():
        for listened in case.listen_to(workload):
            for remark in listened.holding(("contains risky annotation",)):
                found = _RISKY.search(remark.line)
                if found is None or listened.log.previous or found["group"].lower() not in noted:
                    continue
                missed = any(r.count >= _OFTEN for r in listened.holding((_NOBODYS,)))
                group = re.sub(r"(?<!^)(?=[A-Z])", "-", found["group"]).lower()
                helps = {
                    "remedy": (
                        f"Do without the annotation {group} (headers: custom-headers), or, if you trust all who "
                        "write Ingresses, set annotations-risk-level: Critical in the ConfigMap of ingress-nginx."
                    ),
                    "avoid": "a restart of what is behind it: it is not asked",
                }
                words = (
                    f"is ignored by {workload.ref}: its annotation {group} counts as too risky (annotations-risk-level)"
                )
                cited = citing.of_log(listened.log, remark.line)
                return _finding(case, ingress, words, _IGNORED if missed else _MISSED, [cited], helps)
    return None


_IGNORED, _OFTEN = 92, 3


_SOLVER = "acme.cert-manager.io/http01-solver"


def _is_solver(ingress: Object) -> bool:
    return fields.strings(ingress, "metadata", "labels").get(_SOLVER) == "true"


def _refused_solver(case: Case, ingress: Object, words: str, cited: Citation) -> Finding:
    """Its controller takes no second Ingress for a host: https://cert-manager.io/docs/usage/ingress/#supported-annotations"""
    hosts = {fields.text(rule, "host") for rule in fields.items(ingress, "spec", "rules")}
    asked = [
        o
        for o in resources(case).values()
        if hosts & {fields.text(o, "spec", "dnsName"), *fields.words(o, "spec", "dnsNames")}
    ]
    host = next(iter(sorted(hosts)), "")
    return of_object(
        Cause.TLS_CERTIFICATE_INVALID,
        ingress,
        confidence=96,
        summary=(
            f"the certificate of {host} is not issued, since the ingress controller rejects the second Ingress for that"
            f" host, which answers the challenge: {words}"
        ),
        evidence=[cited],
        facts={
            "host": host,
            "problem": "Expired",
            "remedy": (
                f"Have cert-manager use the Ingress of {host} itself: annotation"
                ' acme.cert-manager.io/http01-edit-in-place: "true"; or prove the host by DNS-01.'
            ),
        },
        about=asked,
    )


def _is_default(one: Object) -> bool:
    return fields.strings(one, "metadata", "annotations").get("ingressclass.kubernetes.io/is-default-class") == "true"


def _has_controller(case: Case, name: str) -> bool:
    """Whether somebody runs that serves a class by its name alone, as all did before there were IngressClasses."""
    return any(
        name in w.image.rsplit(":", 1)[0] or f"ingress-class={name}" in str(w.object.get("spec"))
        for w in case.workloads
    )


def _solver(case: Case, ingress: Object, words: str, known: str, evidence: list[Citation]) -> Finding:
    """Made by cert-manager, which answers a challenge there: who issues the certificate names the class.

    https://cert-manager.io/docs/configuration/acme/http01/#ingressclassname
    """
    hosts = {fields.text(rule, "host") for rule in fields.items(ingress, "spec", "rules")}
    asked = [
        one
        for one in resources(case).values()
        if fields.text(one, "kind") == "Challenge" and fields.text(one, "spec", "dnsName") in hosts
    ]
    named = [tuple(fields.text(one, "spec", "issuerRef", part) for part in ("kind", "name")) for one in asked]
    issuers = (o for o in resources(case).values() if (fields.text(o, "kind"), fields.name(o)) in named)
    issuer = next(issuers, ingress)
    where = (
        f"{fields.text(issuer, 'kind')} {fields.name(issuer)}"
        if issuer is not ingress
        else "its Issuer or ClusterIssuer"
    )
    host = next(iter(sorted(hosts)), "")
    return of_object(
        Cause.TLS_CERTIFICATE_INVALID,
        issuer,
        confidence=96,
        summary=(
            f"the certificate of {host} is not issued, since nobody serves the Ingress that answers the "
            f"challenge: {words}"
        ),
        evidence=evidence,
        facts={
            "host": host,
            "problem": "Expired",
            "remedy": (
                f"Name a class that exists ({known}) in {where}: spec.acme.solvers[].http01.ingress.ingressClassName."
            ),
        },
        about=[ingress, *asked],
    )


def _finding(
    case: Case, obj: Object, words: str, confidence: int, evidence: list[Citation], helps: dict[str, str]
) -> Finding:
    kind = fields.text(obj, "kind")
    return of_object(
        Cause.GATEWAY_MISROUTED,
        obj,
        confidence=confidence,
        summary=f"{kind} {fields.name(obj)} {words}",
        evidence=evidence,
        facts={"route": fields.name(obj), **helps},
        about=[behind_service(case, obj)] if kind == "Service" else (),
    )

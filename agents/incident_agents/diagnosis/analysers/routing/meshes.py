"""The mesh keeps a caller out that has no part in it: pods behind a sidecar take mutual TLS only.

The narrowest PeerAuthentication counts, of the pods, of their namespace, or of the mesh:
https://istio.io/latest/docs/reference/config/security/peer_authentication/
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.explained_alerts import unexplained
from incident_agents.diagnosis.symptoms.suffering import suffers
from incident_agents.diagnosis.topology.sidecars import meshed
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.logs.transcript import LATELY
from incident_commander.evidence.owners import selects
from incident_commander.ports import Object

_ROOT = "istio-system"
_CLOSED = phrases("ConnectionReset", "ConnectionLost", "HandshakeFailed")
_REFUSED = "filter_chain_not_found"
"""What a sidecar notes of a connection that speaks plainly where only mutual TLS is taken:
https://istio.io/latest/docs/ops/common-problems/network-issues/"""
_PEER = re.compile(r"(?P<ip>(?:\d{1,3}\.){3}\d{1,3}):\d{1,5}")
_SURE, _UNFELT = 92, 44


def kept_out(case: Case) -> Iterator[Finding]:
    """One finding for each caller without a sidecar and each workload that refuses it.

    Who only scrapes metrics may be refused for years, and nobody misses them.
    """
    for workload in (w for w in case.workloads if meshed(w)):
        complaining = _by_callers(case, workload)
        for caller, said in {**_by_sidecar(case, workload), **complaining}.values():
            policy = _strict(case, workload)
            if policy is not None:
                missed = caller.ref in complaining or bool(unexplained(case)) or suffers(case, caller)
                yield _finding(policy, caller, workload, said, _SURE if missed else _UNFELT)


def _by_callers(case: Case, workload: Workload) -> dict[str, tuple[Workload, Citation]]:
    """Who says that its connections to the workload are closed."""
    return {
        caller.ref: (caller, citing.of_log(complaint.log, complaint.line))
        for service in case.services(workload.namespace)
        if case.is_behind(workload, service)
        for caller, complaint in case.complaints_about.get(reference(service), ())
        if not meshed(caller) and _CLOSED.search(complaint.line)
    }


def _by_sidecar(case: Case, workload: Workload) -> dict[str, tuple[Workload, Citation]]:
    """Whom its own sidecar has turned away."""
    found = {}
    for listened in case.listen_to(workload):
        for remark in listened.holding((_REFUSED,)):
            peers = (_by_address(case).get(m["ip"]) for m in _PEER.finditer(remark.line))
            caller = next((w for w in peers if w is not None and w is not workload), None)
            if caller is not None and not meshed(caller) and listened.recency(remark.last) >= LATELY:
                found[caller.ref] = (caller, citing.of_log(listened.log, remark.line))
    return found


@once
def _by_address(case: Case) -> dict[str, Workload]:
    return {ip: w for w in case.workloads for pod in w.living if (ip := fields.text(pod, "status", "podIP"))}


def _strict(case: Case, workload: Workload) -> Object | None:
    """The rule that has its pods take mutual TLS only."""
    rules = [o for o in resources(case).values() if fields.text(o, "kind") == "PeerAuthentication"]
    ranked: list[tuple[int, Object]] = []
    for rule in rules:
        wanted, place = fields.strings(rule, "spec", "selector", "matchLabels"), fields.namespace(rule)
        if wanted and place == workload.namespace and selects(wanted, workload.labels):
            ranked.append((0, rule))
        elif not wanted and place in (workload.namespace, _ROOT):
            ranked.append((1 if place == workload.namespace else 2, rule))
    modes = ((fields.text(rule, "spec", "mtls", "mode"), rule) for _, rule in sorted(ranked, key=lambda pair: pair[0]))
    found = next((pair for pair in modes if pair[0] not in ("", "UNSET")), None)
    return found[1] if found is not None and found[0] == "STRICT" else None


def _finding(policy: Object, caller: Workload, workload: Workload, said: Citation, confidence: int) -> Finding:
    name, place = fields.name(policy), fields.namespace(policy)
    return of_object(
        Cause.NETWORK_POLICY_BLOCKS,
        policy,
        confidence=confidence,
        summary=f"{workload.ref} takes mutual TLS only (PeerAuthentication {place}/{name} is STRICT), and {caller.ref} "
        "has no sidecar that speaks it",
        evidence=(citing.of_object(policy, "spec.mtls.mode"), said),
        facts={
            "networkPolicy": name,
            "direction": "Ingress",
            "dependency": workload.name,
            "dependent": caller.short,
            "remedy": Remedy(
                f"Give {caller.short} a sidecar (label istio-injection=enabled on its "
                "namespace, then restart it), or set mode PERMISSIVE in PeerAuthentication "
                f"{name} until it has one.",
                target=caller.short,
            ),
            "avoid": "longer time-outs, or a restart of either",
        },
        about=[caller, workload],
    )

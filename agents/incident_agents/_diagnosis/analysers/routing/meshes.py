"""Strict mutual TLS rejects a client that is outside the mesh.

The most specific PeerAuthentication applies (workload, then namespace, then mesh):
https://istio.io/latest/docs/reference/config/security/peer_authentication/
"""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.explained_alerts import find_unexplained_alerts
from incident_agents._diagnosis.symptoms.impact import is_affected
from incident_agents._diagnosis.topology.endpoints import index_by_pod_ip
from incident_agents._diagnosis.topology.sidecars import has_istio_sidecar
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_ROOT_NAMESPACE = "istio-system"
_CLOSED = get_phrases("ConnectionReset", "ConnectionLost", "HandshakeFailed")
_PLAINTEXT_REJECTED = "filter_chain_not_found"
"""The sidecar's log entry for a plaintext connection to a port that requires mutual TLS:
https://istio.io/latest/docs/ops/common-problems/network-issues/"""
_PEER = re.compile(r"(?P<ip>(?:\d{1,3}\.){3}\d{1,3}):\d{1,5}")


def find_strict_mtls_rejections(case: Case) -> Iterator[Finding]:
    """Yield a finding per client without a sidecar and workload that rejects it.

    Confidence is low without visible impact, because a metrics scraper may be rejected for years unnoticed.
    """
    for workload in (w for w in case.workloads if has_istio_sidecar(w)):
        failing_clients = _find_clients_logging_resets(case, workload)
        for caller, citation in {**_find_clients_rejected_by_sidecar(case, workload), **failing_clients}.values():
            policy = _find_strict_policy(case, workload)
            if policy is not None:
                has_impact = (
                    caller.ref in failing_clients or bool(find_unexplained_alerts(case)) or is_affected(case, caller)
                )
                yield _build_finding(
                    policy, caller, workload, citation, estimate(Basis.REPORTED, citation, impact=has_impact)
                )


def _find_clients_logging_resets(case: Case, workload: Workload) -> dict[str, tuple[Workload, Citation]]:
    """Return the clients outside the mesh that log closed connections to the workload."""
    return {
        caller.ref: (caller, citing.cite_log(error.log, error.line))
        for service in case.services(workload.namespace)
        if case.is_behind(workload, service)
        for caller, error in case.connection_errors_by_service.get(reference(service), ())
        if not has_istio_sidecar(caller) and _CLOSED.search(error.line)
    }


def _find_clients_rejected_by_sidecar(case: Case, workload: Workload) -> dict[str, tuple[Workload, Citation]]:
    """Return the clients outside the mesh that the workload's sidecar recently rejected."""
    clients = {}
    for indexed_log in case.listen_to(workload):
        for line_group in indexed_log.iter_containing((_PLAINTEXT_REJECTED,)):
            peers = (index_by_pod_ip(case).get(m["ip"]) for m in _PEER.finditer(line_group.line))
            caller = next((w for w in peers if w is not None and w is not workload), None)
            if (
                caller is not None
                and not has_istio_sidecar(caller)
                and indexed_log.recency(line_group.last) >= RECENCY_RECENT
            ):
                clients[caller.ref] = (caller, citing.cite_log(indexed_log.log, line_group.line))
    return clients


def _find_strict_policy(case: Case, workload: Workload) -> Object | None:
    """Return the workload's effective PeerAuthentication if its mode is STRICT."""
    rules = [o for o in get_resources(case).values() if fields.text(o, "kind") == "PeerAuthentication"]
    ranked: list[tuple[int, Object]] = []
    for rule in rules:
        selector, namespace = fields.strings(rule, "spec", "selector", "matchLabels"), fields.namespace(rule)
        if selector and namespace == workload.namespace and selects(selector, workload.labels):
            ranked.append((0, rule))
        elif not selector and namespace in (workload.namespace, _ROOT_NAMESPACE):
            ranked.append((1 if namespace == workload.namespace else 2, rule))
    modes = ((fields.text(rule, "spec", "mtls", "mode"), rule) for _, rule in sorted(ranked, key=lambda pair: pair[0]))
    effective = next((pair for pair in modes if pair[0] not in ("", "UNSET")), None)
    return effective[1] if effective is not None and effective[0] == "STRICT" else None


def _build_finding(
    policy: Object, caller: Workload, workload: Workload, citation: Citation, confidence: int
) -> Finding:
    """Build the finding for a client without a sidecar that calls a workload requiring mutual TLS."""
    name, namespace = fields.name(policy), fields.namespace(policy)
    return build_object_finding(
        Cause.NETWORK_POLICY_BLOCKS,
        policy,
        confidence=confidence,
        summary=(
            f"{workload.ref} requires mutual TLS (PeerAuthentication {namespace}/{name} is STRICT), but {caller.ref} "
            "has "
            "no sidecar"
        ),
        evidence=(citing.cite_object(policy, "spec.mtls.mode"), citation),
        facts={
            "networkPolicy": name,
            "direction": "Ingress",
            "dependency": workload.name,
            "dependent": caller.short_ref,
            "remedy": Remedy(
                f"Give {caller.short_ref} a sidecar (label istio-injection=enabled on its "
                "namespace, then restart it), or set mode PERMISSIVE in PeerAuthentication "
                f"{name} until it has one.",
                target=caller.short_ref,
            ),
            "avoid": "raising timeouts, or restarting the client or the server",
        },
        affected=[caller, workload],
    )

"""Cilium or Calico network policies that were created shortly before connections began to fail.

https://docs.cilium.io/en/stable/security/policy/language/ and
https://docs.tigera.io/calico/latest/reference/resources/globalnetworkpolicy
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.topology import endpoints
from incident_agents._diagnosis.topology.endpoints import is_api_server
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_POLICY_KINDS = re.compile(r"Cilium(Clusterwide)?NetworkPolicy|GlobalNetworkPolicy|NetworkPolicy")
_DROPPED = get_phrases("Timeout", "NetworkUnreachable")
_MAX_POLICY_AGE = timedelta(days=1)
_NAMESPACE_LABEL = "io.kubernetes.pod.namespace"
_EQUALITY = re.compile(r"(?P<key>[\w./-]+)\s*==\s*['\"](?P<value>[^'\"]*)['\"]")
"""An equality term in a Calico selector such as ``app == 'db' && tier == 'data'``. ``all()`` has none."""


def find_cni_policy_drops(case: Case) -> Iterator[Finding]:
    """Yield a finding per new policy, client and healthy Service that the client cannot reach."""
    recent = [policy for policy in get_resources(case).values() if _is_new(case, policy)]
    for service in case.evidence.list_objects(kinds.SERVICE) if recent else ():
        backend_pods = case.topology.pods_of(service)
        if not backend_pods or not endpoints.count_ready_endpoints(case, service):
            continue
        labels = fields.strings(backend_pods[0], "metadata", "labels")
        for caller, error in case.connection_errors_by_service.get(reference(service), ()):
            if not _DROPPED.search(error.line):
                continue
            citation = citing.cite_log(error.log, error.line)
            for policy in recent:
                restricts_ingress = _restricts_direction(policy, "ingress") and _selects_pod(
                    policy, labels, fields.namespace(service)
                )
                restricts_egress = _restricts_direction(policy, "egress") and _selects_pod(
                    policy, caller.labels, caller.namespace
                )
                if restricts_ingress or restricts_egress:
                    description = f"Service {fields.name(service)}, whose pods are healthy but unreachable"
                    finding = _build_finding(
                        policy,
                        "Ingress" if restricts_ingress else "Egress",
                        caller,
                        fields.name(service),
                        description,
                        citation,
                    )
                    yield replace(finding, affected=finding.affected | {reference(service)})
    yield from _find_api_server_drops(case, [policy for policy in recent if _restricts_direction(policy, "egress")])


def _find_api_server_drops(case: Case, recent: Sequence[Object]) -> Iterator[Finding]:
    """Yield findings for new egress policies that select a client that cannot reach the API server."""
    for caller in case.workloads if recent else ():
        errors = (c for c in case.connection_errors[caller.ref] if is_api_server(c.address) and _DROPPED.search(c.line))
        error = next(errors, None)
        for policy in recent if error is not None else ():
            if error is not None and _selects_pod(policy, caller.labels, caller.namespace):
                citation = citing.cite_log(error.log, error.line)
                yield _build_finding(
                    policy,
                    "Egress",
                    caller,
                    "the API server",
                    "the API server, which other clients can reach",
                    citation,
                )


def _is_new(case: Case, policy: Object) -> bool:
    created_at = fields.created(policy)
    return (
        _POLICY_KINDS.fullmatch(fields.text(policy, "kind")) is not None
        and created_at is not None
        and case.now - created_at < _MAX_POLICY_AGE
    )


def _restricts_direction(policy: Object, direction: str) -> bool:
    """Return True if the policy covers the direction, in which case traffic that it does not allow is dropped."""
    types = [word.lower() for word in fields.get_strings(policy, "spec", "types")]
    spec = fields.mapping(policy, "spec")
    return direction in types if types else direction in spec or f"{direction}Deny" in spec


def _selects_pod(policy: Object, labels: dict[str, str], namespace: str) -> bool:
    """Return True if a Calico or Cilium policy selects a pod with these labels."""
    if fields.namespace(policy) not in ("", namespace):
        return False
    calico_selector = fields.text(policy, "spec", "selector")
    if calico_selector:
        return all(labels.get(pair["key"]) == pair["value"] for pair in _EQUALITY.finditer(calico_selector))
    match_labels = fields.strings(policy, "spec", "endpointSelector", "matchLabels")
    pod_labels = {**labels, _NAMESPACE_LABEL: namespace}
    if not all(pod_labels.get(key.removeprefix("k8s:")) == value for key, value in match_labels.items()):
        return False
    return all(
        _matches_expression(expression, pod_labels)
        for expression in fields.items(policy, "spec", "endpointSelector", "matchExpressions")
    )


def _matches_expression(expression: Object, labels: dict[str, str]) -> bool:
    """Evaluate a set-based label requirement.

    https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#set-based-requirement
    """
    value = labels.get(fields.text(expression, "key").removeprefix("k8s:"))
    is_listed = value in fields.get_strings(expression, "values")
    return {"In": is_listed, "NotIn": not is_listed, "Exists": value is not None}.get(
        fields.text(expression, "operator"), value is None
    )


def _build_finding(
    policy: Object, direction: str, caller: Workload, dependency: str, description: str, citation: Citation
) -> Finding:
    """Build the finding for a new Calico or Cilium policy that blocks a connection."""
    kind, name = fields.text(policy, "kind"), fields.name(policy)
    # A deny rule also enables default deny for everything that no other policy allows.
    deny_only = direction.lower() not in fields.mapping(policy, "spec") and kind.startswith("Cilium")
    remedy = Remedy(
        f"Allow that connection and its port in {kind} {name}, or revert the policy until it is corrected.",
        target=f"{kind}/{name}",
    )
    if deny_only:
        remedy = Remedy(
            f"Set enableDefaultDeny: {{{direction.lower()}: false}} in {kind} {name}. Otherwise it drops all traffic "
            "that no other policy allows.",
            target=f"{kind}/{name}",
        )
    return build_object_finding(
        Cause.NETWORK_POLICY_BLOCKS,
        policy,
        confidence=estimate(Basis.OBSERVED, timing=True),
        summary=f"the new {kind} {name} restricts {direction.lower()} between {caller.ref} and {description}",
        evidence=(
            citing.cite_object(policy, "spec"),
            citing.cite_object(policy, "metadata.creationTimestamp"),
            citation,
        ),
        facts={
            "networkPolicy": name,
            "direction": direction,
            "dependency": dependency,
            "dependent": caller.short_ref,
            "remedy": remedy,
        },
        affected=[caller],
    )

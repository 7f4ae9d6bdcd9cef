"""A service mesh authorization policy denies requests, explicitly or by default.

Once an ALLOW policy selects a workload, requests that match no ALLOW policy are denied. A policy without rules allows
nothing: https://istio.io/latest/docs/reference/config/security/authorization-policy/
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.custom_resources.relations import get_resources
from incident_agents._diagnosis.finding import Finding, build_object_finding, build_workload_finding
from incident_agents._diagnosis.symptoms.impact import is_affected
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import selects
from incident_commander._facts.logs.addresses import parse_hosts
from incident_commander._facts.logs.matcher import Phrase, Phrases
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_DENIED = Phrases(
    Phrase(pattern)
    for pattern in (
        "RBAC: access denied",  # Envoy
        r'rbac_access_denied_matched_policy\[(?P<policy>[^\s"]{1,200})\]',
        r"linkerd_app_inbound::policy.{0,200}\b(?:request|connection) denied",
        r"\bunauthorized (?:request on route|connection)\b",
        "policy denied",  # Cilium
    )
)
_POLICY_KINDS = re.compile(
    r"AuthorizationPolicy|ServerAuthorization|(Mesh)?TrafficPermission|ServiceIntentions|Cilium(Clusterwide)?NetworkPolicy"
)
"""The authorization policy kinds of Istio, Linkerd, Kuma, Consul and Cilium."""
_ROOT_NAMESPACES = ("istio-system", "kuma-system", "linkerd", "consul", "")
"""Namespaces of mesh-wide policies. The empty string matches cluster-scoped policies."""
_DENY_POLICY_NAME = re.compile(r"ns\[(?P<place>[^\]]+)\]-policy\[(?P<name>[^\]]+)\]")
"""The name of the matching DENY policy in Istio's access log."""
_SIDECAR_DENIAL = "rbac_access_denied"
_CONFIDENCE, _NO_IMPACT_CONFIDENCE = 92, 44
_MIN_DENIALS, _MIN_DENIAL_RATIO = 3, 0.05
"""Thresholds for the number of denials and their fraction of the log. Scanners cause a constant background rate."""


@dataclass(frozen=True, slots=True)
class _Denial:
    workload: Workload
    policy: Object | None
    named: bool
    has_impact: bool
    citation: Citation


def find_mesh_denials(case: Case) -> Iterator[Finding]:
    """Yield a finding per policy that denies callers, or per workload if no policy was collected."""
    all_denials = [denial for w in case.workloads if (denial := _find_denial(case, w)) is not None]
    for denials in group_by(
        all_denials, lambda d: reference(d.policy) if d.policy is not None else d.workload.ref
    ).values():
        yield _build_finding(case, denials)


def _find_denial(case: Case, workload: Workload) -> _Denial | None:
    """Return the latest denial in the workload's logs, if denials are recent and repeated."""
    lines = count = 0
    last: tuple[float, Citation, str] | None = None
    for indexed_log in case.listen_to(workload):
        line_groups = indexed_log.find_matching_groups(_DENIED)
        count += sum(line_group.count for line_group in line_groups)
        lines += len(indexed_log.log.lines) if line_groups else 0
        if line_groups and (recency := indexed_log.recency(line_groups[-1].last)) >= RECENCY_RECENT:
            last = recency, citing.cite_log(indexed_log.log, line_groups[-1].line), line_groups[-1].line
    if last is None or count < _MIN_DENIALS:
        return None
    workload = _find_callee(case, workload, last[2]) or workload
    policies = _list_matching_policies(case, workload)
    name = _DENY_POLICY_NAME.search(last[2])
    by_name = (p for p in policies if name and (fields.namespace(p), fields.name(p)) == (name["place"], name["name"]))
    policy = next(by_name, None)
    has_impact = count >= _MIN_DENIAL_RATIO * lines or is_affected(case, workload)
    return _Denial(workload, policy or next(iter(policies), None), policy is not None, has_impact, last[1])


def _find_callee(case: Case, caller: Workload, line: str) -> Workload | None:
    """Return the workload that denied the caller, or None if the line comes from the denying sidecar."""
    services = (
        (case.service_at(address, caller.namespace) for address in parse_hosts(line))
        if _SIDECAR_DENIAL not in line
        else ()
    )
    backends = (find_service_backend(case, service) for service in services if service is not None)
    return next((workload for workload in backends if workload is not None), None)


def _list_matching_policies(case: Case, workload: Workload) -> list[Object]:
    """Return the policies that select the workload: allow-nothing policies first, then the newest."""
    policies = []
    for policy in get_resources(case).values():
        if _POLICY_KINDS.fullmatch(fields.text(policy, "kind")) is None or fields.namespace(policy) not in (
            workload.namespace,
            *_ROOT_NAMESPACES,
        ):
            continue
        selector = fields.strings(policy, "spec", "selector", "matchLabels")
        if not selector or selects(selector, workload.labels):
            policies.append(policy)
    return sorted(policies, key=lambda p: (not _is_empty(p), -_get_creation_time(p)))


def _is_empty(policy: Object) -> bool:
    return fields.text(policy, "spec", "action") in ("", "ALLOW") and not fields.items(policy, "spec", "rules")


def _get_creation_time(policy: Object) -> float:
    created_at = fields.created(policy)
    return created_at.timestamp() if created_at is not None else 0.0


def _build_finding(case: Case, denials: Sequence[_Denial]) -> Finding:
    """Build the finding for requests denied by a service mesh authorization policy."""
    policy, workloads = denials[0].policy, [denial.workload for denial in denials]
    names = ", ".join(workload.name for workload in workloads[:3])
    confidence = _CONFIDENCE if any(denial.has_impact for denial in denials) else _NO_IMPACT_CONFIDENCE
    evidence = [denial.citation for denial in denials[:3]]
    if policy is None:
        return build_workload_finding(
            Cause.NETWORK_POLICY_BLOCKS,
            workloads[0],
            confidence=confidence,
            summary=f"the mesh's authorization rules deny requests to {names}",
            evidence=evidence,
            facts={
                "direction": "Ingress",
                "dependency": workloads[0].name,
                "remedy": "If those callers should have access, allow them in the mesh's authorization policies.",
            },
        )
    kind, name, namespace = fields.text(policy, "kind"), fields.name(policy), fields.namespace(policy)
    created_at = fields.created(policy)
    minutes = int((case.now - created_at).total_seconds() / 60) if created_at is not None else None
    age_note = f", applied {minutes} minutes ago," if minutes is not None and minutes < 24 * 60 else ""
    effect = (
        "denies them" if denials[0].named else "has no rules, so it denies every request that no other policy allows"
    )
    if not denials[0].named and not _is_empty(policy):
        effect = "and the other matching policies do not allow them"
    return build_object_finding(
        Cause.NETWORK_POLICY_BLOCKS,
        policy,
        confidence=confidence,
        summary=f"the mesh denies requests to {names}: {kind} {namespace}/{name}{age_note} {effect}",
        evidence=[citing.cite_object(policy, "spec" if fields.mapping(policy, "spec") else "metadata.name"), *evidence],
        facts={
            "networkPolicy": name,
            "direction": "Ingress",
            "dependency": workloads[0].name,
            "remedy": (
                f"Add a policy with action ALLOW for those callers. Until then, revert {kind} {name} if it is new."
            ),
            "avoid": "restarting the client or the server: the policy also applies to new pods",
        },
        affected=workloads,
    )

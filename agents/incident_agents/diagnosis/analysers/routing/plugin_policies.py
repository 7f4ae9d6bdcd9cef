"""Policies that only the network plugin knows, Cilium's or Calico's, and that came right before connections broke.

https://docs.cilium.io/en/stable/security/policy/language/ and
https://docs.tigera.io/calico/latest/reference/resources/globalnetworkpolicy
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import timedelta

from incident_agents.diagnosis.analysers.custom.ties import resources
from incident_agents.diagnosis.analysers.infrastructure.control_plane import is_api_server
from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.topology import endpoints
from incident_agents.diagnosis.workload import Workload
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation
from incident_commander.evidence import citing, fields
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.ports import Object

_KINDS = re.compile(r"Cilium(Clusterwide)?NetworkPolicy|GlobalNetworkPolicy|NetworkPolicy")
_DROPPED = phrases("Timeout", "NetworkUnreachable")
_NEW = timedelta(days=1)
_SURE = 84
_NAMESPACE = "io.kubernetes.pod.namespace"
_EQUAL = re.compile(r"(?P<key>[\w./-]+)\s*==\s*['\"](?P<value>[^'\"]*)['\"]")
"""Of Calico's selectors: ``app == 'db' && tier == 'data'``, or ``all()``."""


def dropped(case: Case) -> Iterator[Finding]:
    """One finding for each new policy, caller and Service that is well and does not answer him."""
    recent = [policy for policy in resources(case).values() if _is_new(case, policy)]
    for service in case.evidence.of(kinds.SERVICE) if recent else ():
        behind = case.topology.pods_of(service)
        if not behind or not endpoints.ready(case, service):
            continue
        labels = fields.strings(behind[0], "metadata", "labels")
        for caller, complaint in case.complaints_about.get(reference(service), ()):
            if not _DROPPED.search(complaint.line):
                continue
            said = citing.of_log(complaint.log, complaint.line)
            for policy in recent:
                into = _bounds(policy, "ingress") and _selects(policy, labels, fields.namespace(service))
                out_of = _bounds(policy, "egress") and _selects(policy, caller.labels, caller.namespace)
                if into or out_of:
                    answers = f"Service {fields.name(service)}, whose pods are well and do not answer it"
                    found = _finding(
                        policy, "Ingress" if into else "Egress", caller, fields.name(service), answers, said
                    )
                    yield replace(found, about=found.about | {reference(service)})
    yield from _from_api_server(case, [policy for policy in recent if _bounds(policy, "egress")])


def _from_api_server(case: Case, recent: Sequence[Object]) -> Iterator[Finding]:
    """The same of the API server, which no pod stands behind: it answers others."""
    for caller in case.workloads if recent else ():
        lost = (c for c in case.complaints[caller.ref] if is_api_server(c.address) and _DROPPED.search(c.line))
        said = next(lost, None)
        for policy in recent if said is not None else ():
            if said is not None and _selects(policy, caller.labels, caller.namespace):
                cited = citing.of_log(said.log, said.line)
                yield _finding(
                    policy, "Egress", caller, "the API server", "the API server, which answers others", cited
                )


def _is_new(case: Case, policy: Object) -> bool:
    made = fields.created(policy)
    return _KINDS.fullmatch(fields.text(policy, "kind")) is not None and made is not None and case.now - made < _NEW


def _bounds(policy: Object, direction: str) -> bool:
    """Whether it says anything of a direction; what it does not allow there is dropped."""
    types = [word.lower() for word in fields.words(policy, "spec", "types")]
    spec = fields.mapping(policy, "spec")
    return direction in types if types else direction in spec or f"{direction}Deny" in spec


def _selects(policy: Object, labels: dict[str, str], place: str) -> bool:
    if fields.namespace(policy) not in ("", place):
        return False
    written = fields.text(policy, "spec", "selector")
    if written:
        return all(labels.get(pair["key"]) == pair["value"] for pair in _EQUAL.finditer(written))
    wanted = fields.strings(policy, "spec", "endpointSelector", "matchLabels")
    own = {**labels, _NAMESPACE: place}
    if not all(own.get(key.removeprefix("k8s:")) == value for key, value in wanted.items()):
        return False
    return all(_holds(one, own) for one in fields.items(policy, "spec", "endpointSelector", "matchExpressions"))


def _holds(expression: Object, labels: dict[str, str]) -> bool:
    """https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#set-based-requirement"""
    value = labels.get(fields.text(expression, "key").removeprefix("k8s:"))
    named = value in fields.words(expression, "values")
    return {"In": named, "NotIn": not named, "Exists": value is not None}.get(
        fields.text(expression, "operator"), value is None
    )


def _finding(policy: Object, direction: str, caller: Workload, dependency: str, other: str, said: Citation) -> Finding:
    kind, name = fields.text(policy, "kind"), fields.name(policy)
    # Who is denied one thing is allowed nothing else, unless a policy says so.
    only = direction.lower() not in fields.mapping(policy, "spec") and kind.startswith("Cilium")
    remedy = Remedy(
        f"Allow that connection in {kind} {name}, with its port, or take the policy back until it does.",
        target=f"{kind}/{name}",
    )
    if only:
        remedy = Remedy(
            f"Set enableDefaultDeny: {{{direction.lower()}: false}} in {kind} {name}: else it "
            "allows nothing but what other policies do.",
            target=f"{kind}/{name}",
        )
    return of_object(
        Cause.NETWORK_POLICY_BLOCKS,
        policy,
        confidence=_SURE,
        summary=f"{kind} {name}, which is new, bounds {direction.lower()} between {caller.ref} and {other}",
        evidence=(citing.of_object(policy, "spec"), citing.of_object(policy, "metadata.creationTimestamp"), said),
        facts={
            "networkPolicy": name,
            "direction": direction,
            "dependency": dependency,
            "dependent": caller.short,
            "remedy": remedy,
        },
        about=[caller],
    )

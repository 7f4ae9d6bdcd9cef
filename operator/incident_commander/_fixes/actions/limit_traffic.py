"""LimitTraffic: block one client that is overloading a workload."""

import copy
from collections.abc import Mapping
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import selects
from incident_commander._facts.kube.selectors import matches_selector
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions import rollouts
from incident_commander._fixes.actions.action import Action, Parameters, StepRequest
from incident_commander._fixes.actions.objects import (
    MANAGED_BY,
    add_marker,
    build_create_step,
    build_marked_name,
    build_owner_references,
    compute_step_marker,
)
from incident_commander._fixes.actions.steps import check, require_parameter, require_related
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Step
from incident_commander.errors import Refusal

_NAMESPACE_NAME = "kubernetes.io/metadata.name"


def _parse_label(text: str) -> tuple[str, str]:
    key, equals, value = text.partition("=")
    if not (key and equals and value):
        raise ValueError("use key=value, such as app=loader")
    return key, value


class LimitTraffic(Action):
    """Parameters ``clientNamespace`` and ``clientLabel`` (``app=loader``) select the pods to block.

    Creates a NetworkPolicy that admits all other pods, so no service mesh is needed. No API reports whether the network
    plugin enforces NetworkPolicies, so the policy must set ``spec.networkPolicies: Enforced``. Refused if the target
    receives external traffic, or if another NetworkPolicy selects it: policies are additive, so this one would allow
    what the other denies.

    Medium risk: the client is fully blocked until the NetworkPolicy is deleted, and the effect on host-network clients
    depends on the plugin. Existing connections may stay open.
    """

    name = ActionName.LIMIT_TRAFFIC
    takes = Parameters(needed=("clientNamespace", "clientLabel"), parsers={"clientLabel": _parse_label})
    kinds = rollouts.KINDS

    def step(self, request: StepRequest) -> Step:
        """Build the step that creates the NetworkPolicy. Refuse if it would have no effect or affect other clients."""
        target = check(request)
        namespace = require_parameter(request, "clientNamespace")
        label, value = _parse_label(require_parameter(request, "clientLabel"))
        if not request.bounds.network_policies_enforced:
            raise Refusal(
                "EnforcementUnknown",
                "it is unknown whether the network plugin enforces NetworkPolicies; if it does, set "
                "spec.networkPolicies: Enforced in the RemediationPolicy",
            )
        pod_labels = fields.strings(target, "spec", "template", "metadata", "labels")
        if namespace == fields.namespace(target) and pod_labels.get(label) == value:
            raise Refusal("ClientIsTarget", f"{label}={value} selects the pods of {reference(target)} itself")
        _require_no_other_policy(target, pod_labels, request.situation)
        _require_internal_only(target, pod_labels, request.situation)
        mark = compute_step_marker(request)
        policy = add_marker(_build_network_policy(target, namespace, label, value, mark), mark)
        return build_create_step(
            request,
            policy,
            f"block the pods {label}={value} of namespace {namespace} from reaching {reference(target)} until "
            f"NetworkPolicy {policy['metadata']['name']} is deleted; other pods are unaffected",
        )


def _require_no_other_policy(target: Object, labels: Mapping[str, str], situation: Situation) -> None:
    for other in require_related(situation, kinds.NETWORK_POLICY):
        ingress = "Ingress" in (fields.get_strings(other, "spec", "policyTypes") or ["Ingress"])
        if ingress and matches_selector(labels, fields.mapping(other, "spec", "podSelector")):
            raise Refusal(
                "OtherPolicies",
                f"NetworkPolicy {fields.name(other)} already restricts ingress to {reference(target)}; a second one "
                "could only allow more. Exclude the client in the existing policy",
            )


def _require_internal_only(target: Object, labels: Mapping[str, str], situation: Situation) -> None:
    """Raise ``Refusal`` if the target uses the host network or has external clients, which would also be blocked."""
    if fields.flag(target, "spec", "template", "spec", "hostNetwork"):
        raise Refusal("HostNetwork", f"{reference(target)} uses hostNetwork, where NetworkPolicies do not apply")
    for service in require_related(situation, kinds.SERVICE):
        is_external = fields.text(service, "spec", "type") in ("NodePort", "LoadBalancer") or fields.get_strings(
            service, "spec", "externalIPs"
        )
        if is_external and selects(fields.strings(service, "spec", "selector"), labels):
            raise Refusal(
                "ExternallyReachable",
                f"Service {fields.name(service)} exposes {reference(target)} to external clients, which would also "
                "be blocked. Limit the client at the ingress or load balancer",
            )


def _build_network_policy(target: Object, namespace: str, label: str, value: str, mark: str) -> Object:
    meta = target["metadata"]
    others = {"key": _NAMESPACE_NAME, "operator": "NotIn", "values": [namespace]}
    other_namespaces: dict[str, Any] = {"namespaceSelector": {"matchExpressions": [others]}}
    other_pods: dict[str, Any] = {
        "namespaceSelector": {"matchLabels": {_NAMESPACE_NAME: namespace}},
        "podSelector": {"matchExpressions": [{"key": label, "operator": "NotIn", "values": [value]}]},
    }
    return kinds.NETWORK_POLICY.body(
        metadata={
            "name": build_marked_name(f"limit-{meta['name']}", mark),
            "namespace": meta["namespace"],
            "labels": dict(MANAGED_BY),
            "ownerReferences": build_owner_references(target),
        },
        spec={
            "podSelector": copy.deepcopy(fields.mapping(target, "spec", "selector")),
            "policyTypes": ["Ingress"],
            "ingress": [{"from": [other_namespaces, other_pods]}],
        },
    )

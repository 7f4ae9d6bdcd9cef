"""Evaluate whether NetworkPolicies allow ingress to a pod."""

from collections.abc import Mapping, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.selectors import matches_selector


def find_blocking_policy(policies: Sequence[Object], pod: Object, caller: Mapping[str, str], namespace: Object) -> str:
    """Return the name of a NetworkPolicy that blocks the caller, or an empty string.

    ``caller`` is the client pod's labels and ``namespace`` its Namespace. Ports and IP blocks are assumed to match, to
    avoid false positives.
    """
    labels = fields.strings(pod, "metadata", "labels")
    applied = [
        policy
        for policy in policies
        if "Ingress" in (fields.get_strings(policy, "spec", "policyTypes") or ["Ingress"])
        and matches_selector(labels, fields.mapping(policy, "spec", "podSelector"))
    ]
    rules = [(policy, rule) for policy in applied for rule in fields.items(policy, "spec", "ingress")]
    if not applied or any(_allows_caller(policy, rule, dict(caller), namespace) for policy, rule in rules):
        return ""
    return fields.name(applied[0])


def _allows_caller(policy: Object, rule: Object, caller: dict[str, str], caller_namespace: Object) -> bool:
    peers = fields.items(rule, "from")
    return not peers or any(
        "ipBlock" in peer
        or (
            _matches_namespace(policy, peer, caller_namespace)
            and matches_selector(caller, fields.mapping(peer, "podSelector"))
        )
        for peer in peers
    )


def _matches_namespace(policy: Object, peer: Object, caller_namespace: Object) -> bool:
    if "namespaceSelector" in peer:
        return matches_selector(
            fields.strings(caller_namespace, "metadata", "labels"), fields.mapping(peer, "namespaceSelector")
        )
    return fields.namespace(policy) == fields.name(caller_namespace)

"""Evaluate a pod's node selector, required node affinity and tolerations."""

from collections.abc import Sequence
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.selectors import matches_expression

_CONTROL_PLANE = ("node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master")


def is_control_plane(node: Object) -> bool:
    """Return True if the node has a control plane role label."""
    labels = fields.strings(node, "metadata", "labels")
    return any(role in labels for role in _CONTROL_PLANE) or labels.get("kubernetes.io/role") in (
        "master",
        "control-plane",
    )


def get_labels(node: Object) -> dict[str, str]:
    """Return the node's labels, defaulting a missing hostname label to the node's name."""
    return {"kubernetes.io/hostname": fields.name(node)} | fields.strings(node, "metadata", "labels")


def matches_node_selector(pod: Object, node: Object) -> bool:
    """Return True if the node has every label in the pod's ``spec.nodeSelector``."""
    labels = get_labels(node)
    return all(labels.get(key) == value for key, value in fields.strings(pod, "spec", "nodeSelector").items())


def required_terms(pod: Object) -> list[dict[str, Any]]:
    """Return the pod's required node affinity terms, of which one must match; empty if there are none."""
    required = "requiredDuringSchedulingIgnoredDuringExecution"
    return fields.items(pod, "spec", "affinity", "nodeAffinity", required, "nodeSelectorTerms")


def matches_node_affinity(pod: Object, node: Object) -> bool:
    """Return True if the node satisfies the pod's required node affinity."""
    terms = required_terms(pod)
    return not terms or any(meets(term, node) for term in terms)


def find_eligible_nodes(pod: Object, nodes: Sequence[Object]) -> list[Object]:
    """Return the nodes that satisfy the pod's node selector and required affinity."""
    return [n for n in nodes if matches_node_selector(pod, n) and matches_node_affinity(pod, n)]


def meets(term: dict[str, Any], node: Object) -> bool:
    """Return True if the node matches a node selector term."""
    labels = get_labels(node)
    wanted = fields.items(term, "matchExpressions")
    names = fields.items(term, "matchFields")
    if not wanted and not names:
        return False
    named = {"metadata.name": fields.name(node)}
    return all(matches_expression(e, labels) for e in wanted) and all(matches_expression(e, named) for e in names)


def tolerates(pod: Object, taint: dict[str, Any]) -> bool:
    """Return True if the pod tolerates the taint."""
    for toleration in fields.items(pod, "spec", "tolerations"):
        key, effect = fields.text(toleration, "key"), fields.text(toleration, "effect")
        if effect and effect != taint.get("effect"):
            continue
        exists = fields.text(toleration, "operator") == "Exists"
        if (not key and exists) or (
            key == taint.get("key") and (exists or fields.text(toleration, "value") == fields.text(taint, "value"))
        ):
            return True
    return False


def find_untolerated_taints(pod: Object, node: Object) -> list[str]:
    """Return the keys of the node's NoSchedule and NoExecute taints that the pod does not tolerate."""
    return [
        fields.text(taint, "key")
        for taint in fields.items(node, "spec", "taints")
        if taint.get("effect") in ("NoSchedule", "NoExecute") and not tolerates(pod, taint)
    ]

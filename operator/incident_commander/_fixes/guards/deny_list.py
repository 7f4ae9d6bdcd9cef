"""Objects that are never modified, regardless of RBAC and policies."""

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import list_owner_chain
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.restore.table import SYSTEM_NAMESPACES
from incident_commander._fixes.guards.guard import GuardInput, GuardVerdict, allow, deny
from incident_commander.api.kinds import find_kind_by_name
from incident_commander.api.names import GROUP
from incident_commander.api.plan import ActionName

KINDS = frozenset({"Secret", "ServiceAccount", "Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding"}) | {
    "CustomResourceDefinition",
    "APIService",
    "MutatingWebhookConfiguration",
    "ValidatingWebhookConfiguration",
    "MutatingAdmissionPolicy",
    "MutatingAdmissionPolicyBinding",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
    "CertificateSigningRequest",
    "Namespace",
    "Lease",
}
GROUPS = frozenset(
    {
        "rbac.authorization.k8s.io",
        "admissionregistration.k8s.io",
        "apiextensions.k8s.io",
        "apiregistration.k8s.io",
        "certificates.k8s.io",
        "authentication.k8s.io",
        "authorization.k8s.io",
        GROUP,
    }
)
_PART_OF = "app.kubernetes.io/part-of"
_OPERATOR_NAME = "incident-commander"
_NODE_ACTIONS = frozenset({ActionName.CORDON_NODE, ActionName.UNCORDON_NODE, ActionName.DRAIN_NODE})


def check_deny_list(inputs: GuardInput) -> GuardVerdict:
    """Deny changes to protected objects, such as Secrets, RBAC objects and the operator's own, whatever RBAC allows.

    Both the live object and the step's declared target are checked.
    """
    claimed, target = inputs.step.target, inputs.target
    for api_version, kind in ((claimed.api_version, claimed.kind), _get_target_type(inputs)):
        group = api_version.split("/", 1)[0] if "/" in api_version else ""
        if kind in KINDS or group in GROUPS:
            return deny("DeniedKind", f"{kind} is never modified automatically; change {reference(target)} manually")
        if kind == "Node" and inputs.step.action not in _NODE_ACTIONS:
            return deny("DeniedKind", f"a Node may be cordoned, uncordoned or drained, not {inputs.step.action}")
    for namespace in {claimed.namespace or "", fields.namespace(target)} - {""}:
        if namespace == inputs.operator_namespace:
            return deny("OwnNamespace", f"{namespace} is the operator's own namespace, which is never remediated")
        if namespace in SYSTEM_NAMESPACES and namespace not in _get_policy_namespaces(inputs):
            return deny(
                "SystemNamespace",
                f"{namespace} is a system namespace; to allow remediation, list it by name in the policy's "
                "spec.match.namespaces and in the chart value executor.systemNamespaces",
            )
    for obj in (target, *(dependant.workload for dependant in inputs.impact.direct_dependants)):
        if fields.strings(obj, "metadata", "labels").get(_PART_OF) == _OPERATOR_NAME:
            return deny("OwnObject", f"{reference(obj)} is part of the operator, which never remediates itself")
    top = list_owner_chain(target, inputs.related)[-1]
    if (owner := find_controller(top)) is not None and owner.api_version.startswith("flagger.app/"):
        return deny(
            "FlaggerPrimary",
            f"Flagger generates {reference(top)}; change the workload that Canary {owner.name} targets instead",
        )
    return allow("NotDenied")


def _get_target_type(inputs: GuardInput) -> tuple[str, str]:
    kind = fields.text(inputs.target, "kind")
    known = find_kind_by_name(kind)
    return fields.text(inputs.target, "apiVersion") or (known.api_version if known else ""), kind


def _get_policy_namespaces(inputs: GuardInput) -> list[str]:
    return inputs.policy.spec.match.namespaces if inputs.policy is not None else []

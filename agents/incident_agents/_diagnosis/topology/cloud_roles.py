"""Detect pods that lack the cloud identity that an admission webhook should have injected."""

from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.statement import Citation

_INJECTED_VARIABLES = {
    # https://github.com/aws/amazon-eks-pod-identity-webhook
    "eks.amazonaws.com/role-arn": (("AWS_ROLE_ARN", "AWS_CONTAINER_CREDENTIALS_FULL_URI"), "pod-identity-webhook"),
    # https://azure.github.io/azure-workload-identity/docs/topics/service-account-labels-and-annotations.html
    "azure.workload.identity/client-id": (("AZURE_FEDERATED_TOKEN_FILE",), "azure-wi-webhook"),
}
"""By ServiceAccount annotation: the variables of which a pod should have one, and the injecting webhook."""


@dataclass(frozen=True, slots=True)
class WithoutRole:
    """A missing cloud identity. ``description`` is a clause to append to a summary."""

    description: str
    remedy: str
    citation: Citation


def without_role(case: Case, workload: Workload, pod: Object) -> WithoutRole | None:
    """Detect a pod without its ServiceAccount's cloud role. It then uses the node's identity, or none."""
    namespace, name = fields.namespace(pod), fields.text(pod, "spec", "serviceAccountName") or "default"
    account = case.find(kinds.SERVICE_ACCOUNT, namespace, name)
    metadata = fields.strings(account, "metadata", "annotations") if account is not None else {}
    for annotation, (variables, webhook) in _INJECTED_VARIABLES.items():
        if account is None or annotation not in metadata or _has_any_variable(pod, variables):
            continue
        lacking = sum(not _has_any_variable(member, variables) for member in workload.active_pods)
        return WithoutRole(
            f"{lacking} of {len(workload.active_pods)} pods were created without the role of ServiceAccount {name}, "
            "which "
            f"{webhook} should have injected",
            f"Check why {webhook} is not responding (API server log; its caBundle after a CA rotation), then: "
            f"`kubectl rollout restart {workload.kind}/{workload.name} -n {namespace}`",
            citing.cite_object(account, "metadata.annotations"),
        )
    return None


def _has_any_variable(pod: Object, variables: tuple[str, ...]) -> bool:
    containers = fields.items(pod, "spec", "containers")
    return any(fields.text(entry, "name") in variables for c in containers for entry in fields.items(c, "env"))

"""The ServiceAccount that a team has lent for its Helm rollbacks. Pure."""

import re

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api.delegation import ACCOUNT_NAME
from incident_commander.api.names import ANNOTATION_DEPLOY_ACCOUNT


def find_deploy_account(workload: Object | None, namespace: Object | None) -> str | None:
    """Return the name on the workload, or else on its Namespace. Only RBAC decides whether it may be used."""
    annotations = fields.strings(namespace, "metadata", "annotations") | fields.strings(
        workload, "metadata", "annotations"
    )
    name = annotations.get(ANNOTATION_DEPLOY_ACCOUNT, "")
    return name if re.fullmatch(ACCOUNT_NAME, name) else None


def format_username(namespace: str, account: str) -> str:
    """Return the user name under which the API server knows a ServiceAccount."""
    return f"system:serviceaccount:{namespace}:{account}"

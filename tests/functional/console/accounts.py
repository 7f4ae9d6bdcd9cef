"""RBAC for a console and its users on a real API server."""

import json
import secrets
from pathlib import Path
from typing import Any

from incident_commander.api import kinds
from tests.controlplane import ControlPlane

RBAC = "/apis/rbac.authorization.k8s.io/v1"


def bind_role(plane: ControlPlane, role: str, name: str, namespace: str | None, kind: str = "User") -> str:
    """Bind a ClusterRole in a namespace or cluster-wide, and return the binding's path."""
    path = f"{RBAC}/namespaces/{namespace}/rolebindings" if namespace else f"{RBAC}/clusterrolebindings"
    body = {"roleRef": {"kind": "ClusterRole", "name": role}, "subjects": [{"kind": kind, "name": name}]}
    binding = plane.request("POST", path, {"metadata": {"generateName": "console-"}, **body})
    return f"{path}/{binding['metadata']['name']}"


def create_account(plane: ControlPlane, namespace: str) -> tuple[str, Path]:
    """Create a ServiceAccount, and return its user name and kubeconfig."""
    name = f"account-{secrets.token_hex(4)}"
    plane.request("POST", kinds.SERVICE_ACCOUNT.path(namespace), {"metadata": {"name": name}})
    return f"system:serviceaccount:{namespace}:{name}", plane.kubeconfig_for(f"{namespace}/{name}")


def create_console_account(plane: ControlPlane, *impersonated: str) -> Path:
    """Return a kubeconfig with only the console's documented permissions."""
    rules: list[dict[str, Any]] = [
        {"apiGroups": [kinds.INCIDENT.group], "resources": ["incidents"], "verbs": ["list", "watch"]},
        {"apiGroups": [kinds.LEASE.group], "resources": ["leases"], "verbs": ["create", "get", "patch"]},
    ]
    if impersonated:
        rules += [
            {"apiGroups": ["authorization.k8s.io"], "resources": ["subjectaccessreviews"], "verbs": ["create"]},
            {
                "apiGroups": [""],
                "resources": ["users", "groups"],
                "resourceNames": impersonated,
                "verbs": ["impersonate"],
            },
        ]
    role = plane.request("POST", f"{RBAC}/clusterroles", {"metadata": {"generateName": "console-"}, "rules": rules})
    user, kubeconfig = create_account(plane, "default")
    bind_role(plane, role["metadata"]["name"], user, None)
    return kubeconfig


def read_token(kubeconfig: Path) -> str:
    return str(json.loads(kubeconfig.read_text())["users"][0]["user"]["token"])

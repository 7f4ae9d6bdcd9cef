"""The required and forbidden permissions of each identity: a sample of the rules in deploy/rbac."""

from collections.abc import Sequence

from incident_commander._cli.checks.facts import Permission
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander.api.names import ROLES

SETUP = "setup"
INSTALLING: tuple[tuple[str, str], ...] = (
    ("create", "customresourcedefinitions.apiextensions.k8s.io"),
    ("create", "clusterroles.rbac.authorization.k8s.io"),
    ("escalate", "clusterroles.rbac.authorization.k8s.io"),
    ("create", "validatingadmissionpolicies.admissionregistration.k8s.io"),
    ("create", "namespaces"),
    ("create", "deployments.apps"),
    ("create", "secrets"),
)
"""The permissions needed to install the chart; cluster-admin has them all."""

_NEEDED: dict[str, tuple[tuple[str, str], ...]] = {
    "gateway": (
        ("create", "incidents.incidentcommander.io"),
        ("patch", "incidents.incidentcommander.io"),
        ("create", "tokenreviews.authentication.k8s.io"),
        ("create", "subjectaccessreviews.authorization.k8s.io"),
    ),
    "coordinator": (
        ("patch", "incidents.incidentcommander.io/status"),
        ("patch", "agents.incidentcommander.io/status"),
        ("list", "pods"),
    ),
    "executor": (("patch", "incidents.incidentcommander.io/status"), ("list", "pods")),
    "agent": (("patch", "incidents.incidentcommander.io"), ("list", "agents.incidentcommander.io")),
}
_FORBIDDEN: dict[str, tuple[tuple[str, str], ...]] = {
    "gateway": (("patch", "deployments.apps"), ("patch", "agents.incidentcommander.io"), ("list", "secrets")),
    "coordinator": (("patch", "deployments.apps"), ("patch", "agents.incidentcommander.io"), ("list", "secrets")),
    "executor": (
        ("patch", "agents.incidentcommander.io"),
        ("list", "secrets"),
        ("patch", "clusterroles.rbac.authorization.k8s.io"),
    ),
    "agent": (("patch", "agents.incidentcommander.io"), ("list", "secrets")),
}


def list_installer_permissions(namespace: str) -> list[Permission]:
    """Return the permissions that the caller needs to install the chart."""
    return [Permission("", verb, resource, namespace) for verb, resource in INSTALLING]


def list_operator_permissions(namespace: str) -> list[Permission]:
    """Return the cluster-wide permissions that the operator's ServiceAccounts need."""
    return _expand_permissions(namespace, _NEEDED)


def list_forbidden_permissions(namespace: str) -> list[Permission]:
    """Return the permissions that would let one component bypass the quorum or read Secrets."""
    return _expand_permissions(namespace, _FORBIDDEN)


def journal_permissions(namespace: str, resources: str) -> list[Permission]:
    """Return the permissions that the chart grants the change journal for ``changes.resources`` (comma-separated)."""
    return [
        Permission(service_account(namespace, f"agent-{writer.value}"), "list", resource)
        for writer in WRITERS
        for resource in resources.replace(",", " ").split()
    ]


def setup_hook_permissions(namespace: str) -> list[Permission]:
    """Return the permissions that the setup hook may hold only while Helm runs it."""
    user = service_account(namespace, SETUP)
    return [Permission(user, "create", "secrets", namespace), Permission(user, "create", "agents.incidentcommander.io")]


def service_account(namespace: str, name: str) -> str:
    """Return a ServiceAccount's user name."""
    return f"system:serviceaccount:{namespace}:{name}"


def _expand_permissions(namespace: str, table: dict[str, tuple[tuple[str, str], ...]]) -> list[Permission]:
    """Expand each component's verb and resource pairs into permissions for its ServiceAccounts."""
    names: Sequence[tuple[str, str]] = [(name, name) for name in ("gateway", "coordinator", "executor")]
    names = [*names, *((f"agent-{role}", "agent") for role in ROLES)]
    return [
        Permission(service_account(namespace, name), verb, resource)
        for name, row in names
        for verb, resource in table[row]
    ]

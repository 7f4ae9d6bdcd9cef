"""Test users with and without permission to approve."""

import json
import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from e2e.harness.api import Api, Json
from e2e.harness.commands import Ran, run
from e2e.harness.identities import Identities
from e2e.harness.operator import PROGRAMS
from e2e.harness.waiting import Teller

REPORTER = "alertmanager"
"""The ServiceAccount that Alertmanager authenticates as."""
_RBAC = "rbac.authorization.k8s.io"
_APPROVER, _COLLEAGUE, _STRANGER = "ada@example.com", "bob@example.com", "eve@example.com"
MEMBERS = {"U1": _APPROVER, "U2": _COLLEAGUE, "U3": _STRANGER}
"""Kubernetes user names by chat user ID."""


@dataclass(frozen=True)
class People:
    """User kubeconfigs. ``approver`` and ``colleague`` may approve; ``stranger`` has read-only access."""

    administrator: Path
    approver: Path
    colleague: Path
    stranger: Path
    approver_name: str = _APPROVER

    async def kubectl_incident(self, *arguments: str, kubeconfig: Path | None, check: bool = True) -> Ran:
        """Run the plugin through kubectl's plugin discovery."""
        env = {
            "PATH": f"{PROGRAMS}{os.pathsep}{os.environ['PATH']}",
            "KUBECONFIG": str(kubeconfig or self.administrator),
        }
        return await run("kubectl", "incident", *arguments, env=env, check=check)

    async def verify(self, incident: Path, agents: Path, kubeconfig: Path) -> Ran:
        """Verify an exported Incident offline against exported Agent keys."""
        arguments = ["verify", "--file", str(incident), "--keys", str(agents)]
        return await self.kubectl_incident(*arguments, kubeconfig=kubeconfig, check=False)

    async def patch_spec(self, namespace: str, incident: str, spec: Json, person: Path) -> Ran:
        """Patch an Incident's spec directly, bypassing the plugin."""
        patch = json.dumps({"spec": spec})
        command = ["kubectl", "--namespace", namespace, "patch", "incident", incident, "--type=merge", "--patch", patch]
        return await run(*command, env={"KUBECONFIG": str(person)}, check=False)


async def people(identities: Identities, administrator: Path, say: Teller) -> People:
    """Create the test users."""
    approver, colleague, stranger = [await identities.person(n, say) for n in (_APPROVER, _COLLEAGUE, _STRANGER)]
    return People(administrator, approver, colleague, stranger)


async def grant(api: Api, namespaces: Sequence[str]) -> None:
    """Bind the roles that the product ships, in these namespaces."""
    for namespace in namespaces:
        for role, users in {"incident-approver": [_APPROVER, _COLLEAGUE], "incident-viewer": [_STRANGER]}.items():
            subjects = [{"kind": "User", "name": user, "apiGroup": _RBAC} for user in users]
            await api.apply([build_binding(namespace, role, subjects)])


async def grant_reporter(api: Api, namespaces: Sequence[str], home: str) -> str:
    """Create Alertmanager's ServiceAccount, let it report Incidents in the namespaces, and return its name."""
    name = REPORTER
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name, "namespace": home}}
    subject = {"kind": "ServiceAccount", "name": name, "namespace": home}
    await api.apply([account, *(build_binding(namespace, "incident-reporter", [subject]) for namespace in namespaces)])
    return name


def build_binding(namespace: str, role: str, subjects: list[dict[str, str]]) -> Json:
    """Build the RoleBinding of a ClusterRole."""
    return {
        "apiVersion": f"{_RBAC}/v1",
        "kind": "RoleBinding",
        "metadata": {"name": f"e2e-{role}", "namespace": namespace},
        "roleRef": {"apiGroup": _RBAC, "kind": "ClusterRole", "name": role},
        "subjects": subjects,
    }

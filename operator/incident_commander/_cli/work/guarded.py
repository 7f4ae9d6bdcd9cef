"""``keys guarded``: check that the chart's hook can create only the agents' key Secrets.

RBAC cannot restrict ``create`` by name, so an admission policy does. Without it, the hook could obtain any
ServiceAccount token in its namespace. The hook dry-runs such a request and continues only if it is denied.
"""

import asyncio

from incident_commander._cli.work.progress import show_progress
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.errors import Forbidden

POLICY = "setup-keys-and-crds-only.incidentcommander.io"
ATTEMPTS = 30
PAUSE_SECONDS = 1.0
"""Helm has just created the policy, and API servers take a few seconds to load it."""
_ACCOUNT = "kubernetes.io/service-account.name"


async def verify_restriction(ctx: CommandContext) -> None:
    """Raise ``CommandError`` (exit code 1) unless the admission policy denies a token Secret."""
    ctx.set_operation(f"verify that admission policy {POLICY} restricts this identity (dry run)")
    with show_progress(ctx.out, f"waiting for admission policy {POLICY}"):
        for attempt in range(ATTEMPTS):
            if attempt:
                await asyncio.sleep(PAUSE_SECONDS)
            if await _is_denied_by_policy(ctx):
                ctx.out.print("guarded: this identity can create only the agents' key Secrets")
                return
    raise ctx.build_error(
        f"this identity can create a token Secret for another ServiceAccount in {ctx.namespace}",
        f"check that the policy and its binding exist: kubectl get validatingadmissionpolicies,"
        f"validatingadmissionpolicybindings {POLICY}; the chart's hooks add them (helm install without --no-hooks). "
        "The policy does not apply to administrators",
    )


async def _is_denied_by_policy(ctx: CommandContext) -> bool:
    try:
        await ctx.cluster.create(kinds.SECRET, ctx.namespace, _build_token_secret(ctx.namespace), dry_run=True)
    except Forbidden as refused:
        if POLICY in str(refused):
            return True
        raise ctx.build_error(
            f"the Secret was refused, but not by that policy: {refused}",
            "grant this identity permission to create Secrets here, or run as the hook's ServiceAccount",
        ) from None
    return False


def _build_token_secret(namespace: str) -> Object:
    """Build a Secret that Kubernetes would fill with the executor's ServiceAccount token."""
    meta = {"generateName": "setup-proof-", "namespace": namespace, "annotations": {_ACCOUNT: "executor"}}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": meta, "type": "kubernetes.io/service-account-token"}

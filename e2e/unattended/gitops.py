"""Starts Gitea and the GitOps tools that a run's cases deploy with. The operator gets no token."""

import asyncio
import tempfile
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.cluster.parts import layout
from e2e.gitops.argocd import start_argocd_servers
from e2e.gitops.controllers import start_flux_controllers
from e2e.harness.manifests import OUT
from e2e.reference.stack import Stack
from e2e.unattended.application import HelmApplication
from tests.gitea import run_gitea

_ARGOCD_RESYNC_SECONDS = 120
"""Argo CD's default."""


async def start_tools(exits: AsyncExitStack, stack: Stack, apps: Sequence[HelmApplication]) -> None:
    """Give each application that Argo CD or Flux deploys an empty repository, and start those tools."""
    from_git = [app for app in apps if app.case.fault.delivery in ("argocd", "flux")]
    if not from_git:
        return
    (OUT / "logs").mkdir(parents=True, exist_ok=True)
    folder = Path(exits.enter_context(tempfile.TemporaryDirectory(prefix="incident-commander-gitops-")))
    gitea = await asyncio.to_thread(exits.enter_context, run_gitea(folder))
    for app in from_git:
        repository = await gitea.create_repository(app.namespace)
        app.variables |= {"GIT_URL": f"{repository.url}.git", "GIT_TOKEN": gitea.token}
    tools = {app.case.fault.delivery for app in from_git}
    if "argocd" in tools:
        await start_argocd_servers(exits, stack.api, layout.KUBECONFIG, folder, _ARGOCD_RESYNC_SECONDS)
    if "flux" in tools:
        await start_flux_controllers(exits, stack.api, layout.KUBECONFIG, folder, stack.say)

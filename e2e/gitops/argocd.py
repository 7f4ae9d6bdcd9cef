"""Argo CD as local processes, and the layouts that it deploys."""

import asyncio
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.gitops.layout import CHART, Layout, build_chart, build_overlay, render_chart
from e2e.harness.api import Api, Json, path_of
from e2e.harness.identities import Identities
from e2e.harness.manifests import OUT
from e2e.harness.suite import Suite, build_namespace
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.source import APPLICATION
from tests.functional.argocd.server import ACCOUNT, install_argocd, run_servers


async def start_argocd(stack: AsyncExitStack, suite: Suite, folder: Path) -> None:
    await start_argocd_servers(stack, suite.api, suite.cluster.kubeconfig, folder, 3600)


async def start_argocd_servers(stack: AsyncExitStack, api: Api, kubeconfig: Path, folder: Path, resync: int) -> None:
    """Run Argo CD until the stack closes. It polls git every ``resync`` seconds."""
    await asyncio.to_thread(install_argocd, "kubectl", kubeconfig)
    await api.delete(APPLICATION.path("argocd"))
    identities = await Identities.of_current_cluster(api, folder)
    own_kubeconfig = await identities.service_account("argocd", ACCOUNT)
    await asyncio.to_thread(stack.enter_context, run_servers(own_kubeconfig, OUT / "logs", resync))


class Application(Layout):
    """Plain manifests with automated sync, self-heal and pruning."""

    @property
    def objects(self) -> list[Json]:
        return [self._build_application(self.namespace, path="deploy")]

    async def notify(self) -> None:
        refresh = {"annotations": {"argocd.argoproj.io/refresh": "normal"}}
        await self.api.apply([{**obj, "metadata": obj["metadata"] | refresh} for obj in self.objects])

    async def is_synced(self, commit: str) -> bool:
        sync = fields.mapping(await self.api.get(path_of(self.reconciler)), "status", "sync")
        return (sync.get("status"), sync.get("revision")) == ("Synced", commit)

    def _build_application(self, namespace: str, **source: object) -> Json:
        spec = {
            "project": "default",
            "source": {"repoURL": f"{self.url}.git", "targetRevision": "HEAD", **source},
            "destination": {"server": "https://kubernetes.default.svc", "namespace": namespace},
            "syncPolicy": {"automated": {"selfHeal": True, "prune": True}},
        }
        return APPLICATION.body(metadata={"name": namespace, "namespace": "argocd"}, spec=spec)


class Generator(Application):
    """An overlay with a ``configMapGenerator``. Each release prunes the previous ConfigMap."""

    def build_files(self, manifest: str) -> dict[str, str]:
        return build_overlay(manifest)


class Environments(Application):
    """A chart for staging and production, whose image and resources are in the shared ``values.yaml``."""

    resources_file = f"{CHART}/values-production.yaml"

    def build_files(self, manifest: str) -> dict[str, str]:
        return build_chart(manifest, self.namespace) | {
            f"{CHART}/values-{name}.yaml": f"# Overrides for {name}\nenvironment: {name}\n"
            for name in ("staging", "production")
        }

    async def render(self, checkout: Path) -> str:
        return await render_chart(checkout, self.namespace, (checkout / self.resources_file).read_text())

    @property
    def objects(self) -> list[Json]:
        staging = f"staging-{self.namespace}"
        return [
            build_namespace(staging),
            self._build_application(staging, path=CHART, helm={"valueFiles": ["values-staging.yaml"]}),
            self._build_application(self.namespace, path=CHART, helm={"valueFiles": ["values-production.yaml"]}),
        ]

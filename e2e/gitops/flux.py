"""The layouts that Flux deploys. It corrects drift every 30 seconds."""

import time
from pathlib import Path

import yaml

from e2e.gitops.layout import CHART, MANIFEST, Layout, build_chart, build_overlay, render_chart
from e2e.harness.api import Json, path_of
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.source import GIT_REPOSITORY, HELM_RELEASE, KUSTOMIZATION

_SOURCE = {"kind": "GitRepository", "name": "app"}


class Kustomization(Layout):
    """Plain manifests with health checks and pruning."""

    waits = True
    timeout = "90s"
    """Long enough that Flux is still waiting for the faulty release when it is diagnosed."""

    @property
    def objects(self) -> list[Json]:
        source = {"url": f"{self.url}.git", "ref": {"branch": "main"}, "interval": "1h"}
        spec = {"sourceRef": _SOURCE, "path": "./deploy", "interval": "30s", "prune": True}
        return [
            GIT_REPOSITORY.body(metadata=self._metadata, spec=source),
            KUSTOMIZATION.body(metadata=self._metadata, spec=spec | {"wait": self.waits, "timeout": self.timeout}),
        ]

    @property
    def _metadata(self) -> Json:
        return {"name": "app", "namespace": self.namespace}

    async def notify(self) -> None:
        source = self.objects[0]
        source["metadata"]["annotations"] = {"reconcile.fluxcd.io/requestedAt": str(time.time())}
        await self.api.apply([source])

    async def is_synced(self, commit: str) -> bool:
        live = await self.api.get(path_of(self.objects[-1]))
        return is_ready(live) and fields.text(live, "status", "lastAppliedRevision").endswith(commit)


class FluxGenerator(Kustomization):
    """An overlay with a ``configMapGenerator``. Each release prunes the previous ConfigMap."""

    timeout = "30s"

    def build_files(self, manifest: str) -> dict[str, str]:
        return build_overlay(manifest)


class HelmRelease(Kustomization):
    """A HelmRelease with inline values, which a Kustomization applies. Its chart is in the same repository."""

    waits = False

    @property
    def reconciler(self) -> Json:
        spec = {
            "interval": "30s",
            "chart": {"spec": {"chart": f"./{CHART}", "sourceRef": _SOURCE}},
            "driftDetection": {"mode": "enabled"},
            "upgrade": {"timeout": self.timeout},
        }
        return HELM_RELEASE.body(metadata=self._metadata, spec=spec)

    def build_files(self, manifest: str) -> dict[str, str]:
        chart, release = build_chart(manifest, self.namespace), self.reconciler
        release["spec"]["values"] = yaml.safe_load(chart[f"{CHART}/values.yaml"])
        return chart | {f"{CHART}/values.yaml": "server: {}\n", MANIFEST: yaml.safe_dump(release, sort_keys=False)}

    async def render(self, checkout: Path) -> str:
        release = (checkout / MANIFEST).read_text()
        values = yaml.safe_dump(yaml.safe_load(release)["spec"]["values"])
        return release + await render_chart(checkout, self.namespace, values)

    async def is_synced(self, commit: str) -> bool:
        return await super().is_synced(commit) and is_ready(await self.api.get(path_of(self.reconciler)))


class FailedHelmRelease(HelmRelease):
    """A HelmRelease whose upgrade has timed out before the alert fires."""

    timeout = "15s"


def is_ready(obj: Json) -> bool:
    """Return True if the current generation of a Flux object is Ready."""
    expected = {"type": "Ready", "status": "True", "observedGeneration": obj["metadata"]["generation"]}
    return any(expected.items() <= condition.items() for condition in fields.items(obj, "status", "conditions"))

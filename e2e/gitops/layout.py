"""The interface between scenarios and repository layouts, and the files that layouts share."""

import re
import textwrap
from abc import ABC, abstractmethod
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

import yaml

from charts import helm
from e2e.harness.api import Api, Json
from e2e.harness.commands import run

MANIFEST = "deploy/app.yaml"
CHART = "charts/app"


@dataclass
class Layout(ABC):
    """The tools poll git only once an hour, so a merge is deployed only if the operator requests a refresh."""

    api: Api
    namespace: str
    url: str
    resources_file: ClassVar[str] = MANIFEST
    """The only file that a higher memory limit may change."""

    def build_files(self, manifest: str) -> dict[str, str]:
        """Return the repository's files for a workload's plain manifests."""
        return {MANIFEST: manifest}

    async def render(self, checkout: Path) -> str:
        """Return the manifests that a checkout declares, without using the operator's renderer."""
        if (checkout / "deploy/kustomization.yaml").exists():
            return (await run("kubectl", "kustomize", str(checkout / "deploy"))).out
        return (checkout / MANIFEST).read_text()

    @property
    @abstractmethod
    def objects(self) -> list[Json]:
        """The objects that connect the tool to the repository."""

    @property
    def reconciler(self) -> Json:
        """The object that the operator pauses."""
        return self.objects[-1]

    @abstractmethod
    async def notify(self) -> None:
        """Do what the forge's webhook does after a push."""

    @abstractmethod
    async def is_synced(self, commit: str) -> bool:
        """Return True if the tool has applied the commit successfully."""


def build_overlay(manifest: str) -> dict[str, str]:
    """Return a base and an overlay that generates the ConfigMap. With ``Recreate``, no old pod survives a release."""
    deployment, settings = manifest.split("---\n")
    config_map = yaml.safe_load(settings)
    literals = "".join(f"      - {key}={value}\n" for key, value in config_map["data"].items())
    return {
        "base/app.yaml": deployment.replace("\nspec:\n", "\nspec:\n  strategy: {type: Recreate}\n"),
        "base/kustomization.yaml": "resources: [app.yaml]\n",
        "deploy/kustomization.yaml": f"namespace: {config_map['metadata']['namespace']}\nresources: [../base]\n"
        f"configMapGenerator:\n  - name: settings\n    literals:\n{literals}",
    }


def build_chart(manifest: str, namespace: str) -> dict[str, str]:
    """Return a chart in which the last container's image and resources are values."""
    parts = re.fullmatch(r"(.*image: )(\S+)(.*resources:\n)(.*)", manifest, re.DOTALL)
    assert parts is not None
    template = (
        parts[1] + "{{ .Values.server.image }}" + parts[3] + "{{- toYaml .Values.server.resources | nindent 12 }}\n"
    )
    resources = textwrap.indent(textwrap.dedent(parts[4]), "    ")
    return {
        f"{CHART}/Chart.yaml": "apiVersion: v2\nname: app\nversion: 1.0.0\n",
        f"{CHART}/values.yaml": f"server:\n  image: {parts[2]}\n  resources:\n{resources}",
        f"{CHART}/templates/app.yaml": template.replace(namespace, "{{ .Release.Namespace }}"),
    }


async def render_chart(checkout: Path, namespace: str, values: str) -> str:
    options = (f"--namespace={namespace}", "--values=-")
    return (await run(str(helm.program()), "template", str(checkout / CHART), *options, stdin=values)).out

"""Deploy a list of manifests with real Helm and kubectl."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from incident_commander.ports import Object
from tests.conda import install_packages
from tests.controlplane import ControlPlane
from tests.rendering import install_tools

HELM_3 = "3.19.0"
TOOLS = ("helm-3", "helm-4", "client-side-apply", "server-side-apply")


@dataclass(frozen=True)
class Deployer:
    tool: str
    plane: ControlPlane
    namespace: str
    folder: Path

    @property
    def is_server_side(self) -> bool:
        return self.tool in ("helm-4", "server-side-apply")

    def run(self, *command: str | Path, stdin: str = "") -> None:
        assert self.plane.assets.kubectl is not None
        path = f"{self.plane.assets.kubectl.parent}{os.pathsep}{os.environ['PATH']}"
        variables = {"PATH": path, "KUBECONFIG": str(self.plane.kubeconfig), "HOME": str(self.folder), "GOGC": "400"}
        done = subprocess.run(command, input=stdin, env=variables, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{command}: {done.stderr[:3000]}"

    def deploy(self, manifests: Sequence[Object]) -> None:
        text = "\n---\n".join(map(json.dumps, manifests))
        if not self.tool.startswith("helm"):
            mode = f"--server-side={self.is_server_side}"
            self.run(
                "kubectl", "apply", mode, "--validate=false", "-n", self.namespace, "-f", "-", stdin=f"---\n{text}"
            )
            return
        chart = self.folder / "chart"
        (chart / "templates").mkdir(parents=True, exist_ok=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
        (chart / "objects.json").write_text(text)
        (chart / "templates/all.yaml").write_text('{{ .Files.Get "objects.json" }}')
        self._helm("upgrade", "--install", "shop", str(chart), "--disable-openapi-validation")

    def roll_back(self) -> None:
        self._helm("rollback", "shop")

    def _helm(self, *arguments: str) -> None:
        folder = install_packages(f"kubernetes-helm=={HELM_3}") / "bin" if self.tool == "helm-3" else install_tools()
        self.run(folder / "helm", *arguments, "-n", self.namespace, "--qps", "500", "--burst-limit", "500")

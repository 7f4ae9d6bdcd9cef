"""Deploy a list of manifests with real Helm and kubectl."""

import json
import os
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from incident_commander._core.ports import Object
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

    @property
    def helm_folder(self) -> Path:
        return install_packages(f"kubernetes-helm=={HELM_3}") / "bin" if self.tool == "helm-3" else install_tools()

    def run(self, *command: str | Path, stdin: str = "") -> None:
        done = subprocess.run(command, input=stdin, env=self._variables, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{command}: {done.stderr[:3000]}"

    def deploy(self, manifests: Sequence[Object]) -> None:
        if self.tool.startswith("helm"):
            self.run(*self._prepare_upgrade(manifests))
            return
        mode, text = f"--server-side={self.is_server_side}", f"---\n{_join(manifests)}"
        self.run("kubectl", "apply", mode, "--validate=false", "-n", self.namespace, "-f", "-", stdin=text)

    @contextmanager
    def start_upgrade(self, manifests: Sequence[Object], *flags: str) -> Iterator[subprocess.Popen[str]]:
        """Run ``helm upgrade`` in the background, and kill it on leaving."""
        command, pipe = [*self._prepare_upgrade(manifests), *flags], subprocess.PIPE
        with subprocess.Popen(command, env=self._variables, stdout=pipe, stderr=subprocess.STDOUT, text=True) as helm:
            try:
                yield helm
            finally:
                helm.kill()

    def roll_back(self) -> None:
        self.run(*self._build_helm_command("rollback", "shop"))

    @property
    def _variables(self) -> dict[str, str]:
        assert self.plane.assets.kubectl is not None
        path = f"{self.plane.assets.kubectl.parent}{os.pathsep}{os.environ['PATH']}"
        return {"PATH": path, "KUBECONFIG": str(self.plane.kubeconfig), "HOME": str(self.folder), "GOGC": "400"}

    def _prepare_upgrade(self, manifests: Sequence[Object]) -> list[str]:
        """Write the chart, and return the command that deploys it."""
        chart = self.folder / "chart"
        (chart / "templates").mkdir(parents=True, exist_ok=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}")
        (chart / "objects.json").write_text(_join(manifests))
        (chart / "templates/all.yaml").write_text('{{ .Files.Get "objects.json" }}')
        return self._build_helm_command("upgrade", "--install", "shop", str(chart), "--disable-openapi-validation")

    def _build_helm_command(self, *arguments: str) -> list[str]:
        return [
            str(self.helm_folder / "helm"),
            *arguments,
            "-n",
            self.namespace,
            "--qps",
            "500",
            "--burst-limit",
            "500",
        ]


def _join(manifests: Sequence[Object]) -> str:
    return "\n---\n".join(map(json.dumps, manifests))

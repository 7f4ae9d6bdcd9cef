"""The trial's directory: its kubeconfig, its tools and the record of which cluster it uses."""

import os
import shlex
from dataclasses import dataclass
from pathlib import Path

from e2e.harness.commands import run
from e2e.harness.operator import PROGRAMS
from e2e.harness.waiting import Failure, Teller
from e2e.kind import local_node
from e2e.trial import tools
from e2e.trial.kind import LOCAL, Kind, find_engine, require_no_local_cluster

_EXTERNAL = "external"
_CLUSTER_OVERRIDES = ("HELM_KUBE", "INCIDENT_COMMANDER_", "KUBERNETES_")
"""Prefixes of variables that could select another cluster despite KUBECONFIG."""


@dataclass(frozen=True)
class Workspace:
    folder: Path

    @property
    def kubeconfig(self) -> Path:
        return self.folder / "kubeconfig"

    @property
    def provider(self) -> str:
        """``docker``, ``podman`` or ``external``; empty if no trial was started."""
        return self._read_record("provider")

    @property
    def node_image(self) -> str:
        """TRY_NODE_IMAGE, or else the value that the trial was started with."""
        return os.environ.get("TRY_NODE_IMAGE") or self._read_record("node-image")

    async def activate(self, external: Path | None, say: Teller) -> Kind | None:
        """Point this process at the trial's tools and kubeconfig. Return None for an external cluster."""
        tools.detect_platform()
        if external is not None and not external.is_file():
            raise Failure(f"TRY_KUBECONFIG={external} is not a file; unset it to use kind")
        if external is not None and self.provider not in ("", _EXTERNAL):
            raise Failure("a trial on kind exists; unset TRY_KUBECONFIG and run `make try-down` first")
        self._apply_node_settings()
        provider = _EXTERNAL if external else self.provider or await find_engine(self.node_image)
        if provider == "podman":
            require_no_local_cluster()
        kind = None if provider == _EXTERNAL else Kind(provider, self.node_image, self.kubeconfig, say)
        self._set_environment()
        for tool in (tools.KUBECTL, tools.HELM, *([tools.KIND] if kind else [])):
            await tools.provide(tool, self.folder / "bin", say)
        if external is not None:
            context = await run("kubectl", "config", "view", f"--kubeconfig={external}", "--minify", "--flatten")
            self.kubeconfig.touch(mode=0o600)
            self.kubeconfig.write_text(context.out)
        (self.folder / "node-image").write_text(self.node_image)
        (self.folder / "provider").write_text(provider)
        return kind

    def _read_record(self, name: str) -> str:
        record = self.folder / name
        return record.read_text() if record.exists() else ""

    def _apply_node_settings(self) -> None:
        """Use the local node's tools and Podman settings if it is selected. An existing trial cannot switch."""
        is_local = self.node_image == LOCAL
        if self.provider and is_local != (self._read_record("node-image") == LOCAL):
            raise Failure("a trial with another node image exists; unset TRY_NODE_IMAGE and run `make try-down` first")
        if is_local:
            folder = local_node.find_folder()
            os.environ.update(PATH=f"{folder}:{os.environ['PATH']}", CONTAINERS_CONF=str(folder / "containers.conf"))

    def _set_environment(self) -> None:
        for name in [name for name in os.environ if name.startswith(_CLUSTER_OVERRIDES)]:
            del os.environ[name]
        os.environ.pop("DOCKER_DEFAULT_PLATFORM", None)  # The node and its images must run without emulation.
        path, kubeconfig = f"{self.folder / 'bin'}:{PROGRAMS}", str(self.kubeconfig)
        os.environ.update(KUBECONFIG=kubeconfig, PATH=f"{path}:{os.environ['PATH']}", HELM=f"{self.folder}/bin/helm")
        self.folder.mkdir(parents=True, exist_ok=True)
        exports = f'export KUBECONFIG={shlex.quote(kubeconfig)}\nexport PATH={shlex.quote(path)}:"$PATH"\n'
        (self.folder / "env").write_text(exports)

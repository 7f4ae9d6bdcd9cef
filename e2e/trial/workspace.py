"""The trial's directory: its kubeconfig, its tools and the record of which cluster it uses."""

from __future__ import annotations

import os
import shlex
from dataclasses import dataclass
from pathlib import Path

from e2e.harness.commands import run
from e2e.harness.operator import PROGRAMS
from e2e.harness.waiting import Failure, Teller
from e2e.trial import tools
from e2e.trial.kind import Kind, find_engine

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
        record = self.folder / "provider"
        return record.read_text() if record.exists() else ""

    async def activate(self, external: Path | None, say: Teller) -> Kind | None:
        """Point this process at the trial's tools and kubeconfig. Return None for an external cluster."""
        tools.detect_platform()
        if external is not None and not external.is_file():
            raise Failure(f"TRY_KUBECONFIG={external} is not a file; unset it to use kind")
        if external is not None and self.provider not in ("", _EXTERNAL):
            raise Failure("a trial on kind exists; unset TRY_KUBECONFIG and run `make try-down` first")
        provider = _EXTERNAL if external else self.provider or await find_engine()
        kind = None if provider == _EXTERNAL else Kind(provider, self.kubeconfig, say)
        self._set_environment()
        for tool in (tools.KUBECTL, tools.HELM, *([tools.KIND] if kind else [])):
            await tools.provide(tool, self.folder / "bin", say)
        if external is not None:
            context = await run("kubectl", "config", "view", f"--kubeconfig={external}", "--minify", "--flatten")
            self.kubeconfig.touch(mode=0o600)
            self.kubeconfig.write_text(context.out)
        (self.folder / "provider").write_text(provider)
        return kind

    def _set_environment(self) -> None:
        for name in [name for name in os.environ if name.startswith(_CLUSTER_OVERRIDES)]:
            del os.environ[name]
        os.environ.pop("DOCKER_DEFAULT_PLATFORM", None)  # The node and its images must run without emulation.
        path, kubeconfig = f"{self.folder / 'bin'}:{PROGRAMS}", str(self.kubeconfig)
        os.environ.update(KUBECONFIG=kubeconfig, PATH=f"{path}:{os.environ['PATH']}", HELM=f"{self.folder}/bin/helm")
        self.folder.mkdir(parents=True, exist_ok=True)
        exports = f'export KUBECONFIG={shlex.quote(kubeconfig)}\nexport PATH={shlex.quote(path)}:"$PATH"\n'
        (self.folder / "env").write_text(exports)

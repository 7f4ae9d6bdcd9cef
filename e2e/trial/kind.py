"""Creates the kind cluster and supplies its images, with Docker or Podman."""

from __future__ import annotations

import asyncio
import os
import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

from e2e.harness.commands import run
from e2e.harness.manifests import ROOT
from e2e.harness.processes import Program
from e2e.harness.waiting import Failure, Teller
from e2e.trial.images import Build

NAME = "incident-commander-trial"
CONFIG = ROOT / "e2e" / "kind" / "cluster.yaml"
AUDIT_LOG = Path("out/kind/audit/audit.log")
"""Relative to the working directory, like the mount in ``CONFIG``."""
_PROVIDER = "KIND_EXPERIMENTAL_PROVIDER"
_ADVICE = {
    "docker": "Start Docker, and check that your user may access its socket",
    "podman": "On macOS, run `podman machine start`",
}
_MEMORY_FIELDS = {"docker": "{{.MemTotal}}", "podman": "{{.Host.MemTotal}}"}
_CGROUP_FIELDS = {"docker": "{{.CgroupVersion}}", "podman": "{{.Host.CgroupsVersion}}"}
_MIN_MEMORY_BYTES = 3.5 * 2**30
"""A virtual machine with 4 GiB reports slightly less."""


async def find_engine() -> str:
    """Return the first working container engine. Raises ``Failure`` with each engine's problem."""
    preferred = os.environ.get(_PROVIDER)
    if preferred and preferred not in _ADVICE:
        raise Failure(f"{_PROVIDER}={preferred} is not supported; set it to docker or podman")
    problems = []
    for engine in [preferred] if preferred else _ADVICE:
        if not (problem := await _check_engine(engine)):
            return engine
        problems.append(f"  {engine} {problem}.")
    raise Failure("\n".join(["the trial needs Docker or Podman:", *problems, "`make demo` needs neither."]))


async def _check_engine(engine: str) -> str:
    if shutil.which(engine) is None:
        return "is not installed"
    # The podman-docker alias fails here, because its template fields are Podman's.
    info = await run(engine, "info", "--format", _MEMORY_FIELDS[engine], check=False)
    memory = int(info.out) if info.out.strip().isdigit() else 0
    if info.code or not memory:
        return f"does not respond ({info.err.strip()[-300:]}). {_ADVICE[engine]}"
    if memory < _MIN_MEMORY_BYTES:
        return f"has {memory / 2**30:.1f} GiB of memory. Give its virtual machine at least 4 GiB"
    cgroups = await run(engine, "info", "--format", _CGROUP_FIELDS[engine], check=False)
    if cgroups.out.strip() in ("1", "v1"):
        return (
            "uses cgroup v1, but the node needs v2. Update its host, or boot it with systemd.unified_cgroup_hierarchy=1"
        )
    return ""


@dataclass(frozen=True)
class Kind:
    """The trial's kind cluster. Logs and image archives are written beside ``kubeconfig``."""

    engine: str
    kubeconfig: Path
    say: Teller

    async def start(self) -> None:
        """Create the cluster, or start its stopped node, and write the kubeconfig."""
        if NAME in (await run("kind", "get", "clusters", env={_PROVIDER: self.engine})).out.split():
            await run(self.engine, "start", f"{NAME}-control-plane")
            await self._run("kind", "export", "kubeconfig", *self._flags)
            return
        AUDIT_LOG.parent.mkdir(parents=True, exist_ok=True)
        AUDIT_LOG.touch()
        await self._run("kind", "create", "cluster", *self._flags, f"--config={CONFIG}", "--wait=5m")

    async def supply(self, build: Build) -> None:
        """Build an image and load it into the node."""
        arguments = [f"--build-arg={argument}" for argument in build.arguments]
        await self._run(self.engine, "build", f"--tag={build.name}", *arguments, str(build.context))
        # `kind load docker-image` always calls docker. Docker from a snap cannot write to /tmp.
        with tempfile.TemporaryDirectory(dir=self.kubeconfig.parent) as scratch:
            archive = f"{scratch}/image.tar"
            self.say("loading it into the node")
            await self._run(self.engine, "save", f"--output={archive}", build.name)
            await self._run("kind", "load", "image-archive", archive, f"--name={NAME}")

    async def delete(self) -> None:
        await self._run("kind", "delete", "cluster", *self._flags)
        shutil.rmtree(AUDIT_LOG.parent, ignore_errors=True)

    @property
    def _flags(self) -> tuple[str, str]:
        return f"--name={NAME}", f"--kubeconfig={self.kubeconfig}"

    async def _run(self, *command: str) -> None:
        """Run a slow command and report its latest output line."""
        log = self.kubeconfig.with_name("command.log")
        log.unlink(missing_ok=True)
        program = Program(command[0], command, {_PROVIDER: self.engine}, log)
        await program.start()
        assert program.process is not None
        exited = asyncio.ensure_future(program.process.wait())
        try:
            while not exited.done():
                await asyncio.wait([exited], timeout=1)
                if log.stat().st_size:
                    self.say(program.tail(1).strip())
        finally:
            await program.end()
        if exited.result():
            raise Failure(f"`{' '.join(command)}` failed. The end of {log}:\n{program.tail(20)}")

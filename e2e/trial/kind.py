"""Creates the kind cluster and supplies its images, with Docker or Podman."""

import os
import re
import shutil
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from e2e.cluster.parts import processes
from e2e.cluster.parts.images import list_build_flags
from e2e.harness.commands import run
from e2e.harness.manifests import ROOT
from e2e.harness.waiting import Failure, Teller
from e2e.kind import local_node
from e2e.trial.images import Build
from e2e.trial.progress import follow

NAME = "incident-commander-trial"
CONFIG = ROOT / "e2e" / "kind" / "cluster.yaml"
AUDIT_LOG = Path("out/kind/audit/audit.log")
"""Relative to the working directory, like the mount in ``CONFIG``."""
LOCAL = "local"
"""The value of TRY_NODE_IMAGE that selects the image of ``local_node``."""
_RECORD = "/kind/trial"
"""A file in the node, written once kind has finished. It names the node's image and the audit log that it mounts."""
_FIRST_MINOR_WITHOUT_CGROUP_V1 = 35
_PROVIDER = "KIND_EXPERIMENTAL_PROVIDER"
_ADVICE = {
    "docker": "Start Docker, and check that your user may access its socket",
    "podman": "On macOS, run `podman machine start`",
}
_MEMORY_FIELDS = {"docker": "{{.MemTotal}}", "podman": "{{.Host.MemTotal}}"}
_CGROUP_FIELDS = {"docker": "{{.CgroupVersion}}", "podman": "{{.Host.CgroupsVersion}}"}
_MIN_MEMORY_BYTES = 3.5 * 2**30
"""A virtual machine with 4 GiB reports slightly less."""


def resolve_image(selection: str) -> str:
    """Return the node image for a value of TRY_NODE_IMAGE, which may be empty."""
    if selection == LOCAL:
        return local_node.compute_name()
    return selection or str(yaml.safe_load(CONFIG.read_text())["nodes"][0]["image"])


def require_no_local_cluster() -> None:
    """Raise ``Failure`` if the local cluster is up. Even `podman info` would leave its pods unable to terminate."""
    if any(processes.pid_of(name) for name in processes.names()):
        raise Failure(
            "the local cluster (e2e/cluster) is up, and Podman would break it by mounting /run/netns. "
            "Run `make cluster-down` first"
        )


async def find_engine(selection: str = "") -> str:
    """Return the first engine that can run the selected node image. Raises ``Failure`` with each engine's problem."""
    preferred = "podman" if selection == LOCAL else os.environ.get(_PROVIDER)
    if preferred and preferred not in _ADVICE:
        raise Failure(f"{_PROVIDER}={preferred} is not supported; set it to docker or podman")
    problems = []
    for engine in [preferred] if preferred else _ADVICE:
        if not (problem := await _check_engine(engine, resolve_image(selection))):
            return engine
        problems.append(f"  {engine} {problem}.")
    raise Failure("\n".join(["the trial needs Docker or Podman:", *problems, "`make demo` needs neither."]))


async def _check_engine(engine: str, image: str) -> str:
    if shutil.which(engine) is None:
        return "is not installed"
    if engine == "podman":
        require_no_local_cluster()
    # The podman-docker alias fails here, because its template fields are Podman's.
    info = await run(engine, "info", "--format", _MEMORY_FIELDS[engine], check=False)
    memory = int(info.out) if info.out.strip().isdigit() else 0
    if info.code or not memory:
        return f"does not respond ({info.err.strip()[-300:]}). {_ADVICE[engine]}"
    if memory < _MIN_MEMORY_BYTES:
        return f"has {memory / 2**30:.1f} GiB of memory. Give its virtual machine at least 4 GiB"
    cgroups = await run(engine, "info", "--format", _CGROUP_FIELDS[engine], check=False)
    if cgroups.out.strip() in ("1", "v1") and _needs_cgroup_v2(image):
        return (
            "uses cgroup v1, but Kubernetes 1.35 and newer need v2. Set TRY_NODE_IMAGE to a node image of "
            "Kubernetes 1.34, or boot the host with systemd.unified_cgroup_hierarchy=1"
        )
    return ""


def _needs_cgroup_v2(image: str) -> bool:
    """Return True if the image's tag names a Kubernetes whose kubelet refuses cgroup v1."""
    version = re.search(r":v1\.(\d+)", image)
    return version is not None and int(version[1]) >= _FIRST_MINOR_WITHOUT_CGROUP_V1


@dataclass(frozen=True)
class Kind:
    """A kind cluster, by default the trial's. Logs and image archives are written beside ``kubeconfig``.

    ``selection`` is the value of TRY_NODE_IMAGE. ``config`` must mount the directory of ``audit_log``.
    """

    engine: str
    selection: str
    kubeconfig: Path
    say: Teller
    name: str = NAME
    config: Path = CONFIG
    audit_log: Path = field(default_factory=lambda: AUDIT_LOG)

    @property
    def control_plane(self) -> str:
        """The name of the control plane's Node and container."""
        return f"{self.name}-control-plane"

    @property
    def has_registry(self) -> bool:
        """False for the local node, which has only the images that were built for it."""
        return self.selection != LOCAL

    async def start(self) -> None:
        """Start the existing node if it is complete and current, or else create one. Write the kubeconfig."""
        image = resolve_image(self.selection)
        record = f"{image} {self.audit_log.absolute()}"
        exists = self.name in (await run("kind", "get", "clusters", env={_PROVIDER: self.engine})).out.split()
        if exists and await self._restart() == record:
            await self._run("kind", "export", "kubeconfig", *self._flags)
            return
        if exists:
            await self.delete()
        self._create_audit_log()
        await self._run(
            "kind", "create", "cluster", *self._flags, f"--config={self.config}", f"--image={image}", "--wait=5m"
        )
        await run(self.engine, "exec", "--interactive", self.control_plane, "tee", _RECORD, stdin=record)

    async def supply(self, build: Build) -> None:
        """Build an image and load it into the node."""
        arguments = [f"--build-arg={argument}" for argument in build.arguments]
        arguments += [] if self.has_registry else list_build_flags()
        await self._run(self.engine, "build", f"--tag={build.name}", *arguments, str(build.context))
        await self.load(build.name)

    async def load(self, image: str) -> None:
        """Load one of the engine's images into every node."""
        # `kind load docker-image` always calls docker. Docker from a snap cannot write to /tmp.
        with tempfile.TemporaryDirectory(dir=self.kubeconfig.parent) as scratch:
            archive = f"{scratch}/image.tar"
            self.say("loading it into the node")
            await self._run(self.engine, "save", f"--output={archive}", image)
            await self._run("kind", "load", "image-archive", archive, f"--name={self.name}")

    async def delete(self) -> None:
        await self._run("kind", "delete", "cluster", *self._flags)
        shutil.rmtree(self.audit_log.parent, ignore_errors=True)

    async def _restart(self) -> str:
        """Start the node and return its record, which is empty if it cannot start or its creation did not finish."""
        if not self.audit_log.exists():
            # A running node would keep writing to the deleted file.
            await self._run(self.engine, "stop", self.control_plane)
            self._create_audit_log()
        await run(self.engine, "start", self.control_plane, check=False)
        return (await run(self.engine, "exec", self.control_plane, "cat", _RECORD, check=False)).out

    @property
    def _flags(self) -> tuple[str, str]:
        return f"--name={self.name}", f"--kubeconfig={self.kubeconfig}"

    async def _run(self, *command: str) -> None:
        await follow(command, {_PROVIDER: self.engine}, self.kubeconfig.with_name("command.log"), self.say)

    def _create_audit_log(self) -> None:
        self.audit_log.parent.mkdir(parents=True, exist_ok=True)
        self.audit_log.touch()

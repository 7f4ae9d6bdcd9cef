"""A real git server and a real OCI registry on loopback, each serving a copy of the chart."""

import asyncio
import shutil
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator
from contextlib import ExitStack, asynccontextmanager
from pathlib import Path

import yaml

from charts.helm import CHART, program
from e2e.harness import chart
from e2e.harness.commands import run
from e2e.harness.manifests import OUT, ROOT
from e2e.harness.processes import Program
from e2e.harness.waiting import NotYet, Teller, wait_for
from tests.controlplane import debian
from tests.gitea import run_gitea
from tests.ports import free_port


class Source(ABC):
    """A working copy of the chart and the URL at which it is published."""

    manifest: Path
    """The shipped file that installs the chart from this kind of source."""

    def __init__(self, folder: Path, url: str) -> None:
        self.url = url
        self.checkout = folder / "checkout"
        self.chart = shutil.copytree(CHART, self.checkout / CHART.relative_to(ROOT), symlinks=True)

    @abstractmethod
    async def publish(self) -> str:
        """Publish the working copy as a new revision, and return the chart version that Flux must derive from it."""


class GitSource(Source):
    """A branch. Every commit has the same version in Chart.yaml."""

    manifest = ROOT / "deploy/flux/git.yaml"

    def __init__(self, folder: Path, url: str, token: str) -> None:
        super().__init__(folder, url)
        self._token = token

    async def publish(self) -> str:
        await self._git("init", "--initial-branch=main")
        await self._git("add", ".")
        await self._git("commit", "--message=Update the chart")
        await self._git("-c", f"http.extraHeader=Authorization: token {self._token}", "push", self.url, "main")
        version = yaml.safe_load((self.chart / "Chart.yaml").read_text())["version"]
        return f"{version}+{(await self._git('rev-parse', 'HEAD'))[:12]}"

    async def _git(self, *arguments: str) -> str:
        identity = ("-c", "user.name=Dana", "-c", "user.email=dana@example.com")
        return (await run("git", "-C", str(self.checkout), *identity, *arguments)).out


class OciSource(Source):
    """Packages with successive patch versions."""

    manifest = ROOT / "deploy/flux/oci.yaml"

    def __init__(self, folder: Path, url: str) -> None:
        super().__init__(folder, url)
        self._next_version: str = yaml.safe_load((self.chart / "Chart.yaml").read_text())["version"]

    async def publish(self) -> str:
        version = self._next_version
        minor, _, patch = version.rpartition(".")
        self._next_version = f"{minor}.{int(patch) + 1}"
        await chart.helm("package", str(self.chart), f"--version={version}", f"--destination={self.checkout}")
        package, namespace = self.checkout / f"{CHART.name}-{version}.tgz", self.url.rpartition("/")[0]
        pushed = await run(str(program()), "push", "--plain-http", str(package), namespace)
        return f"{version}+{pushed.said.partition('Digest: sha256:')[2][:12]}"


@asynccontextmanager
async def serve_git(folder: Path) -> AsyncIterator[Source]:
    """Run Gitea with an empty repository."""
    with ExitStack() as stack:
        gitea = await asyncio.to_thread(stack.enter_context, run_gitea(folder))
        repository = await gitea.create_repository(CHART.name)
        yield GitSource(folder, f"{repository.url}.git", gitea.token)


@asynccontextmanager
async def serve_oci(folder: Path) -> AsyncIterator[Source]:
    """Run the CNCF Distribution registry. Flux accepts plain HTTP on loopback."""
    await asyncio.to_thread(debian.install, ["docker-registry"])
    port, config = free_port(), folder / "registry.yaml"
    storage = {"filesystem": {"rootdirectory": str(folder / "storage")}}
    config.write_text(yaml.safe_dump({"version": 0.1, "storage": storage, "http": {"addr": f"127.0.0.1:{port}"}}))
    registry = Program("registry", ["docker-registry", "serve", str(config)], {}, OUT / "logs/registry.log")

    async def poll() -> None:
        registry.check()
        try:
            _, connection = await asyncio.open_connection("127.0.0.1", port)
        except OSError as error:
            raise NotYet(str(error)) from error
        connection.close()

    await registry.start()
    try:
        await wait_for("the registry", poll, seconds=30, say=Teller())
        yield OciSource(folder, f"oci://127.0.0.1:{port}/charts/{CHART.name}")
    finally:
        await registry.end()


SOURCES = {"git": serve_git, "oci": serve_oci}

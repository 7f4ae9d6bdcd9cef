"""Builds the operator's images, and installs, upgrades and rolls back its chart."""

import asyncio
import hashlib
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path

from charts.helm import CHART
from e2e.cluster.parts import images
from e2e.harness import chart
from e2e.harness.commands import run
from e2e.harness.manifests import ROOT
from e2e.lifecycle.context import Context
from e2e.nodes.cluster import Nodes
from incident_commander.api.names import OPERATOR_NAMESPACE
from release.source import export_commit

PREVIOUS_COMMIT = "0b8e08a5"
_PREVIOUS_SETTINGS = (
    "detector.enabled=true,detector.ignoreSilences=true,detector.releaseAnalysis=true,detector.changeAnalysis=true",
    "scanner.enabled=true,fixProposals.enabled=true,notifications.urlSecret.name=",
)
"""The preset auto, without which the upgrade is refused under a policy in mode Auto, and no second destination."""
_REPOSITORY = "localhost/incident-commander"
_PREVIOUS_IMAGE = f"{_REPOSITORY}:{PREVIOUS_COMMIT}"
_OVERRIDES = Path(__file__).with_name("values.yaml")


class Release(StrEnum):
    """An installation that a case starts from. All but ``DEFAULTS`` use their version's production example."""

    PRODUCTION = "production"
    DEFAULTS = "defaults"
    PREVIOUS = "previous"
    UPGRADED = "upgraded"
    """The current version, with the previous one in Helm's history."""


async def build_current_image() -> str:
    """Build the checkout's image, and return a name that changes with its content."""
    name = f"{_REPOSITORY}:nodes"
    await asyncio.to_thread(images.build, ROOT, None, name)
    image_id = (await run("buildah", "inspect", "--type=image", "--format={{.FromImageID}}", name)).out.strip()
    await run("buildah", "tag", name, unique_name := f"{name}-{image_id[:12]}")
    return unique_name


async def build_previous_image() -> None:
    if not images.is_in_buildah(_PREVIOUS_IMAGE):
        with export_commit(PREVIOUS_COMMIT) as source:
            await asyncio.to_thread(images.build, source.folder, None, _PREVIOUS_IMAGE)


@dataclass(frozen=True)
class Releases:
    """The Helm release. The file ``record`` says what is installed, so that a later run can reuse it."""

    context: Context
    nodes: Nodes
    image: str
    record: Path

    async def provide(self, release: Release) -> None:
        """Install the release from scratch, unless it is installed already."""
        if self.record.exists() and self.record.read_text() == self._describe(release):
            return
        self.record.unlink(missing_ok=True)
        await chart.remove_release(self.context.api, self.context.log)
        await run("kubectl", "delete", f"--filename={ROOT / 'crds'}", "--ignore-not-found", seconds=300)
        if release in (Release.PRODUCTION, Release.DEFAULTS):
            await self._install(ROOT, self.image, is_production=release is Release.PRODUCTION)
        else:
            await self.nodes.load_image(_PREVIOUS_IMAGE)
            with export_commit(PREVIOUS_COMMIT) as source:
                await self._install(source.folder, _PREVIOUS_IMAGE, is_production=True)
        if release is Release.UPGRADED:
            await self.upgrade()
        self.record.write_text(self._describe(release))

    async def upgrade(self) -> None:
        """Upgrade the previous version to the checkout's, CRDs first."""
        self.record.unlink(missing_ok=True)
        await self._install(ROOT, self.image, is_production=True)
        self.record.write_text(self._describe(Release.UPGRADED))

    async def roll_back(self) -> None:
        """Return to the previous version. The CRDs stay at the newer one."""
        self.record.unlink(missing_ok=True)
        await self.context.run_helm("rollback", "--wait", "--timeout=10m")

    async def _install(self, source: Path, image: str, *, is_production: bool) -> None:
        crds = f"--filename={source / 'crds'}"
        await run("kubectl", "apply", "--server-side", "--force-conflicts", crds, seconds=300)
        await run("kubectl", "wait", "--for=condition=Established", crds, f"--namespace={OPERATOR_NAMESPACE}")
        folder = source / CHART.relative_to(ROOT)
        values = [folder / "examples" / "production.yaml", _OVERRIDES] if is_production else [_OVERRIDES]
        repository, _, tag = image.rpartition(":")
        settings = (f"image.repository={repository}", f"image.tag={tag}", "metrics.scrapeAnnotations=false")
        await chart.install(
            self.context.log, folder, settings if source == ROOT else settings + _PREVIOUS_SETTINGS, values
        )

    def _describe(self, release: Release) -> str:
        files = [_OVERRIDES, *sorted(file for file in CHART.rglob("*") if file.is_file())]
        return f"{release} {self.image} {hashlib.sha256(b''.join(map(Path.read_bytes, files))).hexdigest()}"

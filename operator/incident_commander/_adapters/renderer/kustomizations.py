"""Replace the remote references of kustomizations with local copies.

This is not the security boundary: the sandbox denies any URL or outside path that is not recognised here.
"""

import asyncio
import hashlib
import posixpath
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field

from yarl import URL

from incident_commander._adapters.renderer.charts import Charts, format_scalar
from incident_commander._adapters.renderer.downloads import refuse_download
from incident_commander._adapters.renderer.files import (
    check_size,
    mount_files,
    read_document,
    resolve_path,
    unpack_archive,
)
from incident_commander._core.ports.renderer import RenderFailure, RenderRefusal
from incident_commander._fixes.gitops.documents import Node, replace_scalar

_FILE_NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_BASE_FIELDS = ("resources", "bases", "components", "generators", "transformers", "validators")
_REMOTE = re.compile(r"(git::)?([a-z]+://|[\w.-]+@[\w.-]+[:/]|github\.com[:/])", re.IGNORECASE)


@dataclass(slots=True)
class Localizer:
    """Adds downloads to ``files``, where each repository is one top-level directory."""

    files: dict[str, bytes]
    charts: Charts
    _visited: set[str] = field(default_factory=set)

    async def localize(self, directory: str) -> None:
        """Rewrite the kustomization in a directory, and those that it includes. Raises ``RenderRefusal``."""
        path = next((path for name in _FILE_NAMES if (path := f"{directory}/{name}") in self.files), None)
        if path is None or path in self._visited:
            return
        self._visited.add(path)
        kustomization = read_document(self.files, path)
        for node, prefix, reference in _iter_references(kustomization):
            await asyncio.sleep(0)  # lets the request's deadline interrupt the recursion
            is_base = node.keys[1] in _BASE_FIELDS
            if _REMOTE.match(reference):
                target = await self._fetch(directory, reference, is_base=is_base)
                local = prefix + posixpath.relpath(f"/{target}", f"/{directory}")
                self.files[path] = replace_scalar(self.files[path].decode(), node, local).encode()
                check_size(self.files)
            else:
                target = resolve_path(directory, reference)
            if is_base:
                await self.localize(target)
        for chart in kustomization.items("helmCharts"):
            await self._add_chart(
                resolve_path(directory, kustomization.text("helmGlobals", "chartHome") or "charts"), chart
            )

    async def _add_chart(self, home: str, chart: Node) -> None:
        if not self.charts.sandbox.has_landlock:
            raise RenderRefusal(
                RenderFailure.INVALID, f"helmCharts in {chart.file} needs Landlock on the renderer's node"
            )
        repository, name, version = chart.text("repo"), chart.text("name"), format_scalar(chart.get("version"))
        directory = resolve_path(home, f"{name}-{version}/{name}" if repository and version else name)
        if repository and f"{directory}/Chart.yaml" not in self.files:
            archive = await self.charts.fetch(repository, name, version)
            self.files |= mount_files(directory, await asyncio.to_thread(unpack_archive, archive))
            check_size(self.files)

    async def _fetch(self, directory: str, reference: str, *, is_base: bool) -> str:
        """Download a file or a repository, and return the referenced path."""
        downloads = self.charts.downloads
        url = parse_remote(reference)
        is_repository = is_base and bool(re.search(r"//|\.git(/|$)", url.path) or {"ref", "version"} & set(url.query))
        if not is_repository:
            is_file = not is_base or url.suffix in (".yaml", ".yml", ".json")
            with suppress(*(() if is_file else (RenderRefusal,))):
                content = await downloads.get_cached(url, lambda: downloads.fetch(url))
                if is_file or re.search(rb"(?m)^apiVersion:|\A\s*\{", content):
                    path = resolve_path(directory, f"{_name_download(url)}/{url.name or 'file'}")
                    self.files[path] = content
                    return path
        repository, ref, subdirectory = split_repository(url)
        archive = await downloads.get_cached((repository, ref), lambda: self._fetch_archive(repository, ref))
        root = _name_download(repository.with_query(ref=ref))
        if root not in self._visited:
            self._visited.add(root)
            self.files |= mount_files(root, await asyncio.to_thread(unpack_archive, archive))
        return resolve_path(root, subdirectory)

    async def _fetch_archive(self, repository: URL, ref: str) -> bytes:
        """Try the archive URL of GitHub and Gitea, then that of GitLab."""
        failures = []
        for path in (f"archive/{ref}.tar.gz", f"-/archive/{ref}/{repository.name}.tar.gz"):
            try:
                if (archive := await self.charts.downloads.fetch(repository / path)).startswith(b"\x1f\x8b"):
                    return archive
            except RenderRefusal as refusal:
                failures.append(refusal)
        raise failures[0] if failures else refuse_download(repository, f"it has no public archive of {ref}")


def parse_remote(reference: str) -> URL:
    """Return the HTTP URL of a remote reference. An SSH address becomes HTTPS on the same host."""
    ssh = r"^(?:ssh://(?:[\w.-]+@)?([\w.-]+)(?::\d+)?|[\w.-]+@([\w.-]+)|(github\.com))[:/]"
    return URL(re.sub(ssh, r"https://\1\2\3/", reference.removeprefix("git::")))


def split_repository(url: URL) -> tuple[URL, str, str]:
    """Return the repository, git reference and directory of a remote base."""
    for pattern in (r"(.+?)//(.*)", r"(.+?\.git)(/.*|)", r"(/[^/]+/[^/]+)(.*)"):
        if match := re.fullmatch(pattern, url.path):
            ref = url.query.get("ref") or url.query.get("version") or "HEAD"
            return url.with_path(match[1].removesuffix(".git")), ref, match[2].strip("/")
    raise refuse_download(url, "it is neither a manifest nor a repository in gitOps.renderer.sources")


def _name_download(url: URL) -> str:
    return f"remote-{hashlib.sha256(str(url).encode()).hexdigest()[:16]}"


def _iter_references(kustomization: Node) -> Iterator[tuple[Node, str, str]]:
    """Yield each field that holds a path or URL, with its ``KEY=`` prefix and the rest."""
    nodes = [kustomization.get("openapi", "path")]
    for name in (*_BASE_FIELDS, "crds", "configurations", "patchesStrategicMerge"):
        nodes += kustomization.items(name)
    for name in ("patches", "patchesJson6902", "replacements"):
        nodes += [item.get("path") for item in kustomization.items(name)]
    for chart in kustomization.items("helmCharts"):
        nodes += [chart.get("valuesFile"), *chart.items("additionalValuesFiles")]
    for generator in (*kustomization.items("configMapGenerator"), *kustomization.items("secretGenerator")):
        nodes += [generator.get("env"), *generator.items("envs")]
        for node in generator.items("files"):
            key, separator, path = node.text().rpartition("=")
            yield node, key + separator, path
    for node in nodes:
        if node.text() and not re.search(r"[\n{]", node.text()):  # otherwise inline YAML
            yield node, "", node.text()

"""Download Helm charts from HTTP and OCI repositories, and add a chart's dependencies to its files."""

import asyncio
import hashlib
import json
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import yaml
from yarl import URL

from incident_commander._adapters.renderer.downloads import Downloads, decode_json, refuse_download
from incident_commander._adapters.renderer.files import (
    check_size,
    mount_files,
    parse_objects,
    read_document,
    resolve_path,
    select_directory,
)
from incident_commander._adapters.renderer.sandbox import Sandbox
from incident_commander._core.ports.renderer import Files, RenderFailure, RenderRefusal
from incident_commander._fixes.gitops.documents import Node

_MAX_DEPENDENCY_DEPTH = 5
_MAX_INDEX_DEPTH = 50
_TAGS_PER_PAGE = 100
_VERSION = r"v?\d{1,18}\.\d{1,18}\.\d{1,18}(-(?!0\d)[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?"
_CHART_LAYERS = ("application/vnd.cncf.helm.chart.content.v1.tar+gzip", "application/tar+gzip")
# Helm evaluates version ranges itself, so that they mean the same as in the reconciler.
_SELECTOR_CHART = {
    "selector/Chart.yaml": b"{apiVersion: v2, name: selector, version: 1.0.0}",
    "selector/templates/result.yaml": b"""{{ $best := "" }}{{ range .Values.versions }}
{{- if and (semverCompare $.Values.wanted .) (or (not $best) (gt ((semver .).Compare (semver $best)) 0)) }}
{{- $best = . }}{{ end }}{{ end }}best: {{ quote $best }}""",
}


@dataclass(frozen=True, slots=True)
class Charts:
    """Methods raise ``RenderRefusal``."""

    downloads: Downloads
    sandbox: Sandbox

    async def fetch(self, repository: str, name: str, version: str) -> bytes:
        """Return the archive of the newest chart version in a range."""
        if not repository.startswith(("http://", "https://", "oci://")):
            raise RenderRefusal(
                RenderFailure.NOT_FETCHABLE, f"the repository of chart {name} is not an http, https or oci URL"
            )
        fetch = self._fetch_oci if repository.startswith("oci://") else self._fetch_indexed
        key = repository.rstrip("/"), name, version
        return await self.downloads.get_cached(key, lambda: fetch(*key))

    async def build_dependencies(self, files: Files, directory: str, depth: int = 0) -> dict[str, bytes]:
        """Return a chart's files with the dependencies that ``charts/`` lacks, like ``helm dependency build``."""
        if depth > _MAX_DEPENDENCY_DEPTH:
            raise RenderRefusal(
                RenderFailure.OVER_LIMIT, f"the dependencies of {directory} form a cycle or are too deep"
            )
        await asyncio.sleep(0)  # lets the request's deadline interrupt the recursion
        chart = select_directory(files, directory)
        if "Chart.yaml" not in chart:
            raise RenderRefusal(RenderFailure.INVALID, f"{directory}/Chart.yaml does not exist")
        stem = f"{directory}/{'requirements' if 'requirements.yaml' in chart else 'Chart'}"
        lock, vendored = read_document(files, f"{stem}.lock"), _list_vendored(chart)
        added: dict[object, int] = {}  # aliases share one copy
        for dependency in read_document(files, f"{stem}.yaml").items("dependencies"):
            name, repository = dependency.text("name"), dependency.text("repository")
            if name in vendored or not repository:
                continue
            if repository.startswith("file://"):
                path = resolve_path(directory, repository.removeprefix("file://"))
                subchart = await self.build_dependencies(files, path, depth + 1)
                chart |= mount_files(f"charts/dependency-{added.setdefault(path, len(added))}", subchart)
            else:
                archive = await self.fetch(repository, name, await self._apply_lock(dependency, lock))
                chart[f"charts/dependency-{added.setdefault(archive, len(added))}.tgz"] = archive
            check_size(chart)
        return chart

    async def _apply_lock(self, dependency: Node, lock: Node) -> str:
        name, wanted = dependency.text("name"), format_scalar(dependency.get("version"))
        if lock.value is None:
            return wanted
        locked = [item.text("version") for item in lock.items("dependencies") if item.text("name") == name]
        if version := await self._select_version(locked, wanted):
            return version
        raise RenderRefusal(
            RenderFailure.INVALID, f"{lock.file} does not have {name} {wanted}; run helm dependency update"
        )

    async def _select_version(self, versions: Sequence[str], wanted: str) -> str:
        if wanted in versions:
            return wanted
        valid = [version for version in versions if re.fullmatch(_VERSION, version)]
        values = json.dumps({"versions": valid, "wanted": wanted or "*"}).encode()
        files = _SELECTOR_CHART | {"selector/values.yaml": values}
        output = await self.downloads.get_cached(
            hashlib.sha256(values).digest(), lambda: self.sandbox.run(files, "helm", "template", "./selector")
        )
        return str(parse_objects(output)[0]["best"])

    async def _fetch_indexed(self, repository: str, name: str, wanted: str) -> bytes:
        index = URL(repository) / "index.yaml"
        try:
            locations = await asyncio.to_thread(_read_index, await self.downloads.fetch(index), name)
        except yaml.YAMLError:
            raise refuse_download(index, "it is not a chart repository index") from None
        if not (version := await self._select_version(list(locations), wanted)):
            raise refuse_download(URL(repository), f"it has no chart {name} {wanted}")
        return await self.downloads.fetch(index.join(URL(locations[version])))

    async def _fetch_oci(self, repository: str, name: str, wanted: str) -> bytes:
        base, version = self.downloads.locate_registry(f"{repository}/{name}".rstrip("/")), wanted
        if not re.fullmatch(rf"{_VERSION}|sha256:[0-9a-f]{{64}}", wanted):
            version = await self._select_version(await self._list_versions(base), wanted)
        if not version:
            raise refuse_download(base, f"it has no version {wanted}")
        manifest = decode_json(base, await self.downloads.fetch(base / "manifests" / version.replace("+", "_")))
        for layer in manifest.items("layers"):
            if layer.text("mediaType") in _CHART_LAYERS:
                archive = await self.downloads.fetch(base / "blobs" / layer.text("digest"))
                if layer.text("digest") != f"sha256:{hashlib.sha256(archive).hexdigest()}":
                    raise refuse_download(base, "the chart does not match its digest")
                return archive
        raise refuse_download(base, "it is not a Helm chart")

    async def _list_versions(self, base: URL) -> list[str]:
        url = (base / "tags/list").with_query(n=_TAGS_PER_PAGE)
        tags: list[str] = []
        while True:
            page = [tag.text() for tag in decode_json(url, await self.downloads.fetch(url)).items("tags")]
            is_last = len(page) != _TAGS_PER_PAGE or page[-1] in tags
            tags += page
            if is_last:
                return [tag.replace("_", "+") for tag in tags]
            url = url.update_query(last=page[-1])


def format_scalar(node: Node) -> str:
    """Return a string or an unquoted number as text."""
    return str(node.value) if isinstance(node.value, int | float) else node.text()


def _list_vendored(chart: Files) -> set[str]:
    archives = {match[1] for path in chart if (match := re.fullmatch(rf"charts/([^/]+?)(-{_VERSION})?\.tgz", path))}
    unpacked = (path for path in chart if re.fullmatch(r"charts/[^/]+/Chart\.yaml", path))
    return archives | {read_document(chart, path).text("name") for path in unpacked}


def _read_index(index: bytes, name: str) -> dict[str, str]:
    """Return one chart's URLs by version. The index is streamed, because loading a large one takes gigabytes."""
    versions, urls = {}, {}
    path: list[Any] = []  # per open collection: an index, a key, or None before a key
    for event in yaml.parse(index, yaml.CSafeLoader):
        if isinstance(event, yaml.CollectionStartEvent):
            path.append(0 if isinstance(event, yaml.SequenceStartEvent) else None)
            if len(path) > _MAX_INDEX_DEPTH:
                raise yaml.YAMLError
            continue
        if isinstance(event, yaml.CollectionEndEvent):
            path.pop()
        elif isinstance(event, yaml.ScalarEvent) and path:
            if path[-1] is None:
                path[-1] = event.value
                continue
            if path[:2] == ["entries", name]:
                if path[3:] == ["version"]:
                    versions[path[2]] = event.value
                elif path[3:] == ["urls", 0]:
                    urls[path[2]] = event.value
        if path:
            path[-1] = path[-1] + 1 if isinstance(path[-1], int) else None
    return {version: urls[position] for position, version in versions.items() if position in urls}

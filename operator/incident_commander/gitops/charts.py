"""Collects the layers of a Helm chart in the repository, without rendering it."""

from __future__ import annotations

import posixpath
import re
from dataclasses import replace

from incident_commander.evidence.kube import fields
from incident_commander.gitops.documents import Node
from incident_commander.gitops.layers import Layer, Role, normalise_key
from incident_commander.gitops.source import join_path
from incident_commander.gitops.tree import Tree
from incident_commander.ports import Object

_SUBCHART_FILES = ("/Chart.yaml", "/values.yaml", ".tgz")


async def load_chart(tree: Tree, chart: str | None, files: list[str], obj: Object) -> list[Layer]:
    """Return the layers of a chart in the repository, if there is one, and of its values files."""
    layers: list[Layer] = []
    files = [path for path in files if path in tree.files]
    if chart is not None:
        defaults = join_path(chart, "values.yaml")
        files = [path for path in files if path != defaults]
        names = (posixpath.relpath(f"/{path}", f"/{chart}") for path in tree.list_directory(chart) if path != defaults)
        has_variants = any(re.fullmatch(r"(?!charts/|ci/|templates/).*values.*\.ya?ml", name) for name in names)
        layers = [
            replace(layer, via=(chart, *layer.via), is_default=layer.is_default or has_variants or bool(files))
            for layer in (*await _load_subcharts(tree, chart, obj), *await _load_directory(tree, chart))
        ]
    for path in files:
        layers += [Layer(Role.VALUES, node, is_default=path != files[-1]) for node in await tree.read_documents(path)]
    return layers


async def _load_directory(tree: Tree, chart: str, *section: str) -> list[Layer]:
    """Return a chart's metadata, templates and default values. A subchart's values are a section of its parent's."""
    layers = [Layer(Role.OPAQUE, node) for node in await tree.read_documents(join_path(chart, "Chart.yaml"))]
    layers += [_build_unread(tree, path) for path in tree.list_directory(join_path(chart, "templates"))]
    if (defaults := join_path(chart, "values.yaml")) in tree.files:
        layers += [Layer(Role.VALUES, node, at=section) for node in await tree.read_documents(defaults)]
    return layers


async def _load_subcharts(tree: Tree, chart: str, obj: Object) -> list[Layer]:
    """Read the subchart that the object is named after. The effect of any other is unknown."""
    vendored = join_path(chart, "charts")
    paths = [path for path in tree.list_directory(vendored) if path.endswith(_SUBCHART_FILES)]
    subcharts = await _list_subcharts(tree, chart, paths)
    own = [name for name in subcharts if normalise_key(name) in normalise_key(fields.name(obj))]
    layers: list[Layer] = []
    if section := max(own, key=len, default=""):
        directory = subcharts[section]
        is_shared = not directory.startswith(f"{vendored}/") or list(subcharts.values()).count(directory) > 1
        layers = await _load_directory(tree, directory, section)
        layers = [replace(layer, via=(directory,), is_default=is_shared) for layer in layers]
    read = {layer.node.file for layer in layers}
    return [_build_unread(tree, path) for path in paths if path not in read] + layers


async def _list_subcharts(tree: Tree, chart: str, vendored_files: list[str]) -> dict[str, str]:
    """Return the directory of each unpacked or ``file://`` subchart, by its name or alias."""
    declared: dict[str, str] = {}
    for document in await tree.read_documents(join_path(chart, "Chart.yaml")):
        for dependency in document.items("dependencies"):
            name, local = dependency.text("name"), dependency.text("repository").partition("file://")[2]
            declared[dependency.text("alias") or name] = join_path(chart, local or f"charts/{name}")
    for directory in map(posixpath.dirname, vendored_files):
        if posixpath.dirname(directory) == join_path(chart, "charts") and directory not in declared.values():
            declared[posixpath.basename(directory)] = directory
    return {name: directory for name, directory in declared.items() if join_path(directory, "Chart.yaml") in tree.files}


def _build_unread(tree: Tree, path: str) -> Layer:
    return Layer(Role.OPAQUE, Node(path, (), tree.files[path]))

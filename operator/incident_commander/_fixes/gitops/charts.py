"""Collects the layers of a Helm chart in the repository, without rendering it."""

import posixpath
import re
from collections.abc import Collection, Sequence
from dataclasses import replace

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.documents import Node
from incident_commander._fixes.gitops.layers import Layer, Role, list_chart_keys, normalise_key
from incident_commander._fixes.gitops.source import join_path
from incident_commander._fixes.gitops.tree import Tree

DEPENDENCY_FILES = ("Chart.yaml", "requirements.yaml")
_SUBCHART_FILES = ("/Chart.yaml", "/values.yaml", ".tgz")
_VERSION = r"-v?\d+\.\d.*"


async def load_chart(
    tree: Tree, chart: str | None, files: list[str], obj: Object, inline: Sequence[Layer] = ()
) -> list[Layer]:
    """Return the layers of a chart in the repository, if there is one, of its values files and of inline values."""
    defaults = None if chart is None else join_path(chart, "values.yaml")
    files = [path for path in files if path in tree.files and path != defaults]
    overrides: list[Layer] = []
    for path in files:
        overrides += [
            Layer(Role.VALUES, node, is_default=path != files[-1]) for node in await tree.read_documents(path)
        ]
    if chart is None:
        return [*overrides, *inline]
    section, subchart, problem = await _load_subchart(tree, chart, obj)
    read = {layer.node.file for layer in subchart}
    vendored = (path for path in tree.list_directory(join_path(chart, "charts")) if path.endswith(_SUBCHART_FILES))
    unread = [_build_unread(tree, path) for path in vendored if path not in read]
    is_default = bool(files) or _has_variants(tree, chart)
    own = [replace(layer, is_template=False) if section else layer for layer in await _load_directory(tree, chart)]
    layers = [
        replace(layer, via=(chart, *layer.via), is_default=layer.is_default or is_default)
        for layer in (*unread, *subchart, *own)
    ]
    layers += [*overrides, *inline]
    if not section:
        return layers
    return [replace(layer, subchart=(section, problem)) for layer in _keep_values(layers, (section, "global"))]


def _has_variants(tree: Tree, chart: str) -> bool:
    """Return True if a chart has values files besides its defaults."""
    names = {posixpath.relpath(f"/{path}", f"/{chart}") for path in tree.list_directory(chart)} - {"values.yaml"}
    return any(re.fullmatch(r"(?!charts/|ci/|templates/).*values.*\.ya?ml", name) for name in names)


def _keep_values(layers: list[Layer], sections: Collection[str]) -> list[Layer]:
    """Remove the Helm values outside the sections."""
    kept = []
    for layer in layers:
        node = layer.node
        if layer.role is Role.VALUES and not layer.at and isinstance(node.value, dict):
            kept.append(
                replace(layer, node=replace(node, value={k: v for k, v in node.value.items() if k in sections}))
            )
        elif layer.role is not Role.VALUES or not layer.at or layer.at[0] in sections:
            kept.append(layer)
    return kept


async def _load_directory(tree: Tree, chart: str, *section: str) -> list[Layer]:
    """Return a chart's metadata, templates and default values. A subchart's values are a section of its parent's."""
    layers = [Layer(Role.OPAQUE, node) for node in await tree.read_documents(join_path(chart, "Chart.yaml"))]
    templates = tree.list_directory(join_path(chart, "templates"))
    layers += [replace(_build_unread(tree, path), is_template=True) for path in templates]
    defaults = join_path(chart, "values.yaml")
    for node in await tree.read_documents(defaults) if defaults in tree.files else ():
        values = node.value
        if section and isinstance(values, dict) and "global" in values:
            layers.append(Layer(Role.VALUES, node.get("global"), at=("global",)))
            values = {key: value for key, value in values.items() if key != "global"}
        layers.append(Layer(Role.VALUES, replace(node, value=values), at=section))
    return layers


async def _load_subchart(tree: Tree, chart: str, obj: Object) -> tuple[str, list[Layer], str]:
    """Return the values section of the subchart that renders the object, and its layers or why Helm may ignore them."""
    vendored = await _list_vendored(tree, chart)
    dependencies = await _list_dependencies(tree, chart, vendored.values())
    labels = fields.strings(obj, "metadata", "labels")
    label = re.sub(_VERSION, "", labels.get("helm.sh/chart") or labels.get("chart", ""))
    if label in dependencies and label == await _read_name(tree, chart):
        label = ""  # A wrapper chart has the name of its dependency.
    section = _select_section(dependencies, fields.name(obj), label)
    if not section:
        return "", [], ""
    dependency = dependencies[section]
    name, local = dependency.text("name"), dependency.text("repository").partition("file://")[2]
    copies = {path for path in vendored if vendored[path] == name} | ({join_path(chart, local)} if local else set())
    if len(copies) > 1:
        return section, [], "is present more than once, and Helm may use either copy"
    if not copies or join_path(directory := copies.pop(), "Chart.yaml") not in tree.files:
        return section, [], "is packed or remote, so its defaults cannot be read"
    if not label and (dependency.text("condition") or dependency.items("tags")):
        return section, [], "has a condition or tags, and no helm.sh/chart label shows that it is enabled"
    uses = sum(other.text("name") == name for other in dependencies.values())
    is_shared = directory not in vendored or uses > 1 or _has_variants(tree, directory)
    layers = await _load_directory(tree, directory, section)
    return section, [replace(layer, via=(directory,), is_default=is_shared) for layer in layers], ""


def _select_section(sections: Collection[str], name: str, label: str) -> str:
    """Return the subchart that an object is named after. Without a chart label, the name must end in it."""
    if label:
        return label if label in sections and normalise_key(label) in normalise_key(name) else ""
    return max(
        (section for section in sections if normalise_key(section) in list_chart_keys(name)), key=len, default=""
    )


async def _list_vendored(tree: Tree, chart: str) -> dict[str, str]:
    """Return the chart name of each directory and archive in ``charts/``. Helm ignores a directory's own name."""
    root, names = join_path(chart, "charts"), {}
    for path in tree.list_directory(root):
        directory, file = posixpath.split(path)
        if directory == root and file.endswith(".tgz"):
            names[path] = re.sub(_VERSION, "", file.removesuffix(".tgz"))
        elif posixpath.dirname(directory) == root and file == "Chart.yaml":
            names[directory] = await _read_name(tree, directory)
    return names


async def _list_dependencies(tree: Tree, chart: str, vendored: Collection[str]) -> dict[str, Node]:
    """Return each dependency by its alias or name. Helm also renders vendored charts that are not declared."""
    paths = [path for name in DEPENDENCY_FILES if (path := join_path(chart, name)) in tree.files]
    documents = [document for path in paths for document in await tree.read_documents(path)]
    declared = [dependency for document in documents for dependency in document.items("dependencies")]
    names = {dependency.text("name") for dependency in declared}
    undeclared = [Node("", (), {"name": name}) for name in vendored if name not in names]
    return {dependency.text("alias") or dependency.text("name"): dependency for dependency in undeclared + declared}


async def _read_name(tree: Tree, chart: str) -> str:
    documents = await tree.read_documents(join_path(chart, "Chart.yaml"))
    return "".join(document.text("name") for document in documents) or posixpath.basename(chart)


def _build_unread(tree: Tree, path: str) -> Layer:
    return Layer(Role.OPAQUE, Node(path, (), tree.files[path]))

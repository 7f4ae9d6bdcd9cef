"""Proposes overrides in the files that only one environment reads. The caller renders each proposal."""

import posixpath
from collections.abc import AsyncIterator, Iterator
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._core.ports.renderer import HelmRequest, KustomizeRequest
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.fields import pointer
from incident_commander._fixes.actions.withheld import iter_strings
from incident_commander._fixes.gitops.build import Rendering
from incident_commander._fixes.gitops.documents import Keys, Node
from incident_commander._fixes.gitops.environments.readers import Readers
from incident_commander._fixes.gitops.inputs import (
    MANIFEST_SUFFIXES,
    Inputs,
    find_kustomization,
    is_chart,
    is_template,
    parse_valid_documents,
    read_valid_documents,
)
from incident_commander._fixes.gitops.kustomize import KUSTOMIZATION_FILES
from incident_commander._fixes.gitops.objects import Identity, identify, merge_values, nest
from incident_commander._fixes.gitops.scalars import FieldChange, flatten_object
from incident_commander._fixes.gitops.source import HELM_RELEASE, KUSTOMIZATION, join_path
from incident_commander._fixes.gitops.text_edits import MergedList, format_block, merge_yaml, read_text, write_text
from incident_commander._fixes.gitops.tree import Tree


async def iter_value_overrides(
    build: Rendering, request: HelmRequest, values: Object, readers: Readers
) -> AsyncIterator[Tree]:
    """Yield the tree with Helm values added to each place that can hold them, closest to related values first."""
    tree, key = build.tree, identify(build.reconciler)
    defaults = join_path(request.chart, "values.yaml") if isinstance(request.chart, str) else ""
    slots = [await _read_root(tree, path) for path in reversed(build.value_files) if path != defaults]
    if parent := build.parent:
        for node in await _find_documents(parent, key):
            slots += _iter_inline_values(node)
        slots += await _find_copies(parent, request)
    slots.sort(key=lambda slot: (slot.value is None and len(slot.keys) > 1, -_count_shared_keys(slot, values)))
    # A wrapper chart's values file comes before inline values that would have to be created.
    position = sum(slot.value is not None or len(slot.keys) == 1 for slot in slots)
    slots[position:position] = (
        [await _read_root(tree, defaults)] if isinstance(request.chart, str) and is_chart(tree, request.chart) else []
    )
    edits = [(slot, values) for slot in slots]
    if parent and key.kind == HELM_RELEASE.kind:
        edits += await _list_new_patches(parent, key, {"spec": {"values": values}})
    async for edited in _apply(tree, edits, readers):
        yield edited


async def reveals_live_values(build: Rendering, request: HelmRequest, values: Object, new: object) -> bool:
    """Return True if an override repeats list items that are not in git, and so may have come from a Secret."""
    inline = [node.value for text in request.values for node in parse_valid_documents(Node("", (), text))]
    passed = {*iter_strings(inline), *(parameter.value for parameter in request.parameters)}
    repeated = passed.intersection(iter_strings(values)) - {new}
    texts = [await read_text(build.tree, path) for path in build.list_inputs()] if repeated else []
    return not all(any(value in text for text in texts) for value in repeated)


async def iter_patches(
    build: Rendering, target: Identity, change: FieldChange, readers: Readers
) -> AsyncIterator[Tree]:
    """Yield the tree with a field set in the object's own manifest or patch, and then in a new Kustomize patch."""
    root = Node("", (), build.find(target))
    body = _shape(root, change.keys, change.new)
    documents = sorted(await _find_documents(build, target), key=lambda node: _rank_patch(node, change.keys))
    edits = [(node, body) for node in documents]
    edits += await _list_new_patches(build, target, body)
    # Kustomize replaces the lists of a custom resource instead of merging them, so that needs a JSON patch.
    keys = root.get(*change.keys).keys
    length = next((n for n in range(1, len(keys)) if root.get(*keys[:n]).value is None), len(keys))
    operation = {"op": "add", "path": pointer(*keys[:length]), "value": nest(keys[length:], change.new)}
    edits += await _list_new_patches(build, target, [operation])
    async for edited in _apply(build.tree, edits, readers):
        yield edited


def _rank_patch(patch: Node, keys: Keys) -> tuple[bool, bool, int]:
    """Prefer a patch with related settings. Avoid one with the image, which a promotion copies or overwrites."""
    missing = sum(patch.get(*keys[: index + 1]).value is None for index in range(len(keys)))
    has_image = any(path[-1] == "image" for path in flatten_object(patch.value))
    return patch.get(*keys[:-2]).value is None, has_image, missing


async def _apply(tree: Tree, edits: list[tuple[Node, Any]], readers: Readers) -> AsyncIterator[Tree]:
    for node, value in edits:
        is_own = not readers.list_file_readers(node.file)
        if is_own and (text := merge_yaml(await read_text(tree, node.file), node.keys, value)):
            yield write_text(tree, node.file, text)


async def _read_root(tree: Tree, path: str) -> Node:
    return next(iter(await read_valid_documents(tree, path)), Node(path, (0,), None))


async def _read_documents(build: Rendering) -> list[Node]:
    paths = (p for p in sorted(build.paths) if p.endswith(MANIFEST_SUFFIXES) and not is_template(build.tree, p))
    return [node for path in paths for node in await read_valid_documents(build.tree, path)]


async def _find_documents(build: Rendering, key: Identity) -> list[Node]:
    """Return the manifests and patches that may describe the object, smallest first, so that patches lead."""
    documents = await _read_documents(build)
    patches = [entry.get("patch") for node in documents for entry in node.items("patches")]
    documents += [node for patch in patches for node in parse_valid_documents(patch)]
    matches = (
        node for node in documents if node.text("kind") == key.kind and node.text("metadata", "name") in key.name
    )
    return sorted(matches, key=lambda node: len(flatten_object(node.value)))


def _iter_inline_values(reconciler: Node) -> Iterator[Node]:
    if reconciler.text("kind") == HELM_RELEASE.kind:
        yield reconciler.get("spec", "values")
        return
    for entry in reconciler.items("spec", "sources") or [reconciler.get("spec", "source")]:
        inline = entry.get("helm", "valuesObject")
        yield from [inline] if inline.value else parse_valid_documents(entry.get("helm", "values")) or [inline]


async def _find_copies(parent: Rendering, request: HelmRequest) -> list[Node]:
    """Return the nodes that the parent passes on as the release's values: generator files, ConfigMaps, its values."""
    passed = [node.value for text in request.values for node in parse_valid_documents(Node("", (), text)) if node.value]
    pending, copies = await _read_documents(parent) if passed else [], []
    while pending:
        node = pending.pop()
        if node.value in passed:
            copies.append(node)
        elif node.value in request.values:
            copies += parse_valid_documents(node)
        else:
            pending += map(node.get, node.value) if isinstance(node.value, dict) else node.items()
    return copies


def _count_shared_keys(slot: Node, values: Object) -> int:
    keys = next(iter(flatten_object(values)))
    return sum(slot.get(*keys[: index + 1]).value is not None for index in range(len(keys)))


def _shape(node: Node, keys: Keys, value: Any) -> Any:
    """Return a strategic merge patch that sets one field."""
    if not keys:
        return value
    child = _shape(node.get(keys[0]), keys[1:], value)
    is_item = isinstance(node.value, list) and isinstance(child, dict)
    return MergedList([{"name": keys[0], **child}]) if is_item else {keys[0]: child}


async def _list_new_patches(build: Rendering, key: Identity, body: Any) -> list[tuple[Node, Any]]:
    """Return an entry for ``patches`` in each kustomization around the object, and in the declared reconciler."""
    if not isinstance(origin := build.origins.get(key), KustomizeRequest):
        return []
    root, files = find_kustomization(build.tree, origin.path), {node.file for node in await _find_documents(build, key)}
    sizes = {}
    for path in (path for path in sorted(build.paths) if posixpath.basename(path) in KUSTOMIZATION_FILES):
        await (inputs := Inputs(build.tree)).add(posixpath.dirname(path))
        if path == root or files & inputs.named:
            sizes[path] = len(inputs.named)
    owners = [await _read_root(build.tree, path) for path in sorted(sizes, key=sizes.__getitem__)]
    if build.parent:
        keys = ("spec",) if build.reconciler["kind"] == KUSTOMIZATION.kind else ("spec", "source", "kustomize")
        owners += [node.get(*keys) for node in await _find_documents(build.parent, identify(build.reconciler))]
    name = key.name
    for owner in reversed(owners):  # Patches apply before the same kustomization's prefix and suffix.
        name = name.removeprefix(owner.text("namePrefix")).removesuffix(owner.text("nameSuffix"))
    header = {"apiVersion": fields.text(build.find(key), "apiVersion"), "kind": key.kind, "metadata": {"name": name}}
    targets = [{"kind": key.kind, "name": name}]
    if sum(other.kind == key.kind and name in other.name for other in build.objects) > 1:
        targets.append({"kind": key.kind, "name": key.name, "namespace": key.namespace})
    patch = "\n".join(format_block(merge_values(header, body)))
    entries = [{"target": target, "patch": patch} for target in targets]
    return [(owner, {"patches": MergedList([entry])}) for entry in entries for owner in owners]

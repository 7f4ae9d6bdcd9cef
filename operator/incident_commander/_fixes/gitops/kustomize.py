"""Traces the objects of a directory of manifests or a Kustomize overlay to their layers, without rendering them."""

import posixpath
from dataclasses import dataclass, field, replace

import re2

from incident_commander._fixes.gitops.documents import Node
from incident_commander._fixes.gitops.layers import Layer, Role, read_image_names, split_image
from incident_commander._fixes.gitops.source import join_path
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.errors import Refusal

KUSTOMIZATION_FILES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_MAX_INCLUDES = 500


@dataclass(slots=True)
class Resource:
    """A declared object. ``names`` has its name before and after each prefix or suffix."""

    kind: str
    namespace: str
    names: list[str]
    layers: list[Layer]
    is_generated: bool = False

    def list_strings(self, key: str) -> set[str]:
        """Return the values of all fields with this key."""
        nodes = (layer.node.iter_leaves(layer.at) for layer in self.layers if layer.role is Role.FIELDS)
        return {leaf.text() for leaves in nodes for keys, leaf in leaves if keys[-1:] == (key,)}


@dataclass(slots=True)
class Build:
    """One traversal of a tree. ``directories`` records every directory that it included."""

    tree: Tree
    directories: list[str] = field(default_factory=list)

    async def load(self, path: str, via: tuple[str, ...] = (), *, recurse: bool = False) -> list[Resource]:
        """Return the objects of a file or directory."""
        if path in self.tree.files:
            documents = await self.tree.read_documents(path)
            return [
                Resource(
                    node.text("kind"),
                    node.text("metadata", "namespace"),
                    [node.text("metadata", "name")],
                    [Layer(Role.FIELDS, node, via=via)],
                )
                for document in documents
                for node in document.items("items") or [document]
            ]
        resources: list[Resource] = []
        if self._find_kustomization(path):
            await self._include(resources, path, via)
            return resources
        below = (name.removeprefix(path).lstrip("/") for name in self.tree.list_directory(path))
        for child in sorted({join_path(path, name.partition("/")[0]) for name in below}):
            if child.endswith((".yaml", ".yml", ".json")) if child in self.tree.files else recurse:
                resources += await self.load(child, (*via, path), recurse=recurse)
        return resources

    def _find_kustomization(self, directory: str) -> str:
        return next(
            (path for name in KUSTOMIZATION_FILES if (path := join_path(directory, name)) in self.tree.files), ""
        )

    async def _include(self, resources: list[Resource], directory: str, via: tuple[str, ...]) -> None:
        """Apply a directory's kustomization. A component also transforms the resources that precede it."""
        self.directories.append(directory)
        if directory in via or len(self.directories) > _MAX_INCLUDES:
            raise Refusal("SourceUnreadable", f"the kustomization in {directory} includes itself or too many others")
        via = (*via, directory)
        for spec in await self.tree.read_documents(self._find_kustomization(directory)):
            for entry in (*spec.items("resources"), *spec.items("bases")):
                resources += await self.load(join_path(directory, entry.text()), via)
            for generator in spec.items("configMapGenerator"):
                await self._generate(resources, generator, via)
            await self.transform(resources, spec, directory, via)

    async def _generate(self, resources: list[Resource], generator: Node, via: tuple[str, ...]) -> None:
        layers = [Layer(Role.OPAQUE, generator, via=via)]
        for entry in generator.items("envs"):
            layers.append(Layer(Role.OPAQUE, await self.tree.read_file(join_path(via[-1], entry.text())), via=via))  # noqa: PERF401
        for entry in generator.items("files"):
            key, _, path = entry.text().rpartition("=")
            content = await self.tree.read_file(join_path(via[-1], path))
            layers.append(Layer(Role.FIELDS, content, ("data", key or posixpath.basename(path)), via))
        name = generator.text("name")
        base = next((r for r in resources if r.kind == "ConfigMap" and name in r.names), None)
        if base is None:
            resources.append(Resource("ConfigMap", generator.text("namespace"), [name], layers, is_generated=True))
        else:
            base.layers = [*base.layers, *layers] if generator.text("behavior") == "merge" else layers

    async def transform(self, resources: list[Resource], spec: Node, directory: str, via: tuple[str, ...]) -> None:
        """Add the layers of a kustomization, or of the same settings in an Application or Flux Kustomization."""
        for entry in spec.items("components"):
            if self._find_kustomization(component := join_path(directory, entry.text())):
                await self._include(resources, component, via)
        for entry in (*spec.items("patchesStrategicMerge"), *spec.items("patches"), *spec.items("patchesJson6902")):
            await self._patch(resources, entry, directory, via)
        for resource in resources:
            resource.namespace = spec.text("namespace") or spec.text("targetNamespace") or resource.namespace
            resource.names.append(spec.text("namePrefix") + resource.names[-1] + spec.text("nameSuffix"))
            resource.layers += [
                Layer(Role.FIELDS, entry.get("count"), ("spec", "replicas"), via)
                for entry in spec.items("replicas")
                if entry.text("name") in resource.names and resource.kind in ("Deployment", "StatefulSet")
            ]
            if overrides := spec.items("images"):
                images = {split_image(image)[0] for image in resource.list_strings("image")}
                images |= {read_image_names(layer.node)[1] for layer in resource.layers if layer.role is Role.IMAGE}
                resource.layers += [
                    Layer(Role.IMAGE, o, via=via) for o in overrides if read_image_names(o)[0] in images
                ]
            resource.layers += [
                # The replacement's source decides the field, so the field's own value must not be edited.
                Layer(Role.OPAQUE, path, (path.text().rpartition(".")[2],), via)
                for replacement in spec.items("replacements")
                for target in replacement.items("targets")
                if _is_selected(resource, target.get("select"))
                for path in target.items("fieldPaths")
            ]

    async def _patch(self, resources: list[Resource], entry: Node, directory: str, via: tuple[str, ...]) -> None:
        inline = entry if "\n" in entry.text() else entry.get("patch")
        path = join_path(directory, entry.text() or entry.text("path"))
        for patch in inline.parse() if inline.value else await self.tree.read_documents(path):
            own = {"kind": patch.text("kind"), "name": re2.escape(patch.text("metadata", "name"))}
            target = entry.get("target") if entry.get("target").value else replace(patch, value=own)
            layers = [_read_operation(operation) for operation in patch.items()] or [Layer(Role.FIELDS, patch)]
            selected = [resource for resource in resources if _is_selected(resource, target)]
            if len(selected) > 1 or target.text("labelSelector") or target.text("annotationSelector"):
                # An edit would reach other objects too: block the fields that the patch sets.
                leaves = (leaf for layer in layers for leaf in layer.node.iter_leaves(layer.at))
                layers = [Layer(Role.OPAQUE, node, keys[-1:]) for keys, node in leaves]
            else:
                layers.append(Layer(Role.OPAQUE, entry))
            for resource in selected:
                resource.layers += [replace(layer, via=via) for layer in layers]


def _read_operation(operation: Node) -> Layer:
    tokens = (token.replace("~1", "/").replace("~0", "~") for token in operation.text("path").split("/")[1:])
    keys = tuple(int(token) if token.isdecimal() else token for token in tokens)
    if keys[-1:] == ("-",):
        keys = (*keys[:-1], operation.text("value", "name"))
    if operation.text("op") in ("add", "replace"):
        return Layer(Role.FIELDS, operation.get("value"), keys)
    return Layer(Role.OPAQUE, operation)


def _is_selected(resource: Resource, target: Node) -> bool:
    try:
        return all(
            any(re2.fullmatch(target.text(key) or ".*", value) for value in values)
            for key, values in (("kind", [resource.kind]), ("name", resource.names))
        )
    except re2.error:
        raise Refusal("SourceUnreadable", f"a target in {target.file} is not a valid regular expression") from None

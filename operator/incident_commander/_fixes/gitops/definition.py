"""Collects the layers that define an object, for each way in which Argo CD and Flux read a repository."""

import re
from dataclasses import replace
from fnmatch import fnmatchcase

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.gitops.charts import load_chart
from incident_commander._fixes.gitops.documents import Node
from incident_commander._fixes.gitops.kustomize import Build, Resource
from incident_commander._fixes.gitops.layers import Layer, Role, list_chart_keys, normalise_key
from incident_commander._fixes.gitops.source import (
    APPLICATION,
    HELM_RELEASE,
    Source,
    is_in_branch,
    iter_value_files,
    join_path,
    list_application_sources,
    list_workloads,
)
from incident_commander.errors import Refusal


async def load_definition(build: Build, source: Source, obj: Object) -> list[Layer]:
    """Return the object's layers, or none if the tree does not declare it. Raises ``Refusal``."""
    declared = await load_definition(build, source.parent, source.reconciler) if source.parent else []
    declared = [layer for layer in declared if layer.role is Role.FIELDS]
    declared = declared or [Layer(Role.FIELDS, Node("", (), source.reconciler))]
    if source.reconciler["kind"] == APPLICATION.kind:
        return await _load_application(build, source, obj, declared)
    if source.reconciler["kind"] == HELM_RELEASE.kind:
        return _drop_other_workloads(await _load_release(build, source, declared), source, obj)
    if source.is_pinned:
        return await _load_pin(build, source, "sourceRef")
    resources = await build.load(source.path, recurse=True)
    for layer in _descend(declared, Role.OPAQUE, "spec"):
        await build.transform(resources, layer.node, source.path, layer.via)
    layers = _select(resources, obj)
    variables = sorted({name for layer in layers for name in re.findall(r"\$\{(\w+)", str(layer.node.value))})
    for name in variables:
        layers += _descend(declared, Role.OPAQUE, "spec", "postBuild", "substitute", name)
    return layers


async def _load_application(build: Build, source: Source, obj: Object, declared: list[Layer]) -> list[Layer]:
    unrendered: list[list[Layer]] = []
    is_multi_source = bool(fields.items(source.reconciler, "spec", "sources"))
    # The last source wins if several declare the object.
    for index, entry in reversed(list(enumerate(list_application_sources(source.reconciler)))):
        if "ref" in entry and "path" not in entry:
            continue
        if "plugin" in entry:
            raise Refusal("SourceAmbiguous", f"{reference(source.reconciler)} renders its manifests with a plugin")
        settings = _descend(declared, Role.OPAQUE, "spec", *(("sources", index) if is_multi_source else ("source",)))
        path, is_local = join_path("", fields.text(entry, "path")), is_in_branch(source, entry)
        for name, via in (
            (".argocd-source.yaml", (path,)),
            (f".argocd-source-{fields.name(source.reconciler)}.yaml", ()),
        ):
            if is_local and (file := join_path(path, name)) in build.tree.files:
                settings += [Layer(Role.OPAQUE, node, via=via) for node in await build.tree.read_documents(file)]
        if not is_local or join_path(path, "Chart.yaml") in build.tree.files:
            files = list(iter_value_files(source, source.reconciler, entry))
            chart = path if is_local else None
            unrendered.append(await load_chart(build.tree, chart, files, obj, _read_inline(settings)))
            continue
        resources = await build.load(path, recurse=bool(fields.flag(entry, "directory", "recurse")))
        resources = [r for r in resources if _is_included(entry, r.layers[0].node.file.removeprefix(f"{path}/"))]
        for layer in _descend(settings, Role.OPAQUE, "kustomize"):
            await build.transform(resources, layer.node, path, layer.via)
        if layers := _select(resources, obj):
            return layers
    if len(unrendered) > 1:
        raise Refusal(
            "SourceAmbiguous", f"several charts of {reference(source.reconciler)} may define {reference(obj)}"
        )
    return _drop_other_workloads(unrendered[0], source, obj) if unrendered else []


def _drop_other_workloads(layers: list[Layer], source: Source, obj: Object) -> list[Layer]:
    """Remove the values and templates of a chart that are named after its other workloads."""
    keys = {key for name in list_workloads(source.reconciler) for key in list_chart_keys(name)}
    others = {key for key in keys if key not in normalise_key(fields.name(obj))}
    own = []
    for layer in layers:
        node = layer.node
        template = "" if node.keys else node.file.partition("templates/")[2]
        if layer.role is Role.VALUES and isinstance(node.value, dict):
            node = replace(node, value={k: value for k, value in node.value.items() if normalise_key(k) not in others})
        if others.isdisjoint(map(normalise_key, (*layer.at[:1], *re.split(r"[-/.]", template)))):
            own.append(replace(layer, node=node))
    return own


def _is_included(entry: Object, path: str) -> bool:
    include, exclude = (fields.text(entry, "directory", key).strip("{}") for key in ("include", "exclude"))
    included, excluded = (any(fnmatchcase(path, g) for g in globs.split(",")) for globs in (include or "*", exclude))
    return included and not excluded


def _read_inline(settings: list[Layer]) -> list[Layer]:
    """Return the version pin and inline Helm values of an Application source. ``valuesObject`` replaces ``values``."""
    values = _descend(settings, Role.VALUES, "helm", "valuesObject")
    return [
        *_descend(settings, Role.OPAQUE, "targetRevision"),
        *(values or _parse(_descend(settings, Role.VALUES, "helm", "values"))),
        *(
            replace(layer, node=parameter.get("value"), at=tuple(parameter.text("name").split(".")))
            for layer in _descend(settings, Role.VALUES, "helm", "parameters")
            for parameter in layer.node.items()
        ),
    ]


async def _load_release(build: Build, source: Source, declared: list[Layer]) -> list[Layer]:
    layers = _descend(declared, Role.OPAQUE, "spec", "chart") + await _load_pin(build, source, "chartRef")
    for ref in fields.items(source.reconciler, "spec", "valuesFrom"):
        if ref.get("kind") == "ConfigMap" and not ref.get("targetPath"):
            key = fields.text(ref, "valuesKey") or "values.yaml"
            layers += _parse(_descend(await _load_sibling(build, source, ref), Role.VALUES, "data", key))
    return layers + _descend(declared, Role.VALUES, "spec", "values")


async def _load_pin(build: Build, source: Source, key: str) -> list[Layer]:
    """Return the version pin of the OCIRepository or GitRepository that a Flux reconciler refers to."""
    layers = await _load_sibling(build, source, fields.mapping(source.reconciler, "spec", key))
    return _descend(layers, Role.OPAQUE, "spec", "ref")


async def _load_sibling(build: Build, source: Source, ref: Object) -> list[Layer]:
    if not ref or source.parent is None:
        return []
    obj = {"kind": ref.get("kind"), "metadata": {"namespace": fields.namespace(source.reconciler), **ref}}
    return await load_definition(build, source.parent, obj)


def _parse(layers: list[Layer]) -> list[Layer]:
    return [replace(layer, node=node) for layer in layers for node in layer.node.parse()]


def _descend(layers: list[Layer], role: Role, *keys: str | int) -> list[Layer]:
    """Return the parts of the layers that lie below the keys."""
    parts = (
        replace(layer, role=role, node=layer.node.get(*keys[len(layer.at) :]), at=layer.at[len(keys) :])
        for layer in layers
        if layer.at[: len(keys)] == keys[: len(layer.at)]
    )
    return [part for part in parts if part.node.value is not None]


def _select(resources: list[Resource], obj: Object) -> list[Layer]:
    """Return the layers of the object and of the generated ConfigMaps whose hashed names are part of it."""
    name = fields.name(obj)
    matches = [
        resource
        for resource in resources
        if resource.kind == obj.get("kind")
        and resource.namespace in ("", fields.namespace(obj))
        and resource.names[-1] in (name, re.sub(r"-[a-z0-9]{10}$", "", name) if resource.is_generated else name)
    ]
    if len(matches) > 1:
        files = ", ".join(resource.layers[0].node.file for resource in matches[:3])
        raise Refusal("SourceAmbiguous", f"{reference(obj)} is declared more than once: {files}")
    if not matches:
        return []
    names = matches[0].list_strings("name")
    generated = (r for r in resources if r.is_generated and r is not matches[0] and names.intersection(r.names))
    inputs = [replace(layer, role=Role.OPAQUE, at=(), is_generated=True) for r in generated for layer in r.layers]
    return inputs + matches[0].layers

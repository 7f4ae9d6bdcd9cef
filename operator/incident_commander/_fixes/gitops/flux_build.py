"""Renders a Kustomization or HelmRelease as Flux does."""

import base64
import hashlib
import re
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress

import yaml

from incident_commander._core.ports import Object
from incident_commander._core.ports.renderer import HelmRequest, KustomizeRequest, Parameter, RemoteChart
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.gitops.build import InvalidSource, NotRenderable, Rendering, dump_json
from incident_commander._fixes.gitops.documents import Node
from incident_commander._fixes.gitops.inputs import (
    find_kustomization,
    list_components,
    list_flux_resources,
    parse_valid_documents,
)
from incident_commander._fixes.gitops.objects import Identity, merge_values
from incident_commander._fixes.gitops.source import Source, join_path
from incident_commander._fixes.gitops.text_edits import write_text

Lookup = Callable[[Rendering, Identity], Awaitable[Object | None]]
"""Returns an object that a reconciler refers to: empty if it does not exist, and None if it cannot be read."""

CONTROLLER = Identity("Deployment", "flux-system", "kustomize-controller")
_VARIABLE = re.compile(r"\$(\$?)\{([A-Za-z_]\w*)(?::?[=-]([^${}]*))?\}")
_SUBSTITUTE = "kustomize.toolkit.fluxcd.io/substitute"
_MAX_RELEASE_NAME_LENGTH = 53
_MAX_SUBSTITUTED_LENGTH = 4 << 20


async def render_kustomization(build: Rendering, source: Source, lookup: Lookup) -> None:
    """Add a Kustomization's objects to the build."""
    if source.is_pinned:
        raise NotRenderable(source.pin or f"{reference(build.reconciler)} reads an artifact or a tag")
    spec, tree, path = fields.mapping(build.reconciler, "spec"), build.tree, source.path
    if fields.text(spec, "path") != fields.text(source.reconciler, "spec", "path"):
        path = path if "${" in fields.text(spec, "path") else join_path("", fields.text(spec, "path"))
    overrides = {key: spec.get(key) for key in ("namePrefix", "nameSuffix", "patches", "images")}
    overrides["components"] = list_components(tree, path, spec)
    if overrides["images"] and _merges_images(await lookup(build, CONTROLLER) or {}):
        overrides["images"] = [_keep_unset_fields(image) for image in fields.items(spec, "images")]
    resources = [path] if find_kustomization(tree, path) else list_flux_resources(tree, path)
    namespace = fields.text(spec, "targetNamespace")
    if any(overrides.values()) or not all(name in tree.files for name in resources):
        objects = await build.run_kustomize(path, overrides | {"namespace": namespace}, resources)
    else:
        placement = {"metadata": {"namespace": namespace}} if namespace else {}
        objects = [merge_values(obj, placement) for obj in await build.read_manifests(resources)]
    variables: dict[str, str] = {}
    for ref in fields.items(spec, "postBuild", "substituteFrom"):
        variables |= await _read_data(build, ref, lookup)
    variables |= _require_strings(fields.mapping(spec, "postBuild", "substitute"))
    if variables or build.unread:
        objects = [_substitute(obj, variables, is_complete=not build.unread) for obj in objects]
    if common := fields.mapping(spec, "commonMetadata"):
        objects = [merge_values(obj, {"metadata": common}) for obj in objects]
    build.add(objects, KustomizeRequest(path))


def _merges_images(controller: Object) -> bool:
    """Return False if kustomize-controller is known to replace an overlay's whole image entry, as before 1.9.4."""
    image = fields.text(controller, "spec", "template", "spec", "containers", 0, "image")
    version = re.search(r":v?(\d+)\.(\d+)\.(\d+)", image)
    return not version or tuple(map(int, version.groups())) >= (1, 9, 4)


def _keep_unset_fields(image: Object) -> Object:
    """Mark the fields that an image override leaves to the overlay. The tag and the digest are replaced together."""
    image = {key: value for key, value in image.items() if value}
    return {"newName": "*"} | ({} if image.keys() & {"newTag", "digest"} else {"newTag": "*", "digest": "*"}) | image


def _substitute(obj: Object, variables: Mapping[str, str], *, is_complete: bool) -> Object:
    """Replace variables in the object's YAML text. A variable that may be in an unread Secret stays as it is."""
    marks = (fields.text(obj, "metadata", key, _SUBSTITUTE) for key in ("labels", "annotations"))
    if "disabled" in marks or "${" not in str(obj):
        return obj
    length = 0

    def expand(match: re.Match[str]) -> str:
        nonlocal length
        escape, name, default = match.groups()
        unset = "" if is_complete or name in variables or default == "" else match[0]
        value = match[0][1:] if escape else variables.get(name, "").replace("\n", "") or default or unset
        if (length := length + len(value)) > _MAX_SUBSTITUTED_LENGTH:
            raise InvalidSource("SourceInvalid", "an object is too large after variable substitution")
        return value

    text = _VARIABLE.sub(expand, yaml.dump(obj, Dumper=yaml.CSafeDumper, width=1 << 30))
    documents = parse_valid_documents(Node("", (), text))
    if not documents:
        raise InvalidSource("SourceInvalid", "an object is invalid YAML after variable substitution")
    return fields.mapping(documents[0].value)


async def render_release(build: Rendering, source: Source, lookup: Lookup) -> None:
    """Add a HelmRelease's objects to the build."""
    spec = fields.mapping(build.reconciler, "spec")
    target = fields.text(spec, "targetNamespace")
    build.namespace = target or fields.namespace(build.reconciler)
    name = fields.text(spec, "releaseName") or "-".join(filter(None, (target, fields.name(build.reconciler))))
    if len(name) > _MAX_RELEASE_NAME_LENGTH:
        name = f"{name[:40]}-{hashlib.sha256(name.encode()).hexdigest()[:12]}"
    values, parameters = [], []
    for ref in fields.items(spec, "valuesFrom"):
        text = (await _read_data(build, ref, lookup)).get(fields.text(ref, "valuesKey") or "values.yaml")
        if path := fields.text(ref, "targetPath"):
            if text is not None or not ref.get("optional"):  # A placeholder satisfies a chart that requires a secret.
                text = "unknown" if text is None else text
                parameters.append(Parameter(path, text.strip("'\""), force_string=text.startswith(("'", '"'))))
        elif text:
            values.append(text)
    template = fields.mapping(spec, "chart", "spec")
    chart = await _locate_chart(build, lookup) if source.chart_path is None else source.chart_path
    if isinstance(chart, str):
        build.value_files += [join_path("", file) for file in fields.get_strings(template, "valuesFiles")]
        defaults = join_path(chart, "values.yaml")
        if build.tree.files.keys() & build.value_files and defaults not in build.value_files:
            # Flux packages the listed files instead of the chart's defaults.
            build.pinned[defaults] = write_text(build.tree, defaults, "{}").files[defaults]
        if template and template.get("reconcileStrategy") != "Revision":
            metadata = await build.read_manifests([join_path(chart, "Chart.yaml")])
            build.package_version = "".join(str(document.get("version")) for document in metadata)
    request = HelmRequest(
        chart,
        name,
        build.namespace,
        tuple(path for path in build.value_files if path in build.tree.files),
        (*values, dump_json(fields.mapping(spec, "values"))),
        tuple(parameters),
        # The schema may require a value that could not be read.
        skip_schema_validation=bool(build.unread or fields.flag(spec, "upgrade", "disableSchemaValidation")),
        kube_version=build.kube_version,
        api_versions=build.api_versions,
        post_renderers=tuple(fields.mapping(item, "kustomize") for item in fields.items(spec, "postRenderers")),
    )
    await build.add_chart(request)


async def _locate_chart(build: Rendering, lookup: Lookup) -> RemoteChart:
    template = fields.mapping(build.reconciler, "spec", "chart", "spec")
    ref = fields.mapping(build.reconciler, "spec", "chartRef") or fields.mapping(template, "sourceRef")
    key = resolve_reference(fields.namespace(build.reconciler), ref)
    spec = fields.mapping(await lookup(build, key) or {}, "spec")
    url, pin = fields.text(spec, "url"), fields.mapping(spec, "ref")
    if url and key.kind == "HelmRepository":
        files = tuple(fields.get_strings(template, "valuesFiles"))
        return RemoteChart(url, fields.text(template, "chart"), str(template.get("version", "")), files)
    if url and key.kind == "OCIRepository" and not pin.get("digest"):
        repository, _, name = url.rpartition("/")
        return RemoteChart(repository, name, str(pin.get("semver") or pin.get("tag") or ""))
    raise NotRenderable(f"the chart in {key} cannot be fetched")


def resolve_reference(namespace: str, ref: Object) -> Identity:
    """Return the object that a reconciler in a namespace refers to."""
    return Identity(fields.text(ref, "kind"), fields.text(ref, "namespace") or namespace, fields.text(ref, "name"))


async def _read_data(build: Rendering, ref: Object, lookup: Lookup) -> dict[str, str]:
    key = Identity(fields.text(ref, "kind"), fields.namespace(build.reconciler), fields.text(ref, "name"))
    obj = await lookup(build, key)
    if obj is not None and "sops" not in obj:
        data = _require_strings(fields.mapping(obj, "data"))
        with suppress(ValueError):
            if key.kind == "Secret":
                data = {name: base64.b64decode(text).decode() for name, text in data.items()}
            if not any("ENC[AES256_GCM," in text for text in data.values()):
                return data | fields.strings(obj, "stringData")
    build.unread.add(key.kind)
    return {}


def _require_strings(data: Object) -> dict[str, str]:
    if not all(isinstance(value, str | None) for value in data.values()):
        raise InvalidSource("SourceInvalid", "substitution variables and ConfigMap values must be strings")
    return {key: value or "" for key, value in data.items()}

"""Renders an Application's sources as Argo CD does."""

import re

from incident_commander._core.ports import Object
from incident_commander._core.ports.renderer import HelmRequest, KustomizeRequest, Parameter, RemoteChart
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.gitops.build import InvalidSource, NotRenderable, Rendering, dump_json
from incident_commander._fixes.gitops.inputs import (
    expand_glob,
    find_kustomization,
    is_chart,
    list_argo_manifests,
    list_components,
)
from incident_commander._fixes.gitops.layers import split_image
from incident_commander._fixes.gitops.objects import merge_values
from incident_commander._fixes.gitops.source import (
    Source,
    is_in_branch,
    iter_value_files,
    join_path,
    list_application_sources,
)
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.errors import Refusal

_GLOB = re.compile(r"[*?[]")
_PINNED = ".pinned/"
_KUSTOMIZE_KEYS = ("namePrefix", "nameSuffix", "namespace", "commonAnnotations", "patches")


async def render_application(build: Rendering, source: Source) -> None:
    """Add the objects of each source to the build."""
    application = build.reconciler
    build.namespace = fields.text(application, "spec", "destination", "namespace") or build.namespace
    build.kube_version = re.split("[-+]", build.kube_version)[0]  # Argo CD drops the vendor's suffix.
    for entry in list_application_sources(application):
        url = fields.text(entry, "repoURL")
        if "plugin" in entry:
            raise Refusal("SourceAmbiguous", f"{reference(application)} renders its manifests with a plugin")
        if entry.get("chart") or url.startswith("oci://"):
            await _add_chart(build, source, entry, _locate_chart(entry))
            continue
        if "ref" in entry and not entry.get("path"):
            continue
        if not is_in_branch(source, entry):
            entry = await _mount_pinned(build, source, entry)
        tree, path = build.checkout, join_path("", fields.text(entry, "path"))
        names = (".argocd-source.yaml", f".argocd-source-{fields.name(application)}.yaml")
        for override in await build.read_manifests([p for n in names if (p := join_path(path, n)) in tree.files]):
            entry = merge_values(entry, override)
        if find_kustomization(tree, path) and not (is_chart(tree, path) and "helm" in entry):
            build.add(await build.run_kustomize(path, _read_overrides(build, path, entry)), KustomizeRequest(path))
        elif is_chart(tree, path):
            await _add_chart(build, source, entry, path)
        else:
            files = await tree.read_many(list_argo_manifests(tree, path, entry))
            build.add(await build.read_manifests([p for p in files if b"+argocd:skip-file-rendering" not in files[p]]))


async def _mount_pinned(build: Rendering, source: Source, entry: Object) -> Object:
    """Add the commit of a source that is pinned within the repository, and return the source with its paths there."""
    pin, status = fields.text(entry, "targetRevision"), fields.mapping(build.reconciler, "status")
    commits = {pin: pin}
    # The Application's status records the commit that a tag resolved to.
    for sync in (*fields.items(status, "history"), fields.mapping(status, "sync")):
        declared = fields.mapping(sync, "comparedTo") or (
            source.reconciler["spec"] if sync == status.get("sync") else sync
        )
        revisions = fields.get_strings(sync, "revisions") or [fields.text(sync, "revision")]
        for other, revision in zip(list_application_sources({"spec": declared}), revisions, strict=False):
            if other.get("repoURL") == entry.get("repoURL"):
                commits[fields.text(other, "targetRevision")] = revision
    root = _PINNED + commits[pin]
    mounted = entry | {"targetRevision": source.branch, "path": f"{root}/{join_path('', fields.text(entry, 'path'))}"}
    if not is_in_branch(source, mounted) or not re.fullmatch(r"[0-9a-f]{40}", commits[pin]):
        raise NotRenderable(f"{reference(build.reconciler)} also reads another repository or an unknown revision")
    build.pinned |= {f"{root}/{path}": blob for path, blob in (await build.tree.checkout(commits[pin])).files.items()}
    if files := fields.get_strings(entry, "helm", "valueFiles"):
        mounted["helm"] = entry["helm"] | {"valueFiles": [re.sub("^/", f"/{root}/", name) for name in files]}
    return mounted


def list_value_files(tree: Tree, source: Source, application: Object, entry: Object) -> list[str]:
    """Return an Application source's values files in the branch, with variables and patterns expanded."""
    names = [_expand(name, application, entry) for name in iter_value_files(source, application, entry)]
    paths: list[str] = []
    for name in names:
        # A file that is also listed by name keeps that position. A pattern without a match is a missing file.
        matches = expand_glob(tree, name) if _GLOB.search(name) else []
        paths += [path for path in matches if path not in names] if matches else [name]
    return list(dict.fromkeys(paths))


def _locate_chart(entry: Object) -> RemoteChart:
    url, name = fields.text(entry, "repoURL"), fields.text(entry, "chart")
    if not name:
        url, _, name = url.rpartition("/")
    bundled = tuple(file for file in fields.get_strings(entry, "helm", "valueFiles") if not file.startswith("$"))
    return RemoteChart(url if "://" in url else f"oci://{url}", name, str(entry.get("targetRevision", "")), bundled)


async def _add_chart(build: Rendering, source: Source, entry: Object, chart: str | RemoteChart) -> None:
    application, helm = build.reconciler, fields.mapping(entry, "helm")
    refs = {f"${fields.text(other, 'ref')}": other for other in list_application_sources(application)}
    for name in fields.get_strings(helm, "valueFiles"):
        if "://" in name or ((ref := refs.get(name.partition("/")[0])) and not is_in_branch(source, ref)):
            raise NotRenderable(f"{reference(application)} reads a values file from outside the branch")
    files = list_value_files(build.checkout, source, application, entry)
    missing = [path for path in files if path not in build.checkout.files]
    if missing and not helm.get("ignoreMissingValueFiles"):
        raise InvalidSource("SourceUnreadable", f"{missing[0]} is not a regular file in the repository")
    build.value_files += [path for path in files if not path.startswith(_PINNED) and not _GLOB.search(path)]
    parameters = [
        Parameter(fields.text(p, "name"), _expand(_read_text(p), application, entry), bool(p.get("forceString")))
        for p in fields.items(helm, "parameters")
    ]
    for item in fields.items(helm, "fileParameters"):
        build.paths.add(path := join_path(fields.text(entry, "path"), fields.text(item, "path")))
        content = await build.checkout.read_bytes(path) or b""
        parameters.append(Parameter(fields.text(item, "name"), content.decode(errors="replace"), force_string=True))
    inline = dump_json(helm["valuesObject"]) if helm.get("valuesObject") else fields.text(helm, "values")
    request = HelmRequest(
        chart,
        fields.text(helm, "releaseName") or fields.name(application),
        fields.text(helm, "namespace") or build.namespace,
        tuple(path for path in files if path not in missing),
        (inline,) if inline else (),
        tuple(parameters),
        fields.text(helm, "kubeVersion") or build.kube_version,
        (*fields.get_strings(helm, "apiVersions"), *build.api_versions),
        skip_schema_validation=helm.get("skipSchemaValidation") is True,
    )
    await build.add_chart(request)


def _read_text(parameter: Object) -> str:
    if not isinstance(value := parameter.get("value", ""), str):
        raise InvalidSource("SourceInvalid", "the value of an Application's Helm parameter must be a string")
    return value


def _expand(text: str, application: Object, entry: Object) -> str:
    """Replace the variables of the build environment that are the same for every commit."""
    variables = {
        "NAME": fields.name(application),
        "NAMESPACE": fields.text(application, "spec", "destination", "namespace"),
        "PROJECT_NAME": fields.text(application, "spec", "project"),
        "SOURCE_PATH": fields.text(entry, "path"),
        "SOURCE_REPO_URL": fields.text(entry, "repoURL"),
        "SOURCE_TARGET_REVISION": fields.text(entry, "targetRevision"),
    }
    return re.sub(r"\$(\{)?ARGOCD_APP_(\w+)(?(1)\})", lambda match: variables.get(match[2], match[0]), text)


def _read_overrides(build: Rendering, path: str, entry: Object) -> Object:
    """Translate ``source.kustomize`` into the fields of a kustomization."""
    settings, images = fields.mapping(entry, "kustomize"), []
    for text in fields.get_strings(settings, "images"):
        old, _, new = _expand(text, build.reconciler, entry).rpartition("=")
        name, tag, digest = split_image(new)
        image = {"name": old or name, "newName": old and name, "newTag": tag, "digest": digest}
        images.append({key: value for key, value in image.items() if value})
    counts = (item for item in fields.items(settings, "replicas") if str(item.get("count")).isdecimal())
    replicas = [item | {"count": int(item["count"])} for item in counts]
    overrides = {key: settings.get(key) for key in _KUSTOMIZE_KEYS}
    for key in ("commonLabels", *(["commonAnnotations"] if settings.get("commonAnnotationsEnvsubst") else [])):
        overrides[key] = {k: _expand(v, build.reconciler, entry) for k, v in fields.strings(settings, key).items()}
    if settings.get("labelWithoutSelector") and (pairs := overrides.pop("commonLabels")):
        overrides["labels"] = [{"pairs": pairs, "includeTemplates": bool(settings.get("labelIncludeTemplates"))}]
    components = list_components(build.checkout, path, settings)
    return overrides | {"images": images, "replicas": replicas, "components": components}

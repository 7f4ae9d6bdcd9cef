"""Finds the other environments that read a file: live reconcilers, and those that only the repository declares."""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field

from incident_commander.errors import Forbidden, ForgeRefused, NotFound
from incident_commander.evidence.kube import fields
from incident_commander.gitops._argo_build import list_value_files
from incident_commander.gitops._build import Rendering, dump_json
from incident_commander.gitops._flux_build import resolve_reference
from incident_commander.gitops._inputs import (
    Inputs,
    find_kustomization,
    is_chart,
    is_template,
    list_argo_manifests,
    list_flux_resources,
    read_valid_documents,
)
from incident_commander.gitops._manifests import Manifests
from incident_commander.gitops._objects import Identity, identify, merge_values
from incident_commander.gitops.kustomize import KUSTOMIZATION_FILES
from incident_commander.gitops.pause import RECONCILER_KINDS
from incident_commander.gitops.source import (
    APPLICATION,
    APPLICATION_SET,
    GIT_REPOSITORY,
    KUSTOMIZATION,
    is_in_branch,
    is_same_branch,
    join_path,
    list_application_sources,
    list_resources,
)
from incident_commander.ports import Object

UNKNOWN_READERS = "possibly others (the repository is too large to search)"
_ENVIRONMENT = re.compile(
    r"(?<![a-z])(?:(?:pre-?)?prod(?:uction)?|prd|staging|stage|stg|dev(?:elopment)?|qa|uat|test)(?![a-z])"
)
_DECLARATION = re.compile(rb"""kind["']?: *["']?(Application|Kustomization|HelmRelease)""")


@dataclass(slots=True)
class _Reader:
    name: str
    inputs: Inputs
    reconciler: Object = field(default_factory=dict)
    file: str = ""
    """The file that declares the reconciler. Empty for a live one."""


class Readers:
    """The environments of a branch, other than the one that is being fixed."""

    def __init__(self, manifests: Manifests, build: Rendering) -> None:
        self._manifests, self._build, self._tree = manifests, build, build.tree
        self._views = manifests.views
        self._own = {identify(other.reconciler) for other in build.iter_builds()}
        self._live: list[Object] = []
        self._others: list[_Reader] = []
        self._is_complete = True

    async def load(self) -> None:
        """Search the cluster and the repository."""
        for kind in (*RECONCILER_KINDS.values(), GIT_REPOSITORY):
            with suppress(NotFound, Forbidden):
                self._live += await cluster.list(kind) if (cluster := self._manifests.tools.cluster) else []
        declarations = await self._find_declarations()
        pending = {key: obj for build in self._build.iter_builds() for key, obj in build.objects.items()}
        known = set(map(identify, self._live))
        self._live += [
            merge_values(obj, {"metadata": {"namespace": key.namespace}})
            for key, obj in pending.items()
            if key.kind in RECONCILER_KINDS and key not in known
        ]
        own = [await self._follow(build.reconciler) for build in self._build.iter_builds()]
        self._others = [await self._follow(obj) for obj in self._live if identify(obj) not in self._own]
        declared = [await self._follow(obj, path) for path, obj in declarations]
        live, inputs = [*own, *self._others], self._build.list_inputs()
        for reader in declared:
            # One declaration describes the live reconciler. A second one belongs to another cluster.
            is_repeated = sum(_is_same(reader, other) for other in declared) > 1
            if reader.file not in inputs and (is_repeated or not any(_is_same(reader, other) for other in live)):
                self._others.append(reader)
        if self._is_complete:
            await self._add_undeclared({*inputs, *(path for other in self._others for path in other.inputs.paths)})
        self._add_sibling_values()
        for reader in (reader for reader in declared if any(_is_same(reader, other) for other in own)):
            # Every cluster that applies this declaration also reads its files.
            parents = [other for other in self._others if reader.file in other.inputs.named]
            if len(parents) + (reader.file in inputs) > 1:
                self._others += [
                    _Reader(other.name, reader.inputs) for other in parents if other.file or not other.reconciler
                ]

    def list_file_readers(self, path: str) -> list[str]:
        """Return the other environments that read a file."""
        is_values = any(path in build.value_files for build in self._build.iter_builds())
        readers = [r for r in self._others if path in r.inputs.named or (path in r.inputs.bundled and not is_values)]
        names = {reader.name for reader in readers}
        if path not in self._build.paths:  # The file configures the reconciler, and so its counterparts too.
            own = identify(self._build.reconciler)
            for reader in readers:
                children = [Identity(*child) for child in list_resources(reader.reconciler) if child[0] == own.kind]
                names |= {str(child) for child in children if child.name == own.name or len(children) == 1}
        is_local = is_values or path.startswith(f"{self._manifests.source.path}/")
        return sorted(names) + ([] if self._is_complete or is_local else [UNKNOWN_READERS])

    async def list_affected(self, edited: Rendering) -> list[str]:
        """Return the other environments that read an edited file, or whose settings the edit changes."""
        names = {name for path in self._tree.list_changed(edited.tree) for name in self.list_file_readers(path)}
        changed = {key for key, _ in await self._manifests.compare(self._build, edited)}
        for key, obj in ((identify(obj), obj) for obj in self._live):
            spec = fields.mapping(obj, "spec")
            refs = [*fields.items(spec, "valuesFrom"), *fields.items(spec, "postBuild", "substituteFrom")]
            refs.append(fields.mapping(spec, "chartRef"))
            used = changed & {key, *(resolve_reference(key.namespace, ref) for ref in refs)}
            if not used or key.kind not in RECONCILER_KINDS or key in self._own:
                continue
            if key in changed or key.kind != KUSTOMIZATION.kind or await self._uses_variable(obj, used, edited):
                names.add(str(key))
        return sorted(names)

    async def _uses_variable(self, kustomization: Object, sources: set[Identity], edited: Rendering) -> bool:
        """Return False if a Kustomization's files are known not to mention any changed variable."""
        differences = await self._manifests.compare(self._build, edited)
        marks = [f"${{{keys[-1]}".encode() for key, keys in differences if key in sources]
        files = await self._tree.read_many((await self._follow(kustomization)).inputs.paths)
        texts = [*files.values(), json.dumps(kustomization.get("spec"), default=str).encode()]
        return not files or any(mark in text for mark in marks for text in texts)

    async def _find_declarations(self) -> list[tuple[str, Object]]:
        tree = self._tree
        try:
            files = await tree.read_many(
                [p for p in tree.files if p.endswith((".yaml", ".yml")) and not is_template(tree, p)]
            )
        except ForgeRefused as refusal:
            if refusal.reason != "SourceUnreadable":
                raise
            self._is_complete = False
            return []
        return [
            (path, obj)
            for path, content in files.items()
            if _DECLARATION.search(content) and not path.endswith("gotk-components.yaml")
            for node in await read_valid_documents(tree, path)
            for obj in _iter_reconcilers(fields.mapping(node.value))
        ]

    async def _add_undeclared(self, known: set[str]) -> None:
        """Add the outermost overlays and charts that no known reconciler reads. Another cluster may deploy them."""
        candidates = {}
        for path in sorted(self._tree.files.keys() - known):
            (directory, name), inputs = posixpath.split(path), Inputs(self._tree)
            if name == "Chart.yaml":
                await inputs.add_chart(directory)
            elif name in KUSTOMIZATION_FILES:
                await inputs.add(directory)
            if inputs.named:
                candidates[path] = _Reader(directory or ".", inputs)
        included = {name for path, reader in candidates.items() for name in reader.inputs.named - {path}}
        self._others += [reader for path, reader in candidates.items() if path not in included]

    def _add_sibling_values(self) -> None:
        """Add the unread values files whose paths differ from one of this release's only in the environment's name.

        Such a file may be the only trace of another cluster, which also reads the chart and the common values.
        """
        build = self._build
        own = [path for path in build.value_files if not is_chart(self._tree, path.removesuffix("/values.yaml"))]
        patterns = {_ENVIRONMENT.sub("*", path) for path in own}
        known = {*build.value_files, *(path for other in self._others for path in other.inputs.named)}
        siblings = [path for path in self._tree.files.keys() - known if _ENVIRONMENT.sub("*", path) in patterns]
        inputs = Inputs(self._tree)
        inputs.named.update(path for path in build.paths if not _ENVIRONMENT.search(path))
        self._others += [_Reader(path, inputs) for path in sorted(siblings)]

    async def _follow(self, reconciler: Object, file: str = "") -> _Reader:
        """Collect the files of the branch that a reconciler reads."""
        tree, key, inputs = self._tree, identify(reconciler), Inputs(self._tree)
        spec = fields.mapping(reconciler, "spec", "chart", "spec") or fields.mapping(reconciler, "spec")
        if key.kind == APPLICATION.kind:
            for entry in list_application_sources(reconciler):
                await self._follow_source(inputs, reconciler, entry)
        elif self._may_follow_branch(resolve_reference(key.namespace, fields.mapping(spec, "sourceRef"))):
            path = join_path("", fields.text(spec, "path") or fields.text(spec, "chart"))
            if key.kind == KUSTOMIZATION.kind and ("path" in spec or not file):
                components = [join_path(path, name) for name in fields.get_strings(spec, "components")]
                for name in components + (
                    [path] if find_kustomization(tree, path) else list_flux_resources(tree, path)
                ):
                    await inputs.add(name)
            elif "chart" in spec:
                await inputs.add_chart(path)
                inputs.named.update(join_path("", name) for name in fields.get_strings(spec, "valuesFiles"))
        return _Reader(f"{key} ({file})" if file else str(key), inputs, reconciler, file)

    async def _follow_source(self, inputs: Inputs, application: Object, entry: Object) -> None:
        tree, path = self._tree, join_path("", fields.text(entry, "path"))
        inputs.named.update(name for view in self._views for name in list_value_files(tree, view, application, entry))
        if "path" in entry and any(is_in_branch(view, entry) for view in self._views):
            inputs.named.add(join_path(path, ".argocd-source.yaml"))
            for name in (".", *fields.get_strings(entry, "kustomize", "components")):
                await inputs.add(join_path(path, name))
            await inputs.add_chart(path)
            if not find_kustomization(tree, path) and not is_chart(tree, path):
                inputs.named.update(list_argo_manifests(tree, path, entry))
            inputs.bundled -= {name for name in inputs.bundled if ".argocd-source-" in name}

    def _may_follow_branch(self, key: Identity) -> bool:
        if (repository := next((obj for obj in self._live if identify(obj) == key), None)) is None:
            return key.kind in (GIT_REPOSITORY.kind, "ExternalArtifact")
        url, ref = fields.text(repository, "spec", "url"), fields.strings(repository, "spec", "ref")
        branch = ref.get("name") or ref.get("branch") or "master"
        is_pinned = bool(ref.keys() & {"commit", "semver", "tag"})
        return not is_pinned and any(is_same_branch(view, url, branch) for view in self._views)


def _is_same(first: _Reader, second: _Reader) -> bool:
    a, b = identify(first.reconciler), identify(second.reconciler)
    return (a.kind, a.name, first.inputs.named) == (b.kind, b.name, second.inputs.named)


def _iter_reconcilers(document: Object) -> Iterator[Object]:
    """Yield a declared reconciler, or the Applications of an ApplicationSet's list generators."""
    if fields.text(document, "kind") in RECONCILER_KINDS and "spec" in document:
        yield document
    elif document.get("kind") == APPLICATION_SET.kind:
        for generator in fields.items(document, "spec", "generators"):
            for element in fields.items(generator, "list", "elements"):
                text = re.sub(
                    r"\{\{ *\.?(\w+) *\}\}", r"{{\1}}", dump_json(fields.mapping(document, "spec", "template"))
                )
                for name, value in element.items():
                    text = text.replace(f"{{{{{name}}}}}", json.dumps(str(value))[1:-1])
                if "{{" not in text:
                    yield json.loads(text) | {"kind": APPLICATION.kind}

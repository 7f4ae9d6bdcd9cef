"""Finds the other environments that read a file: live reconcilers, and those that only the repository declares."""

import json
import posixpath
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace

from incident_commander._core.ports import Object
from incident_commander._core.ports.renderer import HelmRequest
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.argo_build import list_value_files, render_application
from incident_commander._fixes.gitops.build import Rendering, Runner, dump_json
from incident_commander._fixes.gitops.environments.variants import Variant, iter_variants, list_possible_values
from incident_commander._fixes.gitops.flux_build import resolve_reference
from incident_commander._fixes.gitops.inputs import (
    Inputs,
    find_kustomization,
    is_chart,
    is_template,
    list_argo_manifests,
    list_flux_resources,
    read_valid_documents,
)
from incident_commander._fixes.gitops.kustomize import KUSTOMIZATION_FILES
from incident_commander._fixes.gitops.manifests import Manifests
from incident_commander._fixes.gitops.objects import Identity, identify, merge_values
from incident_commander._fixes.gitops.pause import RECONCILER_KINDS
from incident_commander._fixes.gitops.source import (
    APPLICATION,
    APPLICATION_SET,
    GIT_REPOSITORY,
    KUSTOMIZATION,
    is_in_branch,
    is_local,
    is_same_branch,
    join_path,
    list_application_sources,
    list_resources,
)
from incident_commander.errors import Forbidden, ForgeRefused, NotFound, Refusal

UNKNOWN_READERS = "possibly others (the repository is too large to search)"
_MAX_RENDERS = 60
_MAX_DEPTH = 3
_DECLARATION = re.compile(rb"""kind["']?: *["']?(Application|Kustomization|HelmRelease)""")


@dataclass(slots=True)
class _Reader:
    name: str
    inputs: Inputs
    reconciler: Object = field(default_factory=dict)
    file: str = ""
    """The file that declares the reconciler. Empty for a live one."""
    variant: Variant | None = None


class Readers:
    """The environments of a branch, other than the one that is being fixed."""

    def __init__(self, manifests: Manifests, build: Rendering) -> None:
        self._manifests, self._build, self._tree = manifests, build, build.tree
        self._views = manifests.views
        self._own = {identify(other.reconciler) for other in build.iter_builds()}
        self._live: list[Object] = []
        self._others: list[_Reader] = []
        self._possible: list[_Reader] = []
        """The environments that may read their inputs, which rendering could neither confirm nor rule out."""
        self._undeclared: list[Object] = []
        """The live reconcilers that no chart was seen to render."""
        self._values: set[str] = set()
        self._runner = Runner(manifests.tools.renderer, max_renders=_MAX_RENDERS)
        self._is_complete = True

    async def load(self) -> None:
        """Search the cluster and the repository."""
        for kind in (*RECONCILER_KINDS.values(), GIT_REPOSITORY):
            with suppress(NotFound, Forbidden):
                self._live += await cluster.list(kind) if (cluster := self._manifests.tools.cluster) else []
        declarations = await self._find_declarations()
        pending = {key: obj for build in self._build.iter_builds() for key, obj in build.objects.items()}
        known = set(map(identify, self._live))
        self._undeclared = [obj for obj in self._live if identify(obj) not in pending]
        self._live += [
            merge_values(obj, {"metadata": {"namespace": key.namespace}})
            for key, obj in pending.items()
            if key.kind in RECONCILER_KINDS and key not in known
        ]
        own = [await self._follow(build.reconciler) for build in self._build.iter_builds()]
        self._others = [await self._follow(obj) for obj in self._live if identify(obj) not in self._own]
        declared = [reader for path, obj in declarations for reader in await self._follow_declaration(obj, path)]
        live, inputs = [*own, *self._others], self._build.list_inputs()
        for reader in declared:
            # One declaration describes the live reconciler. A second one belongs to another cluster.
            is_repeated = sum(_is_same(reader, other) for other in declared) > 1
            if reader.file not in inputs and (is_repeated or not any(_is_same(reader, other) for other in live)):
                self._others.append(reader)
        for reader in list(self._others):
            if not (self._claim_live(reader.reconciler) if reader.file else is_local(reader.reconciler)):
                await self._render_children(reader)
        if self._is_complete:
            await self._add_undeclared({*inputs, *(path for other in self._others for path in other.inputs.paths)})
        for build in reversed(list(self._build.iter_builds())):  # A parent's variants name values files of the child.
            requests = {id(origin): origin for origin in build.origins.values() if isinstance(origin, HelmRequest)}
            for request in requests.values():
                await self._add_variants(build, request)
        for reader in (reader for reader in declared if any(_is_same(reader, other) for other in own)):
            # Every cluster that applies this declaration also reads its files.
            parents = [other for other in self._others if reader.file in other.inputs.named]
            if len(parents) + (reader.file in inputs) > 1:
                self._others += [
                    _Reader(other.name, reader.inputs) for other in parents if other.file or not other.reconciler
                ]

    def list_file_readers(self, path: str) -> list[str]:
        """Return the other environments that read a file."""
        readers = [reader for reader in self._others if self._reads(reader, path)]
        names = {reader.name for reader in readers}
        if path not in self._build.paths:  # The file configures the reconciler, and so its counterparts too.
            own = identify(self._build.reconciler)
            for reader in readers:
                children = [Identity(*child) for child in list_resources(reader.reconciler) if child[0] == own.kind]
                names |= {str(child) for child in children if child.name == own.name or len(children) == 1}
        is_own = self._is_values(path) or path.startswith(f"{self._manifests.source.path}/")
        return sorted(names) + ([] if self._is_complete or is_own else [UNKNOWN_READERS])

    def list_possibly_affected(self, edited: Rendering) -> list[str]:
        """Return the other environments for which it is unknown whether they read an edited file."""
        paths = self._tree.list_changed(edited.tree)
        return sorted({reader.name for reader in self._possible for path in paths if self._reads(reader, path)})

    async def list_affected(self, edited: Rendering) -> list[str]:
        """Return the other environments that read an edited file, or whose settings the edit changes."""
        paths = self._tree.list_changed(edited.tree)
        names = {name for path in paths for name in self.list_file_readers(path)}
        for name in sorted(names):
            readers = [r for r in self._others if r.name == name and any(self._reads(r, path) for path in paths)]
            if len(readers) == 1 and (variant := readers[0].variant):
                before = await variant.render(self._tree)
                if before and before == await variant.render(edited.tree):
                    names.remove(name)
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

    def _is_values(self, path: str) -> bool:
        return any(path in build.value_files for build in self._build.iter_builds())

    def _reads(self, reader: _Reader, path: str) -> bool:
        return path in reader.inputs.named or (path in reader.inputs.bundled and not self._is_values(path))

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
            shared = {*self._build.list_inputs()} - {*self._build.value_files[-1:]}
            self._possible.append(_Reader("the repository is too large to search", Inputs(tree, shared)))
            return []
        self._values = list_possible_values(tree, files)
        return [
            (path, fields.mapping(node.value))
            for path, content in files.items()
            if _DECLARATION.search(content) and not path.endswith("gotk-components.yaml")
            for node in await read_valid_documents(tree, path)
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
        for path, reader in ((path, reader) for path, reader in candidates.items() if path not in included):
            self._others.append(reader)
            if path.endswith("Chart.yaml") and await self._has_reconciler_templates(reader):
                build = self._start_build({})
                request = HelmRequest(posixpath.dirname(path), "release", "default", kube_version=build.kube_version)
                if not await self._add_variants(build, request):
                    await self._add_children(reader, await Variant(build, request).render(self._tree))

    async def _add_variants(self, build: Rendering, request: HelmRequest) -> bool:
        """Add the environments that only a values file reveals. Return True if there are any."""
        unread = self._values.difference(
            *(other.paths - other.bundled for other in self._build.iter_builds()),
            *(other.inputs.named for other in self._others if not other.variant),
        )
        count, is_parent = len(self._others), build is not self._build
        async for variant in iter_variants(replace(build, runner=self._runner), request, unread):
            reader = _Reader(variant.file, Inputs(self._tree, {*variant.request.value_files}), variant=variant)
            if isinstance(request.chart, str):
                await reader.inputs.add_chart(request.chart)
            (self._others if variant.is_near else self._possible).append(reader)
            self._possible.append(_Reader(variant.file, Inputs(self._tree, {*variant.undecided})))
            if is_parent:
                await self._add_children(reader, await variant.render(self._tree))
        return len(self._others) > count

    async def _render_children(self, reader: _Reader, depth: int = 0) -> None:
        """Add the reconcilers that another Application's chart renders."""
        is_application = reader.reconciler["kind"] == APPLICATION.kind
        if not (is_application or reader.file) or not await self._has_reconciler_templates(reader):
            return
        objects = None
        for view in self._views if is_application and depth < _MAX_DEPTH else ():
            try:
                await render_application(build := self._start_build(reader.reconciler), view)
                objects = list(build.objects.values())
            except ForgeRefused:
                raise
            except Refusal:
                continue
        await self._add_children(reader, objects, depth + 1)

    async def _add_children(self, parent: _Reader, objects: list[Object] | None, depth: int = 0) -> None:
        """Add the reconcilers among a parent's objects. A parent that did not render may deploy this source."""
        if objects is None:
            self._possible.append(_Reader(f"{parent.name} does not render", Inputs(self._tree, self._build.paths)))
        for obj in objects or ():
            for child in await self._follow_declaration(obj, parent.file or parent.name):
                if not _is_same(parent, child) and not self._claim_live(child.reconciler):
                    self._others.append(child)
                    await self._render_children(child, depth)

    def _claim_live(self, declared: Object) -> bool:
        """Return True for the first declaration of a live reconciler. A second one belongs to another cluster."""
        for obj in self._undeclared:
            if _summarise(obj) == _summarise(declared):
                self._undeclared.remove(obj)
                return True
        return False

    async def _has_reconciler_templates(self, reader: _Reader) -> bool:
        templates = [path for path in reader.inputs.bundled if self._is_complete and is_template(self._tree, path)]
        return any(map(_DECLARATION.search, (await self._tree.read_many(templates)).values()))

    def _start_build(self, reconciler: Object) -> Rendering:
        return Rendering(self._runner, self._tree, reconciler, "default", kube_version=self._build.kube_version)

    async def _follow_declaration(self, document: Object, file: str) -> list[_Reader]:
        """Follow a declared reconciler, or the Applications of an ApplicationSet."""
        if fields.text(document, "kind") in RECONCILER_KINDS and "spec" in document:
            return [await self._follow(document, file)]
        if document.get("kind") != APPLICATION_SET.kind:
            return []
        owners = {ref.get("name") for obj in self._live for ref in fields.items(obj, "metadata", "ownerReferences")}
        readers = []
        for application, is_exact in _iter_applications(document):
            reader = await self._follow(application, file)
            if is_exact:
                readers.append(reader)
            elif fields.name(document) not in owners:
                self._possible.append(_Reader(f"{identify(document)} ({file})", reader.inputs))
        return readers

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


def _summarise(reconciler: Object) -> tuple[object, ...]:
    path = fields.text(reconciler, "spec", "path")
    return reconciler["kind"], fields.name(reconciler), path, list_application_sources(reconciler)


def _iter_applications(application_set: Object) -> Iterator[tuple[Object, bool]]:
    """Yield each generated Application and whether it is exact. A parameter that no list gives becomes ``*``."""
    template = re.sub(
        r"\{\{ *\.?(\w+) *\}\}", r"{{\1}}", dump_json(fields.mapping(application_set, "spec", "template"))
    )
    for generator in fields.items(application_set, "spec", "generators"):
        for element in fields.items(generator, "list", "elements") or [{}]:
            text = template
            for name, value in element.items():
                text = text.replace(f"{{{{{name}}}}}", json.dumps(str(value))[1:-1])
            text, unknown = re.subn(r'\{\{(?:[^"\\{}]|\\.)*\}\}', "*", text)
            yield json.loads(text) | {"kind": APPLICATION.kind}, bool(element) and not unknown

"""Renders a source at any revision, through the reconcilers that declare its settings."""

import re
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.renderer import Renderer
from incident_commander._facts.kube import fields
from incident_commander._fixes.gitops.argo_build import render_application
from incident_commander._fixes.gitops.build import (
    IncompleteSource,
    InvalidSource,
    NeedsClusterValues,
    NotRenderable,
    Rendering,
    Runner,
)
from incident_commander._fixes.gitops.documents import Keys
from incident_commander._fixes.gitops.flux_build import CONTROLLER, render_kustomization, render_release
from incident_commander._fixes.gitops.objects import Identity, identify, list_differences
from incident_commander._fixes.gitops.scalars import FieldChange, flatten_object
from incident_commander._fixes.gitops.source import (
    APPLICATION,
    GIT_REPOSITORY,
    HELM_RELEASE,
    Source,
    is_same_branch,
    resolve_source,
)
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.phrases import find_common_prefix
from incident_commander.errors import Forbidden, NotFound, Refusal

Differences = dict[tuple[Identity, Keys], FieldChange]

_READABLE_KINDS = {
    "ConfigMap": kinds.CONFIG_MAP,
    "Deployment": kinds.DEPLOYMENT,
    "HelmRepository": Kind(GIT_REPOSITORY.group, "v1", "helmrepositories", "HelmRepository"),
    "OCIRepository": Kind(GIT_REPOSITORY.group, "v1", "ocirepositories", "OCIRepository"),
}
_MAX_PARENTS = 3


@dataclass(frozen=True, slots=True)
class Tools:
    """The ports that rendering uses. Plain manifests need neither."""

    renderer: Renderer | None = None
    cluster: Cluster | None = None
    argo_namespace: str = "argocd"


class Manifests:
    """Renders variants of one source, and compares them without their random values. Methods raise ``Refusal``."""

    base: Rendering
    """The build of the tree that was opened."""
    views: list[Source]
    """The source under each name of its branch. The default branch is also ``HEAD``."""

    def __init__(self, tools: Tools, source: Source, namespace: str) -> None:
        self.tools, self.source = tools, source
        self._namespace = namespace
        self._kube_version = ""
        self._controller: Object | None = None
        self._runner = Runner(tools.renderer)
        self._declared: dict[Identity, Object] = {}
        self._live: dict[Identity, tuple[Object | None, Source | None]] = {}
        self._active: list[Identity] = []
        self._checked: set[tuple[Identity, Keys]] = set()
        self._random_fields: set[tuple[Identity, Keys]] = set()
        self._random_names: set[Identity] = set()
        self._stable_names: set[Identity] = set()

    async def open(self, tree: Tree, *, is_applied: bool = True) -> Rendering:
        """Render the first tree. If it is the applied one, settings that only live reconcilers have are retained."""
        if self.tools.renderer and (get_version := getattr(self.tools.cluster, "get_version", None)):
            self._kube_version = await get_version()
        names = {"", await tree.forge.get_default_branch()}
        self.views = (
            [replace(self.source, branch=name) for name in names] if self.source.branch in names else [self.source]
        )
        try:
            self.source = await self._attach_parents(self.source, tree, is_applied, 0)
            self.base = await self._render(self.source, tree)
        except IncompleteSource as error:
            raise NeedsClusterValues(str(error)) from error
        return self.base

    async def _attach_parents(self, source: Source, tree: Tree, is_applied: bool, depth: int) -> Source:
        """Return the source with those of its ancestors that can be rendered."""
        parent = source.parent or (await self._resolve(source.reconciler) if depth < _MAX_PARENTS else None)
        key = identify(source.reconciler)
        if parent is None:
            return source
        try:
            parent = await self._attach_parents(parent, tree, is_applied, depth + 1)
            applied = await tree.checkout(parent.revision) if is_applied and parent.revision else tree
            declared = (await self._render(parent, applied, key.namespace)).find(key)
        except NotRenderable, InvalidSource:
            if source.is_pinned or (source.parent and self.tools.renderer is None):
                raise
            declared = {}
        if declared and is_applied:
            self._declared[key] = fields.mapping(declared, "spec")
        return replace(source, parent=parent if declared else None)

    async def render(self, tree: Tree, extra_values: Object | None = None) -> Rendering:
        """Return what the reconciler would apply if the branch moved to the tree."""
        build, base = await self._render(self.source, tree, extra_values=extra_values), self.base
        if build.package_version and build.package_version == base.package_version:
            packaged = {path: base.tree.files[path] for path in base.paths}
            rest = {path: blob for path, blob in tree.files.items() if path not in build.paths}
            if build.value_files == base.value_files:
                build = await self._render(self.source, replace(tree, files=rest | packaged), extra_values=extra_values)
                build.tree = tree
        return build

    async def try_render(self, tree: Tree, extra_values: Object | None = None) -> Rendering | None:
        """Render a tree, or return None if it does not build."""
        with suppress(InvalidSource, NotRenderable):
            return await self.render(tree, extra_values)
        return None

    async def compare(self, old: Rendering, new: Rendering) -> Differences:
        """Return the differing fields of all objects, including those of the parents."""
        if unchecked := self._subtract(old, new).keys() - self._checked:
            # Rendering the base again after the others also reveals values that depend on the time.
            self._checked |= unchecked
            await self.detect_random_values()
        return self._subtract(old, new)

    async def detect_random_values(self) -> None:
        """Render the base again, and record the fields and object names that differ."""
        again = await self._render(self.source, self.base.tree, is_fresh=True)
        first, second = self.base.objects.keys(), again.objects.keys()
        self._stable_names = first & second
        for key in first - second:
            prefixes = (find_common_prefix(key.name, other.name) for other in second - first)
            self._random_names.add(key._replace(name=max(prefixes, key=len, default="").rpartition("-")[0]))
        self._random_fields |= self._subtract(self.base, again).keys()

    def require_settings_applied(self, build: Rendering) -> None:
        """Raise ``Refusal`` if the build's new settings come from a reconciler that has not applied them yet.

        ``Source.fetched`` already waits for the parent that ``resolve_source`` found.
        """
        sources = [source for _, source in self._live.values() if source]
        if all(_find_setting(build, key) == _find_setting(self.base, key) for key in self._live):
            sources = []
        if self.source.parent and build.reconciler != self.base.reconciler:
            sources.append(self.source.parent)
        for source in sources:
            if source.revision != self.source.fetched:
                raise Refusal("SourceChanged", f"{identify(source.reconciler)} has not applied the new revision yet")

    def _subtract(self, old: Rendering, new: Rendering) -> Differences:
        before, after = self._collect(old), self._collect(new)
        return {
            (key, change.keys): change
            for key in sorted(before | after)
            if before.get(key) != after.get(key)
            for change in list_differences(flatten_object(before.get(key)), flatten_object(after.get(key)))
            if not self.is_random(key, change.keys)
        }

    def is_random(self, key: Identity, keys: Keys) -> bool:
        """Return True if ``compare`` found that a field differs between renders of the same files."""
        return (key, keys) in self._random_fields

    def _collect(self, rendering: Rendering) -> dict[Identity, Object]:
        objects: dict[Identity, Object] = {}
        for key, obj in (item for build in rendering.iter_builds() for item in build.objects.items()):
            stems = [stem.name for stem in self._random_names if stem[:2] == key[:2] and key.name.startswith(stem.name)]
            is_random = stems and key not in self._stable_names
            objects.setdefault(key._replace(name=f"{max(stems)}-*") if is_random else key, obj)
        return objects

    async def _render(
        self,
        source: Source,
        tree: Tree,
        namespace: str = "",
        *,
        extra_values: Object | None = None,
        is_fresh: bool = False,
    ) -> Rendering:
        live, key = source.reconciler, identify(source.reconciler)
        build = Rendering(self._runner, tree, live, namespace or self._namespace, None, extra_values or {}, is_fresh)
        build.api_versions, build.kube_version = _list_api_versions(live), self._kube_version
        if source.parent:
            build.parent = await self._render(source.parent, tree, key.namespace, is_fresh=is_fresh)
            if not (spec := fields.mapping(build.parent.find(key), "spec")):
                raise InvalidSource("SourceUnknown", f"the revision does not declare {key}")
            if key in self._declared:
                spec = _rebase(live.get("spec"), self._declared[key], spec)
            build.reconciler = live | {"spec": spec}
        self._active.append(key)
        try:
            if key.kind == APPLICATION.kind:
                await render_application(build, source)
            elif key.kind == HELM_RELEASE.kind:
                await render_release(build, source, self._look_up)
            else:
                await render_kustomization(build, source, self._look_up)
        finally:
            self._active.pop()
        return build

    async def _look_up(self, build: Rendering, key: Identity) -> Object | None:
        """Read a reconciler's setting from the tree if it is declared there, or else from the cluster."""
        if key == CONTROLLER:  # The running version decides, at every revision.
            if self._controller is None:
                self._controller = await self._fetch(key) or {}
            return self._controller
        build.settings.add(key)
        if obj := _find_setting(build, key):
            return obj
        if key not in self._live:
            obj = await self._fetch(key)
            self._live[key] = obj, await self._resolve(obj) if obj and key.kind != "HelmRepository" else None
        obj, source = self._live[key]
        if source and identify(source.reconciler) not in self._active and len(self._active) < _MAX_PARENTS:
            try:
                provider = await self._render(replace(source, parent=None), build.tree, key.namespace)
            except NotRenderable:
                return obj
            build.providers.append(provider)
            return provider.find(key) or obj
        return obj

    async def _fetch(self, key: Identity) -> Object | None:
        is_valid = all(re.fullmatch(r"[a-z0-9][a-z0-9.-]*", part) for part in key[1:])
        if self.tools.cluster is None or key.kind not in _READABLE_KINDS or not is_valid:
            return None
        try:
            return await self.tools.cluster.get(_READABLE_KINDS[key.kind], key.namespace, key.name)
        except NotFound:
            return {}
        except Forbidden:
            return None

    async def _resolve(self, obj: Object) -> Source | None:
        """Return a live object's source if it is in the same branch."""
        if self.tools.cluster is not None:
            with suppress(Refusal):
                source = await resolve_source(self.tools.cluster, obj, self.tools.argo_namespace)
                return source if any(is_same_branch(view, source.url, source.branch) for view in self.views) else None
        return None


def _find_setting(build: Rendering, key: Identity) -> Object | None:
    return next((other.objects[key] for other in build.iter_builds() if key in other.objects), None)


def _rebase(live: Any, old: Any, new: Any) -> Any:
    """Apply the difference between two declarations to the live value."""
    if old == new:
        return live
    if all(isinstance(value, dict) for value in (live, old, new)):
        keys = (key for key in live | new if key not in old or (key in new and (key in live or old[key] != new[key])))
        return {key: _rebase(live.get(key), old.get(key), new.get(key)) for key in keys}
    return new


def _list_api_versions(reconciler: Object) -> tuple[str, ...]:
    """Return the APIs of the deployed objects, because charts render some objects only if their API exists."""
    apis = [
        [fields.text(item, key) for key in ("group", "version", "kind")]
        for item in fields.items(reconciler, "status", "resources")
    ]
    for entry in fields.items(reconciler, "status", "inventory", "entries"):
        *_, group, kind = f"_{fields.text(entry, 'id')}".split("_")
        apis.append([group, fields.text(entry, "v"), kind])
    return tuple(sorted({"/".join(api[:length]) for api in apis if all(api) for length in (2, 3)}))
